#include "jobs/parameters.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_text.h"

namespace kalamdb::jobs {
namespace {

Result<boost::json::value> Member(std::string_view parameters, std::string_view name) {
  boost::system::error_code bad;
  const boost::json::value all = boost::json::parse(parameters, bad);
  const boost::json::value* member =
      !bad && all.is_object() ? all.get_object().if_contains(name) : nullptr;
  if (member == nullptr) return Corruption(fmt::format("a job without the parameter '{}'", name));
  return *member;
}

}  // namespace

Parameters& Parameters::Text(std::string_view name, std::string_view value) {
  std::string json;
  AppendJsonString(&json, value);
  return Json(name, json);
}

Parameters& Parameters::Json(std::string_view name, std::string_view json) {
  members_ += fmt::format(R"({}"{}":{})", members_.empty() ? "" : ",", name, json);
  return *this;
}

Result<std::string> TextParameter(std::string_view parameters, std::string_view name) {
  KDB_ASSIGN_OR_RETURN(const boost::json::value member, Member(parameters, name));
  if (member.is_string()) return std::string(member.get_string());
  return Corruption(fmt::format("the parameter '{}' of a job is no text", name));
}

Result<uint64_t> NumberParameter(std::string_view parameters, std::string_view name) {
  KDB_ASSIGN_OR_RETURN(const boost::json::value member, Member(parameters, name));
  boost::system::error_code bad;
  const auto number = member.to_number<uint64_t>(bad);
  if (!bad) return number;
  return Corruption(fmt::format("the parameter '{}' of a job is no number", name));
}

}  // namespace kalamdb::jobs

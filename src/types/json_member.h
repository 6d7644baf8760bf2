// Reading JSON that others wrote.
#pragma once

#include <boost/json.hpp>
#include <string_view>

namespace kalamdb {

// For optional members. Null when there is no such member, or its value is null.
inline const boost::json::value* GivenMember(const boost::json::object& object,
                                             std::string_view name) {
  const boost::json::value* value = object.if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

// Empty when there is no such member, or it is no text.
inline std::string_view TextMember(const boost::json::object& object, std::string_view name) {
  const boost::json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_string()) return {};
  return {value->get_string().data(), value->get_string().size()};
}

}  // namespace kalamdb

#include "postgres/portal.h"

#include <fmt/format.h>

#include "postgres/values.h"

namespace kalamdb::postgres {

namespace {

// Of one session. Memory is not the only bound, because the end of each transaction visits them all.
constexpr size_t kMostPortals = 256;

}  // namespace

Status Portal::Retype() {
  const std::vector<int32_t>& zoneless = prepared->zoneless;
  for (size_t i = 0; i < zoneless.size(); ++i) {
    Value& value = values[i];
    if (zoneless[i] == 0 || prepared->types[i] != 0 || !HasOffset(value)) continue;
    KDB_ASSIGN_OR_RETURN(Parameter parameter,
                         ReadParameter(value.datum().text(), false, zoneless[i]));
    value = std::move(parameter.value);
    types[i] = parameter.type;
  }
  return {};
}

engine::SqlRequest Portal::TakeRequest(std::string sql) {
  engine::SqlRequest request;
  request.sql = std::move(sql);
  request.ns = ns;
  request.params = std::move(values);
  request.declared = std::move(types);
  request.has_params = !request.params.empty();
  return request;
}

ResultWriter::Options Portal::WriterOptions(bool describes) const {
  ResultWriter::Options options;
  options.tag = prepared->statement.tag;
  options.before = prepared->statement.before;
  options.tells_no_data = owes == Owes::kColumnsOrNoData;
  options.tells_message = !prepared->statement.joins_blocks();
  options.format = std::make_unique<RowMessages>(formats, describes);
  // A client that does not ask for the columns again reads the rows as it was told last.
  if (owes == Owes::kNothing || prepared->described) options.promised = prepared->told;
  return options;
}

Result<PortalPtr> BindValues(const PreparedPtr& prepared, const Bind& bind) {
  if (bind.values.size() != prepared->types.size()) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("{} parameters were supplied, but the prepared statement requires {}",
                              bind.values.size(), prepared->types.size()));
  }
  auto portal = std::make_shared<Portal>();
  portal->prepared = prepared;
  portal->values.reserve(bind.values.size());
  portal->types.reserve(bind.values.size());
  // Binary arrays become text, which can be many times as long.
  constexpr size_t kMostGrowthBytes = 16 << 20;
  size_t sent = 0, read = 0;
  for (size_t i = 0; i < bind.values.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(
        Parameter parameter,
        ReadParameter(bind.values[i], IsBinary(bind.formats, i), prepared->types[i]));
    if (bind.values[i] && parameter.value.datum().has_bytes()) {
      sent += bind.values[i]->size();
      read += parameter.value.datum().text().size();
    }
    if (read > sent + kMostGrowthBytes) return LimitExceeded("the parameters are too long as text");
    portal->values.push_back(std::move(parameter.value));
    portal->types.push_back(parameter.type);
  }
  KDB_RETURN_IF_ERROR(portal->Retype());
  return portal;
}

Status Portals::Keep(const std::string& name, const PortalPtr& portal) {
  if (!name.empty() && by_name_.contains(name)) {
    return AlreadyExists(fmt::format("cursor \"{}\" already exists", name),
                         Reason::kDuplicateCursor);
  }
  if (!name.empty() && by_name_.size() >= kMostPortals)
    return LimitExceeded(fmt::format("a session may have {} cursors", kMostPortals));
  size_t bytes =
      sizeof(Portal) + name.size() + portal->ns.size() + portal->formats.size() * sizeof(int16_t);
  if (!name.empty()) bytes += portal->prepared->statement.memory_bytes();
  for (const Value& value : portal->values) {
    bytes += sizeof value + sizeof(DataType) +
             (value.datum().has_bytes() ? value.datum().text().size() : 0);
  }
  if (!name.empty() || bytes > kShortMessage)
    KDB_RETURN_IF_ERROR(account_->Hold(&portal->memory, bytes));
  portal->number = ++last_number_;
  by_name_.insert_or_assign(name, portal);
  return {};
}

Result<PortalPtr> Portals::Find(std::string_view name) const {
  if (const auto found = by_name_.find(name); found != by_name_.end()) return found->second;
  return NotFound(fmt::format("cursor \"{}\" does not exist", name), Reason::kUndefinedCursor);
}

void Portals::CloseUnlessHeld() {
  std::erase_if(by_name_, [](const auto& named) { return !named.second->held; });
}

void Portals::CloseAfter(uint64_t number) {
  std::erase_if(by_name_, [number](const auto& named) { return named.second->number > number; });
}

}  // namespace kalamdb::postgres

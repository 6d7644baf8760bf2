#include "shard/decision.h"

#include <fmt/format.h>

#include <algorithm>

#include <string>

#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/table_rules.h"
#include "types/convert.h"

namespace kalamdb::shard {
namespace {

struct NamedKey {
  std::string column = "?", value = "?";
};

NamedKey KeyOf(const catalog::TableInfo& table, std::string_view row) {
  NamedKey key;
  const auto view = RowView::Parse(row);
  const Schema* schema = view.ok() ? table.version(view->schema_version()) : nullptr;
  if (schema == nullptr || !schema->primary_key()) return key;
  const Column& column = schema->column(*schema->primary_key());
  const auto slot = static_cast<size_t>(schema->slot(*schema->primary_key()));
  key.column = column.name;
  key.value.clear();
  AppendText(&key.value, view->Slot(slot, column.type));
  return key;
}

// Whether a DELETE in another table may reach rows of this one by `action` that its sender may not
// read. Errors must not quote such rows.
bool ReachesHiddenRows(const catalog::TableInfo& table, OnDelete action) {
  const bool hides_rows =
      table.kind == TableKind::kShared &&
      (table.row_security || table.options.access_level != AccessLevel::kPublic);
  return hides_rows &&
         std::ranges::contains(table.references, action, &catalog::ReferenceInfo::on_delete);
}

Status PrimaryKeyViolation(const catalog::TableInfo& table, std::string_view row) {
  const NamedKey key = KeyOf(table, row);
  return AlreadyExists(
             fmt::format("Primary key violation: value '{}' already exists in column '{}'",
                         key.value, key.column),
             Reason::kUniqueViolation)
      .About(
          catalog::DuplicateIn(table, catalog::PrimaryKeyName(table.name), key.column, key.value));
}

Status Retry(const catalog::TableInfo& table, std::string_view why) {
  return {ErrorCode::kRetry, fmt::format("{}: {}", table.qualified(), why)};
}

}  // namespace

Result<Mutation::Action> DecideWrite(const catalog::TableInfo& table, RowWrite* w,
                                     const RowView* newest) {
  using Action = Mutation::Action;
  const bool live = newest != nullptr && !newest->deleted();
  Action action = Action::kInsert;
  bool brings_values = true;  // of the version that it was decided on
  switch (w->op) {
    case WriteOp::kInsert:
      break;
    case WriteOp::kInsertGenerated:
      if (newest != nullptr) return Retry(table, "a generated key was there already");
      return Action::kInsert;
    case WriteOp::kUpdate:
    case WriteOp::kDelete:
      if (live && newest->seq() == w->expected_seq) {
        action = w->op == WriteOp::kUpdate ? Action::kUpdate : Action::kDelete;
        break;
      }
      if (w->mutation == nullptr) return Retry(table, "a row changed");
      [[fallthrough]];
    case WriteOp::kMutate: {
      if (live && IsColdHeader(newest->bytes()) && w->mutation->reads_row()) {
        return Status(ErrorCode::kDecideOutside, "a row is in a segment");
      }
      brings_values = !w->mutation->reads_row();
      KDB_ASSIGN_OR_RETURN(action, w->mutation->Decide(live ? newest : nullptr, &w->row));
      break;
    }
    default:
      return InternalError("a write that does not depend on its row");
  }
  if (action == Action::kInsert && live) return PrimaryKeyViolation(table, w->row);
  if ((action == Action::kUpdate || action == Action::kDelete) && !live) {
    return InternalError("a mutation changes a row that is not there");
  }
  if (action == Action::kUpdate && table.needs_old_values() && IsColdHeader(newest->bytes()) &&
      w->replaced.empty()) {
    return Retry(table, "a row went to a segment");
  }
  if (action == Action::kDelete && (w->row.empty() || !brings_values)) {
    if (IsColdHeader(newest->bytes())) return Retry(table, "a row went to a segment");
    w->row.assign(newest->bytes());
  }
  return action;
}

Status WritesTooMuch(uint64_t most) {
  return InvalidOperation(
      fmt::format("The statement writes more than {} bytes (execution.max_write_bytes)", most));
}

bool MayWriteHiddenRows(const catalog::TableInfo& table) {
  return ReachesHiddenRows(table, OnDelete::kCascade) ||
         ReachesHiddenRows(table, OnDelete::kSetNull);
}

Status ChangedSinceBegin(const catalog::TableInfo& table, std::string_view row) {
  const std::string which =
      MayWriteHiddenRows(table) ? "a row" : fmt::format("row '{}'", KeyOf(table, row).value);
  return catalog::HappenedSinceBegin(fmt::format("{} of {} changed", which, table.qualified()));
}

Status UniqueViolation(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                       const catalog::StoredRow& row) {
  KDB_ASSIGN_OR_RETURN(const std::vector<Value> indexed, catalog::IndexedValues(table, index, row));
  std::string values;
  for (const Value& value : indexed) {
    if (!values.empty()) values += ", ";
    AppendText(&values, value.datum());
  }
  // The account that builds an index is not the owner of the rows.
  const bool hidden = ReachesHiddenRows(table, OnDelete::kSetNull);
  if (hidden || (index.building && table.owned())) values = "...";
  // A command keeps one error for each of its duplicates, and expressions can be long.
  constexpr size_t kLongestColumns = 4096;
  std::string columns = fmt::format("{}", fmt::join(catalog::IndexParts(table, index), ", "));
  if (columns.size() > kLongestColumns) columns = "...";
  return AlreadyExists(fmt::format("Unique constraint violation: ({}) = ({}) already exists ({})",
                                   columns, values, index.name),
                       Reason::kUniqueViolation)
      .About(hidden ? Violation{.constraint = index.name}
                    : catalog::DuplicateIn(table, index.name, columns, values));
}

}  // namespace kalamdb::shard

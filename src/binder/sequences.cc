#include "binder/sequences.h"

#include <fmt/format.h>

#include "binder/own_rows.h"
#include "binder/relations.h"
#include "shard/counters.h"
#include "sql/lexer.h"
#include "sql/names.h"
#include "sql/parser.h"

namespace kalamdb::query {

bool MayUse(const catalog::SequenceInfo& sequence, std::string_view user, Role role,
            SequenceUse use) {
  if (IsAdmin(role)) return true;
  if (sequence.ns == sql::kDbaNamespace) return false;
  return sequence.created_by == user || (use == SequenceUse::kTake && IsTrusted(role));
}

Result<catalog::SequenceInfo> FindSequence(const catalog::Catalog& catalog, std::string_view ns,
                                           std::string_view name, const StatementScope& scope,
                                           SequenceUse use) {
  KDB_ASSIGN_OR_RETURN(auto found, catalog.FindSequence(ns, name));
  const auto may = [&](std::string_view user, Role role) {
    return MayUse(*found, user, role, use);
  };
  if (found && scope.BothMay(may)) return std::move(*found);
  if (!found && IsTrusted(scope.role)) {
    return NotFound(fmt::format("sequence \"{}.{}\" does not exist", ns, name));
  }
  return PermissionDenied(fmt::format("permission denied for sequence {}.{}", ns, name));
}

Result<catalog::SequenceInfo> Sequences::Find(const expr::EvalFrame& frame, std::string_view text,
                                              SequenceUse use) const {
  if (read_only_)
    return InvalidOperation("a read-only transaction cannot move a sequence",
                            Reason::kReadOnlyTransaction);
  // A call may wait for the disk, so each call checks whether the statement must stop.
  if (frame.work != nullptr && !frame.work->Spend(WorkMeter::kUnitsPerCheck)) {
    return frame.work->status();
  }
  KDB_ASSIGN_OR_RETURN(const sql::TableName name, sql::ParseTableName(text, scope_.ns));
  return FindSequence(*sources_.catalog, name.schema, name.table, scope_, use);
}

// Moving a sequence changes what others can insert into the tables that use it. No rollback takes
// that back, so a table counts even if the transaction has dropped it.
Status Sequences::CheckOnlyOwnUse(const catalog::SequenceInfo& sequence) const {
  return committed_->ForEachOutline("", [&](const catalog::TableOutline& table) -> Result<bool> {
    if (table.Uses(sequence)) {
      KDB_RETURN_IF_ERROR(CheckOnlyOwnRows(*sources_.store, scope_.user, table));
    }
    return true;
  });
}

Result<int64_t> Sequences::Next(const expr::EvalFrame& frame, std::string_view name) const {
  KDB_ASSIGN_OR_RETURN(const auto sequence, Find(frame, name, SequenceUse::kTake));
  return sources_.counters->Next(sequence, /*may_wait=*/true);
}

Status Sequences::Set(const expr::EvalFrame& frame, std::string_view name, int64_t value,
                      bool given) const {
  KDB_ASSIGN_OR_RETURN(const auto sequence, Find(frame, name, SequenceUse::kChange));
  if (NeedsOnlyOwnRows(scope_.role)) KDB_RETURN_IF_ERROR(CheckOnlyOwnUse(sequence));
  // A client can pause its SELECT for long, by not reading the rows.
  KDB_RETURN_IF_ERROR(check_actor_());
  return sources_.counters->Set(sequence, value, given);
}

Result<std::string> Sequences::OwnedBy(const expr::EvalFrame& frame, std::string_view table,
                                       std::string_view column) const {
  KDB_ASSIGN_OR_RETURN(const sql::TableName name, sql::ParseTableName(table, scope_.ns));
  if (sql::IsSystemNamespace(name.schema)) return std::string();
  KDB_ASSIGN_OR_RETURN(const Relation relation,
                       FindReadable(sources_, name.schema, name.table, scope_.ns, frame.role));
  const catalog::TablePtr& found = relation.table;
  if (found == nullptr) return std::string();
  const std::optional<size_t> ordinal = found->schema->Find(sql::FoldCase(column));
  if (!ordinal) {
    return Status(ErrorCode::kColumnNotFound,
                  fmt::format("Column '{}' does not exist in {}", column, found->qualified()));
  }
  const catalog::ColumnSequence* const its = found->SequenceOf(found->schema->column(*ordinal).id);
  return its != nullptr && its->owned ? its->sequence.qualified() : std::string();
}

}  // namespace kalamdb::query

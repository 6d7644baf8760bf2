#include "dml/assignments.h"

#include "dml/default_value.h"
#include "dml/dml_target.h"
#include "expr/functions.h"
#include "types/convert.h"

namespace kalamdb::query {

namespace {

Status KeyCannotChange(const Column& key) {
  return InvalidOperation(fmt::format("UPDATE cannot modify primary key column '{}'", key.name));
}

// The value may become an item of a select list, which would also take these calls.
Status CheckOneValue(const sql::Expr& e) {
  const auto* const function =
      e.kind == sql::ExprKind::kCall ? expr::FindFunction(e.name) : nullptr;
  if (function != nullptr && function->kind != expr::FunctionKind::kScalar) {
    return InvalidSql("aggregate, window and set-returning functions are not allowed in UPDATE",
                      Reason::kGrouping)
        .At(e.location);
  }
  for (const sql::ExprPtr& arg : e.args) {
    if (arg != nullptr) KDB_RETURN_IF_ERROR(CheckOneValue(*arg));
  }
  if (e.operand != nullptr) KDB_RETURN_IF_ERROR(CheckOneValue(*e.operand));
  return e.else_ == nullptr ? Status() : CheckOneValue(*e.else_);
}

}  // namespace

Result<size_t> FindAssigned(const catalog::TableInfo& table, const sql::Assignment& assignment,
                            const std::vector<BoundAssignment>& earlier, sql::Dialect dialect) {
  if (const std::optional<size_t> found = table.schema->Find(assignment.column);
      found && table.schema->column(*found).is_system()) {
    return Status(ErrorCode::kSystemColumn,
                  fmt::format("UPDATE cannot modify system column '{}'", assignment.column));
  }
  KDB_ASSIGN_OR_RETURN(const size_t ordinal,
                       FindTargetColumn(table, assignment.column).At(assignment.location));
  const Column& column = table.schema->column(ordinal);
  if (column.primary_key && !RulesOf(dialect).sets_key_to_itself) return KeyCannotChange(column);
  if (std::ranges::contains(earlier, ordinal, &BoundAssignment::ordinal)) {
    return InvalidOperation(fmt::format("Column '{}' specified more than once", column.name));
  }
  if (assignment.value == nullptr) return ordinal;
  KDB_RETURN_IF_ERROR(CheckTakesValues(table, ordinal));
  KDB_RETURN_IF_ERROR(CheckOneValue(*assignment.value));
  return ordinal;
}

Status ApplyValues(const catalog::TableInfo& table, const StoredRow& old,
                   const std::vector<BoundAssignment>& assignments, std::span<const Datum> values,
                   const RowRules* rules, expr::EvalFrame& frame, bool always, std::string* row) {
  const Schema& schema = *table.schema;
  std::vector<Datum> slots;
  slots.reserve(schema.stored().size());
  for (uint16_t ordinal : schema.stored()) slots.push_back(old.Column(ordinal));
  bool changed = always;
  for (size_t i = 0; i < assignments.size(); ++i) {
    const size_t ordinal = assignments[i].ordinal;
    const Column& column = schema.column(ordinal);
    if (values[i].null && !column.nullable) return NotNullViolation(column, 1);
    Datum& slot = slots[static_cast<size_t>(schema.slot(ordinal))];
    if (Identical(slot, values[i])) continue;
    if (column.primary_key) return KeyCannotChange(column);
    changed = true;
    slot = values[i];
  }
  row->clear();
  if (!changed) return Status::Ok();
  KDB_RETURN_IF_ERROR(CheckRowBytes(slots));
  EncodeRow(schema, slots, row);
  if (rules == nullptr) return Status::Ok();
  StoredRow fresh(table);
  KDB_RETURN_IF_ERROR(fresh.Set(*row));
  return rules->Check(table, frame, fresh);
}

Status ApplyAssignments(const catalog::TableInfo& table, const StoredRow& old,
                        const std::vector<BoundAssignment>& assignments, const RowRules* rules,
                        expr::EvalFrame& frame, bool always, std::string* row) {
  std::vector<Datum> values;
  values.reserve(assignments.size());
  for (const BoundAssignment& assignment : assignments) {
    if (assignment.value == nullptr) {
      KDB_ASSIGN_OR_RETURN(
          Datum d, EvalDefault(table, table.schema->column(assignment.ordinal), nullptr, frame));
      values.push_back(d);
    } else {
      values.push_back(expr::EvalPaid(*assignment.value, frame));
      if (!frame.error.ok()) return std::move(frame.error);
    }
  }
  return ApplyValues(table, old, assignments, values, rules, frame, always, row);
}

Result<Datum> CoerceQueryCell(Datum cell, const Column& column, Arena* arena) {
  if (cell.kind == TypeKind::kJson && column.type.kind == TypeKind::kJson)
    cell.kind = TypeKind::kText;
  return CoerceForColumn(cell, column.type, column.name, arena);
}

}  // namespace kalamdb::query

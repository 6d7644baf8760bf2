// The table that INSERT, UPDATE or DELETE writes: how the statement finds it and its columns, and
// what the table asks of each row.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "binder/binder.h"
#include "binder/relations.h"
#include "dml/dml.h"
#include "scan/row_rules.h"

namespace kalamdb::query {

// The table of a DML statement. Virtual tables and the system
// namespaces are refused as `Cannot insert system table 'system.x'`.
Result<catalog::TablePtr> FindTarget(const Sources& sources, DmlKind kind, std::string_view schema,
                                     std::string_view table, const PlanOptions& options);

// Ordinal of a column that a statement may write. "Column 'x' does not exist", system columns
// included for INSERT.
Result<size_t> FindTargetColumn(const catalog::TableInfo& table, const std::string& name);
// Refuses a value of the statement for a column that is GENERATED ALWAYS.
Status CheckTakesValues(const catalog::TableInfo& table, size_t ordinal);

Status NotNullViolation(const Column& column, size_t row);
// Refuses values that are too long for one row, before they are copied: a statement may name one
// long value for a thousand columns.
Status CheckRowBytes(std::span<const Datum> values);

// The owner under which a run writes to `table`.
std::string OwnerOf(const catalog::TableInfo& table, const RunContext& context);

// Sets RowCommand::judged_at where that applies. `rules`: of the table, or null.
Status NoteLookUps(const Sources& sources, const RunContext& context, const RowRules* rules,
                   shard::RowCommand* command);

// Adds to `write` what the writer needs to know of a row that it changes or deletes. The writer
// cannot read the row itself, because the row is in a segment.
void AttachColdRow(const catalog::TableInfo& table, const RowView& row, bool deletes,
                   shard::RowWrite* write);

}  // namespace kalamdb::query

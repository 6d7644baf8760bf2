// ALTER TABLE that takes more than one step: several operations, and what depends on a column.
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <variant>

#include "ddl/column_change.h"
#include "ddl/existing_rows.h"
#include "ddl/index_statements.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"
#include "sql/named_type.h"

namespace kalamdb::ddl {
namespace {

// The sequence of the statement's column if that is an identity.
std::optional<catalog::SequenceInfo> IdentityOf(const Deps& deps, const Scope& scope,
                                                const sql::AlterTable& s) {
  const Result<catalog::TablePtr> table = FindToAlter(deps, scope, s.name);
  if (!table.ok()) return std::nullopt;  // the operation itself tells why
  const Schema& schema = *(*table)->schema;
  const std::optional<size_t> ordinal = schema.Find(s.column.name);
  const auto* const its = ordinal ? (*table)->SequenceOf(schema.column(*ordinal).id) : nullptr;
  if (its == nullptr || its->identity == Identity::kNone) return std::nullopt;
  return its->sequence;
}

// An identity counts as far as the type of its column allows.
Status RetypeIdentity(const Deps& deps, const Scope& scope, const sql::AlterTable& s) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  const auto sequence = IdentityOf(deps, scope, s);
  sql::SequenceOptions options;
  options.type = s.column.type.kind;
  return sequence ? ChangeSequence(deps, scope, *sequence, options) : Status();
}

// Whether a CHECK reads the column and may judge it differently under the new type: a DECIMAL with
// more places has another text, and AT TIME ZONE means the opposite for TIMESTAMPTZ.
bool RetypesUnderCheck(const catalog::TableInfo& table, const sql::AlterTable& s) {
  const std::optional<size_t> ordinal = table.schema->Find(s.column.name);
  if (!ordinal || table.schema->column(*ordinal).type == s.column.type) return false;
  return std::ranges::any_of(table.checks, [&s](const catalog::CheckInfo& check) {
    if (!check.column.empty()) return false;
    const Result<bool> reads = sql::ReadsColumn(check.text, s.column.name);
    return !reads.ok() || *reads;  // testing the rows is never wrong
  });
}

bool MayBreakRule(const Deps& deps, const Scope& scope, const sql::AlterTable& s) {
  if (s.column.max_length != 0) return true;
  const Result<catalog::TablePtr> table = FindToAlter(deps, scope, s.name);
  return !table.ok() || RetypesUnderCheck(**table, s);  // the statement meets the error again
}

// Changes the type, and tests the existing rows if the new one can break a CHECK, or is VARCHAR(n)
// with a new or shorter length.
Result<Report> RetypeAndTestRows(const Deps& deps, const Scope& scope, const sql::AlterTable& s,
                                 const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr before, FindToAlter(deps, scope, s.name));
  KDB_ASSIGN_OR_RETURN(Report report, AlterDefinition(deps, scope, s, stop));
  const std::optional<size_t> ordinal = before->schema->Find(s.column.name);
  if (!ordinal) return report;
  const Column& former = before->schema->column(*ordinal);
  const uint32_t length = s.column.max_length;
  const bool shortens = length != 0 && (former.max_length == 0 || length < former.max_length);
  if (!shortens && !RetypesUnderCheck(*before, s)) return report;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.name));
  KDB_RETURN_IF_ERROR(CheckExistingRows(deps.sources, RowsToJudge(deps, *table), *table, stop));
  return report;
}

// ADD COLUMN IF NOT EXISTS of a column that is there adds none of its constraints either.
size_t StepsSkippedBy(const Deps& deps, const Scope& scope, const sql::AlterSteps::Step& step) {
  const auto* const s = std::get_if<sql::AlterTable>(&step);
  if (s == nullptr || s->op != sql::AlterTable::Op::kAddColumn) return 0;
  const Result<catalog::TablePtr> table = FindToAlter(deps, scope, s->name);
  return table.ok() && (*table)->schema->Find(s->column.name) ? s->constraints : 0;
}

// Whether one of the steps sets or drops the default of the column while that has this name.
bool ReplacesDefault(std::span<const sql::AlterSteps::Step> steps, const std::string& column) {
  using Op = sql::AlterTable::Op;
  for (const sql::AlterSteps::Step& step : steps) {
    const auto* const s = std::get_if<sql::AlterTable>(&step);
    if (s == nullptr || s->column.name != column) continue;
    if (s->op == Op::kRenameColumn) return false;
    if (s->op == Op::kSetDefault || s->op == Op::kDropDefault) return true;
  }
  return false;
}

// A default that would forbid the first step's change of type is dropped first if a later step
// replaces it anyway.
Status DropDefaultInTheWay(const Deps& deps, const Scope& scope,
                           std::span<const sql::AlterSteps::Step> steps, const StopToken& stop) {
  const auto* const s = std::get_if<sql::AlterTable>(&steps.front());
  if (s == nullptr || s->op != sql::AlterTable::Op::kModifyColumn) return {};
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s->name));
  const std::optional<size_t> ordinal = table->schema->Find(s->column.name);
  if (!ordinal || !TypeCutsDefault(table->schema->column(*ordinal)) ||
      !ReplacesDefault(steps.subspan(1), s->column.name)) {
    return {};
  }
  sql::AlterTable drop;
  drop.name = s->name;
  drop.op = sql::AlterTable::Op::kDropDefault;
  drop.column.name = s->column.name;
  return AlterDefinition(deps, scope, drop, stop).status();
}

struct StepRunner {
  const Deps& deps;
  const Scope& scope;
  const StopToken& stop;

  auto operator()(const sql::AlterTable& s) const { return AlterTable(deps, scope, s, stop); }
  auto operator()(const sql::CreateIndex& s) const { return CreateIndex(deps, scope, s, stop); }
  auto operator()(const sql::AddCheck& s) const { return AddCheck(deps, scope, s, stop); }
  auto operator()(const sql::AddReference& s) const { return AddReference(deps, scope, s, stop); }
  auto operator()(const sql::DropIndex& s) const { return DropIndex(deps, scope, s, stop); }
};

}  // namespace

Result<Report> AlterTable(const Deps& deps, const Scope& scope, const sql::AlterTable& s,
                          const StopToken& stop) {
  if (s.op == sql::AlterTable::Op::kDropColumn &&
      (s.cascade || RulesOf(scope.dialect).drop_column_cascades)) {
    return Atomically(deps, scope, stop, [&](const Deps& staged) {
      return DropColumnAndDependents(staged, scope, s);
    });
  }
  // Decided under the lock: others may add a CHECK or an identity until then.
  bool has_steps = false;
  Result<Report> report = AlterDefinition(deps, scope, s, stop, [&] {
    has_steps = s.op == sql::AlterTable::Op::kModifyColumn &&
                (MayBreakRule(deps, scope, s) || IdentityOf(deps, scope, s));
    return has_steps ? InvalidOperation("this change needs a transaction") : Status();
  });
  if (!has_steps) return report;
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    KDB_RETURN_IF_ERROR(RetypeIdentity(staged, scope, s));
    return RetypeAndTestRows(staged, scope, s, stop);
  });
}

Result<Report> AlterSteps(const Deps& deps, const Scope& scope, const sql::AlterSteps& s,
                          const StopToken& stop) {
  const std::string_view ns = NamespaceOf(s.table, scope);
  if (s.if_exists && FindToAlter(deps, scope, s.table).code() == ErrorCode::kNotFound) {
    return Report{fmt::format("Table {}.{} does not exist (skipped)", ns, s.table.table)};
  }
  if (s.steps.size() == 1) return std::visit(StepRunner{deps, scope, stop}, s.steps[0]);
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    Report all;
    for (size_t next = 0; next < s.steps.size();) {
      KDB_RETURN_IF_ERROR(stop.Check());
      KDB_RETURN_IF_ERROR(
          DropDefaultInTheWay(staged, scope, std::span(s.steps).subspan(next), stop));
      const sql::AlterSteps::Step& step = s.steps[next];
      next += 1 + StepsSkippedBy(staged, scope, step);
      const StepRunner run{staged, scope, stop};
      KDB_ASSIGN_OR_RETURN(const Report one, std::visit(run, step));
      all.Add(one);
    }
    return all;
  });
}

}  // namespace kalamdb::ddl

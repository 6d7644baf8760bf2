// ALTER TABLE: who may, what it makes of the table, and one commit for it with its audit entry.
#include <fmt/format.h>

#include "catalog/changes.h"
#include "catalog/table_rules.h"
#include "ddl/column_change.h"
#include "ddl/constraint_validation.h"
#include "ddl/dependents.h"
#include "ddl/existing_rows.h"
#include "ddl/ignored_clauses.h"
#include "ddl/replaced_time.h"
#include "ddl/rule_statements.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "ddl/table_statements.h"
#include "ddl/type_statements.h"
#include "dml/default_value.h"
#include "scan/row_rules.h"
#include "scan/scan.h"
#include "sql/named_type.h"
#include "sql/names.h"

namespace kalamdb::ddl {

namespace {

using Op = sql::AlterTable::Op;

// Whether the rows that `table` and its earlier versions wrote allow the change.
Status CheckRows(const Deps& deps, const catalog::TableInfo& table, const ColumnChange& change,
                 const StopToken& stop) {
  if (!change.depends_on_rows()) return {};
  const storage::ReadView rows = RowsToJudge(deps, table);
  if (change.not_null) return CheckNoNulls(deps.sources, rows, table, *change.not_null, stop);
  deps.committer->RelyOnRows(table.id);
  return ScanUnexpired(
      deps.sources, rows, table, stop,
      [&](std::string_view, const query::StoredRow&) -> Result<bool> {
        return Status(
            ErrorCode::kInvalidSchemaEvolution,
            fmt::format("a column that {} can be added to an empty table only", change.why_empty));
      });
}

// The statement's column, if the statement makes it NOT NULL or needs it to be.
const Column* ColumnNeedingNotNull(const catalog::TableInfo& table, const sql::AlterTable& s) {
  const bool needs = s.op == Op::kSetNotNull || s.op == Op::kAddIdentity ||
                     (s.op == Op::kModifyColumn && s.column.not_null);
  const std::optional<size_t> ordinal = needs ? table.schema->Find(s.column.name) : std::nullopt;
  return ordinal ? &table.schema->column(*ordinal) : nullptr;
}

// One ALTER TABLE with the catalog's lock held.
class Alteration {
 public:
  // `column_is_free`: the caller has dropped all that depends on the column, under the same lock.
  Alteration(const Deps& deps, const Scope& scope, catalog::TablePtr table,
             bool column_is_free = false)
      : deps_(deps),
        scope_(scope),
        column_is_free_(column_is_free),
        table_(std::move(table)),
        next_(*table_) {}

  // `checks`: of the new column's type. `change`: what the rows that are there have still to be
  // looked at for.
  Result<Report> ChangeColumn(const sql::AlterTable& s, const std::vector<sql::CheckSpec>& checks,
                              ColumnChange* change, PendingValidation* validation) {
    KDB_ASSIGN_OR_RETURN(*change, ChangeColumns(*table_, s, scope_.dialect));
    if (!change->changes) return Unchanged(change->what);
    // Conditions of named types go with the column or its type.
    if (s.op == Op::kDropColumn || s.op == Op::kModifyColumn) {
      std::erase_if(next_.checks, [&](const auto& check) { return check.column == s.column.name; });
    }
    for (catalog::CheckInfo& check : next_.checks) {
      if (s.op != Op::kRenameColumn) break;
      if (check.column == s.column.name) check.column = s.new_name;
      if (check.column.empty() && RulesOf(scope_.dialect).rename_rewrites_checks) {
        KDB_ASSIGN_OR_RETURN(check.text,
                             sql::WithColumnRenamed(check.text, s.column.name, s.new_name));
      }
    }
    if (s.op == Op::kSetDefault)
      KDB_RETURN_IF_ERROR(CheckDefaultFitsType(deps_, *table_, s.column));
    KDB_RETURN_IF_ERROR(ChangeSequences(s, &change->columns));
    if (!checks.empty()) KDB_RETURN_IF_ERROR(AddChecksOfType(checks, *change, s.column.name));
    catalog::MetaChange with;
    if (change->depends_on_rows()) {
      const auto kind =
          s.op == Op::kAddColumn ? Constraint::Kind::kNewColumn : Constraint::Kind::kNotNull;
      const uint32_t id = std::ranges::find(change->columns, s.column.name, &Column::name)->id;
      KDB_RETURN_IF_ERROR(validation->AddTo(&with, table_, {kind, s.column.name, id}));
    }
    KDB_RETURN_IF_ERROR(Commit(change->what, change->columns, table_->options, with));
    return Altered(change->what);
  }

  Result<Report> SetAccessLevel(AccessLevel level) {
    if (table_->kind != TableKind::kShared)
      return InvalidOperation("ACCESS LEVEL can only be set on SHARED tables");
    if (level == AccessLevel::kDba && !IsAdmin(scope_.role)) {
      return Unauthorized("Insufficient privileges to alter table");
    }
    const std::string what = fmt::format("SET ACCESS LEVEL {}", AccessLevelTitle(level));
    if (table_->options.access_level == level) return Unchanged(what);
    catalog::TableOptions options = table_->options;
    options.access_level = level;
    KDB_RETURN_IF_ERROR(Commit(what, table_->schema->columns(), options));
    return Altered(what);
  }

  Result<Report> Rename(const std::string& name) {
    const std::string what = fmt::format("RENAME TO {}", name);
    if (name == table_->name) return Unchanged(what);
    if (std::string reason = sql::BadTableNameReason(name, scope_.dialect); !reason.empty()) {
      return InvalidOperation(std::move(reason));
    }
    catalog::TablePtr renamed;
    // The name may have belonged to another table, whose clients must not resume with this one.
    KDB_ASSIGN_OR_RETURN(const int64_t now, NewestTime(deps_));
    KDB_ASSIGN_OR_RETURN(
        catalog::MetaChange change,
        catalog::PrepareRenameTable(*deps_.sources.catalog, table_, name, now + 1, &renamed));
    KDB_RETURN_IF_ERROR(CheckRulesCompile(*renamed));
    Report report = Altered(what);
    KDB_RETURN_IF_ERROR(CommitWithAudit(what, std::move(change)));
    return report;
  }

  Result<Report> Comment(const std::string& text) {
    next_.comment = text;
    KDB_RETURN_IF_ERROR(
        ReplaceTable(deps_, table_, next_,
                     Signature{scope_, "ALTER_TABLE", table_->qualified(), "Operation: COMMENT"}));
    return Altered("COMMENT");
  }

 private:
  Status ChangeSequences(const sql::AlterTable& s, std::vector<Column>* columns) {
    if (s.op == Op::kDropColumn || s.op == Op::kDropIdentity) {
      const uint32_t id = table_->schema->column(*table_->schema->Find(s.column.name)).id;
      if (!column_is_free_) {
        KDB_ASSIGN_OR_RETURN(const Dependents users, DependentsOfOwnedSequence(deps_, *table_, id));
        KDB_RETURN_IF_ERROR(DropOrRefuse(deps_, scope_, users, /*cascade=*/false));
      }
      sequences_.Drop(id);
      return {};
    }
    const bool sets_default = s.op == Op::kAddColumn || s.op == Op::kAddIdentity ||
                              s.op == Op::kSetDefault || s.op == Op::kDropDefault;
    for (Column& column : *columns) {
      if (sets_default && column.name == s.column.name) return sequences_.Define(s.column, &column);
    }
    return {};
  }

  // The rows that are there have the default of the new column, which has to pass.
  Status AddChecksOfType(const std::vector<sql::CheckSpec>& checks, const ColumnChange& change,
                         const std::string& name) {
    catalog::TableInfo fresh = *table_;
    fresh.schema = std::make_shared<const Schema>(table_->schema->version() + 1, change.columns);
    fresh.checks.clear();
    fresh.policies.clear();
    AddChecks(checks, &fresh);
    KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Compile(deps_.sources, fresh, nullptr));
    KDB_RETURN_IF_ERROR(rules->RefuseSystemColumns(*fresh.schema));
    query::RunContext context{.user = scope_.user, .role = scope_.role};
    context.now_micros = deps_.clock->WallMillis() * 1000;
    // All other DDL waits meanwhile.
    constexpr uint64_t kMostUnits = 32 << 20;
    WorkMeter work(nullptr, kMostUnits, ErrorCode::kLimit,
                   "checking the default against its type takes too much work");
    context.work = &work;
    Arena arena;
    expr::EvalFrame frame = query::MakeFrame(deps_.sources, context, &arena);
    const size_t ordinal = *fresh.schema->Find(name);
    std::vector<Datum> row(ordinal + 1);
    if (!change.needs_empty_table()) {
      KDB_ASSIGN_OR_RETURN(
          row[ordinal], query::EvalDefault(fresh, fresh.schema->column(ordinal), nullptr, frame));
      KDB_RETURN_IF_ERROR(rules->Check(fresh, frame, expr::DatumRow(row)));
    }
    AddChecks(checks, &next_);
    return {};
  }

  [[nodiscard]] Report Altered(std::string_view what) const {
    return {fmt::format("Table {} altered successfully: {} (version {})", table_->qualified(), what,
                        table_->schema->version())};
  }
  [[nodiscard]] Report Unchanged(std::string_view what) const {
    return {fmt::format("Table {} unchanged: {} (version {} - no changes needed)",
                        table_->qualified(), what, table_->schema->version())};
  }

  // The next version of the table, which is table_ afterwards. `with` is part of the same commit.
  Status Commit(const std::string& what, std::vector<Column> columns,
                const catalog::TableOptions& options, const catalog::MetaChange& with = {}) {
    const auto schema =
        std::make_shared<const Schema>(table_->schema->version() + 1, std::move(columns));
    const bool ends_resumes = catalog::ReplacesColumns(*table_->schema, *schema) ||
                              options.access_level != table_->options.access_level;
    KDB_ASSIGN_OR_RETURN(const int64_t millis, ends_resumes
                                                   ? TimeAfterCommit(deps_)
                                                   : Result<int64_t>(deps_.clock->WallMillis()));
    catalog::TablePtr altered;
    KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                         catalog::PrepareAlterTable(*deps_.sources.catalog, table_, schema, options,
                                                    millis, &altered, &next_));
    KDB_RETURN_IF_ERROR(CheckGrowth(deps_, scope_, table_.get(), *altered));
    KDB_RETURN_IF_ERROR(CheckRulesCompile(*altered));
    sequences_.AddTo(&change);
    change.batch.Append(with.batch);
    if (ends_resumes) change.resume_millis = millis;
    KDB_RETURN_IF_ERROR(CommitWithAudit(
        fmt::format("{}, New Version: {}", what, altered->schema->version()), std::move(change)));
    table_ = ends_resumes ? AsCommitted(deps_, altered) : altered;
    return {};
  }

  // Checks and policies, also those of other tables, must still work with the table's new name and
  // columns.
  Status CheckRulesCompile(const catalog::TableInfo& wanted) {
    KDB_RETURN_IF_ERROR(
        CheckLookUpsHold(deps_, scope_.role, {{table_->id, {table_.get(), &wanted}}}));
    const auto rules = query::RowRules::Compile(deps_.sources, wanted, nullptr);
    if (rules.ok()) return {};
    return InvalidOperation(fmt::format("A constraint or policy of {} does not allow that: {}",
                                        table_->qualified(), rules.status().message()));
  }

  Status CommitWithAudit(const std::string& what, catalog::MetaChange change) {
    return CommitAudited(deps_, scope_, std::move(change), "ALTER_TABLE", table_->qualified(),
                         fmt::format("Operation: {}", what));
  }

  const Deps& deps_;
  const Scope& scope_;
  const bool column_is_free_;
  catalog::TablePtr table_;
  catalog::TableInfo next_;  // has the checks and sequences of the next version
  ColumnSequences sequences_{deps_, scope_, &next_};
};

// Looks for rows that violate the change before it is committed, so that the second scan seldom has
// anything to undo.
Status LookAhead(const Deps& deps, const Scope& scope, const sql::AlterTable& s,
                 const StopToken& stop) {
  if (s.op == Op::kRenameTable || s.op == Op::kSetAccessLevel || s.op == Op::kCommentOnTable) {
    return {};
  }
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.name));
  KDB_ASSIGN_OR_RETURN(const ColumnChange change, ChangeColumns(*table, s, scope.dialect));
  if (!change.depends_on_rows()) return {};
  return CheckRows(deps, *table, change, stop);
}

}  // namespace

Result<Report> AlterDefinition(const Deps& deps, const Scope& scope, const sql::AlterTable& given,
                               const StopToken& stop, const std::function<Status()>& under_lock,
                               PendingValidation* unfinished) {
  sql::AlterTable s = given;
  KDB_RETURN_IF_ERROR(FindToAlter(deps, scope, s.name).status());  // before any other complaint
  std::vector<sql::CheckSpec> checks;
  KDB_RETURN_IF_ERROR(ResolveType(deps, scope, s.name.table, &s.column, &checks));
  KDB_RETURN_IF_ERROR(LookAhead(deps, scope, s, stop));
  catalog::TablePtr before;
  ColumnChange change;
  Report report;
  PendingValidation own(deps);
  PendingValidation* const validation = unfinished != nullptr ? unfinished : &own;
  for (;;) {
    std::unique_lock lock(deps.sources.catalog->ddl_lock());
    // Its type may have changed since.
    s.column = given.column;
    checks.clear();
    KDB_RETURN_IF_ERROR(ResolveType(deps, scope, s.name.table, &s.column, &checks));
    KDB_ASSIGN_OR_RETURN(before, FindToAlter(deps, scope, s.name));
    const Column* const needed = ColumnNeedingNotNull(*before, s);
    const std::string rival = needed ? JobThatValidatesNotNull(deps, before->id, needed->id) : "";
    if (!rival.empty()) {
      // A transaction's copy of the table might never learn the outcome.
      if (deps.sources.catalog->IsStaged(before->id)) return NotNullIsChanging(*needed);
      lock.unlock();
      // A job that its statement withdraws leaves no record, so the answer says nothing.
      (void)deps.jobs->Wait(rival, stop);
      KDB_RETURN_IF_ERROR(stop.Check());
      continue;
    }
    if (under_lock) KDB_RETURN_IF_ERROR(under_lock());
    Alteration alteration(deps, scope, before);
    if (s.op == Op::kSetAccessLevel) return alteration.SetAccessLevel(s.access_level);
    if (s.op == Op::kRenameTable) return alteration.Rename(s.new_name);
    if (s.op == Op::kCommentOnTable) return alteration.Comment(s.text);
    KDB_ASSIGN_OR_RETURN(report, alteration.ChangeColumn(s, checks, &change, validation));
    break;
  }
  const Status scanned = CheckRows(deps, *before, change, stop);
  KDB_RETURN_IF_ERROR(unfinished != nullptr ? scanned : own.Finish(scope, scanned));
  return WithIgnoredClauses(std::move(report), s.without_effect);
}

Result<Report> DropColumnAndDependents(const Deps& deps, const Scope& scope,
                                       const sql::AlterTable& s) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(catalog::TablePtr table, FindToAlter(deps, scope, s.name));
  if (const std::optional<size_t> ordinal = table->schema->Find(s.column.name)) {
    KDB_ASSIGN_OR_RETURN(const Dependents dependents,
                         DependentsOfColumn(deps, scope.role, table, *ordinal));
    KDB_RETURN_IF_ERROR(DropOrRefuse(deps, scope, dependents, s.cascade));
    KDB_ASSIGN_OR_RETURN(table, deps.sources.catalog->FindTableById(table->id));
  }
  ColumnChange change;
  return Alteration(deps, scope, table, /*column_is_free=*/true)
      .ChangeColumn(s, {}, &change, nullptr);
}

Status RelaxColumn(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                   const sql::AlterTable& s) {
  ColumnChange change;
  return Alteration(deps, scope, table).ChangeColumn(s, {}, &change, nullptr).status();
}

}  // namespace kalamdb::ddl

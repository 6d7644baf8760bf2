#include "ddl/constraint_validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "ddl/existing_rows.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/table_statements.h"
#include "jobs/parameters.h"

namespace kalamdb::ddl {
namespace {

using Kind = Constraint::Kind;

constexpr std::string_view kValidationJob = "validate_constraint";
// By Kind. They are stored in the job's parameters, so a job reads kNewColumn as kNotNull.
constexpr std::string_view kConstraintKinds[] = {"CHECK", "FOREIGN KEY", "NOT NULL", "NOT NULL"};

Result<Constraint> ConstraintOfJob(std::string_view parameters) {
  KDB_ASSIGN_OR_RETURN(const std::string kind, jobs::TextParameter(parameters, "kind"));
  KDB_ASSIGN_OR_RETURN(std::string name, jobs::TextParameter(parameters, "name"));
  KDB_ASSIGN_OR_RETURN(const uint64_t column, jobs::NumberParameter(parameters, "column"));
  const auto* const known = std::ranges::find(kConstraintKinds, kind);
  if (known == std::end(kConstraintKinds)) return Corruption("unknown kind of constraint");
  return Constraint{static_cast<Kind>(known - kConstraintKinds), std::move(name),
                    static_cast<uint32_t>(column)};
}

// Null: the table is gone, or no longer has the constraint.
Result<catalog::TablePtr> FindConstrained(const Deps& deps, TableId id,
                                          const Constraint& constraint) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr found, deps.sources.catalog->FindTableOrNull(id));
  if (found == nullptr) return catalog::TablePtr();
  const catalog::TableInfo& table = *found;
  const auto is_it = [&](const auto& other) { return other.name == constraint.name; };
  bool has_it = false;
  if (constraint.kind == Kind::kCheck) {
    has_it = std::ranges::any_of(table.checks, is_it);
  } else if (constraint.kind == Kind::kReference) {
    has_it = std::ranges::any_of(table.references, is_it);
  } else if (const auto ordinal = table.schema->FindById(constraint.column)) {
    has_it = constraint.kind == Kind::kNewColumn || !table.schema->column(*ordinal).nullable;
  }
  return has_it ? found : nullptr;
}

// The table has the constraint.
Status ScanRows(const Deps& deps, const catalog::TableInfo& table, const Constraint& constraint,
                const StopToken& stop) {
  const storage::ReadView rows(deps.sources.store);
  if (constraint.kind == Kind::kNotNull) {
    return CheckNoNulls(deps.sources, rows, table, *table.schema->FindById(constraint.column),
                        stop);
  }
  if (constraint.kind == Kind::kReference) {
    const auto it =
        std::ranges::find(table.references, constraint.name, &catalog::ReferenceInfo::name);
    return ProveReference(deps, table, *it, stop);
  }
  return CheckOneCheck(deps.sources, rows, table, constraint.name, stop);
}

// False: it was gone already.
Result<bool> DropConstraint(const Deps& deps, const Scope& scope, TableId id,
                            const Constraint& constraint) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindConstrained(deps, id, constraint));
  if (table == nullptr) return false;
  if (constraint.kind == Kind::kCheck) return DropCheck(deps, scope, table, constraint.name);
  if (constraint.kind == Kind::kReference)
    return DropReference(deps, scope, table, constraint.name);
  sql::AlterTable undo;
  undo.op = constraint.kind == Kind::kNewColumn ? sql::AlterTable::Op::kDropColumn
                                                : sql::AlterTable::Op::kDropNotNull;
  undo.column.name = table->schema->column(*table->schema->FindById(constraint.column)).name;
  KDB_RETURN_IF_ERROR(RelaxColumn(deps, scope, table, undo));
  return true;
}

// False: it was gone already.
Result<bool> DropConstraintOfJob(const Deps& deps, std::string_view parameters) {
  KDB_ASSIGN_OR_RETURN(const uint64_t table, jobs::NumberParameter(parameters, "id"));
  KDB_ASSIGN_OR_RETURN(const Constraint constraint, ConstraintOfJob(parameters));
  Scope scope;
  scope.user = scope.actor = "system";
  scope.role = scope.actor_role = Role::kSystem;
  return DropConstraint(ForUndoing(deps), scope, static_cast<TableId>(table), constraint);
}

Result<jobs::JobOutcome> RunValidation(const Deps& deps, const jobs::JobContext& context) {
  KDB_ASSIGN_OR_RETURN(const uint64_t number, jobs::NumberParameter(context.parameters, "id"));
  const auto id = static_cast<TableId>(number);
  KDB_ASSIGN_OR_RETURN(const Constraint constraint, ConstraintOfJob(context.parameters));
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindConstrained(deps, id, constraint));
  const auto gone = jobs::JobOutcome::Skipped("The constraint is gone, or its table was emptied");
  if (table == nullptr) return gone;
  const std::string what =
      fmt::format("{} {} of {}", kConstraintKinds[static_cast<size_t>(constraint.kind)],
                  constraint.name, table->qualified());
  const Status scanned = ScanRows(deps, *table, constraint, context.stop);
  if (scanned.ok()) return jobs::JobOutcome::Completed(fmt::format("No row violates {}", what));
  if (!context.stop.Check().ok() || !IsFaultOfRows(scanned.code())) return scanned;
  KDB_ASSIGN_OR_RETURN(const bool dropped, DropConstraintOfJob(deps, context.parameters));
  if (!dropped) return gone;
  return InvalidOperation(fmt::format("{} was dropped: {}", what, scanned.message()));
}

}  // namespace

Status PendingValidation::AddTo(catalog::MetaChange* change, const catalog::TablePtr& table,
                                Constraint constraint) {
  table_ = table;
  constraint_ = std::move(constraint);
  jobs::JobRequest request;
  request.type = kValidationJob;
  request.parameters = jobs::Parameters()
                           .Text("table_id", table->qualified())
                           .Number("id", table->id)
                           .Text("kind", kConstraintKinds[static_cast<size_t>(constraint_.kind)])
                           .Number("column", constraint_.column)
                           .Text("name", constraint_.name)
                           .Finish();
  return deps_.committer->AddJobForRows(deps_, change, std::move(request), &job_);
}

Status PendingValidation::Finish(const Scope& scope, const Status& scanned) {
  if (!scanned.ok() && table_ != nullptr) {
    // TRUNCATE gives the table another id.
    const auto named = deps_.sources.catalog->FindTable(table_->ns, table_->name);
    const TableId id = named.ok() && (*named)->emptied_id == table_->id ? (*named)->id : table_->id;
    KDB_RETURN_IF_ERROR(DropConstraint(ForUndoing(deps_), scope, id, constraint_).status());
  }
  if (job_) {
    catalog::MetaChange change;
    job_->Withdraw(&change);
    // If this commit fails, the job runs and finds nothing to drop.
    (void)deps_.executor->Execute(std::move(change));
  }
  return scanned;
}

std::string JobThatValidatesNotNull(const Deps& deps, TableId table, uint32_t column) {
  return deps.jobs->FindOpen([&](const jobs::JobRecord& job) {
    if (job.type != kValidationJob) return false;
    const Result<uint64_t> of_table = jobs::NumberParameter(job.parameters, "id");
    const Result<Constraint> constraint = ConstraintOfJob(job.parameters);
    return of_table.ok() && *of_table == table && constraint.ok() &&
           constraint->kind == Kind::kNotNull && constraint->column == column;
  });
}

Status NotNullIsChanging(const Column& column) {
  return {ErrorCode::kConflict,
          fmt::format("another statement is changing NOT NULL of column {}; retry", column.name)};
}

jobs::JobType ValidationType(const Deps& deps) {
  jobs::JobType type;
  type.name = kValidationJob;
  type.prefix = "VC";
  type.max_retries = kRetriesOfScans;
  type.run = [deps](jobs::JobContext& context) { return RunValidation(deps, context); };
  // Plans and later statements would trust a constraint that nobody has checked.
  type.before_kill = [deps](const jobs::JobRecord& job) -> Status {
    return DropConstraintOfJob(deps, job.parameters).status();
  };
  return type;
}

}  // namespace kalamdb::ddl

#include "ddl/constraint_validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/json_text.h"
#include "ddl/existing_rows.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/table_statements.h"
#include "jobs/parameters.h"

namespace kalamdb::ddl {
namespace {

constexpr std::string_view kValidationJob = "validate_constraint";
// By Constraint::Kind. They are stored in the job's parameters.
constexpr std::string_view kConstraintKinds[] = {"CHECK", "FOREIGN KEY", "NOT NULL"};

Result<Constraint> ConstraintOfJob(std::string_view parameters) {
  KDB_ASSIGN_OR_RETURN(const std::string kind, jobs::TextParameter(parameters, "kind"));
  KDB_ASSIGN_OR_RETURN(std::string name, jobs::TextParameter(parameters, "name"));
  const auto* const known = std::ranges::find(kConstraintKinds, kind);
  if (known == std::end(kConstraintKinds)) return Corruption("unknown kind of constraint");
  return Constraint{static_cast<Constraint::Kind>(known - kConstraintKinds), std::move(name)};
}

bool HasConstraint(const catalog::TableInfo& table, const Constraint& constraint) {
  const auto is_it = [&](const auto& other) { return other.name == constraint.name; };
  if (constraint.kind == Constraint::Kind::kCheck) return std::ranges::any_of(table.checks, is_it);
  if (constraint.kind == Constraint::Kind::kReference) {
    return std::ranges::any_of(table.references, is_it);
  }
  const std::optional<size_t> ordinal = table.schema->Find(constraint.name);
  return ordinal && !table.schema->column(*ordinal).nullable;
}

// The table has the constraint.
Status ScanRows(const Deps& deps, const catalog::TableInfo& table, const Constraint& constraint,
                const StopToken& stop) {
  const storage::ReadView rows(deps.sources.store);
  if (constraint.kind == Constraint::Kind::kNotNull) {
    return CheckNoNulls(rows, table, *table.schema->Find(constraint.name), stop);
  }
  if (constraint.kind == Constraint::Kind::kReference) {
    const auto it =
        std::ranges::find(table.references, constraint.name, &catalog::ReferenceInfo::name);
    return ProveReference(deps, table.id, *it, stop);
  }
  catalog::TableInfo with_it_alone = table;
  std::erase_if(with_it_alone.checks, [&](const auto& c) { return c.name != constraint.name; });
  return CheckExistingRows(deps.sources, rows, with_it_alone, stop);
}

Status DropViolated(const Deps& deps, const catalog::TableInfo& table, const Constraint& constraint,
                    const StopToken& stop) {
  Scope scope;
  scope.user = scope.actor = "system";
  scope.role = scope.actor_role = Role::kSystem;
  if (constraint.kind == Constraint::Kind::kNotNull) {
    sql::AlterTable s;
    s.name = {table.ns, table.name};
    s.op = sql::AlterTable::Op::kDropNotNull;
    s.column.name = constraint.name;
    return AlterDefinition(deps, scope, s, stop).status();
  }
  const sql::DropIndex s{table.ns, table.name, constraint.name};
  if (constraint.kind == Constraint::Kind::kCheck) return DropCheck(deps, scope, s).status();
  return DropReference(deps, scope, s).status();
}

Result<jobs::JobOutcome> RunValidation(const Deps& deps, const jobs::JobContext& context) {
  KDB_ASSIGN_OR_RETURN(const uint64_t id, jobs::NumberParameter(context.parameters, "id"));
  KDB_ASSIGN_OR_RETURN(const Constraint constraint, ConstraintOfJob(context.parameters));
  // Null: the table or the constraint is gone.
  const auto find = [&]() -> Result<catalog::TablePtr> {
    auto found = deps.sources.catalog->FindTableById(static_cast<TableId>(id));
    const bool gone = found.ok() ? !HasConstraint(**found, constraint)
                                 : found.code() == ErrorCode::kTableNotFound;
    return gone ? Result(catalog::TablePtr()) : found;
  };
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr before, find());
  const Status scanned = before ? ScanRows(deps, *before, constraint, context.stop) : Status();
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, find());  // it may have another name by now
  if (before == nullptr || table == nullptr) {
    return jobs::JobOutcome::Skipped("The constraint was dropped, or its table emptied");
  }
  const std::string what =
      fmt::format("{} {} of {}", kConstraintKinds[static_cast<size_t>(constraint.kind)],
                  constraint.name, table->qualified());
  if (scanned.ok()) return jobs::JobOutcome::Completed(fmt::format("No row violates {}", what));
  if (!context.stop.Check().ok() || jobs::IsTransient(scanned.code())) return scanned;
  KDB_RETURN_IF_ERROR(DropViolated(deps, *table, constraint, context.stop));
  return InvalidOperation(fmt::format("{} was dropped: {}", what, scanned.message()));
}

}  // namespace

Status PendingValidation::AddTo(catalog::MetaChange* change, const catalog::TableInfo& table,
                                const Constraint& constraint) {
  if (deps_.transaction_tables != nullptr) return {};
  jobs::JobRequest request;
  request.type = kValidationJob;
  request.parameters =
      fmt::format(R"({{"table_id":"{}","id":{},"kind":"{}","name":)", table.qualified(), table.id,
                  kConstraintKinds[static_cast<size_t>(constraint.kind)]);
  AppendJsonString(&request.parameters, constraint.name);
  request.parameters += '}';
  KDB_ASSIGN_OR_RETURN(jobs::JobTicket job, deps_.jobs->AddTo(change, std::move(request)));
  job_.emplace(std::move(job));
  return {};
}

void PendingValidation::Withdraw() {
  if (!job_) return;
  catalog::MetaChange change;
  job_->Withdraw(&change);
  // If this commit fails, the job runs and finds nothing to drop.
  (void)deps_.executor->Execute(std::move(change));
}

jobs::JobType ValidationType(const Deps& deps) {
  jobs::JobType type;
  type.name = kValidationJob;
  type.prefix = "VC";
  type.run = [deps](jobs::JobContext& context) { return RunValidation(deps, context); };
  return type;
}

}  // namespace kalamdb::ddl

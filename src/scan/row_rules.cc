#include "scan/row_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "binder/definition_text.h"
#include "binder/expr_binder.h"
#include "catalog/conflicts.h"
#include "scan/file_rights.h"
#include "sql/named_type.h"
#include "sql/parser.h"
#include "types/type_marks.h"

namespace kalamdb::query {

using catalog::PolicyInfo;
using expr::ExprPtr;

namespace {

Result<ExprPtr> BindCondition(std::string_view kind, const std::string& name,
                              const std::string& text, const BindScope& scope,
                              LookUpBinder* look_ups) {
  KDB_ASSIGN_OR_RETURN(const sql::ExprPtr ast, sql::ParseExpression(text));
  if (look_ups != nullptr) look_ups->CountNullAsFalse(*ast);
  Result<ExprPtr> bound = BindExpr(*ast, scope);
  if (bound.code() == ErrorCode::kNeedsAnalytics) {
    return InvalidSql(
        fmt::format("{} '{}' takes expressions over the row alone, and none that need the "
                    "analytical engine: {}",
                    kind, name, bound.status().message()));
  }
  if (!bound.ok()) return bound;
  KDB_RETURN_IF_ERROR(CheckIsCondition(**bound, fmt::format("{} '{}'", kind, name)));
  if (!(*bound)->deterministic()) {
    return InvalidSql(
        fmt::format("{} '{}' calls a function whose result changes by itself", kind, name));
  }
  return bound;
}

bool Covers(PolicyInfo::Command command, RowAction action) {
  switch (command) {
    case PolicyInfo::Command::kAll:
      return true;
    case PolicyInfo::Command::kSelect:
      return action == RowAction::kSelect;
    case PolicyInfo::Command::kInsert:
      return action == RowAction::kInsert;
    case PolicyInfo::Command::kUpdate:
      return action == RowAction::kUpdate;
    case PolicyInfo::Command::kDelete:
      return action == RowAction::kDelete;
  }
  return false;
}

// Policies are joined by OR: it is enough that one allows the row.
Status Allow(const ExprPtr& condition, ExprPtr* all) {
  if (*all == nullptr) {
    *all = condition;
    return {};
  }
  std::vector<ExprPtr> either{std::move(*all), condition};
  KDB_ASSIGN_OR_RETURN(*all, expr::MakeCall("or", std::move(either)));
  return {};
}

}  // namespace

Result<std::shared_ptr<const RowRules>> RowRules::Compile(const Sources& sources,
                                                          const catalog::TableInfo& table,
                                                          std::vector<std::string>* unindexed) {
  auto rules = std::make_shared<RowRules>();
  WorkMeter work(nullptr, kUnitsToBindTable, ErrorCode::kLimit,
                 "the checks and policies of the table are too large");
  BindScope scope;
  scope.work = &work;
  scope.SetTable(table);
  for (const catalog::CheckInfo& check : table.checks) {
    KDB_ASSIGN_OR_RETURN(const std::string text, CheckText(check));
    KDB_ASSIGN_OR_RETURN(ExprPtr bound, BindCondition("CHECK", check.name, text, scope, nullptr));
    rules->checks_.push_back({check.name, std::move(bound)});
  }
  for (size_t i = 0; i < table.schema->size(); ++i) {
    if (table.schema->column(i).max_length != 0) rules->with_lengths_.push_back(i);
  }
  LookUpBinder look_ups(sources, table.ns);
  scope.outer = &look_ups;
  for (const PolicyInfo& policy : table.policies) {
    ExprPtr old_row, new_row;
    if (!policy.using_text.empty()) {
      KDB_ASSIGN_OR_RETURN(
          old_row, BindCondition("Policy", policy.name, policy.using_text, scope, &look_ups));
    }
    if (!policy.check_text.empty()) {
      KDB_ASSIGN_OR_RETURN(
          new_row, BindCondition("Policy", policy.name, policy.check_text, scope, &look_ups));
    } else {
      new_row = old_row;
    }
    for (Policies* role : {policy.for_users ? &rules->users_ : nullptr,
                           policy.for_services ? &rules->services_ : nullptr}) {
      if (role == nullptr) continue;
      for (size_t i = 0; i < kRowActions; ++i) {
        if (!Covers(policy.command, static_cast<RowAction>(i))) continue;
        if (old_row != nullptr) KDB_RETURN_IF_ERROR(Allow(old_row, &role->old_row[i]));
        if (new_row != nullptr) KDB_RETURN_IF_ERROR(Allow(new_row, &role->new_row[i]));
      }
    }
  }
  rules->looked_up_ = look_ups.tables();
  rules->look_up_names_ = look_ups.names();
  rules->reads_clock_ = look_ups.reads_clock();
  if (unindexed != nullptr) *unindexed = look_ups.unindexed();
  return std::shared_ptr<const RowRules>(std::move(rules));
}

std::string RowRules::ColumnInTheWay(TableId id, const Schema& wanted) const {
  for (const LookUpNames& names : look_up_names_) {
    if (names.table != id) continue;
    for (const Column& read : names.inner) {
      const std::optional<size_t> ordinal = wanted.Find(read.name);
      if (!ordinal || wanted.column(*ordinal).id != read.id) return read.name;
      const DataType& type = wanted.column(*ordinal).type;
      const bool wider_integer = IsInteger(type.kind) && IsInteger(read.type.kind);
      if (!wider_integer && type != read.type) return read.name;
    }
    for (const std::string& name : names.outer) {
      if (wanted.Find(name)) return name;
    }
  }
  return {};
}

std::vector<uint32_t> RowRules::PolicyColumns(const Schema& schema) const {
  std::vector<size_t> ordinals;
  for (const Policies* role : {&users_, &services_}) {
    for (const ExprPtr& condition : role->old_row) {
      if (condition != nullptr) AppendColumns(*condition, &ordinals);
    }
  }
  std::sort(ordinals.begin(), ordinals.end());
  ordinals.erase(std::unique(ordinals.begin(), ordinals.end()), ordinals.end());
  std::vector<uint32_t> ids;
  for (const size_t ordinal : ordinals) ids.push_back(schema.column(ordinal).id);
  return ids;
}

std::vector<std::string> RowRules::ChecksThatRead(size_t ordinal) const {
  const auto is_it = [ordinal](const expr::Expr& e) {
    return e.node() == expr::Node::kColumn && e.index() == ordinal;
  };
  std::vector<std::string> names;
  for (const Condition& check : checks_) {
    if (expr::HasNode(*check.expr, is_it)) names.push_back(check.name);
  }
  return names;
}

Status RowRules::RefuseSystemColumns(const Schema& schema, std::string_view only) const {
  for (size_t i = 0; i < schema.size(); ++i) {
    if (!schema.column(i).is_system()) continue;
    for (const std::string& name : ChecksThatRead(i)) {
      if (only.empty() || name == only)
        return InvalidSql(fmt::format("CHECK {} is over a system column", name));
    }
  }
  return {};
}

bool RowRules::stale() const {
  return std::any_of(looked_up_.begin(), looked_up_.end(),
                     [](const LookedUpTable& other) { return other.table->IsStale(); });
}

Status RowRules::CheckSnapshot(const Sources& sources, const catalog::TableInfo& table,
                               const RunContext& context) const {
  const storage::Snapshot* const snapshot = context.view.snapshot();
  if (snapshot == nullptr) return {};
  // A table becomes stale before any snapshot shows its next version.
  const bool newest = !table.IsStale();
  if (newest && snapshot->moment().sequence >= fits_since_.load(std::memory_order_relaxed))
    return {};
  const auto too_old = [&](std::string_view why) -> Status {
    if (!context.view.of_transaction()) return {ErrorCode::kRetry, why};
    return catalog::HappenedSinceBegin(why);
  };
  // What a transaction has changed itself is in no snapshot, and it shares such rules with nobody.
  const catalog::Catalog& catalog = *CatalogOf(sources, context);
  for (const LookedUpTable& other : looked_up_) {
    if (catalog.IsStaged(other.table->id)) continue;
    KDB_ASSIGN_OR_RETURN(const TableId then,
                         catalog.TableIdAt(other.table->ns, other.table->name, *snapshot));
    if (then != other.table->id)
      return too_old("a table that a policy reads was emptied or replaced");
  }
  if (!catalog.IsStaged(table.id)) {
    const Result<catalog::TablePtr> then = catalog.TableAt(table.id, *snapshot);
    // A table that the snapshot lacks has no rows there.
    if (then.code() == ErrorCode::kTableNotFound) return {};
    KDB_RETURN_IF_ERROR(then.status());
    if ((*then)->policies_millis != table.policies_millis)
      return too_old("the policies of a table were changed");
  }
  fits_since_.store(snapshot->moment().sequence, std::memory_order_relaxed);
  return {};
}

Result<std::shared_ptr<const RowRules>> RowRules::Of(const Sources& sources,
                                                     const catalog::TableInfo& table) {
  if (table.checks.empty() && table.policies.empty() && !table.schema->has_lengths()) {
    return std::shared_ptr<const RowRules>();
  }
  auto kept = std::static_pointer_cast<const RowRules>(table.row_rules.load());
  // Rules that read a table which a transaction has changed are valid only for that transaction.
  const auto is_for_all = [&sources](const RowRules& rules) {
    return std::ranges::none_of(rules.looked_up_, [&](const LookedUpTable& other) {
      return sources.catalog->IsStaged(other.table->id);
    });
  };
  if (kept != nullptr && !kept->stale() && is_for_all(*kept)) return kept;
  KDB_RETURN_IF_ERROR(table.charge.CheckShare());
  Result<std::shared_ptr<const RowRules>> compiled = Compile(sources, table, nullptr);
  if (compiled.code() == ErrorCode::kInvalidSql) {
    return InvalidSql(
        fmt::format("A policy or check of {} is no longer valid and must be dropped: {}",
                    table.qualified(), compiled.status().message()));
  }
  KDB_ASSIGN_OR_RETURN(kept, std::move(compiled));
  size_t bytes = table.memory_bytes();  // patterns can take far more than the estimate
  for (const Condition& check : kept->checks_) bytes += expr::BytesOf(check.expr);
  table.charge.RaiseTo(bytes);
  if (is_for_all(*kept)) table.row_rules.store(kept);
  return kept;
}

Status RowRules::Check(const catalog::TableInfo& table, expr::EvalFrame& frame,
                       const expr::ColumnSource& row, bool is_stored) const {
  for (const size_t ordinal : with_lengths_) {
    KDB_RETURN_IF_ERROR(CheckTextLength(table.schema->column(ordinal), row.Column(ordinal)));
  }
  const expr::ColumnSource* const before = std::exchange(frame.row, &row);
  Status failed;
  for (const Condition& check : checks_) {
    if (is_stored && check.expr->volatility() != expr::Volatility::kImmutable) continue;
    const Datum d = expr::EvalPaid(*check.expr, frame);
    if (!frame.error.ok()) {
      failed = std::exchange(frame.error, Status());
    } else if (!d.null && !d.b) {
      failed = Status(ErrorCode::kConstraintViolation,
                      fmt::format("CHECK constraint violation: {} row of {} violates '{}'",
                                  is_stored ? "a" : "new", table.qualified(), check.name),
                      Reason::kCheckViolation)
                   .About({table.ns, table.name, check.name});
    }
    if (!failed.ok()) break;
  }
  frame.row = before;
  return failed;
}

RowGate::RowGate(const Sources& sources, const catalog::TableInfo& table, const RunContext& context)
    : sources_(sources),
      table_(table),
      context_(context),
      look_ups_(context),
      frame_(MakeFrame(sources, context, &arena_)),
      rules_(RowRules::Of(sources, table)) {
  frame_.context = &look_ups_;
  if (!rules_.ok() || *rules_ == nullptr) return;
  if (Status bad = (*rules_)->CheckSnapshot(sources, table, context); !bad.ok()) {
    rules_ = std::move(bad);
    return;
  }
  policies_ = &(*rules_)->Of(context.role);
}

Result<bool> RowGate::Passes(const ExprPtr& condition, const expr::ColumnSource& row) {
  if (condition == nullptr) return false;
  if (arena_.bytes() > 0) arena_.Reset();
  frame_.row = &row;
  const bool passes = expr::EvalPaidPredicate(*condition, frame_);
  if (!frame_.error.ok()) return std::exchange(frame_.error, Status());
  return passes;
}

Result<bool> RowGate::Sees(RowAction action, const expr::ColumnSource& row) {
  KDB_RETURN_IF_ERROR(rules_.status());
  if (policies_ == nullptr) return false;
  KDB_ASSIGN_OR_RETURN(const bool reads,
                       Passes(policies_->old_row[static_cast<size_t>(RowAction::kSelect)], row));
  if (!reads || action == RowAction::kSelect) return reads;
  return Passes(policies_->old_row[static_cast<size_t>(action)], row);
}

Result<ExprPtr> RowGate::Narrowing(RowAction action, Effort effort) {
  if (policies_ == nullptr) return ExprPtr();
  const ExprPtr& reads = policies_->old_row[static_cast<size_t>(RowAction::kSelect)];
  const ExprPtr& writes = policies_->old_row[static_cast<size_t>(action)];
  Result<ExprPtr> plain = expr::Both(reads, action == RowAction::kSelect ? nullptr : writes);
  if (plain.ok() && *plain != nullptr) plain = WithoutLookUps(*plain, context_, effort, frame_);
  if (plain.ok() && *plain != nullptr) plain = expr::Fold(*plain, frame_, false);
  // Folding keeps a part that fails. Its CURRENT_USER would mean somebody else in another frame.
  const auto is_unfolded = [](const expr::Expr& e) {
    return !e.uses_columns() && e.node() != expr::Node::kConstant;
  };
  if (plain.ok())
    return *plain != nullptr && expr::HasNode(**plain, is_unfolded) ? nullptr : *plain;
  KDB_RETURN_IF_ERROR(frame_.work->status());
  // Sees reports a failure if a row needs what has failed.
  frame_.error = Status();
  return plain.code() == ErrorCode::kNeedsWorker ? plain : ExprPtr();
}

Status RowGate::CheckNew(RowAction action, const expr::ColumnSource& row,
                         const expr::ColumnSource* old) {
  KDB_RETURN_IF_ERROR(rules_.status());
  bool allowed = false;
  if (policies_ != nullptr) {
    KDB_ASSIGN_OR_RETURN(allowed, Passes(policies_->new_row[static_cast<size_t>(action)], row));
    // An update also reads, so the new row must still pass the policies for SELECT.
    if (allowed && action == RowAction::kUpdate) {
      KDB_ASSIGN_OR_RETURN(
          allowed, Passes(policies_->old_row[static_cast<size_t>(RowAction::kSelect)], row));
    }
  }
  if (!allowed) return Violation(table_);
  return table_.schema->has_files() ? CheckNamedFiles(sources_, table_, context_, row, old)
                                    : Status();
}

Status RowGate::Violation(const catalog::TableInfo& table) {
  return PermissionDenied(fmt::format("new row violates row-level security policy for table \"{}\"",
                                      table.qualified()));
}

}  // namespace kalamdb::query

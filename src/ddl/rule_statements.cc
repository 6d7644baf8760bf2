#include "ddl/rule_statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "binder/relations.h"
#include "catalog/table_rules.h"
#include "ddl/constraint_validation.h"
#include "ddl/existing_rows.h"
#include "ddl/free_name.h"
#include "ddl/replaced_time.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "scan/row_rules.h"
#include "scan/scan.h"
#include "sql/each_expr.h"
#include "sql/named_type.h"
#include "sql/parser.h"
#include "sql/tree_walk.h"

namespace kalamdb::ddl {
namespace {

catalog::PolicyInfo::Command StoredCommand(sql::PolicyCommand command) {
  using Stored = catalog::PolicyInfo::Command;
  switch (command) {
    case sql::PolicyCommand::kSelect:
      return Stored::kSelect;
    case sql::PolicyCommand::kInsert:
      return Stored::kInsert;
    case sql::PolicyCommand::kUpdate:
      return Stored::kUpdate;
    case sql::PolicyCommand::kDelete:
      return Stored::kDelete;
    case sql::PolicyCommand::kAll:
      break;
  }
  return Stored::kAll;
}

using catalog::PolicyInfo;

// All policies of a table are looked at for each row.
constexpr size_t kMaxPolicies = 64;
constexpr size_t kMaxConditionBytes = 16 << 10;

Result<catalog::TablePtr> FindForPolicy(const Deps& deps, const Scope& scope,
                                        const sql::TableName& name) {
  if (!IsTrusted(scope.role)) {
    return PermissionDenied("Policies are made by service, dba and system accounts");
  }
  KDB_ASSIGN_OR_RETURN(catalog::TablePtr table, FindToAlter(deps, scope, name));
  if (table->kind != TableKind::kShared) {
    return InvalidOperation(
        fmt::format("Policies are for SHARED tables; the rows of {} belong to their users",
                    table->qualified()));
  }
  return table;
}

template <typename Rule>
auto FindRule(std::vector<Rule>& rules, const std::string& name) {
  return std::find_if(rules.begin(), rules.end(), [&](const Rule& r) { return r.name == name; });
}

// Whether policies of `tables`, or of those that these look into, look into the table `id`: tables
// that lead to each other would keep each other in memory. `seen`: tables that do not.
Result<bool> LookInto(const query::Sources& sources,
                      const std::vector<query::LookedUpTable>& tables, TableId id,
                      std::set<TableId>* seen) {
  for (const auto& [table, user_column] : tables) {
    if (table->id == id) return true;
    if (!seen->insert(table->id).second) continue;
    KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Of(sources, *table));
    if (rules == nullptr) continue;
    KDB_ASSIGN_OR_RETURN(const bool found, LookInto(sources, rules->looked_up(), id, seen));
    if (found) return true;
  }
  return false;
}

// A policy answers questions about the tables that it looks into: its author has to be allowed to
// read them whole. Policies that `old` has too, under whatever name, are not this author's.
Status CheckAuthor(const Deps& deps, const Scope& scope, const catalog::TableInfo& old,
                   const catalog::TableInfo& wanted) {
  catalog::TableInfo authored = wanted;
  authored.checks.clear();
  std::erase_if(authored.policies, [&](catalog::PolicyInfo policy) {
    return std::ranges::any_of(old.policies, [&](const catalog::PolicyInfo& former) {
      policy.name = former.name;
      return policy == former;
    });
  });
  if (authored.policies.empty()) return {};
  KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Compile(deps.sources, authored, nullptr));
  for (const auto& [table, user_column] : rules->looked_up()) {
    if (query::MayRead(*table, scope.role) && !query::PoliciesApply(*table, scope.role)) continue;
    return PermissionDenied("A policy looks only into tables that its author may read whole");
  }
  return {};
}

// A stored look-up finds a name without a namespace in the namespace of the policy's table. Its
// author may mean another table, after choosing another namespace.
Status CheckNamesAreClear(const Deps& deps, const Scope& scope, const catalog::TableInfo& table,
                          const std::string& condition) {
  struct BareNames final : sql::TreeWalk {
    void LeaveTable(sql::TableRef* from) override {
      if (from->schema.empty()) names.push_back(from->table);
    }
    std::vector<std::string> names;
  } bare;
  if (condition.empty() || scope.ns == table.ns || scope.ns == "default") return {};
  KDB_ASSIGN_OR_RETURN(sql::ExprPtr tree, sql::ParseExpression(condition));
  bare.Walk(&tree);
  for (const std::string& name : bare.names) {
    const Status free = deps.sources.catalog->CheckFree(scope.ns, name);
    if (free.code() == ErrorCode::kAlreadyExists) {
      return InvalidSql(
          fmt::format("In a policy of {0}, '{1}' is ambiguous: write {2}.{1} or {3}.{1}",
                      table.qualified(), name, table.ns, scope.ns));
    }
    KDB_RETURN_IF_ERROR(free);
  }
  return {};
}

struct RuleChange {
  std::string_view action;  // in the audit log
  bool of_policy, drops;
};
constexpr RuleChange kCreatePolicy{"CREATE_POLICY", true, false};
constexpr RuleChange kAlterPolicy{"ALTER_POLICY", true, false};
constexpr RuleChange kDropPolicy{"DROP_POLICY", true, true};
constexpr RuleChange kAddCheck{"ADD_CHECK", false, false};
constexpr RuleChange kDropCheck{"DROP_CHECK", false, true};

// Commits the changed table once its rules can be compiled. `hint`, which may be null, gets what
// the author of a policy should know. `validation`: of a new check.
Result<catalog::TablePtr> Commit(const Deps& deps, const Scope& scope, const catalog::TablePtr& old,
                                 catalog::TableInfo wanted, const RuleChange& kind,
                                 const std::string& rule, std::string* hint,
                                 PendingValidation* validation = nullptr) {
  std::vector<std::string> unindexed;
  const auto rules = query::RowRules::Compile(deps.sources, wanted, &unindexed);
  // Rules that no longer compile can still be dropped, one after the other.
  if (!rules.ok() && !kind.drops) return rules.status();
  if (!kind.drops) {
    std::set<TableId> seen;
    KDB_ASSIGN_OR_RETURN(const bool cycle,
                         LookInto(deps.sources, (*rules)->looked_up(), old->id, &seen));
    if (cycle) {
      return InvalidOperation(fmt::format(
          "Policies of {} cannot look into the table itself, nor into one whose policies do; keep "
          "the rights in a table whose own policies look into no other",
          old->qualified()));
    }
    KDB_RETURN_IF_ERROR(CheckAuthor(deps, scope, *old, wanted));
  }
  if (hint != nullptr && !unindexed.empty()) {
    *hint = fmt::format(
        " (it reads through all rows of {} each time: an index on the columns that it compares "
        "makes it fast)",
        fmt::join(unindexed, ", "));
  }
  if (hint != nullptr && rules.ok()) {
    std::set<TableId> named;
    for (const query::LookedUpTable& other : (*rules)->looked_up()) {
      if (!query::PoliciesApply(*other.table, Role::kUser) || !named.insert(other.table->id).second)
        continue;
      *hint += fmt::format(" (look-ups see all rows of {}, whatever its own policies say)",
                           other.table->qualified());
    }
  }
  if (rules.ok()) wanted.policy_columns = (*rules)->PolicyColumns(*wanted.schema);
  if (kind.of_policy) {
    KDB_ASSIGN_OR_RETURN(const int64_t after_commit, TimeAfterCommit(deps));
    wanted.policies_millis = std::max(after_commit, old->policies_millis + 1);
  }
  const Signature signature{scope, std::string(kind.action), old->qualified(), "Name: " + rule};
  KDB_ASSIGN_OR_RETURN(PreparedTable next, PrepareTable(deps, old, std::move(wanted), signature));
  if (kind.of_policy) next.change.resume_millis = next.table->policies_millis;
  if (validation != nullptr) {
    KDB_RETURN_IF_ERROR(validation->AddTo(&next.change, old, {Constraint::Kind::kCheck, rule}));
  }
  KDB_RETURN_IF_ERROR(CommitChange(deps, std::move(next.change)));
  return kind.of_policy ? AsCommitted(deps, next.table) : next.table;
}

Status CheckText(const std::string& text) {
  if (text.size() <= kMaxConditionBytes) return CheckNewCondition(text);
  return InvalidSql(fmt::format("A condition may have {} bytes", kMaxConditionBytes));
}

}  // namespace

Result<Report> CreatePolicy(const Deps& deps, const Scope& scope, const sql::CreatePolicy& s) {
  KDB_RETURN_IF_ERROR(CheckText(s.using_text));
  KDB_RETURN_IF_ERROR(CheckText(s.check_text));
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindForPolicy(deps, scope, s.table));
  KDB_RETURN_IF_ERROR(CheckNamesAreClear(deps, scope, *table, s.using_text));
  KDB_RETURN_IF_ERROR(CheckNamesAreClear(deps, scope, *table, s.check_text));
  catalog::TableInfo wanted = *table;
  if (FindRule(wanted.policies, s.name) != wanted.policies.end()) {
    return AlreadyExists(
        fmt::format("Policy '{}' of {} already exists", s.name, table->qualified()));
  }
  if (wanted.policies.size() >= kMaxPolicies) {
    return InvalidOperation(fmt::format("A table may have {} policies", kMaxPolicies));
  }
  PolicyInfo& policy = wanted.policies.emplace_back();
  policy.name = s.name;
  policy.command = StoredCommand(s.command);
  policy.for_users = s.for_users;
  policy.for_services = s.for_services;
  policy.using_text = s.using_text;
  policy.check_text = s.check_text;
  wanted.row_security = true;
  std::string hint;
  KDB_RETURN_IF_ERROR(
      Commit(deps, scope, table, std::move(wanted), kCreatePolicy, s.name, &hint).status());
  const std::string_view first =
      table->row_security ? ""
                          : ". From now on users and services see and write only what a policy of "
                            "the table allows";
  return Report{fmt::format("Policy {} of {} created successfully{}{}", s.name, table->qualified(),
                            first, hint)};
}

Result<Report> AlterPolicy(const Deps& deps, const Scope& scope, const sql::AlterPolicy& s) {
  KDB_RETURN_IF_ERROR(CheckText(s.using_text));
  KDB_RETURN_IF_ERROR(CheckText(s.check_text));
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindForPolicy(deps, scope, s.table));
  KDB_RETURN_IF_ERROR(CheckNamesAreClear(deps, scope, *table, s.using_text));
  KDB_RETURN_IF_ERROR(CheckNamesAreClear(deps, scope, *table, s.check_text));
  catalog::TableInfo wanted = *table;
  const auto policy = FindRule(wanted.policies, s.name);
  if (policy == wanted.policies.end()) {
    return NotFound(fmt::format("Policy '{}' of {} not found", s.name, table->qualified()));
  }
  if (!s.new_name.empty()) {
    if (FindRule(wanted.policies, s.new_name) != wanted.policies.end()) {
      return AlreadyExists(
          fmt::format("Policy '{}' of {} already exists", s.new_name, table->qualified()));
    }
    policy->name = s.new_name;
  }
  const bool reads = policy->command == PolicyInfo::Command::kSelect ||
                     policy->command == PolicyInfo::Command::kDelete;
  if (!s.using_text.empty()) {
    if (policy->command == PolicyInfo::Command::kInsert) {
      return InvalidSql("only WITH CHECK expression allowed for INSERT");
    }
    policy->using_text = s.using_text;
  }
  if (!s.check_text.empty()) {
    if (reads) return InvalidSql("WITH CHECK cannot be applied to SELECT or DELETE");
    policy->check_text = s.check_text;
  }
  std::string hint;
  KDB_RETURN_IF_ERROR(
      Commit(deps, scope, table, std::move(wanted), kAlterPolicy, s.name, &hint).status());
  return Report{
      fmt::format("Policy {} of {} altered successfully{}", s.name, table->qualified(), hint)};
}

Result<Report> DropPolicy(const Deps& deps, const Scope& scope, const sql::DropPolicy& s) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindForPolicy(deps, scope, s.table));
  catalog::TableInfo wanted = *table;
  const auto policy = FindRule(wanted.policies, s.name);
  if (policy == wanted.policies.end()) {
    if (s.if_exists) {
      return Report{
          fmt::format("Policy {} of {} does not exist (skipped)", s.name, table->qualified())};
    }
    return NotFound(fmt::format("Policy '{}' of {} not found", s.name, table->qualified()));
  }
  wanted.policies.erase(policy);
  const bool last = wanted.policies.empty();
  KDB_RETURN_IF_ERROR(
      Commit(deps, scope, table, std::move(wanted), kDropPolicy, s.name, nullptr).status());
  return Report{
      fmt::format("Policy {} of {} dropped successfully{}", s.name, table->qualified(),
                  last ? ". No policy is left: users and services see nothing of the table" : "")};
}

Status CheckNewCondition(const std::string& text) {
  if (text.empty()) return {};
  Result<sql::ExprPtr> tree = sql::ParseExpression(text);
  // Compiling the rule reports a wrong text, with the rule's name.
  if (!tree.ok()) return IsTransient(tree.code()) ? tree.status() : Status();
  bool reads_namespace = false;
  sql::EachExpr([&](sql::ExprPtr* e) {
    reads_namespace |= (*e)->kind == sql::ExprKind::kCall && (*e)->name == "current_schema";
  }).Walk(&*tree);
  if (!reads_namespace) return {};
  return NotImplemented("current_schema() is not supported in checks and policies");
}

void AddChecks(const std::vector<sql::CheckSpec>& specs, catalog::TableInfo* table) {
  const auto is_taken = [&](const std::string& name) {
    return catalog::HasConstraint(*table, name);
  };
  for (const sql::CheckSpec& spec : specs) {
    std::string name = spec.name;
    if (name.empty()) {
      const std::string subject =
          spec.subject.empty() ? sql::OnlyColumnOf(spec.text) : spec.subject;
      name =
          FreeName(subject.empty() ? table->name : table->name + "_" + subject, "_check", is_taken);
    } else if (!spec.type.empty()) {
      name = FreeName(spec.name, "", is_taken);
    }
    table->checks.push_back({std::move(name), spec.text, spec.type, spec.column});
    if (table->checks.size() > catalog::kMaxChecks) break;  // the catalog refuses the table
  }
}

// The rows are scanned twice, with nothing locked (constraint_validation.h).
Result<Report> AddCheck(const Deps& deps, const Scope& scope, const sql::AddCheck& s,
                        const StopToken& stop) {
  KDB_RETURN_IF_ERROR(CheckText(s.check.text));
  std::string name;
  const auto with_check = [&](const catalog::TableInfo& table) {
    catalog::TableInfo wanted = table;
    AddChecks({s.check}, &wanted);
    name = wanted.checks.back().name;
    return wanted;
  };
  {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
    const catalog::TableInfo wanted = with_check(*table);
    // These come before the long scan, which would take a faulty new check for a broken old one.
    KDB_RETURN_IF_ERROR(catalog::CheckRules(table.get(), wanted));
    KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Compile(deps.sources, wanted, nullptr));
    KDB_RETURN_IF_ERROR(rules->RefuseSystemColumns(*wanted.schema, name));
    KDB_RETURN_IF_ERROR(CheckOneCheck(deps.sources, RowsToJudge(deps, wanted), wanted, name, stop));
  }
  catalog::TablePtr changed;
  PendingValidation validation(deps);
  {
    const std::lock_guard lock(deps.sources.catalog->ddl_lock());
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
    catalog::TableInfo wanted = with_check(*table);
    KDB_ASSIGN_OR_RETURN(changed, Commit(deps, scope, table, std::move(wanted), kAddCheck, name,
                                         nullptr, &validation));
  }
  KDB_RETURN_IF_ERROR(validation.Finish(
      scope, CheckOneCheck(deps.sources, RowsToJudge(deps, *changed), *changed, name, stop)));
  return Report{
      fmt::format("Constraint {} of {} created successfully", name, changed->qualified())};
}

Result<bool> DropCheck(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                       const std::string& name) {
  catalog::TableInfo wanted = *table;
  const auto check = FindRule(wanted.checks, name);
  if (check == wanted.checks.end()) return false;
  wanted.checks.erase(check);
  KDB_RETURN_IF_ERROR(
      Commit(deps, scope, table, std::move(wanted), kDropCheck, name, nullptr).status());
  return true;
}

}  // namespace kalamdb::ddl

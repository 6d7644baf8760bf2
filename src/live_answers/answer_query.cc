#include "live_answers/answer_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>

#include "binder/relations.h"
#include "catalog/conflicts.h"
#include "expr/equality.h"
#include "expr/functions.h"
#include "expr/user_functions.h"
#include "query/kept_groups.h"
#include "query/row_plan.h"
#include "query/view.h"
#include "scan/row_rules.h"
#include "sql/names.h"
#include "sql/parser.h"
#include "sql/rewrite.h"
#include "sql/tree_walk.h"

namespace kalamdb::live {
namespace {

// What a query depends on beside the rows of its tables, its views included.
class DependencyWalk final : public sql::TreeWalk {
 public:
  DependencyWalk(const query::Sources& sources, Role role)
      : TreeWalk(sql::kMaxTreeDepth), sources_(sources), role_(role) {}

  void Visit(sql::SelectPtr* select, std::string default_ns) {
    default_ns_.swap(default_ns);
    WalkApart(select->get());
    if (met_too_deep()) Fail(sql::TooDeep());  // the depths of views add up
    default_ns_.swap(default_ns);
  }

  Status status;
  bool reads_user = false;
  size_t expressions = 0;
  std::set<std::string> views;
  // A table that is named without a namespace where there is no default one; empty: there is none.
  std::string bare_name;

 private:
  void Fail(Status why) {
    if (status.ok()) status = std::move(why);
  }

  void LeaveExpr(sql::ExprPtr* e) override {
    ++expressions;
    const sql::Expr& call = **e;
    if (call.kind != sql::ExprKind::kCall) return;
    const expr::FunctionInfo* function = expr::FindFunction(call.name);
    if (function == nullptr || function->kind != expr::FunctionKind::kScalar) return;
    reads_user |= expr::ReturnsUser(call.name);
    if (expr::VolatilityOf(call.name, call.args.size()) > expr::Volatility::kPerCaller) {
      Fail(InvalidSql(fmt::format("the result of {}() changes by itself", call.name)));
    }
  }

  void LeaveTable(sql::TableRef* table) override {
    if (table->kind != sql::TableRef::Kind::kTable || NamesWithQuery(*table) || !status.ok())
      return;
    const std::string ns(query::NamespaceOf(table->schema, default_ns_));
    if (ns.empty() && bare_name.empty()) bare_name = table->table;
    const std::string name = fmt::format("{}.{}", ns, table->table);
    if (sql::IsSystemNamespace(ns)) {
      return Fail(
          IsAdmin(role_)
              ? InvalidOperation(fmt::format("system table '{}' has no change events", name))
              : PermissionDenied(fmt::format("Cannot subscribe to system table '{}'", name)));
    }
    if (views.contains(name)) return;
    Result<std::optional<query::View>> view = query::FindView(sources_, ns, table->table, ns);
    if (!view.ok()) return Fail(view.status());
    if (!*view) return;
    views.insert(name);
    if (++depth_ > query::kMaxViewDepth) return Fail(InvalidSql("Views are nested too deeply"));
    Visit(&(*view)->select, (*view)->info.default_ns);
    --depth_;
  }

  const query::Sources& sources_;
  const Role role_;
  std::string default_ns_;
  int depth_ = 0;
};

void AddAnswerTable(const catalog::TablePtr& table, AnswerQuery* bound) {
  if (!std::ranges::contains(bound->tables, table)) {
    bound->tables.push_back(table);
  }
}

Status PlanAnswer(const query::Sources& sources, query::AnalyticalEngine* analytics,
                  const query::PlanOptions& options, AnswerQuery* bound) {
  const sql::Select& select = *bound->select;
  if (bound->keys.grouped) {
    std::vector<size_t> keys(bound->keys.added);
    std::iota(keys.begin(), keys.end(), select.items.size() - keys.size());
    keys.insert(keys.end(), bound->keys.outputs.begin(), bound->keys.outputs.end());
    bound->grouping = query::PlanGrouping(select, keys, sources, options);
  }
  if (bound->grouping != nullptr) {
    AddAnswerTable(bound->grouping->scan.table, bound);
    bound->memory_bytes += bound->grouping->memory_bytes();
    return {};
  }
  KDB_ASSIGN_OR_RETURN(bound->plan, query::PlanSelect(select, sources, analytics, options));
  bool current = true;
  bound->plan->ForEachTable([&](const catalog::TableInfo& read) {
    const Result<catalog::TablePtr> table = sources.catalog->FindTableById(read.id);
    current = current && table.ok();
    if (table.ok()) AddAnswerTable(*table, bound);
  });
  if (!current || bound->plan->stale()) return catalog::TableChanged();
  return bound->tables.empty() ? InvalidSql("a live query has to read a table") : Status::Ok();
}

// Kept groups have none, because they must read every change before it is freed. No policy looks
// into its own table, so other rows of that table cannot matter.
Trigger TriggerOf(const AnswerQuery& bound, const Question& question, MemoryBudget* memory,
                  WorkMeter* work) {
  if (bound.plan == nullptr || bound.plan->analytical()) return {};
  const query::ScanSpec& scan = static_cast<const query::RowPlan&>(*bound.plan).scan();
  // A change does not tell which tombstone it has replaced.
  if (scan.predicate == nullptr || scan.include_deleted) return {};
  Arena arena(memory);
  expr::EvalFrame frame;
  frame.user = question.user;
  frame.role = question.role;
  frame.arena = &arena;
  frame.work = work;
  const Result<expr::ExprPtr> folded = expr::Fold(scan.predicate, frame, /*keep_volatile=*/true);
  const auto equality = folded.ok() ? expr::FindEquality(*folded) : std::nullopt;
  if (!equality) return {};
  return Trigger::Of(scan.table->schema->column(equality->column).id, equality->key);
}

}  // namespace

std::string DescribeBareName(std::string_view table) {
  return fmt::format(
      "Query must use namespace.table format, got '{0}'. A table that was created without a "
      "namespace is default.{0}, or public.{0} if a client of PostgreSQL created it",
      table);
}

bool AnswerQuery::IsStale(const catalog::Catalog& catalog) const {
  return (views_version && *views_version != catalog.views_version()) ||
         std::any_of(tables.begin(), tables.end(),
                     [](const catalog::TablePtr& table) { return table->IsStale(); });
}

Result<AnswerQueryPtr> BindAnswer(const query::Sources& sources, query::AnalyticalEngine* analytics,
                                  const Question& question, WorkMeter* work) {
  if (!IsLoggedIn(question.role)) {
    return PermissionDenied("anonymous sessions cannot subscribe");
  }
  auto bound = std::make_shared<AnswerQuery>();
  const uint64_t views_version = sources.catalog->views_version();
  MemoryClaim memory(sources.syntax_memory);
  KDB_ASSIGN_OR_RETURN(bound->select, sql::ParseSubscription(question.sql, &memory));
  DependencyWalk walk(sources, question.role);
  walk.Visit(&bound->select, question.default_ns);
  KDB_RETURN_IF_ERROR(walk.status);
  if (!walk.views.empty()) bound->views_version = views_version;
  bound->personal = walk.reads_user;
  // The query is held twice: as a syntax tree and in its bound form.
  bound->memory_bytes =
      sizeof *bound + 2 * (question.sql.size() + walk.expressions * sizeof(sql::Expr));
  bound->ordered = !bound->select->order_by.empty();

  bound->options.default_ns = question.default_ns;
  bound->options.declared_columns = true;
  bound->options.reader = question.role;
  KDB_ASSIGN_OR_RETURN(bound->keys, AddKeys(bound->select.get(), sources, bound->options));
  query::PlanOptions options = bound->options;
  options.work = work;
  const Status planned = PlanAnswer(sources, analytics, options, bound.get());
  if (planned.code() == ErrorCode::kTableNotFound && !walk.bare_name.empty()) {
    return InvalidSql(DescribeBareName(walk.bare_name));
  }
  KDB_RETURN_IF_ERROR(planned);
  // A view that was created during planning may have replaced a table of the same name.
  if (sources.catalog->views_version() != views_version) {
    return Status(ErrorCode::kRetry, "a view was changed");
  }

  bound->trigger = TriggerOf(*bound, question, sources.memory, work);
  for (const catalog::TablePtr& table : std::vector(bound->tables)) {
    bound->personal |= table->owned();
    if (!query::PoliciesApply(*table, question.role)) continue;
    bound->personal = true;
    KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Of(sources, *table));
    if (rules == nullptr) continue;
    bound->reads_clock |= rules->reads_clock();
    for (const query::LookedUpTable& other : rules->looked_up()) {
      AddAnswerTable(other.table, bound.get());
    }
  }
  return AnswerQueryPtr(std::move(bound));
}

}  // namespace kalamdb::live

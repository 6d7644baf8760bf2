#include "live/subscription_query.h"

#include <fmt/format.h>

#include <unordered_map>
#include <variant>

#include "base/bytes.h"
#include "base/withheld_errors.h"
#include "binder/binder.h"
#include "binder/relations.h"
#include "live/row_encoding.h"
#include "live_answers/answer_query.h"
#include "query/view.h"
#include "scan/row_rules.h"
#include "sql/lexer.h"
#include "sql/names.h"
#include "sql/parser.h"
#include "types/convert.h"
#include "types/masking.h"

namespace kalamdb::live {

namespace {

// What it may cost to bind a filter and to compute its constant parts: on a worker, on an I/O
// thread.
constexpr uint64_t kBindUnits = 4 << 20, kLoopBindUnits = 128 << 10;
// A worker binds a new subscription whose SQL is longer.
constexpr size_t kLoopSqlBytes = 1 << 10;
// Of a bound filter: some two thousand comparisons, or more values in one IN.
constexpr size_t kMaxFilterBytes = 512 << 10;

// A query that single rows cannot decide needs an answer; wrong names or types count as failed
// execution.
Binding OfBindError(const Status& status) {
  switch (status.code()) {
    case ErrorCode::kNeedsAnalytics:
      return Binding::Kind::kAnswer;
    case ErrorCode::kNeedsWorker:
      return Binding::Kind::kTooLongForLoop;
    case ErrorCode::kInvalidSql:
      return Refusal::InvalidSql(status.message());
    default:
      return Refusal::Failed(status.message());
  }
}

// Whether a client that knew the columns of `former` could take those of `now` for renamed ones:
// a column is gone, and a name is new. `names_kept`: how many names both have.
bool LooksLikeRename(const Schema& former, const Schema& now, size_t names_kept) {
  if (names_kept == now.size()) return false;
  // Columns that were added since have higher ids.
  uint32_t highest = 0;
  for (const Column& c : former.columns()) highest = std::max(highest, c.is_system() ? 0 : c.id);
  const auto is_former = [&](const Column& c) { return c.is_system() || c.id <= highest; };
  return std::ranges::count_if(now.columns(), is_former) < std::ssize(former.columns());
}

// A name changes its meaning when another column takes it. In a filter or a policy it also does so
// with another kind of type ('10' < '5'), and with more decimal places, which change its text. Rows
// also carry a key that the query does not name, and no message tells a client of its new name or
// type.
uint32_t MeaningVersion(const SubscriptionQuery& query) {
  const catalog::TableInfo& table = *query.table;
  if (table.versions.size() < 2) return 0;
  struct Use {
    const Column* column;
    bool filters;
  };
  std::unordered_map<std::string_view, Use> uses;
  const auto use = [&](size_t ordinal, bool filters) {
    const Column& column = table.schema->column(ordinal);
    uses.insert_or_assign(column.name, Use{&column, filters});
  };
  for (const uint16_t ordinal : query.columns) use(ordinal, false);
  if (query.filter != nullptr) {
    (void)expr::HasNode(*query.filter, [&](const expr::Expr& e) {
      if (e.node() == expr::Node::kColumn) use(e.index(), true);
      return false;
    });
  }
  if (query.guard != nullptr) {
    for (const uint32_t id : table.policy_columns) {
      if (const auto ordinal = table.schema->FindById(id)) use(*ordinal, true);
    }
  }
  const std::optional<size_t> key = table.schema->primary_key();
  const Column* const unnamed_key =
      key && !std::ranges::contains(query.columns, *key) ? &table.schema->column(*key) : nullptr;
  for (uint32_t version = table.schema->version(); version > 1; --version) {
    const Schema& before = *table.version(version - 1);
    size_t names_kept = 0;
    for (const Column& former : before.columns()) {
      if (unnamed_key != nullptr && former.id == unnamed_key->id &&
          (former.name != unnamed_key->name || former.type != unnamed_key->type)) {
        return version;
      }
      const auto found = uses.find(former.name);
      if (found == uses.end()) continue;
      ++names_kept;
      if (former.is_system()) continue;
      const auto& [now, filters] = found->second;
      if (now->id != former.id || (filters && !ReadsAlike(former.type, now->type))) return version;
    }
    if (query.all_columns && LooksLikeRename(before, *table.schema, names_kept)) return version;
  }
  return 0;
}

Status BindFilter(const sql::Select& select, const query::BindScope& scope, const Subscriber& who,
                  int64_t now_micros, SubscriptionQuery* query) {
  if (select.where == nullptr) return {};
  WorkMeter work(nullptr, who.on_loop ? kLoopBindUnits : kBindUnits,
                 who.on_loop ? ErrorCode::kNeedsWorker : ErrorCode::kLimit,
                 "the filter of the subscription takes too much work");
  query::BindScope metered = scope;
  metered.work = &work;
  KDB_ASSIGN_OR_RETURN(const expr::ExprPtr bound, query::BindExpr(*select.where, metered));
  const TypeKind kind = bound->type().kind;
  if (kind != TypeKind::kBoolean && kind != TypeKind::kNull) {
    return ExecutionError("the filter is not a boolean expression");
  }
  Arena arena;
  expr::EvalFrame frame;
  frame.user = who.user;
  frame.role = who.role;
  frame.now_micros = now_micros;
  frame.arena = &arena;
  frame.work = &work;
  KDB_ASSIGN_OR_RETURN(const expr::ExprPtr folded,
                       expr::Fold(bound, frame, /*keep_volatile=*/true));
  // Subscribers share equal filters, so a filter is evaluated for nobody in particular.
  KDB_ASSIGN_OR_RETURN(query->filter, expr::BindCaller(folded, frame));
  if (!query->filter->deterministic()) {
    return InvalidSql(
        "the filter calls a function whose result changes by itself, such as now(); write its "
        "value into the query");
  }
  // It is kept as long as the subscription is.
  if (query->filter->bytes() > kMaxFilterBytes) {
    return InvalidSql("the filter of the subscription is too large");
  }
  return {};
}

Status BindProjection(const sql::Select& select, const Schema& schema, SubscriptionQuery* query) {
  for (const sql::SelectItem& item : select.items) {
    if (item.expr->kind == sql::ExprKind::kStar) query->all_columns = true;
  }
  if (query->all_columns) {
    for (size_t i = 0; i < schema.size(); ++i) query->columns.push_back(static_cast<uint16_t>(i));
  }
  for (const sql::SelectItem& item : select.items) {
    const sql::Expr& e = *item.expr;
    if (e.kind == sql::ExprKind::kStar) continue;
    const std::string name = sql::FoldCase(e.path.back());
    const auto ordinal = schema.Find(name);
    if (!ordinal) return ExecutionError(fmt::format("No field named {}", name));
    if (query->all_columns) continue;  // * mixed with columns equals *
    for (uint16_t c : query->columns) {
      if (c == *ordinal) return ExecutionError(fmt::format("column {} is projected twice", name));
    }
    query->columns.push_back(static_cast<uint16_t>(*ordinal));
  }
  return {};
}

// Small filters are free, so that other accounts' large ones cannot keep them out.
bool ClaimFilterMemory(MemoryBudget* budget, SubscriptionQuery* query) {
  constexpr size_t kFreeBytes = 4 << 10;
  const size_t bytes = 2 * expr::BytesOf(query->filter);  // its fingerprint and text hold it again
  if (bytes <= kFreeBytes) return true;
  MemoryClaim claim(budget, kFreeBytes);
  if (!claim.Hold(bytes)) return false;
  query->memory = std::make_shared<const MemoryClaim>(std::move(claim));
  return true;
}

std::string FingerprintOf(const SubscriptionQuery& query) {
  std::string out;
  if (query.guard != nullptr) {
    out.push_back(static_cast<char>(query.guard->role));
    out.push_back(query.hides_old_values() ? 'h' : 'o');
    AppendLengthPrefixed(&out, query.guard->user);
  }
  AppendLengthPrefixed(&out, query.default_ns);
  // Both decide which resumes are too old.
  AppendVarint(&out, query.meaning_version);
  AppendVarint(&out, static_cast<uint64_t>(query.views.defined_millis));
  AppendVarint(&out, query.views.versions.size());
  for (const query::ViewVersion& view : query.views.versions) {
    AppendLengthPrefixed(&out, view.ns + "." + view.name);
    AppendVarint(&out, view.digest);
  }
  out.push_back(query.all_columns ? '*' : 'c');
  out.push_back(query.masks_secrets ? 'm' : 'p');
  AppendVarint(&out, query.columns.size());
  for (const uint16_t c : query.columns) AppendVarint(&out, c);
  if (query.filter != nullptr) expr::AppendFingerprint(*query.filter, &out);
  return out;
}

// What `select`, a statement over one table, means for this version of the table.
Binding BindTo(const query::Sources& sources, const catalog::TablePtr& table,
               const sql::Select& select, query::ViewPath views, const Subscriber& who,
               int64_t now_micros) {
  if (const auto refusal = RefuseSubscriber(*table, who.role)) return *refusal;
  const Schema& schema = *table->schema;
  // As the statement calls it.
  const sql::TableRef& from = *select.from[0];
  const std::string ns = sql::FoldCase(from.schema), name = sql::FoldCase(from.table),
                    alias = sql::FoldCase(from.alias);

  auto query = std::make_shared<SubscriptionQuery>();
  query->table = table;
  query->views = std::move(views);
  query->default_ns = who.default_ns;
  if (table->owned()) query->owner = who.user;
  query::BindScope scope;
  scope.schema = &schema;
  scope.ns = ns;
  scope.table = name;
  scope.alias = alias;
  scope.default_ns = who.default_ns;
  Status bound = BindProjection(select, schema, query.get());
  if (bound.ok()) bound = BindFilter(select, scope, who, now_micros, query.get());
  if (!bound.ok()) return OfBindError(bound);
  if (!ClaimFilterMemory(sources.filter_memory, query.get())) {
    return Refusal{
        kSubscriptionLimit,
        "The filters of all live queries take too much memory (memory.budget); use a shorter one"};
  }
  query->equality = expr::FindEquality(query->filter);

  if (!IsAdmin(who.role)) {
    for (uint16_t c : query->columns) {
      query->masks_secrets |= IsSecretColumn(schema.column(c).name);
    }
    const auto key = schema.primary_key();
    query->masks_secrets |= key && IsSecretColumn(schema.column(*key).name);
  }

  if (query::PoliciesApply(*table, who.role)) {
    auto guard = std::make_shared<Guard>(Guard{sources, std::string(who.user), who.role, {}});
    const auto rules = query::RowRules::Of(sources, *table);
    // A version that was replaced may name a table that is gone. The next version is bound anew.
    if (!rules.ok() && !table->IsStale())
      return Refusal::Failed(MessageFor(rules.status(), who.role));
    if (rules.ok() && *rules != nullptr) guard->looked_up = (*rules)->looked_up();
    query->guard = std::move(guard);
  }
  query->meaning_version = MeaningVersion(*query);
  query->fingerprint = FingerprintOf(*query);
  return SubscriptionQueryPtr(std::move(query));
}

}  // namespace

bool SubscriptionQuery::ViewsChanged(const query::Sources& sources) const {
  return std::ranges::any_of(views.versions, [&](const query::ViewVersion& view) {
    return query::CurrentDigest(sources, view) != view.digest;
  });
}

std::vector<ShownColumn> SubscriptionQuery::ShownColumns() const {
  std::vector<ShownColumn> shown;
  shown.reserve(columns.size());
  for (const uint16_t ordinal : columns) {
    const Column& c = table->schema->column(ordinal);
    shown.push_back({.name = c.name,
                     .type = Masks(c.name) ? kMaskType : c.type,
                     .key = c.primary_key,
                     .not_null = c.primary_key || !c.nullable,
                     .unique = c.primary_key});
  }
  return shown;
}

std::optional<Refusal> RefuseSubscriber(const catalog::TableInfo& table, Role role) {
  if (!IsLoggedIn(role)) return Refusal::Denied("anonymous sessions cannot subscribe");
  if (query::MayRead(table, role)) return std::nullopt;
  return Refusal::Denied(fmt::format(
      "Cannot subscribe to shared table '{}:{}': access level '{}' requires elevated privileges.",
      table.ns, table.name, AccessLevelName(table.options.access_level)));
}

namespace {

Binding ByText(Binding binding) {
  binding.by_text = true;
  return binding;
}

// The statement as one that chooses rows of a table, or else what it is. What it says of a view is
// said of the view's own table.
std::variant<sql::SelectPtr, Binding> ParseOverTable(const query::Sources& sources,
                                                     std::string_view sql,
                                                     std::string_view default_ns,
                                                     query::ViewPath* views) {
  MemoryClaim memory(sources.syntax_memory);
  auto parsed = sql::ParseSubscription(sql, &memory);
  if (!parsed.ok()) return ByText(Refusal::InvalidSql(parsed.status().message()));
  if (!sql::ChoosesRows(**parsed)) return ByText(Binding::Kind::kAnswer);
  sql::TableRef& from = *(*parsed)->from[0];
  if (from.schema.empty()) from.schema = default_ns;
  if (from.schema.empty()) {
    return ByText(Refusal::InvalidSql(DescribeBareName(from.table)));
  }
  Result<query::ThroughViews> through = query::ReadThroughViews(sources, **parsed, "");
  if (!through.ok()) return Binding(Refusal::Failed(through.status().message()));
  *views = std::move(through->views);
  if (views->versions.empty()) return parsed.Take();
  if (through->select == nullptr || !sql::ChoosesRows(*through->select)) {
    return Binding(Binding::Kind::kAnswer);
  }
  return std::move(through->select);
}

}  // namespace

Binding BindSubscription(const query::Sources& sources, std::string_view sql, const Subscriber& who,
                         int64_t now_micros) {
  if (who.on_loop && sql.size() > kLoopSqlBytes) return Binding::Kind::kTooLongForLoop;
  query::ViewPath views;
  const auto parsed = ParseOverTable(sources, sql, who.default_ns, &views);
  if (const auto* other = std::get_if<Binding>(&parsed)) return *other;
  const sql::Select& select = *std::get<sql::SelectPtr>(parsed);
  const sql::TableRef& from = *select.from[0];
  const std::string ns = sql::FoldCase(from.schema), name = sql::FoldCase(from.table);
  if (sql::IsSystemNamespace(ns)) {
    if (!IsAdmin(who.role)) {
      return Refusal::Denied(
          fmt::format("Cannot subscribe to system table '{}:{}': insufficient privileges. Only "
                      "DBA and system roles can subscribe to system tables.",
                      ns, name));
    }
    return Refusal::Unsupported(fmt::format("system table '{}:{}' has no change events", ns, name));
  }
  auto table = sources.catalog->FindTable(ns, name);
  if (table.code() == ErrorCode::kTableNotFound) return Refusal::NoTable(ns + "." + name);
  const Status usable = table.ok() ? (*table)->charge.CheckShare(who.role) : table.status();
  if (!usable.ok()) return Refusal::Failed(MessageFor(usable, who.role));
  return BindTo(sources, *table, select, std::move(views), who, now_micros);
}

Binding RebindSubscription(const query::Sources& sources, const catalog::TablePtr& table,
                           std::string_view sql, const query::ViewPath& views,
                           const Subscriber& who, int64_t now_micros) {
  query::ViewPath now;
  const auto parsed = ParseOverTable(sources, sql, who.default_ns, &now);
  if (const auto* other = std::get_if<Binding>(&parsed)) {
    return other->kind == Binding::Kind::kRefused ? other->refusal : ViewChanged();
  }
  const sql::Select& select = *std::get<sql::SelectPtr>(parsed);
  if (now.versions != views.versions) return ViewChanged();
  if (!now.versions.empty()) {
    const auto read = sources.catalog->FindTable(select.from[0]->schema, select.from[0]->table);
    if (!read.ok() || (*read)->id != table->id) return ViewChanged();
  }
  Binding binding = BindTo(sources, table, select, views, who, now_micros);
  if (binding.kind == Binding::Kind::kRows || binding.kind == Binding::Kind::kRefused)
    return binding;
  return Refusal{kResumeTooOld, "The table was changed since; subscribe again"};
}

}  // namespace kalamdb::live

#include "ddl/view_statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <utility>

#include "catalog/changes.h"
#include "catalog/staged_catalog.h"
#include "ddl/replaced_time.h"
#include "ddl/table_access.h"
#include "ddl/transaction_tables.h"
#include "query/view.h"
#include "sql/names.h"
#include "sql/parser.h"

namespace kalamdb::ddl {
namespace {

// It is parsed again for each statement that names the view.
constexpr size_t kMaxQueryBytes = 64 << 10;

// Whether the view can be read once `change` has made it: one that leads to itself cannot.
Status CheckReading(const Deps& deps, const Scope& scope, const catalog::ViewInfo& view,
                    const catalog::MetaChange& change) {
  catalog::StagedCatalog staged(deps.sources.catalog, deps.sources.store,
                                []() -> Result<TableId> { return InternalError("no table"); });
  KDB_RETURN_IF_ERROR(staged.Stage(change, scope.role));
  query::Sources sources = deps.sources;
  sources.catalog = &staged;
  return query::PlanView(view, sources, deps.analytics, {.reader = scope.role}).status();
}

Result<Report> DropOneView(const Deps& deps, const Scope& scope, const sql::DropView& s) {
  const std::string ns(NamespaceOf(s.name, scope));
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, s.name.table, "drop"));
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto view, deps.sources.catalog->FindView(ns, s.name.table));
  if (!view) {
    if (s.if_exists)
      return Report{fmt::format("View {}.{} does not exist (skipped)", ns, s.name.table)};
    return NotFound(fmt::format("View '{}' not found in namespace '{}'", s.name.table, ns));
  }
  catalog::MetaChange change = catalog::PrepareDropView(*view);
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "DROP_VIEW", ns + "." + s.name.table));
  return Report{fmt::format("View {}.{} dropped successfully", ns, s.name.table)};
}

}  // namespace

Result<Report> CreateView(const Deps& deps, const Scope& scope, const sql::CreateView& s) {
  catalog::ViewInfo view;
  view.ns = NamespaceOf(s.name, scope);
  view.name = s.name.table;
  view.text = s.query;
  view.default_ns = scope.ns;
  view.columns = s.columns;
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, view.ns, view.name, "create"));
  if (std::string reason = sql::BadTableNameReason(view.name, scope.dialect); !reason.empty()) {
    return InvalidOperation(std::move(reason));
  }
  if (view.text.size() > kMaxQueryBytes) {
    return InvalidSql(fmt::format("The query of a view may have {} bytes", kMaxQueryBytes));
  }
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto existing, deps.sources.catalog->FindView(view.ns, view.name));
  if (existing && !s.replace) {
    return AlreadyExists(fmt::format("View {}.{} already exists", view.ns, view.name));
  }
  view.created_by = existing ? existing->created_by : scope.user;
  // Live queries resume across a definition that is only repeated.
  const bool replaces = existing && query::VersionOf(*existing) != query::VersionOf(view);
  if (existing && !replaces) {
    view.created_millis = existing->created_millis;
  } else {
    KDB_ASSIGN_OR_RETURN(view.created_millis,
                         replaces ? TimeAfterCommit(deps) : TimeOfNewName(deps));
  }
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareView(*deps.sources.catalog, view));
  if (replaces) change.resume_millis = view.created_millis;
  KDB_RETURN_IF_ERROR(CheckReading(deps, scope, view, change));
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "CREATE_VIEW", view.ns + "." + view.name));
  return Report{fmt::format("View {}.{} created successfully", view.ns, view.name)};
}

Result<Report> DropView(const Deps& deps, const Scope& scope, const sql::DropView& s,
                        const StopToken& stop) {
  if (!s.cascade) return DropOneView(deps, scope, s);
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    KDB_ASSIGN_OR_RETURN(const auto view, staged.sources.catalog->FindView(
                                              NamespaceOf(s.name, scope), s.name.table));
    KDB_ASSIGN_OR_RETURN(Report all, DropOneView(staged, scope, s));
    if (view)
      KDB_RETURN_IF_ERROR(
          DropViewsOver(staged, scope, IsOneOf({{view->ns, view->name}}), stop, &all));
    return all;
  });
}

RelationPredicate IsOneOf(const std::vector<sql::TableName>& names) {
  std::set<std::pair<std::string, std::string>> all;
  for (const sql::TableName& name : names) all.emplace(name.schema, name.table);
  return [all = std::move(all)](const sql::TableName& name) {
    return all.contains({name.schema, name.table});
  };
}

Result<std::vector<sql::TableName>> ViewsOver(const Deps& deps, const RelationPredicate& is_gone,
                                              const StopToken& stop) {
  std::vector<sql::TableName> readers;
  const auto note_reader = [&](const catalog::ViewInfo& view) -> Result<bool> {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (is_gone({view.ns, view.name})) return true;
    const auto relations = query::RelationsReadBy(view);
    if (relations.code() == ErrorCode::kCorruption) return true;  // it reads nothing any more
    KDB_RETURN_IF_ERROR(relations.status());
    if (std::ranges::any_of(*relations, is_gone)) readers.push_back({view.ns, view.name});
    return true;
  };
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachView(note_reader));
  return readers;
}

Status DropViewsOver(const Deps& deps, const Scope& scope, RelationPredicate is_gone,
                     const StopToken& stop, Report* report) {
  if (!IsAdmin(scope.role)) return {};
  // Each level walks all views again, because what they all read may not fit into memory.
  for (;;) {
    KDB_ASSIGN_OR_RETURN(const std::vector<sql::TableName> views, ViewsOver(deps, is_gone, stop));
    if (views.empty()) return {};
    for (const sql::TableName& name : views) {
      KDB_RETURN_IF_ERROR(stop.Check());
      const Result<Report> one = DropOneView(deps, scope, {name});
      if (one.code() == ErrorCode::kNotFound) continue;  // somebody else has dropped it meanwhile
      KDB_RETURN_IF_ERROR(one.status());
      report->Add(*one);
    }
    is_gone = IsOneOf(views);
  }
}

}  // namespace kalamdb::ddl

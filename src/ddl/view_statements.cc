#include "ddl/view_statements.h"

#include <fmt/format.h>

#include <mutex>
#include <utility>

#include "catalog/staged_catalog.h"
#include "ddl/table_access.h"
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
  KDB_RETURN_IF_ERROR(staged.Stage(change));
  query::Sources sources = deps.sources;
  sources.catalog = &staged;
  return query::PlanView(view, sources, deps.analytics, {.reader = scope.role}).status();
}

}  // namespace

Result<std::string> CreateView(const Deps& deps, const Scope& scope, const sql::CreateView& s) {
  catalog::ViewInfo view;
  view.ns = NamespaceOf(s.name, scope);
  view.name = s.name.table;
  view.text = s.query;
  view.default_ns = scope.ns;
  view.columns = s.columns;
  view.created_by = scope.user;
  view.created_millis = deps.clock->WallMillis();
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
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change, deps.sources.catalog->PrepareView(view));
  KDB_RETURN_IF_ERROR(CheckReading(deps, scope, view, change));
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "CREATE_VIEW", view.ns + "." + view.name));
  return fmt::format("View {}.{} created successfully", view.ns, view.name);
}

Result<std::string> DropView(const Deps& deps, const Scope& scope, const sql::DropView& s) {
  const std::string ns(NamespaceOf(s.name, scope));
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, s.name.table, "drop"));
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto view, deps.sources.catalog->FindView(ns, s.name.table));
  if (!view) {
    if (s.if_exists) return fmt::format("View {}.{} does not exist (skipped)", ns, s.name.table);
    return NotFound(fmt::format("View '{}' not found in namespace '{}'", s.name.table, ns));
  }
  catalog::MetaChange change = catalog::Catalog::PrepareDropView(*view);
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "DROP_VIEW", ns + "." + s.name.table));
  return fmt::format("View {}.{} dropped successfully", ns, s.name.table);
}

}  // namespace kalamdb::ddl

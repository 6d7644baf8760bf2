#include "binder/stored_view.h"

#include <utility>
#include <variant>

#include "binder/relations.h"
#include "sql/parser.h"

namespace kalamdb::query {

Result<sql::SelectPtr> ParseView(const catalog::ViewInfo& view) {
  Result<sql::Statement> parsed = sql::ParseStatement(view.text);
  sql::SelectPtr* const select = parsed.ok() ? std::get_if<sql::SelectPtr>(&parsed->body) : nullptr;
  if (select != nullptr) return std::move(*select);
  if (parsed.code() == ErrorCode::kUnavailable) return parsed.status();
  return Corruption(fmt::format("view {}.{} is damaged", view.ns, view.name));
}

Result<std::optional<View>> FindView(const Sources& sources, std::string_view schema,
                                     std::string_view name, std::string_view default_ns) {
  KDB_ASSIGN_OR_RETURN(std::optional<catalog::ViewInfo> info,
                       sources.catalog->FindView(NamespaceOf(schema, default_ns), name));
  if (!info) return std::optional<View>();
  KDB_ASSIGN_OR_RETURN(sql::SelectPtr select, ParseView(*info));
  return std::optional<View>(View{std::move(*info), std::move(select)});
}

}  // namespace kalamdb::query

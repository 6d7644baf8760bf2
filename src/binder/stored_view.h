// Reads a view from the catalog, and parses its query.
#pragma once

#include <optional>
#include <string_view>

#include "binder/context.h"
#include "sql/ast.h"

namespace kalamdb::query {

// How deeply views may be nested.
inline constexpr int kMaxViewDepth = 16;

struct View {
  catalog::ViewInfo info;
  sql::SelectPtr select;
};

// kCorruption: the stored text is not a query.
Result<sql::SelectPtr> ParseView(const catalog::ViewInfo& view);

// None: no view has the name. Unlike FindRelation, it loads no table of that name.
Result<std::optional<View>> FindView(const Sources& sources, std::string_view schema,
                                     std::string_view name, std::string_view default_ns);

}  // namespace kalamdb::query

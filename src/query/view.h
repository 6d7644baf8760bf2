// Views: named queries. The tables of a view are read with the rights of the view's reader.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "binder/context.h"
#include "binder/stored_view.h"
#include "query/select.h"
#include "sql/statement.h"

namespace kalamdb::query {

// The tables and views that the view's query names, each with its namespace.
Result<std::vector<sql::TableName>> RelationsReadBy(const catalog::ViewInfo& view);

// Tells one definition of a view from another.
struct ViewVersion {
  std::string ns, name;
  uint64_t digest = 0;
  bool operator==(const ViewVersion&) const = default;
};
ViewVersion VersionOf(const catalog::ViewInfo& view);
// Of the view that has this name now; nothing if none can be read.
std::optional<uint64_t> CurrentDigest(const Sources& sources, const ViewVersion& view);

// The views through which a query reads its table.
struct ViewPath {
  std::vector<ViewVersion> versions;  // the outermost first; empty: the query names no view
  int64_t defined_millis = 0;         // when the last of them was created or replaced
};
// The rewritten form of a query whose only table is a view.
struct ThroughViews {
  ViewPath views;
  // The same query over the view's own table; null: the view, or the query, does more than choose
  // rows and columns of one table. Locations are those of the query, or -1.
  sql::SelectPtr select;
};
Result<ThroughViews> ReadThroughViews(const Sources& sources, const sql::Select& select,
                                      std::string_view default_ns);

// SELECT * of a view.
Result<SelectPlanPtr> PlanView(const catalog::ViewInfo& view, const Sources& sources,
                               AnalyticalEngine* analytics, const PlanOptions& options);

}  // namespace kalamdb::query

// What the name of a relation means, who may touch the relation, and who may know that it exists.
// Names are lower case. Sequences have rights of their own (sequences.h).
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "binder/context.h"

namespace kalamdb::query {

// A table that can be scanned: one of the two is set.
struct TableLookup {
  catalog::TablePtr table;
  std::shared_ptr<const VirtualTable> virtual_table;

  [[nodiscard]] const Schema& schema() const {
    return table != nullptr ? *table->schema : *virtual_table->schema();
  }
};

// A table, or else a view.
struct Relation : TableLookup {
  std::optional<catalog::ViewInfo> view;
};

// The namespace of a name that was written with `schema`, which may be empty.
inline std::string_view NamespaceOf(std::string_view schema, std::string_view default_ns) {
  return schema.empty() ? default_ns : schema;
}

// Checks no rights. kTableNotFound, with the message "ns.name".
Result<Relation> FindRelation(const Sources& sources, std::string_view schema,
                              std::string_view name, std::string_view default_ns);
// For callers that reveal a table's columns: also CheckRead. A view passes, because its tables are
// checked when it is planned. kLimit: see catalog::DefinitionCharge::CheckShare.
Result<Relation> FindReadable(const Sources& sources, std::string_view schema,
                              std::string_view name, std::string_view default_ns, Role reader);
// For statements that describe a relation. It gives NoSuchTable both for one that does not exist
// and for one that `reader` may not know of.
Result<Relation> FindShown(const Sources& sources, std::string_view schema, std::string_view name,
                           std::string_view default_ns, Role reader);
// For callers that cannot use a view: kTableNotFound, as if its name meant nothing.
Result<TableLookup> OnlyTable(Result<Relation> found);
// How statements without a plan report a missing table.
Status NoSuchTable(std::string_view ns, std::string_view name);

// The names and texts of views reveal tables that not everybody may know of.
inline bool MayKnowViews(Role role) { return IsAdmin(role); }
bool MayRead(const catalog::TableOutline& table, Role role);
// kPermissionDenied: "Access denied: Role 'User' cannot access table 'ns.t'. ...".
Status CheckRead(const TableLookup& table, Role role);
Status CheckWrite(const catalog::TableInfo& table, Role role);

}  // namespace kalamdb::query

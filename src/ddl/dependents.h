// What depends on an object that a statement drops, and what becomes of it. Every DROP finds the
// dependents of its object here, and passes them to DropOrRefuse. Views are no dependents: they find
// their tables by name each time (view_statements.h).
//
// The caller holds the catalog's lock from the search until the object is dropped.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ddl/deps.h"

namespace kalamdb::ddl {

// A part of a table that needs the object.
struct Dependent {
  enum class Kind : uint8_t {
    // CASCADE drops these.
    kForeignKey,
    kCheck,
    kIndex,
    kDefault,
    // These refuse CASCADE too. Without them, rows would get other readers, or lose values or ids.
    kPolicy,
    kTypedColumn,
    kIdentity,
  };
  Kind kind;
  TableId table;
  std::string name;    // of the constraint, the index or the column; empty for policies and types
  std::string needed;  // the qualified name of the table, sequence or type
  // It needs no CASCADE: its table is dropped too, or it is a constraint or an index of the dropped
  // column's own table.
  bool internal = false;
};
using Dependents = std::vector<Dependent>;
using TablesById = std::map<TableId, catalog::TablePtr>;

// Each list is in an order in which it can be dropped.
Result<Dependents> DependentsOfNamespace(const Deps& deps, const std::string& ns);
Result<Dependents> DependentsOfTables(const Deps& deps, Role caller, const TablesById& tables);
Result<Dependents> DependentsOfColumn(const Deps& deps, Role caller, const catalog::TablePtr& table,
                                      size_t ordinal);
// The FOREIGN KEYs, also of the table itself, that refer to the key of this unique index.
Result<Dependents> DependentsOfKey(const Deps& deps, Role caller, const catalog::TablePtr& table,
                                   const catalog::IndexInfo& index);
Result<Dependents> DependentsOfSequence(const Deps& deps, const catalog::SequenceInfo& sequence);
// The other users of the sequence that the column with this id owns, if it owns one.
Result<Dependents> DependentsOfOwnedSequence(const Deps& deps, const catalog::TableInfo& table,
                                             uint32_t column);
// One for each table with columns of the type, which is given as ns.name.
Result<Dependents> DependentsOfType(const Deps& deps, const std::string& type);
// The FOREIGN KEYs of other tables to this one.
Result<Dependents> ReferrersOf(const Deps& deps, Role caller, const catalog::TableInfo& table);

// Drops the dependents, or refuses the statement. The sender needs the right to alter their tables. Each
// one takes a change of its own, and a later one may fail: call it in a transaction if `cascade` is set
// or one is internal.
Status DropOrRefuse(const Deps& deps, const Scope& scope, const Dependents& dependents,
                    bool cascade);
// The error of a statement that this dependent prevents. It names no table that `caller` may not read.
Status StillNeeded(const Deps& deps, Role caller, const Dependent& dependent);

struct TableChange {
  const catalog::TableInfo* before;
  const catalog::TableInfo* after;  // null: it is dropped
};
// Whether the policies that look into these tables mean the same afterwards. Those of the dropped
// tables do not count. It walks the catalog once.
Status CheckLookUpsHold(const Deps& deps, Role caller, std::map<TableId, TableChange> changes);

}  // namespace kalamdb::ddl

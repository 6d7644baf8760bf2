// Tables, views and indexes as PostgreSQL's catalog counts them: each has a number (OID). That of
// a table changes only with TRUNCATE. Those of objects without an id are hashes of their names, so
// two of them may be equal.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/named_type.h"
#include "system/computed_table.h"

namespace kalamdb::system {

inline constexpr std::string_view kPgNs = "pg_catalog";
inline constexpr int64_t kRootOid = 10;
inline constexpr int64_t kClassOid = 1259;  // of pg_class itself: what descriptions are about
inline constexpr int64_t kDatabaseOid = 5;
inline constexpr int64_t kHeapOid = 2, kBtreeOid = 403, kGinOid = 2742;  // access methods

// Of a namespace, a stored table, an account, an index of a table.
int64_t PgNamespaceOid(std::string_view name);
int64_t PgTableOid(TableId table);
int64_t PgRoleOid(std::string_view user);
// Only administrators learn the names of other accounts. For everybody else root stands in.
std::string_view PgOwnerShown(const ScanContext& context, std::string_view owner);
int64_t PgIndexOid(const catalog::TableInfo& table, uint32_t number);  // 0: of the storage key

// Of a view or a sequence, and of a named type.
int64_t PgNamedOid(std::string_view ns, std::string_view name);
int64_t PgTypeOid(const catalog::TypeInfo& type);

struct PgRelation {
  int64_t oid = 0;
  std::string_view ns, name;
  char kind = 'r';                            // as pg_class.relkind: r, v, S
  const Schema* schema = nullptr;             // null for views that somebody made
  const catalog::TableInfo* table = nullptr;  // of a stored table
  const catalog::ViewInfo* view = nullptr;    // of one that somebody made
  const catalog::SequenceInfo* sequence = nullptr;
  std::string_view definition = {};  // of a view
  std::string_view owner = "root";
};
// Visits the relations that the user may read; `visit` returns false to stop.
Status ForEachPgRelation(const ScanContext& context,
                         const std::function<bool(const PgRelation&)>& visit);

// The named types that the reader may know of.
Status ForEachPgType(
    const ScanContext& context,
    const std::function<bool(const catalog::TypeInfo&, const sql::NamedType&)>& visit);

// An index of a stored table, that of its storage key included.
struct PgIndex {
  int64_t oid = 0;
  std::string name;
  bool unique = false, primary = false, ready = true;
  std::vector<size_t> columns;     // positions in the table, from 1; 0: an expression
  std::vector<std::string> parts;  // names of columns, and expressions in parentheses
  std::string condition;
  int64_t method = kBtreeOid;
  bool constraint = false;  // made by UNIQUE or PRIMARY KEY
};
std::vector<PgIndex> PgIndexes(const catalog::TableInfo& table);

// "1 3", as int2vector is written.
std::string PgNumbers(const std::vector<size_t>& numbers);
// "[1,3]", which can be cast to an array.
std::string PgArray(const std::vector<size_t>& numbers);
// Position of a column in its table, from 1.
size_t PgColumnNumber(const Schema& schema, uint32_t column_id);

}  // namespace kalamdb::system

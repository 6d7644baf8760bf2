// The one way to read rows of a table: adds the owner, hides tombstones and expired STREAM rows,
// translates rows of older schema versions to the current one, and picks the access path that a
// predicate allows.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "catalog/stored_row.h"
#include "expr/expr.h"
#include "query/context.h"

namespace kalamdb::query {

using catalog::StoredRow;

// How rows are found. Derived once from a predicate; keys are evaluated per run.
struct AccessPath {
  enum class Kind : uint8_t {
    kPoint,
    kKeys,
    kKeyRange,
    kIndex,
    kWords,  // by a full-text index, in the order of keys or of its numbers, unless ranked
    kSeqRange,
    kOwner
  } kind = Kind::kOwner;
  // kPoint: one, kKeys: several; kIndex: the values of its first columns; kWords: the query.
  std::vector<expr::ExprPtr> keys;
  // kKeyRange, kSeqRange, and kIndex of the column behind those of `keys`; null: open.
  expr::ExprPtr lower, upper;
  bool lower_inclusive = true, upper_inclusive = true;
  bool exact = false;  // kPoint, kKeys, kIndex: the predicate says nothing more than the path
  size_t index = 0;    // kIndex, kWords: of TableInfo::indexes
};
// `with_deleted`: the scan is to see deleted rows.
AccessPath ChooseAccessPath(const catalog::TableInfo& table, const expr::ExprPtr& predicate,
                            bool with_deleted);

// Whether every row that the predicate takes is in the index; null: it takes all.
bool IndexHasAllOf(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                   const expr::ExprPtr& predicate);

struct Ranking;

struct ScanSpec {
  catalog::TablePtr table;
  AccessPath path;
  expr::ExprPtr predicate;  // null: all; evaluated on every row that the path yields
  bool include_deleted = false;
  bool by_key = false;   // kWords: in key order, also where the index numbers its rows
  bool by_seq = false;   // in _seq order instead of key order (kOwner; kSeqRange always is)
  bool reverse = false;  // not for kPoint, kKeys and kWords
  RowAction action = RowAction::kSelect;  // what is to be done to the rows
  // Not null: only the first rows of an order are needed, and they may come in any (ranking.h).
  std::shared_ptr<const Ranking> ranking;

  // Whether the scan fetches its rows by their keys. It then gains nothing from DuckDB, even if the
  // rows are cold.
  [[nodiscard]] bool FetchesByKey() const {
    return ranking != nullptr || path.kind == AccessPath::Kind::kPoint ||
           path.kind == AccessPath::Kind::kKeys || path.kind == AccessPath::Kind::kWords;
  }
};

// The columns in whose order an index gives rows to a path: those behind the ones that have one
// value, then the primary key. An expression ends them.
std::vector<size_t> IndexOrder(const catalog::TableInfo& table, const AccessPath& path);

// `visit` gets each matching row; false stops. The order is that of the scan's path.
// `key`: the primary key part of the storage key (STREAM: its 8 bytes of _seq).
// Errors: evaluation errors, those of context.work: each row that is looked at costs something.
using RowVisitor = std::function<Result<bool>(std::string_view key, const StoredRow& row)>;
Status Scan(const Sources& sources, const ScanSpec& spec, const RunContext& context,
            const RowVisitor& visit);

// After a run has deleted so many rows: when they are many it looks for the first that is left,
// lest the next reader has to walk over all of them (storage/dead_ranges.h).
void PassDeleted(const Sources& sources, const catalog::TablePtr& table, const RunContext& context,
                 size_t deleted);

// The newest version of every live row of a table, whoever owns it: for a change of the table
// itself, never for an answer. Only rows that versions of the table up to `table` wrote.
Status ScanAllOwners(const storage::ReadView& rows, const catalog::TableInfo& table,
                     const StopToken& stop, const RowVisitor& visit);

// The frame that a statement's expressions run in. `context` and `arena` outlive it.
expr::EvalFrame MakeFrame(const Sources& sources, const RunContext& context, Arena* arena);

}  // namespace kalamdb::query

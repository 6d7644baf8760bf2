// How queries read the rows of a table: adds the owner, hides tombstones and expired STREAM rows,
// translates rows of older schema versions to the current one, and picks the access path that a
// predicate allows.
#pragma once

#include <bit>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "binder/context.h"
#include "catalog/stored_row.h"
#include "expr/expr.h"

namespace kalamdb::query {

using catalog::StoredRow;

// How rows are found. Derived once from a predicate; keys are evaluated per run.
struct AccessPath {
  enum class Kind : uint8_t {
    kPoint,
    kKeys,
    kKeyArray,  // key = ANY ($1): a run chooses again when it knows the elements
    kKeyRange,
    kIndex,
    kWords,  // by a full-text index, in the order of keys or of its numbers, unless ranked
    kSeqRange,
    kOwner
  } kind = Kind::kOwner;
  // kPoint: one, kKeys: several; kIndex: the values of its first columns; kWords: the query.
  std::vector<expr::ExprPtr> keys;
  uint32_t null_keys = 0;  // kIndex: a bit for each of `keys` that stands for IS NULL
  // The bounds of kKeyRange and kSeqRange; for kIndex, of the column after those of `keys`. Null:
  // open.
  expr::ExprPtr lower, upper;
  bool lower_inclusive = true, upper_inclusive = true;
  bool skips_null = false;  // kIndex: not the rows where the column after those of `keys` is NULL
  bool exact = false;       // kPoint, kKeys, kIndex: the predicate says nothing more than the path
  size_t index = 0;         // kIndex, kWords: of TableInfo::indexes
  // kOwner, kKeyRange: probes of indexes may find the rows sooner than the walk, in the same order.
  bool has_probes = false;
  bool has_list = false;  // kIndex: a list names the values of the column after those of `keys`
  // kOwner, kKeyRange: the key must match a pattern, whose prefix a run takes as its range.
  bool awaits_prefix = false;

  [[nodiscard]] bool IsNullKey(size_t key) const { return (null_keys >> key & 1) != 0; }
  // kIndex: how many columns have one value that is not NULL.
  [[nodiscard]] size_t equalities() const {
    return keys.size() - static_cast<size_t>(std::popcount(null_keys));
  }
  // Whether nothing but a walk over all rows is planned.
  [[nodiscard]] bool ReadsAll() const {
    return kind == Kind::kOwner && !has_probes && !awaits_prefix;
  }
  // Whether the statement names the primary keys of its rows.
  [[nodiscard]] bool NamesKeys() const {
    return kind == Kind::kPoint || kind == Kind::kKeys || kind == Kind::kKeyArray;
  }
};
// `with_deleted`: the scan is to see deleted rows.
AccessPath ChooseAccessPath(const catalog::TableInfo& table, const expr::ExprPtr& predicate,
                            bool with_deleted);
// The range of keys that a folded predicate allows, its patterns included.
AccessPath ChooseKeyRange(const catalog::TableInfo& table, const expr::ExprPtr& predicate);
// A kIndex path for each index that has all rows of the predicate, which may be null. If the
// predicate says nothing about an index, its path reads all entries.
std::vector<AccessPath> ChooseIndexPaths(const catalog::TableInfo& table,
                                         const expr::ExprPtr& predicate);

// Searches of one index, or of the primary key, for each value of a list.
struct Probe {
  // kKeys without keys, or kIndex. The values take the place of its null keys in turn.
  AccessPath path;
  std::vector<expr::ExprPtr> values;  // empty: the path has all its keys, and is searched once
  bool awaits_array = false;          // the values are not known until the predicate is folded

  [[nodiscard]] size_t searches() const { return values.empty() ? 1 : values.size(); }
  [[nodiscard]] AccessPath PathOf(size_t search) const;
  [[nodiscard]] bool of_index() const { return path.kind == AccessPath::Kind::kIndex; }
};
// Probes that together reach every live row that a predicate accepts.
using ProbeSet = std::vector<Probe>;
// One set for each of the first few conditions that have one. Any of the sets is enough. `walked`: the
// path that the scan follows anyway, which no probe repeats.
std::vector<ProbeSet> ChooseProbes(const catalog::TableInfo& table, const expr::ExprPtr& predicate,
                                   const AccessPath& walked);
// The probe of the index of `path` for a list of values of its next column, if there is a list.
std::optional<Probe> ChooseList(const catalog::TableInfo& table, const AccessPath& path,
                                const expr::ExprPtr& predicate);

struct Ranking;

// What a scan may spend on learning which rows it can skip; it grows with the rows that it has
// read. Only kHigh reads cold rows, or more than a few hundred.
enum class Effort : uint8_t { kLow, kHigh };

struct ScanSpec {
  catalog::TablePtr table;
  AccessPath path;
  expr::ExprPtr predicate;  // null: all; evaluated on every row that the path yields
  bool include_deleted = false;
  bool by_key = false;     // kWords: in key order, also where the index numbers its rows
  bool by_seq = false;     // in _seq order instead of key order (kOwner; kSeqRange always is)
  bool reverse = false;    // not for kPoint and kWords
  bool wants_one = false;  // the caller stops at the first row, which the walk may find at once
  bool hot_only = false;   // a walk has no probes, and fails with kLimit at its first cold row
  // Of an ordered walk: an older snapshot may have NULLs, which it would give in the wrong place.
  bool needs_new_snapshot = false;
  // Not null: counts down the rows that the run may see, matching or not. The scan fails with
  // kLimit when none is left.
  size_t* visible_rows_left = nullptr;
  RowAction action = RowAction::kSelect;  // what is to be done to the rows
  // Not null: only the first rows of an order are needed, and they may come unsorted (ranking.h).
  std::shared_ptr<const Ranking> ranking;
  // For a caller that tests the rows itself: gives a folded condition that all its rows pass, or
  // null. A long walk asks for it, and may then skip other rows by an index.
  std::function<Result<expr::ExprPtr>(Effort)> narrowing;

  // Whether the scan fetches its rows by their keys. It then gains nothing from DuckDB, even if the
  // rows are cold.
  [[nodiscard]] bool FetchesByKey() const {
    return ranking != nullptr || path.NamesKeys() || path.kind == AccessPath::Kind::kWords;
  }
};

// The columns that order the rows of an index path: those after the columns with a fixed value,
// then the primary key. The list ends at the first expression.
std::vector<size_t> IndexOrder(const catalog::TableInfo& table, const AccessPath& path);

// Whether `other` fixes each column that `path` fixes, so that its index leads to no further rows.
// Both are kIndex paths for one predicate.
bool FixesSameColumns(const catalog::TableInfo& table, const AccessPath& path,
                      const AccessPath& other);

// `visit` gets each matching row; false stops. The order is that of the scan's path.
// `key`: the primary key part of the storage key (STREAM: its 8 bytes of _seq).
// Errors: those of evaluation, and those of context.work, which is charged for each row read.
using RowVisitor = std::function<Result<bool>(std::string_view key, const StoredRow& row)>;
Status Scan(const Sources& sources, const ScanSpec& spec, const RunContext& context,
            const RowVisitor& visit);

// Call it after a run has deleted rows. If they are many, it seeks the first remaining row, so that
// the next reader need not walk over all of them (storage/dead_ranges.h).
void RecordDeadRange(const Sources& sources, const catalog::TablePtr& table,
                     const RunContext& context, size_t deleted);

// Visits the newest version of every live row of a table, of all owners. Use it for DDL, never for
// an answer. Skips rows that were written by a table version newer than `table`. `after`: a key
// that an earlier scan has visited; this one begins behind it.
Status ScanAllOwners(const storage::ReadView& rows, const catalog::TableInfo& table,
                     const StopToken& stop, const RowVisitor& visit, std::string_view after = {});

// The frame that a statement's expressions run in. `context` and `arena` outlive it.
expr::EvalFrame MakeFrame(IdSource* ids, MemoryBudget* memory, const RunContext& context,
                          Arena* arena);
inline expr::EvalFrame MakeFrame(const Sources& sources, const RunContext& context, Arena* arena) {
  return MakeFrame(sources.ids, sources.memory, context, arena);
}

}  // namespace kalamdb::query

// A pull-based scan: the rows that Scan pushes to its visitor, for callers that cannot take
// callbacks (the analytical engine asks for a chunk at a time). Owner, tombstones and expiry are
// handled here for both.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scan/probe_race.h"
#include "scan/probed_keys.h"
#include "scan/ranking.h"
#include "scan/row_rules.h"
#include "scan/scan.h"
#include "scan/visibility.h"
#include "storage/read_view.h"

namespace kalamdb::query {

// Not shared between threads; may move between them from call to call. `sources`, `spec` and
// whatever `context` points at outlive it.
class ScanCursor {
 public:
  ScanCursor(const Sources& sources, const ScanSpec& spec, const RunContext& context);

  ScanCursor(const ScanCursor&) = delete;
  ScanCursor& operator=(const ScanCursor&) = delete;

  // Next fails with kLimit once it has looked at so many rows, whether they match or not.
  void LimitRows(size_t rows) { rows_left_ = rows; }
  // Moves to the next matching row; false at the end. Errors: evaluation, storage, what
  // context.work or the token reports. Not to be called again after an error or the end.
  Result<bool> Next();
  // Valid until the next call of Next.
  [[nodiscard]] const StoredRow& row() const { return row_; }
  // The primary key part of the storage key; STREAM tables: the 8 bytes of _seq.
  [[nodiscard]] std::string_view key() const { return key_; }

 private:
  Status Start();
  Status FoldPredicate();
  Status StartKeys(const std::vector<expr::ExprPtr>& keys);
  Status StartKeyArray();
  Status StartIndex();
  Status StartRange(const AccessPath& path);
  Result<Datum> Evaluate(const expr::Expr& key);
  // Begins to read the range, or the ranked rows in it.
  Status StartWalk(storage::RowRange range);
  Status StartRace(const storage::RowRange& range);
  Result<bool> NextRanked();
  Result<bool> NextKey();
  // Reads the rows of the next keys, `first` among them.
  Status ReadTogether(const std::string& first);
  Result<bool> NextInOrder();
  // Before each row of the walk. Probed keys may replace the rest of it.
  Status AdvanceRace();
  // What the policies and the caller say about the wanted rows; null: nothing. Sets `nothing_` if
  // there are no such rows.
  Result<expr::ExprPtr> Narrowing(Effort effort);
  // The predicate and `narrowing`, for probes.
  [[nodiscard]] expr::ExprPtr Narrowed(const expr::ExprPtr& narrowing) const;
  // Tries once to find all keys of a ranked scan's rows by a few probes.
  Status FindCandidates();
  // Whether the encoded row is seen by this scan.
  Result<bool> Accept(std::string_view encoded);

  const Sources* sources_;
  const ScanSpec* spec_;
  WorkMeter own_work_;  // used if the context has no meter
  RunContext context_;
  StoredRow row_;
  Arena arena_;
  expr::EvalFrame frame_;
  Visibility visibility_;
  std::unique_ptr<RowGate> gate_;  // null: no policies apply to the run
  expr::ExprPtr predicate_;  // the spec's, with row-independent parts computed; null: all rows
  std::string prefix_;       // table and owner
  bool started_ = false;
  bool nothing_ = false;  // a key or bound was NULL
  uint64_t units_per_row_ = kUnitsPerRow;
  size_t rows_left_ = SIZE_MAX;

  bool by_key_ = false;            // the path names keys, or one entry of a unique index
  std::vector<std::string> keys_;  // full storage keys in the order of the scan
  size_t next_key_ = 0;
  std::string value_;  // what was read by key
  // Rows of the keys before next_key_ that were read together, because some are cold.
  storage::RowBatch together_;

  std::optional<storage::ViewWalk> walk_;  // all other paths
  std::string_view key_;

  size_t walked_ = 0;              // rows
  std::optional<ProbeRace> race_;  // none: no probes can replace the walk
  bool may_narrow_ = false;        // a long walk starts probes, or starts them again

  struct Ranked {
    std::unique_ptr<RankedKeys> keys;
    storage::RowRange range;  // of the walk that follows when they give up
    bool gave_up = false;
    size_t refused = 0;  // keys whose rows the scan did not return
    // Ascending; the scan returns no other rows. None: they are unknown, or many.
    std::optional<std::vector<std::string>> candidates = {};
    std::unique_ptr<ProbedKeys> probes = {};  // claims their memory
  };
  std::unique_ptr<Ranked> ranked_;  // null: no index names the keys
};

}  // namespace kalamdb::query

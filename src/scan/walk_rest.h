// The part of a walk that lies ahead of its last row. When probes have found all keys, their rows
// replace that part, and must come in the walk's order: by key, by _seq, or by an index.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scan/scan.h"
#include "storage/read_view.h"

namespace kalamdb::query {

class WalkRest {
 public:
  // `spec` outlives it; `range` is that of the whole walk.
  WalkRest(const ScanSpec& spec, const RunContext& context, const storage::RowRange& range);

  // Whether the walk fetches each row by its key, as the keys of probes are.
  [[nodiscard]] bool fetches_rows() const { return by_seq_ || index_ != nullptr; }
  // Ends the passed part at this row. `key`: as RowVisitor gets it.
  Status Pass(std::string_view key, const StoredRow& row);
  // What Arrange would cost for these keys, as a number of hot rows of the walk.
  Result<size_t> CostOf(const std::vector<std::string>& keys, const storage::ReadView& view,
                        WorkMeter* work) const;
  // Takes ascending storage keys. Keeps those that the walk would still reach, in its order. `work`
  // pays for the rows that this has to read. False: sorting takes too much memory, and the keys are lost.
  Result<bool> Arrange(std::vector<std::string>* keys, const storage::ReadView& view,
                       WorkMeter* work) const;

 private:
  // The row's key in the family that is walked. None: the index leaves the row out.
  [[nodiscard]] Result<std::optional<std::string>> PlaceOf(std::string_view key,
                                                           const StoredRow& row) const;
  [[nodiscard]] std::string PlaceOfSeq(int64_t seq) const;
  [[nodiscard]] bool IsAhead(const std::string& place) const {
    return place >= lower_ && (upper_.empty() || place < upper_);
  }

  const catalog::TableInfo& table_;
  const catalog::IndexInfo* const index_;  // null: the walk follows none
  const bool by_seq_, reverse_;
  const std::string prefix_;   // of the rows
  std::string entries_;        // the prefix of the index
  std::string lower_, upper_;  // places; `upper_` is behind the last, or empty for no end
};

}  // namespace kalamdb::query

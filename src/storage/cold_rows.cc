#include "storage/cold_rows.h"

#include <algorithm>
#include <vector>

#include "types/row_codec.h"

namespace kalamdb::storage {

Status CompleteRow(ColdRows* source, const Snapshot* snapshot, std::span<ColdRow> rows, size_t at,
                   WorkMeter* work) {
  // A header does not tell how long its row is.
  constexpr size_t kMostBytes = 8 << 20;
  if (!IsColdHeader(rows[at].row)) return {};
  if (work != nullptr && work->bounded()) {
    (void)work->Spend(UINT64_MAX);
    return work->status();
  }
  if (source == nullptr) return Corruption("a row is in a segment, and this build reads none");
  size_t passed = 0, passed_bytes = 0;  // since the last read
  for (ColdRow& row : rows.first(at)) {
    passed += row.row.empty() ? 0 : 1;
    passed_bytes += row.row.size();
    std::string().swap(row.row);
  }
  // A read that does not fit is wasted, so those rows tell how many to ask for.
  const size_t likely = passed == 0 ? SIZE_MAX : kMostBytes * 7 / 8 * passed / passed_bytes;
  std::vector<ColdRow*> cold = {&rows[at]};
  for (ColdRow& row : rows.subspan(at + 1)) {
    if (cold.size() < likely && IsColdHeader(row.row)) cold.push_back(&row);
  }
  for (;;) {
    KDB_ASSIGN_OR_RETURN(const size_t fitted,
                         source->Fill(snapshot, cold, cold.size() == 1 ? SIZE_MAX : kMostBytes,
                                      work == nullptr ? nullptr : work->stop()));
    if (fitted == cold.size()) return {};
    cold.resize(std::max<size_t>(fitted - fitted / 4, 1));
  }
}

}  // namespace kalamdb::storage

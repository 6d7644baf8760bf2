#include "shard/row_estimate.h"

#include <algorithm>
#include <string>

#include "storage/keys.h"

namespace kalamdb::shard {
namespace {

// Up to this many rows are counted, which takes a fraction of a millisecond.
constexpr int64_t kCounted = 1000;

double Bytes(const storage::HotStore::RangeBytes& bytes) {
  return static_cast<double>(bytes.files + bytes.memtables);
}

}  // namespace

Result<RowEstimate> EstimateRows(const storage::HotStore& store, const RowCounts* counts,
                                 TableId table, storage::Family family, std::string_view lower,
                                 std::string_view upper) {
  RowEstimate estimate;
  if (!upper.empty() && lower >= upper) return RowEstimate{.exact = true, .known = true};
  storage::Iterator it = store.NewIterator(family, lower, upper, nullptr);
  size_t counted_bytes = 0;
  for (it.SeekToFirst(); it.Valid() && estimate.rows < kCounted; it.Next()) {
    ++estimate.rows;
    counted_bytes += it.key().size() + it.value().size();
  }
  KDB_RETURN_IF_ERROR(it.status());
  estimate.exact = estimate.known = !it.Valid();
  estimate.guess = estimate.rows;
  if (estimate.exact) return estimate;
  const double part = Bytes(store.ApproximateBytes(family, lower, upper));
  const double parts_counted = std::max(part / static_cast<double>(counted_bytes), 1.0);
  estimate.guess = static_cast<int64_t>(parts_counted * kCounted);
  if (counts == nullptr) return estimate;

  KDB_ASSIGN_OR_RETURN(const std::optional<RowCount> all, counts->Find(table));
  if (!all) return estimate;
  const int64_t stored = all->rows + all->tombstones;
  const std::string prefix = storage::TablePrefix(table);
  const double whole = Bytes(store.ApproximateBytes(family, prefix, storage::PrefixEnd(prefix)));
  const double share = whole > 0 ? std::min(part / whole, 1.0) : 1.0;
  estimate.guess = estimate.rows =
      std::max(estimate.rows, static_cast<int64_t>(share * static_cast<double>(stored)));
  estimate.known = true;
  return estimate;
}

}  // namespace kalamdb::shard

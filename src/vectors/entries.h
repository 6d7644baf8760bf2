// The entries that one owner has in a vector index, as the store has them: _seq → code.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "storage/hot_store.h"
#include "types/vector_code.h"
#include "types/vector_metric.h"

namespace kalamdb::vectors {

struct IndexPart {
  std::string prefix;  // storage::IndexPrefix
  uint16_t dimension = 0;
  VectorMetric metric = VectorMetric::kCosine;
};

// Calls visit(seq, code) for the entries behind `after`, in order, until it returns an error.
template <typename Visit>
Status ForEachEntry(const storage::HotStore& store, const storage::Snapshot& snapshot,
                    const IndexPart& part, int64_t after, const Visit& visit) {
  std::string first = part.prefix;
  storage::AppendSeqKey(&first, after + 1);
  storage::Iterator it =
      store.NewIterator(storage::Family::kSeqs, first, storage::PrefixEnd(part.prefix), &snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    const std::string_view key = it.key(), code = it.value();
    if (key.size() != first.size() || code.size() != VectorCode::BytesFor(part.dimension)) {
      return Corruption("an entry of a vector index is damaged");
    }
    KDB_RETURN_IF_ERROR(
        visit(static_cast<int64_t>(LoadBigEndian64(key.data() + part.prefix.size())), code));
  }
  return it.status();
}

}  // namespace kalamdb::vectors

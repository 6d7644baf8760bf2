#include "catalog/counter_record.h"

#include "base/bytes.h"
#include "catalog/meta_keys.h"

namespace kalamdb::catalog {

std::string EncodeCounter(int64_t value) {
  std::string bytes;
  AppendFixed<int64_t>(&bytes, value);
  return bytes;
}

Result<int64_t> ReadCounter(const storage::HotStore& store, std::string_view key,
                            const storage::Snapshot* snapshot) {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found, store.Get(storage::Family::kMeta, key, snapshot, &value));
  return found ? DecodeCounter(value) : int64_t{0};
}

Result<int64_t> DecodeCounter(std::string_view value) {
  if (value.size() != sizeof(int64_t)) return Corruption("a stored counter is damaged");
  return LoadFixed<int64_t>(value.data());
}

Result<uint64_t> ReadLeastSegmentNumber(const storage::HotStore& store) {
  std::string value;
  KDB_ASSIGN_OR_RETURN(
      const bool found,
      store.Get(storage::Family::kMeta, CounterKey(kSegmentNumberCounter), nullptr, &value));
  ByteReader in(value);
  const uint64_t number = found ? in.Varint() : 0;
  if (!in.ok()) return Corruption("the number of the next segment is damaged");
  return number;
}

void PutLeastSegmentNumber(uint64_t number, storage::WriteBatch* batch) {
  std::string value;
  AppendVarint(&value, number);
  batch->Put(storage::Family::kMeta, CounterKey(kSegmentNumberCounter), value);
}

}  // namespace kalamdb::catalog

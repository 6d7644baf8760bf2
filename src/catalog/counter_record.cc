#include "catalog/counter_record.h"

#include "base/bytes.h"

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

}  // namespace kalamdb::catalog

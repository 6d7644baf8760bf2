#include "shard/given_keys.h"

#include <optional>

#include "base/bytes.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {
namespace {

// An integer's key form: 8 bytes, big-endian, the sign bit flipped. None: no id can be equal.
std::optional<size_t> RangeOf(std::string_view key) {
  constexpr size_t kIntegerBytes = 8;
  if (key.size() != kIntegerBytes || (key[0] & 0x80) == 0) return std::nullopt;
  // The 11 bits behind the sign.
  return (static_cast<size_t>(key[0] & 0x7f) << 4) | (static_cast<unsigned char>(key[1]) >> 4);
}

std::string RecordKey() { return catalog::CounterKey(catalog::kGivenKeysRecord); }

}  // namespace

Result<GivenKeys> GivenKeys::Open(const storage::HotStore& store, bool has_rows) {
  GivenKeys keys;
  std::string record;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store.Get(storage::Family::kMeta, RecordKey(), nullptr, &record));
  if (!found) {
    if (has_rows) keys.marks_.set();
    keys.changed_ = true;
    return keys;
  }
  if (record.size() != kRanges / 8) return Corruption("the record of given keys is damaged");
  for (size_t i = 0; i < kRanges; ++i) keys.marks_[i] = (record[i / 8] >> (i % 8) & 1) != 0;
  return keys;
}

void GivenKeys::Add(std::string_view key) {
  const std::optional<size_t> range = RangeOf(key);
  if (!range || marks_[*range]) return;
  marks_[*range] = changed_ = true;
}

bool GivenKeys::MayHold(std::string_view key) const {
  const std::optional<size_t> range = RangeOf(key);
  return range && marks_[*range];
}

void GivenKeys::AddTo(storage::WriteBatch* batch) {
  if (!changed_) return;
  std::string record(kRanges / 8, '\0');
  for (size_t i = 0; i < kRanges; ++i) {
    if (marks_[i]) record[i / 8] = static_cast<char>(record[i / 8] | 1 << (i % 8));
  }
  batch->Put(storage::Family::kMeta, RecordKey(), record);
  changed_ = false;
}

}  // namespace kalamdb::shard

#include "shard/key_ceiling.h"

#include <new>

#include "storage/keys.h"

namespace kalamdb::shard {

void KeyCeiling::NoteMiss(const storage::HotStore& store, std::string_view scope,
                          std::string_view key) {
  constexpr uint64_t kMostDeletedKeys = 64;  // that the seek passes before it gives up
  if (++misses_ % kMissesPerSeek != 0) return;
  storage::Iterator behind = store.NewIterator(
      storage::Family::kRows, key, storage::PrefixEnd(scope), nullptr, kMostDeletedKeys);
  behind.SeekToFirst();
  if (behind.Valid() || !behind.status().ok()) return;
  scope_.clear();  // in case one of the next two lines throws
  ceiling_ = key;
  scope_ = scope;
}

void KeyCeiling::Raise(const storage::WriteBatch& written) noexcept {
  if (scope_.empty()) return;
  try {
    written.ForEach([&](const storage::BatchedWrite& w) {
      if (w.family == storage::Family::kRows && !MayHold(w.key)) ceiling_ = w.key;
    });
  } catch (const std::bad_alloc&) {
    scope_.clear();
  }
}

}  // namespace kalamdb::shard

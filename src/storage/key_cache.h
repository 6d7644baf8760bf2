// The newest values of keys that statements look up one at a time. A hit costs a hash and a copy.
//
// Time is counted in batches (Moment::batches). Three rules keep a reader from seeing anything
// that RocksDB would not show it:
//
//   1. Before batch n is written, it replaces or removes the entries of its keys. A replaced entry
//      is "since n". So an entry always has the value of the last batch that has begun.
//   2. A reader uses an entry only if the batch of its `since` had ended at the reader's moment.
//   3. A reader adds what it found only if no batch after its moment can have changed the key.
//      Batches leave their number on one of a few thousand stripes of keys for that.
//
// Entries lie one behind the other in a ring, and a new one overwrites the oldest. The ring grows
// only while more than half of it is in use. Once it is full, it takes a key only when that is read
// again, so that keys which are read once push out nothing.
//
//   entry   16 bytes   since, the sizes, the family
//           key, value, unused bytes
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "storage/keys.h"
#include "storage/write_batch.h"

namespace kalamdb::storage {

// Thread-safe. The cache holds no memory before the first Add and after Clear. If memory runs out,
// it drops entries and never fails.
class KeyCache {
 public:
  // The limit for a key and its value together. Copying a longer entry costs more than finding it.
  static constexpr size_t kMaxEntryBytes = 2048;

  // Too small a capacity, such as 0, turns the cache off.
  explicit KeyCache(size_t capacity_bytes);
  ~KeyCache();

  // `moment`: how many batches had ended before the reader's snapshot was taken or its read began.
  bool Find(Family family, std::string_view key, uint64_t moment, std::string* value);
  // Offers what a reader of that moment has found in the store.
  void Add(Family family, std::string_view key, uint64_t moment, std::string_view value) noexcept;
  // Call it before each batch is written, with its number. If the write fails, call Clear before
  // the batch ends.
  void BeginBatch(uint64_t number, const WriteBatch& batch) noexcept;
  // Forgets all entries and frees their memory.
  void Clear() noexcept;

  struct Stats {
    uint64_t bytes = 0, entries = 0, hits = 0, misses = 0;
  };
  [[nodiscard]] Stats stats() const;

 private:
  class Entries;

  [[nodiscard]] uint32_t Hash(Family family, std::string_view key) const;

  const size_t ring_bytes_;
  const uint64_t seed_;
  mutable std::mutex mutex_;
  std::unique_ptr<Entries> entries_;  // made by Add
  std::atomic<bool> empty_{true};     // spares readers the lock
  uint64_t last_batch_ = 0;           // that has begun
  uint64_t hits_ = 0, misses_ = 0;    // misses: values that were offered
};

}  // namespace kalamdb::storage

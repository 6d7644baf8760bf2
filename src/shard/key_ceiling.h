// A key above which one owner's part of a table has no rows in the store.
//
// Sequences, times and most bulk loads give ascending keys. Above the ceiling, an insert needs no
// look-up to know that its key is new. There is one ceiling, for the scope that was last found to
// grow at its end.
#pragma once

#include <string>
#include <string_view>

#include "storage/hot_store.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// Belongs to the commit thread, which is the only writer of rows. All keys are those of
// Family::kRows.
class KeyCeiling {
 public:
  // After this many look-ups that found nothing, one seek checks whether a higher key exists.
  static constexpr size_t kMissesPerSeek = 256;

  // False: the store has no such key.
  [[nodiscard]] bool MayHold(std::string_view key) const {
    return scope_.empty() || !key.starts_with(scope_) || key <= ceiling_;
  }
  // A look-up of `key`, which begins with `scope`, found no row. May throw std::bad_alloc.
  void NoteMiss(const storage::HotStore& store, std::string_view scope, std::string_view key);
  // Call it for each batch that may have reached the store, before the next MayHold. It knows
  // nothing of batches in flight.
  void Raise(const storage::WriteBatch& written) noexcept;

 private:
  std::string scope_;  // empty: there is no ceiling
  std::string ceiling_;
  size_t misses_ = 0;
};

}  // namespace kalamdb::shard

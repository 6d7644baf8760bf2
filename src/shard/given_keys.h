// Where integer keys may be that were not made by SNOWFLAKE_ID().
//
// Generated ids are unique, so they can collide only with a key that a client gave, for example one
// copied from another server. Few given keys lie near the generated ones. The 63 bits of a key are
// cut into 2048 ranges, 12 days of ids each, and a range is marked once a key in it was given. A
// generated key in an unmarked range is new without a look-up.
//
// The marks are one record of Family::kMeta, written in the batch of the first key of a range. In a
// store that has rows and no such record every range is marked.
#pragma once

#include <bitset>
#include <memory>
#include <string>
#include <string_view>

#include "storage/hot_store.h"

namespace kalamdb::shard {

// Belongs to the commit thread.
class GivenKeys {
 public:
  static Result<GivenKeys> Open(const storage::HotStore& store, bool has_rows);

  // `key`: AppendKey of the key. Keys of other types than integers may mark ranges without need.
  void Add(std::string_view key);
  // False: no key of its range was ever given.
  [[nodiscard]] bool MayHold(std::string_view key) const;

  // Adds the record to `batch` if there are marks that it lacks. They count as stored from then on.
  void AddTo(storage::WriteBatch* batch);
  // A batch has not reached the store, and may have had the record.
  void Lost() { changed_ = true; }

 private:
  static constexpr size_t kRanges = 2048;

  std::bitset<kRanges> marks_;
  bool changed_ = false;  // since they were stored
};

}  // namespace kalamdb::shard

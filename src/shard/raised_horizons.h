// The horizons that the commands of one batch have raised, and that the store does not have yet.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "base/status.h"
#include "shard/batch_overlay.h"
#include "shard/decided_state.h"

namespace kalamdb::shard {

// One purge step raises the horizons of thousands of owners, so a look-up must not search them all.
// Not thread-safe.
class RaisedHorizons {
 public:
  // `state` outlives it.
  explicit RaisedHorizons(const DecidedState* state) : state_(state) {}

  // Records in `writes` that tombstones up to `seq` may be gone. `scope`: a storage::OwnerPrefix.
  Status Raise(std::string_view scope, int64_t seq, storage::WriteBatch* writes);

  [[nodiscard]] size_t size() const { return by_scope_.size(); }
  // Takes back what was raised since size() was `size`.
  void Rollback(size_t size) {
    by_scope_.Rollback(size);
    values_.resize(size);
  }
  void Clear() {
    by_scope_.Clear();
    values_.clear();
  }
  // Returns buffers that grew large; only when clear.
  void Shrink(size_t max_bytes) { by_scope_.Shrink(max_bytes); }

 private:
  struct Stored {
    char bytes[sizeof(int64_t)];
  };

  // As shard::Horizon, with what is decided and not stored yet.
  [[nodiscard]] Result<int64_t> HorizonOf(std::string_view scope) const;

  const DecidedState* const state_;
  std::deque<Stored> values_;  // one for each rise; they never move
  BatchOverlay by_scope_;
};

}  // namespace kalamdb::shard

// The horizons that the commands of one batch have raised, and that the store does not have yet.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "shard/batch_overlay.h"

namespace kalamdb::shard {

// One purge step raises the horizons of thousands of owners, so a look-up must not search them all.
// Not thread-safe.
class RaisedHorizons {
 public:
  // `scope`: a storage::OwnerPrefix.
  [[nodiscard]] std::optional<int64_t> Find(std::string_view scope) const {
    const std::string_view* const stored = by_scope_.Find(scope);
    return stored == nullptr ? std::nullopt : std::optional(LoadFixed<int64_t>(stored->data()));
  }
  // Returns `seq` as the store keeps it; valid until Rollback or Clear.
  std::string_view Set(std::string_view scope, int64_t seq) {
    char* const stored = values_.emplace_back().bytes;
    StoreFixed<int64_t>(stored, seq);
    by_scope_.Set(scope, {stored, sizeof(seq)});
    return {stored, sizeof(seq)};
  }

  [[nodiscard]] size_t size() const { return by_scope_.size(); }
  // Takes back what was set since size() was `size`.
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

  std::deque<Stored> values_;  // one for each Set; they never move
  BatchOverlay by_scope_;
};

}  // namespace kalamdb::shard

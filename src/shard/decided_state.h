// The store as it will be once the records in flight are applied. These records wait for a majority
// of the cluster, and the writer's next decisions build on them (docs/decisions/092).
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>

#include "storage/hot_store.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// It knows puts and deletes. The writer reads no amended key, and decides nothing behind a record
// that deletes a range. Belongs to the commit thread.
class DecidedState {
 public:
  explicit DecidedState(const storage::HotStore* store) : store_(store) {}

  // Without the records in flight.
  [[nodiscard]] const storage::HotStore& store() const { return *store_; }
  [[nodiscard]] bool has_records_in_flight() const { return !records_.empty(); }

  // `writes` must stay unchanged until its Pop.
  void Push(const storage::WriteBatch* writes) { records_.push_back(writes); }
  // The oldest record is applied, or dropped.
  void Pop() noexcept;
  // Call it between Push and the next look-up. It is a step of its own because most records are
  // applied before anybody asks. After std::bad_alloc it can be called again.
  void Index();
  // Frees a large index; only without records in flight.
  void Shrink(size_t max_bytes);

  // The last write of `key` in flight; null: there is none. Valid until the next Pop or Index.
  [[nodiscard]] const storage::BatchedWrite* FindInFlight(storage::Family family,
                                                          std::string_view key) const;
  // As HotStore::Get. The value is empty if the key is not there.
  Result<bool> Get(storage::Family family, std::string_view key, std::string* value) const;

 private:
  struct Entry {
    const storage::WriteBatch* record;
    storage::BatchedWrite write;
  };
  // Each key is a view into the record of its entry.
  using Entries = std::unordered_map<std::string_view, Entry>;

  const storage::HotStore* const store_;
  std::deque<const storage::WriteBatch*> records_;  // the oldest first
  size_t indexed_ = 0;                              // of records_
  std::array<Entries, storage::kFamilies> entries_;
};

}  // namespace kalamdb::shard

// Keeps the entries of a table's indexes while its rows change, and the values of unique ones
// unique.
//
// Uniqueness is checked at the end of a command, because rows may swap their values. A row that
// takes an entry from another row opens a dispute, which ends when the other row releases the
// entry.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "catalog/postings.h"
#include "catalog/stored_row.h"
#include "shard/batch_overlay.h"
#include "shard/decided_state.h"
#include "shard/row_numbers.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// A changed row whose index entries have to be updated.
struct IndexedRow {
  std::string_view owner;
  std::string_view key;  // primary key part; has to stay until the overlay is cleared
  // Whole rows, not headers of cold ones; empty: there is none, or it is deleted.
  std::string_view before, after;
  // Of the stored row. `before` may be a statement's copy with another _seq.
  int64_t before_seq = 0;
  // For full-text indexes: RowWrite::words. If words are missing, the command is sent back; the
  // statement then decides outside the writer and supplies them.
  std::string_view words = {};
  bool owner_is_erased = false;             // the postings then go with all of their owner's
  std::span<const uint32_t> arbiters = {};  // as in RowCommand
};

// Is told, at the end of a batch, of each entry that it has added to an index that FOREIGN KEYs
// need.
class EntryWatcher {
 public:
  virtual void OnEntryAdded(const std::string& entry) = 0;

 protected:
  ~EntryWatcher() = default;
};

// Belongs to the commit thread.
class IndexEntries {
 public:
  // Both outlive it. The overlay holds the entries of the batch as well as its rows.
  IndexEntries(const DecidedState* state, BatchOverlay* overlay)
      : state_(state), overlay_(overlay), numbers_(state, overlay) {}

  // Adds what follows from a change to `writes`.
  Status Change(const catalog::TableInfo& table, const IndexedRow& row,
                catalog::IndexChoice indexes, storage::WriteBatch* writes);
  // At the end of each command: kAlreadyExists when two rows would have the same
  // values in a unique index, or kRetry if ON CONFLICT has to deal with that.
  Status CheckAtEnd();
  // The key of the row that an entry leads to; empty: there is none.
  Result<std::string> Holder(const std::string& entry) const;
  // Take a mark before a command; Rollback to that mark undoes the command's changes of entries.
  [[nodiscard]] size_t mark() const { return changed_.size(); }
  void Rollback(size_t mark);
  // Call it when the overlay is cleared.
  void Clear();
  // Call it once for each Clear, when that batch is applied or dropped.
  void ForgetOldestBatch();

  // For indexes that FOREIGN KEYs need: what this batch and those in flight change, and the
  // store does not show yet.
  struct Unwritten {
    bool any_added = false;
    size_t removed = 0;  // complete only if none was added
  };
  [[nodiscard]] Unwritten UnwrittenWith(const std::string& prefix) const;
  [[nodiscard]] bool IsRemoved(std::string_view entry) const;
  void Watch(EntryWatcher* watcher) { watchers_.push_back(watcher); }
  void Unwatch(EntryWatcher* watcher) { std::erase(watchers_, watcher); }

 private:
  struct Dispute {
    std::string key;     // of the row that took it
    std::string former;  // of the one that had it
    Status violation;
  };

  struct Noted {
    bool is_there;
    uint64_t batch;  // the last one that has changed the entry
  };

  Status Claim(const catalog::TableInfo& table, const catalog::IndexInfo& index,
               const IndexedRow& row, const catalog::StoredRow& values, const std::string& entry);
  Status Remove(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                const IndexedRow& row, const std::string& entry, bool unique,
                storage::WriteBatch* writes);
  // Remembers an entry of the batch that is not written yet.
  void Note(const catalog::TableInfo& table, const catalog::IndexInfo& index,
            const std::string& entry, bool is_there);

  const DecidedState* const state_;
  BatchOverlay* const overlay_;
  RowNumbers numbers_;
  std::unordered_multimap<std::string, Dispute> disputes_;  // by entry
  // Entries of indexes that FOREIGN KEYs need, as the batches leave them, and what each was
  // before this batch changed it.
  std::map<std::string, Noted, std::less<>> noted_;
  std::vector<std::pair<std::string, std::optional<Noted>>> changed_;
  uint64_t batch_ = 0, oldest_batch_ = 0;  // they count the calls of Clear and ForgetOldestBatch
  std::vector<EntryWatcher*> watchers_;
  std::deque<std::string> kept_;  // keys that the overlay points at and no command holds
};

}  // namespace kalamdb::shard

// The outcome of one batch of commands, as plain bytes: the keys and values to write, and the rows
// that changed.
//
// ShardWriter makes a record: it compares versions, assigns _seq and evaluates expressions.
// RecordApplier needs only the record: no command, no clock, no random numbers. So records that are
// applied in order have the same effect on every store.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "shard/change_set.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// A row that changed. Views into its record.
struct ChangedRow {
  RowChange::Kind kind;
  int64_t seq;             // of the change
  std::string_view scope;  // storage::OwnerPrefix of its table and owner
  std::string_view key;    // primary key part of the storage key
  // The previous version, if there was one. For kInsert and kPurge it is the header of a
  // tombstone; it is empty for a purged event.
  std::string_view old_row;
  std::string_view new_row;  // as stored: the tombstone of a kDelete; empty: nothing is left

  // The row that RETURNING gets.
  [[nodiscard]] std::string_view returned() const { return new_row.empty() ? old_row : new_row; }
};

// Not thread-safe.
class CommitRecord {
 public:
  [[nodiscard]] storage::WriteBatch& writes() { return writes_; }
  [[nodiscard]] const storage::WriteBatch& writes() const { return writes_; }

  // `write`: where the Put or Delete of the row begins in writes(). `scope_bytes`: how much of its
  // key names table and owner. `old_row` is copied.
  void AddChange(RowChange::Kind kind, int64_t seq, size_t write, size_t scope_bytes,
                 std::string_view old_row);
  [[nodiscard]] size_t changes() const { return changes_.size(); }
  [[nodiscard]] ChangedRow change(size_t i) const;

  // The commit is acknowledged only after a sync to the disk.
  void RequireSync() { flags_ |= kNeedsSync; }
  [[nodiscard]] bool needs_sync() const { return (flags_ & kNeedsSync) != 0; }
  // There are writes to Family::kMeta besides the shards' counters: a MetaListener may have the
  // changed records in memory.
  void NoteMetaChange() { flags_ |= kChangesMeta; }
  [[nodiscard]] bool changes_meta() const { return (flags_ & kChangesMeta) != 0; }

  // What was there at some moment; Rollback takes back what came later.
  struct Mark {
    size_t writes, changes, old_rows;
    uint8_t flags;
  };
  [[nodiscard]] Mark mark() const {
    return {writes_.bytes(), changes_.size(), old_rows_.size(), flags_};
  }
  void Rollback(const Mark& mark);
  void Clear() { Rollback({0, 0, 0, 0}); }
  // Gives buffers back that grew beyond `max_bytes`; the record must be empty.
  void Shrink(size_t max_bytes);

  [[nodiscard]] std::string Serialize() const;
  // Error when `bytes` is not what Serialize gave; never reads outside of it.
  static Result<CommitRecord> Parse(std::string_view bytes);

 private:
  static constexpr uint8_t kNeedsSync = 1, kChangesMeta = 2;

  // Offsets, so that the parts can grow.
  struct Change {
    int64_t seq;
    uint64_t write;    // in writes_
    uint64_t old_row;  // in old_rows_
    uint32_t old_size;
    uint32_t scope_bytes;
    RowChange::Kind kind;
  };

  storage::WriteBatch writes_;
  std::vector<Change> changes_;
  std::string old_rows_;
  uint8_t flags_ = 0;
};

}  // namespace kalamdb::shard

// Decides the outcome of commands: compares versions and assigns _seq.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/snowflake.h"
#include "shard/batch_overlay.h"
#include "shard/command.h"
#include "shard/decided_batch.h"
#include "shard/decided_state.h"
#include "shard/given_keys.h"
#include "shard/index_entries.h"
#include "shard/key_ceiling.h"
#include "shard/pipeline.h"
#include "shard/raised_horizons.h"
#include "shard/references.h"
#include "shard/retention_rules.h"
#include "shard/shard_map.h"
#include "shard/topic_writer.h"

namespace kalamdb::shard {

// Belongs to the commit thread: Add, Add, ..., Finish; the record is applied; Clear. In a
// cluster Detach follows Finish, and Retire follows when the record is applied. Further batches may
// be decided between these two.
//
// The rows of an added command are completed in place (versions patched, tombstones made, keys of
// events set) and are looked at by the commands behind it: they must stay where they are until
// Finish.
class ShardWriter {
 public:
  // Recovers every shard's last _seq.
  static Result<std::unique_ptr<ShardWriter>> Open(storage::HotStore* store, const Clock* clock,
                                                   const PipelineOptions& options);

  // Adds the whole outcome of `command` to the record, or returns an error and adds nothing.
  // `search` starts as null. kPostponed: keep it, and call again with it at the start of a later
  // batch. After any other result it is null again.
  Status Add(Command* command, std::unique_ptr<ReferrerSearch>* search);
  // Completes the record with the shards' counters. Does nothing when no command changed anything.
  Status Finish();
  // Call it after Finish. If the record was not `applied`, the writer forgets its commands
  // entirely.
  void Clear(bool applied);
  // Moves the finished batch to `in_flight`, which must stay there until Retire. Later decisions see
  // its writes.
  void Detach(DecidedBatch* in_flight);
  // If the batch was not `applied`, all later ones must be retired likewise before the next Add.
  void Retire(const DecidedBatch& oldest, bool applied);
  // Whether a cache is so large that all batches have to be retired before the next one.
  [[nodiscard]] bool IsFull() const { return topics_.HasManyTails(); }
  // Returns buffers that grew large. Only when no batch is open or in flight.
  void Shrink(size_t max_bytes);

  // What all commands since the last Clear or Detach have decided.
  [[nodiscard]] const DecidedBatch& batch() const { return batch_; }
  // The size of the record with its old rows, without some counters; 0: no command changed
  // anything.
  [[nodiscard]] size_t bytes() const {
    return batch_.record.writes().bytes() + batch_.record.mark().old_rows + topics_.bytes();
  }
  // The record after Finish, for a caller that has to add to it.
  [[nodiscard]] CommitRecord* finished() { return &batch_.record; }
  // The newest version of all shards.
  [[nodiscard]] int64_t last_seq() const;

 private:
  struct Shard {
    SnowflakeGenerator seq;
    std::string counter_key;
    bool written = false;  // in this batch
  };
  // Where the current write goes.
  struct Target {
    const catalog::TableInfo* table;
    std::string_view owner;
    std::string scope;  // storage::OwnerPrefix of the owner's part of the table
    Shard* shard;
    uint32_t row_command;
    bool proves_references;
    uint32_t entered_index;
    std::span<const uint32_t> arbiters;
    std::optional<int64_t> judged_at;
  };

  // Of one command; see PipelineOptions. Background commands have none: their jobs bound them.
  struct Limits {
    uint64_t added_bytes = UINT64_MAX;
    size_t replicated_bytes = SIZE_MAX;
  };

  ShardWriter(storage::HotStore* store, const Clock* clock, const PipelineOptions& options)
      : state_(store),
        clock_(clock),
        rules_(options.retention),
        client_limits_{options.max_added_bytes,
                       options.record_log != nullptr ? options.max_replicated_bytes : SIZE_MAX},
        index_entries_(&state_, &overlay_),
        references_(&state_, &overlay_, &index_entries_),
        topics_(&state_, clock, &batch_.record, &batch_.topic_events) {}

  Status AddOrRollBack(Command* command, std::unique_ptr<ReferrerSearch>* search);
  Status AddAll(Command* command);
  Status AddMeta(const catalog::MetaChange& change);
  Status AddRows(RowCommand* rows, uint32_t index);
  Status CheckNotFenced(const RowCommand& rows);
  // `horizon` rises to the _seq of a tombstone that goes for good.
  Status AddWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon);
  // In a cluster: refuses to go on with a command whose part of the record has become too long.
  [[nodiscard]] Status CheckRecordSize() const;
  // Counts an old row that the record will hold, and that the command did not bring.
  Status CountReplaced(size_t bytes);
  Status EnterIndexes(const Target& to, const RowWrite& w, const RowView* newest);
  // `horizon` rises to the _seq of an event that is evicted before it expires.
  Status AddStreamWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon);

  // The newest version of the row whose key is in row_key_: of this record, or of the store. Empty:
  // there is none. Good until the next call.
  Result<std::string_view> Newest();
  // Stores w->row as the version after `newest` (null: the first).
  Status Put(const Target& to, RowWrite* w, uint32_t index, RowChange::Kind kind,
             const RowView* newest);
  // Whether a write changes a column that policies depend on, so that a reader may no longer see
  // the row or its tombstone.
  static Result<bool> ChangesPolicyColumn(const catalog::TableInfo& table, const RowWrite& w,
                                          const RowView& newest);
  // Updates the indexes of a row that becomes w->row, or is deleted.
  Status ChangeIndexes(const Target& to, const RowWrite& w, bool removed, const RowView* newest);
  Status MoveToSegment(const Target& to, RowWrite* w, const RowView* newest);
  // The cold row `replaced`, which its segment still holds, is not the newest version any more.
  void AddSuperseded(const Target& to, int64_t replaced);
  Status Erase(const Target& to, const RowWrite& w, uint32_t index, const RowView* newest,
               int64_t* horizon);
  void AddChange(const Target& to, uint32_t index, RowChange::Kind kind, int64_t seq, size_t write,
                 std::string_view old_row);
  // As shard::Horizon, with what is decided and not stored yet.
  Result<int64_t> HorizonOf(std::string_view scope) const;
  // Remembers that tombstones up to `seq` may be gone.
  Status RaiseHorizon(const Target& to, int64_t seq);
  void BuildKey(const Target& to, std::string_view key);
  std::string_view SeqKey(const Target& to, int64_t seq);
  // Forgets what points into the commands of the batch.
  void EndBatch();
  // The oldest record has reached the store, or never will through this writer.
  void AfterRecord(const CommitRecord& record, bool applied);

  DecidedState state_;
  const Clock* clock_;
  RetentionRules rules_;
  const Limits client_limits_;
  CommitRecord::Mark command_start_{};
  Limits limits_;                // of the current command
  uint64_t added_bytes_ = 0;     // to the current command
  uint64_t replaced_bytes_ = 0;  // of the stored rows that it updates
  ReadAllowance reads_{client_limits_.added_bytes};
  std::vector<Shard> shards_;
  std::vector<std::weak_ptr<const std::string>> fenced_owners_;  // Command::fenced_owner
  GivenKeys given_keys_;
  KeyCeiling ceiling_;
  DecidedBatch batch_;
  BatchOverlay overlay_;
  RaisedHorizons horizons_;
  IndexEntries index_entries_;
  References references_;
  TopicWriter topics_;
  std::string row_key_, seq_key_, read_buffer_;
};

}  // namespace kalamdb::shard

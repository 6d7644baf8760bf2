// Makes one commit record of a batch of commands. Each command is in it completely or not at all.
// RowWriter decides its rows, and TopicWriter its messages.
#pragma once

#include <memory>

#include "shard/command.h"
#include "shard/command_limits.h"
#include "shard/decided_batch.h"
#include "shard/decided_state.h"
#include "shard/owner_fences.h"
#include "shard/pipeline.h"
#include "shard/row_writer.h"
#include "shard/shard_versions.h"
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
  [[nodiscard]] int64_t last_seq() const { return versions_.last(); }

 private:
  ShardWriter(storage::HotStore* store, const Clock* clock, const PipelineOptions& options,
              ShardVersions versions, GivenKeys given_keys);

  Status AddOrRollBack(Command* command, std::unique_ptr<ReferrerSearch>* search);
  Status AddAll(Command* command);
  Status AddMeta(const catalog::MetaChange& change);
  // Forgets what points into the commands of the batch.
  void EndBatch();
  // The oldest record has reached the store, or never will through this writer.
  void AfterRecord(const CommitRecord& record, bool applied);

  DecidedState state_;
  const Clock* const clock_;
  DecidedBatch batch_;
  ShardVersions versions_;
  OwnerFences fences_;
  CommandLimits limits_;
  TopicWriter topics_;
  RowWriter rows_;
};

}  // namespace kalamdb::shard

// The writer's part in topics: it gives messages their offsets, in the commit of their rows, and
// moves the offsets of consumer groups.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "shard/command.h"
#include "shard/commit_record.h"
#include "shard/decided_state.h"
#include "shard/topic_log.h"
#include "shard/topic_message.h"

namespace kalamdb::shard {

// What a commit did to one partition.
struct TopicEvent {
  enum class Kind : uint8_t { kPublished, kAcknowledged, kReset, kGroupDropped };
  Kind kind;
  PartitionId id;
  int64_t next;       // the offset behind the last message, or behind the last acknowledged one
  std::string group;  // empty for kPublished
};

// Belongs to the commit thread, and follows ShardWriter through a batch.
class TopicWriter {
 public:
  TopicWriter(const DecidedState* state, const Clock* clock, CommitRecord* record,
              std::vector<TopicEvent>* events)
      : state_(state), log_(&state->store()), clock_(clock), record_(record), events_(events) {}

  // A row of a table with routes has changed. All views but `before` last until EndCommand.
  struct Change {
    const catalog::TableInfo* table;
    std::string_view owner;
    catalog::Operation operation;
    std::string_view row_key;  // the row's storage key, as AppendKey encodes it
    std::string_view row;      // as it is stored; of a delete the tombstone
  };
  // `before`: the committed row that it replaces, whole; empty: there was none.
  Status Note(const Change& change, std::string_view before);
  // Adds a message for each route that takes a noted change. The command fails if a filter fails,
  // or if the messages raise the bytes `added` to it above `most`.
  Status EndCommand(uint64_t added, uint64_t most);
  Status Add(const TopicWrite& write);

  struct Mark {
    size_t appended, events;
  };
  // Call it before each command. Rollback to the returned mark undoes the command.
  Mark BeginCommand();
  void Rollback(const Mark& mark);
  // The size of the messages that Finish will add to the record.
  [[nodiscard]] size_t bytes() const { return messages_.bytes(); }
  // Completes the record and the events.
  void Finish();
  void Clear();
  // The ends of partitions are cached. They may be forgotten when the store has them all, and must
  // be when a record is dropped.
  [[nodiscard]] bool HasManyTails() const;
  void ForgetTails() { tails_.clear(); }
  void Shrink(size_t max_bytes);

 private:
  // The end of a partition, with the messages of this batch.
  struct Tail {
    LogPoint end;
    int64_t last_millis;
    int64_t told;  // the offset of its last event
  };
  using Tails = std::map<PartitionId, Tail>;
  struct Appended {
    Tails::iterator tail;
    LogPoint before;
    size_t write;  // in messages_
  };

  Status Publish(const Change& change);
  // The bytes that choose the row's partition.
  Status PlaceOf(const Change& change, const catalog::StoredRow& row, std::string* place) const;
  Result<Tails::iterator> TailOf(PartitionId id);
  Status Append(PartitionId id, TopicMessage message);
  // The group's offset, including the changes of this batch.
  Result<std::optional<int64_t>> OffsetOf(PartitionId id, const std::string& group) const;
  Status MoveOffset(const TopicWrite& write);

  const DecidedState* const state_;
  const TopicLog log_;
  const Clock* const clock_;
  CommitRecord* const record_;
  std::vector<TopicEvent>* const events_;
  Tails tails_;
  // `_commit_seq`: the _seq of a command's first published row, or more, so that it rises over all
  // shards.
  int64_t commit_seq_ = 0;
  bool has_commit_seq_ = false;  // of the current command
  // Of the current command: its changes, and tombstones with the committed values of rows that have
  // left their key.
  std::vector<Change> changes_;
  std::vector<std::pair<Change, std::string>> left_keys_;
  storage::WriteBatch messages_;
  std::vector<Appended> appended_;
  std::string key_, place_, fields_, stored_key_, stored_;  // buffers
};

}  // namespace kalamdb::shard

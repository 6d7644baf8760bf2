// The writer's part in topics: it gives messages their offsets, in the commit of their rows, and
// moves the offsets of consumer groups.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "shard/command.h"
#include "shard/commit_record.h"
#include "shard/topic_log.h"
#include "shard/topic_message.h"

namespace kalamdb::shard {

// What a commit did to one partition.
struct TopicEvent {
  enum class Kind : uint8_t { kPublished, kAcknowledged, kReset };
  Kind kind;
  PartitionId id;
  int64_t next;       // the offset behind the last message, or behind the last acknowledged one
  std::string group;  // empty for kPublished
};

// Belongs to the commit thread, and follows ShardWriter through a batch.
class TopicWriter {
 public:
  TopicWriter(const storage::HotStore* store, const Clock* clock, CommitRecord* record)
      : store_(store), log_(store), clock_(clock), record_(record) {}

  // Adds a message for each route of the table that takes the change. `row` is the stored row, or
  // the tombstone; `row_key` places it when the table has no primary key. An error of a filter
  // refuses the command.
  Status Publish(const catalog::TableInfo& table, std::string_view owner,
                 catalog::Operation operation, std::string_view row_key, std::string_view row);
  Status Add(const TopicWrite& write);

  struct Mark {
    size_t appended, events;
  };
  [[nodiscard]] Mark mark() const { return {appended_.size(), events_.size()}; }
  void Rollback(const Mark& mark);
  // Completes events().
  void Finish();
  [[nodiscard]] std::span<const TopicEvent> events() const { return events_; }
  void Clear(bool applied);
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
  };

  Result<Tails::iterator> TailOf(PartitionId id);
  Status Append(PartitionId id, TopicMessage message);
  Status MoveOffset(const TopicWrite& write);

  const storage::HotStore* const store_;
  const TopicLog log_;
  const Clock* const clock_;
  CommitRecord* const record_;
  Tails tails_;  // a cache of the store between two batches
  std::vector<Appended> appended_;
  std::vector<TopicEvent> events_;
  std::string key_, fields_, stored_key_, stored_;  // buffers
};

}  // namespace kalamdb::shard

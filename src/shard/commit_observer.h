// What the commit thread tells the rest of the server after each commit.
#pragma once

#include <cstdint>
#include <span>

#include "shard/commit_record.h"
#include "shard/retention_rules.h"
#include "shard/topic_writer.h"

namespace kalamdb::shard {

// The background work that a commit causes. Times are Unix ms, or kNeverDue.
struct DueWork {
  int64_t purge_millis = kNeverDue;     // a Purger has tombstones to remove
  int64_t eviction_millis = kNeverDue;  // an Evictor may have events to remove
  int64_t flush_millis = kNeverDue;     // a table may have enough rows for its flush policy
  bool releases_files = false;          // a row has let go of an uploaded file
};

// Runs on the commit thread, in commit order, before the commands are answered. Must not block.
// Live queries get their rows through a ChangeListener (change_set.h).
class CommitObserver {
 public:
  virtual ~CommitObserver() = default;
  // The store has the record. Every node of a cluster is told.
  virtual void OnApplied(const CommitRecord& record) = 0;
  // Follows OnApplied, only on the node that has decided the record.
  virtual void OnDecided(const DueWork& /*due*/, std::span<const TopicEvent> /*topic_events*/) {}
};

}  // namespace kalamdb::shard

// What the writer has made of one batch of commands.
#pragma once

#include <cstdint>
#include <vector>

#include "shard/commit_observer.h"
#include "shard/commit_record.h"

namespace kalamdb::shard {

struct DecidedBatch {
  // The write of a command that caused a change in the record.
  struct Origin {
    uint32_t row_command;  // index into Command::rows
    uint32_t write;        // index into its writes
  };

  CommitRecord record;
  std::vector<Origin> origins;  // of the record's changes
  DueWork due;
  std::vector<TopicEvent> topic_events;
};

}  // namespace kalamdb::shard

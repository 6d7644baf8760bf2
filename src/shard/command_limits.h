// Bounds what one command makes the commit thread add, replace and read. Its sender cannot measure
// these bytes, and all other writes wait meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/status.h"
#include "shard/commit_record.h"
#include "shard/read_allowance.h"

namespace kalamdb::shard {

// Belongs to the commit thread.
class CommandLimits {
 public:
  // See PipelineOptions.
  struct Bounds {
    uint64_t added_bytes = UINT64_MAX;
    size_t replicated_bytes = SIZE_MAX;
  };

  // `record` is the one that the commands are added to, and outlives this.
  CommandLimits(const CommitRecord* record, Bounds of_clients)
      : record_(record), of_clients_(of_clients), reads_(of_clients.added_bytes) {}

  // Call it before each command. A background command has no bounds, because its job has sized it.
  void Begin(bool is_background);

  // Counts by how much the writer has made a row grow: the command `brought` so many bytes, the
  // version before has `stored`, and the next one has `written`.
  Status CountGrowth(size_t brought, size_t stored, size_t written);
  // Counts an old row that the record will hold, and that the command did not bring.
  Status CountReplaced(size_t bytes);
  // In a cluster: fails once the command's part of the record has become too long.
  [[nodiscard]] Status CheckRecordSize() const;

  [[nodiscard]] ReadAllowance* reads() { return &reads_; }
  [[nodiscard]] uint64_t added_bytes() const { return added_bytes_; }
  [[nodiscard]] uint64_t max_added_bytes() const { return bounds_.added_bytes; }

 private:
  const CommitRecord* const record_;
  const Bounds of_clients_;
  // The rest is of the current command.
  Bounds bounds_;
  CommitRecord::Mark start_{};
  uint64_t added_bytes_ = 0;
  uint64_t replaced_bytes_ = 0;
  ReadAllowance reads_;
};

}  // namespace kalamdb::shard

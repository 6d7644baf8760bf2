// Deletes the files of segments that were merged into others or never named, as soon as nobody can
// read them any more.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "cold/file_remover.h"
#include "cold/storages.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

struct Collected {
  size_t left = 0;  // somebody may still read them: collect again later
  Status failed;    // why others are still there
};

// Not thread-safe.
class FileCollector {
 public:
  FileCollector(storage::HotStore* store, Storages* storages, shard::CommandExecutor* executor,
                const Clock* clock)
      : store_(store), storages_(storages), executor_(executor), clock_(clock) {}

  Result<Collected> Collect(const StopToken& stop);

 private:
  Status SettleEarlierWrites();
  Status RemoveBegunFiles(FileRemover* remover, const StopToken& stop);

  storage::HotStore* const store_;
  Storages* const storages_;
  shard::CommandExecutor* const executor_;
  const Clock* const clock_;
  struct Waiting {
    uint64_t gone_since;  // the last write before which a reader may still see the file
    int64_t found_micros;
  };
  std::map<std::string, Waiting> waiting_;  // by the key of the file's record
};

}  // namespace kalamdb::cold

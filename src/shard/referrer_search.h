// Finds out whether rows still refer to the keys that a command removes.
//
// The index entries of such rows may lie behind millions of deleted ones, which RocksDB has to step
// over. A command may spend about a millisecond on that. If it needs more, it is rolled back and
// gets a ReferrerSearch. The commit thread advances the search in slices between other batches, and
// then runs the command again (docs/decisions/062-a-search-in-slices.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "shard/index_entries.h"

namespace kalamdb::shard {

// Belongs to the commit thread.
class ReferrerSearch final : private EntryWatcher {
 public:
  enum class Found : uint8_t { kYes, kNo, kUnknown };

  // Both outlive it.
  ReferrerSearch(const storage::HotStore* store, IndexEntries* entries)
      : store_(store), entries_(entries) {}
  ~ReferrerSearch();
  ReferrerSearch(const ReferrerSearch&) = delete;

  // Whether an entry that begins with `prefix` remains after the present batch. kUnknown: this run
  // of the command has passed too many deleted entries, and Advance has to go on.
  Result<Found> Find(const std::string& prefix);
  // Call it when the command is rolled back to wait for Advance.
  void Suspend();
  // Does one slice, before a batch has any command. True: the command can run again. kRetry: a new
  // row refers to one of the keys.
  Result<bool> Advance();

 private:
  // About a millisecond of work, counted in entries.
  static constexpr int64_t kAllowance = 4096;

  // What is known about the entries with one prefix.
  struct Progress {
    std::string next;                // no entry before it exists, except those in `found`
    std::vector<std::string> found;  // they may have been deleted since
    size_t removed = 0;              // how many entries the command removes, at most
  };

  void OnEntryAdded(const std::string& entry) override;
  // Whether one of `found` remains. Forgets those that others have deleted.
  Result<bool> AnyRemains(std::vector<std::string>* found) const;
  // Visits the stored entries from `*next` on while `visit` returns true, and moves `*next` along.
  // False: the allowance ran out first.
  template <typename Visit>
  Result<bool> Walk(const std::string& prefix, std::string* next, const Visit& visit);

  const storage::HotStore* const store_;
  IndexEntries* const entries_;
  std::map<std::string, Progress, std::less<>> by_prefix_;
  std::vector<std::string> unfinished_;  // the prefixes that Advance has to search
  int64_t allowance_ = kAllowance;
  bool watches_ = false;
  bool entry_added_ = false;
};

}  // namespace kalamdb::shard

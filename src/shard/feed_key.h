// For those who queue change sets: which of them belong together, and what each one weighs.
#pragma once

#include <functional>
#include <string>

#include "shard/change_set.h"

namespace kalamdb::shard {

// One owner's part of one table.
struct FeedKey {
  TableId table;
  std::string owner;
  bool operator==(const FeedKey&) const = default;
};
struct FeedKeyHash {
  size_t operator()(const FeedKey& k) const {
    return std::hash<std::string>()(k.owner) * 31 + k.table;
  }
};

// The memory that a change set takes.
inline size_t BytesOf(const ChangeSet& set) {
  size_t bytes = sizeof set + set.owner.size();
  for (const RowChange& c : set.changes) {
    bytes += sizeof c + c.key.size() + c.old_row.size() + c.new_row.size();
  }
  return bytes;
}

}  // namespace kalamdb::shard

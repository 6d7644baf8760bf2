// The owners whose rows are being erased, and may not change meanwhile (Command::fenced_owner).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "shard/command.h"

namespace kalamdb::shard {

// Belongs to the commit thread.
class OwnerFences {
 public:
  // The fence stands for as long as somebody else keeps `owner`.
  void Add(const std::shared_ptr<const std::string>& owner) { owners_.push_back(owner); }
  // kUnavailable: `rows` would store a new version for a fenced owner.
  Status Check(const RowCommand& rows);

 private:
  std::vector<std::weak_ptr<const std::string>> owners_;
};

}  // namespace kalamdb::shard

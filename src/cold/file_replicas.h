// The copies that the other nodes of a cluster keep of the storage `local` and of exports.
#pragma once

#include <span>
#include <string>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::cold {

// Paths are relative to the data path. After a call has succeeded, every node makes the change
// before it applies a later commit. Thread-safe; calls block.
class FileReplicas {
 public:
  virtual ~FileReplicas() = default;
  // Sends files of this node. `durable`: the copies survive a loss of power.
  virtual Status Copy(std::span<const std::string> paths, bool durable, const StopToken* stop) = 0;
  // A file, or a directory with all that is in it.
  virtual Status Remove(const std::string& path) = 0;
};

}  // namespace kalamdb::cold

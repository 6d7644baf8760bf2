// Tries out a storage: whether files can be written, listed, read and deleted there.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "cold/file_store.h"

namespace kalamdb::cold {

// The check writes its file here, and may leave the directory behind.
inline constexpr const char* kHealthDirectory = ".kalamdb-health-check";

struct StorageHealth {
  bool writable = false, listable = false, readable = false, deletable = false;
  int64_t latency_millis = 0;  // of all four
  std::string error;           // of the first that failed: "PUT failed: ..."

  [[nodiscard]] bool healthy() const { return writable && listable && readable && deletable; }
  // healthy, degraded or unreachable
  [[nodiscard]] std::string_view status() const;
};

// `scratch`: a file of this machine that may be written, and is deleted.
StorageHealth CheckHealth(FileStore* files, const std::string& scratch, const Clock& clock,
                          const StopToken* stop);

}  // namespace kalamdb::cold

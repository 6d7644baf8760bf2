// What the process's memory is used for: bytes by part, and how much of the process they explain.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/process_memory.h"
#include "system/sources.h"

namespace kalamdb::system {

struct MemoryReport {
  struct Part {
    std::string_view subsystem, name;
    uint64_t bytes;
  };
  // Grouped by subsystem. Rows that wait to be written may be counted in two parts.
  std::vector<Part> parts;
  uint64_t sum = 0;
  ProcessMemory process;
  HeapUse heap;

  // Anonymous memory of the process that no part explains; negative when the parts overestimate.
  [[nodiscard]] int64_t unexplained() const {
    return static_cast<int64_t>(process.anonymous_bytes) - static_cast<int64_t>(sum);
  }
};
// Takes some milliseconds, so call it on a worker thread.
MemoryReport ReadMemoryReport(const SystemSources& sources);

// {"process":{...},"allocator":{...},"sum":n,"unexplained":n,"parts":[{"name":s,"bytes":n,"parts":
// [{"name":p,"bytes":n}]}]}
std::string MemoryJson(const MemoryReport& report);

}  // namespace kalamdb::system

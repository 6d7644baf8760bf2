#include "base/usable_cores.h"

#include <sched.h>

#include <algorithm>
#include <cstdio>
#include <thread>

namespace kalamdb {
namespace {

// The file holds microseconds of processor time, or "max", and the period in which they may be used.
std::optional<int> QuotaInFile(const std::string& path) {
  FILE* const file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return std::nullopt;
  unsigned long quota = 0, period = 0;  // NOLINT(google-runtime-int): scanf's
  const bool limited = std::fscanf(file, "%lu %lu", &quota, &period) == 2 && period != 0;
  std::fclose(file);
  if (!limited) return std::nullopt;
  return static_cast<int>(std::clamp(quota / period + (quota % period != 0), 1UL, 1UL << 20));
}

std::string OwnControlGroup() {
  std::string group = "/";
  FILE* const file = std::fopen("/proc/self/cgroup", "re");
  if (file == nullptr) return group;
  for (char line[4096]; std::fgets(line, sizeof line, file) != nullptr;) {
    const std::string_view text(line);
    if (text.starts_with("0::/") && text.ends_with('\n')) group = text.substr(3, text.size() - 4);
  }
  std::fclose(file);
  return group;
}

int AllowedCores() {
  cpu_set_t allowed;
  if (sched_getaffinity(0, sizeof allowed, &allowed) == 0) return CPU_COUNT(&allowed);
  return static_cast<int>(std::max(1U, std::thread::hardware_concurrency()));
}

}  // namespace

std::optional<int> CoresOfQuota(const std::string& root, std::string_view group) {
  std::optional<int> lowest;
  for (;; group = group.substr(0, group.rfind('/'))) {
    const std::optional<int> cores = QuotaInFile(root + std::string(group) + "/cpu.max");
    if (cores) lowest = std::min(*cores, lowest.value_or(*cores));
    if (group.empty()) return lowest;
  }
}

int UsableCores() {
  static const int cores = [] {
    const int allowed = AllowedCores();
    return std::min(allowed, CoresOfQuota("/sys/fs/cgroup", OwnControlGroup()).value_or(allowed));
  }();
  return cores;
}

}  // namespace kalamdb

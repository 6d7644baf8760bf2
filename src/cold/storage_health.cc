#include "cold/storage_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>

namespace kalamdb::cold {
namespace {

constexpr std::string_view kContent = "KALAMDB_HEALTH\n";

std::string ReadText(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

std::string_view StorageHealth::status() const {
  if (healthy()) return "healthy";
  return writable || listable || readable ? "degraded" : "unreachable";
}

StorageHealth CheckHealth(FileStore* files, const std::string& scratch, const Clock& clock,
                          const StopToken* stop) {
  StorageHealth health;
  const int64_t begun = clock.MonotonicMicros();
  const auto note = [&](std::string_view what, const Status& status) {
    if (!status.ok() && health.error.empty()) {
      health.error = fmt::format("{} failed: {}", what, status.message());
    }
    return status.ok();
  };
  const std::string path =
      fmt::format("{}/{}-{:08x}.tmp", kHealthDirectory, clock.WallMillis(), std::random_device()());
  std::ofstream(scratch, std::ios::binary | std::ios::trunc) << kContent;
  health.writable = note("PUT", files->Put(path, scratch, stop));
  const auto listed = files->List(kHealthDirectory, stop);
  health.listable = note("LIST", listed.status());
  if (health.writable) {
    const bool seen =
        listed.ok() && std::find(listed->begin(), listed->end(), path) != listed->end();
    if (health.listable && !seen) {
      health.listable = note("LIST", StorageError("a new file is not in the list"));
    }
    Status read = files->Get(path, scratch, kContent.size(), stop);
    if (read.ok() && ReadText(scratch) != kContent)
      read = StorageError("another content came back");
    health.readable = note("GET", read);
    health.deletable = note("DELETE", files->Remove(path, stop));
  }
  std::error_code error;
  std::filesystem::remove(scratch, error);
  health.latency_millis = (clock.MonotonicMicros() - begun) / 1000;
  return health;
}

}  // namespace kalamdb::cold

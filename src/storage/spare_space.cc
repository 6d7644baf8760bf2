#include "storage/spare_space.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <cstdint>

namespace kalamdb::storage {

bool IsShortOfSpace(const std::string& path) {
  constexpr uint64_t kSpareShare = 10, kMostSpareBytes = uint64_t{4} << 30;
  struct statvfs disk{};
  if (statvfs(path.c_str(), &disk) != 0) return false;
  const uint64_t block = disk.f_frsize;
  return disk.f_bavail * block < std::min(disk.f_blocks / kSpareShare * block, kMostSpareBytes);
}

}  // namespace kalamdb::storage

#include "storage/data_directory.h"

#include <algorithm>
#include <filesystem>

#include "base/durable_file.h"

namespace kalamdb::storage {
namespace {

// With symbolic links resolved as far as the path exists, and with a slash at its end.
std::string RealDirectory(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  const fs::path real = fs::weakly_canonical(absolute, error);
  return ((error ? absolute : real) / "").lexically_normal();
}

}  // namespace

bool DataDirectory::InAnyPart(const std::string& path) const {
  const std::string real = RealDirectory(path);
  return std::ranges::any_of(
      part::kAll, [&](const DataPart& one) { return real.starts_with(RealDirectory(Path(one))); });
}

bool DataDirectory::Overlaps(const std::string& path) const {
  const std::string real = RealDirectory(path);
  const auto overlaps = [&](const std::string& own) {
    const std::string real_own = RealDirectory(own);
    return real.starts_with(real_own) || real_own.starts_with(real);
  };
  return overlaps(root_) ||
         std::ranges::any_of(part::kAll, [&](const DataPart& one) { return overlaps(Path(one)); });
}

Status MarkRewound(const DataDirectory& data) {
  return WriteFileDurably(data.Path(part::kRewound), "", 0644);
}

}  // namespace kalamdb::storage

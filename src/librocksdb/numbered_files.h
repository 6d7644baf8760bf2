// The names of RocksDB's logs and table files: a number and an extension.
#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

namespace kalamdb::storage {

// 0 for a file with another extension, and for one of another directory, such as a checkpoint's.
// `path` may be a bare name.
inline uint64_t FileNumber(std::string_view path, std::string_view directory,
                           std::string_view extension) {
  const size_t slash = path.rfind('/');
  if (slash != std::string_view::npos && path.substr(0, slash) != directory) return 0;
  path.remove_prefix(slash + 1);
  if (!path.ends_with(extension)) return 0;
  path.remove_suffix(extension.size());
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(path.data(), path.data() + path.size(), number);
  return error == std::errc() && end == path.data() + path.size() ? number : 0;
}

}  // namespace kalamdb::storage

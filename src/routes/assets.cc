#include "routes/assets.h"

#define ASSET(n, path, type, etag) \
  extern "C" const char kdb_asset_##n[], kdb_asset_##n##_end[];  // NOLINT
#include "assets.inc"
#undef ASSET

namespace kalamdb::server {

std::string_view StyleDigest() { return KDB_STYLE_DIGEST; }

std::optional<Asset> FindAsset(std::string_view path) {
  const auto bytes = [](const char* begin, const char* end) {
    return std::string_view(begin, static_cast<size_t>(end - begin));
  };
#define ASSET(n, known, type, etag) \
  if (path == (known)) return Asset{known, type, etag, bytes(kdb_asset_##n, kdb_asset_##n##_end)};
#include "assets.inc"
#undef ASSET
  return std::nullopt;
}

}  // namespace kalamdb::server

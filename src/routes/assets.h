// What the server has for browsers: its page and the client library. ui/embed.mjs puts the files
// into the program's read-only part, compressed, where they cost no memory until somebody asks for
// them.
#pragma once

#include <optional>
#include <string_view>

namespace kalamdb::server {

struct Asset {
  std::string_view path;  // "/kalam.js"
  std::string_view type;
  std::string_view etag;  // with its quotes
  std::string_view gzip;
};

std::optional<Asset> FindAsset(std::string_view path);
// The digest of the page's style sheet, in the form that a Content-Security-Policy uses.
std::string_view StyleDigest();

}  // namespace kalamdb::server

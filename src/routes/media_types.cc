#include "routes/media_types.h"

#include <algorithm>

#include "base/ascii.h"
#include "net/request.h"
#include "types/file_ref.h"

namespace kalamdb::server {
namespace {

struct MediaType {
  std::string_view extension, type;
  bool harmless = true;
  std::string_view magic = {};  // what such files begin with
};

constexpr MediaType kMediaTypes[] = {
    {"png", "image/png", true, "\x89PNG\r\n\x1a\n"},
    {"jpg", "image/jpeg", true, "\xff\xd8\xff"},
    {"jpeg", "image/jpeg"},
    {"gif", "image/gif", true, "GIF8"},
    {"webp", "image/webp"},
    {"avif", "image/avif"},
    {"bmp", "image/bmp"},
    {"ico", "image/x-icon"},
    {"pdf", "application/pdf", true, "%PDF"},
    {"zip", "application/zip", true, "PK\x03\x04"},
    {"gz", "application/gzip"},
    {"json", "application/json"},
    {"txt", "text/plain"},
    {"md", "text/markdown"},
    {"csv", "text/csv"},
    {"mp3", "audio/mpeg"},
    {"wav", "audio/wav"},
    {"ogg", "audio/ogg"},
    {"mp4", "video/mp4"},
    {"webm", "video/webm"},
    {"html", "text/html", false},
    {"htm", "text/html", false},
    {"svg", "image/svg+xml", false},
    {"xml", "application/xml", false},
    {"js", "text/javascript", false},
    {"css", "text/css", false},
};

const MediaType* MediaTypeOfName(std::string_view name) {
  const auto* found = std::ranges::find(kMediaTypes, FileExtension(name), &MediaType::extension);
  return found == std::end(kMediaTypes) ? nullptr : found;
}

}  // namespace

std::string_view GuessMediaType(std::string_view first_bytes, std::string_view name) {
  if (first_bytes.size() >= 8) {
    for (const MediaType& known : kMediaTypes) {
      if (!known.magic.empty() && first_bytes.starts_with(known.magic)) return known.type;
    }
    if (first_bytes.starts_with("RIFF") && first_bytes.substr(8).starts_with("WEBP")) {
      return "image/webp";
    }
  }
  const MediaType* const known = MediaTypeOfName(name);
  return known == nullptr ? "application/octet-stream" : known->type;
}

std::string_view HarmlessMediaType(std::string_view name) {
  const MediaType* const known = MediaTypeOfName(name);
  return known != nullptr && known->harmless ? known->type : std::string_view();
}

bool IsAllowedMediaType(std::string_view type, std::span<const std::string> allowed) {
  type = net::TrimBlanks(type.substr(0, type.find(';')));
  return allowed.empty() || std::ranges::any_of(allowed, [type](std::string_view entry) {
           return entry.ends_with("/*")
                      ? net::StartsWithIgnoreCase(type, entry.substr(0, entry.size() - 1))
                      : EqualsIgnoreCase(type, entry);
         });
}

}  // namespace kalamdb::server

// The media types of uploaded files: how a type is detected, and which type is served.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace kalamdb::server {

// GuessMediaType needs only this many of a file's first bytes.
inline constexpr size_t kMagicBytes = 12;

// By its first bytes, else by the extension of its name, else application/octet-stream.
std::string_view GuessMediaType(std::string_view first_bytes, std::string_view name);
// By the extension. Empty: it is unknown, or a browser might run scripts of it (HTML, SVG, XML).
std::string_view HarmlessMediaType(std::string_view name);
// `allowed`: types, or `image/*` and the like; empty: all. Case and parameters do not count.
bool IsAllowedMediaType(std::string_view type, std::span<const std::string> allowed);

}  // namespace kalamdb::server

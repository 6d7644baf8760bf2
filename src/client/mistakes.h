// Errors that the user of a client can correct. Scripts match their first words, which stand only
// here.
#pragma once

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <string_view>

#include "base/status.h"

namespace kalamdb::client {

// In options, settings or credentials.
inline Status ConfigurationError(std::string_view text, ErrorCode code = ErrorCode::kInvalidInput) {
  return {code, fmt::format("Configuration error: {}", text)};
}
// In a command that the client reads itself.
inline Status ParseError(std::string_view text) {
  return {ErrorCode::kInvalidInput, fmt::format("Parse error: {}", text)};
}
inline Status FileError(std::string_view text) {
  return {ErrorCode::kInvalidInput, fmt::format("File error: {}", text)};
}
inline Status CannotWrite(std::string_view path, std::string_view why = std::strerror(errno)) {
  return FileError(fmt::format("Failed to write {}: {}", path, why));
}

}  // namespace kalamdb::client

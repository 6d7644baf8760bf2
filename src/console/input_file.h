// The files that a user names for reading. They may be pipes or terminals, which keep a reader
// waiting for any length of time, so the wait can be interrupted.
#pragma once

#include <array>
#include <cstdint>
#include <istream>
#include <memory>
#include <string>
#include <string_view>

#include "base/descriptors.h"
#include "base/status.h"

namespace kalamdb::console {

inline constexpr std::string_view kStandardInput = "/dev/stdin";

// `File error: Failed to read <path>: <why>`, as all errors of an InputFile are.
Status Unreadable(const std::string& path, std::string_view why);

// Owns its descriptor. Read it either through stream() or through the other functions.
class InputFile : private std::streambuf {
 public:
  // Never waits. Reading fails while the descriptor `interrupt` is readable; -1: never.
  static Result<std::unique_ptr<InputFile>> Open(std::string path, int interrupt = -1);

  // Waits for at least one byte; returns 0 at the end.
  Result<size_t> Read(char* buffer, size_t size);
  // A pipe or a device may never end, so there is a bound.
  Result<std::string> ReadAll(size_t most_bytes);

  // When reading fails, the stream is bad() and stream_error() says why.
  std::istream* stream() { return &stream_; }
  [[nodiscard]] const Status& stream_error() const { return stream_error_; }

  [[nodiscard]] const std::string& path() const { return path_; }
  // In bytes; 0 when it has no length.
  [[nodiscard]] uint64_t size() const { return size_; }

 private:
  InputFile(int fd, std::string path, int interrupt)
      : fd_(fd), interrupt_(interrupt), path_(std::move(path)) {}
  int_type underflow() override;

  const FileDescriptor fd_;
  const int interrupt_;
  const std::string path_;
  uint64_t size_ = 0;
  std::array<char, 64 << 10> block_;
  std::istream stream_{this};
  Status stream_error_;
};

}  // namespace kalamdb::console

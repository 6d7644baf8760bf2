// The server's log: one object, made in main and passed down. It writes whole lines, and blocks on
// nothing but the file system. The lines of threads that must not wait for the disk are written by a
// thread of its own, which ends when none is left.
#pragma once

#include <fmt/format.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/descriptors.h"
#include "base/status.h"

namespace kalamdb {

enum class LogLevel : unsigned char { kError, kWarn, kInfo, kDebug, kTrace };

struct LogOptions {
  LogLevel level = LogLevel::kInfo;
  std::string directory;  // empty: no file
  bool console = true;    // standard error
  bool json = false;      // server.jsonl instead of server.log
  // A file that exceeds this size is rotated to <name>.1, <name>.2 and so on, up to `kept_files`.
  // 0: no rotation.
  uint64_t most_bytes = 0;
  unsigned kept_files = 0;
  const Clock* clock = nullptr;  // measures the minutes of Logger::Repeated; null: the system's
};

// The path of the current log file.
std::string LogPath(std::string_view directory, bool json);
// The last few thousand lines of a log file; empty if the file does not exist.
std::string ReadLogEnd(const std::string& path);

class Logger {
 public:
  static Result<std::unique_ptr<Logger>> Open(const LogOptions& options);
  // Writes nothing anywhere: for tests and tools.
  static std::unique_ptr<Logger> Null();
  // Writes the lines that still wait.
  ~Logger();

  // From now on, no logger makes the calling thread wait. Its lines are queued, and those beyond
  // kMostQueuedBytes are only counted.
  static void NeverBlockThisThread();
  static constexpr size_t kMostQueuedBytes = 1 << 20;
  // Returns when the queued lines are written. It may block.
  void Flush() noexcept;

  // The listener is called for every line that is written, under the logger's lock. It may be null.
  using Listener =
      std::function<void(LogLevel level, std::string_view target, std::string_view message)>;
  void set_listener(Listener listener);

  [[nodiscard]] bool enabled(LogLevel level) const { return level <= level_; }
  // `target` names the room. The message must be free of secrets. If memory runs out, the message
  // is dropped, so that callers need not handle that failure.
  template <typename... Args>
  void Log(LogLevel level, std::string_view target, fmt::format_string<Args...> f, Args&&... args) {
    if (enabled(level)) Write(level, target, f, fmt::make_format_args(args...));
  }
  template <typename... Args>
  void Info(std::string_view target, fmt::format_string<Args...> f, Args&&... args) {
    Log(LogLevel::kInfo, target, f, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void Warn(std::string_view target, fmt::format_string<Args...> f, Args&&... args) {
    Log(LogLevel::kWarn, target, f, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void Error(std::string_view target, fmt::format_string<Args...> f, Args&&... args) {
    Log(LogLevel::kError, target, f, std::forward<Args>(args)...);
  }
  // For a line that a lasting failure causes again and again, such as one for each write to a full
  // disk. The log takes kRepeatsPerMinute lines of each `target` and `f`, which must be literals,
  // and counts the rest. The next line that it takes reports the count.
  static constexpr unsigned kRepeatsPerMinute = 5;
  template <typename... Args>
  void Repeated(LogLevel level, std::string_view target, fmt::format_string<Args...> f,
                Args&&... args) {
    if (enabled(level)) WriteRepeated(level, target, f, fmt::make_format_args(args...));
  }

 private:
  struct Repeats {
    std::string_view target, format;
    int64_t minute_began_micros = 0;
    unsigned written = 0;  // in this minute
    uint64_t left_out = 0;
  };

  struct Line {
    LogLevel level;
    std::string target, message;
    std::string formatted;
  };

  Logger() = default;
  void WriteRepeated(LogLevel level, std::string_view target, fmt::string_view format,
                     fmt::format_args args) noexcept;
  void Write(LogLevel level, std::string_view target, fmt::string_view format,
             fmt::format_args args) noexcept;
  void WriteLine(LogLevel level, std::string_view target, std::string_view message);
  [[nodiscard]] std::string FormatLine(LogLevel level, std::string_view target,
                                       std::string_view message) const;
  void Enqueue(Line line);
  void RunWriter();
  // The caller of the next four functions holds mutex_.
  void WriteQueued();
  void Emit(const Line& line);
  void AppendToFile(std::string_view line);
  int BeginNewFile();  // 0, or an errno

  LogLevel level_ = LogLevel::kInfo;
  bool console_ = false;
  bool json_ = false;
  std::string path_;
  uint64_t most_bytes_ = 0;
  unsigned kept_files_ = 0;
  const Clock* clock_ = nullptr;

  std::mutex queue_mutex_;        // held for moments only; taken after mutex_
  std::vector<Repeats> repeats_;  // at most one for each place in the code that calls Repeated
  std::vector<Line> queued_;
  size_t queued_bytes_ = 0;
  uint64_t dropped_lines_ = 0;  // that the queue had no room for
  bool writer_runs_ = false;
  std::thread writer_;

  std::mutex mutex_;  // held while a line is written
  Listener listener_;
  FileDescriptor fd_;
  uint64_t bytes_ = 0;       // of the file, as far as this process knows
  uint64_t lost_lines_ = 0;  // since the last line that the file took whole
};

}  // namespace kalamdb

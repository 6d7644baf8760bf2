#include "base/logging.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>
#include <utility>

#include "base/descriptors.h"
#include "base/json_text.h"

namespace kalamdb {

namespace {

constexpr size_t kTailBytes = 1 << 20;
constexpr std::array<std::string_view, 5> kLevelNames = {"ERROR", "WARN", "INFO", "DEBUG", "TRACE"};

constinit thread_local bool thread_must_not_block = false;

std::string Timestamp() {
  timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  tm parts;
  gmtime_r(&now.tv_sec, &parts);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", parts.tm_year + 1900,
                     parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                     now.tv_nsec / 1'000'000);
}

// Valid UTF-8 without the control characters from U+007F to U+009F, which terminals obey. A message
// may quote a client, and may be cut within a character.
std::string ForTerminals(std::string_view message) {
  std::string text = ToValidUtf8(message);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\x7f') text[i] = ' ';
    if (text[i] == '\xc2' && static_cast<uint8_t>(text[i + 1]) < 0xa0) text[i] = text[i + 1] = ' ';
  }
  return text;
}

int OpenForAppending(const std::string& path) {
  return open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
}

uint64_t BytesOf(int fd) {
  struct stat file;
  return fstat(fd, &file) == 0 ? static_cast<uint64_t>(file.st_size) : 0;
}

// Whether `path` no longer names the open file, as after logrotate.
bool WasMoved(int fd, const std::string& path) {
  struct stat opened, named;
  if (stat(path.c_str(), &named) != 0) return errno == ENOENT;
  return fstat(fd, &opened) == 0 &&
         (opened.st_ino != named.st_ino || opened.st_dev != named.st_dev);
}

// Drops the text if the console's reader has stopped, because logging must not block. A descriptor
// that is writable takes a whole page at once.
void Show(int fd, std::string_view text) {
  constexpr size_t kPage = 4096;
  for (size_t at = 0; at < text.size(); at += kPage) {
    pollfd ready{fd, POLLOUT, 0};
    if (::poll(&ready, 1, 0) != 1 || (ready.revents & POLLOUT) == 0) return;
    WriteAll(fd, text.substr(at, kPage));
  }
}

}  // namespace

std::string LogPath(std::string_view directory, bool json) {
  return fmt::format("{}/{}", directory, json ? "server.jsonl" : "server.log");
}

std::string ReadLogEnd(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return {};
  in.seekg(0, std::ios::end);
  const std::streamoff size = in.tellg();
  if (size <= 0) return {};
  const auto want = std::min<std::streamoff>(size, kTailBytes);
  in.seekg(size - want);
  std::string text(static_cast<size_t>(want), '\0');
  in.read(text.data(), want);
  text.resize(static_cast<size_t>(std::max<std::streamsize>(in.gcount(), 0)));
  if (want < size) {
    const size_t newline = text.find('\n');
    text.erase(0, newline == std::string::npos ? text.size() : newline + 1);
  }
  return text;
}

Result<std::unique_ptr<Logger>> Logger::Open(const LogOptions& options) {
  std::unique_ptr<Logger> log(new Logger());
  log->level_ = options.level;
  log->console_ = options.console;
  log->json_ = options.json;
  log->clock_ = options.clock;
  if (!options.directory.empty()) {
    std::string path;
    for (size_t at = 0; at != std::string::npos;) {
      at = options.directory.find('/', at + 1);
      path = options.directory.substr(0, at);
      if (mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) {
        return StorageError(
            fmt::format("cannot create log directory {}: {}", path, strerror(errno)));
      }
    }
    path = LogPath(options.directory, options.json);
    log->fd_ = FileDescriptor(OpenForAppending(path));
    if (!log->fd_.open()) {
      return StorageError(fmt::format("cannot open log file {}: {}", path, strerror(errno)));
    }
    log->bytes_ = BytesOf(log->fd_.fd());
    log->path_ = path;
    log->most_bytes_ = options.most_bytes;
    log->kept_files_ = options.kept_files;
  }
  return log;
}

std::unique_ptr<Logger> Logger::Null() {
  std::unique_ptr<Logger> log(new Logger());
  log->level_ = LogLevel::kError;
  return log;
}

Logger::~Logger() {
  if (writer_.joinable()) writer_.join();
  Flush();  // in case no thread could be started for the last lines
}

void Logger::NeverBlockThisThread() { thread_must_not_block = true; }

void Logger::Write(LogLevel level, std::string_view target, fmt::string_view format,
                   fmt::format_args args) noexcept {
  try {
    WriteLine(level, target, fmt::vformat(format, args));
  } catch (const std::exception&) {
    // See Log.
  }
}

void Logger::WriteRepeated(LogLevel level, std::string_view target, fmt::string_view format,
                           fmt::format_args args) noexcept {
  constexpr int64_t kMinuteMicros = 60'000'000;
  const std::string_view key(format.data(), format.size());
  const int64_t now =
      clock_ != nullptr ? clock_->MonotonicMicros() : SystemClock().MonotonicMicros();
  try {
    std::unique_lock lock(queue_mutex_);
    auto repeats = std::find_if(repeats_.begin(), repeats_.end(), [&](const Repeats& r) {
      return r.target == target && r.format == key;
    });
    if (repeats == repeats_.end()) repeats = repeats_.insert(repeats, Repeats{target, key, now});
    if (now - repeats->minute_began_micros >= kMinuteMicros) {
      repeats->minute_began_micros = now;
      repeats->written = 0;
    }
    if (repeats->written == kRepeatsPerMinute) {
      ++repeats->left_out;
      return;
    }
    const bool last = ++repeats->written == kRepeatsPerMinute;
    const uint64_t left_out = std::exchange(repeats->left_out, 0);
    lock.unlock();
    std::string message = fmt::vformat(format, args);
    if (left_out > 0) message += fmt::format(" (lines like this that were left out: {})", left_out);
    if (last) message += " (more lines like this are left out for up to a minute)";
    WriteLine(level, target, message);
  } catch (const std::exception&) {
    // See Log.
  }
}

std::string Logger::FormatLine(LogLevel level, std::string_view target,
                               std::string_view message) const {
  const std::string_view name = kLevelNames[static_cast<size_t>(level)];
  const std::string text = ForTerminals(message);
  std::string line;
  if (json_) {
    line = fmt::format(R"({{"timestamp":"{}","level":"{}","target":)", Timestamp(), name);
    AppendJsonString(&line, target);
    line += ",\"message\":";
    AppendJsonString(&line, text);
    line += "}\n";
  } else {
    line = fmt::format("{} {:5} {}: ", Timestamp(), name, target);
    // One entry stays one line, whatever a client put into it.
    for (unsigned char c : text) line.push_back(c < 0x20 ? ' ' : static_cast<char>(c));
    line.push_back('\n');
  }
  return line;
}

void Logger::WriteLine(LogLevel level, std::string_view target, std::string_view message) {
  Line line{level, std::string(target), std::string(message), FormatLine(level, target, message)};
  if (thread_must_not_block) return Enqueue(std::move(line));
  const std::lock_guard lock(mutex_);
  WriteQueued();  // those lines are older
  Emit(line);
}

void Logger::Enqueue(Line line) {
  const size_t bytes = sizeof line + line.message.size() + line.formatted.size();
  const std::lock_guard lock(queue_mutex_);
  if (queued_bytes_ + bytes <= kMostQueuedBytes) {
    queued_.push_back(std::move(line));
    queued_bytes_ += bytes;
  } else {
    ++dropped_lines_;
  }
  if (writer_runs_) return;
  if (writer_.joinable()) writer_.join();  // it has left RunWriter's last lock
  // If this throws, the next line tries again.
  writer_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "kdb-log");
    RunWriter();
  });
  writer_runs_ = true;
}

void Logger::Flush() noexcept {
  try {
    const std::lock_guard lock(mutex_);
    WriteQueued();
  } catch (const std::exception&) {
    // See Log.
  }
}

void Logger::RunWriter() {
  for (;;) {
    Flush();
    const std::lock_guard lock(queue_mutex_);
    writer_runs_ = !queued_.empty() || dropped_lines_ != 0;
    if (!writer_runs_) return;
  }
}

void Logger::WriteQueued() {
  std::unique_lock lock(queue_mutex_);
  const std::vector<Line> lines = std::exchange(queued_, {});
  const uint64_t dropped = std::exchange(dropped_lines_, 0);
  queued_bytes_ = 0;
  lock.unlock();
  for (const Line& line : lines) Emit(line);
  if (dropped == 0) return;
  const std::string gap =
      fmt::format("lines that were dropped because the log was too slow: {}", dropped);
  Emit({LogLevel::kWarn, "server", gap, FormatLine(LogLevel::kWarn, "server", gap)});
}

void Logger::Emit(const Line& line) {
  if (fd_.open()) AppendToFile(line.formatted);
  if (console_) Show(STDERR_FILENO, line.formatted);
  if (listener_) listener_(line.level, line.target, line.message);
}

void Logger::set_listener(Listener listener) {
  const std::lock_guard lock(mutex_);
  listener_ = std::move(listener);
}

void Logger::AppendToFile(std::string_view line) {
  if (const int fresh = WasMoved(fd_.fd(), path_) ? OpenForAppending(path_) : -1; fresh >= 0) {
    fd_ = FileDescriptor(fresh);
    bytes_ = BytesOf(fd_.fd());
  }
  if (most_bytes_ != 0 && bytes_ + line.size() > most_bytes_) {
    bytes_ = BytesOf(fd_.fd());  // somebody else may have cut it
    const int error = bytes_ + line.size() > most_bytes_ ? BeginNewFile() : 0;
    if (error != 0) {
      const std::string warning = FormatLine(
          LogLevel::kWarn, "server",
          fmt::format("cannot rotate {} and its former files: {}", path_, std::strerror(error)));
      WriteAll(fd_.fd(), warning);
      if (console_) Show(STDERR_FILENO, warning);
    }
  }
  if (lost_lines_ != 0) {
    // The first of them may have been written in part.
    const std::string gap =
        '\n' +
        FormatLine(LogLevel::kWarn, "server",
                   fmt::format("lines that could not be written to this file: {}", lost_lines_));
    if (WriteAll(fd_.fd(), gap)) lost_lines_ = 0;
  }
  // A log that cannot be written must not stop the server.
  if (lost_lines_ != 0 || !WriteAll(fd_.fd(), line)) ++lost_lines_;
  bytes_ += line.size();
}

// If the rotation fails, the old file stays in use, and the next try comes after as many bytes
// again.
int Logger::BeginNewFile() {
  bytes_ = 0;
  if (kept_files_ == 0) return ftruncate(fd_.fd(), 0) == 0 ? 0 : errno;
  // The older files move last, and only up to the first free name: else each try that fails would
  // cost the oldest of them.
  const std::string full = path_ + ".full";
  const auto name = [&](unsigned i) { return i == 0 ? full : fmt::format("{}.{}", path_, i); };
  const auto exists = [&](unsigned i) { return access(name(i).c_str(), F_OK) == 0; };
  const auto shift = [&] {
    unsigned last = 1;
    while (last < kept_files_ && exists(last)) ++last;
    for (unsigned i = last; i > 0; --i) {
      if (rename(name(i - 1).c_str(), name(i).c_str()) != 0 && errno != ENOENT) return errno;
    }
    return 0;
  };
  // An earlier rotation may have left the file.
  if (const int error = exists(0) ? shift() : 0; error != 0) return error;
  const bool set_aside = rename(path_.c_str(), full.c_str()) == 0;
  if (!set_aside && errno != ENOENT) return errno;
  const int fresh = OpenForAppending(path_);
  if (fresh < 0) {
    const int error = errno;
    if (set_aside) (void)rename(full.c_str(), path_.c_str());
    return error;
  }
  fd_ = FileDescriptor(fresh);
  return set_aside ? shift() : 0;  // else somebody has removed the file
}

}  // namespace kalamdb

// Everything that changes the file happens under a lock on it; rewriting puts a new file in its
// place, so a shell that waited for the lock checks whether the file is still the one at the path.
#include "cli/history.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/descriptors.h"
#include "base/json_text.h"
#include "cli/user_files.h"
#include "client/mistakes.h"

namespace kalamdb::cli {
namespace {

constexpr std::string_view kSeparator = "---ENTRY---";
constexpr size_t kMaxEntryBytes = 64u << 10;
// When the file is longer than this, only its end is read.
constexpr size_t kMaxFileBytes = 64u << 20;
// The file is rewritten when it holds this many records more than are kept.
constexpr size_t kSlack = 200;
constexpr int kMaxReopens = 16;

constexpr std::array<std::string_view, 12> kSecrets = {
    "password", "authorization", "bearer ",    "refresh_token", "jwt_token",     "api_key",
    "secret",   "credentials",   "access_key", "sas_token",     "session_token", "identified by"};
constexpr std::array<std::string_view, 4> kNotKept = {"\\history", "\\h", "\\quit", "\\q"};

// The file, locked until the end of the object's life. Not open when that failed.
class LockedFile {
 public:
  explicit LockedFile(const std::string& path) {
    for (int i = 0; i < kMaxReopens; ++i) {
      fd_ = FileDescriptor(open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
      if (!fd_.open()) return;
      const bool locked = LockExclusively(fd_.fd());
      struct stat mine{};
      struct stat there{};
      fstat(fd_.fd(), &mine);
      // On a file system without locks the file is used unlocked.
      if (!locked || (stat(path.c_str(), &there) == 0 && there.st_ino == mine.st_ino &&
                      there.st_dev == mine.st_dev)) {
        if ((mine.st_mode & 077) != 0) fchmod(fd_.fd(), 0600);
        return;
      }
      fd_.Close();
    }
  }
  [[nodiscard]] bool is_open() const { return fd_.open(); }

  std::string Read() const {
    struct stat info{};
    if (fstat(fd_.fd(), &info) != 0 || !S_ISREG(info.st_mode)) return {};
    const auto size = static_cast<size_t>(std::max<off_t>(info.st_size, 0));
    std::string text(std::min(size, kMaxFileBytes), '\0');
    size_t done = 0;
    while (done < text.size()) {
      const ssize_t n = pread(fd_.fd(), text.data() + done, text.size() - done,
                              static_cast<off_t>(size - text.size() + done));
      if (n <= 0) break;
      done += static_cast<size_t>(n);
    }
    text.resize(done);
    return text;
  }

  // A torn record at the end of the file is closed first.
  bool AppendRecord(std::string_view text) const {
    const std::string end = fmt::format("\n{}\n", kSeparator);
    std::string tail(end.size(), '\0');
    struct stat info{};
    if (fstat(fd_.fd(), &info) == 0 && info.st_size > 0 &&
        (pread(fd_.fd(), tail.data(), tail.size(),
               std::max<off_t>(0, info.st_size - static_cast<off_t>(tail.size()))) < 0 ||
         tail != end)) {
      if (!Append(end)) return false;
    }
    return Append(HistoryRecord(text));
  }

 private:
  bool Append(std::string_view bytes) const { return WriteAll(fd_.fd(), bytes); }

  FileDescriptor fd_;
};

size_t CountRecords(std::string_view file) {
  size_t n = 0;
  for (size_t at = 0; (at = file.find(kSeparator, at)) != std::string_view::npos;
       at += kSeparator.size()) {
    ++n;
  }
  return n;
}

std::string FileText(const std::vector<std::string>& entries) {
  std::string text;
  for (const std::string& entry : entries) text += HistoryRecord(entry);
  return text;
}

// Empty if the entry is not base64 of UTF-8 text.
std::string DecodeEntry(std::string base64) {
  while (base64.size() % 4 != 0) base64 += '=';
  std::optional<std::string> text = Base64Decode(base64);
  return text && IsValidUtf8(*text) ? std::move(*text) : std::string();
}

}  // namespace

bool MayBeRemembered(std::string_view text) {
  text = Trim(text);
  if (text.empty() || text.size() > kMaxEntryBytes) return false;
  if (text.contains('\0')) return false;
  const std::string lower = AsciiLower(text);
  for (const std::string_view word : kSecrets) {
    if (lower.contains(word)) return false;
  }
  const std::string_view first = std::string_view(lower).substr(0, lower.find_first_of(" \t\r\n;"));
  return !std::ranges::contains(kNotKept, first);
}

std::vector<std::string> ReadHistory(std::string_view file, size_t limit) {
  std::vector<std::string> entries;
  std::string base64;
  const auto take = [&] {
    std::string text = base64.size() > 2 * kMaxEntryBytes ? std::string() : DecodeEntry(base64);
    base64.clear();
    if (!MayBeRemembered(text) || (!entries.empty() && entries.back() == text)) return;
    entries.push_back(std::move(text));
  };
  while (!file.empty()) {
    const size_t end = file.find('\n');
    const std::string_view line = Trim(file.substr(0, end));
    file.remove_prefix(end == std::string_view::npos ? file.size() : end + 1);
    if (line == kSeparator) {
      take();
    } else {
      base64 += line;
    }
  }
  take();
  if (entries.size() > limit) {
    entries.erase(entries.begin(), entries.end() - static_cast<ptrdiff_t>(limit));
  }
  return entries;
}

std::string HistoryRecord(std::string_view text) {
  return fmt::format("{}\n{}\n", Base64Encode(text), kSeparator);
}

History::History(const std::string& path, size_t limit) : path_(FileBehind(path)), limit_(limit) {
  if (limit_ == 0 || !FileExists(path_)) return;
  const LockedFile file(path_);
  if (!file.is_open()) return;
  const std::string text = file.Read();
  entries_ = ReadHistory(text, limit_);
  records_ = CountRecords(text);
}

Status History::Add(std::string_view text) {
  text = Trim(text);
  if (limit_ == 0 || !MayBeRemembered(text)) return Status::Ok();
  if (!entries_.empty() && entries_.back() == text) return Status::Ok();
  entries_.emplace_back(text);
  if (entries_.size() > limit_) entries_.erase(entries_.begin());
  if (path_.empty()) return Status::Ok();
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), error);
  const LockedFile file(path_);
  if (!file.is_open()) return client::CannotWrite(path_);
  if (records_ + 1 > limit_ + kSlack) {
    // With what other shells have added.
    std::vector<std::string> all = ReadHistory(file.Read(), limit_);
    all.emplace_back(text);
    if (all.size() > limit_) all.erase(all.begin());
    records_ = all.size();
    return WriteFilePrivately(path_, FileText(all));
  }
  ++records_;
  return file.AppendRecord(text) ? Status::Ok() : client::CannotWrite(path_);
}

Status History::MoveToEnd(size_t index) {
  if (index >= entries_.size()) return Status::Ok();
  const std::string text = entries_[index];
  const auto move = [&text](std::vector<std::string>* entries) {
    entries->erase(std::remove(entries->begin(), entries->end(), text), entries->end());
    entries->push_back(text);
  };
  move(&entries_);
  if (path_.empty()) return Status::Ok();
  const LockedFile file(path_);
  if (!file.is_open()) return client::CannotWrite(path_);
  std::vector<std::string> all = ReadHistory(file.Read(), limit_);
  move(&all);
  if (all.size() > limit_) all.erase(all.begin());
  records_ = all.size();
  return WriteFilePrivately(path_, FileText(all));
}

}  // namespace kalamdb::cli

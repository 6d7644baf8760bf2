#include "storage/log_ledger.h"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <filesystem>

#include "librocksdb/numbered_files.h"
#include "storage/log_padding.h"
#include "storage/log_scan.h"

namespace kalamdb::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::string_view kLedgerTitle = "kalamdb-logs";
constexpr char kLedgerName[] = "/WAL_LEDGER";
constexpr std::string_view kLogExtension = ".log";
constexpr size_t kMaxLedgerBytes = 64 << 10;

Status ReadError(const std::string& path, const IOStatus& s) {
  return StorageError(fmt::format("read '{}': {}", path, s.ToString()));
}

// Stands in for a log that could not be created.
class NoFile final : public rocksdb::FSWritableFile {
 public:
  IOStatus Append(const rocksdb::Slice&, const IOOptions&, IODebugContext*) override { return {}; }
  IOStatus Append(const rocksdb::Slice&, const IOOptions&, const rocksdb::DataVerificationInfo&,
                  IODebugContext*) override {
    return {};
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return {}; }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return {}; }
  IOStatus Sync(const IOOptions&, IODebugContext*) override { return {}; }
};

}  // namespace

struct LogLedger::Log {
  std::atomic<uint64_t> written{0};
  std::atomic<uint64_t> synced{0};
  std::atomic<size_t> longest_append{0};
  // A write or a sync failed. Nothing can follow: what is there may end within a record, and Linux
  // forgets the pages of a failed sync, so that a later one that succeeds says nothing about them.
  std::atomic<bool> failed{false};
  // There is a newer log.
  std::atomic<bool> ended{false};
};

// Reports an error as "busy", and only to the write that met it, so RocksDB fails just that write.
// The failed record is cut off, so that no restart finds any part of it.
// RocksDB syncs closed logs again before it writes a memtable to a file. That sync is not needed: a
// log without an error is synced already, and the rows of a failed log are in the memtables.
class LogLedger::LogFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  LogFile(std::unique_ptr<rocksdb::FSWritableFile> target, std::shared_ptr<Log> log,
          LogLedger* ledger, const std::string& path)
      : FSWritableFileOwnerWrapper(std::move(target)),
        log_(std::move(log)),
        ledger_(ledger),
        padding_(ledger->target(), path) {}
  ~LogFile() override { ledger_->Forget(this); }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* dbg) override {
    return Write(data, [&] { return target()->Append(data, options, dbg); });
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& info, IODebugContext* dbg) override {
    return Write(data, [&] { return target()->Append(data, options, info, dbg); });
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* dbg) override {
    return SyncBy([&] { return target()->Sync(options, dbg); });
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* dbg) override {
    return SyncBy([&] { return target()->Fsync(options, dbg); });
  }
  // Nothing is kept back here.
  IOStatus Flush(const IOOptions& /*options*/, IODebugContext* /*dbg*/) override { return {}; }

  [[nodiscard]] Log& log() const { return *log_; }
  // Before the next log begins: the error itself when that fails.
  IOStatus SyncEnd(IODebugContext* dbg) {
    if (!log_->failed && log_->synced == log_->written) return {};
    IOStatus s = target()->Sync({}, dbg);
    if (log_->failed) return {};  // the sync only tries to keep the truncation
    log_->failed = !s.ok();
    if (s.ok()) log_->synced = log_->written.load();
    return s;
  }
  // Nothing is written any more; what the write under way has appended is cut off.
  void GiveUp() {
    if (log_->failed.exchange(true) || log_->ended || last_write_ != ledger_->writes_) return;
    log_->synced = std::min(log_->synced.load(), last_record_);
    if (target()->Truncate(last_record_, {}, nullptr).ok()) log_->written = last_record_;
  }

 private:
  template <typename Append>
  IOStatus Write(const rocksdb::Slice& data, const Append& append) {
    // The rest of a record that failed, which RocksDB still holds.
    if (log_->failed) return Answer();
    if (const uint64_t write = ledger_->writes_; write != last_write_) {
      last_write_ = write;
      last_record_ = log_->written;
    }
    const IOStatus s = append();
    if (!s.ok()) return Fail(s);
    log_->written += data.size();
    if (data.size() > log_->longest_append) log_->longest_append = data.size();
    padding_.Extend(log_->written);
    return s;
  }
  template <typename Sync>
  IOStatus SyncBy(const Sync& sync) {
    const uint64_t written = log_->written;
    if (log_->failed) return Answer();
    if (log_->ended && log_->synced == written) return {};
    const IOStatus s = sync();
    if (!s.ok()) return Fail(s);
    padding_.NoteSync(written - log_->synced.exchange(written));
    return s;
  }
  IOStatus Fail(const IOStatus& error) {
    GiveUp();
    ledger_->health_->Fail(error.ToString());
    return Answer();
  }
  [[nodiscard]] IOStatus Answer() const {
    return log_->ended ? IOStatus() : IOStatus::Busy("the write-ahead log failed");
  }

  const std::shared_ptr<Log> log_;
  LogLedger* const ledger_;
  LogPadding padding_;
  uint64_t last_write_ = 0;   // LogLedger::writes_ when something was last appended
  uint64_t last_record_ = 0;  // where what that write appended begins
};

std::string LogLedger::PathOf(uint64_t number) const {
  return fmt::format("{}/{:06}{}", directory_, number, kLogExtension);
}

IOStatus LogLedger::NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    IODebugContext* dbg) {
  const uint64_t number = FileNumber(path, directory_, kLogExtension);
  if (number == 0) return target()->NewWritableFile(path, options, result, dbg);
  std::lock_guard lock(mutex_);
  std::unique_ptr<rocksdb::FSWritableFile> file;
  const auto log = std::make_shared<Log>();
  // After a log has failed, no new log accepts writes until the recovery.
  log->failed = newest_ != nullptr && newest_->log().failed && !recovering_;
  if (!log->failed) {
    // If the end of the previous log were lost, a restart would not read this log.
    IOStatus s = newest_ == nullptr ? IOStatus() : newest_->SyncEnd(dbg);
    if (s.ok()) s = CreateLog(number, options, log, &file, dbg);
    if (!s.ok()) {
      if (newest_ == nullptr) return s;  // the store does not open
      log->failed = true;
      health_->Fail(s.ToString());
    }
  }
  // RocksDB cannot recover from a log that cannot be created, so it gets a dummy that stores
  // nothing.
  if (log->failed) file = std::make_unique<NoFile>();
  if (newest_ != nullptr) newest_->log().ended = true;
  auto created = std::make_unique<LogFile>(std::move(file), log, this, path);
  newest_ = created.get();
  *result = std::move(created);
  return {};
}

IOStatus LogLedger::CreateLog(uint64_t number, const rocksdb::FileOptions& options,
                              const std::shared_ptr<Log>& log,
                              std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* dbg) {
  IOStatus s = target()->NewWritableFile(PathOf(number), options, file, dbg);
  if (!s.ok()) return s;
  logs_[number] = log;
  // The log must be durable before the ledger requires it.
  s = SyncDirectory();
  if (s.ok()) s = WriteLedger();
  if (!s.ok()) logs_.erase(number);
  return s;
}

std::map<std::string, uint64_t> LogLedger::Logs() {
  std::lock_guard lock(mutex_);
  std::map<std::string, uint64_t> logs;
  for (const auto& [number, log] : logs_)
    logs[PathOf(number).substr(directory_.size())] = log->written;
  return logs;
}

size_t LogLedger::buffer_bytes() {
  std::lock_guard lock(mutex_);
  return newest_ == nullptr ? 0 : newest_->log().longest_append.load();
}

bool LogLedger::NewestFailed() {
  std::lock_guard lock(mutex_);
  return newest_ != nullptr && newest_->log().failed;
}

void LogLedger::GiveUpWrite() {
  std::lock_guard lock(mutex_);
  if (newest_ != nullptr) newest_->GiveUp();
}

IOStatus LogLedger::DeleteFile(const std::string& path, const IOOptions& options,
                               IODebugContext* dbg) {
  if (const uint64_t number = FileNumber(path, directory_, kLogExtension); number != 0) {
    std::lock_guard lock(mutex_);
    if (auto log = logs_.extract(number); !log.empty()) {
      IOStatus s = WriteLedger();
      if (s.ok()) s = SyncDirectory();
      // A full disk must not keep the log that would make room.
      if (!s.ok()) {
        s = target()->DeleteFile(directory_ + kLedgerName, options, dbg);
        if (!s.ok() && !s.IsPathNotFound() && !s.IsNotFound()) {
          logs_.insert(std::move(log));
          return s;
        }
      }
    }
  }
  return target()->DeleteFile(path, options, dbg);
}

void LogLedger::Forget(const LogFile* file) {
  std::lock_guard lock(mutex_);
  if (newest_ == file) newest_ = nullptr;
}

void LogLedger::Close() {
  std::lock_guard lock(mutex_);
  if (logs_.empty()) return;
  // If this fails, the old ledger remains, and it is still correct.
  WriteLedger().PermitUncheckedError();
}

IOStatus LogLedger::WriteLedger() {
  std::string text = fmt::format("{}\n", kLedgerTitle);
  for (const auto& [number, log] : logs_) {
    fmt::format_to(std::back_inserter(text), "{} {}\n", number, log->synced.load());
  }
  const std::string path = directory_ + kLedgerName;
  const std::string aside = path + ".tmp";
  std::unique_ptr<rocksdb::FSWritableFile> file;
  IOStatus s = target()->NewWritableFile(aside, {}, &file, nullptr);
  if (!s.ok()) return s;
  s = file->Append(text, {}, nullptr);
  if (s.ok()) s = file->Sync({}, nullptr);
  const IOStatus closed = file->Close({}, nullptr);
  if (s.ok()) s = closed;
  if (s.ok()) s = target()->RenameFile(aside, path, {}, nullptr);
  return s;
}

IOStatus LogLedger::SyncDirectory() {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  const IOStatus s = target()->NewDirectory(directory_, {}, &directory, nullptr);
  return s.ok() ? directory->Fsync({}, nullptr) : s;
}

Result<std::map<uint64_t, uint64_t>> LogLedger::ReadLedger() {
  std::map<uint64_t, uint64_t> logs;
  const std::string path = directory_ + kLedgerName;
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  IOStatus s = target()->NewSequentialFile(path, {}, &file, nullptr);
  if (s.IsPathNotFound() || s.IsNotFound()) return logs;
  if (!s.ok()) return ReadError(path, s);
  std::string text(kMaxLedgerBytes, '\0');
  rocksdb::Slice read;
  s = file->Read(text.size(), {}, &read, text.data(), nullptr);
  if (!s.ok()) return ReadError(path, s);
  std::string_view rest(read.data(), read.size());
  const Status damaged = Corruption(fmt::format("'{}' is damaged", path));
  if (rest.empty()) return damaged;
  for (bool title = true; !rest.empty(); title = false) {
    const size_t end = rest.find('\n');
    if (end == std::string_view::npos) return damaged;
    const std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end + 1);
    if (title) {
      if (line != kLedgerTitle) return damaged;
      continue;
    }
    uint64_t number = 0, synced = 0;
    const char* const last = line.data() + line.size();
    const auto first = std::from_chars(line.data(), last, number);
    if (first.ec != std::errc() || first.ptr == last || *first.ptr != ' ') return damaged;
    const auto second = std::from_chars(first.ptr + 1, last, synced);
    if (second.ec != std::errc() || second.ptr != last) return damaged;
    logs[number] = synced;
  }
  return logs;
}

Result<std::optional<LogScan>> ScanLogFile(rocksdb::FileSystem* files, const std::string& path) {
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  const IOStatus opened = files->NewSequentialFile(path, {}, &file, nullptr);
  if (opened.IsPathNotFound() || opened.IsNotFound()) return std::optional<LogScan>();
  if (!opened.ok()) return ReadError(path, opened);
  const auto next_block = [&](std::string* block) -> Status {
    block->resize(kLogBlockBytes);
    size_t filled = 0;
    while (filled < kLogBlockBytes) {
      rocksdb::Slice read;
      const IOStatus s =
          file->Read(kLogBlockBytes - filled, {}, &read, block->data() + filled, nullptr);
      if (!s.ok()) return ReadError(path, s);
      if (read.empty()) break;
      if (read.data() != block->data() + filled) {
        std::memmove(block->data() + filled, read.data(), read.size());
      }
      filled += read.size();
    }
    block->resize(filled);
    return {};
  };
  KDB_ASSIGN_OR_RETURN(const LogScan scan, ScanLog(next_block));
  return std::optional(scan);
}

Result<LogScan> LogLedger::CheckLog(uint64_t number, uint64_t synced) {
  const std::string path = PathOf(number);
  KDB_ASSIGN_OR_RETURN(const std::optional<LogScan> found, ScanLogFile(target(), path));
  if (!found) {
    return Corruption(fmt::format(
        "the write-ahead log '{}' is missing, and may have held writes that were answered", path));
  }
  const LogScan& scan = *found;
  if (scan.intact >= synced && !scan.continues) return scan;
  if (scan.size < synced) {
    return Corruption(fmt::format(
        "the write-ahead log '{}' is cut: {} bytes are there, {} or more were written and answered",
        path, scan.size, synced));
  }
  return Corruption(fmt::format(
      "the write-ahead log '{}' is damaged at byte {}: it and the {} bytes of writes behind it "
      "cannot be trusted",
      path, scan.intact, std::max({scan.used, synced, scan.intact}) - scan.intact));
}

Status LogLedger::CheckAndTrim(Logger* logger) {
  KDB_ASSIGN_OR_RETURN(auto logs, ReadLedger());
  std::vector<std::string> names;
  const IOStatus s = target()->GetChildren(directory_, {}, &names, nullptr);
  if (!s.ok()) return ReadError(directory_, s);
  std::lock_guard lock(mutex_);
  for (const std::string& name : names) {
    const uint64_t number = FileNumber(name, directory_, kLogExtension);
    if (number == 0) continue;
    // A log that the ledger does not name is older than the ledger, or was never used.
    auto log = std::make_shared<Log>();
    log->synced = logs.emplace(number, 0).first->second;
    logs_[number] = std::move(log);
  }
  std::map<std::string, uint64_t> ends;
  for (const auto& [number, synced] : logs) {
    KDB_ASSIGN_OR_RETURN(const LogScan scan, CheckLog(number, synced));
    logs_.at(number)->written = scan.intact;
    const bool torn = scan.used > scan.intact;
    if (torn && logger != nullptr) {
      logger->Warn("storage",
                   "the write-ahead log '{}' ends with {} bytes of an incomplete write, as after a "
                   "crash; they are dropped",
                   PathOf(number), scan.used - scan.intact);
    }
    // Keep a torn end if another log follows. RocksDB has to see it, and continues only if no write
    // is missing.
    if (torn && number != logs.rbegin()->first) continue;
    if (scan.intact < scan.size) ends[PathOf(number)] = scan.intact;
  }
  // RocksDB passes over zeros, and would apply a record behind one that was lost.
  for (const auto& [path, end] : ends) {
    std::error_code error;
    std::filesystem::resize_file(path, end, error);
    if (error) return StorageError(fmt::format("cut '{}': {}", path, error.message()));
  }
  return {};
}

}  // namespace kalamdb::storage

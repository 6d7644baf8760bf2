#include "cluster/store_copy.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <charconv>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/descriptors.h"
#include "base/durable_file.h"
#include "base/local_files.h"
#include "base/secret_file.h"
#include "base/whole_number.h"
#include "client/http_client.h"
#include "cluster/copy_repair.h"
#include "cluster/file_entry.h"
#include "cluster/node.h"
#include "cluster/peer_link.h"
#include "cluster/question.h"
#include "http/percent.h"
#include "storage/data_directory.h"

namespace kalamdb::cluster {
namespace {

namespace fs = std::filesystem;
namespace part = storage::part;
using std::chrono::milliseconds;

constexpr int kRetryMillis = 300;
// After a damaged copy. The next one is probably damaged too, and costs the leader as much.
constexpr int kDamageRetryMillis = 10'000;
constexpr std::chrono::seconds kHoldLogPeriod(10);
// The first sweep leaves the disk to a change of the leader.
constexpr int64_t kFirstSweepMillis = 1000, kSweepMillis = 30'000;
// In the place of a copy's number: the files of the storage `local` as they are now.
constexpr std::string_view kCurrentFiles = "current/storage/";

// The files below a directory of the data are replaced, never changed, so links to them are copies.
constexpr CopyRules kLinks = {.never_changes = [](const fs::path&) { return true; },
                              .skips_deleted = true};

// Afterwards `from` is gone. A call that was interrupted can be repeated.
Status ReplacePart(const fs::path& from, const fs::path& to) {
  std::error_code error;
  const fs::file_status target = fs::symlink_status(to, error);
  if (!fs::status_known(target)) return FileError("look for", to, error);
  const bool is_directory = fs::is_directory(from, error);
  if (error) return FileError("look for", from, error);
  if (!fs::is_symlink(target) || !is_directory) {
    fs::remove_all(to, error);
    fs::rename(from, to, error);
    if (!error) return {};
    if (!is_directory) return FileError("move", from, error);
  }
  // The directory is another disk, or a link to one. It stays, and its contents are replaced.
  for (fs::directory_iterator entry(to, error); !error && entry != fs::directory_iterator();) {
    if (!IsLostAndFound(entry->path())) fs::remove_all(entry->path(), error);
    if (!error) entry.increment(error);
  }
  if (error) return FileError("empty", to, error);
  KDB_RETURN_IF_ERROR(CopyTree(from, to, kLinks));
  KDB_RETURN_IF_ERROR(SyncFileSystem(to));
  fs::rename(from, from.string() + ".moved", error);
  return error ? FileError("move", from, error) : Status();
}

// Hard links do not reach across file systems, so a part on another one is really copied. That may
// take half of the free space at most: a leader whose disk is full leaves the cluster.
Status CheckRoomForCopy(const storage::DataDirectory& data, const fs::path& to) {
  struct stat target{};
  if (stat(to.c_str(), &target) != 0) return ErrnoError("read", to);
  uint64_t needed = 0;
  for (const storage::DataPart& one : part::AllWith(&storage::DataPart::copied)) {
    struct stat about{};
    const std::string path = data.Path(one);
    if (stat(path.c_str(), &about) != 0 || about.st_dev == target.st_dev || !S_ISDIR(about.st_mode))
      continue;
    KDB_RETURN_IF_ERROR(ForEachFileBelow(path, [&](const fs::path& file) {
      if (stat(file.c_str(), &about) == 0) needed += static_cast<uint64_t>(about.st_size);
      return Status();
    }));
  }
  std::error_code error;
  const uint64_t free = fs::space(to, error).available;
  if (error || needed <= free / 2) return {};
  return StorageError(
      fmt::format("a copy for another node needs {} MiB in {}, and may take half of the {} MiB "
                  "that are free there",
                  needed >> 20, data.Path(part::kTemporary), free >> 20));
}

FileDescriptor CreateEmpty(const std::string& path) {
  return FileDescriptor(open(path.c_str(), O_CREAT | O_WRONLY | O_TRUNC | O_CLOEXEC, 0600));
}

client::Timeouts CopyTimeouts() {
  client::Timeouts t;
  t.connect = milliseconds(1000);
  // The leader may have to write much of its memory to files first.
  t.request = t.receive = milliseconds(120'000);
  return t;
}

std::string PathFor(const ReplicaState& asker, std::string_view path) {
  return asker.term == 0 ? std::string(path) : WithHistory(path, asker.history);
}

// Older servers know only the first form.
std::string NameParameter(const std::string& name) {
  if (std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != '#'; }))
    return "name=" + name;
  std::string out = "file=";
  AppendPercentEncoded(name, true, &out);
  return out;
}

// One attempt to get everything from one node.
class Fetch {
 public:
  Fetch(const NodeOptions& options, const ReplicaState& before, std::string directory,
        int interrupt_fd, Logger* log)
      : options_(options),
        before_(before),
        directory_(std::move(directory)),
        interrupt_fd_(interrupt_fd),
        log_(log) {}

  Status FromLeader() {
    KDB_ASSIGN_OR_RETURN(const std::string address, FindLeader(options_, before_, interrupt_fd_));
    KDB_ASSIGN_OR_RETURN(const client::Endpoint leader, client::ParseServerUrl(address));
    client::HttpClient http(leader, CopyTimeouts());
    http.SetInterrupt(interrupt_fd_);
    KDB_RETURN_IF_ERROR(Ask(&http, "POST", PathFor(before_, kJoinPath),
                            fmt::format("{} {}", options_.id, options_.address))
                            .status());
    return FetchAll(&http, kCopyPath);
  }

  Status FromPeer(const Peer& peer) {
    KDB_ASSIGN_OR_RETURN(const client::Endpoint endpoint, client::ParseServerUrl(peer.address));
    client::HttpClient http(endpoint, CopyTimeouts());
    http.SetInterrupt(interrupt_fd_);
    return FetchAll(&http, fmt::format("{}?behind={}", kCopyPath, before_.last));
  }

 private:
  Status FetchAll(client::HttpClient* http, std::string_view begin_path) {
    std::error_code made;
    fs::remove_all(directory_, made);
    fs::create_directories(directory_, made);
    if (made) return FileError("make", directory_, made);
    KDB_ASSIGN_OR_RETURN(const std::string files,
                         Ask(http, "POST", PathFor(before_, begin_path), {}));
    std::string copy;
    const Status fetched = FetchListed(http, files, &copy);
    // The copy keeps files of the leader alive, and others wait for its place. If this request is
    // lost, the copy expires.
    client::HttpClient asker(http->endpoint(), QuestionTimeouts());
    asker.SetInterrupt(interrupt_fd_);
    if (!copy.empty()) (void)Ask(fetched.ok() ? http : &asker, "POST", kCopyPath, copy).ok();
    KDB_RETURN_IF_ERROR(fetched);
    const std::jthread holder(
        [&](const std::stop_token& done) { HoldLogUntil(done, &asker, copy); });
    return CheckAndRepair();
  }

  // `files`: as CopySource::Begin returns them. `copy` gets the number of the copy.
  Status FetchListed(client::HttpClient* http, std::string_view files, std::string* copy) {
    for (std::string_view rest = files; !rest.empty();) {
      const size_t end = rest.find('\n');
      const std::string_view line = rest.substr(0, end);
      rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
      uint64_t size = 0;
      const auto [p, error] = std::from_chars(line.data(), line.data() + line.size(), size);
      const auto blank = static_cast<size_t>(p - line.data());
      if (error != std::errc() || blank + 1 >= line.size() || !IsInside(line.substr(blank + 1))) {
        return {ErrorCode::kUnavailable, "the leader's list of files is damaged"};
      }
      const std::string name(line.substr(blank + 1));
      *copy = name.substr(0, name.find('/'));
      KDB_RETURN_IF_ERROR(
          FetchFile(http, name, size, fs::path(directory_) / name.substr(name.find('/') + 1)));
    }
    return {};
  }

  // The other node keeps its log for this one only while it is asked for files of the copy, and
  // the check of a large copy takes longer than that lasts.
  void HoldLogUntil(const std::stop_token& done, client::HttpClient* http,
                    const std::string& copy) try {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any pause;
    while (!pause.wait_for(lock, done, kHoldLogPeriod, [&] { return done.stop_requested(); }))
      (void)Ask(http, "GET", fmt::format("{}?from=0&name={}/FORMAT", kCopyPath, copy), {}).ok();
  } catch (const std::exception&) {
    // At worst this node copies again.
  }

  // A file that the copy lacks is taken from this node's old data, or else from any other node.
  Status CheckAndRepair() {
    std::vector<FileSource> sources;
    sources.emplace_back([this](const std::string& path, uint64_t, const std::string& to) {
      // No link, because the next source would write into the old file.
      const Status copied = CopyTree(options_.data.Path(part::kLocalStorage, path), to, {});
      return copied.ok() ? copied : NotFound(copied.message());
    });
    std::deque<client::HttpClient> peers;
    for (const Peer& peer : options_.peers) {
      KDB_ASSIGN_OR_RETURN(const client::Endpoint endpoint, client::ParseServerUrl(peer.address));
      client::HttpClient* const http = &peers.emplace_back(endpoint, QuestionTimeouts());
      http->SetInterrupt(interrupt_fd_);
      sources.emplace_back([this, http, last = Status()](const std::string& path, uint64_t size,
                                                         const std::string& to) mutable {
        // A node that hangs would cost a timeout for each file.
        if (last.code() != ErrorCode::kTimeout)
          last = FetchFile(http, std::string(kCurrentFiles) + path, size, to);
        return last;
      });
    }
    return CheckAndRepairCopy(storage::DataDirectory(directory_), sources, log_);
  }

  Result<std::string> Ask(client::HttpClient* http, const char* method, std::string path,
                          std::string body) {
    return AskNode(options_, http, method, std::move(path), std::move(body));
  }

  Status FetchFile(client::HttpClient* http, const std::string& name, uint64_t size,
                   const fs::path& path) {
    std::error_code error;
    fs::create_directories(path.parent_path(), error);
    const FileDescriptor file = CreateEmpty(path);
    if (!file.open()) return ErrnoError("write", path);
    const auto sync = [&] { return fsync(file.fd()) == 0 ? Status() : ErrnoError("sync", path); };
    for (uint64_t from = 0; from < size;) {
      KDB_ASSIGN_OR_RETURN(
          const std::string piece,
          Ask(http, "GET", fmt::format("{}?from={}&{}", kCopyPath, from, NameParameter(name)), {}));
      if (piece.empty()) return {ErrorCode::kUnavailable, "a copied file has become shorter"};
      if (!WriteAll(file.fd(), piece)) return ErrnoError("write", path);
      from += piece.size();
      // One sync for a whole file would hold up every other sync on this disk.
      if (from < size) KDB_RETURN_IF_ERROR(sync());
    }
    KDB_RETURN_IF_ERROR(sync());
    return SyncPath(path.parent_path());
  }

  const NodeOptions& options_;
  const ReplicaState& before_;
  const std::string directory_;
  const int interrupt_fd_;
  Logger* const log_;
};

}  // namespace

Result<std::string> FindLeader(const NodeOptions& options, const ReplicaState& before,
                               int interrupt_fd) {
  if (options.peers.empty())
    return Status(ErrorCode::kUnavailable, "the configuration names no other node");
  // It has the reason of each peer. Nodes that wait too refuse connections, and that alone would hide
  // the real one.
  Status failed;
  for (const Peer& peer : options.peers) {
    KDB_ASSIGN_OR_RETURN(const client::Endpoint endpoint, client::ParseServerUrl(peer.address));
    client::HttpClient http(endpoint, QuestionTimeouts());
    http.SetInterrupt(interrupt_fd);
    Result<std::string> leader = AskNode(options, &http, "GET", PathFor(before, kLeaderPath), {});
    if (leader.ok() || leader.code() == ErrorCode::kInvalidOperation) return leader;
    failed = failed.ok() ? leader.status()
                         : leader.status().Prefixed(fmt::format("{}; ", failed.message()));
  }
  return failed;
}

CopySource::CopySource(CopySourceDeps deps)
    : deps_(std::move(deps)),
      kept_(deps_.data.Path(part::kTemporary, kKeptCopiesDirectory), deps_.clock, &stop_) {
  stop_.WatchServer(deps_.stopping);
}

void CopySource::Start() {
  const Result<bool> left = FileExists(kept_.directory());
  if (!left.ok() || *left) SweepAfter(kFirstSweepMillis);
}

void CopySource::SweepAfter(int64_t millis) {
  if (sweep_scheduled_.exchange(true)) return;
  deps_.call_after(millis, [this] {
    sweep_scheduled_ = false;
    if (!deps_.run_on_worker([this] { Sweep(); })) SweepAfter(kSweepMillis);
  });
}

void CopySource::Sweep() {
  const Result<bool> gone = kept_.RemoveAbandoned();
  if (*deps_.stopping || (gone.ok() && *gone)) return;
  if (!gone.ok()) {
    deps_.log->Repeated(LogLevel::kWarn, "cluster", "a copy for another node stays on the disk: {}",
                        gone.status().message());
  }
  SweepAfter(kSweepMillis);
}

Result<std::string> CopySource::Begin(std::optional<uint64_t> behind) {
  Gate& gate = deps_.node->gate();
  // The base only rises, so the copy's will be beyond `behind` too.
  const bool ahead = behind && gate.status().base > *behind;
  if (!ahead && !gate.HoldsLeaderLease()) return NotLeader();
  std::string files;
  const Status made = kept_.Add([&](const fs::path& directory) -> Status {
    KDB_RETURN_IF_ERROR(MakeCopy(storage::DataDirectory(directory)));
    KDB_RETURN_IF_ERROR(ForEachFileBelow(directory, [&](const fs::path& path) -> Status {
      std::error_code error;
      const uint64_t size = fs::file_size(path, error);
      if (error) return FileError("read", path, error);
      fmt::format_to(std::back_inserter(files), "{} {}\n", size,
                     path.lexically_relative(kept_.directory()).string());
      return stop_.Check();
    }));
    if (!ahead && !gate.HoldsLeaderLease()) return NotLeader();
    // Until its log names a second node, the first one draws a new history at each start.
    if (!ahead && gate.status().members.size() == 1) {
      return {ErrorCode::kUnavailable, "the leader has not stored the new member yet"};
    }
    return {};
  });
  SweepAfter(kSweepMillis);
  KDB_RETURN_IF_ERROR(made);
  return files;
}

Status CopySource::MakeCopy(const storage::DataDirectory& copy) {
  KDB_RETURN_IF_ERROR(CheckStorageIsMounted(deps_.data));
  KDB_RETURN_IF_ERROR(CheckRoomForCopy(deps_.data, copy.root()));
  // OWNER is copied too, so that all nodes claim storages with one id (cold::Storages::Claim).
  KDB_RETURN_IF_ERROR(ReadOrCreateSecret(deps_.data.Path(part::kOwner)).status());
  // In this order: the log goes back to something that the store has.
  deps_.node->HoldLog();
  // No file that the checkpoint names is deleted while this snapshot is read.
  const storage::SnapshotPtr reader = deps_.store->GetSnapshot();
  KDB_RETURN_IF_ERROR(deps_.node->CheckpointLog(copy.Path(part::kLog)));
  KDB_RETURN_IF_ERROR(deps_.store->Checkpoint(copy.Path(part::kStore), {}, &stop_));
  std::error_code error;
  CopyRules links = kLinks;
  links.stop = &stop_;
  for (const storage::DataPart& one : part::AllWith(&storage::DataPart::copied)) {
    KDB_ASSIGN_OR_RETURN(const bool has_part, FileExists(deps_.data.Path(one)));
    if (!has_part || fs::exists(copy.Path(one), error)) continue;
    KDB_RETURN_IF_ERROR(CopyTree(deps_.data.Path(one), copy.Path(one), links));
  }
  return {};
}

Result<bool> CopySource::RemoveAll() {
  return kept_.RemoveAllUnless([this] { return deps_.node->HoldsLog(); });
}

size_t CopySource::AwaitPiece(uint64_t left) {
  const uint64_t rate = deps_.node->CatchUpRate();
  std::unique_lock lock(pace_mutex_);
  pace_.SetRate(rate);
  const size_t bytes = std::min<uint64_t>(left, pace_.piece_bytes());
  const auto pause = pace_.Spend(bytes, std::chrono::steady_clock::now());
  lock.unlock();
  std::this_thread::sleep_for(pause);
  return bytes;
}

Result<std::string> CopySource::Read(std::string_view name, uint64_t from) {
  if (!IsInside(name)) return NotFound("no such file");
  const bool current = name.starts_with(kCurrentFiles);
  if (!current) {
    // Also for a copy that has ended: its node goes on asking while it checks it (HoldLogUntil).
    deps_.node->HoldLog();
    const std::optional<uint64_t> number = ParseWhole<uint64_t>(name.substr(0, name.find('/')));
    if (!number || !kept_.Touch(*number)) return NotFound("no such file");
  }
  const std::string path =
      current ? deps_.data.Path(part::kLocalStorage, name.substr(kCurrentFiles.size()))
              : (kept_.directory() / name).string();
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.open()) return NotFound("no such file");
  const auto size = static_cast<uint64_t>(std::max<off_t>(0, lseek(file.fd(), 0, SEEK_END)));
  std::string piece(AwaitPiece(size - std::min(size, from)), '\0');
  const ssize_t n = pread(file.fd(), piece.data(), piece.size(), static_cast<off_t>(from));
  if (n < 0) return StorageError(fmt::format("read '{}': {}", path, std::strerror(errno)));
  piece.resize(static_cast<size_t>(n));
  return piece;
}

Status FetchCopy(const NodeOptions& options, const ReplicaState& before, int interrupt_fd,
                 Logger* log) {
  const storage::DataDirectory copy(options.data.Path(part::kStagedCopy));
  std::string said;
  for (;;) {
    Fetch fetch(options, before, copy.root(), interrupt_fd, log);
    Status fetched = fetch.FromLeader();
    // Without this member there may be no majority, and so no leader. A node without a log does not
    // know which entries it has acknowledged.
    for (const Peer& peer : options.peers) {
      if (fetched.ok() || fetched.code() == ErrorCode::kStorage || before.term == 0) break;
      const Status copied = fetch.FromPeer(peer);
      if (copied.ok() || copied.code() == ErrorCode::kStorage ||
          copied.code() == ErrorCode::kCorruption)
        fetched = copied;
    }
    if (fetched.ok()) break;
    if (fetched.code() == ErrorCode::kStorage) return fetched;
    if (const std::string now(fetched.message()); now != said) {
      log->Warn("cluster", "waits for a leader to copy the data from: {}{}", now,
                before.term == 0 ? ". Only if the cluster is new, start one node once with "
                                   "--first-node; the others keep their ports closed until then. "
                                   "If most voters have lost their data, see docs/cluster.md"
                                 : "");
      said = now;
    }
    pollfd interrupt = {interrupt_fd, POLLIN, 0};
    if (poll(&interrupt, 1,
             fetched.code() == ErrorCode::kCorruption ? kDamageRetryMillis : kRetryMillis) > 0) {
      return InvalidOperation("it was stopped before it had joined the cluster");
    }
  }
  {
    KDB_ASSIGN_OR_RETURN(const auto copied, StoredLog::Open(copy.Path(part::kLog), log));
    const ReplicaState& state = copied->state();
    // This node's vote in this term must stay valid. The other node had its own vote.
    if (before.term > state.term || (before.term == state.term && before.vote != 0)) {
      KDB_RETURN_IF_ERROR(copied->SetVote(before.term, before.vote));
    }
  }
  // They take the place of this node's files also when the leader has none.
  for (const storage::DataPart& one : {part::kLocalStorage, part::kExports})
    KDB_RETURN_IF_ERROR(MakeDirectory(copy.Path(one)));
  const FileDescriptor complete = CreateEmpty(copy.CompleteMark());
  if (!complete.open() || fsync(complete.fd()) != 0) return StorageError("cannot finish the copy");
  log->Info("cluster", "has copied the data of another node");
  return SyncPath(copy.root());
}

Status AdoptCopy(const storage::DataDirectory& data) {
  const storage::DataDirectory copy(data.Path(part::kStagedCopy));
  std::error_code error;
  KDB_ASSIGN_OR_RETURN(const bool complete, FileExists(copy.CompleteMark()));
  if (complete) {
    // It may have files of accounts that were erased meanwhile.
    fs::remove_all(data.Path(part::kCache), error);
    for (const storage::DataPart& one : part::AllWith(&storage::DataPart::copied)) {
      KDB_ASSIGN_OR_RETURN(const bool left, FileExists(copy.Path(one)));
      if (!left) continue;  // an earlier start has moved it
      KDB_RETURN_IF_ERROR(ReplacePart(copy.Path(one), data.Path(one)));
    }
    KDB_RETURN_IF_ERROR(SyncPath(data.root()));
  }
  fs::remove_all(copy.root(), error);
  return {};
}

}  // namespace kalamdb::cluster

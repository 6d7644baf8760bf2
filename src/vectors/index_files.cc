#include "vectors/index_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "base/local_files.h"
#include "vectors/index_file_writer.h"

namespace kalamdb::vectors {
namespace {

namespace fs = std::filesystem;

// A new file is built once this many entries are newer than the last file.
constexpr size_t kEntriesOfNewFile = 1024;
// A new file absorbs the previous one, unless that one is more than this many times as large.
constexpr size_t kGrowth = 4;
constexpr size_t kMostChains = 256;
constexpr size_t kMostBuilds = 64;
constexpr int64_t kPauseMicros = 60'000'000;
constexpr uint64_t kUnitsPerEntry = 256;

}  // namespace

IndexFiles::IndexFiles(IndexFilesDeps deps, bool lost_writes) : deps_(std::move(deps)) {
  std::error_code error;
  if (lost_writes) fs::remove_all(deps_.directory, error);
  has_directory_ = fs::exists(deps_.directory, error) || error;
  if (has_directory_) RequestSweep();
}

std::string IndexFiles::PathOf(std::string_view prefix, int64_t after) const {
  return fmt::format("{}/{:016x}-{}", deps_.directory, Fnv1a64(prefix), after);
}

IndexFilePtr IndexFiles::OpenIfReadable(const std::string& path) const {
  Result<IndexFilePtr> file = IndexFile::Open(path);
  if (file.ok()) return file.Take();
  deps_.log->Repeated(LogLevel::kWarn, "vectors", "{}; searches read the store meanwhile",
                      file.status().message());
  return nullptr;
}

IndexFiles::Chain IndexFiles::ReadChain(const IndexPart& part) const {
  Chain chain;
  for (int64_t after = 0; has_directory_; after = chain.back()->header().until) {
    IndexFilePtr file = OpenIfReadable(PathOf(part.prefix, after));
    if (file == nullptr || file->prefix() != part.prefix || file->header().after != after ||
        file->header().dimension != part.dimension ||
        file->header().metric != static_cast<uint64_t>(part.metric)) {
      break;
    }
    chain.push_back(std::move(file));
  }
  return chain;
}

IndexFiles::Chain IndexFiles::ChainOf(const IndexPart& part) {
  uint64_t changes = 0;
  {
    const std::lock_guard lock(mutex_);
    const auto known = chains_.find(part.prefix);
    if (known != chains_.end() &&
        known->second[0]->header().metric == static_cast<uint64_t>(part.metric)) {
      return known->second;
    }
    changes = file_changes_;
  }
  Chain chain = ReadChain(part);
  std::map<std::string, Chain, std::less<>> forgotten;  // unmapped outside of the lock
  const std::lock_guard lock(mutex_);
  if (chain.empty() || changes != file_changes_) return chain;
  if (chains_.size() == kMostChains) forgotten.swap(chains_);
  chains_[part.prefix] = chain;
  return chain;
}

Result<Candidates> IndexFiles::Search(const IndexPart& part, const storage::Snapshot& snapshot,
                                      const QueryVector& query, size_t most, bool thorough,
                                      WorkMeter* work) {
  const Chain chain = ChainOf(part);
  Shortlist nearest(most);
  Candidates candidates;
  bool all = true, whole_chain = true;
  int64_t after = 0;
  for (const IndexFilePtr& file : chain) {
    // A file newer than the snapshot lacks the entries deleted in between, so it cannot be used. A
    // moment that the store has not reached dates from before a power failure, which lost only
    // background writes.
    const uint64_t moment = file->header().moment;
    whole_chain = moment <= snapshot.moment().sequence || moment > deps_.store->LastWrite();
    if (!whole_chain) break;
    KDB_ASSIGN_OR_RETURN(const bool all_of_file, file->Search(query, thorough, work, &nearest));
    all = all && all_of_file;
    candidates.entries += file->header().count;
    after = file->header().until;
  }
  size_t entries = 0;
  KDB_RETURN_IF_ERROR(ForEachEntry(
      *deps_.store, snapshot, part, after, [&](int64_t seq, std::string_view code) -> Status {
        if (++entries == kEntriesOfNewFile && whole_chain) Request(part, /*whole=*/false);
        nearest.Offer(query.LowerBound(VectorCode(code.data()), /*certain=*/true), seq);
        return work->Spend(kUnitsPerEntry + code.size()) ? Status() : work->status();
      }));
  candidates.entries += entries;
  candidates.all = all && nearest.has_all();
  candidates.nearest = nearest.Take();
  std::ranges::sort(candidates.nearest, {}, &Shortlist::Item::key);
  return candidates;
}

void IndexFiles::OnCommit(const storage::WriteBatch& writes) {
  if (!has_directory_.load(std::memory_order_relaxed)) return;
  bool deletes_range = false;
  writes.ForEach([&](const storage::BatchedWrite& write) {
    deletes_range |=
        write.kind == storage::WriteKind::kDeleteRange && write.family == storage::Family::kSeqs;
  });
  if (deletes_range) RequestSweep();
}

Result<bool> IndexFiles::HasSwept(uint64_t write) {
  const std::lock_guard lock(mutex_);
  if (swept_until_ >= write || (!sweep_ && !sweeping_ && swept_.ok())) return true;
  const Status failed = sweep_ || sweeping_ ? Status() : swept_;
  sweep_ |= !failed.ok();
  Dispatch();
  return failed.ok() ? Result<bool>(false) : failed;
}

void IndexFiles::ReleaseMemory() {
  std::map<std::string, Chain, std::less<>> forgotten;
  const std::lock_guard lock(mutex_);
  forgotten.swap(chains_);
}

IndexFiles::Stats IndexFiles::stats() const {
  const std::lock_guard lock(mutex_);
  return {built_, builds_.size()};
}

void IndexFiles::Request(const IndexPart& part, bool whole) {
  const std::lock_guard lock(mutex_);
  const bool known =
      std::ranges::any_of(builds_, [&](const Build& b) { return b.part.prefix == part.prefix; });
  if (!known && builds_.size() < kMostBuilds &&
      deps_.clock->MonotonicMicros() >= pause_until_micros_) {
    builds_.push_back({part, whole});
  }
  Dispatch();
}

void IndexFiles::RequestSweep() {
  const std::lock_guard lock(mutex_);
  sweep_ = true;
  Dispatch();
}

void IndexFiles::Dispatch() {
  if (working_ || (!sweep_ && builds_.empty())) return;
  working_ = deps_.run_on_worker([this] { Work(); });
}

void IndexFiles::Work() {
  std::unique_lock lock(mutex_);
  const bool sweeps = sweeping_ = std::exchange(sweep_, false);
  const uint64_t last_write = deps_.store->LastWrite();
  Status status;
  try {
    const Build build = sweeps ? Build() : builds_.front();
    lock.unlock();
    status = sweeps ? Sweep() : Run(build);
  } catch (const std::bad_alloc&) {
    status = OutOfMemory();
  } catch (const std::exception& e) {
    status = InternalError(e.what());
  }
  if (!status.ok() && deps_.stop->Check().ok()) {
    deps_.log->Warn("vectors", "{}; searches read the store meanwhile", status.message());
  }
  if (!lock.owns_lock()) lock.lock();
  sweeping_ = false;
  if (sweeps) swept_ = status;
  if (sweeps && status.ok()) swept_until_ = last_write;
  if (!sweeps) builds_.pop_front();
  if (!sweeps && !status.ok()) {
    builds_.clear();
    pause_until_micros_ = deps_.clock->MonotonicMicros() + kPauseMicros;
  }
  working_ = false;
  Dispatch();
}

Status IndexFiles::Run(const Build& build) {
  const IndexPart& part = build.part;
  const Chain chain = ReadChain(part);
  WorkMeter work(deps_.stop);
  storage::SnapshotPtr snapshot = deps_.store->GetSnapshot();
  size_t kept = build.whole ? 0 : chain.size();
  const auto end_of_kept = [&] { return kept == 0 ? 0 : chain[kept - 1]->header().until; };
  if (kept > 0) {
    size_t entries = 0;
    KDB_RETURN_IF_ERROR(ForEachEntry(*deps_.store, *snapshot, part, end_of_kept(),
                                     [&](int64_t, std::string_view) -> Status {
                                       ++entries;
                                       return work.Spend(kUnitsPerEntry) ? Status() : work.status();
                                     }));
    if (entries < kEntriesOfNewFile) return {};  // an earlier build has done it
    while (kept > 0 && chain[kept - 1]->header().count <= kGrowth * entries) {
      entries += chain[--kept]->header().count;
    }
  }
  // The entries that the file was made from must survive a power failure.
  if (!deps_.commits_are_synced) KDB_RETURN_IF_ERROR(deps_.store->FlushMemtables());
  std::error_code error;
  fs::create_directory(deps_.directory, error);        // the writer tells of a failure
  if (!has_directory_.exchange(true)) RequestSweep();  // OnCommit has not looked until now
  // A chain of another metric, or one that begins with a damaged file, leaves its later files.
  if (chain.empty() && fs::exists(PathOf(part.prefix, 0), error)) RequestSweep();
  FileHeader header;
  header.after = end_of_kept();
  header.moment = snapshot->moment().sequence;
  header.dimension = part.dimension;
  header.metric = static_cast<uint64_t>(part.metric);
  IndexFileWriter writer(PathOf(part.prefix, header.after), header, part.prefix, &work);
  KDB_RETURN_IF_ERROR(
      ForEachEntry(*deps_.store, *snapshot, part, header.after,
                   [&](int64_t seq, std::string_view code) { return writer.Add(seq, code); }));
  snapshot.reset();
  if (writer.count() > 0) {
    KDB_RETURN_IF_ERROR(writer.Finish());
    ++kept;
  }
  for (size_t i = kept; i < chain.size(); ++i) {
    fs::remove(PathOf(part.prefix, chain[i]->header().after), error);
  }
  const std::lock_guard lock(mutex_);
  chains_.erase(part.prefix);
  ++built_;
  ++file_changes_;
  return {};
}

// Removes every file that is in no chain, and the chains of which the store has no entry. The first
// sweep also ends each chain before a damaged file.
Status IndexFiles::Sweep() {
  KDB_ASSIGN_OR_RETURN(const std::vector<fs::path> paths, ListFilesBelow(deps_.directory));
  std::set<std::string> needed;
  for (const std::string path : paths) {
    KDB_RETURN_IF_ERROR(deps_.stop->Check());
    if (!path.ends_with("-0")) continue;
    const IndexFilePtr first = OpenIfReadable(path);
    if (first == nullptr) continue;
    const IndexPart part{std::string(first->prefix()), first->header().dimension,
                         static_cast<VectorMetric>(first->header().metric)};
    storage::Iterator it = deps_.store->NewIterator(storage::Family::kSeqs, part.prefix,
                                                    storage::PrefixEnd(part.prefix), nullptr);
    it.SeekToFirst();
    KDB_RETURN_IF_ERROR(it.status());
    if (!it.Valid()) continue;
    const Chain chain = ReadChain(part);
    for (const IndexFilePtr& file : chain) {
      std::string link = PathOf(part.prefix, file->header().after);
      if (!bodies_checked_) {
        // An unreadable file counts as damaged: a search in its mapping would end the process.
        const Result<uint32_t> check = Crc32OfFile(link, sizeof(FileHeader), deps_.stop);
        KDB_RETURN_IF_ERROR(deps_.stop->Check());
        if (!check.ok() || *check != file->header().body_check) {
          deps_.log->Warn("vectors", "{} is damaged; a search will have it made again", link);
          break;
        }
      }
      needed.insert(std::move(link));
    }
  }
  bodies_checked_ = true;
  if (needed.size() == paths.size()) return {};
  Status removed;
  for (const fs::path& path : paths) {
    std::error_code error;
    if (!needed.contains(path)) fs::remove(path, error);
    if (error) removed = FileError("remove", path, error);
  }
  {
    const std::lock_guard lock(mutex_);
    ++file_changes_;
  }
  ReleaseMemory();
  return removed;
}

}  // namespace kalamdb::vectors

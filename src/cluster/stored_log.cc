#include "cluster/stored_log.h"

#include <pthread.h>

#include <algorithm>
#include <system_error>

#include "base/bytes.h"

namespace kalamdb::cluster {
namespace {

using storage::Family;

constexpr std::string_view kBoundKey = "b";
constexpr std::string_view kHistoryKey = "h";
constexpr std::string_view kStateKey = "s";
constexpr char kEntryPrefix = 'e';
constexpr std::string_view kBehindEntries = "f";
constexpr uint64_t kBytesPerMark = 16 << 20;

std::string EntryKey(uint64_t index) {
  std::string key(1, kEntryPrefix);
  AppendBigEndian64(&key, index);
  return key;
}

storage::KeyRange EntriesUpTo(uint64_t index) {
  return {Family::kMeta, EntryKey(0), EntryKey(index + 1)};
}

Status NoEntry(uint64_t index) {
  return NotFound(fmt::format("entry {} of the cluster's log", index));
}

Result<EntryView> DecodeEntry(uint64_t index, std::string_view value) {
  ByteReader in(value);
  EntryView entry;
  entry.term = in.Varint();
  entry.kind = static_cast<EntryKind>(in.Byte());
  if (!in.ok()) return Corruption(fmt::format("entry {} of the cluster's log is damaged", index));
  entry.data = in.rest();
  return entry;
}

}  // namespace

Result<std::unique_ptr<StoredLog>> StoredLog::Open(const std::string& directory, Logger* log,
                                                   void* env) {
  storage::StoreOptions options;
  options.log = log;
  options.env = env;
  options.holds_log = true;
  options.max_open_files = 64;
  options.max_background_jobs = 1;
  options.block_cache_bytes = 256 << 10;
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<storage::HotStore> store,
                       storage::HotStore::Open(directory, options));
  std::unique_ptr<StoredLog> out(new StoredLog(std::move(store)));
  KDB_RETURN_IF_ERROR(out->ReadState());
  out->EstimateMarks();
  return out;
}

Status StoredLog::ReadState() {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found, store_->Get(Family::kMeta, kStateKey, nullptr, &value));
  if (!found) return {};
  ByteReader in(value);
  state_.term = in.Varint();
  state_.vote = in.Varint();
  state_.base.index = in.Varint();
  state_.base.term = in.Varint();
  state_.base.members_index = in.Varint();
  state_.base.members = in.LengthPrefixed();
  if (!in.ok() || !in.empty()) return Corruption("the state of the cluster's log is damaged");
  KDB_ASSIGN_OR_RETURN(const bool named, store_->Get(Family::kMeta, kHistoryKey, nullptr, &value));
  if (named) state_.history = ByteReader(value).Varint();
  state_.last = state_.base.index;
  storage::Iterator entries =
      store_->NewIterator(Family::kMeta, EntryKey(state_.last + 1), kBehindEntries, nullptr);
  entries.SeekToLast();
  KDB_RETURN_IF_ERROR(entries.status());
  if (entries.Valid()) state_.last = LoadBigEndian64(entries.key().data() + 1);
  return {};
}

// Entries of earlier runs count towards the size of the log, by what they take in the store.
void StoredLog::EstimateMarks() {
  constexpr uint64_t kMostEstimates = 512;
  const uint64_t base = state_.base.index;
  const uint64_t step = (state_.last - base) / kMostEstimates + 1;
  for (uint64_t index = base; index < state_.last;) {
    index = std::min(index + step, state_.last);
    const auto size =
        store_->ApproximateBytes(Family::kMeta, EntryKey(base + 1), EntryKey(index + 1));
    written_ = std::max(written_, size.files + size.memtables);
    MarkIfDue(index);
  }
}

void StoredLog::MarkIfDue(uint64_t index) {
  if (marks_.empty() || written_ - marks_.back().written >= kBytesPerMark) {
    marks_.push_back({index, written_});
  }
}

Status StoredLog::WriteState(const ReplicaState& state, storage::WriteBatch* batch) {
  std::string value;
  AppendVarint(&value, state.term);
  AppendVarint(&value, state.vote);
  AppendVarint(&value, state.base.index);
  AppendVarint(&value, state.base.term);
  AppendVarint(&value, state.base.members_index);
  AppendLengthPrefixed(&value, state.base.members);
  batch->Put(Family::kMeta, kStateKey, value);
  KDB_RETURN_IF_ERROR(store_->Write(*batch, true));
  state_ = state;
  return {};
}

Status StoredLog::Begin(const LogBase& base, uint64_t term, uint64_t vote, uint64_t history) {
  ReplicaState state;
  state.history = history;
  state.term = term;
  state.vote = vote;
  state.base = base;
  state.last = base.index;
  return WriteWithHistory(state);
}

Status StoredLog::WriteWithHistory(const ReplicaState& state) {
  std::string value;
  AppendVarint(&value, state.history);
  storage::WriteBatch batch;
  batch.Put(Family::kMeta, kHistoryKey, value);
  return WriteState(state, &batch);
}

Status StoredLog::SetHistory(uint64_t history) {
  ReplicaState state = state_;
  state.history = history;
  return WriteWithHistory(state);
}

Status StoredLog::SetVote(uint64_t term, uint64_t vote) {
  ReplicaState state = state_;
  state.term = term;
  state.vote = vote;
  storage::WriteBatch batch;
  return WriteState(state, &batch);
}

Status StoredLog::Append(uint64_t first, std::span<const EntryView> entries) {
  storage::WriteBatch batch;
  if (first <= state_.last) batch.DeleteRange(Family::kMeta, EntryKey(first), kBehindEntries);
  uint64_t index = first;
  for (const EntryView& entry : entries) {
    std::string value;
    value.reserve(entry.data.size() + 12);
    AppendVarint(&value, entry.term);
    value.push_back(static_cast<char>(entry.kind));
    value += entry.data;
    batch.Put(Family::kMeta, EntryKey(index++), value);
  }
  KDB_RETURN_IF_ERROR(store_->Write(batch, true));
  state_.last = index - 1;
  written_ += batch.bytes();
  MarkIfDue(state_.last);
  // A write-ahead log that loses its end looks like one after a crash. The node must not fall back
  // to a time when it was the only voter: it would lead at once, and overwrite the others' entries.
  // The entries are durable already, so the caller need not learn of a failure here.
  if (std::ranges::contains(entries, EntryKind::kMembers, &EntryView::kind))
    (void)store_->FlushMemtables().ok();
  return {};
}

uint64_t StoredLog::LastIndexBeforeTail(uint64_t bytes) const {
  uint64_t index = 0;
  for (const Mark& mark : marks_) {
    if (written_ - mark.written < bytes) break;
    index = mark.index;
  }
  return index;
}

Status StoredLog::Reclaim(uint64_t base, std::atomic<bool>* stopped) {
  storage::ReclaimRequest request;
  request.ranges = {EntriesUpTo(base)};
  request.deleted_by = store_->LastWrite();
  request.closed = request.thorough = true;
  request.stopped = stopped;
  return store_->Reclaim(request).status();
}

Status StoredLog::Bind(storage::HotStore* store, std::string_view key, std::string_view position) {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool bound, store_->Get(Family::kMeta, kBoundKey, nullptr, &value));
  if (bound) return {};
  storage::WriteBatch first;
  first.Put(Family::kMeta, key, position);
  KDB_RETURN_IF_ERROR(store->Write(first, true));
  storage::WriteBatch batch;
  batch.Put(Family::kMeta, kBoundKey, "");
  return store_->Write(batch, true);
}

Result<LogEntry> StoredLog::Read(uint64_t index) const {
  if (index <= state_.base.index) return NoEntry(index);
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(Family::kMeta, EntryKey(index), nullptr, &value));
  if (!found) return NoEntry(index);
  KDB_ASSIGN_OR_RETURN(const EntryView entry, DecodeEntry(index, value));
  return entry.Copy();
}

Status StoredLog::Scan(uint64_t first, const Visit& visit) const {
  if (first <= state_.base.index) return NoEntry(first);
  storage::Iterator it =
      store_->NewIterator(Family::kMeta, EntryKey(first), kBehindEntries, nullptr);
  it.SeekToFirst();
  for (uint64_t index = first; index <= state_.last; ++index, it.Next()) {
    KDB_RETURN_IF_ERROR(it.status());
    if (!it.Valid() || it.key() != EntryKey(index)) return NoEntry(index);
    KDB_ASSIGN_OR_RETURN(const EntryView entry, DecodeEntry(index, it.value()));
    if (!visit(entry)) break;
  }
  return {};
}

Status StoredLog::ReleaseMemory() {
  if (store_->IsWorthFlushing()) KDB_RETURN_IF_ERROR(store_->FlushMemtables());
  store_->MergeSmallFiles();
  store_->ReleaseMemory();
  return {};
}

uint64_t StoredLog::memory_bytes() const { return store_->MemtableBytes() + store_->CacheBytes(); }

Status StoredLog::SetBase(const LogBase& base) {
  ReplicaState state = state_;
  state.base = base;
  state.last = std::max(state.last, base.index);
  storage::WriteBatch batch;
  while (!marks_.empty() && marks_.front().index <= base.index) marks_.pop_front();
  KDB_RETURN_IF_ERROR(WriteState(state, &batch));
  BeginDroppingCutFiles();
  return {};
}

// On a thread of its own, because commits wait for the caller. The next cut deletes what this one
// has left, for whatever reason.
void StoredLog::BeginDroppingCutFiles() {
  if (dropping_.valid() && dropping_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
    return;
  try {
    dropping_ = std::async(std::launch::async, [this, cut = EntriesUpTo(state_.base.index)] {
      pthread_setname_np(pthread_self(), "kdb-log-cut");
      (void)store_->DropFiles(cut);  // the store reports an error of its disk itself
    });
  } catch (const std::system_error&) {
    // The system has no thread to spare.
  }
}

}  // namespace kalamdb::cluster

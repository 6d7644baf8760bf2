#include "storage/memtable_flusher.h"

#include <rocksdb/convenience.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>

namespace kalamdb::storage {
namespace {

// Writes wait when a family has more full memtables than this that are not yet in files.
constexpr uint64_t kMaxFullMemtables = 1;
// A flush that ends without an event is noticed after this long.
constexpr std::chrono::milliseconds kFlushLook{200};

}  // namespace

uint64_t MemtableFlusher::FullMemtables(rocksdb::ColumnFamilyHandle* family) const {
  uint64_t full = 0;
  db_->GetIntProperty(family, rocksdb::DB::Properties::kNumImmutableMemTable, &full);
  return full;
}

void MemtableFlusher::WaitForRoom(bool memory_is_short) {
  while (health_->flushes_due() && !health_->stopped() && !stopping_) {
    const StoreHealth::Events seen = health_->events();
    health_->set_flushes_due(false);
    uint64_t full = 0;
    for (auto* family : families_.All()) full = std::max(full, FullMemtables(family));
    if (full != 0) health_->set_flushes_due(true);
    if (full <= (memory_is_short ? 0 : kMaxFullMemtables)) return;
    health_->WaitForEvent(seen, kFlushLook);
  }
}

Status MemtableFlusher::Flush() {
  if (health_->stopped()) {
    return StorageError(fmt::format("the store has stopped writing: {}", health_->problem()));
  }
  return FlushAll();
}

Status MemtableFlusher::FlushAll() noexcept {
  const uint64_t failures = health_->events().failures;
  const rocksdb::SequenceNumber last = db_->GetLatestSequenceNumber();
  const auto flushed = [&](rocksdb::ColumnFamilyHandle* family) {
    return FullMemtables(family) == 0 || health_->flushed_up_to(family->GetID()) > last;
  };
  const std::vector<rocksdb::ColumnFamilyHandle*> families = families_.All();
  rocksdb::FlushOptions begin;
  begin.wait = false;  // it does not end when the flush fails
  begin.allow_write_stall = true;
  if (const rocksdb::Status s = db_->Flush(begin, families); !s.ok()) {
    return StorageError(fmt::format("flush memtables: {}", s.ToString()));
  }
  for (;;) {
    const StoreHealth::Events seen = health_->events();
    if (seen.failures != failures) {
      return StorageError(fmt::format("flush memtables: {}", health_->problem()));
    }
    if (std::ranges::all_of(families, flushed)) return {};
    if (health_->corrupt() || stopping_) {
      return StorageError("flush memtables: the store has stopped");
    }
    health_->WaitForEvent(seen, kFlushLook);
  }
}

bool MemtableFlusher::LeaveLogs() {
  const uint64_t failures = health_->events().failures;
  if (ledger_->NewestFailed()) {
    // This write fails, and RocksDB sees a log that is not empty, which it would keep.
    rocksdb::WriteBatch empty;
    (void)db_->Write({}, &empty);
  }
  if (!FlushAll().ok()) return false;
  // A family without anything in memory would go on to need the old log; so each gets something.
  // That also makes RocksDB begin a new manifest if the old one failed, and only then may it delete
  // files again.
  const int held = health_->TakeHeldDeletions();
  rocksdb::WriteBatch nothing;
  for (auto* family : families_.All()) (void)nothing.Delete(family, "");
  rocksdb::WriteOptions memory_only;
  memory_only.disableWAL = true;
  if (!db_->Write(memory_only, &nothing).ok() || !FlushAll().ok()) {
    health_->HoldDeletions(held);
    return false;
  }
  // A restart must not find the old log.
  for (int i = 0; i < held; ++i) (void)db_->EnableFileDeletions(false);
  (void)AwaitDeletions({});
  return !ledger_->NewestFailed() && health_->Recovered(failures);
}

bool MemtableFlusher::AwaitBackgroundWork() {
  uint64_t compactions = 0;
  if (!db_->GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &compactions) ||
      compactions != 0) {
    return false;
  }
  db_->PauseBackgroundWork();
  db_->ContinueBackgroundWork();
  return true;
}

Status MemtableFlusher::AwaitDeletions(std::chrono::milliseconds patience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  bool quiet = AwaitBackgroundWork();
  while (!quiet && !stopping_ && std::chrono::steady_clock::now() < end) {
    health_->WaitForEvent(health_->events(), kFlushLook);
    quiet = AwaitBackgroundWork();
  }
  if (quiet) {
    // This deletes the files that no other thread has begun to delete.
    (void)db_->DisableFileDeletions();
    (void)db_->EnableFileDeletions(false);
    return {};
  }
  // Listing the logs waits for all threads that delete files. It is the second choice because
  // RocksDB remembers every log that it has ever listed.
  rocksdb::VectorLogPtr logs;
  const rocksdb::Status s = db_->GetSortedWalFiles(logs);
  return s.ok() ? Status() : StorageError(fmt::format("delete old files: {}", s.ToString()));
}

bool MemtableFlusher::Recover() noexcept {
  if (health_->corrupt() || stopping_) return false;
  ledger_->set_recovering(true);
  const bool recovered = LeaveLogs();
  ledger_->set_recovering(false);
  return recovered;
}

void MemtableFlusher::Stop() {
  stopping_ = true;
  rocksdb::CancelAllBackgroundWork(db_, false);
}

}  // namespace kalamdb::storage

#include "cold/storage_ownership.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>

#include "base/local_files.h"
#include "base/secret_file.h"
#include "cold/storages.h"

namespace kalamdb::cold {
namespace {

constexpr uint64_t kMarkBytes = 80;
// How often a thread checks its stop token while it waits for its turn.
constexpr std::chrono::milliseconds kTurnCheckPeriod(100);

}  // namespace

// One thread at a time works on the mark of a storage. Other storages do not wait for it.
class StorageOwnership::Turn {
 public:
  Turn(StorageOwnership* all, const std::string& storage_id) : all_(all), id_(storage_id) {}
  ~Turn() {
    if (!taken_) return;
    const std::lock_guard lock(all_->mutex_);
    all_->busy_.erase(id_);
    all_->turn_ended_.notify_all();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  Status Take(const StopToken* stop) {
    std::unique_lock lock(all_->mutex_);
    while (!all_->busy_.insert(id_).second) {
      all_->turn_ended_.wait_for(lock, kTurnCheckPeriod);
      if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    }
    taken_ = true;
    return {};
  }

 private:
  StorageOwnership* const all_;
  const std::string& id_;
  bool taken_ = false;
};

Result<bool> StorageOwnership::ReadMark(const catalog::StorageInfo& storage, FileStore* files,
                                        const StopToken* stop) {
  std::unique_lock lock(mutex_);
  KDB_ASSIGN_OR_RETURN(const std::string mine, ReadOrCreateSecret(id_file_));
  lock.unlock();
  const std::string scratch = id_file_ + "." + storage.id;
  const Status got = files->Get(kOwnerMark, scratch, kMarkBytes, stop);
  using Line = Result<std::optional<std::string>>;
  const Line line = got.ok() ? ReadFirstLine(scratch) : Line(got);
  std::error_code ignored;
  std::filesystem::remove(scratch, ignored);
  if (got.code() == ErrorCode::kNotFound) return false;
  KDB_RETURN_IF_ERROR(line.status());
  const std::string theirs = line->value_or("");
  if (theirs == mine) return true;
  if (theirs.empty()) {
    // An operator's empty mark says that a directory is mounted. Nobody writes one to a bucket.
    if (line->has_value() && InDirectory(storage)) return false;
    return StorageError(fmt::format(
        "The storage '{}' answers with an empty {}. If that file is really empty, delete it",
        storage.id, kOwnerMark));
  }
  return InvalidOperation(
      fmt::format("The storage '{}' belongs to another server, which this one must not disturb. "
                  "If that one is gone, delete {} there",
                  storage.id, kOwnerMark));
}

Result<bool> StorageOwnership::Owns(const catalog::StorageInfo& storage, FileStore* files,
                                    const StopToken* stop) {
  Turn turn(this, storage.id);
  KDB_RETURN_IF_ERROR(turn.Take(stop));
  return ReadMark(storage, files, stop);
}

Status StorageOwnership::Claim(const catalog::StorageInfo& storage, FileStore* files,
                               const StopToken* stop) {
  Turn turn(this, storage.id);
  KDB_RETURN_IF_ERROR(turn.Take(stop));
  // A wrong answer must not give this server the files of another, also where PutNew tests nothing.
  for (int look = 0; look < 2; ++look) {
    KDB_ASSIGN_OR_RETURN(const bool marked, ReadMark(storage, files, stop));
    if (marked) return {};
  }
  const Status put = files->PutNew(kOwnerMark, id_file_, stop);
  if (put.code() != ErrorCode::kAlreadyExists) return put;
  KDB_ASSIGN_OR_RETURN(const bool marked, ReadMark(storage, files, stop));
  if (marked) return {};
  return StorageError(
      fmt::format("The storage '{}' has a {}, but does not deliver it", storage.id, kOwnerMark));
}

void StorageOwnership::Release(const catalog::StorageInfo& storage, FileStore* files,
                               const StopToken* stop) {
  Turn turn(this, storage.id);
  if (!turn.Take(stop).ok()) return;
  const Result<bool> owns = ReadMark(storage, files, stop);
  if (owns.ok() && *owns) static_cast<void>(files->Remove(kOwnerMark, stop));
}

bool StorageOwnership::OwnsDirectory(const std::string& directory) const {
  const auto theirs = ReadFirstLine(directory + "/" + kOwnerMark);
  const auto mine = ReadFirstLine(id_file_);
  return theirs.ok() && mine.ok() && theirs->has_value() && *theirs == *mine;
}

}  // namespace kalamdb::cold

#include "cold/storage_ownership.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include "base/secret_file.h"

namespace kalamdb::cold {
namespace {

constexpr uint64_t kMarkBytes = 80;
// How often a thread checks its stop token while it waits for its turn.
constexpr std::chrono::milliseconds kTurnCheckPeriod(100);

// Empty: the file cannot be read.
std::string FirstLine(const std::string& path) {
  std::string line;
  std::getline(std::ifstream(path), line);
  return line;
}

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

Result<bool> StorageOwnership::ReadMark(const std::string& storage_id, FileStore* files,
                                        const StopToken* stop) {
  std::unique_lock lock(mutex_);
  KDB_ASSIGN_OR_RETURN(const std::string mine, ReadOrCreateSecret(id_file_));
  lock.unlock();
  const std::string scratch = id_file_ + "." + storage_id;
  std::string theirs;
  const Status read = files->Get(kOwnerMark, scratch, kMarkBytes, stop);
  if (read.ok()) theirs = FirstLine(scratch);
  std::error_code ignored;
  std::filesystem::remove(scratch, ignored);
  if (!read.ok() && read.code() != ErrorCode::kNotFound) return read;
  if (theirs.empty() || theirs == mine) return !theirs.empty();
  return InvalidOperation(
      fmt::format("The storage '{}' belongs to another server, which this one must not disturb. "
                  "If that one is gone, delete {} there",
                  storage_id, kOwnerMark));
}

Result<bool> StorageOwnership::Owns(const std::string& storage_id, FileStore* files,
                                    const StopToken* stop) {
  Turn turn(this, storage_id);
  KDB_RETURN_IF_ERROR(turn.Take(stop));
  return ReadMark(storage_id, files, stop);
}

Status StorageOwnership::Claim(const std::string& storage_id, FileStore* files,
                               const StopToken* stop) {
  Turn turn(this, storage_id);
  KDB_RETURN_IF_ERROR(turn.Take(stop));
  KDB_ASSIGN_OR_RETURN(const bool marked, ReadMark(storage_id, files, stop));
  return marked ? Status() : files->Put(kOwnerMark, id_file_, stop);
}

void StorageOwnership::Release(const std::string& storage_id, FileStore* files,
                               const StopToken* stop) {
  Turn turn(this, storage_id);
  if (!turn.Take(stop).ok()) return;
  const Result<bool> owns = ReadMark(storage_id, files, stop);
  if (owns.ok() && *owns) static_cast<void>(files->Remove(kOwnerMark, stop));
}

bool StorageOwnership::OwnsDirectory(const std::string& directory) const {
  return FirstLine(directory + "/" + kOwnerMark) == FirstLine(id_file_);
}

}  // namespace kalamdb::cold

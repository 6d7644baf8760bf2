#include "cold/restored_files.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "base/local_files.h"
#include "cold/directory_store.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;

// An empty file: all files are in their storages again. No storage can have this name.
constexpr const char* kReturned = "/.returned";
constexpr const char* kReturnedOfEarlierVersions = "/RETURNED";

// The same for one storage.
std::string ReturnedTo(const std::string& storage_id) { return kReturned + ("-" + storage_id); }

}  // namespace

RestoredFiles::RestoredFiles(std::string directory, const std::string& trash)
    : directory_(std::move(directory)) {
  std::error_code error;
  if (fs::exists(directory_ + kReturned, error) ||
      fs::is_regular_file(directory_ + kReturnedOfEarlierVersions, error)) {
    if (!trash.empty() && MakeDirectory(trash).ok()) {
      fs::rename(directory_, fs::path(trash) / "restored", error);
    }
    fs::remove_all(directory_, error);
  }
  present_ = fs::exists(directory_, error) || error;
}

bool RestoredFiles::pending() const {
  std::error_code error;
  if (!present_ || fs::exists(directory_ + kReturned, error)) return false;
  return fs::exists(directory_, error) || error;  // an operator may have deleted it
}

bool RestoredFiles::pending(const std::string& storage_id) const {
  std::error_code error;
  if (!pending() || fs::exists(directory_ + ReturnedTo(storage_id), error)) return false;
  return fs::exists(directory_ + "/" + storage_id, error) || error;
}

Result<std::vector<fs::path>> RestoredFiles::Bases() const {
  KDB_ASSIGN_OR_RETURN(std::vector<fs::path> entries, ListDirectory(directory_));
  std::erase_if(entries,
                [](const fs::path& entry) { return entry.filename().string().starts_with('.'); });
  return entries;
}

std::optional<std::string> RestoredFiles::DirectoryWith(const std::string& storage_id,
                                                        const std::string& path) const {
  if (!present_) return std::nullopt;
  std::string base = fmt::format("{}/{}/", directory_, storage_id);
  std::error_code error;
  return fs::exists(base + path, error) ? std::optional(std::move(base)) : std::nullopt;
}

Status RestoredFiles::Remove(const std::string& storage_id, const std::string& path) const {
  if (!present_) return {};
  const std::string base = directory_ + "/" + storage_id;
  KDB_RETURN_IF_ERROR(DirectoryStore(base).RemoveAll(path, nullptr));
  const std::lock_guard lock(mutex_);
  if ((returning_ + "/").starts_with(fmt::format("{}/{}/", base, path))) returning_.clear();
  return {};
}

Result<RestoredFiles::Names> RestoredFiles::List(const StopToken* stop) const {
  Names names;
  KDB_ASSIGN_OR_RETURN(const auto storages, Bases());
  for (const fs::path& base : storages) {
    KDB_ASSIGN_OR_RETURN(auto paths, DirectoryStore(base).List("", stop));
    for (std::string& path : paths) names.emplace(base.filename(), std::move(path));
  }
  return names;
}

Status RestoredFiles::ReturnTo(const OpenStorage& open, const std::string& storage_id,
                               const StopToken* stop) const {
  const std::string base = directory_ + "/" + storage_id;
  KDB_ASSIGN_OR_RETURN(const auto paths, DirectoryStore(base).List("", stop));
  if (paths.empty()) return {};  // the storage may have been dropped
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, open(storage_id));
  const auto replace_returning = [this](std::string file) {
    const std::lock_guard lock(mutex_);
    return std::exchange(returning_, std::move(file));
  };
  for (const std::string& path : paths) {
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    const std::string file = base + "/" + path;
    replace_returning(file);
    const Status put = files->Put(path, file, stop);
    // The cleanup may have looked for the file in the storage before it arrived there. A file that
    // has merely vanished here, perhaps by an operator's hand, must stay in the storage.
    if (replace_returning({}).empty()) KDB_RETURN_IF_ERROR(files->Remove(path, stop));
    std::error_code error;
    if (!put.ok() && (fs::exists(file, error) || error)) return put;
  }
  return files->Sync();
}

Status RestoredFiles::Return(const OpenStorage& open, const std::function<Status()>& last_step,
                             const StopToken* stop) const {
  if (!pending()) return {};
  KDB_ASSIGN_OR_RETURN(const auto storages, Bases());
  // One storage that fails does not keep the files from the others.
  Status first_failure;
  for (const fs::path& base : storages) {
    Status returned = ReturnTo(open, base.filename(), stop);
    if (returned.ok()) returned = WriteSmallFile(directory_ + ReturnedTo(base.filename()), "");
    if (first_failure.ok()) first_failure = std::move(returned);
  }
  KDB_RETURN_IF_ERROR(first_failure);
  KDB_RETURN_IF_ERROR(last_step());
  const std::ofstream returned(directory_ + kReturned);
  return returned ? Status() : StorageError(fmt::format("cannot write to {}", directory_));
}

}  // namespace kalamdb::cold

#include "cold/storages.h"

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <set>
#include <utility>

#include "base/local_files.h"
#include "cold/bucket_settings.h"
#include "cold/checksum.h"
#include "cold/directory_store.h"
#include "cold/storage_health.h"
#include "cold/storage_presence.h"
#include "cold/upload_record.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;
namespace part = storage::part;

std::string ReplicaPath(const std::string& path) {
  return fmt::format("{}/{}", part::kLocalStorage.name, path);
}

std::string CacheName(const std::string& storage_id, const std::string& path) {
  return storage_id + "/" + path;
}

Status Unmounted(std::string_view storage_id, std::string_view sign) {
  return StorageError(
      fmt::format("the directory of the storage '{}' {}: mount it again. If its files are lost for "
                  "good, create an empty file {} there",
                  storage_id, sign, kOwnerMark));
}

}  // namespace

bool InDirectory(const catalog::StorageInfo& storage) {
  return storage.type == catalog::kDirectoryStorageType;
}

Storages::Storages(catalog::Catalog* catalog, StorageOptions options)
    : catalog_(catalog),
      options_(std::move(options)),
      cache_(options_.data.Path(part::kCache), options_.cache_bytes),
      restored_(options_.data.Path(part::kRestoredFiles), options_.trash),
      ownership_(options_.data.Path(part::kOwner)) {}

std::vector<std::string> Storages::Directories() const {
  return {options_.data.Path(part::kLocalStorage), options_.data.Path(part::kMounts),
          options_.data.Path(part::kCache), options_.data.Path(part::kRestoredFiles)};
}

Result<catalog::StorageInfo> Storages::Find(std::string_view id) const {
  KDB_ASSIGN_OR_RETURN(auto storage, catalog_->FindStorage(id));
  if (storage) return std::move(*storage);
  return StorageError(fmt::format("the storage '{}' does not exist", id));
}

Result<catalog::StorageInfo> Storages::For(const catalog::TableInfo& table,
                                           const std::string& owner,
                                           const StorageOfUser& storage_of_user) const {
  std::string id;
  if (table.owned() && table.options.use_user_storage) {
    KDB_ASSIGN_OR_RETURN(id, storage_of_user(owner));
  }
  return Find(id.empty() ? table.options.storage_id : id);
}

Result<std::shared_ptr<FileStore>> Storages::Open(const catalog::StorageInfo& storage) {
  if (InDirectory(storage)) {
    return std::shared_ptr<FileStore>(std::make_shared<DirectoryStore>(storage.base_directory));
  }
  std::lock_guard lock(mutex_);
  return MakeObjectStore(storage);
}

Result<std::shared_ptr<FileStore>> Storages::MakeObjectStore(const catalog::StorageInfo& storage) {
  KDB_ASSIGN_OR_RETURN(BucketSettings settings, BucketSettingsOf(storage));
  settings.connect_seconds = options_.connect_seconds;
  settings.stall_seconds = options_.stall_seconds;
  if (curl_ == nullptr) {
    KDB_ASSIGN_OR_RETURN(curl_, CurlLibrary::Load());
  }
  return std::shared_ptr<FileStore>(std::make_shared<ObjectStore>(curl_, std::move(settings)));
}

// Connections of an object store are worth keeping.
Result<std::shared_ptr<FileStore>> Storages::OpenKnown(const catalog::StorageInfo& storage) {
  if (InDirectory(storage)) return Open(storage);
  std::lock_guard lock(mutex_);
  const auto known = opened_.find(storage.id);
  if (known != opened_.end() && known->second.updated_millis == storage.updated_millis) {
    return known->second.files;
  }
  KDB_ASSIGN_OR_RETURN(std::shared_ptr<FileStore> files, MakeObjectStore(storage));
  opened_[storage.id] = {storage.updated_millis, files};
  return files;
}

Result<std::string> Storages::MountOf(const catalog::StorageInfo& storage) {
  if (IsReplicated(storage.id))
    return options_.data.Path(part::kLocalStorage);  // the record has the leader's
  if (storage.id == catalog::kLocalStorage) return storage.base_directory;
  const std::string link = options_.data.Path(part::kMounts, storage.id);
  std::lock_guard lock(mutex_);
  std::string& leads_to = mounts_[storage.id];
  if (leads_to == storage.base_directory) return link;
  KDB_RETURN_IF_ERROR(MakeDirectory(options_.data.Path(part::kMounts)));
  std::error_code error;
  fs::remove(link, error);
  fs::create_directory_symlink(storage.base_directory, link, error);
  if (error) return FileError("create the link", link, error);
  leads_to = storage.base_directory;
  return link;
}

Status Storages::Damaged(const Segment& segment) {
  return StorageError(fmt::format("{} in the storage '{}' is damaged: it is not what was written",
                                  segment.path, segment.storage_id));
}

Result<LocalFile> Storages::Fetch(const Segment& segment, const StopToken* stop) {
  Result<LocalFile> file = FindFile(segment, stop);
  if (file.code() == ErrorCode::kNotFound) {
    return StorageError(
        fmt::format("{} is missing in the storage '{}'", segment.path, segment.storage_id));
  }
  KDB_RETURN_IF_ERROR(file.status());
  const std::string name = CacheName(segment.storage_id, segment.path);
  KDB_ASSIGN_OR_RETURN(const uint64_t stamp, FileStamp(**file));
  {
    std::lock_guard lock(mutex_);
    if (checked_.Has(name, stamp)) return file;
  }
  KDB_ASSIGN_OR_RETURN(const bool intact, MatchesSegment(segment, **file));
  if (!intact) {
    cache_.Remove(name);  // the next copy may be a good one
    return Damaged(segment);
  }
  std::lock_guard lock(mutex_);
  checked_.Add(name, stamp);
  return file;
}

size_t Storages::memory_bytes() {
  const size_t copies = cache_.memory_bytes();
  const std::lock_guard lock(mutex_);
  return copies + checked_.bytes();
}

void Storages::CheckAgain(const Segment& segment) {
  std::lock_guard lock(mutex_);
  checked_.Remove(CacheName(segment.storage_id, segment.path));
}

Result<LocalFile> Storages::FindFile(const Segment& segment, const StopToken* stop) {
  if (const auto base = restored_.DirectoryWith(segment.storage_id, segment.path)) {
    return std::make_shared<const std::string>(*base + segment.path);
  }
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(segment.storage_id));
  if (InDirectory(storage)) {
    KDB_ASSIGN_OR_RETURN(const std::string base, MountOf(storage));
    std::string path = base + "/" + segment.path;
    KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(path));
    if (!exists) return NotFound(path);
    return std::make_shared<const std::string>(std::move(path));
  }
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenKnown(storage));
  return cache_.Get(
      CacheName(storage.id, segment.path), segment.bytes,
      [&](const std::string& path) {
        CheckAgain(segment);  // this is another copy than the one that was checked
        return files->Get(segment.path, path, segment.bytes, stop);
      },
      stop);
}

Result<std::string> Storages::NewFile(const catalog::StorageInfo& storage,
                                      const std::string& path) {
  std::string file;
  if (InDirectory(storage)) {
    if (in_cluster() && !IsReplicated(storage.id) && !options_.shared_directories) {
      return InvalidOperation(
          fmt::format("Storage '{}' is a directory of this node, and the others need its files. If "
                      "all nodes mount it, set cluster.shared_directories",
                      storage.id));
    }
    KDB_RETURN_IF_ERROR(OpenOwn(storage, nullptr).status());
    KDB_ASSIGN_OR_RETURN(const std::string base, MountOf(storage));
    file = base + "/" + path;
  } else {
    cache_.Remove(CacheName(storage.id, path));
    file = cache_.NewPathOf(CacheName(storage.id, path));
  }
  KDB_RETURN_IF_ERROR(MakeDirectory(fs::path(file).parent_path()));
  // What an earlier try left may share its bytes with a backup.
  std::error_code error;
  fs::remove(file, error);
  return error ? Result<std::string>(FileError("delete", file, error)) : file;
}

Status Storages::Save(std::span<const Segment* const> segments, const StopToken* stop) {
  std::set<std::string_view> directories;
  std::vector<std::string> replicated;
  for (const Segment* segment : segments) {
    if (IsReplicated(segment->storage_id)) replicated.push_back(ReplicaPath(segment->path));
    KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(segment->storage_id));
    const Result<std::shared_ptr<FileStore>> opened = OpenOwn(storage, stop);
    if (!opened.ok()) return {opened.code(), opened.status().message(), Reason::kNothingStored};
    const std::shared_ptr<FileStore>& files = *opened;
    if (!InDirectory(storage)) {
      const std::string name = CacheName(storage.id, segment->path);
      KDB_RETURN_IF_ERROR(files->Put(segment->path, cache_.NewPathOf(name), stop));
      cache_.Add(name, segment->bytes);
    } else if (directories.insert(segment->storage_id).second) {
      KDB_RETURN_IF_ERROR(files->Sync());
    }
  }
  return replicated.empty() ? Status() : options_.replicas->Copy(replicated, true, stop);
}

void Storages::Discard(const Segment& segment) {
  const auto storage = Find(segment.storage_id);
  if (!storage.ok()) return;
  if (!InDirectory(*storage)) return cache_.Abandon(CacheName(segment.storage_id, segment.path));
  // A copy that stays takes only space.
  if (!OpenOwn(*storage, nullptr).ok()) return;
  if (IsReplicated(storage->id)) (void)options_.replicas->Remove(ReplicaPath(segment.path));
  const auto base = MountOf(*storage);
  std::error_code ignored;
  if (base.ok()) fs::remove(*base + "/" + segment.path, ignored);
}

Status Storages::WriteText(const std::string& storage_id, const std::string& path,
                           std::string_view text, const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(storage_id));
  KDB_ASSIGN_OR_RETURN(const std::string fresh, NewFile(storage, path + ".tmp"));
  KDB_RETURN_IF_ERROR(WriteSmallFile(fresh, text));
  std::error_code error;
  if (InDirectory(storage)) {
    fs::rename(fresh, fresh.substr(0, fresh.size() - 4), error);
    if (error) return FileError("write", path, error);
    return IsReplicated(storage_id)
               ? options_.replicas->Copy(std::array{ReplicaPath(path)}, false, stop)
               : Status();
  }
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenOwn(storage, stop));
  const Status put = files->Put(path, fresh, stop);
  fs::remove(fresh, error);
  return put;
}

Status Storages::TakeFile(const catalog::StorageInfo& storage, const std::string& path,
                          const std::string& local_file, const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenOwn(storage, stop));
  if (!InDirectory(storage)) return files->Put(path, local_file, stop);
  KDB_ASSIGN_OR_RETURN(const std::string base, MountOf(storage));
  KDB_ASSIGN_OR_RETURN(const std::string file, NewFile(storage, path));
  std::error_code error;
  fs::rename(local_file, file, error);
  if (error == std::errc::cross_device_link) fs::copy_file(local_file, file, error);
  Status done = error ? FileError("write", file, error) : SyncFile(base, path);
  if (done.ok() && IsReplicated(storage.id)) {
    done = options_.replicas->Copy(std::array{ReplicaPath(path)}, true, stop);
  }
  // A node that has lost the lead cannot delete it later.
  if (!done.ok()) fs::remove(file, error);
  return done;
}

Result<std::string> Storages::DirectoryWith(const catalog::StorageInfo& storage,
                                            const std::string& path) {
  if (auto base = restored_.DirectoryWith(storage.id, path)) return *std::move(base);
  return InDirectory(storage) ? MountOf(storage) : std::string();
}

Status Storages::Read(const std::string& storage_id, const std::string& path, const FileRead& read,
                      const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(storage_id));
  KDB_ASSIGN_OR_RETURN(const std::string directory, DirectoryWith(storage, path));
  if (!directory.empty()) return DirectoryStore(directory).Read(path, read, stop);
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenKnown(storage));
  return files->Read(path, read, stop);
}

Result<std::string> Storages::Locate(const std::string& storage_id, const std::string& path,
                                     uint64_t bytes, const std::string& scratch,
                                     const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(storage_id));
  KDB_ASSIGN_OR_RETURN(const std::string directory, DirectoryWith(storage, path));
  std::string file = directory.empty() ? scratch : (fs::path(directory) / path).string();
  if (directory.empty()) {
    KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenKnown(storage));
    KDB_RETURN_IF_ERROR(MakeDirectory(fs::path(scratch).parent_path()));
    KDB_RETURN_IF_ERROR(files->Get(path, scratch, bytes, stop));
  }
  std::error_code error;
  if (fs::file_size(file, error) == bytes) return file;
  KDB_RETURN_IF_ERROR(FileExists(file).status());
  return NotFound(fmt::format("{} is missing in the storage '{}', or cut off", path, storage_id));
}

Status Storages::Remove(const std::string& storage_id, const std::string& path,
                        const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const auto known, catalog_->FindStorage(storage_id));
  if (!known) return {};
  const catalog::StorageInfo& storage = *known;
  // The copies of this server go first, also if the storage refuses.
  if (!InDirectory(storage)) cache_.Remove(CacheName(storage_id, path));
  KDB_RETURN_IF_ERROR(restored_.Remove(storage_id, path));
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenOwn(storage, stop));
  if (IsReplicated(storage_id)) KDB_RETURN_IF_ERROR(options_.replicas->Remove(ReplicaPath(path)));
  return files->Remove(path, stop);
}

Status Storages::RemoveAll(const std::string& storage_id, const std::string& directory,
                           const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const auto known, catalog_->FindStorage(storage_id));
  if (!known) return {};
  const catalog::StorageInfo& storage = *known;
  // Reported last, so that a failing cache keeps no file in the storage.
  const Status uncached =
      InDirectory(storage) ? Status() : cache_.RemoveAll(CacheName(storage_id, directory));
  KDB_RETURN_IF_ERROR(restored_.Remove(storage_id, directory));
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, OpenOwn(storage, stop));
  if (IsReplicated(storage_id))
    KDB_RETURN_IF_ERROR(options_.replicas->Remove(ReplicaPath(directory)));
  KDB_RETURN_IF_ERROR(files->RemoveAll(directory, stop));
  return uncached;
}

Status Storages::CheckOwner(const catalog::StorageInfo& storage, const StopToken* stop) {
  if (storage.id == catalog::kLocalStorage) return {};
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, Open(storage));
  return ownership_.Owns(storage, files.get(), stop).status();
}

Status Storages::Claim(const catalog::StorageInfo& storage, const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<FileStore> files, Open(storage));
  return ownership_.Claim(storage, files.get(), stop);
}

Status Storages::CheckMounted(const catalog::StorageInfo& storage) const {
  // After a restore the files may be on their way to a new directory.
  if (!InDirectory(storage) || restored_.pending(storage.id) || options_.store == nullptr)
    return {};
  KDB_ASSIGN_OR_RETURN(const bool empty, LooksUnmounted(storage.base_directory));
  if (!empty) return {};
  KDB_ASSIGN_OR_RETURN(const bool needed, NamesFilesIn(*options_.store, storage.id));
  KDB_ASSIGN_OR_RETURN(const size_t leftovers,
                       CountLeftoverFiles(*options_.store, storage.id, nullptr));
  if (!needed && leftovers == 0) return {};
  return Unmounted(storage.id, "is empty");
}

Result<std::shared_ptr<FileStore>> Storages::OpenOwn(const catalog::StorageInfo& storage,
                                                     const StopToken* stop) {
  if (storage.id == catalog::kLocalStorage) {
    KDB_ASSIGN_OR_RETURN(const bool marked,
                         FileExists(options_.data.Path(part::kLocalStorage, kOwnerMark)));
    // Each start leaves the mark there (MarkLocalStorage).
    if (!marked && options_.store != nullptr) return Unmounted(storage.id, "has lost its mark");
  } else {
    std::unique_lock lock(mutex_);
    const auto known = claimed_.find(storage.id);
    const bool claimed = known != claimed_.end() && known->second == storage.updated_millis;
    lock.unlock();
    // Another server may have taken over since. A directory's mark is cheap to read each time.
    if (!claimed || (InDirectory(storage) && !ownership_.OwnsDirectory(storage.base_directory))) {
      KDB_RETURN_IF_ERROR(CheckMounted(storage));
      KDB_RETURN_IF_ERROR(Claim(storage, stop));
      lock.lock();
      claimed_[storage.id] = storage.updated_millis;
    }
  }
  return OpenKnown(storage);
}

void Storages::Release(const catalog::StorageInfo& storage, const StopToken* stop) {
  if (const auto files = Open(storage); files.ok()) ownership_.Release(storage, files->get(), stop);
}

void Storages::NoteNewUse(const std::string& storage_id) {
  const std::lock_guard lock(mutex_);
  ++new_uses_[storage_id];
}

uint64_t Storages::NewUsesOf(const std::string& storage_id) {
  const std::lock_guard lock(mutex_);
  const auto uses = new_uses_.find(storage_id);
  return uses == new_uses_.end() ? 0 : uses->second;
}

void Storages::Forget(const catalog::StorageInfo& storage) {
  (void)cache_.RemoveAll(storage.id);  // the next start counts what is left, and evicts it
  std::lock_guard lock(mutex_);
  claimed_.erase(storage.id);
  opened_.erase(storage.id);
  mounts_.erase(storage.id);
  new_uses_.erase(storage.id);
  std::error_code error;
  fs::remove(options_.data.Path(part::kMounts, storage.id), error);
}

Status Storages::DropUnnamedRestored(const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(RestoredFiles::Names unnamed, restored_.List(stop));
  StopProbe probe(stop);
  KDB_RETURN_IF_ERROR(ForEachSegment(*options_.store, nullptr, "",
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       KDB_RETURN_IF_ERROR(probe.Step());
                                       unnamed.erase({segment.storage_id, segment.path});
                                       return true;
                                     }));
  KDB_RETURN_IF_ERROR(ForEachUpload(*options_.store, nullptr, "", [&](const Upload& upload) {
    unnamed.erase({upload.storage_id, upload.path});
    return probe.Step();
  }));
  for (const auto& [storage_id, path] : unnamed) {
    KDB_RETURN_IF_ERROR(probe.Step());
    KDB_RETURN_IF_ERROR(restored_.Remove(storage_id, path));
  }
  return {};
}

Status Storages::DropDamagedRestored(const std::string& storage_id, const StopToken* stop) {
  const auto check = [&](const std::string& id, const std::string& path,
                         const auto& is_intact) -> Status {
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    const auto base = id == storage_id ? restored_.DirectoryWith(id, path) : std::nullopt;
    if (!base) return {};
    KDB_ASSIGN_OR_RETURN(const bool intact, is_intact(*base + path));
    if (intact) return {};
    if (options_.log != nullptr) {
      options_.log->Error("restore",
                          "the restored copy of {} is damaged and is left out. If the storage '{}' "
                          "lacks that file, restore again",
                          path, id);
    }
    // Not RestoredFiles::Remove, which is for files that the storage must lose too.
    return DirectoryStore(*base).Remove(path, stop);
  };
  KDB_RETURN_IF_ERROR(ForEachSegment(
      *options_.store, nullptr, "", [&](std::string_view, const Segment& segment) -> Result<bool> {
        KDB_RETURN_IF_ERROR(check(segment.storage_id, segment.path, [&](const std::string& file) {
          return MatchesSegment(segment, file);
        }));
        return true;
      }));
  return ForEachUpload(*options_.store, nullptr, "", [&](const Upload& upload) {
    return check(upload.storage_id, upload.path, [&](const std::string& file) -> Result<bool> {
      KDB_ASSIGN_OR_RETURN(const Digest hash, Sha256OfFile(file));
      return CheckUploadHash(upload, hash).ok();
    });
  });
}

Status Storages::ReturnRestored(const std::function<Status()>& last_step, const StopToken* stop) {
  const auto open = [this, stop](const std::string& id) -> Result<std::shared_ptr<FileStore>> {
    KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, Find(id));
    KDB_ASSIGN_OR_RETURN(std::shared_ptr<FileStore> files, OpenOwn(storage, stop));
    KDB_RETURN_IF_ERROR(DropDamagedRestored(id, stop));
    return files;
  };
  if (restored_.pending()) KDB_RETURN_IF_ERROR(DropUnnamedRestored(stop));
  return restored_.Return(open, last_step, stop);
}

}  // namespace kalamdb::cold

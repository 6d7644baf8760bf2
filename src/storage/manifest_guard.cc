#include "storage/manifest_guard.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/whole_number.h"
#include "storage/log_ledger.h"

namespace kalamdb::storage {
namespace {

constexpr char kSyncedManifest[] = "/SYNCED_MANIFEST";

class ManifestFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  ManifestFile(std::unique_ptr<rocksdb::FSWritableFile> target, rocksdb::FileSystem* files,
               std::string note_path, std::string name)
      : FSWritableFileOwnerWrapper(std::move(target)),
        files_(files),
        note_path_(std::move(note_path)),
        name_(std::move(name)) {}

  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* dbg) override {
    const uint64_t bytes = target()->GetFileSize(options, dbg);
    rocksdb::IOStatus s = target()->Sync(options, dbg);
    if (!s.ok()) return s;
    rocksdb::WriteStringToFile(files_, fmt::format("{} {}\n", name_, bytes), note_path_)
        .PermitUncheckedError();
    return s;
  }

 private:
  rocksdb::FileSystem* const files_;
  const std::string note_path_, name_;
};

class ManifestGuard final : public rocksdb::FileSystemWrapper {
 public:
  ManifestGuard(std::shared_ptr<rocksdb::FileSystem> target, std::string directory)
      : FileSystemWrapper(std::move(target)), directory_(std::move(directory)) {}
  const char* Name() const override { return "KalamdbManifestGuard"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* dbg) override {
    rocksdb::IOStatus s = target()->NewWritableFile(path, options, result, dbg);
    if (s.ok() && path.starts_with(directory_ + "/MANIFEST-")) {
      *result =
          std::make_unique<ManifestFile>(std::move(*result), target(), directory_ + kSyncedManifest,
                                         path.substr(directory_.size() + 1));
    }
    return s;
  }

 private:
  const std::string directory_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> GuardManifests(std::shared_ptr<rocksdb::FileSystem> target,
                                                    std::string directory) {
  return std::make_shared<ManifestGuard>(std::move(target), std::move(directory));
}

Status CheckManifest(rocksdb::FileSystem* files, const std::string& directory) {
  // Each of the two is one line. RocksDB reports a bad CURRENT.
  const auto line_of = [&](const char* name) {
    std::string text;
    const bool whole =
        rocksdb::ReadFileToString(files, directory + name, &text).ok() && text.ends_with('\n');
    return whole ? text.substr(0, text.size() - 1) : "";
  };
  const std::string current = line_of("/CURRENT"), note = line_of(kSyncedManifest);
  if (!note.starts_with(current + ' ')) return {};
  const std::optional<uint64_t> synced = ParseWhole<uint64_t>(note.substr(current.size() + 1));
  if (!synced) return {};
  const std::string path = directory + '/' + current;
  KDB_ASSIGN_OR_RETURN(const std::optional<LogScan> scan, ScanLogFile(files, path));
  if (!scan || scan->intact >= *synced) return {};
  return StorageError(fmt::format(
      "the manifest '{}' is damaged or cut at byte {} of {}. Restore a backup, or in a cluster "
      "empty the data directory. To go on with older data and lose the rest, delete {}{}",
      path, scan->intact, *synced, directory, kSyncedManifest));
}

}  // namespace kalamdb::storage

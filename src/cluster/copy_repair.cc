#include "cluster/copy_repair.h"

#include <filesystem>

#include "base/bytes.h"
#include "base/local_files.h"
#include "catalog/catalog.h"
#include "cold/checksum.h"
#include "cold/segment.h"
#include "cold/upload_record.h"
#include "storage/checkpoint_check.h"
#include "storage/hot_store.h"

namespace kalamdb::cluster {
namespace {

class CopyRepair {
 public:
  CopyRepair(const storage::DataDirectory& copy, storage::HotStore* store,
             std::span<const FileSource> sources, Logger* log)
      : copy_(copy), store_(*store), catalog_(store), sources_(sources), log_(log) {}

  // Files that nothing uses are passed over. They may be half written, or on their way out, and
  // must not come back from another node.
  Status Run() {
    const storage::SnapshotPtr snapshot = store_.GetSnapshot();
    KDB_RETURN_IF_ERROR(cold::ForEachSegment(
        store_, nullptr, "",
        [&](std::string_view scope, const cold::Segment& segment) -> Result<bool> {
          const auto is_intact = [&](const std::string& file) {
            const Result<bool> intact = cold::MatchesSegment(segment, file);
            return intact.ok() && *intact;
          };
          if (segment.storage_id != catalog::kLocalStorage) return true;
          const auto table = catalog_.TableAt(LoadBigEndian32(scope.data()), *snapshot);
          if (table.code() != ErrorCode::kTableNotFound)
            KDB_RETURN_IF_ERROR(Repair(segment.path, segment.bytes, is_intact));
          return true;
        }));
    return cold::ForEachUpload(store_, nullptr, "", [&](const cold::Upload& upload) -> Status {
      const auto is_intact = [&](const std::string& file) {
        return cold::CheckUploadFile(upload, file).ok();
      };
      if (upload.storage_id != catalog::kLocalStorage) return {};
      KDB_ASSIGN_OR_RETURN(const bool in_use,
                           cold::IsInUse(store_, snapshot.get(), &catalog_, upload));
      return in_use ? Repair(upload.path, upload.size, is_intact) : Status();
    });
  }

 private:
  Status Repair(const std::string& path, uint64_t size,
                const std::function<bool(const std::string& file)>& is_intact) {
    const std::filesystem::path file = copy_.Path(storage::part::kLocalStorage, path);
    if (is_intact(file)) return {};
    // A damaged file stays unless a good one is found: parts of it may still be saved by hand.
    const std::string candidate = copy_.Path(storage::part::kTemporary, "candidate");
    for (const FileSource& source : sources_) {
      Status got = source(path, size, candidate);
      if (got.code() == ErrorCode::kStorage || got.code() == ErrorCode::kInvalidOperation)
        return got;
      if (!got.ok() || !is_intact(candidate)) continue;
      KDB_RETURN_IF_ERROR(MakeDirectory(file.parent_path()));
      std::error_code error;
      std::filesystem::rename(candidate, file, error);
      if (error) return FileError("replace", file, error);
      log_->Warn("cluster",
                 "the node that gave the copy has lost or damaged storage/{}; took a good one",
                 path);
      return SyncFile(copy_.root(), file.lexically_relative(copy_.root()));
    }
    log_->Error("cluster", "storage/{} is lost or damaged, and no node that answers has a good one",
                path);
    return {};
  }

  const storage::DataDirectory& copy_;
  storage::HotStore& store_;
  catalog::Catalog catalog_;
  const std::span<const FileSource> sources_;
  Logger* const log_;
};

}  // namespace

Status CheckAndRepairCopy(const storage::DataDirectory& copy, std::span<const FileSource> sources,
                          Logger* log) {
  for (const storage::DataPart& part : {storage::part::kLog, storage::part::kStore})
    KDB_RETURN_IF_ERROR(storage::VerifyCheckpoint(copy.Path(part), nullptr));
  storage::StoreOptions options;
  options.log = log;
  KDB_ASSIGN_OR_RETURN(const auto store,
                       storage::HotStore::Open(copy.Path(storage::part::kStore), options));
  return CopyRepair(copy, store.get(), sources, log).Run();
}

}  // namespace kalamdb::cluster

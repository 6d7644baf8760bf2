#include "storage/checkpoint_check.h"

#include <fmt/format.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <filesystem>

#include "base/local_files.h"
#include "storage/log_ledger.h"

namespace kalamdb::storage {
namespace {

Status VerifyTableFile(const std::string& path) {
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;
  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rocksdb::SstFileReader reader(options);
  rocksdb::Status s = reader.Open(path);
  if (s.ok()) s = reader.VerifyChecksum();
  if (s.ok()) return {};
  return {s.IsCorruption() ? ErrorCode::kCorruption : ErrorCode::kStorage,
          fmt::format("check a file of the store: {}", s.ToString())};
}

// The manifest is copied up to the end of a record. A log may be copied
// in the middle of a write.
Status VerifyRecords(const std::string& path, bool may_be_torn) {
  KDB_ASSIGN_OR_RETURN(const auto found, ScanLogFile(rocksdb::FileSystem::Default().get(), path));
  if (!found) return StorageError(fmt::format("'{}' has vanished", path));
  const LogScan& scan = *found;
  if (may_be_torn ? !scan.continues : scan.intact == scan.size) return {};
  return Corruption(
      fmt::format("check a file of the store: '{}' is damaged at byte {}", path, scan.intact));
}

}  // namespace

Status VerifyCheckpoint(const std::string& directory, const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const auto files, ListDirectory(directory));
  for (const std::filesystem::path& file : files) {
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    const bool is_log = file.extension() == ".log";
    if (is_log || file.filename().string().starts_with("MANIFEST-")) {
      KDB_RETURN_IF_ERROR(VerifyRecords(file, /*may_be_torn=*/is_log));
    } else if (file.extension() == ".sst") {
      KDB_RETURN_IF_ERROR(VerifyTableFile(file));
    }
  }
  return {};
}

}  // namespace kalamdb::storage

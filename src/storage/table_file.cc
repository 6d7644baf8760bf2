#include "storage/table_file.h"

#include <fmt/format.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

namespace kalamdb::storage {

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

}  // namespace kalamdb::storage

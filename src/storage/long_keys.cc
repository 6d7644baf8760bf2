#include "storage/long_keys.h"

#include <rocksdb/cache.h>

#include <algorithm>
#include <utility>

namespace kalamdb::storage {
namespace {

constexpr char kPartitionerName[] = "kalamdb.long_keys";
// A file ends when its keys have kMostBytes. The first kShortKeyBytes count only for one key of
// each block, which the index holds.
constexpr size_t kShortKeyBytes = 256, kMostBytes = 2 << 20;

class LongKeyPartitioner final : public rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return kPartitionerName; }
  bool CanDoTrivialMove(const rocksdb::Slice&, const rocksdb::Slice&) override { return true; }

  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    const uint64_t file_bytes = request.current_output_file_size;
    const uint64_t before = std::exchange(file_bytes_, file_bytes);
    if (file_bytes < before) bytes_ = 0;  // a new file has begun
    const size_t key_bytes = request.current_user_key->size();
    const bool ends_block = file_bytes > before;
    bytes_ += ends_block ? key_bytes : std::max(key_bytes, kShortKeyBytes) - kShortKeyBytes;
    if (bytes_ < kMostBytes) return rocksdb::kNotRequired;
    bytes_ = 0;
    return rocksdb::kRequired;
  }

 private:
  uint64_t file_bytes_ = 0;
  size_t bytes_ = 0;
};

class LongKeyPartitioning final : public rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return kPartitionerName; }
  std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context&) const override {
    return std::make_unique<LongKeyPartitioner>();
  }
};

class TablesWithBoundedPins final : public rocksdb::TableFactory {
 public:
  explicit TablesWithBoundedPins(rocksdb::BlockBasedTableOptions options)
      : cache_(options.block_cache) {
    options.pin_top_level_index_and_filter = true;
    pinning_.reset(rocksdb::NewBlockBasedTableFactory(options));
    options.pin_top_level_index_and_filter = false;
    evicting_.reset(rocksdb::NewBlockBasedTableFactory(options));
  }

  // RocksDB treats tables by their name, and finds their options through Inner.
  const char* Name() const override { return pinning_->Name(); }
  const rocksdb::Customizable* Inner() const override { return pinning_.get(); }
  bool IsDeleteRangeSupported() const override { return pinning_->IsDeleteRangeSupported(); }
  rocksdb::Status ValidateOptions(const rocksdb::DBOptions& db,
                                  const rocksdb::ColumnFamilyOptions& family) const override {
    return pinning_->ValidateOptions(db, family);
  }
  rocksdb::TableBuilder* NewTableBuilder(const rocksdb::TableBuilderOptions& options,
                                         rocksdb::WritableFileWriter* file) const override {
    return pinning_->NewTableBuilder(options, file);
  }

  using TableFactory::NewTableReader;
  rocksdb::Status NewTableReader(const rocksdb::ReadOptions& read,
                                 const rocksdb::TableReaderOptions& options,
                                 std::unique_ptr<rocksdb::RandomAccessFileReader>&& file,
                                 uint64_t file_bytes, std::unique_ptr<rocksdb::TableReader>* reader,
                                 bool prefetch) const override {
    const bool has_room = cache_->GetPinnedUsage() < cache_->GetCapacity();
    return (has_room ? pinning_ : evicting_)
        ->NewTableReader(read, options, std::move(file), file_bytes, reader, prefetch);
  }

 private:
  const std::shared_ptr<rocksdb::Cache> cache_;
  std::unique_ptr<rocksdb::TableFactory> pinning_, evicting_;
};

}  // namespace

std::shared_ptr<rocksdb::SstPartitionerFactory> NewLongKeyPartitioning() {
  return std::make_shared<LongKeyPartitioning>();
}

bool IsFullOfKeys(const rocksdb::TableProperties& file) {
  const uint64_t key_bytes = file.raw_key_size / std::max<uint64_t>(file.num_entries, 1);
  const uint64_t short_part = std::min<uint64_t>(key_bytes, kShortKeyBytes);
  return file.num_data_blocks * short_part + file.num_entries * (key_bytes - short_part) >
         kMostBytes / 2;
}

std::shared_ptr<rocksdb::TableFactory> NewTablesWithBoundedPins(
    rocksdb::BlockBasedTableOptions options) {
  return std::make_shared<TablesWithBoundedPins>(std::move(options));
}

}  // namespace kalamdb::storage

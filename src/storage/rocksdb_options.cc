#include "storage/rocksdb_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/compaction_filter.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/merge_operator.h>
#include <rocksdb/sst_partitioner.h>
#include <rocksdb/table.h>
#include <rocksdb/table_properties.h>

#include "base/process_memory.h"
#include "base/thread_priority.h"
#include "librocksdb/file_search.h"
#include "librocksdb/memtable_order.h"
#include "librocksdb/periodic_work.h"
#include "storage/block.h"
#include "storage/long_keys.h"
#include "storage/rocksdb_log.h"

namespace kalamdb::storage {
namespace {

// Small files keep their filter and index blocks small enough for a small block cache.
constexpr uint64_t kTargetFileBytes = 8 << 20;
constexpr uint64_t kLevelBaseBytes = 32 << 20;
// The files in level 0 of indexes are small, and their keys lie all over the level below, which is
// rewritten each time. So that level is small as well.
constexpr uint64_t kIndexTargetFileBytes = 2 << 20;
constexpr uint64_t kIndexLevelBaseBytes = 8 << 20;
// No log gets so large, so its files go from level 0 straight to the last level.
constexpr uint64_t kLogLevelBaseBytes = uint64_t{1} << 40;
// A family that is seldom written would keep old logs alive for ever; beyond this it is flushed.
constexpr uint64_t kMaxLogBytes = 32 << 20;
// A new table file, and a log that is seldom synced, go to the disk in steps of this size. All at
// once, they would hold up the syncs of commits.
constexpr uint64_t kWriteBackBytes = 256 << 10;
constexpr int kBloomBitsPerKey = 10;

class BlockJoiner final : public rocksdb::MergeOperator {
 public:
  const char* Name() const override { return "kalamdb.blocks"; }
  bool FullMergeV2(const MergeOperationInput& in, MergeOperationOutput* out) const override {
    return Join(in.existing_value, in.operand_list, /*whole=*/true, &out->new_value);
  }
  bool PartialMergeMulti(const rocksdb::Slice&, const std::deque<rocksdb::Slice>& amendments,
                         std::string* joined, rocksdb::Logger*) const override {
    return Join(nullptr, amendments, /*whole=*/false, joined);
  }

 private:
  template <typename Slices>
  static bool Join(const rocksdb::Slice* block, const Slices& amendments, bool whole,
                   std::string* joined) {
    std::vector<std::string_view> parts;
    parts.reserve(1 + amendments.size());
    if (block != nullptr) parts.emplace_back(block->data(), block->size());
    for (const rocksdb::Slice& part : amendments) parts.emplace_back(part.data(), part.size());
    return JoinBlocks(parts, whole, joined);
  }
};

class EmptyBlockDropper final : public rocksdb::CompactionFilter {
 public:
  const char* Name() const override { return "kalamdb.empty-blocks"; }
  bool Filter(int, const rocksdb::Slice& key, const rocksdb::Slice& value, std::string*,
              bool*) const override {
    return value.empty() && IsOfDeclaredIndex({key.data(), key.size()});
  }
};

// Asks for a compaction of each file that deletes a range of keys, level by level. A family that is
// no longer written would otherwise keep a dropped index for ever.
class CompactRangeDeletions final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return kName; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override {
    return new Collector;
  }

 private:
  static constexpr const char* kName = "kalamdb.range-deletions";
  struct Collector final : rocksdb::TablePropertiesCollector {
    const char* Name() const override { return kName; }
    rocksdb::Status AddUserKey(const rocksdb::Slice&, const rocksdb::Slice&,
                               rocksdb::EntryType type, rocksdb::SequenceNumber,
                               uint64_t) override {
      deletes_range = deletes_range || type == rocksdb::kEntryRangeDeletion;
      return {};
    }
    rocksdb::Status Finish(rocksdb::UserCollectedProperties*) override { return {}; }
    rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
    bool NeedCompact() const override { return deletes_range; }

    bool deletes_range = false;
  };
};

// Compactions can wait for a free core; the commit thread and the I/O threads cannot. RocksDB's own
// switch only offers a niceness of 19, with which a compaction that holds its lock delays writers.
class NiceCompactions final : public rocksdb::EventListener {
 public:
  // RocksDB calls this on the thread that compacts.
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    constexpr int kNiceness = 5;
    LowerThreadPriority(kNiceness);
  }
};

// The thread that writes a table file also opens it, and the reader's many small objects live as
// long as the file. Among the objects of requests, each of them would keep a page resident.
class LastingReaders final : public rocksdb::EventListener {
 public:
  // RocksDB calls these on that thread. A flush opens its file before OnTableFileCreated, and a
  // compaction afterwards.
  void OnTableFileCreationStarted(const rocksdb::TableFileCreationBriefInfo& file) override {
    // A flush of postings allocates for each key, which would cost too much here.
    ExpectLastingObjects(file.reason == rocksdb::TableFileCreationReason::kFlush &&
                         file.cf_name != FamilyName(Family::kPostings));
  }
  void OnTableFileCreated(const rocksdb::TableFileCreationInfo& file) override {
    ExpectLastingObjects(file.status.ok() &&
                         file.reason != rocksdb::TableFileCreationReason::kRecovery);
  }
  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override {
    ExpectLastingObjects(false);
  }
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    ExpectLastingObjects(false);
  }
};

}  // namespace

const std::string& FamilyName(Family family) {
  // kMeta is RocksDB's own default family: it always exists, so it may as well be used.
  static const std::string names[kFamilies] = {rocksdb::kDefaultColumnFamilyName, "rows", "seqs",
                                               "postings"};
  return names[static_cast<int>(family)];
}

rocksdb::DBOptions MakeDbOptions(const StoreOptions& options) {
  rocksdb::DBOptions db;
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.env =
      options.env != nullptr ? static_cast<rocksdb::Env*>(options.env) : rocksdb::Env::Default();
  // One flush at a time: RocksDB 7.8 does not recover when the first of two parallel flushes fails.
  db.max_background_flushes = 1;
  db.max_background_compactions = std::max(1, options.max_background_jobs - 1);
  db.listeners.push_back(std::make_shared<NiceCompactions>());
  db.listeners.push_back(std::make_shared<LastingReaders>());
  db.max_subcompactions = 1;
  db.max_file_opening_threads = 1;
  db.max_open_files = options.max_open_files;
  db.table_cache_numshardbits = 2;
  db.max_total_wal_size = kMaxLogBytes;
  // A torn end of the log (power loss in the middle of a write that was not waited for) is cut off;
  // what was acknowledged with a sync lies before it. Log files are not recycled: this mode rules
  // it out.
  db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  db.writable_file_max_buffer_size = 128 << 10;
  db.bytes_per_sync = db.wal_bytes_per_sync = kWriteBackBytes;
  db.enable_write_thread_adaptive_yield = false;  // writers sleep instead of spinning
  db.allow_concurrent_memtable_write = false;     // HotStore lets one thread write at a time
  db.skip_stats_update_on_db_open = true;
  // What only memory has is of no use, and the disk may be full.
  db.avoid_flush_during_shutdown = true;
  db.info_log = std::make_shared<RocksDbLog>(options.log);
  db.max_manifest_file_size = 4 << 20;
  DisablePeriodicWork(&db);
  return db;
}

rocksdb::ColumnFamilyOptions MakeFamilyOptions(Family family, const StoreOptions& options,
                                               const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions cf;
  cf.write_buffer_size = options.write_buffer_bytes[static_cast<int>(family)];
  cf.memtable_factory = NewMemtableFactory(
      {.hash_bytes = TakesBlocks(family) ? cf.write_buffer_size / 16 : 0,
       .filter_bytes = family == Family::kRows ? cf.write_buffer_size / 128 : 0});
  // HotStore lets writes wait much earlier. RocksDB refuses a flush while it stops writes itself.
  cf.max_write_buffer_number = 64;
  cf.level0_stop_writes_trigger = 1 << 20;
  cf.arena_block_size = std::min<size_t>(64 << 10, cf.write_buffer_size / 8);
  cf.target_file_size_base = kTargetFileBytes;
  cf.target_file_size_multiplier = 2;
  cf.max_bytes_for_level_base = kLevelBaseBytes;
  cf.num_levels = kLevels;
  if (family != Family::kMeta) cf.sst_partitioner_factory = NewLongKeyPartitioning();
  if (family == Family::kMeta && options.holds_log) {
    // RocksDB moves a file down unchanged if it overlaps no other. A file with both the log's
    // newest keys and the keys behind them would overlap every later one.
    cf.sst_partitioner_factory = rocksdb::NewSstPartitionerFixedPrefixFactory(1);
    cf.max_bytes_for_level_base = kLogLevelBaseBytes;
  }
  cf.level_compaction_dynamic_level_bytes = true;
  cf.compression = family == Family::kMeta ? rocksdb::kNoCompression : rocksdb::kLZ4Compression;

  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  // Everything that is read from files is charged to the one bounded cache. Indexes and filters are
  // cut into blocks of a page, so that a look-up in a store much larger than the cache reads three
  // small blocks and not a whole filter.
  table.cache_index_and_filter_blocks = true;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.metadata_block_size = 4 << 10;
  // Index entries share their prefixes instead of being compressed: they stay small in the cache.
  table.index_block_restart_interval = 8;
  table.enable_index_compression = false;
  // table_format.h reads this form.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.block_size = 4 << 10;
  if (family == Family::kSeqs) {
    // A look-up through an index searches every file of level 0, for no filter can tell it which
    // have nothing. Half of RocksDB's default; the memtable is larger instead.
    cf.level0_file_num_compaction_trigger = 2;
  }
  if (family == Family::kPostings) {
    cf.table_properties_collector_factories.push_back(std::make_shared<CompactRangeDeletions>());
  }
  if (family == Family::kSeqs || family == Family::kPostings) {
    cf.target_file_size_base = kIndexTargetFileBytes;
    cf.max_bytes_for_level_base = kIndexLevelBaseBytes;
  }
  if (TakesBlocks(family)) {
    cf.merge_operator = std::make_shared<BlockJoiner>();
    static const EmptyBlockDropper* const dropper = new EmptyBlockDropper;  // outlives every store
    cf.compaction_filter = dropper;
  }
  if (family == Family::kRows) {
    // Primary keys are looked up one by one, most often in vain: an insert asks whether its key is
    // new.
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
    table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  }
  cf.table_factory = NewTablesWithBoundedPins(std::move(table));
  return cf;
}

}  // namespace kalamdb::storage

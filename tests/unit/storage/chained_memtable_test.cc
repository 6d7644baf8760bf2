// RocksDB with its own skip list is the judge: both stores get the same writes and reads.
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/merge_operator.h>

#include <atomic>
#include <random>
#include <thread>

#include "../base/sized.h"
#include "librocksdb/memtable_order.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

class Concatenation final : public rocksdb::AssociativeMergeOperator {
 public:
  const char* Name() const override { return "concatenation"; }
  bool Merge(const rocksdb::Slice&, const rocksdb::Slice* before, const rocksdb::Slice& more,
             std::string* both, rocksdb::Logger*) const override {
    *both = (before != nullptr ? before->ToString() : "") + more.ToString();
    return true;
  }
};

struct MergingStore {
  // 0: RocksDB's own memtable.
  explicit MergingStore(size_t hash_bytes) {
    rocksdb::Options options;
    options.create_if_missing = true;
    options.allow_concurrent_memtable_write = false;
    options.merge_operator = std::make_shared<Concatenation>();
    if (hash_bytes != 0) options.memtable_factory = NewMemtableFactory({.hash_bytes = hash_bytes});
    rocksdb::DB* opened = nullptr;
    EXPECT_TRUE(rocksdb::DB::Open(options, directory.path(), &opened).ok());
    db.reset(opened);
  }

  TempDir directory;
  std::unique_ptr<rocksdb::DB> db;
};

// What a store shows during the random writes and reads of one seed.
std::vector<std::string> Transcript(size_t hash_bytes, unsigned seed) {
  const MergingStore store(hash_bytes);
  rocksdb::DB& db = *store.db;
  std::mt19937 chance(seed);
  // Every third key is too long for a length of one byte.
  const auto any_key = [&] {
    const auto number = chance() % (chance() % 2 == 0 ? 3 : 30);
    return std::to_string(number) + std::string(number % 3 == 0 ? 130 : 0, 'k');
  };
  const unsigned between_other_writes =
      seed % 2 == 0 ? 10 : 400;  // few: chains grow to their limit
  std::vector<const rocksdb::Snapshot*> snapshots = {nullptr};
  std::vector<std::string> seen;
  for (int step = 0; step < 2000; ++step) {
    const std::string key = any_key();
    const std::string value =
        std::to_string(step) + std::string(chance() % 100 == 0 ? 300 : chance() % 8, '.');
    const auto kind = chance() % between_other_writes;
    EXPECT_TRUE((kind == 0   ? db.Put({}, key, value)
                 : kind == 1 ? db.Delete({}, key)
                 : kind == 2 ? db.DeleteRange({}, db.DefaultColumnFamily(), key, key + "z")
                             : db.Merge({}, key, value))
                    .ok());
    if (chance() % 50 == 0) snapshots.push_back(db.GetSnapshot());
    EXPECT_TRUE(step != 1500 || db.Flush({}).ok());
    if (chance() % 8 != 0) continue;

    rocksdb::ReadOptions read;
    read.snapshot = snapshots[chance() % snapshots.size()];
    std::string found;
    seen.push_back(db.Get(read, any_key(), &found).ok() ? found : "none");
    const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(read));
    for (int moves = 0; moves < 10; ++moves) {
      const auto move = chance() % (it->Valid() ? 12 : 4);
      if (move == 0) it->SeekToFirst();
      if (move == 1) it->SeekToLast();
      if (move == 2) it->Seek(any_key());
      if (move == 3) it->SeekForPrev(any_key());
      if (move > 3) move % 2 == 0 ? it->Next() : it->Prev();
      seen.push_back(it->Valid() ? it->key().ToString() + "=" + it->value().ToString() : "end");
    }
  }
  for (const rocksdb::Snapshot* snapshot : snapshots) db.ReleaseSnapshot(snapshot);
  return seen;
}

TEST(ChainedMemtable, ShowsWhatRocksDbsOwnShows) {
  for (unsigned seed = 0; seed < Sized(2U, 20U); ++seed) {
    const std::vector<std::string> expected = Transcript(0, seed);
    // With few places, keys push each other out of the hash table.
    for (const size_t hash_bytes : {64U, 4096U}) {
      EXPECT_TRUE(Transcript(hash_bytes, seed) == expected) << seed << " " << hash_bytes;
    }
  }
}

TEST(ChainedMemtable, ReadersSeeWholeBatchesWhileChainsGrow) {
  const MergingStore store(4096);
  std::atomic<bool> written = false;
  std::thread writer([&] {
    for (int i = 0; i < 3000; ++i) {
      rocksdb::WriteBatch batch;
      for (const char* key : {"a", "b", "c"}) EXPECT_TRUE(batch.Merge(key, "x").ok());
      EXPECT_TRUE(store.db->Write({}, &batch).ok());
    }
    written = true;
  });
  std::vector<size_t> sizes;
  for (bool last = false; !last;) {
    last = written;
    sizes.clear();
    const std::unique_ptr<rocksdb::Iterator> it(store.db->NewIterator({}));
    for (it->SeekToFirst(); it->Valid(); it->Next()) sizes.push_back(it->value().size());
    for (it->SeekToLast(); it->Valid(); it->Prev()) sizes.push_back(it->value().size());
    EXPECT_TRUE(sizes.empty() || sizes == std::vector(6, sizes[0]));
  }
  writer.join();
  EXPECT_EQ(sizes, std::vector<size_t>(6, 3000));
}

}  // namespace
}  // namespace kalamdb::storage

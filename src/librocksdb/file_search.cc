// RocksDB has no interface for what file_search.h changes. So the linker routes its search of one
// file through SearchFile below (--wrap in cmake/library-hooks.cmake). The symbols spell all
// parameter types: with a RocksDB that has others, the program does not link.
#include "librocksdb/file_search.h"

#include <rocksdb/status.h>

#include <cstddef>

#include "librocksdb/internal_key.h"

namespace kalamdb::storage {

// The first members of the private rocksdb::FileMetaData.
struct FileMetaData {
  void* reader;
  uint64_t number;  // the highest bits are zero in a store with one directory
  uint64_t bytes;
};
// As the private rocksdb::ParsedInternalKey.
struct ParsedInternalKey {
  rocksdb::Slice key;
  uint64_t sequence;
  uint8_t kind;
};

// rocksdb::GetContext::SaveValue, which copies the value and applies newer amendments to it.
bool SaveValue(void* context, const ParsedInternalKey& key, const rocksdb::Slice& value,
               bool* matched, void* owner_of_value) __asm__(KDB_SAVE_VALUE);

// rocksdb::TableCache::Get, whose class is private.
using TableCacheGet = rocksdb::Status(void* cache, const void* options, const void* comparator,
                                      const FileMetaData& file, const rocksdb::Slice& key,
                                      void* context, const void* prefix_extractor, void* histogram,
                                      bool skip_filter, int level, size_t most_pinned_bytes);
TableCacheGet SearchFileInRocksDb __asm__("__real_" KDB_TABLE_CACHE_GET);
TableCacheGet SearchFile __asm__("__wrap_" KDB_TABLE_CACHE_GET);

namespace {

// A thread that inserts and updates in turn keeps the filter.
constexpr int kConvincingHits = 4;

thread_local int hits_in_a_row = 0;  // at most kConvincingHits
thread_local PointReader* point_reader = nullptr;

// False: `context` is unchanged. Not inlined, so that other look-ups need no stack for the buffers.
[[gnu::noinline]] bool SearchByPointReader(const FileMetaData& file, InternalKey sought,
                                           void* context) {
  PointReader::Buffers buffers;
  const std::optional<StoredValue> found =
      point_reader->Find({file.number, file.bytes}, sought.key(), sought.sequence(), &buffers);
  if (!found) return false;
  bool matched = false;
  SaveValue(context, {sought.key(), found->sequence, InternalKey::kValue}, found->value, &matched,
            nullptr);
  return true;
}

}  // namespace

void NoteLookUp(bool found) {
  if (!found) {
    hits_in_a_row = 0;
  } else if (hits_in_a_row < kConvincingHits) {
    ++hits_in_a_row;
  }
}

PointReadScope::PointReadScope(PointReader* reader) { point_reader = reader; }
PointReadScope::~PointReadScope() { point_reader = nullptr; }

rocksdb::Status SearchFile(void* cache, const void* options, const void* comparator,
                           const FileMetaData& file, const rocksdb::Slice& key, void* context,
                           const void* prefix_extractor, void* histogram, bool skip_filter,
                           int level, size_t most_pinned_bytes) {
  if (point_reader != nullptr &&
      SearchByPointReader(file, InternalKey(key.ToStringView()), context)) {
    return {};
  }
  const bool expects_key = level == kLevels - 1 && hits_in_a_row == kConvincingHits;
  return SearchFileInRocksDb(cache, options, comparator, file, key, context, prefix_extractor,
                             histogram, skip_filter || expects_key, level, most_pinned_bytes);
}

}  // namespace kalamdb::storage

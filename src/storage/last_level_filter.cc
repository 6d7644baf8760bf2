// RocksDB can skip this filter only for all look-ups of a family, and then builds none, although
// inserts need it. So the linker routes RocksDB's search of one file through SearchFile below
// (--wrap in cmake/library-hooks.cmake). The symbol spells all parameter types: with a RocksDB that has
// others, the program does not link.
#include "storage/last_level_filter.h"

#include <rocksdb/status.h>

#include <cstddef>

#include "storage/rocksdb_options.h"

namespace kalamdb::storage {
namespace {

// A thread that inserts and updates in turn keeps the filter.
constexpr int kConvincingHits = 4;

thread_local int hits_in_a_row = 0;  // at most kConvincingHits

}  // namespace

void NoteLookUp(bool found) {
  if (!found) {
    hits_in_a_row = 0;
  } else if (hits_in_a_row < kConvincingHits) {
    ++hits_in_a_row;
  }
}

// rocksdb::TableCache::Get, whose class is private. Its references are passed on as pointers.
using TableCacheGet = rocksdb::Status(void* cache, const void* options, const void* comparator,
                                      const void* file, const void* key, void* context,
                                      const void* prefix_extractor, void* histogram,
                                      bool skip_filter, int level, size_t most_pinned_bytes);
TableCacheGet SearchFileInRocksDb __asm__("__real_" KDB_TABLE_CACHE_GET);
TableCacheGet SearchFile __asm__("__wrap_" KDB_TABLE_CACHE_GET);

rocksdb::Status SearchFile(void* cache, const void* options, const void* comparator,
                           const void* file, const void* key, void* context,
                           const void* prefix_extractor, void* histogram, bool skip_filter,
                           int level, size_t most_pinned_bytes) {
  const bool expects_key = level == kLevels - 1 && hits_in_a_row == kConvincingHits;
  return SearchFileInRocksDb(cache, options, comparator, file, key, context, prefix_extractor,
                             histogram, skip_filter || expects_key, level, most_pinned_bytes);
}

}  // namespace kalamdb::storage

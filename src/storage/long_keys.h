// Bounds the memory that RocksDB takes for the indexes of files with long keys.
#pragma once

#include <rocksdb/sst_partitioner.h>
#include <rocksdb/table.h>
#include <rocksdb/table_properties.h>

#include <memory>

namespace kalamdb::storage {

// Ends the files of a compaction early. RocksDB keeps the index of a file in memory until the file
// ends, and ends a file by its compressed size. Long keys that compress well would make that index
// hundreds of megabytes.
std::shared_ptr<rocksdb::SstPartitionerFactory> NewLongKeyPartitioning();
// Whether that partitioning would keep two such files apart. It judges by the average key.
bool IsFullOfKeys(const rocksdb::TableProperties& file);

// Block-based tables that pin the top level of their index only while the block cache has room.
// Pinning makes reads of a large table faster, but with long keys the top levels grow to a quarter
// of the data (decision 078).
std::shared_ptr<rocksdb::TableFactory> NewTablesWithBoundedPins(
    rocksdb::BlockBasedTableOptions options);

}  // namespace kalamdb::storage

// Finds one key in one table file with a single read, at less than half the cost of RocksDB's own
// reader (docs/decisions/087-a-point-read-searches-its-file.md).
//
// It only ever reports a value that it has found. RocksDB searches the file in every other case: a
// missing key, a deletion, a long block, a failed read or a wrong checksum.
#pragma once

#include <rocksdb/file_system.h>

#include <array>
#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "librocksdb/table_format.h"

namespace kalamdb::storage {

// It is also a file system that passes everything on, and so learns of the table files that RocksDB
// has open. It opens none itself. Thread-safe.
class PointReader final : public rocksdb::FileSystemWrapper {
 public:
  // A data block has 4 KiB and the rest of its last row. Longer rows gain from the block cache.
  static constexpr size_t kLongestDataBlock = 8 << 10;
  // Room for a data block, as it is stored and as it is unpacked.
  struct Buffers {
    std::array<char, kLongestDataBlock> stored, unpacked;
  };
  struct Table {
    uint64_t number, bytes;
  };

  // Keeps up to `index_bytes` of the files' indexes in memory. With too few, it finds nothing.
  PointReader(std::shared_ptr<rocksdb::FileSystem> target, std::string directory,
              size_t index_bytes);
  const char* Name() const override { return "KalamdbPointReader"; }

  // The newest version of `key` up to `sequence` that the file has. The value lies in `buffers`.
  std::optional<StoredValue> Find(Table table, std::string_view key, uint64_t sequence,
                                  Buffers* buffers) noexcept;
  // Frees the indexes.
  void Clear();
  [[nodiscard]] size_t memory_bytes() const;
  // How many values it has found.
  [[nodiscard]] uint64_t hits() const { return hits_.load(std::memory_order_relaxed); }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* dbg) override;

 private:
  class OpenFile;
  class ListedFile;
  using BlockName = std::pair<uint64_t, uint64_t>;  // number of the file, offset

  std::shared_ptr<OpenFile> FileWorthSearching(uint64_t number);
  std::optional<StoredValue> Search(const OpenFile& file, Table table, std::string_view key,
                                    uint64_t sequence, Buffers* buffers);
  // Searches a block of an index. If it is not in memory, `read` returns it.
  template <typename Read>
  std::optional<BlockHandle> SearchIndex(BlockName name, std::string_view key, const Read& read);
  void KeepIndexBlock(BlockName name, std::string block);

  const std::string directory_;
  const size_t most_index_bytes_;
  std::atomic<uint64_t> hits_{0};
  mutable std::mutex mutex_;  // guards all that follows
  // A store never uses the number of a file again, so the blocks of a deleted file may stay.
  boost::unordered_flat_map<BlockName, std::string> index_blocks_;
  size_t index_bytes_ = 0;
  size_t eviction_turn_ = 0;
  // By number. Two threads of RocksDB may open a file at the same time.
  std::unordered_multimap<uint64_t, std::shared_ptr<OpenFile>> files_;
};

}  // namespace kalamdb::storage

#include "librocksdb/point_reader.h"

#include <algorithm>
#include <new>
#include <utility>

#include "librocksdb/numbered_files.h"

namespace kalamdb::storage {
namespace {

// With less memory for indexes, most look-ups would read them again.
constexpr size_t kLeastIndexBytes = 128 << 10;
// Of a block that is no data block. Only an index of very long keys has a longer one.
constexpr size_t kLongestMetaBlock = 32 << 10;
// Names the top level of an index in the cache. Its real offset stands in the footer.
constexpr uint64_t kTopLevel = UINT64_MAX;

size_t MemoryOfIndexBlock(const std::string& block) {
  constexpr size_t kSlotBytes = 128;  // in the hash table, with its empty slots
  static_assert(kLongestMetaBlock + kSlotBytes < kLeastIndexBytes);
  return block.size() + kSlotBytes;
}

}  // namespace

class PointReader::OpenFile {
 public:
  explicit OpenFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file) : file_(std::move(file)) {}
  [[nodiscard]] rocksdb::FSRandomAccessFile* file() const { return file_.get(); }

  // A search in vain costs about as much as one that succeeds saves. So a file is searched while
  // most searches succeed. Otherwise RocksDB's Bloom filter does better, and only a few look-ups
  // try again. Threads may overwrite each other's counts.
  bool IsWorthSearching() {
    const int credit = credit_.load(std::memory_order_relaxed);
    if (credit < 0) credit_.store(credit + 1, std::memory_order_relaxed);
    return credit >= 0;
  }
  void NoteSearch(bool found) {
    constexpr int kMostCredit = 8, kSkippedLookUps = 32;
    const int credit = credit_.load(std::memory_order_relaxed);
    const int after_miss = credit > 0 ? credit - 1 : -kSkippedLookUps;
    credit_.store(found ? std::min(credit + 1, kMostCredit) : after_miss,
                  std::memory_order_relaxed);
  }

  // The result lies in one of the two buffers.
  std::optional<std::string_view> ReadBlock(BlockHandle block, std::span<char> stored,
                                            std::span<char> unpacked) const {
    if (block.size > stored.size() - kBlockTrailerBytes) return {};
    return UnpackBlock(Read(block.offset, stored.first(block.size + kBlockTrailerBytes)), unpacked);
  }

  // Empty: it cannot be read. Only data blocks are compressed.
  [[nodiscard]] std::string ReadMetaBlock(BlockHandle block) const {
    if (block.size > kLongestMetaBlock) return {};
    std::string bytes(block.size + kBlockTrailerBytes, '\0');
    bytes.resize(ReadBlock(block, bytes, {}).value_or("").size());
    return bytes;
  }

  // Empty also if the file has anything that changes the meaning of its blocks.
  [[nodiscard]] std::string ReadTopLevelOfIndex(uint64_t file_bytes) const {
    char end[kTableFooterBytes];
    if (file_bytes < sizeof end) return {};
    const std::optional<TableFooter> footer = ParseTableFooter(Read(file_bytes - sizeof end, end));
    if (!footer) return {};
    const std::optional<BlockHandle> properties = FindProperties(ReadMetaBlock(footer->metaindex));
    if (!properties || !HasPlainIndex(ReadMetaBlock(*properties))) return {};
    return ReadMetaBlock(footer->index);
  }

 private:
  // Fills `to` and returns it. Empty: that failed.
  std::string_view Read(uint64_t offset, std::span<char> to) const {
    rocksdb::Slice read;
    const bool whole = file_->Read(offset, to.size(), {}, &read, to.data(), nullptr).ok() &&
                       read.size() == to.size() && read.data() == to.data();
    return {to.data(), whole ? to.size() : 0};
  }

  const std::unique_ptr<rocksdb::FSRandomAccessFile> file_;
  std::atomic<int> credit_{0};  // below 0: so many look-ups skip the file
};

// What RocksDB holds. The file is listed for as long as this lives.
class PointReader::ListedFile final : public rocksdb::FSRandomAccessFileWrapper {
 public:
  ListedFile(PointReader* reader, uint64_t number, std::shared_ptr<OpenFile> file)
      : FSRandomAccessFileWrapper(file->file()),
        reader_(reader),
        number_(number),
        file_(std::move(file)) {
    const std::lock_guard lock(reader_->mutex_);
    reader_->files_.emplace(number_, file_);
  }
  ~ListedFile() override {
    const std::lock_guard lock(reader_->mutex_);
    const auto [begin, end] = reader_->files_.equal_range(number_);
    reader_->files_.erase(std::find_if(begin, end, [&](auto& f) { return f.second == file_; }));
  }

 private:
  PointReader* const reader_;
  const uint64_t number_;
  const std::shared_ptr<OpenFile> file_;
};

PointReader::PointReader(std::shared_ptr<rocksdb::FileSystem> target, std::string directory,
                         size_t index_bytes)
    : FileSystemWrapper(std::move(target)),
      directory_(std::move(directory)),
      most_index_bytes_(index_bytes) {}

rocksdb::IOStatus PointReader::NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* result, rocksdb::IODebugContext* dbg) {
  rocksdb::IOStatus opened = target()->NewRandomAccessFile(path, options, result, dbg);
  const uint64_t number = FileNumber(path, directory_, ".sst");
  if (opened.ok() && most_index_bytes_ >= kLeastIndexBytes && number != 0) {
    *result =
        std::make_unique<ListedFile>(this, number, std::make_shared<OpenFile>(std::move(*result)));
  }
  return opened;
}

std::shared_ptr<PointReader::OpenFile> PointReader::FileWorthSearching(uint64_t number) {
  const std::lock_guard lock(mutex_);
  const auto listed = files_.find(number);
  return listed != files_.end() && listed->second->IsWorthSearching() ? listed->second : nullptr;
}

template <typename Read>
std::optional<BlockHandle> PointReader::SearchIndex(BlockName name, std::string_view key,
                                                    const Read& read) {
  {
    const std::lock_guard lock(mutex_);
    const auto kept = index_blocks_.find(name);
    if (kept != index_blocks_.end()) return FindInIndex(kept->second, key);
  }
  std::string block = read();
  const std::optional<BlockHandle> found = FindInIndex(block, key);
  if (!block.empty()) KeepIndexBlock(name, std::move(block));
  return found;
}

// Evicts without regard to use. An order of use would cost every hit more than it saves the misses.
void PointReader::KeepIndexBlock(BlockName name, std::string block) {
  constexpr size_t kEvictsOneIn = 8;
  const size_t bytes = MemoryOfIndexBlock(block);
  const std::lock_guard lock(mutex_);
  while (index_bytes_ + bytes > most_index_bytes_) {
    erase_if(index_blocks_, [this](const auto& kept) {
      if (++eviction_turn_ % kEvictsOneIn != 0) return false;
      index_bytes_ -= MemoryOfIndexBlock(kept.second);
      return true;
    });
  }
  if (index_blocks_.try_emplace(name, std::move(block)).second) index_bytes_ += bytes;
}

void PointReader::Clear() {
  decltype(index_blocks_) freed;  // after the lock
  const std::lock_guard lock(mutex_);
  freed.swap(index_blocks_);
  index_bytes_ = 0;
}

size_t PointReader::memory_bytes() const {
  const std::lock_guard lock(mutex_);
  return index_bytes_;
}

std::optional<StoredValue> PointReader::Search(const OpenFile& file, Table table,
                                               std::string_view key, uint64_t sequence,
                                               Buffers* buffers) {
  const std::optional<BlockHandle> partition = SearchIndex(
      {table.number, kTopLevel}, key, [&] { return file.ReadTopLevelOfIndex(table.bytes); });
  if (!partition) return {};
  const std::optional<BlockHandle> data = SearchIndex(
      {table.number, partition->offset}, key, [&] { return file.ReadMetaBlock(*partition); });
  if (!data) return {};
  const auto block = file.ReadBlock(*data, buffers->stored, buffers->unpacked);
  return block ? FindInDataBlock(*block, key, sequence) : std::nullopt;
}

std::optional<StoredValue> PointReader::Find(Table table, std::string_view key, uint64_t sequence,
                                             Buffers* buffers) noexcept {
  const std::shared_ptr<OpenFile> file = FileWorthSearching(table.number);
  if (file == nullptr) return {};
  try {
    const std::optional<StoredValue> found = Search(*file, table, key, sequence, buffers);
    file->NoteSearch(found.has_value());
    if (found) hits_.fetch_add(1, std::memory_order_relaxed);
    return found;
  } catch (const std::bad_alloc&) {
    return {};
  }
}

}  // namespace kalamdb::storage

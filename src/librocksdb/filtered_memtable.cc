#include "librocksdb/filtered_memtable.h"

#include <algorithm>
#include <atomic>
#include <span>
#include <string_view>

#include "librocksdb/memtable_entry.h"

namespace kalamdb::storage {
namespace {

// A skip list of fewer entries is searched as fast as a filter is asked.
constexpr size_t kEntriesWithoutFilter = 64;

class FilteredMemtable final : public rocksdb::MemTableRep {
 public:
  FilteredMemtable(std::unique_ptr<MemTableRep> list, rocksdb::Allocator* allocator,
                   size_t filter_bytes)
      : MemTableRep(allocator),
        list_(std::move(list)),
        word_count_(std::max<size_t>(1, filter_bytes / sizeof(Word))) {}

  // RocksDB writes the entry and inserts it at once.
  rocksdb::KeyHandle Allocate(size_t bytes, char** entry) override {
    const rocksdb::KeyHandle node = list_->Allocate(bytes, entry);
    written_ = *entry;
    return node;
  }
  // RocksDB publishes the entry's sequence number afterwards, and with it the filter's bits.
  void Insert(rocksdb::KeyHandle node) override {
    list_->Insert(node);
    if (Word* const words = words_.load(std::memory_order_relaxed); words != nullptr) {
      Add(words, written_);
    } else if (++entries_ > kEntriesWithoutFilter) {
      MakeFilter();
    }
  }
  void Get(const rocksdb::LookupKey& key, void* argument,
           bool (*visit)(void*, const char*)) override {
    if (const Word* const words = words_.load(std::memory_order_acquire); words != nullptr) {
      const auto [word, bits] = PlaceOf(SoughtEntry(key));
      if ((words[word].load(std::memory_order_relaxed) & bits) != bits) return;
    }
    list_->Get(key, argument, visit);
  }

  Iterator* GetIterator(rocksdb::Arena* arena) override { return list_->GetIterator(arena); }
  bool Contains(const char* entry) const override { return list_->Contains(entry); }
  uint64_t ApproximateNumEntries(const rocksdb::Slice& begin, const rocksdb::Slice& end) override {
    return list_->ApproximateNumEntries(begin, end);
  }
  size_t ApproximateMemoryUsage() override { return 0; }  // beside the allocator's

 private:
  using Word = std::atomic<uint64_t>;
  struct Place {
    size_t word;
    uint64_t bits;
  };

  // A key sets three bits of one word.
  [[nodiscard]] Place PlaceOf(const char* entry) const {
    const size_t hash = std::hash<std::string_view>()(MemtableEntry(entry).key());
    const auto bit = [hash](int shift) { return uint64_t{1} << (hash >> shift & 63); };
    return {(hash >> 32) * word_count_ >> 32, bit(0) | bit(6) | bit(12)};
  }
  void Add(Word* words, const char* entry) const {
    const auto [word, bits] = PlaceOf(entry);
    words[word].store(words[word].load(std::memory_order_relaxed) | bits,
                      std::memory_order_relaxed);
  }
  void MakeFilter() {
    char* room = nullptr;
    MemTableRep::Allocate(word_count_ * sizeof(Word) + kArenaAlignment - 1, &room);
    const std::span words(static_cast<Word*>(AlignedInArena(room)), word_count_);
    std::ranges::uninitialized_value_construct(words);
    const std::unique_ptr<Iterator> entries(list_->GetIterator(nullptr));
    for (entries->SeekToFirst(); entries->Valid(); entries->Next())
      Add(words.data(), entries->key());
    words_.store(words.data(), std::memory_order_release);
  }

  const std::unique_ptr<MemTableRep> list_;
  const size_t word_count_;
  std::atomic<Word*> words_{nullptr};
  size_t entries_ = 0;             // until the filter is made
  const char* written_ = nullptr;  // between Allocate and Insert
};

}  // namespace

std::unique_ptr<rocksdb::MemTableRep> NewFilteredMemtable(
    std::unique_ptr<rocksdb::MemTableRep> list, rocksdb::Allocator* allocator,
    size_t filter_bytes) {
  return std::make_unique<FilteredMemtable>(std::move(list), allocator, filter_bytes);
}

}  // namespace kalamdb::storage

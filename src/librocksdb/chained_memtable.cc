// An amendment in the skip list is a head. Behind its bytes lies a pointer to its chain:
//
//   head -> newest link -> older link -> ... -> null
//
// Newer versions of a key come first, so the order is: the links as they are chained, then the
// head. That holds as long as no other entry of the key comes between them. Every write of a key
// therefore either extends its chain or makes the hash table forget the head.
#include "librocksdb/chained_memtable.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <new>
#include <span>
#include <string_view>

#include "librocksdb/memtable_entry.h"

namespace kalamdb::storage {
namespace {

using rocksdb::MemTableRep;

// Allocator is the only base of Arena. RocksDB's installed headers only name both.
rocksdb::Allocator* AllocatorOf(rocksdb::Arena* arena) {
  return reinterpret_cast<rocksdb::Allocator*>(arena);
}

// A seek and a step backwards walk a chain from its beginning.
constexpr uint32_t kLongestChain = 64;

struct Link {
  const Link* older;
  [[nodiscard]] const char* entry() const { return reinterpret_cast<const char*>(this + 1); }
};
using Chain = std::atomic<const Link*>;

constexpr size_t kChainRoom = sizeof(Chain) + kArenaAlignment - 1;

Chain* ChainOf(const MemtableEntry& head) {
  return static_cast<Chain*>(AlignedInArena(head.end()));
}

// Null: no amendment is chained to this entry of the skip list.
const Link* NewestLink(const char* listed) {
  const MemtableEntry entry(listed);
  return entry.is_amendment() ? ChainOf(entry)->load(std::memory_order_acquire) : nullptr;
}

class ChainIterator final : public MemTableRep::Iterator {
 public:
  // It owns `heads`, of which an arena may own the memory.
  ChainIterator(Iterator* heads, bool in_arena, const MemTableRep::KeyComparator& order)
      : heads_(heads), in_arena_(in_arena), order_(order) {}
  ~ChainIterator() override { in_arena_ ? std::destroy_at(heads_) : delete heads_; }

  bool Valid() const override { return heads_->Valid(); }
  const char* key() const override { return link_ != nullptr ? link_->entry() : heads_->key(); }
  void Next() override {
    if (link_ != nullptr) {
      link_ = link_->older;
    } else {
      heads_->Next();
      EnterChain();
    }
  }
  void Prev() override {
    const Link* newer = nullptr;
    for (const Link* at = NewestLink(heads_->key()); at != link_; at = at->older) newer = at;
    link_ = newer;
    if (newer == nullptr) heads_->Prev();
  }
  void Seek(const rocksdb::Slice& sought, const char* as_entry) override {
    heads_->Seek(sought, as_entry);
    EnterChain();
    while (link_ != nullptr && order_(link_->entry(), sought) < 0) link_ = link_->older;
  }
  void SeekForPrev(const rocksdb::Slice& sought, const char* as_entry) override {
    Seek(sought, as_entry);
    if (!Valid()) SeekToLast();
    while (Valid() && order_(key(), sought) > 0) Prev();
  }
  void SeekToFirst() override {
    heads_->SeekToFirst();
    EnterChain();
  }
  void SeekToLast() override {
    heads_->SeekToLast();
    link_ = nullptr;
  }

 private:
  void EnterChain() { link_ = heads_->Valid() ? NewestLink(heads_->key()) : nullptr; }

  Iterator* const heads_;
  const bool in_arena_;
  const MemTableRep::KeyComparator& order_;
  const Link* link_ = nullptr;  // null: it stands on the entry of the skip list
};

class ChainedMemtable final : public MemTableRep {
 public:
  ChainedMemtable(std::unique_ptr<MemTableRep> list, const KeyComparator& order,
                  rocksdb::Allocator* allocator, size_t hash_bytes)
      : MemTableRep(allocator), list_(std::move(list)), order_(order), hash_bytes_(hash_bytes) {}

  // RocksDB writes the entry and inserts it at once. The place of a small entry is known only at
  // the insert.
  rocksdb::KeyHandle Allocate(size_t bytes, char** entry) override {
    rocksdb::KeyHandle node = nullptr;
    *entry = small_entry_;
    if (bytes > sizeof small_entry_) node = list_->Allocate(bytes + kChainRoom, entry);
    written_ = {*entry, bytes};
    return node;
  }
  void Insert(rocksdb::KeyHandle node) override {
    const MemtableEntry entry(written_.data());
    const bool amends = entry.is_amendment();
    if (amends && slots_.empty()) MakeSlots();
    Slot* slot = nullptr;
    if (!slots_.empty()) {
      const size_t hash = std::hash<std::string_view>()(entry.key());
      const auto tag = static_cast<uint32_t>(hash >> 32);
      slot = &slots_[static_cast<uint32_t>(hash) * uint64_t{slots_.size()} >> 32];
      const bool known = slot->tag == tag && slot->head != nullptr &&
                         MemtableEntry(slot->head).key() == entry.key();
      if (known && amends && node == nullptr && slot->links < kLongestChain) return Extend(slot);
      if (known || amends) *slot = {.tag = tag};
    }
    char* listed = written_.data();
    if (node == nullptr) {
      node = list_->Allocate(written_.size() + (amends ? kChainRoom : 0), &listed);
      std::memcpy(listed, written_.data(), written_.size());
    }
    if (amends) {
      new (ChainOf(MemtableEntry(listed))) Chain(nullptr);
      slot->head = listed;
    }
    list_->Insert(node);
  }

  void Get(const rocksdb::LookupKey& key, void* argument,
           bool (*visit)(void*, const char*)) override {
    auto visit_chain = [&](const char* listed) {
      for (const Link* link = NewestLink(listed); link != nullptr; link = link->older) {
        if (order_(link->entry(), SoughtEntry(key)) < 0) continue;
        if (!visit(argument, link->entry())) return false;
      }
      return visit(argument, listed);
    };
    list_->Get(key, &visit_chain, [](void* function, const char* listed) {
      return (*static_cast<decltype(visit_chain)*>(function))(listed);
    });
  }
  Iterator* GetIterator(rocksdb::Arena* arena) override {
    if (arena == nullptr) return new ChainIterator(list_->GetIterator(nullptr), false, order_);
    // The interface reaches an allocator only through a memtable.
    ChainedMemtable of_arena(nullptr, order_, AllocatorOf(arena), 0);
    return new (of_arena.AllocateAligned(sizeof(ChainIterator)))
        ChainIterator(list_->GetIterator(arena), true, order_);
  }
  bool Contains(const char* entry) const override {
    ChainIterator it(list_->GetIterator(nullptr), false, order_);
    it.Seek(order_.decode_key(entry), entry);
    return it.Valid() && order_(it.key(), entry) == 0;
  }
  // A chain counts as one.
  uint64_t ApproximateNumEntries(const rocksdb::Slice& begin, const rocksdb::Slice& end) override {
    return list_->ApproximateNumEntries(begin, end);
  }
  size_t ApproximateMemoryUsage() override { return 0; }  // beside the allocator's

 private:
  // The newest head of one key; another key that hashes to this slot replaces it. Only the writer
  // reads it.
  struct Slot {
    const char* head = nullptr;
    // More bits of the hash: they tell most other keys apart without reading the head.
    uint32_t tag = 0;
    uint32_t links = 0;
  };

  void* AllocateAligned(size_t bytes) {
    char* room = nullptr;
    MemTableRep::Allocate(bytes + kArenaAlignment - 1, &room);
    return AlignedInArena(room);
  }
  void MakeSlots() {
    const size_t count = std::max<size_t>(1, hash_bytes_ / sizeof(Slot));
    slots_ = {static_cast<Slot*>(AllocateAligned(count * sizeof(Slot))), count};
    std::ranges::uninitialized_value_construct(slots_);
  }
  void Extend(Slot* slot) {
    Chain* const chain = ChainOf(MemtableEntry(slot->head));
    auto* const link = new (AllocateAligned(sizeof(Link) + written_.size()))
        Link{chain->load(std::memory_order_relaxed)};
    std::memcpy(link + 1, written_.data(), written_.size());
    chain->store(link, std::memory_order_release);
    ++slot->links;
  }

  const std::unique_ptr<MemTableRep> list_;
  const KeyComparator& order_;
  const size_t hash_bytes_;
  std::span<Slot> slots_;
  std::span<char> written_;  // between Allocate and Insert
  char small_entry_[256];
};

}  // namespace

std::unique_ptr<MemTableRep> NewChainedMemtable(std::unique_ptr<MemTableRep> list,
                                                const MemTableRep::KeyComparator& order,
                                                rocksdb::Allocator* allocator, size_t hash_bytes) {
  return std::make_unique<ChainedMemtable>(std::move(list), order, allocator, hash_bytes);
}

}  // namespace kalamdb::storage

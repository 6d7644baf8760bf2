#include "storage/key_cache.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstring>
#include <new>
#include <random>
#include <utility>
#include <vector>

namespace kalamdb::storage {
namespace {

constexpr size_t kFirstRingBytes = 64 << 10;
constexpr size_t kMostRingBytes = UINT32_MAX;  // places in it have 32 bits
// The index takes up to 21 bytes for an entry. With entries of this size, it needs no more than the
// quarter of the capacity that the ring leaves.
constexpr size_t kLeastEntryBytes = 64;
constexpr size_t kRefusedKeys = 16 << 10;
constexpr size_t kKeyStripes = 4096, kTableStripes = 64;

struct CachedValue {
  uint64_t since;
  uint16_t bytes;  // of the whole entry
  uint16_t key_bytes, value_bytes;
  Family family;
  bool live;  // the index leads to it

  char* data() { return reinterpret_cast<char*>(this + 1); }
  std::string_view key() { return {data(), key_bytes}; }
  std::string_view value() { return {data() + key_bytes, value_bytes}; }
  [[nodiscard]] bool Takes(std::string_view value) const {
    return sizeof(CachedValue) + key_bytes + value.size() <= bytes;
  }
  void Set(uint64_t batch, std::string_view value) {
    since = batch;
    value_bytes = static_cast<uint16_t>(value.size());
    std::memcpy(data() + key_bytes, value.data(), value.size());
  }
};

// An empty value may be a block that a compaction drops without any batch.
bool IsCacheable(std::string_view key, std::string_view value) {
  return !value.empty() && key.size() + value.size() <= KeyCache::kMaxEntryBytes;
}

// Rows and the entries of unique indexes.
bool MayHold(Family family) { return family == Family::kRows || family == Family::kSeqs; }

size_t TableStripe(std::string_view key) {
  constexpr size_t kLastOfId = sizeof(TableId) - 1;
  return key.size() > kLastOfId ? static_cast<uint8_t>(key[kLastOfId]) % kTableStripes : 0;
}

// Whether all keys of [begin, end) start with the same table id.
bool IsWithinTable(std::string_view begin, std::string_view end) {
  if (begin.size() < sizeof(TableId)) return false;
  const std::string_view table = begin.substr(0, sizeof(TableId));
  return end.starts_with(table) || end == PrefixEnd(table);  // four bytes need no memory
}

}  // namespace

// The ring, its index, and what batches have written since both were made. Not thread-safe.
class KeyCache::Entries {
 public:
  // Nothing is known of the keys that batches up to `last_batch` wrote. Throws std::bad_alloc.
  Entries(const KeyCache* owner, uint64_t last_batch)
      : owner_(owner),
        ring_(static_cast<char*>(mmap(nullptr, owner->ring_bytes_, PROT_READ | PROT_WRITE,
                                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0))) {
    if (ring_ == MAP_FAILED) throw std::bad_alloc();
    madvise(ring_, owner->ring_bytes_, MADV_NOHUGEPAGE);
    range_deleted_.fill(last_batch);
  }
  ~Entries() { munmap(ring_, owner_->ring_bytes_); }
  Entries(const Entries&) = delete;
  Entries& operator=(const Entries&) = delete;

  // Null: there is none, or a deletion of a range may have taken its key.
  CachedValue* Find(uint32_t hash, Family family, std::string_view key) {
    const auto found = places_.find(hash);
    if (found == places_.end()) return nullptr;
    CachedValue* const entry = At(found->second);
    if (entry->family != family || entry->key() != key) return nullptr;
    if (entry->since >= range_deleted_[TableStripe(key)]) return entry;
    Remove(hash, entry);
    return nullptr;
  }

  // The last batch that may have changed the key.
  [[nodiscard]] uint64_t LastChange(uint32_t hash, std::string_view key) const {
    return std::max(written_[hash % kKeyStripes], range_deleted_[TableStripe(key)]);
  }

  // A full cache takes a key only if that key was offered a short while ago too. May throw
  // std::bad_alloc.
  bool Admits(uint32_t hash) {
    if (size_ < owner_->ring_bytes_ || live_bytes_ <= size_ / 8 * 7) return true;
    refused_.resize(kRefusedKeys);
    const auto tag = static_cast<uint16_t>(hash >> 16);
    return std::exchange(refused_[hash % kRefusedKeys], tag) == tag;
  }

  // Replaces any entry with this hash. May throw std::bad_alloc; the cache then has no such entry.
  void Add(uint32_t hash, Family family, std::string_view key, uint64_t since,
           std::string_view value) {
    if (const auto found = places_.find(hash); found != places_.end()) {
      Remove(hash, At(found->second));
    }
    constexpr size_t kAlign = alignof(CachedValue);
    const size_t needed = sizeof(CachedValue) + key.size() + value.size();
    const size_t bytes = std::max(kLeastEntryBytes, (needed + kAlign - 1) / kAlign * kAlign);
    MakeRoom(bytes);
    places_.emplace(hash, static_cast<uint32_t>(head_));
    auto* const entry = new (ring_ + head_) CachedValue{
        since, static_cast<uint16_t>(bytes), static_cast<uint16_t>(key.size()), 0, family, true};
    std::memcpy(entry->data(), key.data(), key.size());
    entry->Set(since, value);
    head_ += bytes;
    live_bytes_ += bytes;
    touched_bytes_ = std::max(touched_bytes_, head_);
  }

  void Write(uint32_t hash, const BatchedWrite& write, uint64_t batch) {
    written_[hash % kKeyStripes] = batch;
    CachedValue* const entry = Find(hash, write.family, write.key);
    if (entry == nullptr) return;
    if (write.kind == WriteKind::kPut && IsCacheable(write.key, write.value) &&
        entry->Takes(write.value)) {
      entry->Set(batch, write.value);
    } else {
      Remove(hash, entry);
    }
  }

  // Gives up all entries of the table, and of those that share its stripe.
  void DeleteRange(std::string_view begin, std::string_view end, uint64_t batch) {
    if (IsWithinTable(begin, end)) {
      range_deleted_[TableStripe(begin)] = batch;
    } else {
      range_deleted_.fill(batch);
    }
  }

  [[nodiscard]] size_t size() const { return places_.size(); }
  [[nodiscard]] size_t memory_bytes() const {
    return sizeof *this + touched_bytes_ + refused_.size() * sizeof(uint16_t) +
           places_.bucket_count() * (2 * sizeof(uint32_t) + 1);
  }

 private:
  CachedValue* At(size_t place) { return reinterpret_cast<CachedValue*>(ring_ + place); }

  void Remove(uint32_t hash, CachedValue* entry) {
    places_.erase(hash);
    entry->live = false;
    live_bytes_ -= entry->bytes;
  }

  // Removes the oldest entries that begin before `place`.
  void EvictBefore(size_t place) {
    while (oldest_ < std::min(place, old_end_)) {
      CachedValue* const entry = At(oldest_);
      if (entry->live) Remove(owner_->Hash(entry->family, entry->key()), entry);
      oldest_ += entry->bytes;
    }
  }

  // Frees `bytes` at the head, which may move to the start for it.
  void MakeRoom(size_t bytes) {
    if (head_ + bytes > size_ && live_bytes_ > size_ / 2) {
      size_ = std::min(size_ + size_ / 2, owner_->ring_bytes_);
    }
    if (head_ + bytes > size_) {
      EvictBefore(old_end_);
      old_end_ = head_;
      head_ = oldest_ = 0;
    }
    EvictBefore(head_ + bytes);
  }

  const KeyCache* const owner_;
  // Entries lie in [0, head_), and those of the previous round in [oldest_, old_end_).
  char* const ring_;
  size_t size_ = kFirstRingBytes;
  size_t head_ = 0, oldest_ = 0, old_end_ = 0;
  size_t live_bytes_ = 0, touched_bytes_ = 0;
  boost::unordered_flat_map<uint32_t, uint32_t> places_;  // by hash
  // The last batch that wrote a key of the stripe, or deleted a range there.
  std::array<uint64_t, kKeyStripes> written_{};
  std::array<uint64_t, kTableStripes> range_deleted_;
  // For each slot, more bits of the hash of the key that Admits saw last.
  std::vector<uint16_t> refused_;
};

KeyCache::KeyCache(size_t capacity_bytes)
    : ring_bytes_(std::min(capacity_bytes / 4 * 3, kMostRingBytes)),
      seed_(std::random_device()()) {}

KeyCache::~KeyCache() = default;

// The seed keeps clients from choosing keys that crowd one part of the index.
uint32_t KeyCache::Hash(Family family, std::string_view key) const {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  const uint64_t hash = std::hash<std::string_view>()(key) + static_cast<uint64_t>(family);
  return static_cast<uint32_t>(((hash ^ seed_) * kOdd) >> 32);
}

bool KeyCache::Find(Family family, std::string_view key, uint64_t moment, std::string* value) {
  if (!MayHold(family) || empty_.load(std::memory_order_relaxed)) return false;
  const uint32_t hash = Hash(family, key);
  const std::lock_guard lock(mutex_);
  CachedValue* const entry = entries_ == nullptr ? nullptr : entries_->Find(hash, family, key);
  if (entry == nullptr || entry->since > moment) return false;
  value->assign(entry->value());
  ++hits_;
  return true;
}

void KeyCache::Add(Family family, std::string_view key, uint64_t moment,
                   std::string_view value) noexcept {
  if (ring_bytes_ < kFirstRingBytes || !MayHold(family) || !IsCacheable(key, value)) return;
  const uint32_t hash = Hash(family, key);
  const std::lock_guard lock(mutex_);
  ++misses_;
  try {
    if (entries_ == nullptr) entries_ = std::make_unique<Entries>(this, last_batch_);
    empty_.store(false, std::memory_order_relaxed);
    if (!entries_->Admits(hash)) return;
    const uint64_t since = entries_->LastChange(hash, key);
    if (since <= moment) entries_->Add(hash, family, key, since, value);
  } catch (const std::bad_alloc&) {
    // The next reader asks the store again.
  }
}

void KeyCache::BeginBatch(uint64_t number, const WriteBatch& batch) noexcept {
  {
    const std::lock_guard lock(mutex_);
    last_batch_ = number;
    if (entries_ == nullptr) return;
  }
  // Ranges come first: an entry that this batch has replaced would outlive their deletion.
  batch.ForEach([&](const BatchedWrite& write) {
    if (write.kind != WriteKind::kDeleteRange || !MayHold(write.family)) return;
    const std::lock_guard lock(mutex_);
    if (entries_ != nullptr) entries_->DeleteRange(write.key, write.value, number);
  });
  // Readers go on between two keys of a long batch.
  batch.ForEach([&](const BatchedWrite& write) {
    if (write.kind == WriteKind::kDeleteRange || !MayHold(write.family)) return;
    const uint32_t hash = Hash(write.family, write.key);
    const std::lock_guard lock(mutex_);
    if (entries_ != nullptr) entries_->Write(hash, write, number);
  });
}

void KeyCache::Clear() noexcept {
  std::unique_ptr<Entries> freed;  // after the lock
  const std::lock_guard lock(mutex_);
  freed = std::move(entries_);
  empty_.store(true, std::memory_order_relaxed);
}

KeyCache::Stats KeyCache::stats() const {
  const std::lock_guard lock(mutex_);
  if (entries_ == nullptr) return {0, 0, hits_, misses_};
  return {entries_->memory_bytes(), entries_->size(), hits_, misses_};
}

}  // namespace kalamdb::storage

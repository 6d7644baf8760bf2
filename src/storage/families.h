// The column families of an open store. kPostings costs memory even when it is empty, so it is made
// with the first write to it. Internal to this room.
#pragma once

#include <rocksdb/db.h>

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "storage/hot_store.h"
#include "storage/keys.h"

namespace kalamdb::storage {

// Thread-safe, except that only one of Open, AddPostings and Close may run at a time.
class Families {
 public:
  // Opens the store with the families that it has.
  rocksdb::Status Open(const rocksdb::DBOptions& db_options, const std::string& path,
                       const StoreOptions& options, std::shared_ptr<rocksdb::Cache> cache,
                       rocksdb::DB** db);
  // Before the store is closed.
  void Close(rocksdb::DB* db);
  // Makes kPostings, unless it exists. It is on the disk when this returns.
  rocksdb::Status AddPostings(rocksdb::DB* db);

  // Null: it does not exist yet, and so has no keys.
  [[nodiscard]] rocksdb::ColumnFamilyHandle* Find(Family family) const {
    const auto at = static_cast<size_t>(family);
    return at < size() ? handles_[at] : nullptr;
  }
  [[nodiscard]] size_t size() const { return size_.load(std::memory_order_acquire); }
  [[nodiscard]] std::vector<rocksdb::ColumnFamilyHandle*> All() const {
    return {handles_.begin(), handles_.begin() + size()};
  }

 private:
  StoreOptions options_;
  std::shared_ptr<rocksdb::Cache> cache_;
  std::array<rocksdb::ColumnFamilyHandle*, kFamilies> handles_ = {};  // by Family
  std::atomic<size_t> size_{0};
};

}  // namespace kalamdb::storage

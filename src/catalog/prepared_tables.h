// The tables that the last DDL statements prepared, with their records. The commit of such a record
// needs no decoding, and makes the very table that the statement holds. Private to src/catalog.
#pragma once

#include <algorithm>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

#include "catalog/table.h"

namespace kalamdb::catalog {

// Thread-safe. The oldest tables are forgotten first.
class PreparedTables {
 public:
  // `max_bytes`: of all tables and their records; the newest one is kept whatever its size.
  explicit PreparedTables(size_t max_bytes) : max_bytes_(max_bytes) {}

  void Add(TablePtr table, std::string record) {
    const size_t bytes = table->memory_bytes() + record.size();
    const std::lock_guard lock(mutex_);
    bytes_ += bytes;
    tables_.push_back({std::move(table), std::move(record), bytes});
    while (tables_.size() > kMaxTables || (tables_.size() > 1 && bytes_ > max_bytes_)) {
      bytes_ -= tables_.front().bytes;
      tables_.pop_front();
    }
  }

  // Null: no table with this record is here.
  TablePtr Take(TableId id, std::string_view record) {
    const std::lock_guard lock(mutex_);
    const auto found = std::find_if(tables_.begin(), tables_.end(), [&](const Prepared& p) {
      return p.table->id == id && p.record == record;
    });
    if (found == tables_.end()) return nullptr;
    TablePtr table = std::move(found->table);
    bytes_ -= found->bytes;
    tables_.erase(found);
    return table;
  }

  // Forgets the tables that no statement holds.
  void Trim() {
    const std::lock_guard lock(mutex_);
    std::erase_if(tables_, [](const Prepared& p) { return p.table.use_count() == 1; });
    bytes_ = 0;
    for (const Prepared& p : tables_) bytes_ += p.bytes;
  }

 private:
  struct Prepared {
    TablePtr table;
    std::string record;
    size_t bytes;
  };
  static constexpr size_t kMaxTables = 64;

  const size_t max_bytes_;
  std::mutex mutex_;
  std::deque<Prepared> tables_;
  size_t bytes_ = 0;
};

}  // namespace kalamdb::catalog

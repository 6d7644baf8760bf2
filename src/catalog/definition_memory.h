// Counts the memory of table definitions by the account that made them, and bounds it.
//
// The table cache has a bound, but subscriptions, transactions and plans keep tables beyond it. So
// each definition counts itself while it exists, whoever holds it, and code that is about to keep
// one more asks DefinitionCharge::CheckShare (docs/decisions/073-definitions-count-themselves.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/ids.h"
#include "base/status.h"

namespace kalamdb::catalog {

// The callbacks run on the thread of a statement, and only when a bound is exceeded.
struct DefinitionShare {
  size_t bytes = SIZE_MAX;           // for each account
  size_t bytes_of_table = SIZE_MAX;  // that one table may grow to
  std::function<bool(const std::string& account)> is_exempt;
  // Drops the account's tables from caches, so that only those in use count.
  std::function<void(const std::string& account)> drop_cached;
};

// Thread-safe.
class DefinitionMemory {
 public:
  // Call it once, before the server runs.
  void set_share(DefinitionShare share) { share_ = std::move(share); }

 private:
  friend class DefinitionCharge;
  using BytesByAccount = std::map<std::string, size_t>;

  DefinitionShare share_;
  std::mutex mutex_;
  BytesByAccount bytes_;  // no entry is 0
};

// What one TableInfo counts. A copy of a table starts without a charge.
class DefinitionCharge {
 public:
  DefinitionCharge() = default;
  DefinitionCharge(const DefinitionCharge&) {}
  DefinitionCharge& operator=(const DefinitionCharge&) { return *this; }
  ~DefinitionCharge() { Release(); }

  // Replaces an earlier charge. Only before other threads see the table. `bytes` is above 0.
  void Start(std::shared_ptr<DefinitionMemory> memory, const std::string& account, size_t bytes);
  // Any thread. A charge never shrinks.
  void RaiseTo(size_t bytes);
  // Any thread. kLimit: the other definitions of the account exceed its share. OK without a charge.
  [[nodiscard]] Status CheckShare() const;
  // The same for what a caller has named itself. Services and administrators are never refused.
  [[nodiscard]] Status CheckShare(Role caller) const {
    return IsTrusted(caller) ? Status() : CheckShare();
  }
  // kLimit: this one definition is too large. Only before other threads see the table.
  [[nodiscard]] Status CheckSize() const;

 private:
  void Release();
  [[nodiscard]] bool FitsShare() const;

  std::shared_ptr<DefinitionMemory> memory_;  // null: no charge
  DefinitionMemory::BytesByAccount::iterator account_;
  size_t bytes_ = 0;  // guarded by the mutex of `memory_`
};

}  // namespace kalamdb::catalog

// FOREIGN KEYs: whatever a row refers to is there when a command is done. In between rows may come
// and go in any order.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "shard/index_entries.h"
#include "shard/read_allowance.h"
#include "shard/referrer_search.h"

namespace kalamdb::shard {

// Where a key is found: a row, or an entry of a unique index. Empty: no row can have it.
struct ParentKey {
  std::string key;
  bool is_entry = false;
};
// The key that a row of `owner` names through `reference`; none: one of its values is NULL.
std::optional<ParentKey> ParentKeyOf(const catalog::TableInfo& table,
                                     const catalog::ReferenceInfo& reference,
                                     std::string_view owner, const catalog::StoredRow& row);
// The error for a row whose parent is not there.
Status MissingParent(std::string_view table, const std::string& constraint);

// Belongs to the commit thread.
class References {
 public:
  // All outlive it.
  References(const storage::HotStore* store, const BatchOverlay* overlay, IndexEntries* entries)
      : store_(store), overlay_(overlay), entries_(entries) {}

  // Notes what must hold after a change: the keys that the new row names exist, and no row names a
  // key that is gone.
  Status Change(const catalog::TableInfo& table, const IndexedRow& row);
  // At the end of each command. kConstraintViolation; kRetry when a row has come
  // that ON DELETE would have changed. kPostponed: `search`, which is made when it is needed, has
  // to advance first.
  Status CheckAtEnd(ReadAllowance* reads, std::unique_ptr<ReferrerSearch>* search);
  // Forgets the notes of a command that was abandoned.
  void Clear() { demands_.clear(); }

 private:
  struct Demand {
    ParentKey key;
    std::string
        referrers;  // prefix of the entries of those that name the key; empty: it has to be there
    std::string table, constraint;  // names: of the table that is written, and of the foreign key
    ErrorCode code = ErrorCode::kConstraintViolation;

    // For the client, if the demand is not met.
    [[nodiscard]] Status Failure() const;
  };
  // Whether each parent row exists, by key. Many rows may name one, and it is read once.
  using KnownRows = std::unordered_map<std::string_view, bool>;
  Result<bool> IsThere(const ParentKey& key, KnownRows* known, ReadAllowance* reads) const;

  const storage::HotStore* const store_;
  const BatchOverlay* const overlay_;
  IndexEntries* const entries_;
  std::vector<Demand> demands_;
};

}  // namespace kalamdb::shard

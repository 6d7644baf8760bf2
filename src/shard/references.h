// FOREIGN KEYs: whatever a row refers to is there when a command is done. In between rows may come
// and go in any order.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "shard/decided_state.h"
#include "shard/index_entries.h"
#include "shard/read_allowance.h"
#include "shard/referrer_search.h"

namespace kalamdb::shard {

// Where a key is found: a row, or an entry of a unique index. Empty: no row can have it.
struct ParentKey {
  std::string key;
  bool is_entry = false;
  TableId table = 0;
};
// The key that a row of `owner` names through `reference`; none: one of its values is NULL.
std::optional<ParentKey> ParentKeyOf(const catalog::TableInfo& table,
                                     const catalog::ReferenceInfo& reference,
                                     std::string_view owner, const catalog::StoredRow& row);
// Whether two versions of a row differ in the columns of a FOREIGN KEY.
Result<bool> ChangesReference(const catalog::TableInfo& table, std::string_view before,
                              std::string_view after);
// A bit for each referrer of the table in whose key the two versions differ. Referrers that share a
// bit turn a conflict into a violation at worst.
Result<uint16_t> ChangedReferredKeys(const catalog::TableInfo& table, std::string_view before,
                                     std::string_view after);
// The error for a row whose parent is not there.
Status MissingParent(std::string_view table, const std::string& constraint);

// Belongs to the commit thread.
class References {
 public:
  // All outlive it.
  References(const DecidedState* state, const BatchOverlay* overlay, IndexEntries* entries)
      : state_(state), overlay_(overlay), entries_(entries) {}

  struct ChangeOptions {
    std::optional<int64_t> judged_at;  // as in RowCommand
    bool all_references = false;       // the keys must exist even if the row named them before
    uint16_t changed_keys = 0;         // as in RowWrite
  };
  // Notes what must hold after a change: the keys that the new row names exist, and no row names a
  // key that is gone.
  Status Change(const catalog::TableInfo& table, const IndexedRow& row,
                const ChangeOptions& options);
  // Before each command. Its own rows in SHARED tables get a higher _seq than `last_shared_seq`.
  void Begin(int64_t last_shared_seq) { own_after_ = last_shared_seq; }
  // At the end of each command. kConstraintViolation; kRetry when a row has come
  // that ON DELETE would have changed, or a parent that policies have not seen. kPostponed:
  // `search`, which is made when it is needed, has to advance first.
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
    std::optional<int64_t> judged_at = {};
    TableId referred = 0, referring = 0;  // only with `referrers`

    // For the client, if the demand is not met.
    [[nodiscard]] Status Failure() const;
  };
  struct Version {
    int64_t seq = 0;  // 0: there is no live row
    int64_t insert_seq = 0;
  };
  // By the key of a parent row. Many rows may name one, and it is read once.
  using KnownRows = std::unordered_map<std::string, Version>;
  Result<Version> VersionOf(const std::string& key, KnownRows* known, ReadAllowance* reads) const;
  // kRetry: it is there, but may have come after Demand::judged_at.
  Result<bool> IsThere(const Demand& demand, KnownRows* known, ReadAllowance* reads) const;
  // `table` has a row of `seq` whose key another row may have had, or that had another key.
  void NoteKeyTaken(TableId table, int64_t seq);

  const DecidedState* const state_;
  const BatchOverlay* const overlay_;
  IndexEntries* const entries_;
  std::vector<Demand> demands_;
  int64_t own_after_ = 0;
  // By table id modulo the size: the last _seq of NoteKeyTaken. Tables that share a place cause a
  // needless retry at worst.
  std::array<int64_t, 64> key_taken_at_{};
};

}  // namespace kalamdb::shard

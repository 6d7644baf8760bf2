// What a statement sees of rows: the store at one moment, and above it what its own transaction has
// written. Statements, pages of live queries and jobs all read rows through this class.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/work_meter.h"
#include "storage/complete_walk.h"
#include "storage/hot_store.h"
#include "storage/row_batch.h"
#include "storage/staged_rows.h"

namespace kalamdb::storage {

// Cheap to copy. The store and the staged rows must outlive the view; the view keeps the snapshot
// alive. Thread-safe as long as nobody writes to `staged`.
class ReadView {
 public:
  ReadView() = default;  // of nothing: not to be read
  // A null `snapshot` reads the newest state each time.
  explicit ReadView(const HotStore* store, SnapshotPtr snapshot = nullptr,
                    const StagedRows* staged = nullptr)
      : store_(store), snapshot_(std::move(snapshot)), staged_(staged) {}

  // The newest version of a row, deleted or not; false: there is none. `key` is one of kRows. `work`
  // pays for the bytes of a hot row, and may be null. A cold row is read from its segment, unless
  // `work` has a budget: then the call fails with the status of `work`.
  Result<bool> Get(std::string_view key, std::string* row, WorkMeter* work,
                   Keep keep = Keep::kNo) const {
    KDB_ASSIGN_OR_RETURN(const bool found, GetHeader(key, row, work, keep));
    if (!found || !IsColdHeader(*row)) return found;
    RowBatch batch;
    batch.Add(std::string(key), std::move(*row));
    KDB_ASSIGN_OR_RETURN(ColdRow* const whole, Take(&batch, work));
    *row = std::move(whole->row);
    return true;
  }
  // Like Get, but returns only the header of a cold row, which shows its version.
  Result<bool> GetHeader(std::string_view key, std::string* row, WorkMeter* work,
                         Keep keep = Keep::kNo) const {
    if (const StagedRow* own = staged_ == nullptr ? nullptr : staged_->Find(key)) {
      *row = own->row;
    } else {
      Result<bool> found = store_->Get(Family::kRows, key, snapshot_.get(), row, keep);
      if (!found.ok() || !*found) return found;
    }
    if (work != nullptr && !work->Spend(row->size())) return work->status();
    return true;
  }
  // Finds the row that an entry of a unique index leads to. `key` gets the part of the row's key
  // after `scope`, the OwnerPrefix of the row.
  Result<bool> FindByEntry(const std::string& entry, std::string_view scope, std::string* key,
                           Keep keep = Keep::kNo) const;
  // Whether the transaction has written a row that has an index entry in [lower, upper).
  [[nodiscard]] bool HasOwnEntry(std::string_view lower, std::string_view upper) const;
  // Whether the transaction has written the row of this key.
  [[nodiscard]] bool Replaces(std::string_view key) const {
    return staged_ != nullptr && staged_->Find(key) != nullptr;
  }
  // RowBatch::Take, for rows from GetHeader.
  Result<ColdRow*> Take(RowBatch* batch, WorkMeter* work) const {
    return batch->Take(store_->cold_rows(), snapshot_.get(), work);
  }
  // The moment of its reads; null: each reads the newest state.
  [[nodiscard]] const Snapshot* snapshot() const { return snapshot_.get(); }
  [[nodiscard]] bool of_transaction() const { return staged_ != nullptr; }
  // Calls `visit` with the _seq of each committed row of `scope` (OwnerPrefix) that the transaction
  // has replaced.
  template <typename Visit>
  void ForEachReplaced(std::string_view scope, const Visit& visit) const {
    ForEachOwn(scope, [&](const StagedRow& row) {
      if (row.replaces != 0) visit(row.replaces);
    });
  }
  // Calls `visit` with the key of each row of `scope` that the transaction has written.
  template <typename Visit>
  void ForEachOwnKey(std::string_view scope, const Visit& visit) const {
    ForEachOwn(scope, [&](const StagedRow& row) { visit(row.key); });
  }
  // This view with a fixed snapshot. Takes a snapshot now if the view has none.
  [[nodiscard]] ReadView Fixed() const {
    return snapshot_ != nullptr ? *this : ReadView(store_, store_->GetSnapshot(), staged_);
  }

 private:
  friend class ViewWalk;

  template <typename Visit>
  void ForEachOwn(std::string_view scope, const Visit& visit) const {
    if (staged_ == nullptr) return;
    for (auto row = staged_->by_key().lower_bound(scope);
         row != staged_->by_key().end() && row->first.starts_with(scope); ++row) {
      visit(*row->second);
    }
  }

  const HotStore* store_ = nullptr;
  SnapshotPtr snapshot_;
  const StagedRows* staged_ = nullptr;  // null: there is no transaction
};

// Walks the rows of a range in a view, as CompleteWalk does those of the store.
class ViewWalk {
 public:
  ViewWalk(const ReadView& view, RowRange range, WorkMeter* work);
  ViewWalk(const ViewWalk&) = delete;
  ViewWalk& operator=(const ViewWalk&) = delete;

  // As RowWalk::Next.
  Result<bool> Next();
  [[nodiscard]] std::string_view key() const { return own_ ? key_ : stored_.key(); }
  [[nodiscard]] std::string_view row() const { return own_ ? row_ : stored_.row(); }
  [[nodiscard]] bool among_cold_rows() const { return stored_.among_cold_rows(); }

 private:
  static CompleteWalk WalkStored(const ReadView& view, RowRange range, WorkMeter* work);
  Result<bool> NextOfBoth();
  Status MoveStored();
  void MoveOwn();
  [[nodiscard]] bool StoredIsNext() const;

  // The transaction's rows in the range, in the order of the walk.
  struct Own {
    const StagedRows* staged;
    RowRange range;
    StagedRows::Order::const_iterator begin, end;  // what is left of them
    const StagedRow* next = nullptr;               // null: none is left
    std::string_view next_entry;                   // under which the walk found it
    bool stored_is_left = true;
    bool move_stored = true, move_own = true;  // before the next look
    std::string key;                           // of the current stored row
    std::string entry;                         // likewise, of a walk by an index
  };

  std::unique_ptr<Own> own_;  // null: there is no transaction
  CompleteWalk stored_;
  std::string_view key_, row_;
};

}  // namespace kalamdb::storage

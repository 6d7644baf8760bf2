// What a statement sees of rows: the store at one moment, and above it what its own transaction has
// written. Whoever gets or walks rows for a statement, a page of a live query or a job does it
// here.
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
#include "storage/staged_rows.h"

namespace kalamdb::storage {

// Cheap to copy. What it is made of outlives it, but for the snapshot, which it keeps. Thread-safe
// as long as nobody writes to `staged`.
class ReadView {
 public:
  ReadView() = default;  // of nothing: not to be read
  // A null `snapshot` reads the newest state each time.
  explicit ReadView(const HotStore* store, SnapshotPtr snapshot = nullptr,
                    const StagedRows* staged = nullptr)
      : store_(store), snapshot_(std::move(snapshot)), staged_(staged) {}

  // The newest version of a row, deleted or not; false: there is none. `key` is one of kRows. A
  // cold row is read from its segment, unless `work` has a budget: then it fails with the status of
  // that.
  Result<bool> Get(std::string_view key, std::string* row, WorkMeter* work,
                   Keep keep = Keep::kNo) const {
    KDB_ASSIGN_OR_RETURN(const bool found, GetHeader(key, row, keep));
    if (!found || !IsColdHeader(*row)) return found;
    ColdRow cold{std::string(key), std::move(*row)};
    KDB_RETURN_IF_ERROR(Complete({&cold, 1}, work));
    *row = std::move(cold.row);
    return true;
  }
  // The same, but of a cold row the header alone: which version it is, and that there is one.
  Result<bool> GetHeader(std::string_view key, std::string* row, Keep keep = Keep::kNo) const {
    if (staged_ != nullptr) {
      if (const StagedRow* own = staged_->Find(key)) {
        *row = own->row;
        return true;
      }
    }
    return store_->Get(Family::kRows, key, snapshot_.get(), row, keep);
  }
  // The row that has an entry of a unique index, if there is one: the part of its key behind
  // `scope`, the OwnerPrefix of both.
  Result<bool> FindByEntry(const std::string& entry, std::string_view scope, std::string* key,
                           Keep keep = Keep::kNo) const;
  // Whether the transaction has written a row that has an index entry in [lower, upper).
  [[nodiscard]] bool HasOwnEntry(std::string_view lower, std::string_view upper) const;
  // Whether it has written the row of this key.
  [[nodiscard]] bool Replaces(std::string_view key) const {
    return staged_ != nullptr && staged_->Find(key) != nullptr;
  }
  // Completes those of `rows` of which GetHeader gave the header alone: many at once cost little
  // more than one.
  Status Complete(std::span<ColdRow> rows, WorkMeter* work) const;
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
  // The same, but of one moment in all its reads: now, if it was none before.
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
    std::string key;                           // of the stored row at hand
    std::string entry;                         // likewise, of a walk by an index
  };

  std::unique_ptr<Own> own_;  // null: there is no transaction
  CompleteWalk stored_;
  std::string_view key_, row_;
};

}  // namespace kalamdb::storage

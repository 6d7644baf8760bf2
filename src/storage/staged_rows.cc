#include "storage/staged_rows.h"

#include <utility>

#include "types/row_codec.h"

namespace kalamdb::storage {

const StagedRow* StagedRows::Find(std::string_view key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second.get();
}

// Rows change places within the nodes that are there: only a key that is new needs memory, and what
// fails there is taken back by Rollback.
void StagedRows::Replace(const StagedRow& old, const StagedRowPtr& row) {
  auto by_key = by_key_.extract(old.key);
  by_key.key() = row->key;
  by_key.mapped() = row;
  by_key_.insert(std::move(by_key));
  auto by_seq = by_seq_.extract(old.seq_key);
  by_seq.key() = row->seq_key;
  by_seq.mapped() = row;
  by_seq_.insert(std::move(by_seq));
}

StagedRows::Order::node_type StagedRows::ExtractEntry(const std::string& entry,
                                                      const StagedRow& row) {
  // Rows share an entry only until their statement is refused, and then the newest goes first.
  for (auto at = by_entry_.upper_bound(entry); at != by_entry_.begin() && (--at)->first == entry;) {
    if (at->second.get() == &row) return by_entry_.extract(at);
  }
  return {};
}

void StagedRows::Put(const StagedRowPtr& row) {
  const auto found = by_key_.find(row->key);
  const StagedRowPtr before = found == by_key_.end() ? nullptr : found->second;
  Change change{before, row, {}};
  if (before != nullptr) change.entries.reserve(before->entries.size());
  changes_.push_back(std::move(change));
  bytes_ += row->bytes();
  if (before != nullptr) {
    Replace(*before, row);
    for (const std::string& entry : before->entries) {
      changes_.back().entries.push_back(ExtractEntry(entry, *before));
    }
  } else {
    by_key_.emplace(row->key, row);
    by_seq_.emplace(row->seq_key, row);
  }
  for (const std::string& entry : row->entries) by_entry_.emplace(entry, row);
}

void StagedRows::Rollback(size_t mark) {
  while (changes_.size() > mark) {
    Change change = std::move(changes_.back());
    changes_.pop_back();
    bytes_ -= change.after->bytes();
    for (const std::string& entry : change.after->entries) ExtractEntry(entry, *change.after);
    for (Order::node_type& entry : change.entries) by_entry_.insert(std::move(entry));
    if (change.before != nullptr) {
      Replace(*change.after, change.before);
    } else {
      by_key_.erase(change.after->key);
      by_seq_.erase(change.after->seq_key);
    }
  }
}

void StagedRows::ForgetHistory() {
  for (const Change& change : changes_) {
    if (change.before != nullptr) bytes_ -= change.before->bytes();
  }
  changes_.clear();
}

void StagedRows::ForgetUndoneInserts() {
  ForgetHistory();
  for (auto at = by_key_.begin(); at != by_key_.end();) {
    const StagedRow& row = *at->second;
    if (row.replaces != 0 || !IsTombstone(row.row)) {
      ++at;
      continue;
    }
    bytes_ -= row.bytes();
    by_seq_.erase(row.seq_key);
    at = by_key_.erase(at);
  }
}

}  // namespace kalamdb::storage

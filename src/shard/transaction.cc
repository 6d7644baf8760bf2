#include "shard/transaction.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/exception_status.h"
#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "catalog/write_cost.h"
#include "shard/decision.h"
#include "shard/references.h"
#include "shard/shard_map.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

// An account may keep dozens of transactions open. Their free bytes together stay near its budget.
MemoryClaim ClaimOfTransaction(MemoryBudget* budget) {
  constexpr uint64_t kParts = 32, kLeastStep = 32 << 10;
  if (budget == nullptr) return MemoryClaim();
  return MemoryClaim(budget,
                     std::clamp(budget->limit() / kParts, kLeastStep, MemoryClaim::kFreeBytes));
}

using Action = Mutation::Action;

// Asked by the writer when the version that a row replaces is no longer the newest, and for a row
// that ON CONFLICT has inserted.
class FirstCommitterWins final : public Mutation {
 public:
  FirstCommitterWins(catalog::TablePtr table, bool inserts)
      : table_(std::move(table)), inserts_(inserts) {}
  Result<Action> Decide(const RowView* current, std::string* row) override {
    if (inserts_ && current == nullptr) return Action::kInsert;
    return ChangedSinceBegin(*table_, *row);
  }
  [[nodiscard]] bool reads_row() const override { return false; }

 private:
  const catalog::TablePtr table_;
  const bool inserts_;
};

Status TableChangedSinceBegin(const catalog::TableInfo& table) {
  return catalog::HappenedSinceBegin(fmt::format("table {} changed", table.qualified()));
}

}  // namespace

Transaction::Transaction(const storage::HotStore* store, uint64_t max_bytes, MemoryBudget* memory)
    : store_(store),
      max_bytes_(max_bytes),
      snapshot_(store->GetSnapshot()),
      memory_(ClaimOfTransaction(memory)),
      references_(view(), &staged_, [this](TableId id) { return WrittenSharedTable(id); }),
      last_seqs_(kShards) {}

CommandOutcome Transaction::Write(std::vector<RowCommand> rows, WorkMeter* work) {
  CommandOutcome outcome;
  const size_t mark = staged_.mark();
  try {
    for (size_t i = 0; i < rows.size() && outcome.status.ok(); ++i) {
      outcome.status = WritePart(&rows[i], work, &outcome);
    }
  } catch (const std::exception& e) {
    outcome.status = StatusOf(e);
  }
  if (!outcome.status.ok()) {
    staged_.Rollback(mark);
    return {std::move(outcome.status)};
  }
  if (savepoints_.empty()) staged_.ForgetHistory();
  return outcome;
}

Status Transaction::Write(TopicWrite write) {
  if (topic_writes_.size() >= kMaxTopicWrites) {
    return InvalidOperation(
        fmt::format("a transaction may have {} acknowledgements", kMaxTopicWrites));
  }
  topic_writes_.push_back(std::move(write));
  return {};
}

Status Transaction::WritePart(RowCommand* part, WorkMeter* work, CommandOutcome* outcome) {
  const catalog::TableInfo& table = *part->table;
  KDB_RETURN_IF_ERROR(catalog::CheckNotStale(table));
  if (table.kind == TableKind::kStream) return InternalError("events are not staged");
  const auto [known, is_new] = parts_.try_emplace(storage::OwnerPrefix(table.id, part->owner));
  if (is_new) {
    known->second = {part->table, part->owner, parts_.size() - 1};
  } else if (known->second.table != part->table) {
    return TableChangedSinceBegin(table);
  }
  if (part->judged_at) known->second.judged_at = part->judged_at;
  std::vector<uint32_t>& arbiters = known->second.arbiters;
  for (const uint32_t index : part->arbiters) {
    if (!std::ranges::contains(arbiters, index)) arbiters.push_back(index);
  }
  KDB_ASSIGN_OR_RETURN(int64_t* const last_seq, LastSeq(table, part->owner));
  const Target to{&table, part->owner, known->first, last_seq, !part->arbiters.empty()};
  claims_.clear();
  for (RowWrite& w : part->writes) {
    KDB_ASSIGN_OR_RETURN(const storage::StagedRow* const written, WriteRow(to, &w, work, outcome));
    if (part->want_rows) outcome->rows.push_back(written == nullptr ? "" : written->row);
  }
  return claims_.empty() ? Status() : CheckUnique(to);
}

catalog::TablePtr Transaction::WrittenSharedTable(TableId id) const {
  const auto part = parts_.find(storage::OwnerPrefix(id, ""));
  return part == parts_.end() ? nullptr : part->second.table;
}

Result<int64_t*> Transaction::LastSeq(const catalog::TableInfo& table, std::string_view owner) {
  int64_t& last = last_seqs_[static_cast<size_t>(ShardOf(table, owner))];
  if (last == 0) {
    KDB_ASSIGN_OR_RETURN(last, SnapshotBoundary(*store_, *snapshot_, table, owner));
  }
  return &last;
}

Result<const storage::StagedRow*> Transaction::WriteRow(const Target& to, RowWrite* w,
                                                        WorkMeter* work, CommandOutcome* outcome) {
  key_.assign(to.scope).append(w->key);
  // Only the writer checks whether a generated key is taken, when it commits.
  bool found = false;
  std::string newest_row;  // no member: it would keep the size of the largest row
  if (w->op != WriteOp::kInsertGenerated || staged_.Find(key_) != nullptr) {
    KDB_ASSIGN_OR_RETURN(found, view().GetHeader(key_, &newest_row, work));
  }
  RowView newest;
  if (found) {
    KDB_ASSIGN_OR_RETURN(newest, RowView::Parse(newest_row));
  }
  KDB_ASSIGN_OR_RETURN(const Action action, DecideWrite(*to.table, w, found ? &newest : nullptr));
  const bool deleted = action == Action::kDelete;
  switch (action) {
    case Action::kNothing:
      return nullptr;
    case Action::kInsert:
      ++outcome->inserted;
      break;
    case Action::kUpdate:
      ++outcome->updated;
      break;
    case Action::kDelete:
      ++outcome->deleted;
  }
  if (w->row.size() < kRowHeaderBytes) return InternalError("a write without a row");
  const int64_t seq = outcome->last_seq = ++*to.last_seq;
  PatchRowVersion(w->row.data(), seq, found ? newest.insert_seq() : seq, deleted);

  auto row = std::make_shared<storage::StagedRow>();
  row->key = key_;
  row->seq_key = to.scope;
  storage::AppendSeqKey(&row->seq_key, seq);
  row->scope_bytes = to.scope.size();
  row->row = std::move(w->row);
  row->generated = w->op == WriteOp::kInsertGenerated;
  row->upserted = action == Action::kInsert && (w->op == WriteOp::kMutate || to.on_conflict);
  row->replaced = std::move(w->replaced);
  row->words = std::move(w->words);
  const storage::StagedRow* const before = staged_.Find(key_);
  if (before != nullptr) {
    row->replaces = before->replaces;
    row->generated = row->generated || (before->generated && action == Action::kUpdate);
    row->upserted = row->upserted || before->upserted;
    row->proves_references = before->proves_references || action == Action::kInsert;
    if (action == Action::kUpdate && !row->proves_references) {
      KDB_ASSIGN_OR_RETURN(row->proves_references,
                           ChangesReference(*to.table, before->row, row->row));
    }
    row->replaced = before->replaced;
    row->words += before->words;
  } else if (found && !newest.deleted()) {
    row->replaces = newest.seq();
    // It may be cold when the transaction commits, and another row may take the place of a deleted
    // one.
    if (to.table->needs_old_values() && row->replaced.empty()) {
      row->replaced = IsColdHeader(newest_row) ? row->row : newest_row;
    }
  }
  if (catalog::HasEntries(*to.table)) KDB_RETURN_IF_ERROR(EnterIndexes(to, row.get()));
  // TakeWrites needs the committed values of a row that was changed and then deleted.
  if (deleted && before != nullptr && row->replaces != 0 && row->replaced.empty()) {
    KDB_RETURN_IF_ERROR(FirstView().Get(key_, &row->replaced, work).status());
  }
  if (deleted && before != nullptr && row->replaces != 0) {
    KDB_ASSIGN_OR_RETURN(row->changed_keys,
                         ChangedReferredKeys(*to.table, row->replaced, row->row));
  }
  KDB_RETURN_IF_ERROR(Keep(row));
  return row.get();
}

Status Transaction::Keep(const storage::StagedRowPtr& row) {
  const uint64_t bytes = staged_.bytes() + row->bytes();
  if (bytes > max_bytes_) {
    return Status(ErrorCode::kLimit, fmt::format("exceeded buffer limit of {} bytes", max_bytes_));
  }
  KDB_RETURN_IF_ERROR(memory_.Require(bytes));
  staged_.Put(row);
  return {};
}

Status Transaction::Follow(TableId id, const catalog::TablePtr& table, const StopToken* stop) {
  references_.OnTableChanged(id);
  const std::string prefix = storage::TablePrefix(id);
  for (auto at = parts_.lower_bound(prefix); at != parts_.end() && at->first.starts_with(prefix);
       ++at) {
    const catalog::TablePtr before = std::exchange(at->second.table, table);
    if (before == nullptr || table == nullptr) continue;
    // The rows know nothing of the rules that somebody else has made since.
    if (before->IsStale()) return TableChangedSinceBegin(*table);
    if (table->last_index == before->last_index) continue;
    KDB_RETURN_IF_ERROR(
        Reindex({table.get(), at->second.owner, at->first, nullptr}, before->last_index, stop));
  }
  return {};
}

Status Transaction::Reindex(const Target& to, uint32_t last_entered, const StopToken* stop) {
  claims_.clear();
  const storage::StagedRows::Order& rows = staged_.by_key();
  for (auto at = rows.lower_bound(to.scope); at != rows.end() && at->first.starts_with(to.scope);) {
    const auto row = std::make_shared<storage::StagedRow>(*(at++)->second);
    if (IsTombstone(row->row)) continue;
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    KDB_RETURN_IF_ERROR(EnterIndexes(to, row.get(), last_entered));
    KDB_RETURN_IF_ERROR(Keep(row));
    staged_.ForgetHistory();
  }
  return CheckUnique(to);
}

Status Transaction::EnterIndexes(const Target& to, storage::StagedRow* row, uint32_t last_entered) {
  catalog::StoredRow replaced(*to.table), values(*to.table);
  const bool deleted = IsTombstone(row->row);
  if (!row->replaced.empty()) KDB_RETURN_IF_ERROR(replaced.Set(row->replaced));
  KDB_RETURN_IF_ERROR(values.Set(row->row));
  const catalog::RowChangeSides change{row->replaced.empty() ? nullptr : &replaced,
                                       deleted ? nullptr : &values};
  // Statements bring the words. COMMIT adds those for indexes that the transaction has made.
  catalog::TrimWords(*to.table, change, &row->words);
  const std::string_view key = std::string_view(row->key).substr(row->scope_bytes);
  row->entry_bytes =
      catalog::MeasureEntries(*to.table, change, key.size(), row->proves_references).bytes;
  if (deleted) return {};
  for (const catalog::IndexInfo& index : to.table->indexes) {
    if (index.method != IndexMethod::kOrdered) continue;  // a search looks at all staged rows
    if (index.number <= last_entered) continue;
    const std::string prefix = storage::IndexPrefix(to.table->id, index.number, to.owner);
    KDB_ASSIGN_OR_RETURN(std::optional<catalog::IndexEntry> entry,
                         IndexEntryOf(*to.table, index, prefix, values, key));
    if (!entry) continue;
    if (entry->unique) claims_.push_back({row, row->entries.size(), &index});
    row->entries.push_back(std::move(entry->key));
  }
  return {};
}

Status Transaction::CheckUnique(const Target& to) const {
  for (const Claim& claim : claims_) {
    const storage::StagedRow& row = *claim.row;
    if (staged_.Find(row.key) != &row) continue;
    KDB_ASSIGN_OR_RETURN(const bool taken, IsTaken(to, row.entries[claim.entry], row.key));
    if (!taken) continue;
    catalog::StoredRow values(*to.table);
    KDB_RETURN_IF_ERROR(values.Set(row.row));
    return UniqueViolation(*to.table, *claim.index, values);
  }
  return {};
}

// Whether another row that the transaction sees has the entry.
Result<bool> Transaction::IsTaken(const Target& to, const std::string& entry,
                                  const std::string& row_key) const {
  for (auto [at, end] = staged_.by_entry().equal_range(entry); at != end; ++at) {
    if (at->second->key != row_key) return true;
  }
  std::string holder;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(storage::Family::kSeqs, entry, snapshot_.get(), &holder));
  if (!found) return false;
  holder.insert(0, to.scope);
  return holder != row_key && staged_.Find(holder) == nullptr;
}

std::vector<Transaction::Savepoint>::iterator Transaction::Find(std::string_view name) {
  // The newest savepoint of a name hides the older ones.
  const auto found = std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                                  [&](const Savepoint& s) { return s.name == name; });
  return found == savepoints_.rend() ? savepoints_.end() : std::prev(found.base());
}

Status Transaction::SetSavepoint(std::string name) {
  if (savepoints_.size() >= kMaxSavepoints || name.size() > kMaxSavepointName) {
    return InvalidOperation(
        fmt::format("a transaction may have {} savepoints, with names of {} bytes", kMaxSavepoints,
                    kMaxSavepointName));
  }
  savepoints_.push_back({std::move(name), staged_.mark(), topic_writes_.size(), parts_.size()});
  return {};
}

Status Transaction::RollbackTo(std::string_view name) {
  const auto found = Find(name);
  if (found == savepoints_.end())
    return NotFound(fmt::format("Savepoint '{}' not found", name), Reason::kUndefinedSavepoint);
  if (found->sealed)
    return NotImplemented("ROLLBACK TO cannot take back DDL: roll back the whole transaction");
  staged_.Rollback(found->mark);
  std::erase_if(parts_, [&](const auto& part) { return part.second.number >= found->parts; });
  references_.OnRollback();
  topic_writes_.resize(found->topic_writes);
  savepoints_.erase(std::next(found), savepoints_.end());
  return {};
}

Status Transaction::ReleaseSavepoint(std::string_view name) {
  const auto found = Find(name);
  if (found == savepoints_.end())
    return NotFound(fmt::format("Savepoint '{}' not found", name), Reason::kUndefinedSavepoint);
  savepoints_.erase(found, savepoints_.end());
  if (savepoints_.empty()) staged_.ForgetHistory();
  return {};
}

void Transaction::SealSavepoints() {
  for (Savepoint& savepoint : savepoints_) savepoint.sealed = true;
  staged_.ForgetHistory();
}

storage::ReadView Transaction::NewestView() {
  // Their tombstones would hide rows that others have inserted under the same keys since.
  staged_.ForgetUndoneInserts();
  return storage::ReadView(store_, store_->GetSnapshot(), &staged_);
}

Command Transaction::TakeWrites() {
  staged_.ForgetUndoneInserts();
  Command all;
  all.topics = std::move(topic_writes_);
  std::vector<RowCommand>& commands = all.rows;
  std::string_view scope;
  std::shared_ptr<Mutation> conflict;
  // In the order of writing, the rows of one owner's part of a table together.
  for (const auto& [seq_key, staged] : staged_.by_seq()) {
    const bool deleted = IsTombstone(staged->row);
    if (commands.empty() || staged->scope() != scope) {
      const Part& part = parts_.find(staged->scope())->second;
      if (part.table == nullptr) continue;
      scope = staged->scope();
      commands.push_back({part.table, part.owner, {}, false, part.arbiters});
      commands.back().judged_at = part.judged_at;
      if (part.table->schema->has_files()) commands.back().computed_from = FirstView();
      conflict = std::make_shared<FirstCommitterWins>(part.table, /*inserts=*/false);
    }
    RowWrite& w = commands.back().writes.emplace_back();
    w.key = staged->key.substr(scope.size());
    w.replaced = std::move(staged->replaced);
    // A tombstone shows its values to others, so it gets those that were committed.
    w.row = deleted && !w.replaced.empty() ? w.replaced : std::move(staged->row);
    w.words = std::move(staged->words);
    w.entry_bytes = staged->entry_bytes;
    if (staged->replaces == 0 && staged->upserted) {
      w.op = WriteOp::kMutate;
      w.mutation = std::make_shared<FirstCommitterWins>(commands.back().table, /*inserts=*/true);
      continue;
    }
    if (staged->replaces == 0) {
      w.op = staged->generated ? WriteOp::kInsertGenerated : WriteOp::kInsert;
      continue;
    }
    w.op = deleted ? WriteOp::kDelete : WriteOp::kUpdate;
    w.expected_seq = staged->replaces;
    w.mutation = conflict;
    w.proves_references = staged->proves_references;
    w.changed_keys = staged->changed_keys;
  }
  return all;
}

}  // namespace kalamdb::shard

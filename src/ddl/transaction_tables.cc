#include "ddl/transaction_tables.h"
#include "binder/own_rows.h"
#include "catalog/changes.h"
#include "catalog/conflicts.h"
#include "catalog/meta_keys.h"
#include "catalog/postings.h"
#include "catalog/write_cost.h"
#include "ddl/dependents.h"
#include "ddl/existing_rows.h"
#include "ddl/replaced_time.h"
#include "ddl/table_access.h"
#include "dml/write_memory.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kalamdb::ddl {

namespace {

using StagedTable = catalog::StagedCatalog::StagedTable;

// How often a statement with its own transaction is tried when it meets conflicts.
constexpr int kMaxDdlAttempts = 8;

bool HasNewReferences(const StagedTable& table) {
  const auto& known = table.committed->references;
  const auto is_new = [&](const catalog::ReferenceInfo& r) {
    return !std::ranges::contains(known, r);
  };
  return std::any_of(table.now->references.begin(), table.now->references.end(), is_new);
}

bool DropsValues(const StagedTable& table) {
  return table.now == nullptr ||
         std::ranges::any_of(table.committed->schema->columns(), [&](const Column& column) {
           return !table.now->schema->FindById(column.id);
         });
}

}  // namespace

TransactionTables::TransactionTables(const Deps& deps, Role caller, shard::Transaction* work,
                                     MemoryBudget* memory)
    : deps_(deps),
      caller_(caller),
      work_(*work),
      catalog_(deps.sources.catalog, deps.sources.store, [this] { return TakeTableId(); }),
      counters_(deps.sources.catalog, &catalog_, deps.sources.counters),
      staged_(deps),
      memory_(memory) {
  staged_.sources.catalog = &catalog_;
  staged_.sources.counters = &counters_;
  staged_.committer = this;
}

TransactionTables::~TransactionTables() {
  if (new_counters_.empty()) return;
  try {
    deps_.sources.counters->Discard(new_counters_);
  } catch (const std::bad_alloc&) {
    // A few unused bytes stay in the store.
  }
}

storage::ReadView TransactionTables::RowsToJudge(const Deps&, TableId table) {
  judged_.insert(table);
  return work_.view();
}

Status TransactionTables::RelyOnOwnRows(const catalog::TableInfo& table, const std::string& user) {
  sole_users_[table.id].insert(user);
  return query::CheckOnlyOwnRows(*deps_.sources.store, user, table, work_.view().snapshot());
}

bool TransactionTables::HasMade(TableId table) const {
  const auto staged = catalog_.tables().find(table);
  return staged != catalog_.tables().end() && staged->second.committed == nullptr;
}

bool TransactionTables::HasMadeIndex(TableId table, const catalog::IndexInfo& index) const {
  const auto staged = catalog_.tables().find(table);
  return staged != catalog_.tables().end() && staged->second.IsNew(index);
}

Result<TableId> TransactionTables::TakeTableId() {
  TableId id = 0;
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareTableId(*deps_.sources.catalog, &id));
  KDB_RETURN_IF_ERROR(deps_.executor->Execute(std::move(change)));
  return id;
}

Status TransactionTables::Apply(const Deps&, catalog::MetaChange change) {
  KDB_RETURN_IF_ERROR(Stage(change));
  return Follow(change, nullptr);
}

Status TransactionTables::ApplyIndex(const Deps&, catalog::MetaChange change,
                                     std::unique_lock<catalog::DdlLock> lock,
                                     const StopToken& stop) {
  KDB_RETURN_IF_ERROR(Stage(change));
  lock.unlock();
  return Follow(change, &stop);
}

Status TransactionTables::Stage(const catalog::MetaChange& change) {
  KDB_RETURN_IF_ERROR(Hold(2 * change.batch.bytes()));
  return catalog_.Stage(change, caller_);
}

Status TransactionTables::Follow(const catalog::MetaChange& change, const StopToken* stop) {
  Status status;
  change.batch.ForEach([&](const storage::BatchedWrite& w) {
    if (!status.ok() || w.family != storage::Family::kMeta || !catalog::IsTableKey(w.key)) return;
    const TableId id = catalog::TableOfKey(w.key);
    status = work_.Follow(id, catalog_.tables().at(id).now, stop);
  });
  return status;
}

Status TransactionTables::Hold(uint64_t more) {
  // Each table is kept as its record, and decoded.
  const uint64_t bytes = 2 * catalog_.bytes() + presented_bytes_ + more;
  const uint64_t most = deps_.config->max_transaction_buffer_bytes;
  if (bytes <= most && memory_.Hold(bytes)) return {};
  if (presented_bytes_ > 0) {
    return LimitExceeded(
        "the rows for new indexes and FOREIGN KEYs do not fit the transaction's memory: add new "
        "columns first, and make each in a statement of its own, outside of transactions");
  }
  if (bytes <= most) return memory_.Refusal(bytes);
  return InvalidOperation(
      fmt::format("the changes of tables exceed the transaction's buffer limit of {} bytes", most));
}

Status TransactionTables::Prove(const StagedTable& table, const StopToken& stop,
                                std::vector<shard::RowCommand>* rows) {
  const TableId id = table.committed->id;
  const bool stays = table.now != nullptr;
  const auto is_new = [&](const catalog::IndexInfo& index) { return table.IsNew(index); };
  const bool presents =
      stays && (HasNewReferences(table) || std::ranges::any_of(table.now->indexes, is_new));
  const bool judges = stays && judged_.contains(id);
  // The written rows may be a copy of the dropped data, and would miss the writes of others.
  const bool relies =
      relied_on_.contains(id) || (work_.has_writing_statement() && DropsValues(table));
  const std::set<std::string>& sole_users = sole_users_[id];
  if (!presents && !judges && !relies && sole_users.empty()) return {};
  shard::RowCommand& unwritten = rows->emplace_back();
  unwritten.table = table.committed;
  unwritten.watched = table.committed->watch.WatchAndCount();
  // Once the writer answers, everything that it accepted before WatchAndCount() is in the store.
  KDB_RETURN_IF_ERROR(deps_.executor->Execute(shard::Command()).status);
  const storage::ReadView newest = work_.NewestView();
  // Another session may have altered the table too. Its new version has the same number as ours,
  // so we would read its rows with the wrong columns.
  KDB_ASSIGN_OR_RETURN(const bool alone, catalog_.ChangesAlone(catalog::TableKey(id)));
  if (!alone) return catalog::ChangedByOthers("table " + table.committed->qualified());
  if (relies) {
    const storage::ReadView first = work_.FirstView();
    KDB_RETURN_IF_ERROR(CheckSameNames(*deps_.sources.catalog, first, *table.committed));
    KDB_RETURN_IF_ERROR(CheckSameRows(first, storage::ReadView(deps_.sources.store).Fixed(),
                                      *table.committed, stop));
  }
  // Others may have added rows since the statement was allowed.
  for (const std::string& user : sole_users) {
    KDB_RETURN_IF_ERROR(query::CheckOnlyOwnRows(*deps_.sources.store, user, *table.committed));
  }
  if (judges) KDB_RETURN_IF_ERROR(CheckExistingRows(staged_.sources, newest, *table.now, stop));
  if (!presents) return {};
  return PresentRows(newest, table.now, /*index=*/0, stop, rows, [this](const shard::RowWrite& w) {
    presented_bytes_ += sizeof w + w.key.size() + w.row.size() + w.words.size() + w.entry_bytes;
    return Hold(0);
  });
}

Status TransactionTables::Complete(shard::RowCommand* part, const StopToken& stop) {
  const auto staged = catalog_.tables().find(part->table->id);
  if (staged == catalog_.tables().end()) return {};
  if (staged->second.now == nullptr) return {};  // the part only watches a table that is dropped
  part->proves_references = staged->second.committed != nullptr && HasNewReferences(staged->second);
  if (!part->table->needs_old_values()) return {};
  const storage::ReadView committed = storage::ReadView(deps_.sources.store).Fixed();
  const std::string scope = storage::OwnerPrefix(part->table->id, part->owner);
  WorkMeter work(&stop);
  for (shard::RowWrite& w : part->writes) {
    if (w.op == shard::WriteOp::kEnterIndexes) continue;
    const bool deletes = w.op == shard::WriteOp::kDelete;
    const bool replaces = deletes || w.op == shard::WriteOp::kUpdate;
    if (replaces && w.replaced.empty()) {
      KDB_RETURN_IF_ERROR(committed.Get(scope + w.key, &w.replaced, &work).status());
      presented_bytes_ += w.replaced.size();
      if (w.replaced.empty()) continue;  // the row is gone, and the commit a conflict
    }
    catalog::StoredRow before(*part->table), after(*part->table);
    if (replaces) KDB_RETURN_IF_ERROR(before.Set(w.replaced));
    KDB_RETURN_IF_ERROR(after.Set(w.row));
    const size_t held = w.words.size() + w.entry_bytes;
    const catalog::RowChangeSides change{replaces ? &before : nullptr, deletes ? nullptr : &after};
    const bool proves = part->proves_references || w.proves_references;
    w.entry_bytes = catalog::MeasureEntries(*part->table, change, w.key.size(), proves).bytes;
    KDB_RETURN_IF_ERROR(catalog::PrepareWords(*part->table, change, &work, &w.words));
    presented_bytes_ += std::max(held, w.words.size() + w.entry_bytes) - held;
    KDB_RETURN_IF_ERROR(Hold(0));
  }
  return {};
}

Status TransactionTables::CheckPoliciesOfOthers() const {
  std::map<TableId, TableChange> changes;  // of committed tables
  for (const auto& [id, table] : catalog_.tables()) {
    if (table.committed != nullptr) changes[id] = {table.committed.get(), table.now.get()};
  }
  for (const auto& [id, table] : catalog_.tables()) {
    const auto emptied = changes.find(table.empties);
    if (emptied != changes.end() && table.now != nullptr) emptied->second.after = table.now.get();
  }
  const Status held = CheckLookUpsHold(deps_, caller_, std::move(changes));
  if (held.code() == ErrorCode::kInvalidOperation) return {ErrorCode::kConflict, held.message()};
  return held;
}

Status TransactionTables::Commit(const Scope& caller, const StopToken& stop) {
  // Rows are read before the lock is taken, so that nobody's DDL waits for that.
  shard::Command command;
  for (const auto& [id, table] : catalog_.tables()) {
    if (table.committed == nullptr) continue;
    KDB_RETURN_IF_ERROR(Prove(table, stop, &command.rows));
  }
  shard::Command written = work_.TakeWrites();
  for (shard::RowCommand& part : written.rows) command.rows.push_back(std::move(part));
  command.topics = std::move(written.topics);
  for (shard::RowCommand& part : command.rows) KDB_RETURN_IF_ERROR(Complete(&part, stop));
  KDB_RETURN_IF_ERROR(query::CheckWriteCount(MostWritesOf(deps_, caller), command.rows));

  const std::lock_guard lock(catalog_.ddl_lock());
  KDB_RETURN_IF_ERROR(CheckActor(deps_, caller));
  for (const std::string& ns : catalog_.GrownNamespaces())
    KDB_RETURN_IF_ERROR(CheckTableLimit(staged_, caller, ns, /*more=*/0));
  KDB_ASSIGN_OR_RETURN(const int64_t replaced_millis, TimeAfterCommit(deps_));
  KDB_ASSIGN_OR_RETURN(command.meta, catalog_.Combine(replaced_millis));
  KDB_RETURN_IF_ERROR(CheckPoliciesOfOthers());
  // Everybody waits for the lock of DDL, so this must not wait behind the account's other writes.
  const Status outcome = CommitPaused(deps_.executor, /*sender=*/0, std::move(command)).status;
  if (outcome.ok() || outcome.code() == ErrorCode::kOutcomeUnknown) new_counters_.clear();
  KDB_RETURN_IF_ERROR(outcome);
  catalog::MetaChange leftovers = catalog_.Leftovers();
  if (leftovers.batch.empty()) return {};
  const Status removed = deps_.executor->Execute(std::move(leftovers));
  if (!removed.ok()) deps_.log->Warn("ddl", "rows are left: {}", removed.message());
  return {};
}

Result<Report> Atomically(const Deps& deps, const Scope& scope, const StopToken& stop,
                          const DdlSteps& steps) {
  if (deps.committer->stages()) return steps(deps);
  for (int attempt = 1;; ++attempt) {
    KDB_RETURN_IF_ERROR(stop.Check());
    shard::Transaction no_rows(deps.sources.store, 0, nullptr);
    TransactionTables tables(deps, scope.role, &no_rows, deps.sources.memory);
    KDB_ASSIGN_OR_RETURN(Report report, steps(tables.deps()));
    const Status outcome = tables.Commit(scope, stop);
    if (outcome.ok()) return report;
    if (outcome.code() != ErrorCode::kConflict && outcome.code() != ErrorCode::kRetry)
      return outcome;
    if (attempt == kMaxDdlAttempts)
      return Status(ErrorCode::kConflict, std::string(outcome.message()));
  }
}

}  // namespace kalamdb::ddl

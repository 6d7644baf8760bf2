#include "shard/record_applier.h"

#include <algorithm>

#include "types/row_codec.h"

namespace kalamdb::shard {

using storage::Family;
using storage::WriteKind;

RecordApplier::RecordApplier(storage::HotStore* store, catalog::Catalog* catalog,
                             const Clock* clock, Logger* log)
    : store_(store), catalog_(catalog), clock_(clock), log_(log) {}

void RecordApplier::AddMetaListener(catalog::MetaListener* listener) {
  const std::lock_guard lock(mutex_);
  listeners_.push_back(listener);
}

catalog::MetaListener* RecordApplier::ListenerFor(std::string_view key) {
  const std::lock_guard lock(mutex_);
  const auto keeper = std::find_if(listeners_.begin(), listeners_.end(),
                                   [&](const auto* listener) { return listener->Keeps(key); });
  return keeper == listeners_.end() ? nullptr : *keeper;
}

bool RecordApplier::TouchesCachedMetadata(const storage::WriteBatch& writes) {
  bool kept = false;
  writes.ForEach([&](const storage::BatchedWrite& w) {
    kept = kept ||
           (w.family == Family::kMeta && (IsOfCatalog(w.key) || ListenerFor(w.key) != nullptr));
  });
  return kept;
}

Status RecordApplier::Write(const CommitRecord& record, bool sync) {
  kept_.clear();
  updates_.clear();
  if (record.changes_meta()) KDB_RETURN_IF_ERROR(CollectKept(record));
  // A statement takes its snapshot and then asks whether its tables are stale. So the catalog must
  // know of a change before a snapshot shows the rows that were committed with it.
  const auto announce = [this]() noexcept {
    for (const catalog::Catalog::Update& update : updates_) catalog_->Publish(update);
  };
  Status written =
      store_->Write(record.writes(), sync, updates_.empty() ? std::function<void()>() : announce);
  committed_micros_ = clock_->MonotonicMicros();
  return written;
}

Status RecordApplier::WriteAgreed(const CommitRecord& record, RecordLog* log) {
  constexpr size_t kRecordsPerSync = 1024;
  const bool sync = ++unsynced_ >= kRecordsPerSync || log->WantsSync();
  KDB_RETURN_IF_ERROR(Write(record, sync));
  if (!sync) return {};
  unsynced_ = 0;
  KDB_ASSIGN_OR_RETURN(const uint64_t durable, ReadLogPosition(*store_));
  log->OnDurable(durable);
  return {};
}

// Reads the old values before the write replaces them.
Status RecordApplier::CollectKept(const CommitRecord& record) {
  Status failed;
  record.writes().ForEach([&](const storage::BatchedWrite& w) {
    if (!failed.ok() || w.family != Family::kMeta) return;
    const bool of_catalog = IsOfCatalog(w.key);
    catalog::MetaListener* const keeper = of_catalog ? nullptr : ListenerFor(w.key);
    if (!of_catalog && keeper == nullptr) return;
    std::string before;
    const Result<bool> found = store_->Get(Family::kMeta, w.key, nullptr, &before);
    if (!found.ok()) {
      failed = found.status();
      return;
    }
    catalog::MetaRecordChange change;
    change.key = w.key;
    if (*found) change.before = before;
    if (w.kind == WriteKind::kPut) change.after = w.value;
    if (of_catalog) {
      updates_.push_back(catalog_->PrepareUpdate(change));
      return;
    }
    using Copy = std::optional<std::string>;
    kept_.push_back({keeper, std::string(w.key), Copy(change.before), Copy(change.after)});
  });
  return failed;
}

void RecordApplier::NotifyListeners(const CommitRecord& record) {
  if (!updates_.empty()) catalog_->ReportChanges();
  for (const KeptRecord& kept : kept_)
    kept.keeper->OnRecordChanged({kept.key, kept.before, kept.after});
  // With their capacity, which a DROP NAMESPACE makes large.
  kept_ = decltype(kept_)();
  updates_ = decltype(updates_)();
  // Rows may be of a table that the same commit has made or altered.
  PublishChanges(record);
}

void RecordApplier::PublishChanges(const CommitRecord& record) {
  if (changes_ == nullptr || catalog_ == nullptr) return;
  for (size_t begin = 0; begin < record.changes();) {
    const std::string_view scope = record.change(begin).scope;
    size_t end = begin + 1;
    while (end < record.changes() && record.change(end).scope == scope) ++end;
    if (scope_.Read(scope) && changes_->Wants(scope_.table, scope_.owner)) {
      try {
        Publish(record, begin, end);
      } catch (const std::exception& e) {
        log_->Error("shard", "live queries read a change from storage: {}", e.what());
        changes_->OnLost(scope_.table, scope_.owner);
      }
    }
    begin = end;
  }
}

void RecordApplier::Publish(const CommitRecord& record, size_t begin, size_t end) {
  const auto table = catalog_->FindTableById(scope_.table);
  if (!table.ok()) {
    changes_->OnLost(scope_.table, scope_.owner);
    return;
  }
  auto set = std::make_shared<ChangeSet>();
  set->table = *table;
  set->owner = scope_.owner;
  set->committed_micros = committed_micros_;
  set->changes.reserve(end - begin);
  for (size_t i = begin; i < end; ++i) {
    const ChangedRow row = record.change(i);
    if (row.kind == RowChange::Kind::kPurge) continue;
    if (IsColdHeader(row.old_row)) {
      // Only the row's segment could tell whether a live query had the row.
      changes_->OnLost(scope_.table, scope_.owner);
      return;
    }
    const bool has_old = row.kind != RowChange::Kind::kInsert;
    set->changes.push_back({row.kind, std::string(row.key),
                            std::string(has_old ? row.old_row : std::string_view()),
                            std::string(row.new_row), row.seq});
  }
  // Live answers can predict that events expire. They cannot predict an eviction for size.
  const bool may_have_evicted = set->table->options.max_stream_size_bytes != 0;
  if (!set->changes.empty() || may_have_evicted) changes_->OnCommit(set);
}

}  // namespace kalamdb::shard

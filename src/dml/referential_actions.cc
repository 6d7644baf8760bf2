#include "dml/referential_actions.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "binder/relations.h"
#include "dml/assignments.h"
#include "dml/dml_target.h"
#include "scan/visibility.h"

namespace kalamdb::query {
namespace {

using catalog::TablePtr;

class Cascade {
 public:
  Cascade(const Sources& sources, const RunContext& context, WriteMemory* memory)
      : sources_(sources), context_(context), memory_(memory) {
    // As in PostgreSQL, ON DELETE also reaches rows that policies hide from the account.
    context_.skips_policies = true;
  }

  // Takes the rows of the statement itself.
  Status Begin(const shard::RowCommand& command) {
    std::string prefix;
    AppendVisiblePrefix(*command.table, context_, &prefix);
    storage::RowBatch rows;
    const auto read = [&]() -> Status {
      while (!rows.empty()) {
        // The rows of one read are freed before the next.
        if (rows.next_is_cold()) KDB_RETURN_IF_ERROR(Follow());
        KDB_ASSIGN_OR_RETURN(const storage::ColdRow* row, context_.view.Take(&rows, context_.work));
        pending_.push_back({command.table, row->row});
      }
      return Follow();
    };
    std::map<std::string, Change>& own = parts_[command.table->id].changes;
    for (const shard::RowWrite& write : command.writes) own[write.key].deleted = true;
    for (const shard::RowWrite& write : command.writes) {
      std::string key = prefix + write.key, row;
      KDB_ASSIGN_OR_RETURN(const bool found, context_.view.GetHeader(key, &row, context_.work));
      if (!found) return {ErrorCode::kRetry, "a row was deleted"};
      rows.Add(std::move(key), std::move(row));
      if (rows.full()) KDB_RETURN_IF_ERROR(read());
    }
    return read();
  }

  Status AddTo(std::vector<shard::RowCommand>* commands) {
    for (auto& [id, part] : parts_) {
      shard::RowCommand command;
      for (auto& [key, change] : part.changes) {
        if (change.row.empty()) continue;  // the statement's own
        KDB_ASSIGN_OR_RETURN(shard::RowWrite write, WriteOf(*part.table, key, &change));
        command.writes.push_back(std::move(write));
      }
      if (command.writes.empty()) continue;
      command.owner = OwnerOf(*part.table, context_);
      command.table = std::move(part.table);
      commands->push_back(std::move(command));
    }
    return {};
  }

 private:
  struct Change {
    std::string row;  // as it is; empty: the statement itself deletes it
    bool deleted = false;
    std::vector<BoundAssignment> cleared;  // columns
  };
  struct Part {
    TablePtr table;
    std::map<std::string, Change> changes;  // by key
  };
  struct Deleted {
    TablePtr table;
    std::string row;
  };

  // Until nothing follows any more.
  Status Follow() {
    while (!pending_.empty()) {
      const Deleted deleted = std::move(pending_.back());
      pending_.pop_back();
      const catalog::TableInfo& table = *deleted.table;
      StoredRow row(table);
      KDB_RETURN_IF_ERROR(row.Set(deleted.row));
      for (const catalog::ReferrerInfo& referrer : table.referrers) {
        if (referrer.on_delete == OnDelete::kNothing) continue;
        KDB_RETURN_IF_ERROR(FollowReferrer(table, row, referrer));
      }
    }
    return {};
  }

  Status FollowReferrer(const catalog::TableInfo& table, const StoredRow& row,
                        const catalog::ReferrerInfo& referrer) {
    KDB_ASSIGN_OR_RETURN(
        const TablePtr other,
        sources_.catalog->FindTableOrNull(referrer.table == 0 ? table.id : referrer.table));
    if (other == nullptr) return {ErrorCode::kRetry, "a referring table was emptied or dropped"};
    KDB_RETURN_IF_ERROR(other->charge.CheckShare(context_.role));
    const auto reference =
        std::find_if(other->references.begin(), other->references.end(),
                     [&](const catalog::ReferenceInfo& r) { return r.name == referrer.name; });
    if (reference == other->references.end()) {
      return {ErrorCode::kRetry, "a FOREIGN KEY was dropped"};
    }
    std::vector<expr::ExprPtr> equalities;
    std::vector<size_t> columns;
    for (size_t i = 0; i < referrer.columns.size(); ++i) {
      const Datum value = row.Column(*table.schema->FindById(referrer.columns[i]));
      if (value.null) return {};  // nobody refers to it
      columns.push_back(*other->schema->FindById(reference->columns[i]));
      const DataType& type = other->schema->column(columns.back()).type;
      KDB_ASSIGN_OR_RETURN(
          expr::ExprPtr equality,
          expr::MakeCall("=", {expr::MakeColumn(columns.back(), type),
                               expr::MakeConstant(Value(value), DataType::Of(value.kind))}));
      equalities.push_back(std::move(equality));
    }
    // ChooseAccessPath compares each equality with each part of each index.
    constexpr uint64_t kUnitsPerComparison = 8;
    uint64_t parts = 1;
    for (const catalog::IndexInfo& index : other->indexes) parts += index.columns.size();
    if (!context_.work->Spend(kUnitsPerComparison * parts * equalities.size())) {
      return context_.work->status();
    }
    ScanSpec scan;
    scan.table = other;
    scan.predicate = equalities[0];
    if (equalities.size() > 1) {
      KDB_ASSIGN_OR_RETURN(scan.predicate, expr::MakeCall("and", std::move(equalities)));
    }
    scan.path = ChooseAccessPath(*other, scan.predicate, false);
    return Scan(sources_, scan, context_,
                [&](std::string_view key, const StoredRow& found) -> Result<bool> {
                  KDB_RETURN_IF_ERROR(Meet(other, key, found, referrer.on_delete, columns));
                  return true;
                });
  }

  // A row that refers to a deleted one.
  Status Meet(const TablePtr& table, std::string_view key, const StoredRow& row, OnDelete action,
              const std::vector<size_t>& columns) {
    Part& part = parts_[table->id];
    if (part.table == nullptr) part.table = table;
    const auto [at, is_new] = part.changes.try_emplace(std::string(key));
    Change& change = at->second;
    if (is_new) {
      change.row = row.view().bytes();
      shard::RowWrite write;
      write.key = key;
      write.row = change.row;
      KDB_RETURN_IF_ERROR(memory_->Add(*table, write, &row, action == OnDelete::kCascade));
    }
    if (change.deleted) return {};
    if (action == OnDelete::kCascade) {
      change.deleted = true;
      pending_.push_back({table, change.row});
      return {};
    }
    for (const size_t ordinal : columns) change.cleared.push_back({ordinal, nullptr});
    return {};
  }

  Result<shard::RowWrite> WriteOf(const catalog::TableInfo& table, const std::string& key,
                                  Change* change) {
    StoredRow row(table);
    KDB_RETURN_IF_ERROR(row.Set(change->row));
    shard::RowWrite write;
    write.key = key;
    write.expected_seq = row.view().seq();
    AttachColdRow(table, row.view(), change->deleted, &write);
    if (change->deleted) {
      write.op = shard::WriteOp::kDelete;
      KDB_RETURN_IF_ERROR(memory_->AddWords(table, &row, /*deletes=*/true, &write));
      return write;
    }
    write.op = shard::WriteOp::kUpdate;
    KDB_ASSIGN_OR_RETURN(const std::shared_ptr<const RowRules> rules,
                         RowRules::Of(sources_, table));
    Arena arena;
    expr::EvalFrame frame = MakeFrame(sources_, context_, &arena);
    std::vector<Datum> nulls;
    for (const BoundAssignment& column : change->cleared) {
      nulls.push_back(Datum::Null(table.schema->column(column.ordinal).type.kind));
    }
    const Status applied = ApplyValues(table, row, change->cleared, nulls, rules.get(), frame,
                                       /*always=*/true, &write.row);
    if (applied.violation() != nullptr && !MayRead(table, context_.role)) {
      return Status(applied.code(), "ON DELETE SET NULL violates a constraint of another table",
                    applied.reason());
    }
    KDB_RETURN_IF_ERROR(applied);
    // The new version also stores the defaults of columns that were added since the old one.
    KDB_RETURN_IF_ERROR(
        memory_->AddBytes(std::max(write.row.size(), change->row.size()) - change->row.size()));
    KDB_RETURN_IF_ERROR(memory_->AddWords(table, &row, /*deletes=*/false, &write));
    return write;
  }

  const Sources& sources_;
  RunContext context_;
  WriteMemory* const memory_;
  std::map<TableId, Part> parts_;
  std::vector<Deleted> pending_;  // rows whose referrers were not looked for yet
};

}  // namespace

bool HasReferentialActions(const catalog::TableInfo& table) {
  return std::any_of(
      table.referrers.begin(), table.referrers.end(),
      [](const catalog::ReferrerInfo& r) { return r.on_delete != OnDelete::kNothing; });
}

Status FollowReferences(const Sources& sources, const RunContext& context,
                        std::vector<shard::RowCommand>* commands, WriteMemory* memory) {
  Cascade cascade(sources, context, memory);
  KDB_RETURN_IF_ERROR(cascade.Begin(commands->front()));
  return cascade.AddTo(commands);
}

}  // namespace kalamdb::query

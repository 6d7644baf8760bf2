// See upsert.h.
#include "dml/upsert.h"

#include <algorithm>
#include <set>
#include <utility>

#include "binder/expr_binder.h"
#include "catalog/index_key.h"
#include "dml/dml_target.h"
#include "types/convert.h"

namespace kalamdb::query {

using expr::ExprPtr;

namespace {

class UpsertMutation : public shard::Mutation {
 public:
  UpsertMutation(std::shared_ptr<const WriterContext> context,
                 std::shared_ptr<const BoundConflict> conflict)
      : context_(std::move(context)), conflict_(std::move(conflict)) {}

  Result<Action> Decide(const RowView* current, std::string* row) override {
    if (current == nullptr) return Action::kInsert;
    if (conflict_->do_nothing) return Action::kNothing;
    return Update(*current, row);
  }
  [[nodiscard]] bool reads_row() const override { return !conflict_->do_nothing; }
  [[nodiscard]] size_t bytes() const override { return sizeof *this; }

 protected:
  // The row that is there, changed as ON CONFLICT says; `row` is the proposed one before.
  Result<Action> Update(const RowView& current, std::string* row) {
    const std::string proposed = std::exchange(*row, {});
    const catalog::TableInfo& table = *context_->table;
    StoredRow old(table), excluded(table);
    KDB_RETURN_IF_ERROR(old.Set(current.bytes()));
    KDB_RETURN_IF_ERROR(excluded.Set(proposed));
    Arena arena;
    expr::EvalFrame frame = context_->Frame(&arena);
    frame.row = &old;
    frame.excluded = &excluded;
    if (!frame.Spend(kWriterUnitsPerRow + current.bytes().size())) return std::move(frame.error);
    if (conflict_->where != nullptr) {
      const bool match = expr::EvalPaidPredicate(*conflict_->where, frame);
      if (!frame.error.ok()) return std::move(frame.error);
      if (!match) return Action::kNothing;
    }
    // An upsert touches its row even when it says what was there: RETURNING and live queries see
    // it.
    KDB_RETURN_IF_ERROR(ApplyAssignments(table, old, conflict_->set, context_->rules.get(), frame,
                                         /*always=*/true, row));
    if (!frame.Spend(row->size())) return std::move(frame.error);
    KDB_RETURN_IF_ERROR(context_->CountWrites(old, *row));
    return Action::kUpdate;
  }

  std::shared_ptr<const WriterContext> context_;  // of the statement
  std::shared_ptr<const BoundConflict> conflict_;
};

class IndexedUpsert final : public UpsertMutation {
 public:
  IndexedUpsert(std::shared_ptr<const WriterContext> context,
                std::shared_ptr<const BoundConflict> conflict, size_t index)
      : UpsertMutation(std::move(context), std::move(conflict)), index_(index) {}

  [[nodiscard]] bool reads_row() const override { return true; }

  Result<Action> Decide(const RowView* current, std::string* row) override {
    const Status moved(ErrorCode::kRetry, "a row has other values now");
    if (current == nullptr) return moved;
    const catalog::TableInfo& table = *context_->table;
    StoredRow old(table), proposed(table);
    KDB_RETURN_IF_ERROR(old.Set(current->bytes()));
    KDB_RETURN_IF_ERROR(proposed.Set(*row));
    for (const uint32_t id : table.indexes[index_].columns) {
      const std::optional<size_t> ordinal = table.schema->FindById(id);
      if (!ordinal || !SameValue(old.Column(*ordinal), proposed.Column(*ordinal))) return moved;
    }
    return conflict_->do_nothing ? Result<Action>(Action::kNothing) : Update(*current, row);
  }

 private:
  const size_t index_;
};

class InsertOrRetry final : public shard::Mutation {
 public:
  Result<Action> Decide(const RowView* current, std::string*) override {
    if (current == nullptr) return Action::kInsert;
    return Status(ErrorCode::kRetry, "a row came with this key");
  }
  [[nodiscard]] bool reads_row() const override { return false; }
  [[nodiscard]] size_t bytes() const override { return sizeof *this; }
};

// The key, a unique index with just these columns, or all of them.
Status BindConflictTarget(const sql::OnConflict& conflict, const catalog::TableInfo& table,
                          const std::string& key, BoundConflict* bound) {
  const auto is_target = [&](const catalog::IndexInfo& index) {
    if (!index.unique || index.building) return false;
    if (conflict.target.empty()) return true;
    if (!index.plain()) return false;
    const std::vector<std::string_view> names = catalog::ColumnNames(table, index.columns);
    return std::set<std::string_view>(names.begin(), names.end()) ==
           std::set<std::string_view>(conflict.target.begin(), conflict.target.end());
  };
  bound->on_key =
      conflict.target.empty() || (conflict.target.size() == 1 && conflict.target[0] == key);
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    if (is_target(table.indexes[i])) bound->indexes.push_back(i);
  }
  if (conflict.target.empty() && !conflict.do_nothing) {
    return InvalidOperation("ON CONFLICT DO UPDATE needs the columns of a key or unique index");
  }
  if (bound->on_key || !bound->indexes.empty()) return {};
  return InvalidOperation(
      "ON CONFLICT target must be the columns of the primary key or of a unique index");
}

// An expression that runs in the writer can see only its own row.
Result<ExprPtr> OverOwnRow(Result<ExprPtr> bound) {
  if (bound.code() == ErrorCode::kNeedsAnalytics) {
    return NotImplemented("ON CONFLICT DO UPDATE takes expressions over the row alone");
  }
  return bound;
}

}  // namespace

Result<BoundConflictPtr> BindOnConflict(const sql::OnConflict& conflict,
                                        const catalog::TableInfo& table, BindScope scope,
                                        sql::Dialect dialect) {
  const Schema& schema = *table.schema;
  const std::optional<size_t> pk = schema.primary_key();
  if (!pk) return InvalidOperation("ON CONFLICT needs a table with a primary key");
  auto bound = std::make_shared<BoundConflict>();
  bound->do_nothing = conflict.do_nothing;
  bound->has_target = !conflict.target.empty();
  KDB_RETURN_IF_ERROR(BindConflictTarget(conflict, table, schema.column(*pk).name, bound.get()));
  if (!conflict.do_nothing) {
    scope.allow_excluded = true;
    for (const sql::Assignment& assignment : conflict.set) {
      BoundAssignment item;
      KDB_ASSIGN_OR_RETURN(item.ordinal, FindAssigned(table, assignment, bound->set, dialect));
      const Column& column = schema.column(item.ordinal);
      if (assignment.value != nullptr) {
        KDB_ASSIGN_OR_RETURN(
            item.value, OverOwnRow(ExprBinder(scope).BindForColumn(*assignment.value, column)));
      }
      bound->set.push_back(std::move(item));
    }
    if (bound->set.empty()) return InvalidSql("ON CONFLICT DO UPDATE requires an assignment");
    if (conflict.where != nullptr) {
      KDB_ASSIGN_OR_RETURN(bound->where, OverOwnRow(ExprBinder(scope).Bind(*conflict.where)));
      KDB_RETURN_IF_ERROR(CheckIsCondition(*bound->where, "WHERE"));
    }
  }
  return BoundConflictPtr(std::move(bound));
}

std::shared_ptr<shard::Mutation> MakeUpsert(std::shared_ptr<const WriterContext> context,
                                            BoundConflictPtr conflict) {
  return std::make_shared<UpsertMutation>(std::move(context), std::move(conflict));
}

std::shared_ptr<shard::Mutation> MakeIndexedUpsert(std::shared_ptr<const WriterContext> context,
                                                   BoundConflictPtr conflict, size_t index) {
  return std::make_shared<IndexedUpsert>(std::move(context), std::move(conflict), index);
}

std::shared_ptr<shard::Mutation> MakeInsertOrRetry() { return std::make_shared<InsertOrRetry>(); }

}  // namespace kalamdb::query

// See keyed_mutation.h.
#include "dml/keyed_mutation.h"

#include "dml/default_value.h"

#include <utility>

namespace kalamdb::query {
namespace {

class KeyedMutation final : public shard::Mutation {
 public:
  explicit KeyedMutation(KeyedChange change) : change_(std::move(change)) {}

  Result<Action> Decide(const RowView* current, std::string* row) override {
    if (current == nullptr) return Action::kNothing;
    const catalog::TableInfo& table = *change_.context.table;
    StoredRow old(table);
    KDB_RETURN_IF_ERROR(old.Set(current->bytes()));
    Arena arena;
    expr::EvalFrame frame = change_.context.Frame(&arena);
    frame.row = &old;
    if (!frame.Spend(kWriterUnitsPerRow + current->bytes().size())) return std::move(frame.error);
    const bool match = expr::EvalPaidPredicate(*change_.predicate, frame);
    if (!frame.error.ok()) return std::move(frame.error);
    if (!match) return Action::kNothing;
    if (change_.kind == DmlKind::kDelete) {
      KDB_RETURN_IF_ERROR(change_.context.CountWrites(old, {}));
      return Action::kDelete;
    }
    KDB_RETURN_IF_ERROR(ApplyAssignments(table, old, change_.set, change_.context.rules.get(),
                                         frame, change_.writes_matches, row));
    if (!frame.Spend(row->size())) return std::move(frame.error);
    if (row->empty()) return Action::kNothing;
    KDB_RETURN_IF_ERROR(change_.context.CountWrites(old, *row));
    return Action::kUpdate;
  }

 private:
  const KeyedChange change_;
};

// Replaces what is fixed for the statement by its value. False: `e` differs from call to call.
Result<bool> FoldForWriter(expr::ExprPtr* e, expr::EvalFrame& frame) {
  if (*e == nullptr || (*e)->deterministic()) return true;
  if ((*e)->changes_per_row()) return false;
  KDB_ASSIGN_OR_RETURN(*e, expr::Fold(*e, frame, false));
  return true;
}

}  // namespace

Result<std::shared_ptr<shard::Mutation>> MakeKeyedMutation(KeyedChange change,
                                                           expr::EvalFrame& frame) {
  const std::shared_ptr<shard::Mutation> none;
  KDB_ASSIGN_OR_RETURN(bool folded, FoldForWriter(&change.predicate, frame));
  if (!folded) return none;
  const Schema& schema = *change.context.table->schema;
  // Folding bounds one expression, and the mutation keeps all of them.
  constexpr uint64_t kMostGrowthBytes = 1 << 20;
  uint64_t before = 0, after = 0;
  for (BoundAssignment& item : change.set) {
    before += expr::BytesOf(item.value);
    KDB_ASSIGN_OR_RETURN(folded, FoldForWriter(&item.value, frame));
    after += expr::BytesOf(item.value);
    if (!folded || after > before + kMostGrowthBytes) return none;
    if (item.value == nullptr && IsGeneratedId(schema.column(item.ordinal).default_value)) {
      return none;
    }
  }
  return std::shared_ptr<shard::Mutation>(std::make_shared<KeyedMutation>(std::move(change)));
}

}  // namespace kalamdb::query

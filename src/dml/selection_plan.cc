#include "dml/selection_plan.h"

#include <algorithm>
#include <unordered_set>

#include "catalog/conflicts.h"
#include "cold/segment.h"
#include "dml/assignments.h"
#include "dml/decided_mutation.h"
#include "dml/default_value.h"
#include "dml/dml_target.h"
#include "dml/keyed_mutation.h"
#include "dml/referential_actions.h"
#include "dml/returning_list.h"
#include "dml/write_memory.h"
#include "dml/writer_context.h"
#include "scan/visibility.h"
#include "types/convert.h"

namespace kalamdb::query {

using expr::ExprPtr;

// Collects the writes of rows that were found on the snapshot.
class RowSelectionPlan::Builder {
 public:
  // `rules`: of the table, or null.
  Builder(const RowSelectionPlan& plan, const RunContext& context, const RowRules* rules,
          WriteMemory* memory)
      : plan_(plan),
        rules_(rules),
        memory_(*memory),
        frame_(MakeFrame(plan.sources_, context, &arena_)),
        values_(plan.set_.size()) {
    if (PoliciesApply(*plan.table_, context)) gate_.emplace(plan.sources_, *plan.table_, context);
  }

  // `selected`: values that the selection computed, uncoerced.
  Status Add(std::string_view key, const StoredRow& row, std::span<const Datum> selected) {
    if (row.view().deleted()) return Status::Ok();
    if (gate_ && plan_.selection_ != nullptr) {
      KDB_ASSIGN_OR_RETURN(const bool seen, gate_->Sees(plan_.action(), row));
      if (!seen) return Status::Ok();
    }
    if (arena_.bytes() > 0) arena_.Reset();
    const Schema& schema = *plan_.table_->schema;
    shard::RowWrite write;
    write.expected_seq = row.view().seq();
    if (plan_.kind_ == DmlKind::kDelete) {
      if (plan_.table_->kind == TableKind::kStream) {
        write.op = shard::WriteOp::kStreamDelete;
        std::string distinct;
        const Datum value = row.Column(*schema.primary_key());
        if (!value.null && AppendKey(value, &distinct).ok()) keys_.insert(std::move(distinct));
      } else {
        write.op = shard::WriteOp::kDelete;
        write.key = key;
        AttachColdRow(*plan_.table_, row.view(), /*deletes=*/true, &write);
      }
    } else {
      frame_.row = &row;
      for (size_t i = 0; i < plan_.set_.size(); ++i) {
        const BoundAssignment& item = plan_.set_[i];
        const Column& column = schema.column(item.ordinal);
        auto at = std::find(plan_.selected_.begin(), plan_.selected_.end(), i);
        if (at != plan_.selected_.end()) {
          const Datum& d = selected[static_cast<size_t>(at - plan_.selected_.begin())];
          KDB_ASSIGN_OR_RETURN(values_[i], CoerceQueryCell(d, column, &arena_));
        } else if (item.value == nullptr) {
          KDB_ASSIGN_OR_RETURN(values_[i], EvalDefault(*plan_.table_, column, nullptr, frame_));
        } else {
          values_[i] = expr::EvalPaid(*item.value, frame_);
          if (!frame_.error.ok()) return std::move(frame_.error);
        }
      }
      KDB_RETURN_IF_ERROR(ApplyValues(*plan_.table_, row, plan_.set_, values_, rules_, frame_,
                                      plan_.writes_matches_, &write.row));
      if (write.row.empty()) return Status::Ok();
      if (gate_) {
        StoredRow fresh(*plan_.table_);
        KDB_RETURN_IF_ERROR(fresh.Set(write.row));
        KDB_RETURN_IF_ERROR(gate_->CheckNew(RowAction::kUpdate, fresh, &row));
      }
      write.op = shard::WriteOp::kUpdate;
      write.key = key;
      AttachColdRow(*plan_.table_, row.view(), /*deletes=*/false, &write);
    }
    KDB_RETURN_IF_ERROR(memory_.Add(*plan_.table_, write, &row, plan_.kind_ == DmlKind::kDelete));
    KDB_RETURN_IF_ERROR(
        memory_.AddWords(*plan_.table_, &row, plan_.kind_ == DmlKind::kDelete, &write));
    writes_.push_back(std::move(write));
    return Status::Ok();
  }

  std::vector<shard::RowWrite> TakeWrites() { return std::move(writes_); }
  [[nodiscard]] size_t distinct_keys() const { return keys_.size(); }

 private:
  const RowSelectionPlan& plan_;
  const RowRules* const rules_;
  std::optional<RowGate> gate_;
  WriteMemory& memory_;
  Arena arena_;
  expr::EvalFrame frame_;
  std::vector<Datum> values_;
  std::vector<shard::RowWrite> writes_;
  std::unordered_set<std::string> keys_;  // of STREAM deletes
};

// Takes key, _seq and values from the selection and reads the rest of each row on the same
// snapshot.
class RowSelectionPlan::SelectedRows final : public ResultSink {
 public:
  SelectedRows(const RowSelectionPlan& plan, const RunContext& context, Builder* builder)
      : plan_(plan), context_(context), builder_(builder), row_(*plan.table_) {
    AppendVisiblePrefix(*plan.table_, context, &prefix_);
  }

  Status Begin(const std::vector<ResultColumn>& columns) override {
    return columns.size() == 2 + plan_.selected_.size()
               ? Status::Ok()
               : InternalError("selection of another shape");
  }
  Status Row(std::span<const Datum> cells) override {
    std::string key = prefix_;
    if (plan_.table_->kind == TableKind::kStream) {
      storage::AppendSeqKey(&key, cells[1].i);
    } else {
      const Column& pk = plan_.table_->schema->column(*plan_.table_->schema->primary_key());
      Arena arena;
      KDB_ASSIGN_OR_RETURN(Datum value, CoerceForColumn(cells[0], pk.type, pk.name, &arena));
      KDB_RETURN_IF_ERROR(AppendKey(value, &key));
    }
    if (plan_.joined_ && !seen_.insert(key).second) return Status::Ok();
    KDB_ASSIGN_OR_RETURN(bool found, context_.view.GetHeader(key, &value_, context_.work));
    if (!found) return Status::Ok();
    if (!IsColdHeader(value_)) return Add(key, value_, cells[1].i, cells.subspan(2));
    size_t cell_bytes = 0;
    for (const Value& cell : cold_cells_.emplace_back(cells.begin() + 1, cells.end())) {
      cell_bytes += sizeof cell + (cell.datum().has_bytes() ? cell.datum().text().size() : 0);
    }
    cold_.Add(std::move(key), std::move(value_), cell_bytes);
    return cold_.full() ? AddCold() : Status::Ok();
  }
  // After the last row: adds the cold ones that were kept to be read together.
  Status AddCold() {
    std::vector<Datum> cells;
    for (const std::vector<Value>& kept : cold_cells_) {
      KDB_ASSIGN_OR_RETURN(const storage::ColdRow* row, context_.view.Take(&cold_, context_.work));
      cells.clear();
      for (const Value& cell : kept) cells.push_back(cell.datum());
      KDB_RETURN_IF_ERROR(
          Add(row->key, row->row, cells[0].i, std::span<const Datum>(cells).subspan(1)));
    }
    cold_cells_.clear();
    cold_ = storage::RowBatch(cold_.NextSize());
    return {};
  }

 private:
  Status Add(std::string_view key, std::string_view stored, int64_t seq,
             std::span<const Datum> selected) {
    KDB_RETURN_IF_ERROR(row_.Set(stored));
    // Without a snapshot of the caller's, the row may have moved on: the statement starts again.
    if (row_.view().seq() != seq) return {ErrorCode::kRetry, "the row was changed"};
    return builder_->Add(key.substr(prefix_.size()), row_, selected);
  }

  const RowSelectionPlan& plan_;
  const RunContext& context_;
  Builder* builder_;
  StoredRow row_;
  std::string prefix_, value_;
  std::unordered_set<std::string> seen_;  // keys, when there may be several of one
  storage::RowBatch cold_;
  std::vector<std::vector<Value>> cold_cells_;  // of each: its _seq and the selected values
};

Result<std::shared_ptr<shard::Mutation>> RowSelectionPlan::PrepareMutation(
    const RunContext& context, const std::shared_ptr<const RowRules>& rules, size_t found_rows,
    expr::EvalFrame& frame) const {
  return MakeKeyedMutation({WriterContext(table_, rules, sources_, context, found_rows),
                            scan_.predicate, set_, kind_, writes_matches_},
                           frame);
}

// False: the writer cannot handle these keys or expressions; scan instead.
Result<bool> RowSelectionPlan::PrepareKeyed(const RunContext& context,
                                            const std::shared_ptr<const RowRules>& rules,
                                            shard::RowCommand* command) const {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<shard::Mutation> mutation,
                       PrepareMutation(context, rules, 0, frame));
  if (mutation == nullptr) return false;
  std::unordered_set<std::string> seen;
  for (const ExprPtr& key : scan_.path.keys) {
    const Datum value = key->Eval(frame);
    if (!frame.error.ok()) return std::move(frame.error);
    if (value.null) continue;
    shard::RowWrite write;
    write.op = shard::WriteOp::kMutate;
    // What cannot be a key equals no key.
    if (!AppendKey(value, &write.key).ok()) continue;
    if (scan_.path.keys.size() > 1 && !seen.insert(write.key).second) continue;
    write.mutation = mutation;
    command->writes.push_back(std::move(write));
  }
  return true;
}

// A walk reads all columns of the files, and with random keys it reads them again for each batch.
Result<bool> RowSelectionPlan::IsForAnalytics(const RunContext& context) const {
  constexpr uint64_t kManyColdRows = 50'000;
  if (!scan_.path.ReadsAll() || context.walks_segments || PoliciesApply(*table_, context) ||
      !scan_.predicate->uses_columns() || scan_.predicate->changes_per_row()) {
    return false;
  }
  std::string scope;
  AppendVisiblePrefix(*table_, context, &scope);
  uint64_t rows = 0;
  KDB_RETURN_IF_ERROR(
      cold::ForEachSegment(*sources_.store, context.view.snapshot(), scope,
                           [&](std::string_view, const cold::Segment& segment) -> Result<bool> {
                             return (rows += segment.rows) < kManyColdRows;
                           }));
  return rows >= kManyColdRows;
}

Result<PreparedDml> RowSelectionPlan::Prepare(const RunContext& context) const {
  if (context.work == nullptr) return Prepare(MeteredContext(sources_, context).get());
  if (stale()) return catalog::TableChanged();
  TableLookup lookup;
  lookup.table = table_;
  KDB_RETURN_IF_ERROR(CheckRead(lookup, context.role));
  KDB_RETURN_IF_ERROR(CheckWrite(*table_, context.role));
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<const RowRules> rules,
                       RowRules::Of(sources_, *table_));
  // Policies and ON DELETE read other tables, which the writer cannot do.
  const bool acts = kind_ == DmlKind::kDelete && HasReferentialActions(*table_);
  // The writer does not count against max_writes, so it decides only what stays below it.
  const size_t keys = keyed_ && context.max_writes != 0 ? scan_.path.keys.size() : 0;
  const bool counts = keys > 1 && keys * table_->writes_per_row() > context.max_writes;
  if ((PoliciesApply(*table_, context) || acts || counts) && !context.decide_before_submit) {
    RunContext outside = context;
    outside.decide_before_submit = true;
    return Prepare(outside);
  }
  PreparedDml prepared;
  prepared.kind = kind_;
  prepared.returning_ = returning_;
  // Events without a declared key cannot be told apart.
  if (table_->kind == TableKind::kStream && !table_->schema->primary_key()) return prepared;
  shard::RowCommand command;
  command.table = table_;
  command.owner = OwnerOf(*table_, context);
  command.want_rows = returning_ != nullptr;
  if (kind_ == DmlKind::kUpdate) {
    KDB_RETURN_IF_ERROR(NoteLookUps(sources_, context, rules.get(), &command));
  }
  WriteMemory memory(sources_, context);
  bool done = false;
  if (keyed_) {
    KDB_ASSIGN_OR_RETURN(done, PrepareKeyed(context, rules, &command));
    if (done && context.decide_before_submit) {
      KDB_RETURN_IF_ERROR(DecideMutations(sources_, context, kind_, &command, &memory));
    }
  }
  if (!done) {
    Builder builder(*this, context, rules.get(), &memory);
    if (selection_ != nullptr) {
      SelectedRows rows(*this, context, &builder);
      KDB_RETURN_IF_ERROR(selection_->Run(context, rows, nullptr));
      KDB_RETURN_IF_ERROR(rows.AddCold());
    } else {
      KDB_ASSIGN_OR_RETURN(const bool analytical, IsForAnalytics(context));
      if (analytical) return NeedsAnalytics("rows in segments");
      KDB_RETURN_IF_ERROR(
          Scan(sources_, scan_, context,
               [&builder](std::string_view key, const StoredRow& row) -> Result<bool> {
                 KDB_RETURN_IF_ERROR(builder.Add(key, row, {}));
                 return true;
               }));
    }
    command.writes = builder.TakeWrites();
    // A statement that the row engine can evaluate behaves the same, whoever has found its rows.
    const bool evaluates =
        scan_.predicate != nullptr && selected_.empty() && table_->kind != TableKind::kStream;
    if (evaluates && selection_ != nullptr)
      std::ranges::sort(command.writes, {}, &shard::RowWrite::key);
    if (evaluates && !context.decide_before_submit && !command.writes.empty()) {
      Arena arena;
      expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
      KDB_ASSIGN_OR_RETURN(const std::shared_ptr<shard::Mutation> mutation,
                           PrepareMutation(context, rules, command.writes.size(), frame));
      for (shard::RowWrite& write : command.writes) write.mutation = mutation;
    }
    prepared.most_reported_rows_ = builder.distinct_keys();
  }
  if (!command.writes.empty()) prepared.rows.push_back(std::move(command));
  if (acts && !prepared.rows.empty()) {
    prepared.most_reported_rows_ = prepared.rows[0].writes.size();
    KDB_RETURN_IF_ERROR(FollowReferences(sources_, context, &prepared.rows, &memory));
  }
  prepared.memory_ = memory.Keep();
  return prepared;
}

}  // namespace kalamdb::query

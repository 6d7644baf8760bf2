// UPDATE and DELETE. Three ways to their rows:
//
//   fixed keys     WHERE id = x, id IN (...): no read here, the writer evaluates predicate and SET
//   scan           any other predicate of the row engine: rows of the snapshot, with their _seq
//   selection      what needs the analytical engine: a SELECT of key, _seq and the SET values that
//                  it has to compute
//
// If a row changes between a scan and the commit, the writer evaluates WHERE and SET again, provided
// that this is cheap. So a statement over many rows gets through beside a stream of small ones.
#include <unordered_set>

#include "binder/assigned_literals.h"
#include "binder/expr_binder.h"
#include "dml/assignments.h"
#include "dml/decided_mutation.h"
#include "dml/default_value.h"
#include "dml/dml_target.h"
#include "dml/keyed_mutation.h"
#include "dml/referential_actions.h"
#include "dml/returning_list.h"
#include "dml/write_memory.h"
#include "dml/writer_context.h"
#include "expr/functions.h"
#include "query/explanation.h"
#include "scan/visibility.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "types/convert.h"

namespace kalamdb::query {

using expr::ExprPtr;

namespace {

// More keys than this in one statement are looked up on the snapshot instead of in the writer.
constexpr size_t kMaxKeyedWrites = 1024;

}  // namespace

class RowSelectionPlan final : public DmlPlan {
 public:
  Result<PreparedDml> Prepare(const RunContext& context) const override;
  [[nodiscard]] const catalog::TablePtr& table() const override { return table_; }
  [[nodiscard]] const std::vector<ResultColumn>& columns() const override {
    return returning_ == nullptr ? no_columns_ : returning_->columns();
  }
  [[nodiscard]] bool needs_snapshot() const override { return !keyed_ || table_->row_security; }
  [[nodiscard]] bool stale() const override {
    return table_->stale.load(std::memory_order_acquire) ||
           (selection_ != nullptr && selection_->stale());
  }
  [[nodiscard]] size_t memory_bytes() const override { return memory_; }
  Status Explain(Explanation* out) const override {
    out->Step(fmt::format("{} {}{}", kind_ == DmlKind::kUpdate ? "Update" : "Delete from",
                          table_->qualified(), keyed_ ? ", decided in the writer" : ""));
    return selection_ != nullptr ? selection_->Explain(out) : out->Table({table_, nullptr}, scan_);
  }

 private:
  friend class SelectionPlanner;
  class Builder;
  class SelectedRows;

  [[nodiscard]] RowAction action() const {
    return kind_ == DmlKind::kDelete ? RowAction::kDelete : RowAction::kUpdate;
  }
  // Predicate and SET for the writer. Null: the writer cannot evaluate them.
  Result<std::shared_ptr<shard::Mutation>> PrepareMutation(
      const RunContext& context, const std::shared_ptr<const RowRules>& rules, size_t found_rows,
      expr::EvalFrame& frame) const;
  Result<bool> PrepareKeyed(const RunContext& context, const std::shared_ptr<const RowRules>& rules,
                            shard::RowCommand* command) const;

  Sources sources_;
  DmlKind kind_ = DmlKind::kUpdate;
  catalog::TablePtr table_;
  ScanSpec scan_;
  std::vector<BoundAssignment> set_;
  bool keyed_ = false;
  bool writes_matches_ = false;  // a row that matches is written, even when nothing in it changes
  // The columns of `selection_` are key, _seq, and one per entry of `selected_`: an index into
  // set_.
  SelectPlanPtr selection_;
  std::vector<size_t> selected_;
  bool joined_ = false;  // with other tables: a row may match several times, and changes once
  std::shared_ptr<const ReturningList> returning_;
  std::vector<ResultColumn> no_columns_;
  size_t memory_ = 0;
};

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
          KDB_ASSIGN_OR_RETURN(values_[i], CoerceForColumn(d, column.type, column.name, &arena_));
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
    KDB_RETURN_IF_ERROR(memory_.Add(*plan_.table_, write, &row));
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
    cold_.push_back({std::move(key), std::move(value_)});
    cold_cells_.emplace_back(cells.begin() + 1, cells.end());
    return cold_.size() < kTogether ? Status::Ok() : AddCold();
  }
  // After the last row: adds the cold ones that were kept to be read together.
  Status AddCold() {
    KDB_RETURN_IF_ERROR(context_.view.Complete(cold_, context_.work));
    std::vector<Datum> cells;
    for (size_t i = 0; i < cold_.size(); ++i) {
      cells.clear();
      for (const Value& cell : cold_cells_[i]) cells.push_back(cell.datum());
      KDB_RETURN_IF_ERROR(
          Add(cold_[i].key, cold_[i].row, cells[0].i, std::span<const Datum>(cells).subspan(1)));
    }
    cold_.clear();
    cold_cells_.clear();
    return {};
  }

 private:
  static constexpr size_t kTogether = 256;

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
  std::vector<storage::ColdRow> cold_;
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

Result<PreparedDml> RowSelectionPlan::Prepare(const RunContext& context) const {
  if (context.work == nullptr) return Prepare(MeteredContext(sources_, context).get());
  if (stale()) return Status(ErrorCode::kRetry, "the table was changed");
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
      KDB_RETURN_IF_ERROR(
          Scan(sources_, scan_, context,
               [&builder](std::string_view key, const StoredRow& row) -> Result<bool> {
                 KDB_RETURN_IF_ERROR(builder.Add(key, row, {}));
                 return true;
               }));
    }
    command.writes = builder.TakeWrites();
    if (selection_ == nullptr && !context.decide_before_submit &&
        table_->kind != TableKind::kStream && !command.writes.empty()) {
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

// The parts that UPDATE and DELETE have in common; `set` is null for DELETE.
struct Selection {
  const std::string& schema;
  const std::string& table;
  const std::string& alias;
  int location;
  const std::vector<sql::Assignment>* set;
  const std::vector<sql::TableRefPtr>& from;
  const sql::Expr* where;
  const std::vector<sql::SelectItem>& returning;
};

class SelectionPlanner {
 public:
  SelectionPlanner(DmlKind kind, const Sources& sources, AnalyticalEngine* analytics,
                   const PlanOptions& options)
      : kind_(kind),
        analytics_(analytics),
        options_(options),
        plan_(std::make_shared<RowSelectionPlan>()) {
    plan_->sources_ = sources;
    plan_->kind_ = kind;
  }

  Result<DmlPlanPtr> Plan(const Selection& s) {
    const sql::DialectRules rules = RulesOf(options_.dialect);
    const bool update = kind_ == DmlKind::kUpdate;
    KDB_ASSIGN_OR_RETURN(
        plan_->table_,
        FindTarget(plan_->sources_, kind_, s.schema, s.table, options_).At(s.location));
    const catalog::TableInfo& info = *plan_->table_;
    if (update && info.kind == TableKind::kStream) {
      return InvalidOperation("UPDATE not supported for STREAM tables");
    }
    const Status missing = InvalidOperation(update ? "UPDATE requires a WHERE clause"
                                                   : "DELETE requires a WHERE clause");
    if (s.where == nullptr) return missing;
    plan_->joined_ = !s.from.empty();
    scope_.SetTable(info);
    scope_.alias = s.alias;

    Result<ExprPtr> predicate =
        plan_->joined_ ? NeedsAnalytics("other tables") : ExprBinder(scope_).Bind(*s.where);
    bool select = predicate.code() == ErrorCode::kNeedsAnalytics;
    if (!predicate.ok() && !select) return predicate.status();
    if (predicate.ok()) {
      const expr::Expr& e = **predicate;
      KDB_RETURN_IF_ERROR(CheckIsCondition(e, "WHERE"));
      if (rules.requires_where && e.node() == expr::Node::kConstant && !e.constant().null() &&
          e.constant().datum().b) {
        return InvalidOperation(fmt::format("{}; WHERE 1 = 1 means all rows", missing.message()));
      }
      plan_->scan_.predicate = *predicate;
    }
    if (s.set != nullptr) KDB_RETURN_IF_ERROR(BindSet(*s.set));
    if (!s.returning.empty()) {
      KDB_ASSIGN_OR_RETURN(plan_->returning_,
                           ReturningList::Bind(s.returning, plan_->sources_, plan_->table_, scope_,
                                               options_.dialect));
    }
    plan_->writes_matches_ = rules.writes_all_matches || plan_->returning_ != nullptr;
    select = select || !plan_->selected_.empty() || options_.engine == EngineChoice::kAnalyticsOnly;
    if (select) {
      KDB_RETURN_IF_ERROR(PlanSelection(s));
    } else {
      plan_->scan_.table = plan_->table_;
      plan_->scan_.action = plan_->action();
      plan_->scan_.path = ChooseAccessPath(info, plan_->scan_.predicate, false);
      const AccessPath::Kind path = plan_->scan_.path.kind;
      plan_->keyed_ = (path == AccessPath::Kind::kPoint || path == AccessPath::Kind::kKeys) &&
                      plan_->scan_.path.keys.size() <= kMaxKeyedWrites;
    }
    size_t bytes = sizeof(RowSelectionPlan) + plan_->table_->memory_bytes();
    bytes += BytesOf(plan_->set_);
    if (plan_->returning_ != nullptr) bytes += plan_->returning_->memory_bytes();
    if (plan_->scan_.predicate != nullptr) bytes += plan_->scan_.predicate->bytes();
    if (plan_->selection_ != nullptr) bytes += plan_->selection_->memory_bytes();
    plan_->memory_ = bytes;
    return DmlPlanPtr(std::move(plan_));
  }

 private:
  Status BindSet(const std::vector<sql::Assignment>& set) {
    const Schema& schema = *plan_->table_->schema;
    if (set.empty()) return InvalidOperation("UPDATE requires at least one assignment");
    for (const sql::Assignment& assignment : set) {
      const std::optional<size_t> ordinal = schema.Find(assignment.column);
      if (ordinal && schema.column(*ordinal).is_system()) {
        return {ErrorCode::kSystemColumn,
                fmt::format("UPDATE cannot modify system column '{}'", assignment.column)};
      }
      if (!ordinal) {
        return InvalidOperation(fmt::format("Column '{}' does not exist", assignment.column),
                                Reason::kUndefinedColumn)
            .At(assignment.location);
      }
      const Column& column = schema.column(*ordinal);
      KDB_RETURN_IF_ERROR(CheckAssignable(*plan_->table_, *ordinal, plan_->set_, options_.dialect));
      BoundAssignment item;
      item.ordinal = *ordinal;
      if (assignment.value != nullptr) {
        KDB_RETURN_IF_ERROR(CheckTakesValues(*plan_->table_, *ordinal));
        KDB_RETURN_IF_ERROR(CheckOneValue(*assignment.value));
        Result<ExprPtr> value = plan_->joined_
                                    ? NeedsAnalytics("other tables")
                                    : ExprBinder(scope_).BindForColumn(*assignment.value, column);
        if (value.code() == ErrorCode::kNeedsAnalytics) {
          plan_->selected_.push_back(plan_->set_.size());
        } else if (!value.ok()) {
          return value.status();
        } else {
          item.value = value.Take();
          KDB_RETURN_IF_ERROR(CheckConstant(*item.value).At(assignment.value->location));
        }
      }
      plan_->set_.push_back(std::move(item));
    }
    return Status::Ok();
  }

  // The value becomes an item of a select list, which would also take these calls.
  static Status CheckOneValue(const sql::Expr& e) {
    const auto* const function =
        e.kind == sql::ExprKind::kCall ? expr::FindFunction(e.name) : nullptr;
    if (function != nullptr && function->kind != expr::FunctionKind::kScalar) {
      return InvalidSql("aggregate, window and set-returning functions are not allowed in UPDATE",
                        Reason::kGrouping)
          .At(e.location);
    }
    for (const sql::ExprPtr& arg : e.args) {
      if (arg != nullptr) KDB_RETURN_IF_ERROR(CheckOneValue(*arg));
    }
    if (e.operand != nullptr) KDB_RETURN_IF_ERROR(CheckOneValue(*e.operand));
    return e.else_ == nullptr ? Status() : CheckOneValue(*e.else_);
  }

  // A constant is computed even if there are no rows, so its errors are always reported.
  [[nodiscard]] Status CheckConstant(const expr::Expr& value) const {
    if (value.node() == expr::Node::kConstant || !HasOnlyLiterals(value)) return Status::Ok();
    Arena arena;
    RunContext planning;
    planning.work = options_.work;
    expr::EvalFrame frame = MakeFrame(plan_->sources_, planning, &arena);
    (void)value.Eval(frame);
    return std::move(frame.error);
  }
  static bool HasOnlyLiterals(const expr::Expr& e) {
    if (e.node() == expr::Node::kConstant) return true;
    return e.deterministic() && !e.args().empty() &&
           std::all_of(e.args().begin(), e.args().end(),
                       [](const ExprPtr& arg) { return HasOnlyLiterals(*arg); });
  }

  static sql::SelectItem ColumnItem(const std::string& table, std::string column) {
    return {sql::BuildColumn({table, std::move(column)}), ""};
  }

  // SELECT key, _seq, values ... FROM t WHERE predicate
  Status PlanSelection(const Selection& s) {
    const Schema& columns = *plan_->table_->schema;
    const std::string& name = s.alias.empty() ? s.table : s.alias;
    sql::Select select;
    // A STREAM row is found by its _seq; its first column only holds the place.
    select.items.push_back(ColumnItem(name, columns.primary_key()
                                                ? columns.column(*columns.primary_key()).name
                                                : std::string(kSeqColumn)));
    select.items.push_back(ColumnItem(name, std::string(kSeqColumn)));
    const size_t first_value = select.items.size();
    for (size_t i : plan_->selected_) {
      sql::SelectItem item;
      item.expr = sql::CloneExpr(*(*s.set)[i].value);
      item.alias = fmt::format("set_{}", i);
      select.items.push_back(std::move(item));
    }
    auto from = std::make_unique<sql::TableRef>();
    from->schema = s.schema;
    from->table = s.table;
    from->alias = s.alias;
    select.from.push_back(std::move(from));
    for (const sql::TableRefPtr& other : s.from) select.from.push_back(sql::CloneTable(*other));
    select.where = sql::CloneExpr(*s.where);
    for (size_t i = 0; i < plan_->selected_.size(); ++i) {
      const Column& column = columns.column(plan_->set_[plan_->selected_[i]].ordinal);
      CastAssignedLiterals(&select, first_value + i, column.type);
    }
    PlanOptions options = options_;
    options.default_limit = options.max_limit = 0;
    options.outputs_stored = true;
    KDB_ASSIGN_OR_RETURN(plan_->selection_,
                         PlanSelect(select, plan_->sources_, analytics_, options));
    return Status::Ok();
  }

  DmlKind kind_;
  AnalyticalEngine* analytics_;
  const PlanOptions& options_;
  std::shared_ptr<RowSelectionPlan> plan_;
  BindScope scope_ = BindScope::Of(options_);
};

Result<DmlPlanPtr> PlanUpdate(const sql::Update& update, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options) {
  return SelectionPlanner(DmlKind::kUpdate, sources, analytics, options)
      .Plan({update.schema, update.table, update.alias, update.location, &update.set, update.from,
             update.where.get(), update.returning});
}

Result<DmlPlanPtr> PlanDelete(const sql::Delete& statement, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options) {
  return SelectionPlanner(DmlKind::kDelete, sources, analytics, options)
      .Plan({statement.schema, statement.table, statement.alias, statement.location, nullptr,
             statement.from, statement.where.get(), statement.returning});
}

}  // namespace kalamdb::query

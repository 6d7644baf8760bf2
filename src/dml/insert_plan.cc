// INSERT: VALUES, SELECT and DEFAULT VALUES; RETURNING. ON CONFLICT is in upsert.h.
#include <algorithm>
#include <unordered_set>

#include "binder/assigned_literals.h"
#include "binder/expr_binder.h"
#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/table_rules.h"
#include "dml/assignments.h"
#include "dml/decided_mutation.h"
#include "dml/default_value.h"
#include "dml/dml_target.h"
#include "dml/returning_list.h"
#include "dml/upsert.h"
#include "dml/write_memory.h"
#include "dml/writer_context.h"
#include "query/explanation.h"
#include "scan/index_range.h"
#include "scan/visibility.h"
#include "sql/clone.h"
#include "types/convert.h"

namespace kalamdb::query {

using expr::ExprPtr;

class InsertPlan final : public DmlPlan {
 public:
  Result<PreparedDml> Prepare(const RunContext& context) const override;
  [[nodiscard]] const catalog::TablePtr& table() const override { return table_; }
  [[nodiscard]] const std::vector<ResultColumn>& columns() const override {
    static const std::vector<ResultColumn> kNone;
    return returning_ == nullptr ? kNone : returning_->columns();
  }
  [[nodiscard]] bool needs_snapshot() const override {
    return source_ != nullptr || table_->row_security ||
           (conflict_ != nullptr && !conflict_->indexes.empty());
  }
  [[nodiscard]] bool reads_target() const override {
    return conflict_ != nullptr && !conflict_->do_nothing;
  }
  [[nodiscard]] const SelectPlan* source() const override { return source_.get(); }
  [[nodiscard]] bool stale() const override {
    return table_->IsStale() || (source_ != nullptr && source_->stale());
  }
  [[nodiscard]] size_t memory_bytes() const override { return memory_; }
  Status Explain(Explanation* out) const override {
    out->Step(
        fmt::format("Insert into {}{}", table_->qualified(),
                    conflict_ != nullptr ? ", a key that is there is decided in the writer" : ""));
    if (source_ != nullptr) return source_->Explain(out);
    out->Step(fmt::format("Values: {} row(s)", values_.size()));
    return {};
  }

 private:
  friend class InsertPlanner;
  class Builder;

  Sources sources_;
  catalog::TablePtr table_;
  std::vector<size_t> targets_;  // ordinals that values are given for
  // VALUES: one list per row, as long as targets_; null: DEFAULT
  std::vector<std::vector<ExprPtr>> values_;
  SelectPlanPtr source_;  // INSERT ... SELECT
  std::shared_ptr<const BoundConflict> conflict_;
  std::shared_ptr<const ReturningList> returning_;
  size_t memory_ = 0;
};

// Turns rows of values into writes. Fed by VALUES and, as a sink, by a SELECT.
class InsertPlan::Builder final : public ResultSink {
 public:
  // In the units of a WorkMeter, to encode a row.
  static constexpr uint64_t kUnitsPerInsert = 512;

  // `rules`: of the table, or null.
  Builder(const InsertPlan& plan, const RunContext& context,
          const std::shared_ptr<const RowRules>& rules)
      : plan_(plan),
        rules_(rules.get()),
        schema_(*plan.table_->schema),
        context_(context),
        memory_(plan.sources_, context),
        stream_(plan.table_->kind == TableKind::kStream),
        single_(plan.source_ == nullptr && plan.values_.size() == 1),
        frame_(MakeFrame(plan.sources_, context, &arena_)),
        slots_(schema_.stored().size()),
        given_(schema_.stored().size()) {
    if (PoliciesApply(*plan.table_, context)) gate_.emplace(plan.sources_, *plan.table_, context);
    if (plan.conflict_ != nullptr && !stream_) {
      writer_ = std::make_shared<WriterContext>(plan.table_, rules, plan.sources_, context);
      upsert_ = MakeUpsert(writer_, plan.conflict_);
    }
  }

  Status Begin(const std::vector<ResultColumn>& columns) override {
    return CheckWidth(columns.size(), plan_.targets_.size());
  }
  Status Row(std::span<const Datum> cells) override {
    StartRow();
    KDB_RETURN_IF_ERROR(CheckRowBytes(cells));  // converting them may copy them
    for (size_t i = 0; i < cells.size(); ++i) {
      const Column& column = schema_.column(plan_.targets_[i]);
      KDB_ASSIGN_OR_RETURN(Datum d, CoerceQueryCell(cells[i], column, &arena_));
      Give(plan_.targets_[i], d);
    }
    return FinishRow();
  }
  Status ValuesRow(const std::vector<ExprPtr>& exprs) {
    StartRow();
    for (size_t i = 0; i < exprs.size(); ++i) {
      if (exprs[i] == nullptr) continue;  // DEFAULT, as if omitted
      const Datum d = exprs[i]->Eval(frame_);
      if (!frame_.error.ok()) return std::move(frame_.error);
      Give(plan_.targets_[i], d);
    }
    return FinishRow();
  }

  static Status CheckWidth(size_t values, size_t columns) {
    if (values > columns) return InvalidSql("INSERT has more expressions than target columns");
    if (values < columns) return InvalidSql("INSERT has more target columns than expressions");
    return Status::Ok();
  }

  [[nodiscard]] WriteMemory& memory() { return memory_; }
  shard::RowCommand Take() {
    shard::RowCommand command;
    command.table = plan_.table_;
    command.owner = OwnerOf(*plan_.table_, context_);
    command.want_rows = plan_.returning_ != nullptr;
    if (plan_.conflict_ != nullptr) {
      for (const size_t i : plan_.conflict_->indexes) {
        command.arbiters.push_back(plan_.table_->indexes[i].number);
      }
    }
    command.writes = std::move(writes_);
    return command;
  }

 private:
  void StartRow() {
    ++row_number_;
    std::fill(given_.begin(), given_.end(), 0);
    if (arena_.bytes() > 0) arena_.Reset();
  }
  void Give(size_t ordinal, const Datum& d) {
    const auto slot = static_cast<size_t>(schema_.slot(ordinal));
    slots_[slot] = d;
    given_[slot] = 1;
  }

  Result<Datum> DefaultOf(const Column& column) {
    // Several rows would often use up the reserve of the sequence half-way.
    if (!single_ && column.default_value.counts() && context_.must_be_short()) {
      return Status(ErrorCode::kNeedsWorker, "several rows take values of a sequence");
    }
    return EvalDefault(*plan_.table_, column, plan_.sources_.counters, frame_,
                       context_.taken_values);
  }

  Status FinishRow() {
    const std::optional<size_t> pk = stream_ ? std::nullopt : schema_.primary_key();
    bool generated = false;
    for (size_t slot = 0; slot < slots_.size(); ++slot) {
      const size_t ordinal = schema_.stored()[slot];
      const Column& column = schema_.column(ordinal);
      if (given_[slot] == 0) {
        KDB_ASSIGN_OR_RETURN(slots_[slot], DefaultOf(column));
        if (pk == ordinal) generated = GeneratesNewKeys(column);
        if (slots_[slot].null && !column.nullable) {
          if (column.default_value.kind != ColumnDefault::Kind::kNone) {
            return NotNullViolation(column, row_number_);
          }
          return Status(ErrorCode::kConstraintViolation,
                        fmt::format(
                            "NOT NULL constraint violation: column '{}' is missing in row {} (row "
                            "index {})",
                            column.name, row_number_, row_number_ - 1),
                        Reason::kNotNullViolation)
              .About({.column = column.name});
        }
      } else if (slots_[slot].null && !column.nullable) {
        return NotNullViolation(column, row_number_);
      }
    }

    if (generated && context_.sent_back) KDB_RETURN_IF_ERROR(FindFreeKey(*pk));
    KDB_RETURN_IF_ERROR(CheckRowBytes(slots_));
    shard::RowWrite write;
    EncodeRow(schema_, slots_, &write.row);
    if (rules_ != nullptr) KDB_RETURN_IF_ERROR(CheckRules(write.row));
    if (!frame_.Spend(kUnitsPerInsert + write.row.size())) return std::move(frame_.error);
    // The key counts too: each entry of an index repeats it.
    if (pk)
      KDB_RETURN_IF_ERROR(AppendKey(slots_[static_cast<size_t>(schema_.slot(*pk))], &write.key));
    KDB_RETURN_IF_ERROR(memory_.Add(*plan_.table_, write));
    KDB_RETURN_IF_ERROR(memory_.AddWords(*plan_.table_, nullptr, /*deletes=*/false, &write));
    if (!pk) {
      write.op = shard::WriteOp::kStreamInsert;
      writes_.push_back(std::move(write));
      return Status::Ok();
    }
    const Column& key = schema_.column(*pk);
    const Datum& key_value = slots_[static_cast<size_t>(schema_.slot(*pk))];
    // Generated ids differ from each other by construction.
    const bool may_repeat = !generated && !single_;
    const bool repeats = may_repeat && keys_.contains(write.key);
    const bool on_key = plan_.conflict_ != nullptr && plan_.conflict_->on_key;
    if (repeats && on_key) return ResolveConflictWithOwnRow();
    taken_.clear();
    if (plan_.conflict_ != nullptr && !plan_.conflict_->indexes.empty()) {
      KDB_ASSIGN_OR_RETURN(const bool done, ResolveIndexConflict(&write));
      if (done) return {};
    }
    if (repeats) {
      std::string text;
      AppendText(&text, key_value);
      return AlreadyExists(fmt::format("Primary key violation: value '{}' appears multiple times "
                                       "in the insert batch for column '{}'",
                                       text, key.name),
                           Reason::kUniqueViolation)
          .About(catalog::DuplicateIn(*plan_.table_, catalog::PrimaryKeyName(plan_.table_->name),
                                      key.name, text));
    }
    // Later rows give way to this row's unique values, so the writer must not skip it.
    const bool must_be_new = on_key && may_repeat && !taken_.empty();
    if (must_be_new) {
      KDB_ASSIGN_OR_RETURN(const bool exists, HasLiveRow(write.key));
      if (exists) return {};  // only DO NOTHING has both the key and indexes as targets
    }
    if (may_repeat) taken_.push_back(write.key);
    if (generated) {
      write.op = shard::WriteOp::kInsertGenerated;
    } else if (on_key) {
      write.op = shard::WriteOp::kMutate;
      write.mutation = must_be_new ? MakeInsertOrRetry() : upsert_;
    } else {
      write.op = shard::WriteOp::kInsert;
    }
    Keep(std::move(write));
    return Status::Ok();
  }

  // Remembers its keys, to detect conflicts with later rows of the statement.
  void Keep(shard::RowWrite&& write) {
    for (std::string& key : taken_) keys_.insert(std::move(key));
    writes_.push_back(std::move(write));
  }

  Status CheckRules(const std::string& encoded) {
    StoredRow row(*plan_.table_);
    KDB_RETURN_IF_ERROR(row.Set(encoded));
    KDB_RETURN_IF_ERROR(rules_->Check(*plan_.table_, frame_, row));
    if (!gate_) return {};
    KDB_RETURN_IF_ERROR(gate_->CheckNew(RowAction::kInsert, row));
    // RETURNING and ON CONFLICT read rows, so the run must be allowed to see this one. A bare DO
    // NOTHING tells no more than the error of a plain INSERT.
    const BoundConflict* const conflict = plan_.conflict_.get();
    const bool reads = conflict != nullptr && (conflict->has_target || !conflict->do_nothing);
    if (plan_.returning_ == nullptr && !reads) return {};
    KDB_ASSIGN_OR_RETURN(const bool seen, gate_->Sees(RowAction::kSelect, row));
    return seen ? Status() : RowGate::Violation(*plan_.table_);
  }

  // The statement itself has written the row that this one conflicts with.
  [[nodiscard]] Status ResolveConflictWithOwnRow() const {
    if (plan_.conflict_->do_nothing) return {};
    return {ErrorCode::kExecution, "ON CONFLICT DO UPDATE command cannot affect row a second time",
            Reason::kCardinality};
  }

  // Whether a row with the same values in one of the target indexes was found, and dealt with.
  Result<bool> ResolveIndexConflict(shard::RowWrite* write) {
    const catalog::TableInfo& table = *plan_.table_;
    StoredRow row(table);
    KDB_RETURN_IF_ERROR(row.Set(write->row));
    std::string scope, there;
    AppendVisiblePrefix(table, context_, &scope);
    for (const size_t i : plan_.conflict_->indexes) {
      const catalog::IndexInfo& index = table.indexes[i];
      KDB_RETURN_IF_ERROR(CheckComplete(table, index, context_.view));
      std::string prefix;
      AppendVisibleEntries(table, index, context_, &prefix);
      KDB_ASSIGN_OR_RETURN(const std::optional<catalog::IndexEntry> entry,
                           IndexEntryOf(table, index, prefix, row, write->key));
      if (!entry || !entry->unique) continue;
      if (!frame_.Spend(kUnitsPerRow)) return std::move(frame_.error);
      if (!single_ && keys_.contains(entry->key)) {
        KDB_RETURN_IF_ERROR(ResolveConflictWithOwnRow());
        return true;
      }
      if (!single_) taken_.push_back(entry->key);
      KDB_ASSIGN_OR_RETURN(const bool found, context_.view.FindByEntry(entry->key, scope, &there));
      if (!found) continue;
      if (plan_.conflict_->do_nothing) return true;
      write->op = shard::WriteOp::kMutate;
      write->key = there;
      write->mutation = MakeIndexedUpsert(writer_, plan_.conflict_, i);
      Keep(std::move(*write));
      return true;
    }
    return false;
  }

  Result<bool> HasLiveRow(std::string_view key) {
    if (!frame_.Spend(kUnitsPerRow)) return std::move(frame_.error);
    std::string stored_key, row;
    AppendVisiblePrefix(*plan_.table_, context_, &stored_key);
    KDB_ASSIGN_OR_RETURN(const bool found,
                         context_.view.GetHeader(stored_key.append(key), &row, context_.work));
    return found && !IsTombstone(row);
  }

  // Generates keys until it finds one that no row has.
  Status FindFreeKey(size_t ordinal) {
    Datum& value = slots_[static_cast<size_t>(schema_.slot(ordinal))];
    std::string key, row;
    AppendVisiblePrefix(*plan_.table_, context_, &key);
    const size_t prefix = key.size();
    while (true) {
      KDB_RETURN_IF_ERROR(AppendKey(value, &key));
      KDB_ASSIGN_OR_RETURN(const bool taken, context_.view.GetHeader(key, &row, context_.work));
      if (!taken) return {};
      if (!frame_.Spend(kUnitsPerRow)) return std::move(frame_.error);
      KDB_ASSIGN_OR_RETURN(value, DefaultOf(schema_.column(ordinal)));
      key.resize(prefix);
    }
  }

  const InsertPlan& plan_;
  const RowRules* const rules_;
  std::optional<RowGate> gate_;
  const Schema& schema_;
  const RunContext& context_;
  WriteMemory memory_;
  bool stream_;
  bool single_;  // only one row is inserted, so no two can have the same key
  Arena arena_;
  expr::EvalFrame frame_;
  std::vector<Datum> slots_;
  std::vector<char> given_;
  // Null without ON CONFLICT.
  std::shared_ptr<const WriterContext> writer_;
  std::shared_ptr<shard::Mutation> upsert_;
  std::vector<shard::RowWrite> writes_;
  // Of rows that the statement writes: keys, and entries of unique indexes; and of the current row.
  std::unordered_set<std::string> keys_;
  std::vector<std::string> taken_;
  size_t row_number_ = 0;
};

Result<PreparedDml> InsertPlan::Prepare(const RunContext& context) const {
  if (context.work == nullptr) return Prepare(MeteredContext(sources_, context).get());
  if (stale()) return catalog::TableChanged();
  KDB_RETURN_IF_ERROR(CheckWrite(*table_, context.role));
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<const RowRules> rules,
                       RowRules::Of(sources_, *table_));
  if (PoliciesApply(*table_, context)) {
    if (rules == nullptr) return RowGate::Violation(*table_);
    // Policies read other tables, which the writer cannot do.
    if (conflict_ != nullptr && !context.decide_before_submit) {
      RunContext outside = context;
      outside.decide_before_submit = true;
      return Prepare(outside);
    }
  }
  Builder builder(*this, context, rules);
  if (source_ != nullptr) {
    KDB_RETURN_IF_ERROR(source_->Run(context, builder, nullptr));
  } else {
    for (const std::vector<ExprPtr>& row : values_) KDB_RETURN_IF_ERROR(builder.ValuesRow(row));
  }
  PreparedDml prepared;
  prepared.kind = DmlKind::kInsert;
  prepared.returning_ = returning_;
  shard::RowCommand command = builder.Take();
  KDB_RETURN_IF_ERROR(NoteLookUps(sources_, context, rules.get(), &command));
  prepared.memory_ = builder.memory().Keep();
  if (context.decide_before_submit) {
    WriteMemory memory(sources_, context);
    KDB_RETURN_IF_ERROR(DecideMutations(sources_, context, DmlKind::kInsert, &command, &memory));
    prepared.memory_ = memory.Keep();
  }
  if (!command.writes.empty()) prepared.rows.push_back(std::move(command));
  return prepared;
}

class InsertPlanner {
 public:
  InsertPlanner(const sql::Insert& insert, const Sources& sources, AnalyticalEngine* analytics,
                const PlanOptions& options)
      : insert_(insert),
        analytics_(analytics),
        options_(options),
        plan_(std::make_shared<InsertPlan>()) {
    plan_->sources_ = sources;
  }

  Result<DmlPlanPtr> Plan() {
    KDB_ASSIGN_OR_RETURN(plan_->table_, FindTarget(plan_->sources_, DmlKind::kInsert,
                                                   insert_.schema, insert_.table, options_)
                                            .At(insert_.location));
    KDB_RETURN_IF_ERROR(BindColumns());
    KDB_RETURN_IF_ERROR(BindSource());
    KDB_RETURN_IF_ERROR(CheckIdentities());
    scope_.SetTable(*plan_->table_);
    if (insert_.on_conflict) {
      KDB_ASSIGN_OR_RETURN(plan_->conflict_, BindOnConflict(*insert_.on_conflict, *plan_->table_,
                                                            scope_, options_.dialect));
    }
    if (!insert_.returning.empty()) {
      KDB_ASSIGN_OR_RETURN(plan_->returning_,
                           ReturningList::Bind(insert_.returning, plan_->sources_, plan_->table_,
                                               scope_, options_.dialect));
    }
    size_t bytes = sizeof(InsertPlan) + plan_->table_->memory_bytes() +
                   plan_->targets_.size() * sizeof(size_t);
    for (const auto& row : plan_->values_) {
      for (const ExprPtr& e : row) bytes += sizeof(ExprPtr) + expr::BytesOf(e);
    }
    if (plan_->source_ != nullptr) bytes += plan_->source_->memory_bytes();
    if (const BoundConflict* const conflict = plan_->conflict_.get()) {
      bytes += BytesOf(conflict->set) + expr::BytesOf(conflict->where);
    }
    if (plan_->returning_ != nullptr) bytes += plan_->returning_->memory_bytes();
    plan_->memory_ = bytes;
    return DmlPlanPtr(std::move(plan_));
  }

 private:
  Status BindColumns() {
    const Schema& schema = *plan_->table_->schema;
    if (insert_.columns.empty()) {
      for (const size_t ordinal : schema.stored()) {
        if (!schema.column(ordinal).is_system()) plan_->targets_.push_back(ordinal);
      }
      return Status::Ok();
    }
    for (size_t i = 0; i < insert_.columns.size(); ++i) {
      const std::string& name = insert_.columns[i];
      const int location = i < insert_.column_locations.size() ? insert_.column_locations[i] : -1;
      KDB_ASSIGN_OR_RETURN(size_t ordinal, FindTargetColumn(*plan_->table_, name).At(location));
      if (std::ranges::contains(plan_->targets_, ordinal)) {
        return InvalidOperation(fmt::format("Column '{}' specified more than once", name));
      }
      plan_->targets_.push_back(ordinal);
    }
    return Status::Ok();
  }

  // Without a column list, fewer values go to the first columns, as in PostgreSQL.
  Status FitWidth(size_t width) {
    if (insert_.columns.empty() && width < plan_->targets_.size()) plan_->targets_.resize(width);
    return InsertPlan::Builder::CheckWidth(width, plan_->targets_.size());
  }

  Status CheckIdentities() const {
    if (insert_.overriding || plan_->table_->sequences.empty()) return {};
    for (size_t i = 0; i < plan_->targets_.size(); ++i) {
      const auto is_default = [i](const std::vector<ExprPtr>& row) { return row[i] == nullptr; };
      const auto& rows = plan_->values_;
      if (plan_->source_ == nullptr && std::all_of(rows.begin(), rows.end(), is_default)) continue;
      KDB_RETURN_IF_ERROR(CheckTakesValues(*plan_->table_, plan_->targets_[i]));
    }
    return {};
  }

  Status BindSource() {
    if (insert_.source == nullptr) {
      if (!insert_.columns.empty()) return InvalidSql("DEFAULT VALUES takes no column list");
      plan_->targets_.clear();
      plan_->values_.emplace_back();
      return Status::Ok();
    }
    const sql::Select& source = *insert_.source;
    const bool plain_values = !source.values.empty() && source.with.empty() &&
                              source.order_by.empty() && source.limit == nullptr &&
                              source.offset == nullptr;
    if (plain_values) {
      Status bound = BindValues(source);
      if (bound.ok() || bound.code() != ErrorCode::kNeedsAnalytics) return bound;
      for (const auto& row : source.values) {
        for (const sql::ExprPtr& value : row) {
          if (value == nullptr) {
            return NotImplemented(
                "DEFAULT in VALUES beside a subquery, an array or a function of the analytical "
                "engine: leave its column out");
          }
        }
      }
      plan_->values_.clear();
    }
    PlanOptions options = options_;
    options.default_limit = options.max_limit = 0;
    options.declared_columns = options.outputs_stored = true;
    const sql::SelectPtr exact = sql::CloneSelect(source);
    for (const size_t target : plan_->targets_) {
      const DataType& type = plan_->table_->schema->column(target).type;
      CastAssignedLiterals(exact.get(), options.written_into.size(), type);
      options.written_into.push_back(type);
    }
    KDB_ASSIGN_OR_RETURN(plan_->source_, PlanSelect(*exact, plan_->sources_, analytics_, options));
    return FitWidth(plan_->source_->ExpectedColumns().size());
  }

  Status BindValues(const sql::Select& source) {
    const BindScope scope = BindScope::Of(options_);
    KDB_RETURN_IF_ERROR(FitWidth(source.values[0].size()));
    plan_->values_.reserve(source.values.size());
    for (const std::vector<sql::ExprPtr>& row : source.values) {
      if (row.size() != source.values[0].size()) {
        return InvalidSql("VALUES lists must all be the same length");
      }
      std::vector<ExprPtr> bound;
      bound.reserve(row.size());
      for (size_t i = 0; i < row.size(); ++i) {
        if (row[i] == nullptr) {
          bound.push_back(nullptr);
          continue;
        }
        const Column& column = plan_->table_->schema->column(plan_->targets_[i]);
        KDB_ASSIGN_OR_RETURN(ExprPtr value, ExprBinder(scope).BindForColumn(*row[i], column));
        bound.push_back(std::move(value));
      }
      plan_->values_.push_back(std::move(bound));
    }
    return Status::Ok();
  }

  const sql::Insert& insert_;
  AnalyticalEngine* analytics_;
  const PlanOptions& options_;
  std::shared_ptr<InsertPlan> plan_;
  BindScope scope_ = BindScope::Of(options_);
};

Result<DmlPlanPtr> PlanInsert(const sql::Insert& insert, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options) {
  return InsertPlanner(insert, sources, analytics, options).Plan();
}

}  // namespace kalamdb::query

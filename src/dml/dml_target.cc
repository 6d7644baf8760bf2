// See dml_target.h.
#include "dml/dml_target.h"

#include "base/error_words.h"
#include "binder/expr_binder.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "scan/visibility.h"
#include "shard/counters.h"
#include "shard/decision.h"
#include "sql/names.h"
#include "types/convert.h"

namespace kalamdb::query {

using expr::ExprPtr;

Result<catalog::TablePtr> FindTarget(const Sources& sources, DmlKind kind, std::string_view schema,
                                     std::string_view table, const PlanOptions& options) {
  const std::string_view verb = kind == DmlKind::kInsert   ? "insert"
                                : kind == DmlKind::kUpdate ? "update"
                                                           : "delete";
  std::string_view ns = schema.empty() ? std::string_view(options.default_ns) : schema;
  if (sql::IsSystemNamespace(ns)) {
    return InvalidOperation(fmt::format("Cannot {} system table '{}.{}'", verb, ns, table));
  }
  Result<TableLookup> source = FindSource(sources, schema, table, options.default_ns);
  if (source.code() == ErrorCode::kTableNotFound) {
    KDB_ASSIGN_OR_RETURN(const auto view, sources.catalog->FindView(ns, table));
    if (view) {
      return InvalidOperation(
          fmt::format("Cannot {} view '{}.{}': write to its tables", verb, ns, table));
    }
  }
  KDB_ASSIGN_OR_RETURN(TableLookup found, std::move(source));
  if (found.table == nullptr || found.table->kind == TableKind::kSystem) {
    return InvalidOperation(fmt::format("Cannot {} system table '{}.{}'", verb, ns, table));
  }
  // An account that may not read the table must not learn its columns.
  if (Status closed = CheckRead(found, options.reader); !closed.ok()) {
    return kind == DmlKind::kInsert ? CheckWrite(*found.table, options.reader) : closed;
  }
  return std::move(found.table);
}

Result<size_t> FindTargetColumn(const catalog::TableInfo& table, const std::string& name) {
  const std::optional<size_t> ordinal = table.schema->Find(name);
  if (!ordinal || table.schema->column(*ordinal).is_system()) {
    return InvalidOperation(fmt::format("Column '{}' does not exist", name),
                            Reason::kUndefinedColumn);
  }
  return *ordinal;
}

bool IsGeneratedId(const ColumnDefault& value) {
  using Function = ColumnDefault::Function;
  return value.kind == ColumnDefault::Kind::kFunction &&
         (value.function == Function::kSnowflakeId || value.function == Function::kUuidV7 ||
          value.function == Function::kRandomUuid || value.function == Function::kUlid);
}

bool GeneratesNewKeys(const Column& key) {
  // An id that was converted may have been given in another form.
  return IsGeneratedId(key.default_value) &&
         (key.default_value.function != ColumnDefault::Function::kSnowflakeId ||
          key.type.kind == TypeKind::kBigInt);
}

Status CheckTakesValues(const catalog::TableInfo& table, size_t ordinal) {
  const Column& column = table.schema->column(ordinal);
  if (table.IdentityOf(column.id) != Identity::kAlways) return {};
  return InvalidOperation(
      fmt::format("column \"{}\" is GENERATED ALWAYS: it takes DEFAULT, or an INSERT with "
                  "OVERRIDING SYSTEM VALUE",
                  column.name),
      Reason::kGeneratedAlways);
}

Result<Datum> EvalDefault(const catalog::TableInfo& table, const Column& column,
                          shard::Counters* counters, expr::EvalFrame& frame) {
  using Function = ColumnDefault::Function;
  const ColumnDefault& value = column.default_value;
  Datum d;
  switch (value.kind) {
    case ColumnDefault::Kind::kNone:
      return Datum::Null(column.type.kind);
    case ColumnDefault::Kind::kLiteral:
      d = value.literal.datum();
      break;
    case ColumnDefault::Kind::kFunction:
      switch (value.function) {
        case Function::kNow:
          d = Datum::Int(TypeKind::kTimestamp, frame.now_micros);
          break;
        case Function::kNextValue: {
          const catalog::ColumnSequence* const its = table.SequenceOf(column.id);
          if (its == nullptr || counters == nullptr) {
            return NotImplemented(fmt::format(
                "SET {} = DEFAULT takes no value of a sequence; call nextval()", column.name));
          }
          const bool may_wait = frame.work == nullptr || !frame.work->bounded();
          KDB_ASSIGN_OR_RETURN(const int64_t next, counters->Next(its->sequence, may_wait));
          d = Datum::BigInt(next);
          break;
        }
        case Function::kCurrentUser:
          d = Datum::Text(frame.user);
          break;
        case Function::kSnowflakeId:
        case Function::kUuidV7:
        case Function::kRandomUuid:
        case Function::kUlid: {
          if (frame.ids == nullptr) return InternalError("no source of ids");
          if (value.function == Function::kSnowflakeId) {
            d = Datum::BigInt(frame.ids->Snowflake());
          } else if (value.function == Function::kUlid) {
            d = Datum::Text(frame.arena->Copy(frame.ids->Ulid()));
          } else {
            const std::array<unsigned char, 16> uuid =
                value.function == Function::kUuidV7 ? frame.ids->UuidV7() : frame.ids->UuidV4();
            if (column.type.kind == TypeKind::kUuid) {
              d = Datum::Bytes(TypeKind::kUuid,
                               frame.arena->Copy({reinterpret_cast<const char*>(uuid.data()), 16}));
            } else {
              d = Datum::Text(frame.arena->Copy(FormatUuid(uuid.data())));
            }
          }
          break;
        }
      }
      break;
  }
  if (d.null) return Datum::Null(column.type.kind);
  return CoerceForColumn(d, column.type, column.name, frame.arena);
}

Status NotNullViolation(const Column& column, size_t row) {
  return {ErrorCode::kConstraintViolation,
          fmt::format("NOT NULL constraint violation: column '{}' cannot be NULL (row {})",
                      column.name, row),
          Reason::kNotNullViolation};
}

Status CheckRowBytes(std::span<const Datum> values) {
  constexpr size_t kMostMebibytes = 64;
  size_t bytes = 0;
  for (const Datum& value : values) bytes += value.has_bytes() ? value.text().size() : 0;
  if (bytes <= kMostMebibytes << 20) return {};
  return LimitExceeded(fmt::format("a row may have {} MiB", kMostMebibytes));
}

Status ApplyValues(const catalog::TableInfo& table, const StoredRow& old,
                   const std::vector<BoundAssignment>& assignments, std::span<const Datum> values,
                   const RowRules* rules, expr::EvalFrame& frame, bool always, std::string* row) {
  const Schema& schema = *table.schema;
  std::vector<Datum> slots;
  slots.reserve(schema.stored().size());
  for (uint16_t ordinal : schema.stored()) slots.push_back(old.Column(ordinal));
  bool changed = always;
  for (size_t i = 0; i < assignments.size(); ++i) {
    const size_t ordinal = assignments[i].ordinal;
    const Column& column = schema.column(ordinal);
    if (values[i].null && !column.nullable) return NotNullViolation(column, 1);
    Datum& slot = slots[static_cast<size_t>(schema.slot(ordinal))];
    if (SameValue(slot, values[i])) continue;
    changed = true;
    slot = values[i];
  }
  row->clear();
  if (!changed) return Status::Ok();
  KDB_RETURN_IF_ERROR(CheckRowBytes(slots));
  EncodeRow(schema, slots, row);
  if (rules == nullptr) return Status::Ok();
  StoredRow fresh(table);
  KDB_RETURN_IF_ERROR(fresh.Set(*row));
  return rules->Check(table, frame, fresh);
}

Status CheckAssignable(const catalog::TableInfo& table, size_t ordinal,
                       const std::vector<BoundAssignment>& earlier) {
  const Column& column = table.schema->column(ordinal);
  if (column.primary_key) {
    return InvalidOperation(
        fmt::format("UPDATE cannot modify primary key column '{}'", column.name));
  }
  if (std::ranges::find(earlier, ordinal, &BoundAssignment::ordinal) != earlier.end()) {
    return InvalidOperation(fmt::format("Column '{}' specified more than once", column.name));
  }
  return {};
}

Status ApplyAssignments(const catalog::TableInfo& table, const StoredRow& old,
                        const std::vector<BoundAssignment>& assignments, const RowRules* rules,
                        expr::EvalFrame& frame, bool always, std::string* row) {
  std::vector<Datum> values;
  values.reserve(assignments.size());
  for (const BoundAssignment& assignment : assignments) {
    if (assignment.value == nullptr) {
      KDB_ASSIGN_OR_RETURN(
          Datum d, EvalDefault(table, table.schema->column(assignment.ordinal), nullptr, frame));
      values.push_back(d);
    } else {
      values.push_back(expr::EvalPaid(*assignment.value, frame));
      if (!frame.error.ok()) return std::move(frame.error);
    }
  }
  return ApplyValues(table, old, assignments, values, rules, frame, always, row);
}

expr::EvalFrame WriterContext::Frame(Arena* arena) const {
  expr::EvalFrame frame;
  frame.params = params;
  frame.user = user;
  frame.role = role;
  frame.now_micros = now_micros;
  frame.ids = ids;
  frame.sequences = sequences;
  frame.arena = arena;
  frame.work = run_work != nullptr ? run_work : &writer_work;
  return frame;
}

void AttachColdRow(const catalog::TableInfo& table, const RowView& row, bool deletes,
                   shard::RowWrite* write) {
  if (!row.cold()) return;
  if (deletes) {
    write->row = row.bytes();  // its last values
  } else if (table.needs_old_values()) {
    write->replaced = row.bytes();
  }
}

Status CheckWriteCount(uint64_t most, const std::vector<shard::RowCommand>& rows) {
  if (most == 0) return {};
  uint64_t changed = 0, writes = 0;
  for (const shard::RowCommand& part : rows) {
    changed += part.writes.size();
    writes += part.writes.size() * part.table->writes_per_row();
    for (const shard::RowWrite& w : part.writes) {
      writes += catalog::WritesOfWords(w.words) +
                part.table->ComputedBytes(w.row.size() + w.replaced.size()) /
                    catalog::kComputedBytesOfWrite;
    }
  }
  // One row cannot be split, and the limits of rows and documents bound it.
  return changed > 1 && writes > most ? TooManyWrites(most) : Status();
}

Status TooManyWrites(uint64_t most) {
  return InvalidOperation(
      fmt::format("An ordinary account changes at most {} rows and index entries at once, since "
                  "everybody waits for them ({}): take fewer rows",
                  most, error_words::kTooManyWrites));
}

namespace {

// A decision about a row that was made outside the writer. It holds while the row is unchanged.
class DecidedMutation final : public shard::Mutation {
 public:
  DecidedMutation(Action action, int64_t seq) : action_(action), seq_(seq) {}
  Result<Action> Decide(const RowView* current, std::string*) override {
    if ((current == nullptr ? 0 : current->seq()) == seq_) return action_;
    return Status(ErrorCode::kRetry, "a row changed");
  }
  [[nodiscard]] bool reads_row() const override { return false; }

 private:
  Action action_;
  int64_t seq_;  // 0: there was no row
};

}  // namespace

Status WriteMemory::Add(const catalog::TableInfo& table, const shard::RowWrite& write,
                        const StoredRow* old) {
  bytes_ += sizeof(write) + write.key.size() + write.row.size() + write.replaced.size();
  writes_ += table.writes_per_row();
  if (first_table_ != nullptr) {
    several_rows_ =
        several_rows_ || first_table_ != &table || write.key.empty() || write.key != first_key_;
  } else if (max_writes_ != 0) {
    first_table_ = &table;
    first_key_ = write.key;
  }
  if (!table.indexes.empty()) {
    KDB_RETURN_IF_ERROR(AddComputed(table, write.row.size(), old));
    constexpr size_t kBytesOfEntry = 256;  // a longer one counts as several
    size_t entries = 2 * table.indexes.size() * write.key.size();
    if (old != nullptr) {
      KDB_ASSIGN_OR_RETURN(const size_t former, catalog::EntryBytes(table, *old));
      entries += former;
    }
    StoredRow row(table);
    if (!write.row.empty()) {
      KDB_RETURN_IF_ERROR(row.Set(write.row));
      KDB_ASSIGN_OR_RETURN(const size_t bytes, catalog::EntryBytes(table, row));
      entries += bytes;
    }
    bytes_ += entries;
    writes_ += entries / kBytesOfEntry;
  }
  if (table.schema->has_files()) {
    StoredRow row(table);
    if (!write.row.empty()) KDB_RETURN_IF_ERROR(row.Set(write.row));
    bytes_ += table.file_columns() *
              (write.row.empty() ? user_bytes_ + write.key.size() : KeyBytes(table, row));
  }
  return Check();
}

Status WriteMemory::AddComputed(const catalog::TableInfo& table, size_t row_bytes,
                                const StoredRow* old) {
  const size_t fresh = table.ComputedBytes(row_bytes);
  const size_t both =
      fresh + (old == nullptr ? 0 : table.ComputedBytes(old->view().bytes().size()));
  // A row that is there can always be deleted.
  KDB_RETURN_IF_ERROR(catalog::CheckComputedBytes(table, row_bytes, fresh, max_writes_));
  writes_ += both / catalog::kComputedBytesOfWrite;
  KDB_RETURN_IF_ERROR(Check());
  const size_t entries = table.computed_indexes() * (old == nullptr ? 1 : 2);
  const uint64_t units =
      both * catalog::kUnitsPerComputedByte + entries * catalog::RowTerms::kUnits;
  const bool paid = work_ == nullptr || work_->Spend(units);
  return paid ? Status() : work_->status();
}

Status WriteMemory::AddWords(const catalog::TableInfo& table, const StoredRow* old, bool deletes,
                             shard::RowWrite* write) {
  if (table.indexes.empty()) return {};
  StoredRow fresh(table);
  if (!deletes) KDB_RETURN_IF_ERROR(fresh.Set(write->row));
  KDB_RETURN_IF_ERROR(
      catalog::PrepareWords(table, {old, deletes ? nullptr : &fresh}, work_, &write->words));
  if (write->words.empty()) return {};
  bytes_ += write->words.size() +
            catalog::CountPostings(write->words) * KeyBytes(table, deletes ? *old : fresh);
  writes_ += catalog::WritesOfWords(write->words);
  return Check();
}

size_t WriteMemory::KeyBytes(const catalog::TableInfo& table, const StoredRow& row) const {
  const std::optional<size_t> ordinal = table.schema->primary_key();
  const Datum key = ordinal ? row.Column(*ordinal) : Datum::Null();
  return (table.owned() ? user_bytes_ : 0) + (key.has_bytes() ? key.text().size() : 0);
}

Status WriteMemory::Check() {
  if (several_rows_ && writes_ > max_writes_) return TooManyWrites(max_writes_);
  if (bytes_ > limit_) return shard::WritesTooMuch(limit_);
  return claim_.Require(bytes_);
}

std::shared_ptr<const MemoryClaim> WriteMemory::Keep() {
  if (bytes_ <= MemoryClaim::kFreeBytes) return nullptr;
  return std::make_shared<const MemoryClaim>(std::move(claim_));
}

Status DecideMutations(const Sources& sources, const RunContext& context, DmlKind kind,
                       shard::RowCommand* command, WriteMemory* memory) {
  if (command->writes.size() > 1 && context.view.snapshot() == nullptr) {
    // The writer does not check the rows that stay unchanged, so all must be read at one moment.
    RunContext fixed = context;
    fixed.view = context.view.Fixed();
    return DecideMutations(sources, fixed, kind, command, memory);
  }
  constexpr size_t kMostTogether = 256, kBytesTogether = 8 << 20;
  size_t together = 4;
  std::string prefix;
  AppendVisiblePrefix(*command->table, context, &prefix);
  std::vector<shard::RowWrite>& writes = command->writes;
  std::vector<shard::RowWrite> decided;
  std::vector<storage::ColdRow> newest;  // of the mutations among the writes at hand
  const catalog::TableInfo& table = *command->table;
  std::optional<RowGate> gate;
  if (PoliciesApply(table, context)) gate.emplace(sources, table, context);
  const bool insert = kind == DmlKind::kInsert;
  StoredRow old(table), fresh(table);
  for (size_t begin = 0, end = 0; begin < writes.size(); begin = end) {
    end = std::min(begin + together, writes.size());
    newest.clear();
    size_t bytes = 0;
    for (size_t i = begin; i < end; ++i) {
      if (writes[i].op != shard::WriteOp::kMutate) continue;
      storage::ColdRow& row = newest.emplace_back();
      row.key.append(prefix).append(writes[i].key);
      KDB_ASSIGN_OR_RETURN(const bool found,
                           context.view.GetHeader(row.key, &row.row, context.work));
      if (!found) row.row.clear();
      bytes += row.row.size();
      if (bytes > kBytesTogether) end = i + 1;
    }
    KDB_RETURN_IF_ERROR(context.view.Complete(newest, context.work));
    // The size of cold rows is unknown until they are read, so start with a few.
    bytes = 0;
    for (const storage::ColdRow& row : newest) bytes += row.row.size();
    together = bytes > kBytesTogether / 4 ? 1 : std::min(4 * together, kMostTogether);
    size_t next = 0;
    for (size_t i = begin; i < end; ++i) {
      shard::RowWrite& write = writes[i];
      const StoredRow* replaced = nullptr;
      if (write.op == shard::WriteOp::kMutate) {
        const std::string& stored = newest[next++].row;
        RowView row;
        if (!stored.empty()) {
          KDB_ASSIGN_OR_RETURN(row, RowView::Parse(stored));
        }
        bool live = !stored.empty() && !row.deleted();
        bool seen = true;
        const bool knows_old = live && (gate || !table.indexes.empty());
        if (knows_old) KDB_RETURN_IF_ERROR(old.Set(stored));
        if (live && gate) {
          const RowAction action =
              kind == DmlKind::kDelete ? RowAction::kDelete : RowAction::kUpdate;
          KDB_ASSIGN_OR_RETURN(seen, gate->Sees(action, old));
          if (!seen && !insert) continue;  // to this run there is no such row
          // The statement's expressions must not read a row that the policies hide.
          if (!seen && write.mutation->reads_row()) return RowGate::Violation(table);
        }
        KDB_ASSIGN_OR_RETURN(const shard::Mutation::Action action,
                             write.mutation->Decide(live ? &row : nullptr, &write.row));
        if (action == shard::Mutation::Action::kNothing) continue;
        if (gate && action == shard::Mutation::Action::kUpdate) {
          KDB_RETURN_IF_ERROR(fresh.Set(write.row));
          KDB_RETURN_IF_ERROR(
              gate->CheckNew(RowAction::kUpdate, fresh, live && seen ? &old : nullptr));
        }
        if (live) AttachColdRow(table, row, action == shard::Mutation::Action::kDelete, &write);
        if (knows_old) replaced = &old;
        KDB_RETURN_IF_ERROR(
            memory->AddWords(table, replaced, action == shard::Mutation::Action::kDelete, &write));
        write.mutation = std::make_shared<DecidedMutation>(action, live ? row.seq() : 0);
      }
      KDB_RETURN_IF_ERROR(memory->Add(table, write, replaced));
      decided.push_back(std::move(write));
    }
  }
  writes = std::move(decided);
  return Status::Ok();
}

std::string OwnerOf(const catalog::TableInfo& table, const RunContext& context) {
  return table.owned() ? std::string(context.user) : std::string();
}

Result<std::shared_ptr<const ReturningList>> ReturningList::Bind(
    const std::vector<sql::SelectItem>& items, const Sources& sources, catalog::TablePtr table,
    const BindScope& scope, sql::Dialect dialect) {
  auto list = std::make_shared<ReturningList>();
  list->sources_ = sources;
  std::vector<bool> named(table->schema->size());
  auto add = [&](ExprPtr bound, std::string name) {
    ResultColumn column;
    column.name = std::move(name);
    column.type = bound->type();
    if (bound->node() == expr::Node::kColumn) {
      const Column& source = table->schema->column(bound->index());
      column.primary_key = source.primary_key;
      column.not_null = !source.nullable;
      list->computes_ = list->computes_ || named[bound->index()];
      named[bound->index()] = true;
    }
    column.masked = ReadsSecret(*bound, *table->schema);
    list->computes_ = list->computes_ || bound->node() != expr::Node::kColumn;
    list->columns_.push_back(std::move(column));
    list->outputs_.push_back(std::move(bound));
  };
  for (const sql::SelectItem& item : items) {
    if (item.expr->kind == sql::ExprKind::kStar) {
      KDB_ASSIGN_OR_RETURN(const std::vector<size_t> ordinals,
                           BindStar(*item.expr, scope, dialect != sql::Dialect::kPostgres));
      for (const size_t i : ordinals) {
        const Column& column = table->schema->column(i);
        add(expr::MakeColumn(i, column.type), column.name);
      }
      KDB_RETURN_IF_ERROR(CheckRowWidth("RETURNING", list->outputs_.size()));
      continue;
    }
    Result<ExprPtr> bound = BindExpr(*item.expr, scope);
    if (bound.code() == ErrorCode::kNeedsAnalytics) {
      return NotImplemented("RETURNING takes expressions over the row alone");
    }
    if (!bound.ok()) return bound.status();
    add(bound.Take(), item.alias.empty() ? DefaultColumnName(*item.expr) : item.alias);
  }
  list->table_ = std::move(table);
  return std::shared_ptr<const ReturningList>(std::move(list));
}

Status ReturningList::Emit(const RunContext& context, const std::vector<std::string>& stored,
                           ResultSink& sink) const {
  KDB_RETURN_IF_ERROR(sink.Begin(columns_));
  StoredRow row(*table_);
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  frame.row = &row;
  std::vector<Datum> cells(outputs_.size());
  for (const std::string& encoded : stored) {
    if (encoded.empty()) continue;  // nothing was written: ON CONFLICT DO NOTHING, or its WHERE
    KDB_RETURN_IF_ERROR(row.Set(encoded));
    for (size_t i = 0; i < outputs_.size(); ++i) cells[i] = expr::EvalPaid(*outputs_[i], frame);
    if (!frame.error.ok()) return std::move(frame.error);
    KDB_RETURN_IF_ERROR(sink.Row(cells));
    arena.Reset();
  }
  return Status::Ok();
}

bool PreparedDml::returning_computes() const {
  return returning_ != nullptr && returning_->computes();
}

size_t PreparedDml::ChangedRows(const shard::CommandOutcome& outcome) const {
  switch (kind) {
    case DmlKind::kInsert:
      return outcome.inserted + outcome.updated;
    case DmlKind::kUpdate:
      return outcome.updated;
    case DmlKind::kDelete:
      return distinct_keys_ == 0 ? outcome.deleted : std::min(distinct_keys_, outcome.deleted);
  }
  return 0;
}

Status PreparedDml::EmitRows(const RunContext& context, const std::vector<std::string>& stored,
                             ResultSink& sink) const {
  if (returning_ == nullptr) return InternalError("the statement returns no rows");
  return returning_->Emit(context, stored, sink);
}

}  // namespace kalamdb::query

// What the three DML plans share: the table they write, its defaults, and the evaluation that the
// writer does.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "binder/binder.h"
#include "dml/dml.h"
#include "scan/row_rules.h"
#include "scan/scan.h"

namespace kalamdb::query {

// The table of a DML statement. Virtual tables and the system
// namespaces are refused as `Cannot insert system table 'system.x'`.
Result<catalog::TablePtr> FindTarget(const Sources& sources, DmlKind kind, std::string_view schema,
                                     std::string_view table, const PlanOptions& options);

// Ordinal of a column that a statement may write. "Column 'x' does not exist", system columns
// included for INSERT.
Result<size_t> FindTargetColumn(const catalog::TableInfo& table, const std::string& name);

// The DEFAULT of a column, already of its type; NULL when it has none. Ids are fresh each time.
// `counters` is null for an assignment, which takes no value of a sequence.
Result<Datum> EvalDefault(const catalog::TableInfo& table, const Column& column,
                          shard::Counters* counters, expr::EvalFrame& frame);
// Refuses a value of the statement for a column that is GENERATED ALWAYS.
Status CheckTakesValues(const catalog::TableInfo& table, size_t ordinal);
// Whether the default generates a new id each time.
bool IsGeneratedId(const ColumnDefault& value);
// Whether the key's default generates values that no row has, unless a client supplied the same.
bool GeneratesNewKeys(const Column& key);

Status NotNullViolation(const Column& column, size_t row);
// Refuses values that are too long for one row, before they are copied: a statement may name one
// long value for a thousand columns.
Status CheckRowBytes(std::span<const Datum> values);

// column = value of SET: an expression over the old row, or DEFAULT (null).
struct BoundAssignment {
  size_t ordinal = 0;
  expr::ExprPtr value;
};
// Approximate memory use.
inline size_t BytesOf(const std::vector<BoundAssignment>& assignments) {
  size_t bytes = 0;
  for (const BoundAssignment& item : assignments)
    bytes += sizeof item + (item.value ? item.value->bytes() : 0);
  return bytes;
}
// Whether SET may assign to the column, after the assignments `earlier`.
Status CheckAssignable(const catalog::TableInfo& table, size_t ordinal,
                       const std::vector<BoundAssignment>& earlier);
// The old row with `assignments` applied, evaluated with frame.row = old row, encoded by the
// table's current schema. Empty when no value differs, unless `always`. `rules`: of the table, or
// null.
Status ApplyAssignments(const catalog::TableInfo& table, const StoredRow& old,
                        const std::vector<BoundAssignment>& assignments, const RowRules* rules,
                        expr::EvalFrame& frame, bool always, std::string* row);
// The same with computed values: one per assignment, already of the column's type.
Status ApplyValues(const catalog::TableInfo& table, const StoredRow& old,
                   const std::vector<BoundAssignment>& assignments, std::span<const Datum> values,
                   const RowRules* rules, expr::EvalFrame& frame, bool always, std::string* row);

// What the writer may spend on the expressions of one statement, for all rows together: about a
// tenth of a millisecond, during which no other write proceeds.
inline constexpr uint64_t kWriterUnits = 128 << 10;
// What each row costs of that budget, in addition to its bytes.
inline constexpr uint64_t kWriterUnitsPerRow = 64;
// Extra budget for each row that the statement found on a snapshot. It is small compared with the
// cost of writing the row.
inline constexpr uint64_t kWriterUnitsPerFoundRow = 128;

// The part of a run that the writer needs after the statement's own frame is gone: owns its
// parameters. Used by one thread at a time.
struct WriterContext {
  catalog::TablePtr table;
  std::vector<Value> params;
  std::string user;
  Role role = Role::kUser;
  int64_t now_micros = 0;
  IdSource* ids = nullptr;
  // With decide_before_submit the run's own thread decides, so it lends these. Else they are null.
  const expr::SequenceSource* sequences = nullptr;
  WorkMeter* run_work = nullptr;
  std::shared_ptr<const RowRules> rules;
  mutable WorkMeter writer_work;  // the bound on the writer's thread; fails with kNeedsPool

  WriterContext(catalog::TablePtr t, std::shared_ptr<const RowRules> its_rules,
                const Sources& sources, const RunContext& context, size_t found_rows = 0)
      : table(std::move(t)),
        params(context.params.begin(), context.params.end()),
        user(context.user),
        role(context.role),
        now_micros(context.now_micros),
        ids(sources.ids),
        sequences(context.decide_before_submit ? context.sequences : nullptr),
        run_work(context.decide_before_submit ? context.work : nullptr),
        rules(std::move(its_rules)),
        writer_work(nullptr, kWriterUnits + found_rows * kWriterUnitsPerFoundRow,
                    ErrorCode::kNeedsPool, "too much work to write") {}
  [[nodiscard]] expr::EvalFrame Frame(Arena* arena) const;
};

Status TooManyWrites(uint64_t most);
// Refuses a commit of more than `most` rows and index entries; 0: there is no limit.
Status CheckWriteCount(uint64_t most, const std::vector<shard::RowCommand>& rows);

// Adds to `write` what the writer needs to know of a row that it changes or deletes. The writer
// cannot read the row itself, because the row is in a segment.
void AttachColdRow(const catalog::TableInfo& table, const RowView& row, bool deletes,
                   shard::RowWrite* write);

// Accounts for the memory and the writer's time that a statement's prepared writes take.
class WriteMemory {
 public:
  WriteMemory(const Sources& sources, const RunContext& context)
      : limit_(context.max_write_bytes),
        max_writes_(context.max_writes),
        user_bytes_(context.user.size()),
        claim_(sources.memory),
        work_(context.work) {}
  // kInvalidOperation when the statement writes too much, kUnavailable when all statements do.
  // `old`: the row that it replaces or deletes, where that is known.
  Status Add(const catalog::TableInfo& table, const shard::RowWrite& write,
             const StoredRow* old = nullptr);
  // Stems the row for the table's full-text indexes, so that the writer need not, and counts the
  // result as Add does. The new row is that of `write`, unless `deletes` is set.
  Status AddWords(const catalog::TableInfo& table, const StoredRow* old, bool deletes,
                  shard::RowWrite* write);
  // Kept until the statement is answered; null when that is not worth it.
  std::shared_ptr<const MemoryClaim> Keep();

 private:
  Status Check();
  // Counts the possible cost of index expressions before they are computed.
  Status AddComputed(const catalog::TableInfo& table, size_t row_bytes, const StoredRow* old);
  // Bytes of the owner and the primary key, which each posting and each file reference repeats.
  [[nodiscard]] size_t KeyBytes(const catalog::TableInfo& table, const StoredRow& row) const;

  uint64_t limit_, max_writes_;
  size_t user_bytes_;
  uint64_t bytes_ = 0, writes_ = 0;
  // max_writes_ does not hold for a single row, which may be added more than once.
  const catalog::TableInfo* first_table_ = nullptr;
  std::string first_key_;
  bool several_rows_ = false;
  MemoryClaim claim_;
  WorkMeter* work_;
};

// Evaluates the mutations of `command` here, on context.view, and replaces each with its decision.
// The writer then only compares row versions, and returns kRetry if there is a newer one. Also
// applies the policies to the old and the new rows; no other code does that for mutations.
Status DecideMutations(const Sources& sources, const RunContext& context, DmlKind kind,
                       shard::RowCommand* command, WriteMemory* memory);

// Binds RETURNING items over the stored row.
class ReturningList {
 public:
  static Result<std::shared_ptr<const ReturningList>> Bind(
      const std::vector<sql::SelectItem>& items, const Sources& sources, catalog::TablePtr table,
      const BindScope& scope, sql::Dialect dialect);
  [[nodiscard]] const std::vector<ResultColumn>& columns() const { return columns_; }
  [[nodiscard]] bool computes() const { return computes_; }
  [[nodiscard]] size_t memory_bytes() const {
    size_t bytes = columns_.size() * sizeof(ResultColumn);
    for (const expr::ExprPtr& output : outputs_) bytes += output->bytes();
    return bytes;
  }
  Status Emit(const RunContext& context, const std::vector<std::string>& stored,
              ResultSink& sink) const;

 private:
  Sources sources_;
  catalog::TablePtr table_;
  std::vector<expr::ExprPtr> outputs_;
  std::vector<ResultColumn> columns_;
  bool computes_ = false;
};

// The owner under which a run writes to `table`.
std::string OwnerOf(const catalog::TableInfo& table, const RunContext& context);

}  // namespace kalamdb::query

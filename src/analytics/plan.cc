// One run: rights, values, DuckDB's chunks as rows.
#include "analytics/plan.h"

#include <chrono>
#include <utility>

#include "analytics/cold_scan.h"
#include "analytics/duckdb_vector.h"
#include "analytics/short_scans.h"
#include "catalog/conflicts.h"
#include "duckdb_sql/marks.h"
#include "expr/placeholder.h"
#include "libduckdb/duckdb_errors.h"
#include "scan/expected_rows.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

// What the column is called on the wire: DuckDB knows no JSON, FILE or DATETIME of ours.
DataType WireType(const std::optional<DataType>& known, const DataType& read) {
  if (!known) return read;
  if (known->kind == TypeKind::kNull) return *known;  // INTEGER there
  if (read.kind == TypeKind::kList && known->kind == read.kind &&
      known->element().kind != TypeKind::kNull) {
    return DataType::ListOf(WireType(known->element(), read.element()));
  }
  const bool same_text = read.kind == TypeKind::kText && IsTextual(known->kind);
  const bool same_instant = read.kind == TypeKind::kTimestamp && IsDateTimeKind(known->kind);
  return same_text || same_instant ? *known : read;
}

// DuckDB's planner copies a parameter for each use, more than once, and counts none of the copies.
Status CheckParameterCopies(const std::vector<BoundValue>& values, std::span<const Value> params,
                            size_t memory_limit) {
  size_t bytes = 0;
  for (const BoundValue& value : values) {
    if (value.kind != BoundValue::Kind::kParam || value.param >= params.size()) continue;
    const Datum& param = params[value.param].datum();
    if (param.has_bytes()) bytes += param.text().size() * (value.uses - 1);
  }
  if (bytes <= memory_limit / 4) return {};
  return LimitExceeded(
      fmt::format("{}: the query repeats {} bytes of parameters", kQueryMemoryExceeded, bytes),
      Reason::kQueryMemory);
}

// A text parameter has no CAST around it, and DuckDB takes a plain NULL for an INTEGER. A statement
// would then be described with other types than it has with a value. The C API makes a NULL with a
// type only as the element of a list.
duckdb_state BindNullText(const DuckDbApi& api, duckdb_prepared_statement statement, idx_t k) {
  using Handle = DuckDbHandle<duckdb_value>;
  const DuckDbType text(api.destroy_logical_type, api.create_logical_type(DUCKDB_TYPE_VARCHAR));
  Handle plain(api.destroy_value, api.create_null_value());
  const Handle list(api.destroy_value, api.create_list_value(text.get(), plain.out(), 1));
  if (list.get() == nullptr) return DuckDBError;
  const Handle typed(api.destroy_value, api.get_list_child(list.get(), 0));
  return api.bind_value(statement, k, typed.get());
}

}  // namespace

AnalyticalPlan::AnalyticalPlan(DuckDbRunner* runner, AnalyticalStatement statement,
                               const query::PlanOptions& options)
    : runner_(runner),
      statement_(std::move(statement)),
      row_limit_(options.ConfiguredLimit(statement_.has_limit)),
      element_form_(options.outputs_stored || RulesOf(options.dialect).array_elements_as_text
                        ? ElementForm::kText
                        : ElementForm::kCell) {}

std::vector<query::ResultColumn> AnalyticalPlan::ExpectedColumns() const {
  std::vector<query::ResultColumn> columns;
  for (const StatementColumn& c : statement_.columns)
    columns.push_back({c.name, c.type.value_or(DataType())});
  return columns;
}

bool AnalyticalPlan::stale() const {
  bool stale = false;
  ForEachTable([&stale](const catalog::TableInfo& table) { stale = stale || table.IsStale(); });
  return stale;
}

void AnalyticalPlan::ForEachTable(const TableVisitor& visit) const {
  for (const ScanSource& scan : statement_.scans) {
    if (scan.lookup.table != nullptr) visit(*scan.lookup.table);
  }
}

size_t AnalyticalPlan::memory_bytes() const {
  size_t bytes = sizeof(*this) + statement_.sql.capacity() +
                 statement_.scans.capacity() * sizeof(ScanSource) +
                 statement_.semi_joins.capacity() * sizeof(SemiJoin) +
                 statement_.range_joins.capacity() * sizeof(RangeJoin) +
                 statement_.pages.capacity() * sizeof(Page) +
                 statement_.values.capacity() * sizeof(BoundValue);
  for (const ScanSource& scan : statement_.scans) {
    if (scan.lookup.table != nullptr) bytes += scan.lookup.table->memory_bytes();
    bytes += expr::BytesOf(scan.spec.predicate);
  }
  for (const RangeJoin& join : statement_.range_joins) bytes += expr::BytesOf(join.bound);
  for (const BoundValue& value : statement_.values) {
    if (!value.literal.null() && value.literal.datum().has_bytes())
      bytes += value.literal.datum().text().size();
  }
  for (const StatementColumn& column : statement_.columns) {
    bytes += sizeof(column) + column.name.capacity();
  }
  return bytes;
}

Status AnalyticalPlan::Run(const query::RunContext& context, query::ResultSink& sink,
                           bool* truncated) const {
  if (truncated != nullptr) *truncated = false;
  if (stale()) return catalog::TableChanged();
  for (const ScanSource& scan : statement_.scans) {
    KDB_RETURN_IF_ERROR(query::CheckRead(scan.lookup, context.role));
  }
  // A budget means that this thread must not be blocked for long.
  if (context.must_be_short()) return Status(ErrorCode::kNeedsWorker, "analytical query");
  KDB_RETURN_IF_ERROR(
      CheckParameterCopies(statement_.values, context.params, runner_->memory_limit_bytes()));
  const StopToken* const stop = query::StopOf(runner_->sources(), context);
  for (RunAttempts attempts(statement_);;) {
    const uint64_t ended_before = runner_->runs_ended();
    const auto start = std::chrono::steady_clock::now();
    RunProgress progress;
    Status status = RunOnce(attempts.current(), context, sink, &progress, truncated);
    const auto took = std::chrono::steady_clock::now() - start;
    const auto await_others = [&] { return runner_->AwaitOthers(ended_before, took, stop); };
    if (!attempts.TryNext(progress, took, await_others, &status)) return status;
  }
}

Status AnalyticalPlan::RunOnce(const RunAttempt& attempt, const query::RunContext& context,
                               query::ResultSink& sink, RunProgress* progress,
                               bool* truncated) const {
  const query::Sources& sources = runner_->sources();
  KDB_ASSIGN_OR_RETURN(ShortScans shortened,
                       ShortenScans(statement_, attempt.pages, sources, context));
  progress->least_rows = shortened.least_rows;
  std::vector<bool> reads_segments_itself;
  for (const ScanSource& scan : statement_.scans)
    reads_segments_itself.push_back(attempt.scans_filter && scan.spec.predicate != nullptr);
  KDB_ASSIGN_OR_RETURN(ExpandedScans expanded,
                       ExpandColdScans(std::move(shortened.scans), reads_segments_itself, sources,
                                       context, runner_->memory_limit_bytes()));
  progress->filtered_files = expanded.filters_files && !attempt.scans_filter;
  KDB_ASSIGN_OR_RETURN(const std::string sql,
                       FillMarks(statement_.sql, context.params, attempt.ordered, expanded.sql));
  RunInputs& inputs = expanded.inputs;
  inputs.only_explains = statement_.only_explains;
  if (attempt.tells_rows) {
    for (const ScanSource& scan : inputs.scans) {
      inputs.expected_rows.push_back(
          scan.lookup.table == nullptr ? 0 : query::ExpectedRows(sources, scan.spec, context));
    }
  }
  const auto bind = [&](const DuckDbApi& api, duckdb_prepared_statement prepared) {
    return BindValues(api, prepared, context);
  };
  const auto take = [&](const DuckDbApi& api, duckdb_result* result) {
    return Emit(api, result, sink, progress, truncated);
  };
  return runner_->Run(sql, inputs, context, bind, take);
}

Status AnalyticalPlan::BindValues(const DuckDbApi& api, duckdb_prepared_statement statement,
                                  const query::RunContext& context) const {
  for (size_t i = 0; i < statement_.values.size(); ++i) {
    const BoundValue& value = statement_.values[i];
    const idx_t k = i + 1;
    duckdb_state state = DuckDBError;
    const auto bind_text = [&](std::string_view text) {
      state = api.bind_varchar_length(statement, k, text.data(), text.size());
    };
    const auto bind_datum = [&](const Datum& d) {
      if (d.null && d.kind == TypeKind::kText) {
        state = BindNullText(api, statement, k);
      } else if (d.null) {
        state = api.bind_null(statement, k);
      } else if (d.kind == TypeKind::kBoolean) {
        state = api.bind_boolean(statement, k, d.b);
      } else if (IsInteger(d.kind)) {
        state = api.bind_int64(statement, k, d.i);
      } else if (IsFloating(d.kind)) {
        state = api.bind_double(statement, k, d.d);
      } else if (IsTextual(d.kind)) {
        bind_text(d.text());
      } else if (d.kind == TypeKind::kBytes) {
        state = api.bind_blob(statement, k, d.text().data(), d.text().size());
      } else {
        std::string text;
        AppendText(&text, d);
        bind_text(text);
      }
    };
    switch (value.kind) {
      case BoundValue::Kind::kParam:
        if (value.param >= context.params.size()) {
          return expr::PlaceholderWithoutValue(value.param, context.params.size());
        }
        bind_datum(context.params[value.param].datum());
        break;
      case BoundValue::Kind::kLiteral:
        bind_datum(value.literal.datum());
        break;
      case BoundValue::Kind::kUser:
        bind_text(context.user);
        break;
      case BoundValue::Kind::kRole:
        bind_text(RoleName(context.role));
        break;
      case BoundValue::Kind::kNow:
        state = api.bind_timestamp(statement, k, {context.now_micros});
        break;
    }
    if (state != DuckDBSuccess) return ExecutionError("A parameter cannot be bound");
  }
  return Status::Ok();
}

Status AnalyticalPlan::Emit(const DuckDbApi& api, duckdb_result* result, query::ResultSink& sink,
                            RunProgress* progress, bool* truncated) const {
  const idx_t width = api.column_count(result);
  // DuckDB makes a column of each field. The type of the argument is not always known before.
  if (width > statement_.columns.size())
    return InvalidSql("unnest takes an array, not a row value");
  if (width != statement_.columns.size()) return InternalError("DuckDB answers other columns");
  std::vector<VectorType> types;
  std::vector<query::ResultColumn> columns;
  types.reserve(width);
  columns.reserve(width);
  for (idx_t i = 0; i < width; ++i) {
    DuckDbType type(api.destroy_logical_type, api.column_logical_type(result, i));
    const StatementColumn& known = statement_.columns[i];
    KDB_ASSIGN_OR_RETURN(VectorType described,
                         DescribeType(api, type.get(), known.type.value_or(DataType())));
    query::ResultColumn column;
    column.name = known.name;
    column.type = WireType(known.type, ReadType(described));
    column.primary_key = known.primary_key;
    column.not_null = known.not_null;
    column.masked = known.masked;
    column.wire_type = ReadWireType(described);
    types.push_back(std::move(described));
    columns.push_back(std::move(column));
  }

  std::vector<Datum> cells(width);
  Arena arena;
  uint64_t rows = 0;
  for (;;) {
    DuckDbHandle<duckdb_data_chunk> chunk(api.destroy_data_chunk, api.fetch_chunk(*result));
    // The caller reports the error of a result. Until the sink has begun, another engine may try.
    const bool failed = chunk.get() == nullptr && api.result_error(result) != nullptr;
    const idx_t size = chunk.get() == nullptr ? 0 : api.data_chunk_get_size(chunk.get());
    if (!failed && !progress->began) {
      progress->too_short = size < progress->least_rows;
      if (progress->too_short) return Status::Ok();
      progress->began = true;
      KDB_RETURN_IF_ERROR(sink.Begin(columns));
    }
    if (chunk.get() == nullptr) return Status::Ok();
    std::vector<VectorReader> readers;
    readers.reserve(width);
    for (idx_t i = 0; i < width; ++i) {
      readers.emplace_back(api, types[i], api.data_chunk_get_vector(chunk.get(), i), element_form_);
    }
    for (idx_t row = 0; row < size; ++row) {
      if (row_limit_ != 0 && rows == row_limit_) {
        if (truncated != nullptr) *truncated = true;
        return Status::Ok();
      }
      arena.Reset();
      for (idx_t i = 0; i < width; ++i) {
        KDB_ASSIGN_OR_RETURN(cells[i], readers[i].Read(row, &arena));
        cells[i].kind = columns[i].type.kind;
      }
      KDB_RETURN_IF_ERROR(sink.Row(cells));
      ++rows;
    }
  }
}

}  // namespace kalamdb::analytics

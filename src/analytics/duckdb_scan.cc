// kdb_scan(n): our rows as a table function. DuckDB tells which columns it wants; the predicate of
// the scan was settled when the statement was planned and is evaluated here by our own expressions.
// A scan is pulled by one thread at a time.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "analytics/duckdb_database.h"
#include "analytics/duckdb_vector.h"
#include "duckdb_sql/own_functions.h"
#include "libduckdb/duckdb_callback.h"
#include "libduckdb/duckdb_errors.h"
#include "scan/scan_cursor.h"

namespace kalamdb::analytics {
namespace {

// A chunk of wide rows ends after this much text: all values computed from it are in memory at
// once.
constexpr size_t kMaxChunkBytes = 1 << 20;
// A chunk that goes to a file may take only 1/64 of the memory of queries, because a row group
// holds whole chunks. Queries keep kMaxChunkBytes: each chunk of one row counts as kept (KeepText).
constexpr size_t kChunksInMemory = 64;

struct ScanBind {
  const DuckDbApi* api;
  AnalyticalRun* run;
  const ScanSource* source;
};

// The wanted columns of a virtual table's rows: such a table pushes its rows and cannot be pulled.
class BufferedRows {
 public:
  explicit BufferedRows(const AnalyticalRun& run) : bytes_of_run_(run.buffered_bytes) {}
  BufferedRows(const BufferedRows&) = delete;
  ~BufferedRows() { *bytes_of_run_ -= kept_; }

  Status Fill(const AnalyticalRun& run, const ScanSource& source,
              const std::vector<idx_t>& columns) {
    width_ = columns.size();
    Arena arena;
    expr::EvalFrame frame = query::MakeFrame(run.sources, run.context, &arena);
    const StopToken* const token = query::StopOf(run.sources, run.context);
    // A scan may walk the whole catalog and emit nothing, and a query may have hundreds of scans.
    if (token != nullptr) KDB_RETURN_IF_ERROR(token->Check());
    StopProbe stop(token);
    Status error;
    Status scanned = source.lookup.virtual_table->Scan(
        query::CatalogOf(run.sources, run.context), run.context.user, run.context.role,
        [&](std::span<const Datum> cells) {
          error = stop.Step();
          if (!error.ok()) return false;
          const expr::DatumRow row(cells);
          if (source.spec.predicate != nullptr) {
            arena.Reset();
            frame.row = &row;
            const bool matches = expr::EvalPredicate(*source.spec.predicate, frame);
            if (!frame.error.ok()) {
              error = frame.error;
              return false;
            }
            if (!matches) return true;
          }
          for (idx_t column : columns) cells_.push_back(Keep(row.Column(column)));
          ++rows_;
          const size_t before =
              std::exchange(kept_, cells_.size() * sizeof(Datum) + bytes_.bytes());
          if ((*bytes_of_run_ += kept_ - before) <= run.buffer_limit) return true;
          error = QueryMemoryExceeded();
          return false;
        });
    KDB_RETURN_IF_ERROR(error);
    return scanned;
  }
  [[nodiscard]] size_t rows() const { return rows_; }
  [[nodiscard]] const Datum& cell(size_t row, size_t column) const {
    return cells_[row * width_ + column];
  }

 private:
  Datum Keep(Datum d) { return d.has_bytes() ? Datum::Bytes(d.kind, bytes_.Copy(d.text())) : d; }

  const std::shared_ptr<std::atomic<size_t>> bytes_of_run_;
  size_t width_ = 0;
  size_t rows_ = 0;
  size_t kept_ = 0;  // its part of those
  std::vector<Datum> cells_;
  Arena bytes_;
};

struct ScanState {
  const DuckDbApi* api;
  AnalyticalRun* run;
  const Schema* schema;
  std::vector<idx_t> columns;  // ordinals, as DuckDB wants them
  std::unique_ptr<query::ScanCursor> cursor;
  std::optional<BufferedRows> buffered;
  size_t next = 0;  // of buffered
  bool done = false;
};

// Which table: the run of the connection, and the argument.
Status BindScan(const DuckDbDatabase& database, duckdb_bind_info info) {
  const DuckDbApi& api = database.api();
  DuckDbHandle<duckdb_client_context> context(api.destroy_client_context);
  api.table_function_get_client_context(info, context.out());
  AnalyticalRun* run = database.FindRun(api.client_context_get_connection_id(context.get()));
  DuckDbHandle<duckdb_value> argument(api.destroy_value, api.bind_get_parameter(info, 0));
  const int64_t index = api.get_int64(argument.get());
  if (run == nullptr || index < 0 || static_cast<size_t>(index) >= run->inputs.scans.size()) {
    return InternalError("no such scan");
  }
  const ScanSource& source = run->inputs.scans[static_cast<size_t>(index)];
  for (const Column& column : source.schema().columns()) {
    DuckDbType type(api.destroy_logical_type, MakeDuckDbType(api, column.type));
    api.bind_add_result_column(info, column.name.c_str(), type.get());
  }
  const std::vector<uint64_t>& expected = run->inputs.expected_rows;
  if (const uint64_t rows = expected.empty() ? 0 : expected[static_cast<size_t>(index)]; rows != 0)
    api.bind_set_cardinality(info, rows, false);
  api.bind_set_bind_data(info, new ScanBind{&api, run, &source}, DeleteOwned<ScanBind>);
  return Status::Ok();
}

Status StartScan(const ScanBind& bind, duckdb_init_info info) {
  const DuckDbApi& api = *bind.api;
  auto state = std::make_unique<ScanState>();
  state->api = &api;
  state->run = bind.run;
  state->schema = &bind.source->schema();
  const idx_t columns = api.init_get_column_count(info);
  for (idx_t i = 0; i < columns; ++i) {
    state->columns.push_back(api.init_get_column_index(info, i));
  }
  api.init_set_max_threads(info, 1);
  if (bind.source->lookup.table != nullptr) {
    state->cursor = std::make_unique<query::ScanCursor>(bind.run->sources, bind.source->spec,
                                                        bind.run->context);
  } else {
    KDB_RETURN_IF_ERROR(
        state->buffered.emplace(*bind.run).Fill(*bind.run, *bind.source, state->columns));
  }
  api.init_set_init_data(info, state.release(), DeleteOwned<ScanState>);
  return Status::Ok();
}

std::vector<VectorWriter> Writers(const ScanState& state, duckdb_data_chunk chunk) {
  std::vector<VectorWriter> writers;
  writers.reserve(state.columns.size());
  for (size_t i = 0; i < state.columns.size(); ++i) {
    // A scan that needs no column is still asked for a row id, whose values nobody reads.
    const idx_t ordinal = state.columns[i];
    const DataType type = ordinal < state.schema->size() ? state.schema->column(ordinal).type
                                                         : DataType::Of(TypeKind::kBigInt);
    writers.emplace_back(*state.api, type, state.api->data_chunk_get_vector(chunk, i));
  }
  return writers;
}

// Fills one chunk; an empty one ends the scan.
Status FillChunk(ScanState& state, duckdb_data_chunk chunk) {
  if (state.done) return Status::Ok();
  std::vector<VectorWriter> writers = Writers(state, chunk);
  const idx_t capacity = state.api->vector_size();
  idx_t n = 0;
  size_t bytes = 0;
  const auto& check_chunk = state.run->inputs.check_chunk;
  const size_t most_bytes =
      check_chunk == nullptr
          ? kMaxChunkBytes
          : std::clamp<size_t>(state.run->buffer_limit / kChunksInMemory, 1, kMaxChunkBytes);
  while (n < capacity && bytes < most_bytes) {
    if (state.cursor != nullptr) {
      KDB_ASSIGN_OR_RETURN(bool more, state.cursor->Next());
      if (!more) {
        state.cursor.reset();  // DuckDB keeps the state until the whole statement ends
        state.done = true;
        break;
      }
      const catalog::StoredRow& row = state.cursor->row();
      for (size_t i = 0; i < writers.size(); ++i) {
        if (state.columns[i] >= state.schema->size()) continue;
        const Datum value = row.Column(state.columns[i]);
        if (value.has_bytes()) bytes += value.text().size();
        writers[i].Write(n, value);
      }
    } else {
      if (state.next == state.buffered->rows()) {
        state.buffered.reset();
        state.done = true;
        break;
      }
      for (size_t i = 0; i < writers.size(); ++i) {
        writers[i].Write(n, state.buffered->cell(state.next, i));
      }
      ++state.next;
    }
    ++n;
  }
  state.api->data_chunk_set_size(chunk, n);
  return check_chunk ? check_chunk(n, bytes) : Status();
}

void BindScanCallback(duckdb_bind_info info) {
  const DuckDbApi& api = CallbackApi();
  AnswerDuckDb(
      [&] {
        return BindScan(*static_cast<const DuckDbDatabase*>(api.bind_get_extra_info(info)), info);
      },
      [&](const char* text) { api.bind_set_error(info, text); });
}

void InitCallback(duckdb_init_info info) {
  const DuckDbApi& api = CallbackApi();
  AnswerDuckDb(
      [&] {
        const auto& bind = *static_cast<const ScanBind*>(api.init_get_bind_data(info));
        Status status = StartScan(bind, info);
        if (!status.ok()) bind.run->Fail(status);
        return status;
      },
      [&](const char* text) { api.init_set_error(info, text); });
}

void FunctionCallback(duckdb_function_info info, duckdb_data_chunk chunk) {
  const DuckDbApi& api = CallbackApi();
  AnswerDuckDb(
      [&] {
        auto* state = static_cast<ScanState*>(api.function_get_init_data(info));
        Status status = FillChunk(*state, chunk);
        if (!status.ok()) state->run->Fail(status);
        return status;
      },
      [&](const char* text) { api.function_set_error(info, text); });
}

}  // namespace

Status RegisterScan(DuckDbDatabase* database, duckdb_connection connection) {
  const DuckDbApi& api = database->api();
  DuckDbHandle<duckdb_table_function> function(api.destroy_table_function,
                                               api.create_table_function());
  api.table_function_set_name(function.get(), kScanFunction.data());
  DuckDbType bigint(api.destroy_logical_type, api.create_logical_type(DUCKDB_TYPE_BIGINT));
  api.table_function_add_parameter(function.get(), bigint.get());
  api.table_function_set_extra_info(function.get(), database, nullptr);
  api.table_function_supports_projection_pushdown(function.get(), true);
  api.table_function_set_bind(function.get(), BindScanCallback);
  api.table_function_set_init(function.get(), InitCallback);
  api.table_function_set_function(function.get(), FunctionCallback);
  if (api.register_table_function(connection, function.get()) != DuckDBSuccess) {
    return InternalError("DuckDB does not accept kdb_scan");
  }
  return Status::Ok();
}

}  // namespace kalamdb::analytics

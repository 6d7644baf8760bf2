// Bounds of the texts and arrays that DuckDB's own functions get. It can be interrupted between
// vectors only, and one long value may stand in every row of a vector without taking more memory.
#include <algorithm>

#include "analytics/duckdb_registration.h"
#include "analytics/duckdb_vector.h"
#include "duckdb_sql/own_functions.h"
#include "libduckdb/replaced_functions.h"

namespace kalamdb::analytics {
namespace {

// Of one vector, for functions that read some hundred megabytes a second.
constexpr uint64_t kMaxVectorBytes = 128 << 20;
// Of one vector: a second for functions that look at an element for 4 nanoseconds, times `weight`.
constexpr uint64_t kMaxVectorElements = 256 << 20;
constexpr uint64_t kMaxDelimiterBytes = 255;
// Of one vector. DuckDB counts the steps between two instants one by one before it allocates.
constexpr uint64_t kMaxVectorSteps = 16'000'000;

class TextLengths {
 public:
  TextLengths(const DuckDbApi& api, duckdb_vector vector)
      : api_(api),
        values_(static_cast<const duckdb_string_t*>(api.vector_get_data(vector))),
        validity_(api.vector_get_validity(vector)) {}
  uint64_t operator[](idx_t row) const {
    return IsNullRow(validity_, row) ? 0 : api_.string_t_length(values_[row]);
  }

 private:
  const DuckDbApi& api_;
  const duckdb_string_t* values_;
  const uint64_t* validity_;
};

// How many rows each of the `given` ones stands for. The function behind a bound may have other
// arguments that vary, and then reads a constant again for each row.
uint64_t Repetitions(idx_t given) { return given == 1 ? std::max<uint64_t>(RowsOfCall(), 1) : 1; }

Status Bounded(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  duckdb_vector texts = api.data_chunk_get_vector(input, 0);
  const TextLengths lengths(api, texts);
  const idx_t n = api.data_chunk_get_size(input);
  uint64_t bytes = 0;
  for (idx_t i = 0; i < n; ++i) bytes += lengths[i];
  if (bytes * Repetitions(n) > kMaxVectorBytes) {
    return LimitExceeded(fmt::format(
        "this function reads at most {} MiB of text in one step of rows: filter the rows first, or "
        "give it shorter texts",
        kMaxVectorBytes >> 20));
  }
  api.vector_reference_vector(output, texts);
  return Status::Ok();
}

Status Delimiter(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  duckdb_vector texts = api.data_chunk_get_vector(input, 0);
  const TextLengths lengths(api, texts);
  for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
    if (lengths[i] <= kMaxDelimiterBytes) continue;
    return LimitExceeded(fmt::format("a delimiter may have {} bytes", kMaxDelimiterBytes));
  }
  api.vector_reference_vector(output, texts);
  return Status::Ok();
}

Status Steps(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  duckdb_vector counts = api.data_chunk_get_vector(input, 0);
  const auto* values = static_cast<const double*>(api.vector_get_data(counts));
  const uint64_t* validity = api.vector_get_validity(counts);
  const idx_t n = api.data_chunk_get_size(input);
  double steps = 0;
  for (idx_t i = 0; i < n; ++i) {
    if (!IsNullRow(validity, i) && values[i] > 0) steps += values[i];
  }
  if (steps * static_cast<double>(Repetitions(n)) > static_cast<double>(kMaxVectorSteps)) {
    return LimitExceeded(
        fmt::format("generate_series makes at most {} instants in one step of rows, unless it "
                    "stands in FROM and names no column",
                    kMaxVectorSteps));
  }
  std::fill_n(static_cast<bool*>(api.vector_get_data(output)), n, true);
  return Status::Ok();
}

Status Few(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  duckdb_vector lists = api.data_chunk_get_vector(input, 0);
  const auto* entries = static_cast<const duckdb_list_entry*>(api.vector_get_data(lists));
  const uint64_t* validity = api.vector_get_validity(lists);
  const idx_t n = api.data_chunk_get_size(input);
  if (n == 0) return Status::Ok();
  const DuckDbType type(api.destroy_logical_type, api.vector_get_column_type(lists));
  if (api.get_type_id(type.get()) != DUCKDB_TYPE_LIST) {  // NULL, or a text that becomes one
    std::fill_n(static_cast<bool*>(api.vector_get_data(output)), n, true);
    return Status::Ok();
  }
  // The same for all rows.
  const auto weight = static_cast<uint64_t>(
      *static_cast<const int32_t*>(api.vector_get_data(api.data_chunk_get_vector(input, 1))));
  uint64_t elements = 0;
  for (idx_t i = 0; i < n; ++i) {
    if (!IsNullRow(validity, i)) elements += entries[i].length;
  }
  if (elements * Repetitions(n) > kMaxVectorElements / weight) {
    return LimitExceeded(fmt::format(
        "this function takes at most {} elements of arrays in one step of rows: filter the rows "
        "first, or UNNEST the arrays",
        kMaxVectorElements / weight));
  }
  std::fill_n(static_cast<bool*>(api.vector_get_data(output)), n, true);
  return Status::Ok();
}

template <auto kCheck>
void BoundCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun&) { return kCheck(input, output); });
}

}  // namespace

Status RegisterBounds(DuckDbDatabase* database, duckdb_connection connection) {
  const DuckDbApi& api = database->api();
  Registration bounded(api, kBoundedFunction.data(), DUCKDB_TYPE_VARCHAR, BoundCallback<Bounded>);
  KDB_RETURN_IF_ERROR(bounded.Parameter(DUCKDB_TYPE_VARCHAR).OfRun(database).Register(connection));
  Registration late(api, kLateFunction.data(), DUCKDB_TYPE_VARCHAR, BoundCallback<Bounded>);
  late.Parameter(DUCKDB_TYPE_VARCHAR).OfRun(database);
  api.scalar_function_set_volatile(late.get());
  KDB_RETURN_IF_ERROR(late.Register(connection));
  Registration bytes(api, kBoundedBytesFunction.data(), DUCKDB_TYPE_BLOB, BoundCallback<Bounded>);
  KDB_RETURN_IF_ERROR(bytes.Parameter(DUCKDB_TYPE_BLOB).OfRun(database).Register(connection));
  Registration delimiter(api, kDelimiterFunction.data(), DUCKDB_TYPE_VARCHAR,
                         BoundCallback<Delimiter>);
  KDB_RETURN_IF_ERROR(
      delimiter.Parameter(DUCKDB_TYPE_VARCHAR).OfRun(database).Register(connection));
  Registration steps(api, kStepsFunction.data(), DUCKDB_TYPE_BOOLEAN, BoundCallback<Steps>);
  KDB_RETURN_IF_ERROR(steps.Parameter(DUCKDB_TYPE_DOUBLE).OfRun(database).Register(connection));
  Registration few(api, kFewFunction.data(), DUCKDB_TYPE_BOOLEAN, BoundCallback<Few>);
  return few.Anything().OfRun(database).Register(connection);
}

}  // namespace kalamdb::analytics

// Bounds of the texts and arrays that DuckDB's own functions get. It can be interrupted between
// vectors only, and one long value may stand in every row of a vector without taking more memory.
#include <algorithm>

#include "analytics/duckdb_functions.h"
#include "analytics/duckdb_registration.h"

namespace kalamdb::analytics {
namespace {

// Of one vector, for functions that read some hundred megabytes a second.
constexpr uint64_t kMaxVectorBytes = 128 << 20;
// Of one vector: a second for functions that look at an element for 4 nanoseconds, times `weight`.
constexpr uint64_t kMaxVectorElements = 256 << 20;

class TextLengths {
 public:
  TextLengths(const DuckDbApi& api, duckdb_vector vector)
      : api_(api),
        values_(static_cast<const duckdb_string_t*>(api.vector_get_data(vector))),
        validity_(api.vector_get_validity(vector)) {}
  uint64_t operator[](idx_t row) const {
    const bool null = validity_ != nullptr && ((validity_[row >> 6] >> (row & 63)) & 1) == 0;
    return null ? 0 : api_.string_t_length(values_[row]);
  }

 private:
  const DuckDbApi& api_;
  const duckdb_string_t* values_;
  const uint64_t* validity_;
};

Status Bounded(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  duckdb_vector texts = api.data_chunk_get_vector(input, 0);
  const TextLengths lengths(api, texts);
  const idx_t n = api.data_chunk_get_size(input);
  uint64_t bytes = 0;
  for (idx_t i = 0; i < n; ++i) bytes += lengths[i];
  if (bytes > kMaxVectorBytes) {
    return LimitExceeded(fmt::format(
        "this function reads at most {} MiB of text in one step of rows: filter the rows first, or "
        "give it shorter texts",
        kMaxVectorBytes >> 20));
  }
  api.vector_reference_vector(output, texts);
  return Status::Ok();
}

void BoundedCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun&) { return Bounded(input, output); });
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
    const bool null = validity != nullptr && ((validity[i >> 6] >> (i & 63)) & 1) == 0;
    if (!null) elements += entries[i].length;
  }
  if (elements > kMaxVectorElements / weight) {
    return LimitExceeded(fmt::format(
        "this function takes at most {} elements of arrays in one step of rows: filter the rows "
        "first, or UNNEST the arrays",
        kMaxVectorElements / weight));
  }
  std::fill_n(static_cast<bool*>(api.vector_get_data(output)), n, true);
  return Status::Ok();
}
void FewCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun&) { return Few(input, output); });
}

}  // namespace

Status RegisterBounds(DuckDbDatabase* database, duckdb_connection connection) {
  const DuckDbApi& api = database->api();
  Registration bounded(api, kBoundedFunction.data(), DUCKDB_TYPE_VARCHAR, BoundedCallback);
  KDB_RETURN_IF_ERROR(bounded.Parameter(DUCKDB_TYPE_VARCHAR).OfRun(database).Register(connection));
  Registration late(api, kLateFunction.data(), DUCKDB_TYPE_VARCHAR, BoundedCallback);
  late.Parameter(DUCKDB_TYPE_VARCHAR).OfRun(database);
  api.scalar_function_set_volatile(late.get());
  KDB_RETURN_IF_ERROR(late.Register(connection));
  Registration bytes(api, kBoundedBytesFunction.data(), DUCKDB_TYPE_BLOB, BoundedCallback);
  KDB_RETURN_IF_ERROR(bytes.Parameter(DUCKDB_TYPE_BLOB).OfRun(database).Register(connection));
  Registration few(api, kFewFunction.data(), DUCKDB_TYPE_BOOLEAN, FewCallback);
  return few.Anything().OfRun(database).Register(connection);
}

}  // namespace kalamdb::analytics

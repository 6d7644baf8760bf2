#include "analytics/listed_filter.h"

#include <algorithm>

#include "analytics/duckdb_registration.h"
#include "duckdb_sql/own_functions.h"

namespace kalamdb::analytics {
namespace {

void AreListed(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun& run) {
    const DuckDbApi& api = CallbackApi();
    const auto argument = [&](idx_t i) {
      return static_cast<const int64_t*>(api.vector_get_data(api.data_chunk_get_vector(input, i)));
    };
    const idx_t n = api.data_chunk_get_size(input);
    if (n == 0) return Status::Ok();
    const std::vector<int64_t>& marks = *run.inputs.lists[static_cast<size_t>(*argument(0))];
    const int64_t* const seqs = argument(1);
    auto* const out = static_cast<bool*>(api.vector_get_data(output));
    // The first mark that is not below the row's _seq. Neighbouring rows often have the same.
    auto next = marks.begin();
    for (idx_t i = 0; i < n; ++i) {
      const bool is_next = (next == marks.end() || *next >= seqs[i]) &&
                           (next == marks.begin() || *(next - 1) < seqs[i]);
      if (!is_next) next = std::ranges::lower_bound(marks, seqs[i]);
      out[i] = next != marks.end() && *next == seqs[i];
    }
    return Status::Ok();
  });
}

}  // namespace

Status RegisterListed(DuckDbDatabase* database, duckdb_connection connection) {
  Registration function(database->api(), kListedFunction.data(), DUCKDB_TYPE_BOOLEAN, AreListed);
  function.Parameter(DUCKDB_TYPE_BIGINT).Parameter(DUCKDB_TYPE_BIGINT).OfRun(database);
  // So that DuckDB calls it only for rows, and does not move it into the reader of the file.
  database->api().scalar_function_set_volatile(function.get());
  return function.Register(connection);
}

}  // namespace kalamdb::analytics

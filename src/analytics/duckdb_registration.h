// Making scalar functions of ours known to a DuckDB connection. Internal to the analytical engine.
#pragma once

#include "analytics/duckdb_database.h"
#include "libduckdb/duckdb_callback.h"
#include "libduckdb/function_stability.h"

namespace kalamdb::analytics {

// The body of a scalar function.
template <typename Body>
void AnswerFunction(duckdb_function_info info, const Body& body) noexcept {
  AnswerDuckDb(body,
               [&](const char* text) { CallbackApi().scalar_function_set_error(info, text); });
}

// The same for a function that was registered with OfRun: `body(AnalyticalRun&)`.
template <typename Body>
void AnswerForRun(duckdb_function_info info, const Body& body) noexcept {
  AnswerFunction(info, [&]() -> Status {
    auto* run = static_cast<AnalyticalRun*>(CallbackApi().scalar_function_get_bind_data(info));
    if (run == nullptr) return InternalError("no such run");
    Status status = body(*run);
    if (!status.ok()) run->Explain(status);
    return status;
  });
}
// duckdb_functions.cc: the run of the connection becomes the function's bind data. Its extra info
// is the DuckDbDatabase.
void BindRun(duckdb_bind_info info);

// One function under construction.
class Registration {
 public:
  Registration(const DuckDbApi& api, const char* name, duckdb_type result,
               duckdb_scalar_function_t function)
      : api_(api),
        name_(name),
        function_(api.destroy_scalar_function, api.create_scalar_function()) {
    MarkConsistentWithinQuery(api, function_.get());
    api.scalar_function_set_name(function_.get(), name);
    DuckDbType type(api.destroy_logical_type, api.create_logical_type(result));
    api.scalar_function_set_return_type(function_.get(), type.get());
    api.scalar_function_set_function(function_.get(), function);
  }
  Registration& Parameter(duckdb_type parameter) {
    DuckDbType type(api_.destroy_logical_type, api_.create_logical_type(parameter));
    api_.scalar_function_add_parameter(function_.get(), type.get());
    return *this;
  }
  // Any number of arguments of any type; the function handles NULL itself.
  Registration& Anything() {
    DuckDbType type(api_.destroy_logical_type, api_.create_logical_type(DUCKDB_TYPE_ANY));
    api_.scalar_function_set_varargs(function_.get(), type.get());
    api_.scalar_function_set_special_handling(function_.get());
    return *this;
  }
  // Its body answers with AnswerForRun.
  Registration& OfRun(DuckDbDatabase* database) {
    api_.scalar_function_set_bind(function_.get(), BindRun);
    api_.scalar_function_set_extra_info(function_.get(), database, nullptr);
    return *this;
  }
  [[nodiscard]] duckdb_scalar_function get() const { return function_.get(); }
  Status Register(duckdb_connection connection) {
    if (api_.register_scalar_function(connection, function_.get()) == DuckDBSuccess) {
      return Status::Ok();
    }
    return InternalError(fmt::format("DuckDB does not accept {}", name_));
  }

 private:
  const DuckDbApi& api_;
  const char* name_;
  DuckDbHandle<duckdb_scalar_function> function_;
};

// duckdb_bounds.cc: kdb_bounded and the other functions that guard DuckDB's own.
Status RegisterBounds(DuckDbDatabase* database, duckdb_connection connection);
// kdb_add and the other arithmetic functions, kdb_nonzero.
Status RegisterArithmetic(const DuckDbApi& api, duckdb_connection connection);

}  // namespace kalamdb::analytics

// Scalar functions over numbers and intervals, which DuckDB calls a chunk at a time: arithmetic
// with the errors that it does not have.
#include <cmath>
#include <utility>

#include "analytics/duckdb_database.h"
#include "analytics/duckdb_registration.h"
#include "analytics/duckdb_vector.h"
#include "analytics/interval_arithmetic.h"
#include "duckdb_sql/own_functions.h"
#include "types/interval_text.h"

namespace kalamdb::analytics {
namespace {

bool IsZero(int64_t v) { return v == 0; }
bool IsZero(double v) { return v == 0; }
bool IsZero(const duckdb_hugeint& v) { return v.lower == 0 && v.upper == 0; }

// The argument `i` of a function whose result is NULL where an argument is.
template <typename T>
struct Operand {
  Operand(const DuckDbApi& api, duckdb_data_chunk chunk, idx_t i)
      : Operand(api, api.data_chunk_get_vector(chunk, i)) {}
  Operand(const DuckDbApi& api, duckdb_vector vector)
      : values(static_cast<const T*>(api.vector_get_data(vector))),
        validity(api.vector_get_validity(vector)) {}
  [[nodiscard]] bool null(idx_t row) const { return IsNullRow(validity, row); }
  const T* values;
  const uint64_t* validity;
};

// Made writable when the first NULL comes.
class NullMask {
 public:
  NullMask(const DuckDbApi& api, duckdb_vector vector) : api_(api), vector_(vector) {}
  void Set(idx_t row) {
    if (validity_ == nullptr) {
      api_.vector_ensure_validity_writable(vector_);
      validity_ = api_.vector_get_validity(vector_);
    }
    validity_[row >> 6] &= ~(uint64_t{1} << (row & 63));
  }

 private:
  const DuckDbApi& api_;
  duckdb_vector vector_;
  uint64_t* validity_ = nullptr;
};

template <typename T>
Status NonZero(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  const Operand<T> in(api, input, 0);
  auto* out = static_cast<T*>(api.vector_get_data(output));
  NullMask nulls(api, output);
  for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
    if (in.null(i)) {
      nulls.Set(i);
    } else if (IsZero(in.values[i])) {
      return ExecutionError("division by zero");
    } else {
      out[i] = in.values[i];
    }
  }
  return Status::Ok();
}

template <typename T>
void NonZeroCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerFunction(info, [&] { return NonZero<T>(input, output); });
}

// One operation on two numbers; null: fine, else what is wrong.
template <typename T, char op>
const char* Compute(T a, T b, T* r) {
  if constexpr (op == '+') *r = a + b;
  if constexpr (op == '-') *r = a - b;
  if constexpr (op == '*') *r = a * b;
  if constexpr (op == '/') {
    if (b == 0 && !std::isnan(a)) return "division by zero";
    *r = a / b;
  }
  if (std::isinf(*r) && std::isfinite(a) && std::isfinite(b)) return "value out of range: overflow";
  if constexpr (op == '*' || op == '/') {
    if (*r == 0 && a != 0 && std::isfinite(b) && (op == '/' || b != 0)) {
      return "value out of range: underflow";
    }
  }
  return nullptr;
}

// A function of two values: each row is computed by `compute`, which returns what is wrong or null.
template <auto compute>
struct Binary;
template <typename A, typename B, typename R, const char* (*compute)(A, B, R*)>
struct Binary<compute> {
  static Status Run(duckdb_data_chunk input, duckdb_vector output) {
    const DuckDbApi& api = CallbackApi();
    const Operand<A> left(api, input, 0);
    const Operand<B> right(api, input, 1);
    auto* out = static_cast<R*>(api.vector_get_data(output));
    NullMask nulls(api, output);
    for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
      if (left.null(i) || right.null(i)) {
        nulls.Set(i);
      } else if (const char* wrong = compute(left.values[i], right.values[i], &out[i])) {
        return ExecutionError(wrong);
      }
    }
    return Status::Ok();
  }
  static void Callback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
    AnswerFunction(info, [&] { return Run(input, output); });
  }
};

template <char op>
Status RegisterOperation(const DuckDbApi& api, duckdb_connection connection,
                         std::string_view name) {
  DuckDbHandle<duckdb_scalar_function_set> set(api.destroy_scalar_function_set,
                                               api.create_scalar_function_set(name.data()));
  const std::pair<duckdb_type, duckdb_scalar_function_t> overloads[] = {
      {DUCKDB_TYPE_FLOAT, Binary<Compute<float, op>>::Callback},
      {DUCKDB_TYPE_DOUBLE, Binary<Compute<double, op>>::Callback}};
  for (const auto& [type, body] : overloads) {
    Registration function(api, name.data(), type, body);
    function.Parameter(type).Parameter(type);
    if (api.add_scalar_function_to_set(set.get(), function.get()) != DuckDBSuccess) {
      return InternalError(fmt::format("DuckDB does not accept an overload of {}", name));
    }
  }
  if (api.register_scalar_function_set(connection, set.get()) != DuckDBSuccess) {
    return InternalError(fmt::format("DuckDB does not accept {}", name));
  }
  return Status::Ok();
}

Status RegisterNonZero(const DuckDbApi& api, duckdb_connection connection) {
  DuckDbHandle<duckdb_scalar_function_set> set(
      api.destroy_scalar_function_set, api.create_scalar_function_set(kNonZeroFunction.data()));
  const std::pair<duckdb_type, duckdb_scalar_function_t> overloads[] = {
      {DUCKDB_TYPE_BIGINT, NonZeroCallback<int64_t>},
      {DUCKDB_TYPE_HUGEINT, NonZeroCallback<duckdb_hugeint>},
      {DUCKDB_TYPE_DOUBLE, NonZeroCallback<double>},
  };
  for (const auto& [type, body] : overloads) {
    Registration function(api, kNonZeroFunction.data(), type, body);
    function.Parameter(type);
    if (api.add_scalar_function_to_set(set.get(), function.get()) != DuckDBSuccess) {
      return InternalError("DuckDB does not accept an overload of kdb_nonzero");
    }
  }
  if (api.register_scalar_function_set(connection, set.get()) != DuckDBSuccess) {
    return InternalError("DuckDB does not accept kdb_nonzero");
  }
  return Status::Ok();
}

Status ReadIntervals(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbApi& api = CallbackApi();
  const Operand<duckdb_string_t> texts(api, input, 0);
  auto* out = static_cast<duckdb_interval*>(api.vector_get_data(output));
  NullMask nulls(api, output);
  for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
    if (texts.null(i)) {
      nulls.Set(i);
      continue;
    }
    duckdb_string_t text = texts.values[i];
    KDB_ASSIGN_OR_RETURN(const Interval read,
                         ParseInterval({api.string_t_data(&text), api.string_t_length(text)}));
    out[i] = {read.months, read.days, read.micros};
  }
  return Status::Ok();
}

void ReadIntervalsCallback(duckdb_function_info info, duckdb_data_chunk input,
                           duckdb_vector output) {
  AnswerFunction(info, [&] { return ReadIntervals(input, output); });
}

Status RegisterIntervals(const DuckDbApi& api, duckdb_connection connection) {
  Registration read(api, kIntervalFunction.data(), DUCKDB_TYPE_INTERVAL, ReadIntervalsCallback);
  KDB_RETURN_IF_ERROR(read.Parameter(DUCKDB_TYPE_VARCHAR).Register(connection));
  struct Function {
    std::string_view name;
    duckdb_type result, value, operand;
    duckdb_scalar_function_t body;
  };
  const Function functions[] = {
      {kMultiplyIntervalFunction, DUCKDB_TYPE_INTERVAL, DUCKDB_TYPE_INTERVAL, DUCKDB_TYPE_DOUBLE,
       Binary<MultiplyInterval>::Callback},
      {kDivideIntervalFunction, DUCKDB_TYPE_INTERVAL, DUCKDB_TYPE_INTERVAL, DUCKDB_TYPE_DOUBLE,
       Binary<DivideInterval>::Callback},
      {kLaterFunction, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_INTERVAL,
       Binary<MoveLater>::Callback},
      {kEarlierFunction, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_INTERVAL,
       Binary<MoveEarlier>::Callback},
      {kLaterThanDateFunction, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_DATE, DUCKDB_TYPE_INTERVAL,
       Binary<MoveDateLater>::Callback},
      {kEarlierThanDateFunction, DUCKDB_TYPE_TIMESTAMP, DUCKDB_TYPE_DATE, DUCKDB_TYPE_INTERVAL,
       Binary<MoveDateEarlier>::Callback}};
  for (const Function& f : functions) {
    Registration function(api, f.name.data(), f.result, f.body);
    function.Parameter(f.value).Parameter(f.operand);
    // The last one is a tag: see WriteIntervals.
    KDB_RETURN_IF_ERROR(function.Parameter(DUCKDB_TYPE_BIGINT).Register(connection));
  }
  return Status::Ok();
}

}  // namespace

Status RegisterArithmetic(const DuckDbApi& api, duckdb_connection connection) {
  KDB_RETURN_IF_ERROR(RegisterIntervals(api, connection));
  KDB_RETURN_IF_ERROR(RegisterNonZero(api, connection));
  KDB_RETURN_IF_ERROR(RegisterOperation<'+'>(api, connection, kAddFunction));
  KDB_RETURN_IF_ERROR(RegisterOperation<'-'>(api, connection, kSubtractFunction));
  KDB_RETURN_IF_ERROR(RegisterOperation<'*'>(api, connection, kMultiplyFunction));
  return RegisterOperation<'/'>(api, connection, kDivideFunction);
}

}  // namespace kalamdb::analytics

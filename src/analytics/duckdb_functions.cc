// The scalar functions of duckdb_sql/own_functions.h; those of plain numbers are in
// duckdb_arithmetic.cc.
#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <numeric>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "analytics/duckdb_registration.h"
#include "analytics/duckdb_vector.h"
#include "analytics/listed_filter.h"
#include "binder/binder.h"
#include "duckdb_sql/own_functions.h"
#include "expr/expr.h"
#include "libduckdb/duckdb_errors.h"
#include "types/convert.h"
#include "types/decimal.h"
#include "types/json_cell.h"
#include "types/type_marks.h"

namespace kalamdb::analytics {
namespace {

// --- expressions of the row engine over vectors

// What a call costs at least (base/work_meter.h).
constexpr uint64_t kUnitsPerCall = 50;

// What a function evaluates: a cast, or a call whose name is its first argument.
struct Evaluated {
  TypeKind result;
  const EvaluatedCast* cast;
  const DuckDbDatabase* database;
};

Result<expr::ExprPtr> BuildExpr(const Evaluated& evaluated, const std::string& name,
                                std::vector<expr::ExprPtr> args) {
  const DataType type = DataType::Of(evaluated.result);
  if (evaluated.cast != nullptr) {
    return expr::MakeCast(args.at(0), type, evaluated.cast->try_cast);
  }
  KDB_ASSIGN_OR_RETURN(expr::ExprPtr built, expr::MakeCall(name, std::move(args)));
  if (built->type().kind == type.kind) return built;
  return expr::MakeCast(std::move(built), type);
}

// The text or whole number of a constant argument; false when it is none. Only for arguments that
// SqlWriter calls constant: DuckDB cannot copy every other expression. A lack of memory is an error,
// because a literal can mean something else than a column with its value.
Result<bool> ReadConstant(const DuckDbApi& api, duckdb_bind_info info, idx_t position,
                          Value* constant) {
  DuckDbHandle<duckdb_expression> argument(api.destroy_expression,
                                           api.scalar_function_bind_get_argument(info, position));
  // Null: DuckDB could not copy it, and has set the error of the statement.
  if (argument.get() == nullptr || !api.expression_is_foldable(argument.get())) return false;
  DuckDbType type(api.destroy_logical_type, api.expression_return_type(argument.get()));
  const duckdb_type id = api.get_type_id(type.get());
  const bool whole = id == DUCKDB_TYPE_INTEGER || id == DUCKDB_TYPE_BIGINT;
  if (id != DUCKDB_TYPE_VARCHAR && !whole) return false;
  DuckDbHandle<duckdb_client_context> context(api.destroy_client_context);
  api.scalar_function_get_client_context(info, context.out());
  DuckDbHandle<duckdb_value> value(api.destroy_value);
  DuckDbHandle<duckdb_error_data> error(
      api.destroy_error_data, api.expression_fold(context.get(), argument.get(), value.out()));
  if (error.get() != nullptr && IsOutOfMemory(api.error_data_message(error.get())))
    return QueryMemoryExceeded();
  if (value.get() == nullptr || api.is_null_value(value.get())) return false;
  if (whole) {
    const TypeKind kind = id == DUCKDB_TYPE_INTEGER ? TypeKind::kInt : TypeKind::kBigInt;
    *constant = Value(Datum::Int(kind, api.get_int64(value.get())));
    return true;
  }
  // Through a vector, because the text of a value would end at its first NUL.
  const DuckDbHandle<duckdb_vector> vector(api.destroy_vector, api.create_vector(type.get(), 1));
  api.vector_reference_value(vector.get(), value.get());
  auto* const text = static_cast<duckdb_string_t*>(api.vector_get_data(vector.get()));
  *constant = Value::Text(std::string(api.string_t_data(text), api.string_t_length(*text)));
  return true;
}

// A parameter that has no value yet has no type; it is text until then.
Result<VectorType> ArgumentType(const DuckDbApi& api, duckdb_logical_type type) {
  VectorType text;
  text.id = DUCKDB_TYPE_VARCHAR;
  const duckdb_type id = api.get_type_id(type);
  if (id == DUCKDB_TYPE_INVALID || id == DUCKDB_TYPE_ANY || id == DUCKDB_TYPE_STRING_LITERAL) {
    return text;
  }
  return DescribeType(api, type);
}

// The row engine has neither arrays nor rows, and reads them as JSON.
bool IsNested(const VectorType& type) {
  return type.dimension == 0 && (type.id == DUCKDB_TYPE_STRUCT || type.id == DUCKDB_TYPE_MAP ||
                                 type.id == DUCKDB_TYPE_LIST);
}

// One call in a statement. What it computes is built when the first values come: they bring their
// types. Shared by the threads of the run.
class EvaluatedCalls {
 public:
  EvaluatedCalls(const Evaluated& evaluated, AnalyticalRun* run)
      : evaluated_(evaluated), run_(run) {}
  EvaluatedCalls(const EvaluatedCalls& other)
      : evaluated_(other.evaluated_),
        run_(other.run_),
        name_(other.name_),
        marks_(other.marks_),
        json_(other.json_),
        constants_(other.constants_) {}
  EvaluatedCalls& operator=(const EvaluatedCalls&) = delete;

  // The first argument of kdb_call_..., and the constants that it names.
  Status ReadName(const DuckDbApi& api, duckdb_bind_info info) {
    Value name;
    // The name is a literal: DuckDB fails to fold it only for lack of memory.
    if (const Result<bool> read = ReadConstant(api, info, 0, &name); !read.ok() || !*read)
      return QueryMemoryExceeded();
    name_ = name.datum().text();
    std::string_view rest = name_;
    const size_t end = std::min(rest.find(':'), rest.size());
    rest.remove_prefix(std::min(end + 1, rest.size()));
    json_ = Positions(rest.substr(0, rest.find(':')));
    rest.remove_prefix(std::min(rest.find(':'), rest.size()));
    // Constants of the SQL stay constants here: a pattern is then compiled once, and a requested
    // number of digits can decide the result type.
    for (idx_t i : Positions(rest.substr(rest.empty() ? 0 : 1))) {
      Value constant;
      KDB_ASSIGN_OR_RETURN(const bool read, ReadConstant(api, info, i, &constant));
      if (read) constants_.emplace(i, std::move(constant));
    }
    name_.resize(end);
    if (const size_t at = name_.find(kMarksFollow); at != std::string::npos) {
      marks_ = name_.substr(at + 1);
      name_.resize(at);
    }
    return Status::Ok();
  }

  // `types` are those of the whole chunk.
  Result<expr::ExprPtr> Build(const std::vector<VectorType>& types) const {
    std::vector<DataType> ours;
    for (size_t i = evaluated_.cast == nullptr ? 1 : 0; i < types.size(); ++i) {
      DataType type = ReadType(types[i]);
      if (IsNested(types[i]) || (type.kind == TypeKind::kText && is_json(i))) {
        type = DataType::Of(TypeKind::kJson);
      }
      if (ours.size() < marks_.size() && marks_[ours.size()] != '0') {
        const DataType marked = MarkedType(static_cast<TypeMark>(marks_[ours.size()] - '0'));
        if (marked.kind == type.kind) type = marked;
      }
      ours.push_back(type);
    }
    std::lock_guard lock(mutex_);
    if (built_ != nullptr && ours == types_) return built_;
    std::vector<expr::ExprPtr> args;
    for (size_t i = types.size() - ours.size(), k = 0; k < ours.size(); ++i, ++k) {
      const auto constant = constants_.find(i);
      if (constant != constants_.end() && IsTextual(ours[k].kind)) {
        const std::string_view text = constant->second.datum().text();
        args.push_back(expr::MakeConstant(Value(Datum::Bytes(ours[k].kind, text)), ours[k]));
      } else if (constant != constants_.end() && constant->second.datum().kind == ours[k].kind) {
        args.push_back(expr::MakeConstant(constant->second, ours[k]));
      } else {
        args.push_back(expr::MakeColumn(i, ours[k]));
      }
    }
    if (evaluated_.cast != nullptr && args.size() != 1) return InternalError("a cast of one value");
    if (evaluated_.cast != nullptr && ReadType(types[0]).kind == TypeKind::kList &&
        IsTextual(evaluated_.result)) {
      KDB_ASSIGN_OR_RETURN(args[0], expr::MakeCall("{}", {args[0]}));
    }
    KDB_ASSIGN_OR_RETURN(built_, BuildExpr(evaluated_, name_, std::move(args)));
    types_ = std::move(ours);
    return built_;
  }

  [[nodiscard]] AnalyticalRun* run() const { return run_; }
  [[nodiscard]] bool is_json(idx_t position) const { return json_.contains(position); }

 private:
  // "0,2", counted without the name, which is the first argument of DuckDB's.
  static std::set<idx_t> Positions(std::string_view text) {
    std::set<idx_t> positions;
    for (size_t i = 0; i < text.size();) {
      idx_t position = 0;
      for (; i < text.size() && text[i] != ','; ++i) {
        position = position * 10 + static_cast<idx_t>(text[i] - '0');
      }
      positions.insert(position + 1);
      ++i;
    }
    return positions;
  }

  const Evaluated& evaluated_;
  AnalyticalRun* const run_;
  std::string name_, marks_;
  std::set<idx_t> json_;  // arguments, counted as DuckDB does
  std::map<idx_t, Value> constants_;
  mutable std::mutex mutex_;
  mutable std::vector<DataType> types_;
  mutable expr::ExprPtr built_;
};

void* CopyCalls(void* p) {
  try {
    return new EvaluatedCalls(*static_cast<EvaluatedCalls*>(p));
  } catch (...) {
    return nullptr;  // EvaluateCallback refuses to work without it
  }
}

AnalyticalRun* RunOf(const DuckDbApi& api, duckdb_bind_info info, const DuckDbDatabase& database) {
  DuckDbHandle<duckdb_client_context> context(api.destroy_client_context);
  api.scalar_function_get_client_context(info, context.out());
  return database.FindRun(api.client_context_get_connection_id(context.get()));
}

// For a run as bind data: DuckDB does not own it.
void KeepNothing(void*) {}
void* SameRun(void* run) { return run; }

Status BindEvaluated(const DuckDbApi& api, duckdb_bind_info info) {
  const auto& evaluated =
      *static_cast<const Evaluated*>(api.scalar_function_bind_get_extra_info(info));
  AnalyticalRun* run = RunOf(api, info, *evaluated.database);
  if (run == nullptr) return InternalError("no such run");
  auto calls = std::make_unique<EvaluatedCalls>(evaluated, run);
  if (evaluated.cast == nullptr) KDB_RETURN_IF_ERROR(calls->ReadName(api, info));
  api.scalar_function_set_bind_data(info, calls.release(), DeleteOwned<EvaluatedCalls>);
  api.scalar_function_set_bind_data_copy(info, CopyCalls);
  return Status::Ok();
}

void BindCallback(duckdb_bind_info info) {
  const DuckDbApi& api = CallbackApi();
  AnswerDuckDb([&] { return BindEvaluated(api, info); },
               [&](const char* text) { api.scalar_function_bind_set_error(info, text); });
}

// The arguments of one row of a chunk.
class ArgumentRow final : public expr::ColumnSource {
 public:
  ArgumentRow(const DuckDbApi& api, duckdb_data_chunk chunk, Arena* arena,
              const EvaluatedCalls* calls = nullptr)
      : arena_(arena) {
    const idx_t n = api.data_chunk_get_column_count(chunk);
    types_.reserve(n);  // readers point at them
    for (idx_t i = 0; i < n; ++i) {
      duckdb_vector vector = api.data_chunk_get_vector(chunk, i);
      DuckDbType type(api.destroy_logical_type, api.vector_get_column_type(vector));
      Result<VectorType> described = ArgumentType(api, type.get());
      if (!described.ok()) {
        error_ = described.status();
        return;
      }
      types_.push_back(described.Take());
      const bool json = calls != nullptr && calls->is_json(i);
      readers_.emplace_back(api, types_.back(), vector,
                            json ? ElementForm::kOfJson : ElementForm::kJson);
      as_json_.push_back(IsNested(types_.back()) ||
                         (json && ReadType(types_.back()).kind == TypeKind::kText));
    }
  }
  void set_row(idx_t row) { row_ = row; }
  [[nodiscard]] const std::vector<VectorType>& types() const { return types_; }
  [[nodiscard]] const Status& error() const { return error_; }
  [[nodiscard]] Datum Column(size_t ordinal) const override {
    if (ordinal >= readers_.size()) return Datum::Null();
    Result<Datum> value = readers_[ordinal].Read(row_, arena_);
    if (!value.ok()) {
      if (error_.ok()) error_ = value.status();
      return Datum::Null();
    }
    if (as_json_[ordinal]) value->kind = TypeKind::kJson;
    return *value;
  }

 private:
  std::vector<VectorType> types_;
  std::vector<VectorReader> readers_;
  Arena* arena_;
  std::vector<bool> as_json_;
  idx_t row_ = 0;
  mutable Status error_;
};

Status Evaluate(const DuckDbApi& api, duckdb_function_info info, const EvaluatedCalls& calls,
                duckdb_data_chunk input, duckdb_vector output) {
  const auto& evaluated = *static_cast<const Evaluated*>(api.scalar_function_get_extra_info(info));
  AnalyticalRun& run = *calls.run();
  Arena arena(run.sources.memory);
  ArgumentRow row(api, input, &arena, &calls);
  KDB_RETURN_IF_ERROR(row.error());
  KDB_ASSIGN_OR_RETURN(const expr::ExprPtr built, calls.Build(row.types()));
  WorkMeter work(query::StopOf(run.sources, run.context));
  expr::EvalFrame frame = query::MakeFrame(run.sources, run.context, &arena);
  frame.row = &row;
  frame.work = &work;
  VectorWriter writer(api, DataType::Of(evaluated.result), output);
  const idx_t n = api.data_chunk_get_size(input);
  for (idx_t i = 0; i < n; ++i) {
    arena.Reset();
    row.set_row(i);
    const Datum value = frame.Spend(kUnitsPerCall) ? built->Eval(frame) : Datum::Null();
    KDB_RETURN_IF_ERROR(row.error());
    if (!frame.error.ok()) return frame.error;
    if (n == 1 && !value.null && IsTextual(value.kind) && !run.KeepText(value.text().size())) {
      return QueryMemoryExceeded();
    }
    writer.Write(i, value);
  }
  return Status::Ok();
}

void EvaluateCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerFunction(info, [&]() -> Status {
    const DuckDbApi& api = CallbackApi();
    const auto* calls = static_cast<const EvaluatedCalls*>(api.scalar_function_get_bind_data(info));
    if (calls == nullptr) return QueryMemoryExceeded();  // it could not be copied
    Status status = Evaluate(api, info, *calls, input, output);
    if (!status.ok()) calls->run()->Explain(status);
    return status;
  });
}

// --- values that aggregates keep

void Keep(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun& run) -> Status {
    const DuckDbApi& api = CallbackApi();
    const idx_t n = api.data_chunk_get_size(input);
    if (n == 0) return Status::Ok();
    // The same for all rows.
    const auto* weight =
        static_cast<const int64_t*>(api.vector_get_data(api.data_chunk_get_vector(input, 0)));
    if (!run.KeepValues(n * static_cast<uint64_t>(*weight))) return QueryMemoryExceeded();
    std::fill_n(static_cast<bool*>(api.vector_get_data(output)), n, true);
    return Status::Ok();
  });
}

void Positions(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerForRun(info, [&](AnalyticalRun& run) {
    const DuckDbApi& api = CallbackApi();
    const idx_t n = api.data_chunk_get_size(input);
    auto* out = static_cast<int64_t*>(api.vector_get_data(output));
    std::iota(out, out + n, run.TakePositions(static_cast<int64_t>(n)));
    return Status::Ok();
  });
}

// --- generated ids

IdSource* Ids(duckdb_function_info info) {
  return static_cast<DuckDbDatabase*>(CallbackApi().scalar_function_get_extra_info(info))->ids();
}

void SnowflakeIds(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerFunction(info, [&] {
    IdSource* ids = Ids(info);
    const DuckDbApi& api = CallbackApi();
    auto* out = static_cast<int64_t*>(api.vector_get_data(output));
    for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) out[i] = ids->Snowflake();
    return Status::Ok();
  });
}

template <typename Next>
void WriteTexts(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output,
                const Next& next) {
  AnswerFunction(info, [&] {
    IdSource* ids = Ids(info);
    const DuckDbApi& api = CallbackApi();
    for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
      const std::string text = next(ids);
      api.unsafe_vector_assign_string_element_len(output, i, text.data(), text.size());
    }
    return Status::Ok();
  });
}

void Uuids(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  WriteTexts(info, input, output, [](IdSource* ids) { return FormatUuid(ids->UuidV7().data()); });
}

void Ulids(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  WriteTexts(info, input, output, [](IdSource* ids) { return ids->Ulid(); });
}

// --- averages

Status Average(const DuckDbApi& api, duckdb_data_chunk input, duckdb_vector output) {
  Arena arena;
  ArgumentRow row(api, input, &arena);
  KDB_RETURN_IF_ERROR(row.error());
  VectorWriter writer(api, DataType::Of(TypeKind::kText), output);
  for (idx_t i = 0, n = api.data_chunk_get_size(input); i < n; ++i) {
    row.set_row(i);
    const Datum sum = row.Column(0);
    const Datum count = row.Column(1);
    KDB_RETURN_IF_ERROR(row.error());
    if (sum.null || count.null || count.i == 0 || sum.kind != TypeKind::kDecimal) {
      writer.Write(i, Datum::Null(TypeKind::kText));
      continue;
    }
    Int128 average = 0;
    if (!AverageOfDecimals(sum.decimal(), sum.scale, count.i, &average))
      return ExecutionError("numeric field overflow", Reason::kNumericOverflow);
    std::string text;
    AppendDecimalText(&text, average, AverageScale(sum.scale));
    writer.Write(i, Datum::Text(text));
  }
  return Status::Ok();
}

void AverageCallback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  AnswerFunction(info, [&] { return Average(CallbackApi(), input, output); });
}

// --- registration

Status RegisterEvaluated(const DuckDbApi& api, duckdb_connection connection, const char* name,
                         const Evaluated& evaluated) {
  Registration function(api, name, PlainDuckDbType(evaluated.result), EvaluateCallback);
  function.Anything();
  api.scalar_function_set_bind(function.get(), BindCallback);
  api.scalar_function_set_extra_info(function.get(), new Evaluated(evaluated),
                                     DeleteOwned<Evaluated>);
  return function.Register(connection);
}

Status RegisterIds(DuckDbDatabase* database, duckdb_connection connection, std::string_view name,
                   duckdb_type result, duckdb_scalar_function_t body) {
  Registration function(database->api(), name.data(), result, body);
  database->api().scalar_function_set_volatile(function.get());
  database->api().scalar_function_set_extra_info(function.get(), database, nullptr);
  return function.Register(connection);
}

}  // namespace

void BindRun(duckdb_bind_info info) {
  const DuckDbApi& api = CallbackApi();
  AnswerDuckDb(
      [&] {
        AnalyticalRun* run = RunOf(
            api, info,
            *static_cast<const DuckDbDatabase*>(api.scalar_function_bind_get_extra_info(info)));
        if (run == nullptr) return InternalError("no such run");
        api.scalar_function_set_bind_data(info, run, KeepNothing);
        api.scalar_function_set_bind_data_copy(info, SameRun);
        return Status::Ok();
      },
      [&](const char* text) { api.scalar_function_bind_set_error(info, text); });
}

Status RegisterFunctions(DuckDbDatabase* database, duckdb_connection connection) {
  const DuckDbApi& api = database->api();
  for (const CallFunction& call : CallFunctions()) {
    KDB_RETURN_IF_ERROR(
        RegisterEvaluated(api, connection, call.function, {call.result, nullptr, database}));
  }
  for (const EvaluatedCast& cast : EvaluatedCasts()) {
    KDB_RETURN_IF_ERROR(
        RegisterEvaluated(api, connection, cast.function, {cast.to, &cast, database}));
  }
  KDB_RETURN_IF_ERROR(RegisterArithmetic(api, connection));
  KDB_RETURN_IF_ERROR(RegisterBounds(database, connection));
  KDB_RETURN_IF_ERROR(RegisterListed(database, connection));
  Registration keep(api, kKeepFunction.data(), DUCKDB_TYPE_BOOLEAN, Keep);
  keep.Parameter(DUCKDB_TYPE_BIGINT).OfRun(database);
  api.scalar_function_set_volatile(keep.get());
  KDB_RETURN_IF_ERROR(keep.Register(connection));
  Registration position(api, kPositionFunction.data(), DUCKDB_TYPE_BIGINT, Positions);
  api.scalar_function_set_volatile(position.OfRun(database).get());
  KDB_RETURN_IF_ERROR(position.Register(connection));
  Registration average(api, kAverageFunction.data(), DUCKDB_TYPE_VARCHAR, AverageCallback);
  KDB_RETURN_IF_ERROR(average.Anything().Register(connection));
  if (database->ids() == nullptr) return Status::Ok();
  KDB_RETURN_IF_ERROR(
      RegisterIds(database, connection, kSnowflakeIdFunction, DUCKDB_TYPE_BIGINT, SnowflakeIds));
  KDB_RETURN_IF_ERROR(
      RegisterIds(database, connection, kUuidV7Function, DUCKDB_TYPE_VARCHAR, Uuids));
  return RegisterIds(database, connection, kUlidFunction, DUCKDB_TYPE_VARCHAR, Ulids);
}

}  // namespace kalamdb::analytics

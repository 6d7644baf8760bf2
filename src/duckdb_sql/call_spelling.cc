#include "duckdb_sql/call_spelling.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "duckdb_sql/arithmetic_spelling.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "types/type_marks.h"

namespace kalamdb::analytics {
namespace {

Status WrongArguments(const sql::Expr& e) {
  return InvalidSql(fmt::format("wrong number of arguments for '{}': {}", e.name, e.args.size()));
}

// Whether the spelling of a function has this argument (from 0) more than once.
bool RepeatsArgument(std::string_view spelling, size_t argument) {
  const std::string placeholder = fmt::format("${}", argument + 1);
  return spelling.find(placeholder) != spelling.rfind(placeholder);
}

bool IsTimeOrInterval(const Fragment& arg) {
  return arg.interval || (arg.type && IsInstant(arg.type->kind));
}

// Whether a function that cuts a text may have to count all its characters.
bool MayReadWholeText(std::string_view name, const std::vector<const sql::Expr*>& args) {
  if (name != "left" && !name.starts_with("substr")) return name == "right";
  constexpr int64_t kFewCharacters = 32 << 10;
  return std::any_of(args.begin() + 1, args.end(), [](const sql::Expr* position) {
    const int64_t number = position->whole_number().value_or(-1);
    return number < 0 || number > kFewCharacters;
  });
}

// DuckDB's GREATEST compares months, days and time of an interval one after the other; its
// operators do as PostgreSQL does, unless the parts of an interval have different signs.
Result<Fragment> WriteExtremeInterval(const sql::Expr& call, const Args& args) {
  const bool greatest = call.name == "greatest";
  std::string best = args[0].sql;
  for (size_t i = 1; i < args.size(); ++i) {
    if (!MayRepeat(best, *call.args[0]) || !MayRepeat(args[i].sql, *call.args[i])) {
      // This names each argument once, but may choose another of two equal intervals.
      std::string list;
      for (const Fragment& arg : args) {
        list += fmt::format("{}CAST({} AS INTERVAL)", list.empty() ? "" : ", ", arg.sql);
      }
      return Fragment::Interval(fmt::format("list_{}([{}])", greatest ? "max" : "min", list));
    }
    best = fmt::format("(CASE WHEN {0} {2} {1} OR {1} IS NULL THEN {0} ELSE {1} END)", best,
                       args[i].sql, greatest ? ">" : "<");
  }
  return Fragment::Interval(std::move(best));
}

// The result has the type of the first operand, which DuckDB computes twice.
Result<Fragment> WriteNullIf(const sql::Expr& e, Args args, const Scope& scope) {
  const std::vector<const sql::Expr*> asts{e.args[0].get(), e.args[1].get()};
  Unify(asts, &args);
  const std::optional<Result<DataType>> known = RowEngineType(e.name, asts, args);
  if (known && !known->ok()) return known->status();
  // DuckDB would bring a number beside a FLOAT to that.
  if (args[0].Is(TypeKind::kFloat) != args[1].Is(TypeKind::kFloat) && args[0].type &&
      args[1].type && IsNumeric(args[0].type->kind) && IsNumeric(args[1].type->kind)) {
    args[1] = Cast(args[1], DataType::Of(TypeKind::kDouble), false);
  }
  RepeatedOperands operands(e, scope);
  for (size_t i = 0; i < 2; ++i) operands.Lift(&args[i].sql, *asts[i]);
  if (MustNotBeCopied(*asts[0])) args[0].sql = operands.Add(args[0].sql, *asts[0]);
  const Fragment& value = args[0];
  std::string sql = operands.Wrap(fmt::format("nullif({}, {})", value.sql, args[1].sql));
  if (value.interval) return Fragment::Interval(std::move(sql));
  if (known && !value.Is(TypeKind::kList)) return WithType(std::move(sql), **known);
  return Fragment::Of(std::move(sql), value.type);
}

}  // namespace

Status CheckArguments(const sql::Expr& call, const expr::FunctionInfo& function) {
  const bool star = call.star && call.name == "count";
  return star || function.TakesCount(call.args.size()) ? Status::Ok() : WrongArguments(call);
}

Result<Fragment> WriteScalarCall(const sql::Expr& e, const expr::FunctionInfo& function, Args args,
                                 const Scope& scope) {
  std::vector<const sql::Expr*> asts;
  for (const sql::ExprPtr& arg : e.args) asts.push_back(arg.get());
  if (e.name == "nullif") return WriteNullIf(e, std::move(args), scope);
  if (function.result.unifies()) {
    Unify(asts, &args);
    KDB_RETURN_IF_ERROR(CastToCommonType(asts, &args).status());
  }
  std::optional<DataType> type;
  if (function.result.of_argument() && !args.empty()) {
    type = args[0].type;
    for (const Fragment& arg : args) {
      if (arg.type != type && !arg.text_value) type.reset();
    }
  }
  if (e.name == "date_trunc" && !args[1].type) {
    std::string sql = fmt::format("date_trunc({}, {})", args[0].sql, args[1].sql);
    if (args[1].interval) return Fragment::Interval(std::move(sql));
    return Fragment::Of("CAST(" + sql + " AS TIMESTAMP)", DataType::Of(TypeKind::kTimestamp));
  }
  if (e.name == "generate_series") {
    const DataType element = TypeSeries(&args);
    return Fragment::Of("unnest(" + WriteSeriesArray(args) + ")", element);
  }
  TypeTextBesideArray(function, asts, &args);
  if (e.name == "array_to_string") args[0] = ElementsAsTexts(*asts[0], std::move(args[0]));
  if (IsOneOf(e.name, {"to_json", "to_jsonb", "json_build_array", "jsonb_build_array",
                       "json_build_object", "jsonb_build_object"})) {
    for (Fragment& arg : args) arg = ForJson(std::move(arg));
  }
  // DuckDB spells whole arrays in its own way.
  if (IsOneOf(e.name, {"concat", "concat_ws", "format", "quote_literal", "quote_nullable"})) {
    for (Fragment& arg : args) {
      if (arg.Is(TypeKind::kList)) arg = Cast(arg, DataType::Of(TypeKind::kText), false);
    }
  }
  if (e.name == "date_bin") args[0] = AsInterval(std::move(args[0]));
  if (e.name == "div") SpellDecimals(asts, &args);
  if (e.name == "mod" && args.size() == 2) return WriteArithmetic("%", e, std::move(args));
  if (const std::string rounded = query::RoundedSpelling(e); !rounded.empty()) {
    args[0] = SpelledFragment(rounded);
    KDB_ASSIGN_OR_RETURN(const Fragment value, WriteEvaluated(e.name, asts, args));
    return Cast(value, DataType::Of(TypeKind::kDouble), false);
  }
  if (const std::string number = e.name == "to_char" ? query::FractionSpelling(*asts[0]) : "";
      !number.empty()) {
    args[0] = SpelledFragment(number);
  }
  if (e.name == "timezone" && !args[1].type) {
    return InvalidSql("AT TIME ZONE needs a known type: cast the time to TIMESTAMP or TIMESTAMPTZ");
  }
  const bool by_pattern =
      e.name == "substring" && args.size() == 2 && args[1].type && IsTextual(args[1].type->kind);
  const bool of_bytes = e.name.starts_with("substr") && args[0].Is(TypeKind::kBytes);
  const bool reads_date = e.name == "date" && args[0].type && IsTextual(args[0].type->kind);
  if (by_pattern || of_bytes || reads_date) return WriteEvaluated(e.name, asts, args);
  if ((e.name == "md5" || e.name == "sha256") && args[0].Is(TypeKind::kBytes)) {
    const std::string hash = fmt::format("{}({}({}))", e.name, kBoundedBytesFunction, args[0].sql);
    return Fragment::Of(e.name == "md5" ? hash : "unhex(" + hash + ")", function.result.type());
  }
  KDB_ASSIGN_OR_RETURN(std::vector<std::string> texts, WriteTexts(function, asts, args));
  if (e.name == "date_part" || e.name == "extract") return WriteDatePart(asts, args);
  if (e.name == "pg_typeof" && args[0].type && args[0].type->kind == TypeKind::kDateTime) {
    return Fragment::Of("CAST('timestamp with time zone' AS VARCHAR)",
                        DataType::Of(TypeKind::kText));
  }
  // Beside an interval, a value of an unknown type is one too.
  if ((e.name == "greatest" || e.name == "least") &&
      std::ranges::any_of(args, &Fragment::interval)) {
    return WriteExtremeInterval(e, args);
  }
  const std::string_view spelling = expr::DuckdbSpelling(function, static_cast<int>(args.size()));
  if (spelling.empty()) {
    if (function.row_engine) return WriteEvaluated(e.name, asts, args);
    return NotImplemented(fmt::format("Function '{}' is not available", e.name));
  }
  RepeatedOperands operands(e, scope);
  // The spellings that repeat an argument compute all arguments anyway.
  bool repeats = false;
  for (size_t i = 0; i < texts.size(); ++i) repeats = repeats || RepeatsArgument(spelling, i);
  for (size_t i = 0; repeats && !function.row_engine && i < texts.size(); ++i) {
    operands.Lift(&texts[i], *asts[i]);
  }
  for (size_t i = 0; i < texts.size(); ++i) {
    if (!RepeatsArgument(spelling, i) || MayRepeat(args[i].sql, *asts[i])) continue;
    if (function.row_engine) return WriteEvaluated(e.name, asts, args);
    // Beside an array a text must stay a literal, which takes the type of what it meets.
    if (args[i].text_value && function.array != expr::ArrayArgument::kNone) continue;
    texts[i] = operands.Add(texts[i], *asts[i]);
  }
  // A function that gives rows must stay the outermost call.
  const bool unnests = spelling.starts_with("unnest(");
  KDB_ASSIGN_OR_RETURN(
      std::string sql,
      ExpandTemplate(e.name, unnests ? spelling.substr(sizeof "unnest" - 1) : spelling, texts));
  sql = operands.Wrap(std::move(sql));
  if (unnests) sql = "unnest(" + sql + ")";
  if (function.row_engine) {
    std::optional<Result<DataType>> known = RowEngineType(e.name, asts, args);
    if (known && known->ok()) return WithType(std::move(sql), **known);
  }
  if (e.name == "age" || (function.result.of_argument() && AllIntervals(args))) {
    return Fragment::Interval(std::move(sql));
  }
  if (!type) type = function.result.type();
  if (e.name == "date_bin" && std::ranges::any_of(args, IsZoned))
    type = MarkedType(TypeMark::kZoned);
  if (type && type->kind == TypeKind::kList) {
    const bool of_texts = e.name.starts_with("regexp_") || e.name == "string_to_array";
    type = of_texts ? DataType::ListOf(DataType::Of(TypeKind::kText)) : ListType(args);
  }
  // The other functions of an array give one of its elements.
  if (!type && function.array != expr::ArrayArgument::kNone) type = ElementType(args[0]);
  return Fragment::Of(std::move(sql), type);
}

Result<Fragment> WriteDatePart(const std::vector<const sql::Expr*>& asts, const Args& args) {
  if (args[1].type) return WriteEvaluated("date_part", asts, args);
  KDB_ASSIGN_OR_RETURN(std::string sql,
                       ExpandTemplate("date_part", expr::FindFunction("date_part")->duckdb,
                                      {ForAnything(args[0].sql), args[1].sql}));
  return Fragment::Of(std::move(sql), DataType::Of(TypeKind::kDouble));
}

Result<std::vector<std::string>> WriteTexts(const expr::FunctionInfo& function,
                                            const std::vector<const sql::Expr*>& asts,
                                            const Args& args) {
  if (function.array != expr::ArrayArgument::kNone) {
    const Fragment& array = args[function.array == expr::ArrayArgument::kSecond ? 1 : 0];
    if (function.array == expr::ArrayArgument::kCounted || !array.text_value) {
      KDB_RETURN_IF_ERROR(CheckIsNoText(array));
    }
  }
  const std::string_view name = function.name;
  std::vector<std::string> texts;
  const bool each = name == "regexp_matches", splits = name.starts_with("regexp_split_to_");
  if (each || splits || name == "regexp_match") {
    const std::string_view call = splits ? "regexp split"
                                  : each ? "regexp matches"
                                         : "regexp match";
    KDB_ASSIGN_OR_RETURN(const Fragment parts, WriteEvaluated(call, asts, args));
    texts.push_back(fmt::format("CAST(CAST({}({}) AS JSON) AS VARCHAR[]{})", kLateFunction,
                                parts.sql, each ? "[]" : ""));
    return texts;
  }
  for (const Fragment& arg : args) texts.push_back(arg.sql);
  if (MayReadWholeText(name, asts) && (!args[0].type || IsTextual(args[0].type->kind))) {
    // DuckDB would measure a constant text once, though it cuts it for each row. So the text is
    // made to depend on the positions.
    std::string_view guard = kBoundedFunction;
    for (size_t i = 1; i < args.size(); ++i) {
      if (IsConstant(*asts[i])) continue;
      if (!MayRepeat(args[i].sql, *asts[i])) {
        guard = kLateFunction;
      } else {
        texts[0] = fmt::format("(CASE WHEN {} IS NOT NULL THEN {} END)", args[i].sql, texts[0]);
      }
    }
    texts[0] = fmt::format("{}({})", guard, texts[0]);
  }
  return texts;
}

Result<std::string> ExpandTemplate(std::string_view function, std::string_view spelling,
                                   const std::vector<std::string>& args) {
  std::string sql;
  if (!spelling.contains('$') && !spelling.contains('(')) {
    sql = std::string(spelling) + "(";
    for (size_t i = 0; i < args.size(); ++i) sql += (i > 0 ? ", " : "") + args[i];
    return sql + ")";
  }
  for (size_t i = 0; i < spelling.size(); ++i) {
    if (spelling[i] != '$' || i + 1 == spelling.size()) {
      sql.push_back(spelling[i]);
      continue;
    }
    const char which = spelling[++i];
    if (which == '*') {
      for (size_t k = 0; k < args.size(); ++k) sql += (k > 0 ? ", " : "") + args[k];
    } else if (which >= '1' && which <= '9') {
      const auto k = static_cast<size_t>(which - '1');
      if (k >= args.size()) {
        return InvalidSql(
            fmt::format("wrong number of arguments for '{}': {}", function, args.size()));
      }
      const bool is_counted = sql.ends_with('(') &&
                              std::string_view(sql.data(), sql.size() - 1).ends_with(kFewFunction);
      sql += is_counted ? ForAnything(args[k]) : args[k];
    } else {
      sql.push_back('$');
      sql.push_back(which);
    }
  }
  return sql;
}

DataType TypeSeries(Args* all) {
  Args& args = *all;
  const DataType number = DataType::Of(TypeKind::kBigInt),
                 instant = DataType::Of(TypeKind::kTimestamp);
  const bool has_instants = std::ranges::any_of(args, IsTimeOrInterval);
  const bool has_numbers = std::ranges::any_of(
      args, [](const Fragment& arg) { return arg.type && IsNumeric(arg.type->kind); });
  const bool of_instants =
      args.size() == 3 && (has_instants || (!has_numbers && args[2].text_value));
  // As in PostgreSQL, dates and texts count as instants with a zone, unless a plain timestamp stands beside them.
  const auto is_date = [](const Fragment& arg) { return arg.Is(TypeKind::kDate); };
  const bool of_dates =
      of_instants && std::all_of(args.begin(), args.begin() + 2, [&](const Fragment& arg) {
        return is_date(arg) || arg.text_value;
      });
  if (of_instants && args[2].text_value) args[2] = AsInterval(std::move(args[2]));
  for (Fragment& arg : args) {
    // The end of a series of dates may have a time of day.
    if (arg.text_value) arg = Cast(arg, of_instants ? instant : number, false);
  }
  if (!of_instants) return number;
  return of_dates || std::ranges::any_of(args, IsZoned) ? MarkedType(TypeMark::kZoned) : instant;
}

// The arguments are evaluated once, so the check sees the values that the series gets.
std::string WriteSeriesArray(const Args& args) {
  // Not a constant of the plan, where an array takes ten times its memory.
  const auto late = [](const std::string& sql) {
    return fmt::format("(CASE WHEN {}(0) THEN {} END)", kKeepFunction, sql);
  };
  if (args.size() == 2)
    return fmt::format("generate_series({}, {})", late(args[0].sql), args[1].sql);
  if (std::ranges::none_of(args, IsTimeOrInterval)) {
    // Only an integer step excludes DuckDB's series of instants.
    const bool is_number = args[2].type && IsNumeric(args[2].type->kind);
    return fmt::format("generate_series({}, {}, {})", late(args[0].sql), args[1].sql,
                       is_number ? args[2].sql : "CAST(" + args[2].sql + " AS BIGINT)");
  }
  // A step of months costs more, and the more the further its year is from 1970.
  constexpr std::string_view kSteps =
      "(epoch(kdb_x['b']) - epoch(kdb_x['a'])) / nullif(epoch(kdb_x['s']), 0) * "
      "CASE WHEN abs(epoch(kdb_x['s'])) < 28 * 86400 THEN 1 ELSE "
      "8 + greatest(abs(epoch(kdb_x['a'])), abs(epoch(kdb_x['b']))) / 1e10 END";
  return fmt::format(
      "list_transform([struct_pack(a := {}, b := CAST({} AS TIMESTAMP), "
      "s := CAST({} AS INTERVAL))], lambda kdb_x: CASE WHEN {}({}) IS NOT FALSE "
      "THEN generate_series(kdb_x['a'], kdb_x['b'], kdb_x['s']) END)[1]",
      late("CAST(" + args[0].sql + " AS TIMESTAMP)"), args[1].sql, args[2].sql, kStepsFunction,
      kSteps);
}

}  // namespace kalamdb::analytics

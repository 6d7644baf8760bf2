#include "duckdb_sql/arithmetic_spelling.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "expr/node.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

bool KnownNumber(const Fragment& f) { return f.type && IsNumeric(f.type->kind); }

bool IsKnownInstant(const Fragment& f) { return f.type && IsInstant(f.type->kind); }

bool IsNumberLiteral(const sql::Expr& e) {
  return e.kind == sql::ExprKind::kLiteral && !e.value.null() && IsNumeric(e.value.datum().kind);
}

bool IsMinusOne(const sql::Expr& e) {
  return IsNumberLiteral(e) && ToDouble(e.value.datum()) == -1;
}

int Digits(const DataType& type) {
  if (type.kind == TypeKind::kDecimal) return type.precision > 0 ? type.precision : 38;
  return IntegerDigits(type.kind);
}

// DuckDB knows no difference of times.
std::string OnSomeDay(const Fragment& time) {
  return fmt::format("(DATE '1970-01-01' + {})", time.sql);
}

// If no operand has more than 18 digits, DuckDB computes within 18 digits, whatever the result
// needs. So one operand is cast to a wider type.
void WidenDecimals(std::string_view op, Args* args) {
  constexpr int kNarrow = 18;
  const DataType &a = *(*args)[0].type, &b = *(*args)[1].type;
  if (std::max(Digits(a), Digits(b)) > kNarrow) return;
  const int fraction = std::max(a.scale, b.scale);
  const int whole = std::max(Digits(a) - a.scale, Digits(b) - b.scale);
  if ((op == "*" ? Digits(a) + Digits(b) : whole + fraction + 1) <= kNarrow) return;
  Fragment& decimal = (*args)[a.kind == TypeKind::kDecimal ? 0 : 1];
  decimal = Cast(decimal, DataType::Decimal(kNarrow + 1, decimal.type->scale), false);
}

// If one is a bare text and the other a date or timestamp, casts the text to that type.
void TypeTextBesideInstant(Fragment* a, Fragment* b) {
  if (b->text_value) std::swap(a, b);
  if (a->text_value && (IsKnownInstant(*b) || b->Is(TypeKind::kTime)))
    *a = Cast(*a, *b->type, false);
}

Result<Fragment> WriteIntervals(std::string_view op, const Args& args) {
  const Fragment &interval = args[args[0].interval ? 0 : 1],
                 &other = args[args[0].interval ? 1 : 0];
  // To DuckDB a month equals 30 days, so it would compute two calls that differ only in this once.
  // A further argument, which the functions ignore, tells them apart.
  const auto call = [tag = Fnv1a64(interval.sql) >> 1](std::string_view function,
                                                       std::string_view first,
                                                       std::string_view second) {
    return fmt::format("{}({}, {}, {})", function, first, second, tag);
  };
  if (op == "*" || (op == "/" && args[0].interval)) {
    return Fragment::Interval(call(op == "*" ? kMultiplyIntervalFunction : kDivideIntervalFunction,
                                   interval.sql, fmt::format("CAST({} AS DOUBLE)", other.sql)));
  }
  if (IsKnownInstant(other) && (op == "+" || (op == "-" && args[1].interval))) {
    // A shifted timestamp keeps its type; a date becomes a timestamp.
    if (other.Is(TypeKind::kDate)) {
      return Fragment::Of(call(op == "+" ? kLaterThanDateFunction : kEarlierThanDateFunction,
                               other.sql, interval.sql),
                          DataType::Of(TypeKind::kTimestamp));
    }
    return Fragment::Of(call(op == "+" ? kLaterFunction : kEarlierFunction,
                             fmt::format("CAST({} AS TIMESTAMP)", other.sql), interval.sql),
                        other.type);
  }
  std::string sql = fmt::format("({} {} {})", args[0].sql, op, args[1].sql);
  if (other.interval || other.Is(TypeKind::kNull)) return Fragment::Interval(std::move(sql));
  return Fragment::Of(std::move(sql), other.type);
}

// + - * / of floating point numbers: a result out of range is an error.
Fragment WriteFloating(std::string_view op, const Args& args, const DataType& type) {
  const std::string_view function = op == "+"   ? kAddFunction
                                    : op == "-" ? kSubtractFunction
                                    : op == "*" ? kMultiplyFunction
                                                : kDivideFunction;
  const auto operand = [&](const Fragment& arg) {
    if (arg.type && arg.type->kind == type.kind) return arg.sql;
    return fmt::format("CAST({} AS {})", arg.sql, DuckDbTypeName(type));
  };
  return Fragment::Of(fmt::format("{}({}, {})", function, operand(args[0]), operand(args[1])),
                      type);
}

}  // namespace

Result<Fragment> WriteArithmetic(std::string_view op, const sql::Expr& e, Args args) {
  std::vector<const sql::Expr*> asts{e.args[0].get(), e.args[1].get()};
  const bool additive = op == "+" || op == "-";
  if (!additive && op != "*" && op != "/" && op != "%" && op != "^" && op != "&" && op != "|" &&
      op != "#" && op != "<<" && op != ">>") {
    return InvalidSql(fmt::format("Invalid operator '{}'", op));
  }
  for (size_t i = 0; op == "*" && i < 2; ++i) {
    if (!args[i].text_value || !args[1 - i].Is(TypeKind::kDecimal)) continue;
    args[i] =
        Cast(args[i], expr::TypeOfFactor(*Probe(*asts[i], args[i], i), *args[1 - i].type), false);
  }
  for (size_t i = 0; op == "^" && i < 2; ++i) {
    if (args[i].text_value && args[1 - i].type && IsInteger(args[1 - i].type->kind))
      args[i] = Cast(args[i], DataType::Of(TypeKind::kDouble), false);
  }
  // Decimals and texts beside numbers; dates and times keep their own rules (date + 1, timestamp -
  // timestamp).
  if ((args[0].type && KnownNumber(args[0])) || (args[1].type && KnownNumber(args[1]))) {
    const bool instants = (args[0].type && !KnownNumber(args[0]) && !args[0].text_value) ||
                          (args[1].type && !KnownNumber(args[1]) && !args[1].text_value);
    if (!instants) Unify(asts, &args);
  }
  std::optional<DataType> type;
  if (KnownNumber(args[0]) && KnownNumber(args[1])) {
    std::optional<Result<DataType>> known = RowEngineType(op, asts, args);
    if (known && !known->ok()) return known->status();
    if (known) type = **known;
    // A whole number is INTEGER at least; DuckDB would let it shrink to the other side.
    for (size_t i = 0; i < 2; ++i) {
      if (IsNumberLiteral(*asts[i]) && args[1 - i].Is(TypeKind::kSmallInt)) {
        args[i].sql = fmt::format("CAST({} AS {})", args[i].sql, DuckDbTypeName(*args[i].type));
      }
    }
  }
  for (size_t i = 0; additive && i < 2; ++i) {
    const Fragment& other = args[1 - i];
    const bool shifted =
        op == "+" && other.type && (IsDateTimeKind(other.type->kind) || other.Is(TypeKind::kTime));
    if (args[i].text_value && (other.interval || shifted)) args[i] = AsInterval(args[i]);
  }
  if (args[0].interval || args[1].interval) return WriteIntervals(op, args);
  if (args[0].Is(TypeKind::kNull) || args[1].Is(TypeKind::kNull)) {
    const std::optional<Result<DataType>> known = RowEngineType(op, asts, args);
    if (known && known->ok() && IsNumeric((*known)->kind)) type = **known;
  }
  if (op == "^" || op == "<<" || op == ">>") return WriteEvaluated(op, asts, args);
  if (op == "-") TypeTextBesideInstant(&args[0], &args[1]);
  if (op == "-" && args[0].Is(TypeKind::kDate) && args[1].Is(TypeKind::kDate)) {
    return Fragment::Of(fmt::format("CAST(({} - {}) AS INTEGER)", args[0].sql, args[1].sql),
                        DataType::Of(TypeKind::kInt));
  }
  if (op == "-" && IsKnownInstant(args[0]) && IsKnownInstant(args[1])) {
    return Fragment::Interval(fmt::format("({} - {})", args[0].sql, args[1].sql));
  }
  if (op == "-" && args[0].Is(TypeKind::kTime) && args[1].Is(TypeKind::kTime)) {
    return Fragment::Interval(fmt::format("({} - {})", OnSomeDay(args[0]), OnSomeDay(args[1])));
  }
  if (op == "+" && ((args[0].Is(TypeKind::kDate) && args[1].Is(TypeKind::kTime)) ||
                    (args[0].Is(TypeKind::kTime) && args[1].Is(TypeKind::kDate)))) {
    type = DataType::Of(TypeKind::kTimestamp);
  }
  for (size_t i = 0; additive && i < 2; ++i) {
    const Fragment& days = args[1 - i];
    if (args[i].Is(TypeKind::kDate) && days.type && IsInteger(days.type->kind)) {
      return WriteEvaluated(op, asts, args);
    }
  }
  if (type && IsFloating(type->kind) && op != "%") return WriteFloating(op, args, *type);
  if (type && type->kind == TypeKind::kDecimal) WidenDecimals(op, &args);
  if (op == "#") return Fragment::Of(fmt::format("xor({}, {})", args[0].sql, args[1].sql), type);
  // DuckDB would go through doubles.
  if (op == "%" && type && type->kind == TypeKind::kDecimal) return WriteEvaluated(op, asts, args);
  if (op == "%" && IsMinusOne(*asts[1])) args[1].sql = "1";  // the same, and no overflow
  if ((op == "/" || op == "%") && (!IsNumberLiteral(*asts[1]) || IsZeroLiteral(*asts[1]))) {
    std::string& divisor = args[1].sql;
    const bool shorts = MayRepeat(divisor, *asts[1]) && MayRepeat(args[0].sql, *asts[0]);
    if (!shorts && type) return WriteEvaluated(op, asts, args);
    if (shorts) {
      divisor = fmt::format(
          "(CASE WHEN {0} = 0 AND {1} IS NOT NULL THEN error('division by zero') {2}ELSE {0} END)",
          divisor, args[0].sql,
          op == "%" ? fmt::format("WHEN {0} = -1 THEN -({0}) ", divisor) : std::string());
    } else {
      divisor = fmt::format("{}({})", kNonZeroFunction, divisor);
    }
  }
  std::string sql = fmt::format("({} {} {})", args[0].sql, op, args[1].sql);
  return type ? WithType(std::move(sql), *type) : Fragment::Of(std::move(sql));
}

Result<Fragment> CastToInterval(const Fragment& value) {
  if (value.interval) return value;
  if (value.Is(TypeKind::kTime)) {
    return Fragment::Interval(
        fmt::format("({} - TIMESTAMP '1970-01-01 00:00:00')", OnSomeDay(value)));
  }
  if (value.type && !IsTextual(value.type->kind) && !value.Is(TypeKind::kNull)) {
    return InvalidSql(fmt::format("cannot cast type {} to interval", SqlTypeName(*value.type)));
  }
  return Fragment::Interval(fmt::format("CAST({} AS INTERVAL)", AsInterval(value).sql));
}

}  // namespace kalamdb::analytics

// Writes OVER clauses, with named windows spelled out. Two faults of DuckDB 1.4 end the process,
// and this file gives the windows a form that avoids them:
//
// - A window without keys has a race when one of its inputs is empty, such as a side of a union or
//   the hot rows of a table (duckdb#22352). Such a window gets a key.
// - string_agg over a whole partition mixes up the allocators of two threads, unless it has an
//   order. Such a window gets one.
//
// The added order is kdb_position(), in which the rows arrive.
#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/expr_children.h"
#include "types/interval_text.h"

namespace kalamdb::analytics {
namespace {

using BoundKind = sql::FrameBound::Kind;

constexpr std::string_view kWholePartition =
    "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING";

// The clauses of a window and of the named ones that it extends. Null: none has that clause.
struct WindowClauses {
  const sql::Window* partition = nullptr;
  const sql::Window* order = nullptr;
  const sql::Window* frame = nullptr;

  [[nodiscard]] bool excludes() const {
    return frame != nullptr && frame->exclude != sql::Window::Exclude::kNone;
  }
  // Whether a bound of the frame is the key of the row plus or minus an offset.
  [[nodiscard]] bool adds_to_key() const {
    return frame != nullptr && frame->mode == sql::Window::Mode::kRange &&
           (frame->start.offset != nullptr || frame->end.offset != nullptr);
  }
  // Whether every row's frame is its partition.
  [[nodiscard]] bool whole() const {
    if (frame == nullptr) return order == nullptr;
    const bool all_peers = order == nullptr && frame->mode != sql::Window::Mode::kRows;
    const auto reaches = [&](BoundKind kind, BoundKind end) {
      return kind == end || (all_peers && kind == BoundKind::kCurrentRow);
    };
    return !excludes() && reaches(frame->start.kind, BoundKind::kUnboundedPreceding) &&
           reaches(frame->end.kind, BoundKind::kUnboundedFollowing);
  }
};

Result<WindowClauses> ClausesOf(const sql::Window& over, const Scope& scope) {
  WindowClauses clauses;
  std::span<const sql::Window> named;
  if (scope.level != nullptr) named = scope.level->windows;
  for (const sql::Window* window = &over;;) {
    const auto overrides = [&](std::string_view clause) {
      return InvalidSql(
          fmt::format("cannot override {} clause of window \"{}\"", clause, window->name));
    };
    const bool extended =
        clauses.partition != nullptr || clauses.order != nullptr || clauses.frame != nullptr;
    if (clauses.partition != nullptr) return overrides("PARTITION BY");
    if (clauses.order != nullptr && !window->order_by.empty()) return overrides("ORDER BY");
    if (extended && window->has_frame) return overrides("frame");
    if (!window->partition_by.empty()) clauses.partition = window;
    if (!window->order_by.empty()) clauses.order = window;
    if (window->has_frame) clauses.frame = window;
    if (window->refname.empty()) return clauses;
    const auto base = std::ranges::find(named, window->refname, &sql::Window::name);
    if (base == named.end())
      return InvalidSql(fmt::format("window \"{}\" does not exist", window->refname));
    window = &*base;
    named = {named.begin(), base};  // a window extends only those before it
  }
}

// Functions of the position among peers, which no frame changes.
bool Ranks(const sql::Expr& call) {
  return IsOneOf(call.name, {"row_number", "rank", "dense_rank", "percent_rank", "cume_dist"});
}

// Whether DuckDB certainly computes the call row by row if the window has no keys, and does it
// right. Its lead() repeats rows when the input has several parts (duckdb#25995).
bool Streams(const sql::Expr& call, const sql::Window* frame) {
  if (call.name == "lag") {
    constexpr int64_t kMostOffset = 2047;
    const auto is_number = [](const sql::ExprPtr& arg) {
      return arg->kind == sql::ExprKind::kLiteral && IsNumeric(arg->value.datum().kind);
    };
    if (!std::all_of(call.args.begin() + 1, call.args.end(), is_number)) return false;
    if (call.args.size() == 1) return true;
    const Datum& offset = call.args[1]->value.datum();
    return IsInteger(offset.kind) && offset.i >= 0 && offset.i <= kMostOffset;
  }
  if (frame == nullptr)
    return call.name == "first_value" || (Ranks(call) && call.name != "cume_dist");
  return IsOneOf(call.name, {"count", "sum", "avg"}) && call.order_by.empty() &&
         frame->mode == sql::Window::Mode::kRows && frame->exclude == sql::Window::Exclude::kNone &&
         frame->start.kind == BoundKind::kUnboundedPreceding &&
         frame->end.kind == BoundKind::kCurrentRow;
}

// As in PostgreSQL, an offset is the same for all rows. DuckDB never ends some aggregates over
// frames that jump back and forth.
bool Varies(const sql::Expr& e) {
  if (e.kind != sql::ExprKind::kCall)
    return e.kind == sql::ExprKind::kColumn || e.kind == sql::ExprKind::kSubquery;
  const expr::FunctionInfo* const function = expr::FindFunction(e.name);
  return function == nullptr || function->kind != expr::FunctionKind::kScalar ||
         expr::VolatilityOf(e.name, e.args.size()) == expr::Volatility::kPerRow;
}

// Whether it is a literal number or interval of no size.
bool IsWrittenZero(const sql::Expr& e) {
  if (e.kind != sql::ExprKind::kInterval) return IsZeroLiteral(e);
  int64_t micros = 0;
  return e.args.empty() && ParseFixedInterval(e.text, &micros) && micros == 0;
}

// DuckDB takes whatever lies in its memory for an offset that is NULL, also values of other
// accounts' queries. A negative one gives a frame of a negative size.
std::string CheckedOffset(const Fragment& offset, const sql::Expr& written, bool refuses_zero) {
  if (written.whole_number() >= 0) return offset.sql;
  const std::string_view zero = offset.interval ? "INTERVAL '0 seconds'" : "0";
  const std::string at_zero =
      refuses_zero ? "error('write CURRENT ROW for an offset of 0 in a RANGE frame')" : offset.sql;
  return fmt::format(
      "(CASE WHEN {0} > {1} THEN {0} WHEN {0} = {1} THEN {2} ELSE error('the offset of a frame "
      "must not be null or negative') END)",
      offset.sql, zero, at_zero);
}

// DuckDB computes a bound in the type of the key, and fails if it overflows.
void WidenForOffsets(OrderKey* key) {
  if (!key->value.Is(TypeKind::kSmallInt) && !key->value.Is(TypeKind::kInt)) return;
  key->value = Cast(key->value, DataType::Of(TypeKind::kBigInt), /*try_cast=*/false);
  key->sql = key->value.sql;
}

std::string_view DirectionOf(const sql::FrameBound& bound) {
  return bound.kind == BoundKind::kPreceding ? "PRECEDING" : "FOLLOWING";
}

void AddClause(std::string_view clause, std::string* sql) {
  if (!sql->empty() && !clause.empty()) sql->push_back(' ');
  *sql += clause;
}

}  // namespace

bool ExcludesRows(const sql::Expr& call, const Scope& scope) {
  const Result<WindowClauses> clauses = ClausesOf(*call.over, scope);
  return clauses.ok() && clauses->excludes();
}

bool JoinsWholePartition(const sql::Expr& call, const Scope& scope) {
  if (call.over == nullptr || call.distinct ||
      !expr::FindFunction(call.name)->duckdb.contains("string_agg"))
    return false;
  const Result<WindowClauses> clauses = ClausesOf(*call.over, scope);
  return clauses.ok() && clauses->whole();
}

Result<std::string> SqlWriter::WriteOver(const sql::Expr& call, const Scope& scope) {
  KDB_ASSIGN_OR_RETURN(WindowClauses clauses, ClausesOf(*call.over, scope));
  if (scope.level != nullptr) {
    scope.level->has_windows = true;
    scope.level->has_window_keys |= clauses.partition != nullptr || clauses.order != nullptr;
  }
  const bool shifts = IsOneOf(call.name, {"lag", "lead", "ntile"});
  if (shifts || Ranks(call)) clauses.frame = nullptr;  // they ignore it
  std::string sql;
  if (clauses.partition != nullptr) {
    for (const sql::ExprPtr& key : clauses.partition->partition_by) {
      KDB_ASSIGN_OR_RETURN(const std::string written, WriteKey(*key, scope));
      sql += (sql.empty() ? "PARTITION BY " : ", ") + written;
    }
  }
  Fragment first;
  if (clauses.order != nullptr) {
    KDB_ASSIGN_OR_RETURN(auto keys, WriteOrderKeys(clauses.order->order_by, scope, {}));
    if (clauses.adds_to_key()) WidenForOffsets(&keys[0]);
    first = keys[0].value;
    AddClause(OrderBy(keys), &sql);
  }
  std::string frame;
  if (clauses.frame != nullptr) {
    const bool by_value = clauses.frame->mode == sql::Window::Mode::kRange;
    KDB_ASSIGN_OR_RETURN(
        frame,
        WriteFrame(*clauses.frame,
                   by_value ? first : Fragment::Of("", DataType::Of(TypeKind::kBigInt)), scope));
  }
  if (!call.over->refname.empty()) {
    // Each use repeats the text of a named window.
    KDB_RETURN_IF_ERROR(size_.AddCopy(sql.size() + frame.size()));
  }
  const bool has_one_input = scope.level != nullptr && scope.level->reads_sorted_subquery &&
                             !(call.name == "first_value" &&
                               clauses.frame != nullptr);  // without keys it ignores its frame
  const bool needs_key = sql.empty() && !has_one_input && !Streams(call, clauses.frame);
  const bool by_peers =
      Ranks(call) || (clauses.frame != nullptr && !clauses.whole() &&
                      (clauses.frame->mode != sql::Window::Mode::kRows ||
                       clauses.frame->exclude > sql::Window::Exclude::kCurrentRow));
  if (needs_key && by_peers) {
    sql = "PARTITION BY true";  // all rows stay peers
  } else if (needs_key || JoinsWholePartition(call, scope)) {
    sql += clauses.order != nullptr ? "," : sql.empty() ? "ORDER BY" : " ORDER BY";
    sql += fmt::format(" {}()", kPositionFunction);
    if (clauses.whole()) return fmt::format("({} {})", sql, kWholePartition);
  }
  AddClause(frame, &sql);
  return "(" + sql + ")";
}

Result<std::string> SqlWriter::WriteFrame(const sql::Window& window, const Fragment& unit,
                                          const Scope& scope) {
  // In the order of Window::Mode and Window::Exclude.
  constexpr std::string_view kModes[] = {"RANGE", "ROWS", "GROUPS"};
  constexpr std::string_view kExcluded[] = {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP",
                                            " EXCLUDE TIES"};
  // With an offset of 0 in these two bounds, DuckDB leaves out some peers (duckdb#23664).
  const auto write = [&](const sql::FrameBound& bound, BoundKind faulty) -> Result<std::string> {
    const bool loses_peers = window.mode == sql::Window::Mode::kRange && bound.kind == faulty;
    return WriteBound(bound, window.mode != sql::Window::Mode::kRange, loses_peers, unit, scope);
  };
  KDB_ASSIGN_OR_RETURN(const std::string start, write(window.start, BoundKind::kFollowing));
  KDB_ASSIGN_OR_RETURN(const std::string end, write(window.end, BoundKind::kPreceding));
  return fmt::format("{} BETWEEN {} AND {}{}", kModes[static_cast<size_t>(window.mode)], start, end,
                     kExcluded[static_cast<size_t>(window.exclude)]);
}

Result<std::string> SqlWriter::WriteBound(const sql::FrameBound& bound, bool counts_rows,
                                          bool avoids_zero, const Fragment& unit,
                                          const Scope& scope) {
  switch (bound.kind) {
    case BoundKind::kUnboundedPreceding:
      return std::string("UNBOUNDED PRECEDING");
    case BoundKind::kUnboundedFollowing:
      return std::string("UNBOUNDED FOLLOWING");
    case BoundKind::kCurrentRow:
      return std::string("CURRENT ROW");
    case BoundKind::kPreceding:
    case BoundKind::kFollowing:
      break;
  }
  if (bound.offset == nullptr) return InvalidSql("a frame bound without its offset");
  if (sql::AnyNode(*bound.offset, Varies)) {
    return InvalidSql(
        "the offset of a frame must not contain columns, subqueries or volatile functions");
  }
  if (avoids_zero && IsWrittenZero(*bound.offset)) return std::string("CURRENT ROW");
  KDB_ASSIGN_OR_RETURN(Fragment offset, WriteExpr(*bound.offset, scope));
  if (unit.interval || unit.Is(TypeKind::kTime) || (unit.type && IsInstant(unit.type->kind))) {
    offset = AsInterval(std::move(offset));
  } else if (unit.type && IsNumeric(unit.type->kind)) {
    const sql::Expr key;
    Args both{unit, std::move(offset)};
    Unify({&key, bound.offset.get()}, &both);
    offset = std::move(both[1]);
  }
  std::string sql = CheckedOffset(offset, *bound.offset, avoids_zero);
  // DuckDB adds it to the position of a row, which may overflow.
  const std::optional<int64_t> written = bound.offset->whole_number();
  if (counts_rows && !(written >= 0 && written <= kMostRows))
    sql = fmt::format("least({}, {})", sql, kMostRows);
  return fmt::format("{} {}", sql, DirectionOf(bound));
}

}  // namespace kalamdb::analytics

// Function calls and windows.
#include <fmt/format.h>

#include "sql/bridge.h"

namespace kalamdb::sql {

namespace {

// The FRAMEOPTION_ bits of PostgreSQL's WindowDef.
namespace frame {
constexpr int kNonDefault = 0x1, kRows = 0x4, kGroups = 0x8, kEndUnboundedFollowing = 0x100,
              kStartCurrentRow = 0x200, kStartPreceding = 0x800, kEndPreceding = 0x1000,
              kStartFollowing = 0x2000, kEndFollowing = 0x4000, kExcludeCurrentRow = 0x8000,
              kExcludeGroup = 0x10000, kExcludeTies = 0x20000;
}  // namespace frame

}  // namespace

// SUBSTRING(x FROM a FOR b), TRIM(BOTH ...), EXTRACT(...): the grammar turns them into calls of
// functions in pg_catalog. Null when the name needs no treatment of its own.
ExprPtr Bridge::SqlSyntaxCall(std::string_view name, const PgQuery__FuncCall& m, int location) {
  std::string_view ours = name;
  if (name == "extract") {
    std::vector<ExprPtr> args = ToExprs({m.args, m.n_args});
    if (failed() || args.size() != 2 || args[0]->kind != ExprKind::kLiteral) {
      Unsupported("this EXTRACT");
      return nullptr;
    }
    ExprPtr e = Make(ExprKind::kExtract, location);
    e->name = Name(args[0]->value.datum().text());
    e->args.push_back(std::move(args[1]));
    return e;
  }
  if (name == "overlaps") return Overlaps(m, location);
  if (name == "position") ours = "strpos";  // (text, part), as the grammar orders them
  if (name == "btrim") ours = "trim";
  const bool known = ours == "strpos" || ours == "trim" || ours == "ltrim" || ours == "rtrim" ||
                     ours == "substring" || ours == "overlay" || ours == "timezone";
  if (!known) {
    Unsupported(fmt::format("the form of {}", name));
    return nullptr;
  }
  return ToList(ExprKind::kCall, ours, {m.args, m.n_args}, location);
}

// (start, end) OVERLAPS (start, end); an end may be an interval.
ExprPtr Bridge::Overlaps(const PgQuery__FuncCall& m, int location) {
  ExprPtr e = Make(ExprKind::kCall, location);
  e->name = "overlaps";
  const TwiceConverted nested(this);
  const PgNode* start = nullptr;
  for (const PgNode* arg : PgNodes(m.args, m.n_args)) {
    if (failed()) break;
    ExprPtr moment = ToExpr(arg);
    const bool end = e->args.size() % 2 == 1;
    if (!failed() && end && moment->kind == ExprKind::kInterval) {
      ExprPtr from = ToExpr(start);
      moment = MakeOperator("+", location, std::move(from), std::move(moment));
    }
    start = arg;
    e->args.push_back(std::move(moment));
  }
  return e;
}

ExprPtr Bridge::ToCall(const PgQuery__FuncCall& m) {
  const int location = Location(m.location);
  const std::vector<std::string> name = Names({m.funcname, m.n_funcname});
  if (failed() || name.empty()) return nullptr;
  const bool internal =
      name.size() == 2 && (name[0] == "pg_catalog" || name[0] == "information_schema");
  if (name.size() > 1 && !internal) {
    Refuse(fmt::format("Invalid function '{}'.", fmt::join(name, ".")), Reason::kUndefinedFunction,
           location);
    return nullptr;
  }
  // In a multipart request these calls were replaced before parsing (file_placeholders.h).
  if (name.back() == "file" && m.n_args == 1) {
    error_ = Status(ErrorCode::kInvalidInput, "FILE placeholders require multipart/form-data")
                 .At(location);
    return nullptr;
  }
  if (m.func_variadic) Unsupported("VARIADIC");
  if (internal && m.funcformat == PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX) {
    return SqlSyntaxCall(name[1], m, location);
  }
  ExprPtr e = ToList(ExprKind::kCall, name.back(), {m.args, m.n_args}, location);
  e->distinct = m.agg_distinct != 0;
  e->star = m.agg_star != 0;
  e->within_group = m.agg_within_group != 0;
  e->order_by = ToOrder({m.agg_order, m.n_agg_order});
  if (m.agg_filter != nullptr) e->filter = ToExpr(m.agg_filter);
  if (m.over != nullptr) e->over = ToWindow(*m.over, true);
  return e;
}

// `over`: of OVER, where a bare name refers to a window; else of the WINDOW clause.
std::unique_ptr<Window> Bridge::ToWindow(const PgQuery__WindowDef& m, bool over) {
  auto window = std::make_unique<Window>();
  window->name = Name(m.name);
  window->refname = Name(m.refname);
  if (over && !window->name.empty()) {
    window->refname = std::move(window->name);
    window->name.clear();
  }
  window->partition_by = ToExprs({m.partition_clause, m.n_partition_clause});
  window->order_by = ToOrder({m.order_clause, m.n_order_clause});
  const int options = m.frame_options;
  if ((options & frame::kNonDefault) == 0) return window;
  window->has_frame = true;
  if ((options & frame::kRows) != 0) window->mode = Window::Mode::kRows;
  if ((options & frame::kGroups) != 0) window->mode = Window::Mode::kGroups;
  using Bound = FrameBound::Kind;
  if ((options & frame::kStartCurrentRow) != 0) window->start.kind = Bound::kCurrentRow;
  if ((options & frame::kStartPreceding) != 0) window->start.kind = Bound::kPreceding;
  if ((options & frame::kStartFollowing) != 0) window->start.kind = Bound::kFollowing;
  window->end.kind = Bound::kCurrentRow;
  if ((options & frame::kEndUnboundedFollowing) != 0) window->end.kind = Bound::kUnboundedFollowing;
  if ((options & frame::kEndPreceding) != 0) window->end.kind = Bound::kPreceding;
  if ((options & frame::kEndFollowing) != 0) window->end.kind = Bound::kFollowing;
  if (m.start_offset != nullptr) window->start.offset = ToExpr(m.start_offset);
  if (m.end_offset != nullptr) window->end.offset = ToExpr(m.end_offset);
  if ((options & frame::kExcludeCurrentRow) != 0) window->exclude = Window::Exclude::kCurrentRow;
  if ((options & frame::kExcludeGroup) != 0) window->exclude = Window::Exclude::kGroup;
  if ((options & frame::kExcludeTies) != 0) window->exclude = Window::Exclude::kTies;
  return window;
}

}  // namespace kalamdb::sql

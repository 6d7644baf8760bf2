#include "analytics/nested_walks.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "analytics/cold_scan.h"
#include "analytics/pages.h"
#include "scan/look_up.h"
#include "scan/ordered_walk.h"
#include "scan/row_rules.h"
#include "scan/visibility.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

using Path = query::AccessPath::Kind;

// Of the short scan: its rows, and the bytes of their values.
constexpr size_t kMostOuterRows = 512, kMostOuterBytes = 256 << 10;
// Under policies a walk does not give up at a cold row, and so each may read a file.
constexpr size_t kMostColdWalks = 32;
// The rows that all walks together look at, without those that policies hide.
constexpr size_t kMostWalkedRows = 4000;

// What the rows of the short scan with one value ask of the other scan.
struct OuterValue {
  Value equal;
  Value bound;  // of a range join: the one that lets the most rows pass
};
using OuterValues = std::map<std::string, OuterValue>;  // by the key form of `equal`

// The equality by which the rows of a range join are joined. It may lead through a third table.
std::optional<SemiJoin> EqualityOf(const RangeJoin& range, const std::vector<SemiJoin>& joins) {
  for (const SemiJoin& join : joins) {
    if (join.to.scan != range.to.scan) continue;
    if (join.from.scan == range.from) return join;
    for (const SemiJoin& before : joins) {
      if (before.to == join.from && before.from.scan == range.from &&
          std::ranges::contains(joins, SemiJoin{before.to, before.from})) {
        return SemiJoin{before.from, join.to};
      }
    }
  }
  return std::nullopt;
}

// The walks for one equality, with a range or without.
class NestedWalk {
 public:
  // Adds the keys that a scan for one value has. False: it gives up.
  using Walk = std::function<Result<bool>(query::ScanSpec, FoundKeys*)>;

  // `range` may be null.
  NestedWalk(const AnalyticalStatement& statement, const SemiJoin& join, const RangeJoin* range,
             const query::Sources& sources, const query::RunContext& context)
      : written_(statement.scans[join.to.scan].spec),
        type_(statement.scans[join.from.scan].schema().column(join.from.ordinal).type),
        join_(join),
        range_(range),
        sources_(sources),
        context_(context) {}

  Status Apply(const Walk& walk, std::vector<ScanSource>* scans) const {
    query::ScanSpec& to = (*scans)[join_.to.scan].spec;
    // A range of keys may well be shorter than the walks.
    const Path written = written_.path.kind;
    if (to.FetchesByKey() || to.include_deleted || to.table->indexes.empty() ||
        (written != Path::kOwner && written != Path::kIndex)) {
      return {};
    }
    KDB_ASSIGN_OR_RETURN(std::optional<OuterValues> values,
                         ReadOuter((*scans)[join_.from.scan].spec));
    if (!values) return {};
    if (query::PoliciesApply(*to.table, context_)) {
      KDB_RETURN_IF_ERROR(DropHidden(&*values));
      KDB_ASSIGN_OR_RETURN(const bool cold,
                           query::HasVisibleColdRows(sources_, *to.table, context_));
      if (cold && values->size() > kMostColdWalks) return {};
    }
    FoundKeys keys;
    size_t rows_left = kMostWalkedRows;
    for (const auto& [key, value] : *values) {
      std::optional<query::ScanSpec> scan = ScanFor(value);
      if (!scan) return {};
      scan->visible_rows_left = &rows_left;
      KDB_ASSIGN_OR_RETURN(const bool done, walk(std::move(*scan), &keys));
      if (!done) return {};
    }
    to.path = keys.TakePath();
    return {};
  }

 private:
  // None: they are too many, a value has failed, or no index serves them.
  Result<std::optional<OuterValues>> ReadOuter(const query::ScanSpec& from) const {
    const std::optional<OuterValues> none;
    // DuckDB must get the same rows.
    if (from.ranking != nullptr || (from.predicate != nullptr && from.predicate->changes_per_row()))
      return none;
    OuterValues values;
    size_t rows = 0, bytes = 0;
    bool usable = true;
    const auto add = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
      Arena arena;
      expr::EvalFrame frame = query::MakeFrame(sources_, context_, &arena);
      frame.row = &row;
      const Datum equal = row.Column(join_.from.ordinal);
      const Datum bound = range_ != nullptr ? range_->bound->Eval(frame) : Datum::Null();
      usable = frame.error.ok() && ++rows <= kMostOuterRows;
      if (!usable || equal.null || (range_ != nullptr && bound.null)) return usable;
      std::string key;
      usable = AppendKey(equal, &key).ok();
      bytes += key.size() + (!bound.null && bound.has_bytes() ? bound.text().size() : 0);
      const auto [at, is_new] =
          values.try_emplace(std::move(key), OuterValue{Value(equal), Value(bound)});
      if (!is_new && range_ != nullptr &&
          (CompareDatums(bound, at->second.bound.datum()) < 0) == range_->above) {
        at->second.bound = Value(bound);
      }
      return usable = usable && bytes <= kMostOuterBytes && (rows > 1 || ScanFor(at->second));
    };
    // Under policies, giving up must not depend on the number of hidden rows.
    const bool hides_rows = query::PoliciesApply(*from.table, context_);
    KDB_ASSIGN_OR_RETURN(
        const bool done,
        query::TryWalk(sources_, from, context_,
                       hides_rows ? std::nullopt : std::optional(kMostOuterRows), add));
    return done && usable ? std::optional(std::move(values)) : none;
  }

  // Drops the values of which the policies show no row: a walk would read all of these.
  Status DropHidden(OuterValues* values) const {
    const catalog::TableInfo& table = *written_.table;
    const query::MeteredContext metered(sources_, context_);
    KDB_ASSIGN_OR_RETURN(const expr::ExprPtr seen,
                         query::RowGate(sources_, table, metered.get())
                             .Narrowing(query::RowAction::kSelect, query::Effort::kHigh));
    std::vector<expr::ExprPtr> conjuncts;
    if (seen != nullptr) expr::SplitConjuncts(seen, &conjuncts);
    std::vector<Datum> cells(join_.to.ordinal + 1);
    const expr::DatumRow row(cells);
    for (const expr::ExprPtr& conjunct : conjuncts) {
      std::vector<size_t> columns;
      query::AppendColumns(*conjunct, &columns);
      if (std::ranges::count(columns, join_.to.ordinal) != std::ssize(columns)) continue;
      std::erase_if(*values, [&](const auto& value) {
        Arena arena;
        expr::EvalFrame frame = query::MakeFrame(sources_, metered.get(), &arena);
        frame.row = &row;
        const Result<Datum> stored = CastDatum(value.second.equal.datum(),
                                               table.schema->column(join_.to.ordinal).type, &arena);
        if (!stored.ok()) return false;
        cells.back() = *stored;
        return !expr::EvalPaidPredicate(*conjunct, frame) && frame.error.ok();
      });
    }
    return {};
  }

  // None: no index leads to just these rows. The scans for different values read different rows.
  [[nodiscard]] std::optional<query::ScanSpec> ScanFor(const OuterValue& value) const {
    query::ScanSpec scan = written_;
    const catalog::TableInfo& table = *scan.table;
    const auto add = [&](size_t ordinal, std::string_view op, const Value& v,
                         const DataType& type) {
      Result<expr::ExprPtr> condition =
          expr::MakeCall(op, {expr::MakeColumn(ordinal, table.schema->column(ordinal).type),
                              expr::MakeConstant(v, type)});
      if (condition.ok()) condition = expr::Both(*condition, scan.predicate);
      if (condition.ok()) scan.predicate = *condition;
      return condition.ok();
    };
    if (range_ != nullptr) {
      const std::string op =
          std::string(range_->above ? ">" : "<") + (range_->inclusive ? "=" : "");
      if (!add(range_->to.ordinal, op, value.bound, range_->bound->type())) return std::nullopt;
    }
    if (!add(join_.to.ordinal, "=", value.equal, type_)) return std::nullopt;
    const uint32_t equal = table.schema->column(join_.to.ordinal).id;
    size_t most_fixed = 0;
    for (query::AccessPath& path : query::ChooseIndexPaths(table, scan.predicate)) {
      const auto fixed = std::span(table.indexes[path.index].columns).first(path.keys.size());
      const std::vector<size_t> order = query::IndexOrder(table, path);
      const bool has_range =
          range_ == nullptr || (!order.empty() && order[0] == range_->to.ordinal &&
                                (range_->above ? path.lower : path.upper) != nullptr);
      if (!std::ranges::contains(fixed, equal) || !has_range || fixed.size() <= most_fixed)
        continue;
      most_fixed = fixed.size();
      scan.path = std::move(path);
    }
    return most_fixed != 0 ? std::optional(std::move(scan)) : std::nullopt;
  }

  const query::ScanSpec& written_;  // the long scan, without what semi-joins have added
  const DataType type_;             // of the short scan's column
  const SemiJoin join_;
  const RangeJoin* const range_;
  const query::Sources& sources_;
  const query::RunContext& context_;
};

}  // namespace

Status ApplyNestedWalks(const AnalyticalStatement& statement, const std::vector<Page>& pages,
                        const query::Sources& sources, const query::RunContext& context,
                        std::vector<ScanSource>* scans) {
  const auto all_rows = [&](query::ScanSpec scan, FoundKeys* keys) -> Result<bool> {
    KDB_ASSIGN_OR_RETURN(scan.hot_only, MayReadSegments(scan, sources, context));
    bool fit = true;
    const auto add = [&](std::string_view key, const query::StoredRow& row) -> Result<bool> {
      return fit = keys->Add(key, row, *scan.table->schema);
    };
    KDB_ASSIGN_OR_RETURN(const bool done,
                         query::TryWalk(sources, scan, context, std::nullopt, add));
    return done && fit;
  };
  for (const RangeJoin& range : statement.range_joins) {
    const std::optional<SemiJoin> join = EqualityOf(range, statement.semi_joins);
    if (!join || range.from == range.to.scan) continue;
    KDB_RETURN_IF_ERROR(
        NestedWalk(statement, *join, &range, sources, context).Apply(all_rows, scans));
  }
  for (const Page& page : pages) {
    if (!page.for_each) continue;
    const auto first_rows = [&](const query::ScanSpec& scan, FoundKeys* keys) -> Result<bool> {
      KDB_ASSIGN_OR_RETURN(const std::optional<FirstRows> first,
                           FindFirstRows(page, scan, sources, context, keys));
      return first.has_value();
    };
    KDB_RETURN_IF_ERROR(
        NestedWalk(statement, *page.for_each, nullptr, sources, context).Apply(first_rows, scans));
  }
  return {};
}

}  // namespace kalamdb::analytics

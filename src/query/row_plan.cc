// Running a row engine plan.
#include "query/row_plan.h"

#include "catalog/conflicts.h"
#include "expr/functions.h"
#include "query/late_outputs.h"
#include "scan/ordered_walk.h"
#include "scan/probed_keys.h"
#include "scan/visibility.h"

#include <new>

namespace kalamdb::query {
namespace {

// Text that expressions computed for rows already emitted.
constexpr size_t kArenaBytes = 64 << 10;
// The row engine finds so many rows sooner than the analytical engine, also if they are cold.
constexpr uint64_t kFewRows = 1000;

// Cells of one row. Up to kInline of them need no memory of their own.
class CellBuffer {
 public:
  explicit CellBuffer(size_t n) : size_(n) {
    if (n > kInline) {
      heap_.resize(n);
      cells_ = heap_.data();
    } else {
      cells_ = reinterpret_cast<Datum*>(inline_);
    }
  }
  CellBuffer(const CellBuffer&) = delete;
  CellBuffer& operator=(const CellBuffer&) = delete;
  void Set(size_t i, const Datum& d) { new (&cells_[i]) Datum(d); }
  [[nodiscard]] std::span<const Datum> cells() const { return {cells_, size_}; }

 private:
  static constexpr size_t kInline = 32;
  alignas(Datum) char inline_[kInline * sizeof(Datum)];
  std::vector<Datum> heap_;
  Datum* cells_;
  size_t size_;
};

Status EvalCells(const std::vector<OutputExpr>& exprs, const expr::ColumnSource* row,
                 expr::EvalFrame& frame, CellBuffer* cells) {
  frame.row = row;
  for (size_t i = 0; i < exprs.size(); ++i) cells->Set(i, exprs[i].Eval(row, frame));
  return frame.error.ok() ? Status::Ok() : std::move(frame.error);
}

// Reads the query vector of a distance once, instead of for each row. What fails is left for a row
// to report. Returns `exprs` when it folds nothing, else `*copy`, which the caller passes empty.
const std::vector<OutputExpr>& Folded(const std::vector<OutputExpr>& exprs, expr::EvalFrame& frame,
                                      std::vector<OutputExpr>* copy) {
  const auto is_distance = [](const expr::Expr& e) {
    return e.node() == expr::Node::kCall && FindDistanceFunction(e.name()) != nullptr;
  };
  int left = 4;  // each keeps its constants for the whole run
  for (size_t i = 0; i < exprs.size(); ++i) {
    const OutputExpr& e = exprs[i];
    if (e.plain || !expr::HasNode(*e.expr, is_distance) || left-- <= 0) continue;
    Result<expr::ExprPtr> folded = expr::Fold(e.expr, frame, false);
    if (!folded.ok()) continue;
    if (copy->empty()) *copy = exprs;
    (*copy)[i] = OutputExpr(folded.Take());
  }
  return copy->empty() ? exprs : *copy;
}

Result<uint64_t> EvalCount(const expr::Expr& e, expr::EvalFrame& frame, std::string_view clause,
                           uint64_t if_null) {
  const Datum d = e.Eval(frame);
  if (!frame.error.ok()) return frame.error;
  if (d.null) return if_null;
  if (d.i < 0) return ExecutionError(fmt::format("{} must not be negative", clause));
  return static_cast<uint64_t>(d.i);
}

}  // namespace

size_t RowPlan::memory_bytes() const { return memory_; }

Result<RowLimit> RowPlan::EvalLimit(const RunContext& context) const {
  RowLimit limit;
  if (limit_ != nullptr || offset_ != nullptr) {
    Arena arena;
    expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
    if (limit_ != nullptr) {
      KDB_ASSIGN_OR_RETURN(limit.limit, EvalCount(*limit_, frame, "LIMIT", kNoLimit));
    }
    if (offset_ != nullptr) {
      KDB_ASSIGN_OR_RETURN(limit.offset, EvalCount(*offset_, frame, "OFFSET", 0));
    }
  }
  if (configured_limit_ != 0) limit.configured = configured_limit_;
  return limit;
}

template <typename Visit>
Status RowPlan::ForEachRow(const RunContext& context, const Visit& visit) const {
  if (scan_.table != nullptr) {
    return Scan(sources_, scan_, context,
                [&visit](std::string_view, const StoredRow& row) { return visit(&row); });
  }
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  const expr::Expr* predicate = scan_.predicate.get();
  if (from_.virtual_table == nullptr) {
    if (predicate != nullptr && !expr::EvalPredicate(*predicate, frame)) return frame.error;
    return visit(static_cast<const expr::ColumnSource*>(nullptr)).status();
  }
  expr::DatumRow row;
  frame.row = &row;
  StopProbe stop(StopOf(sources_, context));
  Status failure;
  KDB_RETURN_IF_ERROR(
      from_.virtual_table->Scan(CatalogOf(sources_, context), context.user, context.role,
                                [&](std::span<const Datum> cells) -> bool {
                                  failure = stop.Step();
                                  if (!failure.ok()) return false;
                                  row.Set(cells);
                                  if (predicate != nullptr) {
                                    const bool match = expr::EvalPredicate(*predicate, frame);
                                    if (!frame.error.ok()) return false;
                                    if (arena.bytes() > kArenaBytes) arena.Reset();
                                    if (!match) return true;
                                  }
                                  Result<bool> more = visit(&row);
                                  if (!more.ok()) failure = more.status();
                                  return more.ok() && *more;
                                }));
  if (!frame.error.ok()) return frame.error;
  return failure;
}

Status RowPlan::Run(const RunContext& context, ResultSink& sink, bool* truncated) const {
  if (context.work == nullptr) {
    return Run(MeteredContext(sources_, context).get(), sink, truncated);
  }
  if (stale()) return catalog::TableChanged();
  if (from_.table != nullptr || from_.virtual_table != nullptr) {
    KDB_RETURN_IF_ERROR(CheckRead(from_, context.role));
  }
  // Computed tables may walk the whole catalog or a log before they give their first row.
  if (from_.virtual_table != nullptr && context.must_be_short()) {
    return {ErrorCode::kNeedsWorker, "a computed table"};
  }
  KDB_ASSIGN_OR_RETURN(RowLimit limit, EvalLimit(context));
  if (limit.limit == 0) return sink.Begin(columns_);
  if (TriesWalks(limit)) {
    KDB_ASSIGN_OR_RETURN(const bool done, RunWalks(context, limit, sink, truncated));
    if (done) return {};
  }
  KDB_ASSIGN_OR_RETURN(const bool analytical, IsForAnalytics(context, limit));
  if (analytical) {
    return {ErrorCode::kNeedsAnalytics, "rows in segments",
            IsPage() ? Reason::kPageOfSegments : Reason::kNone};
  }
  const auto read_all = [&](const auto& visit) -> Result<bool> {
    KDB_RETURN_IF_ERROR(ForEachRow(context, visit));
    return true;
  };
  if (aggregated_) return RunAggregated(context, limit, read_all, sink, truncated).status();
  if (!sort_exprs_.empty())
    return RunSorted(context, limit, read_all, {}, sink, truncated).status();
  return RunStreamed(context, limit, sink, truncated);
}

bool RowPlan::TriesWalks(const RowLimit& limit) const {
  return !walks_.empty() && (aggregated_ || limit.wanted() <= kFewRows);
}

Result<bool> RowPlan::RunWalks(const RunContext& context, const RowLimit& limit, ResultSink& sink,
                               bool* truncated) const {
  // Each aggregate also gets the rows of the other walks, which changes no minimum or maximum.
  const auto read_extremes = [&](const auto& visit) -> Result<bool> {
    for (const Walk& walk : walks_) {
      const auto first = [&](std::string_view, const StoredRow& row) -> Result<bool> {
        KDB_RETURN_IF_ERROR(visit(&row).status());
        return row.Column(walk.ordinal).null;
      };
      KDB_ASSIGN_OR_RETURN(const bool done, TryWalk(sources_, walk.scan, context, 1, first));
      if (!done) return false;
    }
    return true;
  };
  if (aggregated_) return RunAggregated(context, limit, read_extremes, sink, truncated);
  // Other columns order the rows that have the same value as the last wanted one. So all of these
  // are read.
  const auto read_page = [&](const auto& visit) {
    uint64_t rows = 0;
    Value last;
    const auto next = [&](std::string_view, const StoredRow& row) -> Result<bool> {
      const Datum value = row.Column(walks_[0].ordinal);
      if (++rows == limit.wanted()) last = Value(value);
      if (rows <= limit.wanted()) return visit(&row);
      return AreTies(value, last.datum()) ? visit(&row) : Result<bool>(false);
    };
    return TryWalk(sources_, walks_[0].scan, context, limit.wanted(), next);
  };
  // The pages of one query must fit together, whether the walk or the scan finds them.
  return RunSorted(context, limit, read_page, OrderOfTies(), sink, truncated);
}

std::vector<size_t> RowPlan::OrderOfTies() const {
  if (scan_.table == nullptr || aggregated_ || scan_.FetchesByKey()) return {};
  const Schema& schema = *scan_.table->schema;
  const std::optional<size_t> key = schema.primary_key();
  if (!key || scan_.table->kind == TableKind::kStream) return {schema.seq_ordinal()};
  if (sorts_by_default_) return {*key};
  if (scan_.by_seq || scan_.path.kind == AccessPath::Kind::kSeqRange) return {schema.seq_ordinal()};
  if (scan_.path.kind != AccessPath::Kind::kIndex) return {*key};
  std::vector<size_t> order = IndexOrder(*scan_.table, scan_.path);
  if (!std::ranges::contains(order, *key)) order.clear();
  return order;
}

bool RowPlan::HasRowExpr(bool (*is_wanted)(const expr::Expr&)) const {
  const auto is = [is_wanted](const expr::ExprPtr& e) { return e != nullptr && is_wanted(*e); };
  // The outputs over aggregates are computed once, in either engine.
  return is(scan_.predicate) ||
         (!aggregated_ && std::ranges::any_of(outputs_, is, &OutputExpr::expr)) ||
         std::ranges::any_of(sort_exprs_, is, &OutputExpr::expr) ||
         std::ranges::any_of(aggregates_,
                             [&](const Aggregate& a) { return is(a.arg) || is(a.filter); });
}

bool RowPlan::ChangesPerRow() const {
  return HasRowExpr([](const expr::Expr& e) { return e.changes_per_row(); });
}

bool RowPlan::ChangesSequences() const { return HasRowExpr(MovesSequence); }

Result<bool> RowPlan::IsForAnalytics(const RunContext& context, const RowLimit& limit) const {
  if (scan_.table == nullptr || scan_.FetchesByKey() || context.walks_segments) return false;
  const bool few = !aggregated_ && sort_exprs_.empty() && limit.wanted() <= kFewRows &&
                   (scan_.predicate == nullptr || scan_.path.kind != AccessPath::Kind::kOwner);
  if (few) return false;
  KDB_ASSIGN_OR_RETURN(const bool cold, HasVisibleColdRows(sources_, *scan_.table, context));
  if (!cold) return false;
  // DuckDB takes values for rows that it then drops, and EngineFallback would take them again.
  if (ChangesSequences()) return false;
  const bool by_index = scan_.path.kind == AccessPath::Kind::kIndex;
  if (by_index && IsPage() && sort_exprs_.empty() && OrderOfTies().empty()) return false;
  KDB_ASSIGN_OR_RETURN(const bool few_entries, LeadsToFew(sources_, scan_, context));
  return !few_entries;
}

Status RowPlan::RunStreamed(const RunContext& context, const RowLimit& limit, ResultSink& sink,
                            bool* truncated) const {
  KDB_RETURN_IF_ERROR(sink.Begin(columns_));
  LimitedSink out(limit, &sink, truncated);
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  CellBuffer cells(outputs_.size());
  return ForEachRow(context, [&](const expr::ColumnSource* row) -> Result<bool> {
    if (out.Skip()) return true;
    if (!frame.Spend(units_per_row_)) return frame.error;
    KDB_RETURN_IF_ERROR(EvalCells(outputs_, row, frame, &cells));
    KDB_ASSIGN_OR_RETURN(bool more, out.Emit(cells.cells()));
    if (arena.bytes() > kArenaBytes) arena.Reset();
    return more;
  });
}

template <typename Read>
Result<bool> RowPlan::RunSorted(const RunContext& context, const RowLimit& limit, const Read& read,
                                const std::vector<size_t>& ties, ResultSink& sink,
                                bool* truncated) const {
  std::vector<SortKey> sort_keys = sort_keys_;
  sort_keys.resize(sort_keys.size() + ties.size());
  RowSorter sorter(std::move(sort_keys), limit.wanted(), sources_.memory);
  LateOutputs late(outputs_);
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  {
    if (!frame.Spend(units_per_key_ + units_per_row_)) return frame.error;  // Folded walks them
    std::vector<OutputExpr> folded_keys, folded_outputs;
    const std::vector<OutputExpr>& sort_exprs = Folded(sort_exprs_, frame, &folded_keys);
    const std::vector<OutputExpr>& outputs = Folded(late.kept(), frame, &folded_outputs);
    CellBuffer keys(sort_exprs_.size() + ties.size());
    CellBuffer cells(outputs.size());
    const auto add = [&](const expr::ColumnSource* row) -> Result<bool> {
      if (!frame.Spend(units_per_key_)) return frame.error;
      KDB_RETURN_IF_ERROR(EvalCells(sort_exprs, row, frame, &keys));
      for (size_t i = 0; i < ties.size(); ++i)
        keys.Set(sort_exprs.size() + i, row->Column(ties[i]));
      if (!frame.Spend(RowSorter::BytesOf(keys.cells()))) return frame.error;
      if (sorter.Wants(keys.cells())) {
        if (!frame.Spend(units_per_row_)) return frame.error;
        KDB_RETURN_IF_ERROR(EvalCells(outputs, row, frame, &cells));
        if (!frame.Spend(RowSorter::BytesOf(cells.cells()))) return frame.error;
        KDB_RETURN_IF_ERROR(sorter.Add(keys.cells(), cells.cells()));
      }
      if (arena.bytes() > kArenaBytes) arena.Reset();
      return true;
    };
    KDB_ASSIGN_OR_RETURN(const bool complete, read(add));
    if (!complete) return false;
  }
  sorter.Finish();
  KDB_RETURN_IF_ERROR(sink.Begin(columns_));
  LimitedSink out(limit, &sink, truncated);
  StopProbe stop(StopOf(sources_, context));
  for (size_t i = 0; i < sorter.size(); ++i) {
    KDB_RETURN_IF_ERROR(stop.Step());
    if (out.Skip()) continue;
    KDB_ASSIGN_OR_RETURN(const std::span<const Datum> cells, late.Complete(sorter.cells(i), frame));
    KDB_ASSIGN_OR_RETURN(bool more, out.Emit(cells));
    if (!more) break;
  }
  return true;
}

template <typename Read>
Result<bool> RowPlan::RunAggregated(const RunContext& context, const RowLimit& limit,
                                    const Read& read, ResultSink& sink, bool* truncated) const {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  AggregateRun run(aggregates_, sources_.memory, kSortMemoryBytes);
  const auto step = [&](const expr::ColumnSource* row) -> Result<bool> {
    frame.row = row;
    KDB_RETURN_IF_ERROR(run.Step(frame));
    if (arena.bytes() > kArenaBytes) arena.Reset();
    return true;
  };
  KDB_ASSIGN_OR_RETURN(const bool complete, read(step));
  if (!complete) return false;
  KDB_RETURN_IF_ERROR(run.Finish());
  CellBuffer cells(outputs_.size());
  if (!frame.Spend(units_per_row_)) return frame.error;
  KDB_RETURN_IF_ERROR(EvalCells(outputs_, &run, frame, &cells));
  KDB_RETURN_IF_ERROR(sink.Begin(columns_));
  LimitedSink out(limit, &sink, truncated);
  if (!out.Skip()) KDB_RETURN_IF_ERROR(out.Emit(cells.cells()).status());
  return true;
}

}  // namespace kalamdb::query

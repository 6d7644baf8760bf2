// See aggregate.h.
#include "query/aggregate.h"

#include <cmath>
#include <cstring>

#include "expr/functions.h"
#include "scan/sort.h"
#include "types/decimal.h"

namespace kalamdb::query {

using expr::ExprPtr;

namespace {

bool HasMinMax(TypeKind kind) {
  return IsNumeric(kind) || kind == TypeKind::kText || IsDateTimeKind(kind) ||
         kind == TypeKind::kDate || kind == TypeKind::kTime;
}

// Beyond what each row pays: all but a plain COUNT compare or hash the bytes of their value.
uint64_t UnitsToAccumulate(const Aggregate& aggregate, const Datum& d) {
  const bool reads = aggregate.distinct || aggregate.kind != AggregateKind::kCount;
  return reads && d.has_bytes() ? d.s.size : 0;
}

}  // namespace

void AppendDistinctKey(const Datum& d, std::string* out) {
  if (d.kind == TypeKind::kEmbedding && d.has_bytes()) {
    for (size_t at = 0; at < d.text().size(); at += sizeof(float)) {
      float number = 0;
      std::memcpy(&number, d.text().data() + at, sizeof number);
      AppendFixed(out, number == 0 ? 0.0F : number);  // -0 equals 0
    }
  } else if (d.has_bytes()) {
    out->append(d.text());
  } else if (d.kind == TypeKind::kDecimal) {
    AppendFixed(out, d.words[0]);
    AppendFixed(out, d.words[1]);
  } else if (IsFloating(d.kind)) {
    // -0 equals 0, and NaN equals itself.
    AppendFixed(out, std::isnan(d.d) ? std::nan("") : d.d == 0 ? 0.0 : d.d);
  } else if (d.kind == TypeKind::kBoolean) {
    out->push_back(d.b ? 1 : 0);
  } else {
    AppendFixed(out, d.i);
  }
}

bool IsRetractable(const Aggregate& aggregate) {
  const bool adds = aggregate.kind == AggregateKind::kSum || aggregate.kind == AggregateKind::kAvg;
  return !aggregate.distinct && !(adds && IsFloating(aggregate.arg->type().kind));
}

Result<ExprPtr> AggregateBinder::Add(const sql::Expr& call) {
  if (!call.order_by.empty() || call.within_group) return NeedsAnalytics("ordered aggregates");
  Aggregate bound;
  bound.distinct = call.distinct;
  if (call.name == "count") {
    bound.kind = AggregateKind::kCount;
  } else if (call.name == "sum") {
    bound.kind = AggregateKind::kSum;
  } else if (call.name == "avg") {
    bound.kind = AggregateKind::kAvg;
  } else if (call.name == "min") {
    bound.kind = AggregateKind::kMin;
  } else if (call.name == "max") {
    bound.kind = AggregateKind::kMax;
  } else {
    return NeedsAnalytics("aggregate " + call.name);
  }
  ExprBinder binder(scope_);
  if (call.star) {
    if (bound.kind != AggregateKind::kCount || call.distinct) {
      return InvalidSql(fmt::format("{}(*) is not an aggregate", call.name));
    }
  } else {
    if (call.args.size() != 1 || call.args[0] == nullptr) {
      return InvalidSql(fmt::format("{} takes one argument", call.name));
    }
    KDB_ASSIGN_OR_RETURN(bound.arg, binder.Bind(*call.args[0]));
  }
  if (call.filter != nullptr) {
    KDB_ASSIGN_OR_RETURN(bound.filter, binder.Bind(*call.filter));
    KDB_RETURN_IF_ERROR(CheckIsCondition(*bound.filter, "FILTER"));
  }
  const DataType in = bound.arg != nullptr ? bound.arg->type() : DataType();
  switch (bound.kind) {
    case AggregateKind::kCount:
      bound.type = DataType::Of(TypeKind::kBigInt);
      break;
    case AggregateKind::kSum:
    case AggregateKind::kAvg: {
      const bool sum = bound.kind == AggregateKind::kSum;
      if (IsInteger(in.kind)) {
        bound.type = DataType::Of(sum ? TypeKind::kBigInt : TypeKind::kDouble);
      } else if (IsFloating(in.kind)) {
        bound.type = sum ? in : DataType::Of(TypeKind::kDouble);
      } else if (in.kind == TypeKind::kDecimal) {
        bound.type = sum ? SumType(in) : AverageType(in);
      } else {
        return NeedsAnalytics("sums of other types");
      }
      break;
    }
    case AggregateKind::kMin:
    case AggregateKind::kMax:
      if (!HasMinMax(in.kind)) return NeedsAnalytics("minimum of other types");
      bound.type = in;
      bound.distinct = false;
      break;
  }
  const DataType type = bound.type;
  aggregates_.push_back(std::move(bound));
  return expr::MakeColumn(aggregates_.size() - 1, type);
}

AggregateRun::AggregateRun(const std::vector<Aggregate>& aggregates, MemoryBudget* budget,
                           size_t most_bytes)
    : aggregates_(aggregates),
      states_(aggregates.size()),
      results_(aggregates.size()),
      most_bytes_(most_bytes),
      claim_(budget) {
  for (const Aggregate& aggregate : aggregates) {
    const uint64_t nodes = (aggregate.arg != nullptr ? aggregate.arg->size() : 1) +
                           (aggregate.filter != nullptr ? aggregate.filter->size() : 0);
    units_per_row_ += nodes * expr::kUnitsPerNode;
  }
}

Status AggregateRun::Step(expr::EvalFrame& frame) {
  if (!frame.Spend(units_per_row_)) return frame.error;
  for (size_t i = 0; i < aggregates_.size(); ++i) {
    const Aggregate& aggregate = aggregates_[i];
    if (aggregate.filter != nullptr) {
      const bool counts = expr::EvalPredicate(*aggregate.filter, frame);
      if (!frame.error.ok()) return frame.error;
      if (!counts) continue;
    }
    if (aggregate.arg == nullptr) {
      ++states_[i].count;
      continue;
    }
    const Datum d = aggregate.arg->Eval(frame);
    if (!frame.error.ok() || !frame.Spend(UnitsToAccumulate(aggregate, d))) return frame.error;
    if (!d.null) KDB_RETURN_IF_ERROR(Accumulate(aggregate, d, &states_[i]));
  }
  return Status::Ok();
}

Result<bool> AggregateRun::Retract(expr::EvalFrame& frame) {
  if (!frame.Spend(units_per_row_)) return frame.error;
  for (size_t i = 0; i < aggregates_.size(); ++i) {
    const Aggregate& aggregate = aggregates_[i];
    State& state = states_[i];
    const bool counts =
        aggregate.filter == nullptr || expr::EvalPredicate(*aggregate.filter, frame);
    const Datum d =
        counts && aggregate.arg != nullptr ? aggregate.arg->Eval(frame) : Datum::Bool(true);
    if (!frame.error.ok() || !frame.Spend(UnitsToAccumulate(aggregate, d))) return frame.error;
    if (!counts || d.null) continue;
    --state.count;
    if (aggregate.kind == AggregateKind::kMin || aggregate.kind == AggregateKind::kMax) {
      const bool was_best = CompareDatums(d, state.best.datum()) == 0;
      // 0 and -0 are equal, but only the table knows which of them is left.
      if (was_best && IsFloating(d.kind) && d.d == 0 && state.count > 0) return false;
      if (was_best && --state.ties == 0 && state.count > 0) return false;
    } else if (aggregate.kind != AggregateKind::kCount &&
               __builtin_sub_overflow(state.exact,
                                      d.kind == TypeKind::kDecimal ? d.decimal() : Int128{d.i},
                                      &state.exact)) {
      return ExecutionError("numeric field overflow", Reason::kNumericOverflow);
    }
  }
  return true;
}

size_t AggregateRun::memory_bytes() const {
  size_t bytes = states_.size() * (sizeof(State) + sizeof(Datum));
  for (const State& state : states_) bytes += state.longest;
  return bytes;
}

Status AggregateRun::Keep(size_t bytes) {
  kept_bytes_ += bytes;
  if (kept_bytes_ <= most_bytes_ && claim_.Hold(kept_bytes_)) return {};
  return NeedsAnalytics("aggregates larger than the row engine's memory");
}

Status AggregateRun::Accumulate(const Aggregate& aggregate, const Datum& d, State* state) {
  if (aggregate.distinct) {
    std::string key;
    AppendDistinctKey(d, &key);
    constexpr size_t kEntryBytes = 64;  // a node of the set and its bucket
    const size_t bytes = key.size() + kEntryBytes;
    if (!state->seen.insert(std::move(key)).second) return Status::Ok();
    KDB_RETURN_IF_ERROR(Keep(bytes));
  }
  ++state->count;
  switch (aggregate.kind) {
    case AggregateKind::kCount:
      break;
    case AggregateKind::kSum:
    case AggregateKind::kAvg:
      if (IsFloating(d.kind)) {
        state->real += d.d;
      } else if (__builtin_add_overflow(state->exact,
                                        d.kind == TypeKind::kDecimal ? d.decimal() : Int128{d.i},
                                        &state->exact)) {
        return ExecutionError("numeric field overflow", Reason::kNumericOverflow);
      }
      break;
    case AggregateKind::kMin:
    case AggregateKind::kMax: {
      if (state->count > 1) {
        const int c = CompareDatums(d, state->best.datum());
        state->ties += c == 0 ? 1 : 0;
        if (aggregate.kind == AggregateKind::kMin ? c >= 0 : c <= 0) break;
      }
      if (d.has_bytes() && d.text().size() > state->longest) {
        KDB_RETURN_IF_ERROR(Keep(d.text().size() - state->longest));
        state->longest = d.text().size();
      }
      state->best = d;
      state->ties = 1;
      break;
    }
  }
  return Status::Ok();
}

Result<Datum> AggregateRun::Total(const Aggregate& aggregate, const State& state) {
  if (aggregate.kind == AggregateKind::kCount) return Datum::BigInt(state.count);
  if (state.count == 0) return Datum::Null(aggregate.type.kind);
  if (aggregate.kind == AggregateKind::kMin || aggregate.kind == AggregateKind::kMax) {
    return state.best.datum();
  }
  const bool sum = aggregate.kind == AggregateKind::kSum;
  const DataType& in = aggregate.arg->type();
  if (IsFloating(in.kind)) {
    if (!sum) return Datum::Real(TypeKind::kDouble, state.real / static_cast<double>(state.count));
    const bool single = in.kind == TypeKind::kFloat;
    return Datum::Real(in.kind,
                       single ? static_cast<double>(static_cast<float>(state.real)) : state.real);
  }
  if (IsInteger(in.kind)) {
    if (!sum) {
      return Datum::Real(TypeKind::kDouble,
                         static_cast<double>(state.exact) / static_cast<double>(state.count));
    }
    if (state.exact > std::numeric_limits<int64_t>::max() ||
        state.exact < std::numeric_limits<int64_t>::min()) {
      return ExecutionError("bigint out of range", Reason::kOutOfRange);
    }
    return Datum::BigInt(static_cast<int64_t>(state.exact));
  }
  Int128 total = state.exact;
  const bool computed =
      sum || AverageOfDecimals(state.exact, in.scale, static_cast<int64_t>(state.count), &total);
  if (!computed || !FitsPrecision(total, aggregate.type.precision))
    return ExecutionError("numeric field overflow", Reason::kNumericOverflow);
  return Datum::Decimal(total, aggregate.type.scale);
}

Status AggregateRun::Finish() {
  for (size_t i = 0; i < aggregates_.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(results_[i], Total(aggregates_[i], states_[i]));
  }
  return Status::Ok();
}

}  // namespace kalamdb::query

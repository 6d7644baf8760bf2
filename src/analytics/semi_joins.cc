#include "analytics/semi_joins.h"

#include <algorithm>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "scan/index_range.h"
#include "scan/probed_keys.h"
#include "scan/scan_cursor.h"
#include "scan/visibility.h"

namespace kalamdb::analytics {
namespace {

using Path = query::AccessPath::Kind;

// For one statement: the scans that are read ahead, and the memory of all their values.
constexpr size_t kMaxReadsAhead = 16;
constexpr size_t kMaxValueBytes = 2 << 20, kBytesPerValue = 192;
// For a column other than the key. More values tend to match so many rows that a walk is faster.
constexpr size_t kMaxValuesOfIndex = 512;

const DataType& TypeOf(const ScanColumn& column, const std::vector<ScanSource>& scans) {
  return scans[column.scan].schema().column(column.ordinal).type;
}

class SemiJoins {
 public:
  SemiJoins(std::vector<ScanSource>* scans, const query::Sources& sources,
            const query::RunContext& context)
      : scans_(*scans), sources_(sources), context_(context), few_(scans->size()) {}

  // A scan that has become short may shorten another, so the joins are tried until none changes.
  Status Apply(std::list<SemiJoin> open) {
    for (auto join = open.begin(); join != open.end() && reads_ < kMaxReadsAhead;) {
      KDB_ASSIGN_OR_RETURN(const bool worth, IsWorthIt(*join));
      if (!worth) {
        ++join;
        continue;
      }
      KDB_RETURN_IF_ERROR(Restrict(*join));
      open.erase(join);
      join = open.begin();
    }
    return {};
  }

 private:
  Result<bool> IsWorthIt(const SemiJoin& join) {
    const query::ScanSpec& from = scans_[join.from.scan].spec;
    const query::ScanSpec& to = scans_[join.to.scan].spec;
    if (from.ranking != nullptr || to.ranking != nullptr || to.path.NamesKeys()) return false;
    // The second reading must give the rows of the first.
    if (from.predicate != nullptr && from.predicate->changes_per_row()) return false;
    // Most rows that refer to a shared table refer to one of its rows.
    const bool takes_all = from.predicate == nullptr && !from.table->owned() &&
                           !query::PoliciesApply(*from.table, context_);
    if (takes_all && !IsKey(join.to)) return false;
    // DuckDB reads a few columns of all segments faster than we fetch scattered rows from them.
    if (!query::PoliciesApply(*to.table, context_)) {
      KDB_ASSIGN_OR_RETURN(const bool cold,
                           sources_.store->HasColdRows(context_.view.snapshot(), PrefixOf(to)));
      if (cold) return false;
    }
    const auto is_complete = [this](const catalog::IndexInfo& index) {
      return query::IsComplete(index, context_.view);
    };
    if (!std::ranges::all_of(to.table->indexes, is_complete)) return false;
    // How many rows these paths have shows only while they are read.
    const Path path = from.path.kind;
    if (path != Path::kKeyRange && path != Path::kSeqRange && path != Path::kWords) {
      KDB_ASSIGN_OR_RETURN(const bool few, ReadsFew(join.from.scan));
      if (!few) return false;
    }
    KDB_ASSIGN_OR_RETURN(const bool short_already, ReadsFew(join.to.scan));
    return !short_already;
  }

  [[nodiscard]] bool IsKey(const ScanColumn& column) const {
    return scans_[column.scan].schema().primary_key() == column.ordinal;
  }
  [[nodiscard]] std::string PrefixOf(const query::ScanSpec& spec) const {
    std::string prefix;
    query::AppendVisiblePrefix(*spec.table, context_, &prefix);
    return prefix;
  }

  Result<bool> ReadsFew(size_t scan) {
    if (few_[scan]) return *few_[scan];
    const query::ScanSpec& spec = scans_[scan].spec;
    Result<bool> few = spec.path.NamesKeys();
    if (!*few) few = query::LeadsToFew(sources_, spec, context_);
    if (few.ok() && !*few && spec.path.kind != Path::kIndex) {
      few = query::HasFewerKeys(sources_, storage::RowsWithPrefix(PrefixOf(spec)), context_.view,
                                query::kFewRowsToFetch);
    }
    if (!few.ok()) KDB_RETURN_IF_ERROR(CheckStop());
    return *(few_[scan] = few.ok() && *few);
  }

  // A scan that fails here says so again if DuckDB needs its rows.
  Status Restrict(const SemiJoin& join) {
    ++reads_;
    const DataType& type = TypeOf(join.to, scans_);
    std::vector<expr::ExprPtr> operands{expr::MakeColumn(join.to.ordinal, type)};
    const size_t most = IsKey(join.to) ? query::kFewRowsToFetch : kMaxValuesOfIndex;
    if (!AppendValues(join.from, most, &operands).ok()) return CheckStop();
    // A list needs a value, and this one equals none.
    if (operands.size() == 1)
      operands.push_back(expr::MakeConstant(Value(Datum::Null(type.kind)), type));
    query::ScanSpec& spec = scans_[join.to.scan].spec;
    KDB_ASSIGN_OR_RETURN(expr::ExprPtr predicate, expr::MakeCall("in", std::move(operands)));
    if (spec.predicate != nullptr) {
      KDB_ASSIGN_OR_RETURN(predicate, expr::MakeCall("and", {predicate, spec.predicate}));
    }
    spec.predicate = std::move(predicate);
    spec.path = query::ChooseAccessPath(*spec.table, spec.predicate, spec.include_deleted);
    few_[join.to.scan].reset();
    return {};
  }

  // Appends each value of the column once, as a constant.
  Status AppendValues(const ScanColumn& column, size_t most, std::vector<expr::ExprPtr>* out) {
    query::ScanCursor cursor(sources_, scans_[column.scan].spec, context_);
    // Probes walk eight rows for each key that they find.
    cursor.LimitRows((scans_[column.scan].spec.path.has_probes ? 10 : 1) * query::kFewRowsToFetch);
    std::set<std::string> keys;
    size_t bytes = value_bytes_;
    while (true) {
      KDB_ASSIGN_OR_RETURN(const bool found, cursor.Next());
      if (!found) break;
      const Datum value = cursor.row().Column(column.ordinal);
      if (value.null) continue;
      std::string key;
      KDB_RETURN_IF_ERROR(AppendKey(value, &key));
      const size_t size = key.size();
      if (!keys.insert(std::move(key)).second) continue;
      bytes += kBytesPerValue + 2 * size;
      if (bytes > kMaxValueBytes || keys.size() > most)
        return LimitExceeded("too many values to look up");
      out->push_back(expr::MakeConstant(Value(value), TypeOf(column, scans_)));
    }
    value_bytes_ = bytes;
    return {};
  }

  [[nodiscard]] Status CheckStop() const {
    const StopToken* const stop = query::StopOf(sources_, context_);
    return stop != nullptr ? stop->Check() : Status();
  }

  std::vector<ScanSource>& scans_;
  const query::Sources& sources_;
  const query::RunContext& context_;
  std::vector<std::optional<bool>> few_;  // by scan; nothing: not known yet
  size_t reads_ = 0, value_bytes_ = 0;
};

}  // namespace

bool CanSemiJoin(const SemiJoin& join, const std::vector<ScanSource>& scans) {
  if (join.from.scan == join.to.scan || scans[join.from.scan].lookup.table == nullptr ||
      scans[join.to.scan].lookup.table == nullptr) {
    return false;
  }
  const TypeKind from = TypeOf(join.from, scans).kind, to = TypeOf(join.to, scans).kind;
  if (IsInteger(from)) return IsInteger(to);
  return from == to && (from == TypeKind::kText || from == TypeKind::kUuid);
}

Result<std::vector<ScanSource>> ApplySemiJoins(std::vector<ScanSource> scans,
                                               const std::vector<SemiJoin>& joins,
                                               const query::Sources& sources,
                                               const query::RunContext& context) {
  KDB_RETURN_IF_ERROR(SemiJoins(&scans, sources, context).Apply({joins.begin(), joins.end()}));
  return scans;
}

}  // namespace kalamdb::analytics

#include "analytics/semi_joins.h"

#include <algorithm>
#include <functional>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "analytics/cold_scan.h"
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

class SemiJoins {
 public:
  SemiJoins(std::vector<ScanSource>* scans, const query::Sources& sources,
            const query::RunContext& context)
      : scans_(*scans), sources_(sources), context_(context), counts_(scans->size()) {}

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
    // The list of a whole shared table would match nearly every row.
    const bool takes_all = from.predicate == nullptr && !from.table->owned() && !HidesRows(from);
    if (takes_all && !IsKey(join.to)) return false;
    KDB_ASSIGN_OR_RETURN(const bool long_in_files, DuckDbReadsFiles(join.to.scan));
    if (long_in_files) return false;
    KDB_ASSIGN_OR_RETURN(const bool short_in_files, DuckDbReadsFiles(join.from.scan));
    if (short_in_files) return false;
    const auto is_complete = [this](const catalog::IndexInfo& index) {
      return query::IsComplete(index, context_.view);
    };
    if (!std::ranges::all_of(to.table->indexes, is_complete)) return false;
    // Whether a join is narrowed can show in an error that a dropped row would have caused. So it
    // must not depend on how many hidden rows meet a condition.
    const bool reads_all = from.path.kind == Path::kOwner && !from.path.has_probes;
    if (reads_all || (!HidesRows(from) && !IsUncounted(from))) {
      KDB_ASSIGN_OR_RETURN(const bool few, ReadsFew(join.from.scan));
      if (!few) return false;
    }
    if (HidesRows(to) || scans_[join.to.scan].has_page_for_each_row) return true;
    KDB_ASSIGN_OR_RETURN(const bool short_already, ReadsFew(join.to.scan));
    return !short_already;
  }

  // It reads a few columns of all segments faster than we fetch scattered or whole rows from them.
  Result<bool> DuckDbReadsFiles(size_t scan) {
    KDB_ASSIGN_OR_RETURN(const bool may_read,
                         MayReadSegments(scans_[scan].spec, sources_, context_));
    if (!may_read) return false;
    KDB_ASSIGN_OR_RETURN(const bool few, PathLeadsToFew(scan));
    return !few;
  }
  [[nodiscard]] bool HidesRows(const query::ScanSpec& spec) const {
    return query::PoliciesApply(*spec.table, context_);
  }
  // How many rows these paths have shows only while they are read.
  static bool IsUncounted(const query::ScanSpec& spec) {
    const Path path = spec.path.kind;
    return path == Path::kKeyRange || path == Path::kSeqRange || path == Path::kWords;
  }
  [[nodiscard]] bool IsKey(const ScanColumn& column) const {
    return scans_[column.scan].schema().primary_key() == column.ordinal;
  }

  Result<bool> ReadsFew(size_t scan) {
    const query::ScanSpec& spec = scans_[scan].spec;
    if (spec.path.NamesKeys()) return true;
    KDB_ASSIGN_OR_RETURN(const bool few, PathLeadsToFew(scan));
    if (few || spec.path.kind == Path::kIndex) return few;
    return CountOnce(&counts_[scan].table_is_small, [&] {
      std::string prefix;
      query::AppendVisiblePrefix(*spec.table, context_, &prefix);
      return query::HasFewerKeys(sources_, storage::RowsWithPrefix(prefix), context_.view,
                                 query::kFewRowsToFetch);
    });
  }
  Result<bool> PathLeadsToFew(size_t scan) {
    return CountOnce(&counts_[scan].path_is_short,
                     [&] { return query::LeadsToFew(sources_, scans_[scan].spec, context_); });
  }
  // A count that fails says no.
  Result<bool> CountOnce(std::optional<bool>* known, const std::function<Result<bool>()>& count) {
    if (*known) return **known;
    const Result<bool> few = count();
    if (!few.ok()) KDB_RETURN_IF_ERROR(CheckStop());
    return known->emplace(few.ok() && *few);
  }

  // Leaves the scan as it is if the other has too many rows or values, or fails. Such a failure
  // comes again if DuckDB needs the rows.
  Status Restrict(const SemiJoin& join) {
    ++reads_;
    std::vector<expr::ExprPtr> operands{expr::MakeColumn(join.to.ordinal, join.to.TypeIn(scans_))};
    const size_t most = IsKey(join.to) ? query::kFewRowsToFetch : kMaxValuesOfIndex;
    if (!AppendValues(join.from, most, &operands).ok()) return CheckStop();
    query::ScanSpec& spec = scans_[join.to.scan].spec;
    if (operands.size() == 1) {
      spec.path = {.kind = Path::kKeys};  // no key, so no row
      return {};
    }
    // One value would become an equality, which wins over every range, and which EXPLAIN shows.
    if (operands.size() == 2) operands.push_back(operands.back());
    Result<expr::ExprPtr> predicate = expr::MakeCall("in", std::move(operands));
    if (predicate.ok() && spec.predicate != nullptr) {
      predicate = expr::MakeCall("and", {*predicate, spec.predicate});
    }
    if (!predicate.ok()) return {};  // it would be nested too deeply
    spec.predicate = predicate.Take();
    spec.path = query::ChooseAccessPath(*spec.table, spec.predicate, spec.include_deleted);
    counts_[join.to.scan].path_is_short.reset();
    return {};
  }

  // Appends each value of the column once, as a constant.
  Status AppendValues(const ScanColumn& column, size_t most, std::vector<expr::ExprPtr>* out) {
    const query::ScanSpec& spec = scans_[column.scan].spec;
    query::ScanCursor cursor(sources_, spec, context_);
    if (IsUncounted(spec) && !HidesRows(spec)) cursor.LimitRows(query::kFewRowsToFetch);
    std::set<std::string> keys;
    size_t bytes = value_bytes_;
    for (size_t rows = 0;; ++rows) {
      KDB_ASSIGN_OR_RETURN(const bool found, cursor.Next());
      if (!found) break;
      if (rows == query::kFewRowsToFetch) return LimitExceeded("too many rows to look up");
      const Datum value = cursor.row().Column(column.ordinal);
      if (value.null) continue;
      std::string key;
      KDB_RETURN_IF_ERROR(AppendKey(value, &key));
      const size_t size = key.size();
      if (!keys.insert(std::move(key)).second) continue;
      bytes += kBytesPerValue + 2 * size;
      if (bytes > kMaxValueBytes || keys.size() > most)
        return LimitExceeded("too many values to look up");
      out->push_back(expr::MakeConstant(Value(value), column.TypeIn(scans_)));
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
  struct Counts {
    std::optional<bool> path_is_short, table_is_small;
  };
  std::vector<Counts> counts_;  // by scan
  size_t reads_ = 0, value_bytes_ = 0;
};

}  // namespace

Result<std::vector<ScanSource>> ApplySemiJoins(std::vector<ScanSource> scans,
                                               const std::vector<SemiJoin>& joins,
                                               const query::Sources& sources,
                                               const query::RunContext& context) {
  KDB_RETURN_IF_ERROR(SemiJoins(&scans, sources, context).Apply({joins.begin(), joins.end()}));
  return scans;
}

}  // namespace kalamdb::analytics

#include "ddl/staged_counters.h"

#include <fmt/format.h>

#include <algorithm>

#include "catalog/meta_keys.h"

namespace kalamdb::ddl {
namespace {

using catalog::SequenceInfo;

// Tells why an error names other bounds than the transaction sees.
Status ExplainBounds(const Status& status, const SequenceInfo& own, const SequenceInfo& shared) {
  const bool narrower = shared.min != own.min || shared.max != own.max;
  if (!narrower || status.code() != ErrorCode::kExecution) return status;
  return status.Prefixed("the committed bounds hold until COMMIT: ");
}

}  // namespace

// The definition is read each time, because the transaction's copy of it may also be older than the
// committed one.
Result<std::optional<SequenceInfo>> StagedCounters::AsShared(const SequenceInfo& sequence) const {
  KDB_ASSIGN_OR_RETURN(auto shared, committed_->FindSequence(sequence.ns, sequence.name));
  if (!shared || shared->counter != sequence.counter) return std::optional<SequenceInfo>();
  shared->min = std::max(shared->min, sequence.min);
  shared->max = std::min(shared->max, sequence.max);
  return shared;
}

Result<int64_t> StagedCounters::Next(const SequenceInfo& sequence, bool may_wait) {
  KDB_ASSIGN_OR_RETURN(const auto shared, AsShared(sequence));
  if (!shared) return below_->Next(sequence, may_wait);
  if (shared->increment != sequence.increment) {
    KDB_ASSIGN_OR_RETURN(const bool is_own_change,
                         staged_->ChangesAlone(catalog::SequenceKey(sequence.ns, sequence.name)));
    if (!is_own_change) {
      return Status(ErrorCode::kConflict,
                    fmt::format("sequence {} was changed by somebody else since; retry",
                                sequence.qualified()));
    }
    return InvalidOperation(
        fmt::format("sequence {} has another INCREMENT outside of this transaction: COMMIT before "
                    "taking a value, or RESTART it as well",
                    sequence.qualified()),
        Reason::kActiveTransaction);
  }
  const Result<int64_t> next = below_->Next(*shared, may_wait);
  if (!next.ok()) return ExplainBounds(next.status(), sequence, *shared);
  return *next;
}

Status StagedCounters::Set(const SequenceInfo& sequence, int64_t value, bool given) {
  KDB_ASSIGN_OR_RETURN(const auto shared, AsShared(sequence));
  if (!shared) return below_->Set(sequence, value, given);
  return ExplainBounds(below_->Set(*shared, value, given), sequence, *shared);
}

}  // namespace kalamdb::ddl

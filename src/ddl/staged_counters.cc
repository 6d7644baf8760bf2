#include "ddl/staged_counters.h"

#include <fmt/format.h>

namespace kalamdb::ddl {

// The definition is read each time, because the transaction's copy of it may also be older than the
// committed one.
Result<int64_t> StagedCounters::Next(const catalog::SequenceInfo& sequence, bool may_wait) {
  KDB_ASSIGN_OR_RETURN(const auto committed, committed_->FindSequence(sequence.ns, sequence.name));
  const bool shares_counter = committed && committed->counter == sequence.counter;
  if (shares_counter && committed->increment != sequence.increment) {
    return InvalidOperation(
        fmt::format("sequence {} has another INCREMENT outside of this transaction: COMMIT before "
                    "taking a value, or RESTART it as well",
                    sequence.qualified()),
        Reason::kActiveTransaction);
  }
  return below_->Next(sequence, may_wait);
}

}  // namespace kalamdb::ddl

// The second scan of a constraint that was added outside of a transaction.
//
// Such a statement scans the rows, commits the constraint, and scans again for rows that were
// written meanwhile. If one of these violates the constraint, the statement drops it. The commit
// also stores a job, which does the same if a crash or a change of the leader interrupts the
// statement.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ddl/deps.h"

namespace kalamdb::ddl {

struct Constraint {
  // kNewColumn: a column that can be added only to an empty table. On failure the statement drops
  // the column. The job treats it as kNotNull, because others may have written values into it by
  // then.
  enum class Kind : uint8_t { kCheck, kReference, kNotNull, kNewColumn };
  Kind kind = Kind::kCheck;
  std::string name;     // of the constraint, or of the column when the statement ran
  uint32_t column = 0;  // its id
};

// The job of one statement. It begins when this object ends, unless Finish has withdrawn it.
class PendingValidation {
 public:
  explicit PendingValidation(const Deps& deps) : deps_(deps) {}

  // Stores the job with the change that adds the constraint. A transaction needs none: its COMMIT
  // scans the rows.
  Status AddTo(catalog::MetaChange* change, const catalog::TablePtr& table, Constraint constraint);
  // Returns `scanned`, the outcome of the second scan, and drops the constraint if that is an
  // error. Others may have renamed the table or the column meanwhile. Takes the catalog's lock.
  Status Finish(const Scope& scope, const Status& scanned);
  [[nodiscard]] bool HasJob(std::string_view id) const { return job_ && job_->id() == id; }

 private:
  const Deps& deps_;
  catalog::TablePtr table_;  // null: AddTo was not called
  Constraint constraint_;
  std::optional<jobs::JobTicket> job_;
};

// The id of the job of a statement that has set the column's NOT NULL and may still drop it again.
// Empty: there is none. The caller holds the catalog's lock.
std::string JobThatValidatesNotNull(const Deps& deps, TableId table, uint32_t column);
// The conflict of a statement that needs this NOT NULL and cannot wait for that job.
Status NotNullIsChanging(const Column& column);

jobs::JobType ValidationType(const Deps& deps);

}  // namespace kalamdb::ddl

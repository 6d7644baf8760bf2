// The second scan of a constraint that was added outside of a transaction.
//
// Such a statement scans the rows, commits the constraint, and scans again for rows that were written
// meanwhile. If one of these violates the constraint, the statement drops it. The commit also stores
// a job, which does the same if a crash or a change of the leader interrupts the statement.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ddl/deps.h"

namespace kalamdb::ddl {

struct Constraint {
  enum class Kind : uint8_t { kCheck, kReference, kNotNull };
  Kind kind = Kind::kCheck;
  std::string name;  // kNotNull: of the column
};

// The job of one statement. It begins when this object ends, unless it was withdrawn.
class PendingValidation {
 public:
  explicit PendingValidation(const Deps& deps) : deps_(deps) {}

  // Stores the job with the change that adds the constraint. A transaction needs none: its COMMIT
  // scans the rows.
  Status AddTo(catalog::MetaChange* change, const catalog::TableInfo& table,
               const Constraint& constraint);
  // The rows satisfy the constraint, or it was dropped.
  void Withdraw();

 private:
  const Deps& deps_;
  std::optional<jobs::JobTicket> job_;
};

jobs::JobType ValidationType(const Deps& deps);

}  // namespace kalamdb::ddl

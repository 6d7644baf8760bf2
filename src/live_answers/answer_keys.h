// The keys that identify the rows of an answer, so that a client can replace a changed row: the
// columns of the group, or the keys of all tables.
#pragma once

#include <vector>

#include "binder/context.h"
#include "binder/plan_options.h"
#include "sql/ast.h"

namespace kalamdb::live {

struct AnswerKeys {
  enum class Kind : uint8_t {
    kOutputs,   // `outputs`, and the `added` last ones
    kDistinct,  // all outputs
    kOneRow,    // aggregates without GROUP BY
    kNone,      // rows differ by their values, or not at all
  };
  Kind kind = Kind::kNone;
  std::vector<size_t> outputs;
  size_t added = 0;
  bool grouped = false;  // the keys are what the query groups by, if anything
};

// Finds the keys of `select`. Those that it does not name are added to its outputs as _key1, _key2
// and so on. Rows that ORDER BY finds equal are ordered by the keys, so that they keep their places
// from run to run. The caller still has to check that the keys of an answer differ.
Result<AnswerKeys> AddKeys(sql::Select* select, const query::Sources& sources,
                           const query::PlanOptions& options);

}  // namespace kalamdb::live

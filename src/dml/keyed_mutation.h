// WHERE and SET of an UPDATE or DELETE as a function of one row, which the writer calls on the
// row's newest version.
#pragma once

#include <memory>
#include <vector>

#include "dml/assignments.h"
#include "dml/dml.h"
#include "dml/writer_context.h"

namespace kalamdb::query {

struct KeyedChange {
  WriterContext context;
  expr::ExprPtr predicate;
  std::vector<BoundAssignment> set;
  DmlKind kind;
  bool writes_matches;  // a row that matches is written, even when nothing in it changes
};

// The result of a mutation may depend on the row alone, so this computes NOW() and the like once,
// with `frame`. Null: the change has a value that differs each time, such as RANDOM() or a new id.
Result<std::shared_ptr<shard::Mutation>> MakeKeyedMutation(KeyedChange change,
                                                           expr::EvalFrame& frame);

}  // namespace kalamdb::query

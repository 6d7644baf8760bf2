// The value that a column gets when a statement gives it none.
#pragma once

#include "binder/context.h"
#include "catalog/table.h"
#include "expr/expr.h"

namespace kalamdb::query {

// The DEFAULT of a column, already of its type; NULL when it has none. Ids are fresh each time.
// `counters` is null for an assignment, which takes no value of a sequence.
Result<Datum> EvalDefault(const catalog::TableInfo& table, const Column& column,
                          shard::Counters* counters, expr::EvalFrame& frame,
                          TakenValues* taken = nullptr);
// Whether the default generates a new id each time.
bool IsGeneratedId(const ColumnDefault& value);
// Whether the key's default generates values that no row has, unless a client supplied the same.
bool GeneratesNewKeys(const Column& key);

}  // namespace kalamdb::query

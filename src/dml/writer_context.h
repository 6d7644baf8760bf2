// What the commit thread has, and may spend, when it evaluates the expressions of a statement.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "binder/context.h"
#include "catalog/write_cost.h"
#include "scan/row_rules.h"

namespace kalamdb::query {

// What the writer may spend on the expressions of one statement, for all rows together: about a
// tenth of a millisecond, during which no other write proceeds.
inline constexpr uint64_t kWriterUnits = 128 << 10;
// What each row costs of that budget, in addition to its bytes.
inline constexpr uint64_t kWriterUnitsPerRow = 64;
// Extra budget for each row that the statement found on a snapshot. It is small compared with the
// cost of writing the row.
inline constexpr uint64_t kWriterUnitsPerFoundRow = 128;

// The part of a run that the writer needs after the statement's own frame is gone: owns its
// parameters. Used by one thread at a time.
struct WriterContext {
  catalog::TablePtr table;
  std::vector<Value> params;
  std::string user;
  Role role = Role::kUser;
  int64_t now_micros = 0;
  IdSource* ids = nullptr;
  // With decide_before_submit the run's own thread decides, so it lends these. Else they are null.
  const expr::SequenceSource* sequences = nullptr;
  WorkMeter* run_work = nullptr;
  MemoryBudget* memory = nullptr;
  std::shared_ptr<const RowRules> rules;
  mutable WorkMeter writer_work;  // the bound on the writer's thread; fails with kDecideOutside
  uint64_t max_writes = 0;        // for CountWrites; 0: nothing is counted
  mutable uint64_t writes = 0;

  WriterContext(catalog::TablePtr t, std::shared_ptr<const RowRules> its_rules,
                const Sources& sources, const RunContext& context, size_t found_rows = 0)
      : table(std::move(t)),
        params(context.params.begin(), context.params.end()),
        user(context.user),
        role(context.role),
        now_micros(context.now_micros),
        ids(sources.ids),
        sequences(context.decide_before_submit ? context.sequences : nullptr),
        run_work(context.decide_before_submit ? context.work : nullptr),
        memory(context.decide_before_submit ? sources.memory : nullptr),
        rules(std::move(its_rules)),
        writer_work(nullptr, kWriterUnits + found_rows * kWriterUnitsPerFoundRow,
                    ErrorCode::kDecideOutside, "too much work to write"),
        max_writes(
            context.decide_before_submit || !catalog::HasEntries(*table) ? 0 : context.max_writes) {
  }
  [[nodiscard]] expr::EvalFrame Frame(Arena* arena) const;
  // For each row that a mutation changes, or deletes (`row` is empty). kDecideOutside: with their
  // long index entries the rows may exceed the run's limit of writes, so the statement must count.
  Status CountWrites(const StoredRow& old, std::string_view row) const;
};

}  // namespace kalamdb::query

// DDL of a transaction over several requests: seen by its own statements, and committed with its
// rows (docs/decisions/026-ddl-in-transactions-and-sequences.md).
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "base/memory_budget.h"
#include "catalog/staged_catalog.h"
#include "ddl/deps.h"
#include "jobs/jobs.h"
#include "shard/transaction.h"

namespace kalamdb::ddl {

class TransactionTables final : public shard::CommandExecutor {
 public:
  // `deps` and `memory` outlive it; `memory` may be null. `work` has the transaction's rows.
  TransactionTables(const Deps& deps, shard::Transaction* work, MemoryBudget* memory);
  ~TransactionTables() override;

  // The Deps for the transaction's statements: they see its tables, and their commits are staged
  // here.
  [[nodiscard]] const Deps& deps() const { return staged_; }
  // Keeps the job of a submitted change. The job begins when the transaction has committed.
  void Keep(jobs::JobTicket job) { jobs_.push_back(std::move(job)); }

  // The counter of a sequence is deleted unless the transaction commits.
  void KeepCounter(int64_t counter) { counters_.push_back(counter); }
  // COMMIT fails if somebody else changes this record of the catalog.
  Status RelyOn(const std::string& key) { return catalog_.RelyOn(key); }
  // The same for the rows of this table.
  void RelyOnRows(TableId table) { relied_on_.insert(table); }
  // See existing_rows.h.
  storage::ReadView RowsToJudge(TableId table);
  // Whether the table has no committed rows, because the transaction has created or emptied it.
  [[nodiscard]] bool HasMade(TableId table) const;
  [[nodiscard]] bool HasMade(TableId table, const catalog::IndexInfo& index) const;

  // The two steps of Submit. The first needs the catalog's lock. The second enters the
  // transaction's own rows into new indexes, which takes long with expressions, and needs none.
  // `stop` may be null.
  Status Stage(const catalog::MetaChange& change);
  Status Follow(const catalog::MetaChange& change, const StopToken* stop);
  // For changes of tables alone.
  void Submit(shard::Command command) override;
  void AddMetaListener(catalog::MetaListener* listener) override {
    deps_.executor->AddMetaListener(listener);
  }

  // Commits the changes together with the transaction's rows, within the limits of the caller's
  // role. kConflict: somebody else has changed what the changes depend on.
  Status Commit(const Scope& caller, const StopToken& stop);

 private:
  // Tries the new rules of a table on its newest rows, and adds to `rows` what the writer has to
  // do for its new indexes and references.
  Status Prove(const catalog::StagedCatalog::StagedTable& table, const Scope& caller,
               const StopToken& stop, std::vector<shard::RowCommand>* rows);
  // Gives the writer what the final version of a table needs for rows that were staged earlier.
  Status Complete(shard::RowCommand* part, const StopToken& stop);
  Status CheckTableLimits();
  // kConflict: a policy that was made meanwhile looks into a table that the transaction changes.
  Status CheckPoliciesOfOthers() const;
  // What follows the commit, with the catalog's lock held.
  Status Finish(int64_t replaced_millis);
  // Claims memory for all that is staged and presented, and `more`.
  Status Hold(uint64_t more);
  Result<TableId> TakeTableId();

  const Deps& deps_;
  shard::Transaction& work_;
  catalog::StagedCatalog catalog_;
  Deps staged_;
  MemoryClaim memory_;
  std::vector<jobs::JobTicket> jobs_;
  std::vector<int64_t> counters_;
  std::set<TableId> judged_, relied_on_;
  uint64_t presented_bytes_ = 0;
};

// Runs multi-step DDL in the open transaction, or else in a new one. `steps` may be called again
// after a conflict.
using DdlSteps = std::function<Result<Report>(const Deps& staged)>;
Result<Report> Atomically(const Deps& deps, const Scope& scope, const StopToken& stop,
                          const DdlSteps& steps);

// Starts the job of a submitted change: now, or when the transaction has committed.
void ReleaseJob(const Deps& deps, jobs::JobTicket job);

// Checks a namespace that has `tables` tables. kInvalidOperation: only an administrator may create
// more.
Status CheckTableLimit(const Deps& deps, const std::string& ns, size_t tables);

}  // namespace kalamdb::ddl

// DDL of a transaction over several requests: seen by its own statements, and committed with its
// rows (docs/decisions/026-ddl-in-transactions-and-sequences.md).
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/memory_budget.h"
#include "catalog/staged_catalog.h"
#include "ddl/deps.h"
#include "ddl/staged_counters.h"
#include "jobs/jobs.h"
#include "shard/transaction.h"

namespace kalamdb::ddl {

class TransactionTables final : public Committer {
 public:
  // `deps` and `memory` outlive it; `memory` may be null. `work` has the transaction's rows.
  TransactionTables(const Deps& deps, Role caller, shard::Transaction* work, MemoryBudget* memory);
  ~TransactionTables() override;

  // The Deps for the transaction's statements: they see its tables, and their commits are staged
  // here.
  [[nodiscard]] const Deps& deps() const { return staged_; }

  [[nodiscard]] bool stages() const override { return true; }
  Status Apply(const Deps&, catalog::MetaChange change) override;
  Status ApplyIndex(const Deps&, catalog::MetaChange change,
                    std::unique_lock<catalog::DdlLock> lock, const StopToken& stop) override;
  Status AddJobForRows(const Deps&, catalog::MetaChange*, jobs::JobRequest,
                       std::optional<jobs::JobTicket>*) override {
    return {};
  }
  void StartJob(jobs::JobTicket job) override { jobs_.push_back(std::move(job)); }
  storage::ReadView RowsToJudge(const Deps&, TableId table) override;
  [[nodiscard]] bool HasMade(TableId table) const override;
  [[nodiscard]] bool HasMadeIndex(TableId table, const catalog::IndexInfo& index) const override;
  Status RelyOn(const std::string& key) override { return catalog_.RelyOn(key); }
  void RelyOnIndexName(const std::string& ns, const std::string& name) override {
    catalog_.RelyOnIndexName(ns, name);
  }
  void RelyOnRows(TableId table) override { relied_on_.insert(table); }
  Status RelyOnOwnRows(const catalog::TableInfo& table, const std::string& user) override;
  void KeepCounter(int64_t counter) override { new_counters_.push_back(counter); }

  // Commits the changes together with the transaction's rows, within the limits of the caller's
  // role. kConflict: somebody else has changed what the changes depend on.
  Status Commit(const Scope& caller, const StopToken& stop);

 private:
  // The two steps of Apply. The first needs the catalog's lock. The second brings the transaction's
  // own rows in line with the changed tables, and needs none. `stop` may be null.
  Status Stage(const catalog::MetaChange& change);
  Status Follow(const catalog::MetaChange& change, const StopToken* stop);
  // Tries the new rules of a table on its newest rows, and adds to `rows` what the writer has to
  // do for its new indexes and references.
  Status Prove(const catalog::StagedCatalog::StagedTable& table, const StopToken& stop,
               std::vector<shard::RowCommand>* rows);
  // Gives the writer what the final version of a table needs for rows that were staged earlier.
  Status Complete(shard::RowCommand* part, const StopToken& stop);
  // kConflict: a policy that was made meanwhile looks into a table that the transaction changes.
  Status CheckPoliciesOfOthers() const;
  // Claims memory for all that is staged and presented, and `more`.
  Status Hold(uint64_t more);
  Result<TableId> TakeTableId();

  const Deps& deps_;
  const Role caller_;
  shard::Transaction& work_;
  catalog::StagedCatalog catalog_;
  StagedCounters counters_;
  Deps staged_;
  MemoryClaim memory_;
  std::vector<jobs::JobTicket> jobs_;
  std::vector<int64_t> new_counters_;
  std::set<TableId> judged_, relied_on_;
  // By the user of each statement, who under EXECUTE AS USER is not the one that commits.
  std::map<TableId, std::set<std::string>> sole_users_;
  uint64_t presented_bytes_ = 0;
};

// Runs multi-step DDL in the open transaction, or else in a new one. `steps` may be called again
// after a conflict.
using DdlSteps = std::function<Result<Report>(const Deps& staged)>;
Result<Report> Atomically(const Deps& deps, const Scope& scope, const StopToken& stop,
                          const DdlSteps& steps);

}  // namespace kalamdb::ddl

// The FOREIGN KEYs of rows that a transaction has written, and that a policy is about to see.
//
// The writer checks references at COMMIT, and only of the rows that are left by then. But a policy
// grants rights at once. So a staged row must have its parents before a policy sees it (decision 067).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <vector>

#include "base/status.h"
#include "base/work_meter.h"
#include "catalog/table.h"
#include "storage/read_view.h"

namespace kalamdb::shard {

// Of one transaction. Look-ups read only SHARED tables, so only those matter here.
class StagedReferences {
 public:
  // The SHARED table as the transaction has written it; null: it has not.
  using WrittenTable = std::function<catalog::TablePtr(TableId)>;
  // `staged`, which `view` shows, outlives it.
  StagedReferences(storage::ReadView view, const storage::StagedRows* staged, WrittenTable written)
      : view_(std::move(view)), staged_(staged), written_(std::move(written)) {}

  // Call it before a policy reads `table`. kConstraintViolation: a staged row of that table lacks a
  // parent, or a staged parent does. The threads of one statement may call it together. `work` may be null.
  Status BeforeLookUp(TableId table, WorkMeter* work);
  // Staged rows were taken back, and parents may be among them.
  void OnRollback() { checked_until_.clear(); }
  // The transaction has changed the table. A new index of it lacks the committed rows, so references
  // to it are left to the writer.
  void OnTableChanged(TableId table) { changed_.insert(table); }

 private:
  // Checks the rows that were staged since the last check, and returns the _seq of the last one.
  // Adds the tables of their staged parents to `open`.
  Result<int64_t> CheckNewRows(const catalog::TableInfo& table, std::vector<TableId>* open,
                               WorkMeter* work);

  const storage::ReadView view_;
  const storage::StagedRows* const staged_;
  const WrittenTable written_;
  std::mutex mutex_;                          // of BeforeLookUp
  std::map<TableId, int64_t> checked_until_;  // staged rows up to this _seq had their parents
  std::set<TableId> changed_;
};

}  // namespace kalamdb::shard

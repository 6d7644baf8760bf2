// What a transaction's FOREIGN KEYs must hold beyond the writer's check, once policies depend on them.
//
// The writer checks at COMMIT that the rows which are left have some parent. But a policy grants
// rights at once, from the transaction's view. So a staged row must have its parents before a policy
// sees it, and a new row must keep the parent that the policies have seen (decision 067).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <span>

#include "base/status.h"
#include "base/work_meter.h"
#include "catalog/stored_row.h"
#include "shard/references.h"
#include "storage/read_view.h"

namespace kalamdb::shard {

// Of one transaction. Look-ups read only SHARED tables, so only those matter here.
class StagedReferences {
 public:
  // The SHARED table as the transaction has written it; null: it has not.
  using WrittenTable = std::function<catalog::TablePtr(TableId)>;
  // `store` and `staged` outlive it.
  StagedReferences(const storage::HotStore* store, const storage::SnapshotPtr& snapshot,
                   const storage::StagedRows* staged, WrittenTable written)
      : store_(store),
        staged_(staged),
        view_(store, snapshot, staged),
        written_(std::move(written)) {}

  // Call it before a policy reads the `columns` (ids) of `table`. kConstraintViolation: a staged row
  // of that table lacks a parent, or a staged parent does. The threads of one statement may call it
  // together. `work` may be null.
  Status BeforeLookUp(const catalog::TablePtr& table, std::span<const uint32_t> columns,
                      WorkMeter* work);
  // Staged rows were taken back, and parents may be among them.
  void OnRollback() { checked_until_.clear(); }
  // The transaction has changed the table. A new index of it lacks the committed rows, so references
  // to it are left to the writer.
  void OnTableChanged(TableId table) { changed_.insert(table); }
  // Call it at COMMIT for each written table. kConstraintViolation: as above. kConflict: somebody
  // has changed what policies have read of a parent.
  [[nodiscard]] Status CheckAtCommit(const catalog::TableInfo& table) const;

 private:
  struct LookedUp {
    catalog::TablePtr table;
    std::set<uint32_t> columns;
  };
  using VisitParent =
      std::function<Status(const catalog::ReferenceInfo&, TableId parent_table, const ParentKey&)>;
  // Of the live rows that were staged after the _seq `after`. Returns the _seq of the last row.
  Result<int64_t> ForEachParent(const catalog::TableInfo& table, int64_t after,
                                const VisitParent& visit) const;

  const storage::HotStore* const store_;
  const storage::StagedRows* const staged_;
  const storage::ReadView view_;
  const WrittenTable written_;
  std::mutex mutex_;  // of BeforeLookUp
  std::map<TableId, LookedUp> looked_up_;
  std::map<TableId, int64_t> checked_until_;  // staged rows up to this _seq had their parents
  std::set<TableId> changed_;
  bool saw_staged_rows_ = false;
};

}  // namespace kalamdb::shard

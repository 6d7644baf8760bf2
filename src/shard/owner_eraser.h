// Erases what belongs to one owner from all tables, and every key that names the owner.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/stop_token.h"
#include "catalog/catalog.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// It erases all rows that were submitted before Erase is called. From then on, until it is
// destroyed, writes for the owner are refused: they would lose their index entries or files.
class OwnerEraser {
 public:
  OwnerEraser(storage::HotStore* store, catalog::Catalog* catalog, CommandExecutor* executor,
              std::string owner)
      : store_(store), catalog_(catalog), executor_(executor), owner_(std::move(owner)) {}

  // Erases in small commands, so that other writes continue. Returns the number of erased rows,
  // including tombstones. If `stop` ends it with an error, the next call erases the rest.
  Result<size_t> Erase(const StopToken& stop);
  // storage::OwnerPrefix of the owner's part of each table that has owners.
  [[nodiscard]] Result<std::vector<std::string>> Scopes() const;
  // The key ranges in which files may still hold data of the owner.
  [[nodiscard]] Result<std::vector<storage::KeyRange>> Ranges() const;

 private:
  [[nodiscard]] Result<std::vector<TableId>> OwnedTables() const;
  Status AddDroppedTables(std::vector<storage::KeyRange>* ranges) const;
  [[nodiscard]] Result<std::vector<storage::KeyRange>> IndexRanges(TableId id) const;
  Status DeleteEntries(TableId id, storage::WriteBatch* batch) const;
  Result<size_t> EraseRows(TableId id, const StopToken& stop);
  Status DeleteLeftEntries(storage::WriteBatch* batch) const;
  Status EraseTraces(const std::vector<TableId>& tables, const StopToken& stop);

  storage::HotStore* const store_;
  catalog::Catalog* const catalog_;
  CommandExecutor* const executor_;
  const std::string owner_;
  std::shared_ptr<const std::string> fence_;  // Command::fenced_owner
};

}  // namespace kalamdb::shard

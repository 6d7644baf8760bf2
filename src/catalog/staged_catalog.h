// The catalog as one transaction sees it: what is committed, and above it all that the
// transaction has created, altered and dropped. Nobody else sees these before they are committed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "catalog/catalog.h"

namespace kalamdb::catalog {

// For one statement at a time.
class StagedCatalog final : public Catalog {
 public:
  // `below` and `store` outlive it. `take_id`: a table id that nobody else will get.
  StagedCatalog(Catalog* below, storage::HotStore* store, std::function<Result<TableId>()> take_id);

  Result<TablePtr> FindTable(std::string_view ns, std::string_view name) override;
  Result<TablePtr> FindTableById(TableId id) override;
  [[nodiscard]] Status CheckNamesMeantTheSame(const TableInfo& table,
                                              const storage::Snapshot& snapshot,
                                              WorkMeter* work) const override;
  [[nodiscard]] bool IsStaged(TableId id) const override { return tables_.contains(id); }
  Result<Record> ReadRecord(std::string_view key) const override;
  Status WalkRecords(const std::string& prefix, const RecordVisitor& visit) const override;
  DdlLock& ddl_lock() override { return below_->ddl_lock(); }

  // Stages the result of a Prepare function instead of committing it. The caller holds ddl_lock().
  // kLimit: the tables that it would keep exceed their owner's share, which holds for `caller`.
  Status Stage(const MetaChange& change, Role caller);
  // Combine fails if somebody else changes this record from now on.
  Status RelyOn(const std::string& key);
  // Combine fails if two indexes of the namespace have this name by then.
  void RelyOnIndexName(const std::string& ns, const std::string& name);
  // Whether the transaction has changed the definition with this key, and nobody else has since.
  Result<bool> ChangesAlone(const std::string& key) const;
  // All records that were staged, and the deletion of what dropped tables and indexes hold.
  // The transaction's indexes count as built in them. Tables, views and columns that replace others
  // date from `replaced_millis` (see ReplacesRows). kConflict: somebody else has changed one of the
  // records, or has made something that does not fit them. The caller holds ddl_lock() until the
  // result is committed.
  Result<MetaChange> Combine(int64_t replaced_millis);
  // Empty unless a table is truncated. In that case the deletions go here instead of into Combine's
  // change, because live queries read the former rows from a snapshot of that commit.
  [[nodiscard]] MetaChange Leftovers() const;

  struct StagedTable {
    TablePtr now;         // null: it was dropped
    TablePtr committed;   // what the transaction found under this id; null: the id is new
    TableId empties = 0;  // the committed table whose place it takes; 0: none

    // Whether the transaction has made the index.
    [[nodiscard]] bool IsNew(const IndexInfo& index) const {
      return committed == nullptr || index.number > committed->last_index;
    }
  };
  [[nodiscard]] const std::map<TableId, StagedTable>& tables() const { return tables_; }
  // Namespaces that have more tables once it is committed.
  [[nodiscard]] std::vector<std::string> GrownNamespaces() const;
  [[nodiscard]] size_t bytes() const { return bytes_; }

 private:
  [[nodiscard]] bool EmptiesTable() const;
  Status WalkTableRecords(std::string_view ns, const TableRecordVisitor& visit) const override;
  Result<TableId> TakeTableId() override { return take_id_(); }
  Status StageWrite(const storage::BatchedWrite& write, Role caller);
  Status StageTable(const storage::BatchedWrite& write, Role caller);
  Status NoteChangedType(const std::string& key);
  Status CheckConflicts();
  Status CheckIndexNames();
  // Whether the name of the table meant other rows until the commit.
  // Clients have read that meanwhile, so the time of the statement does not tell the two apart.
  [[nodiscard]] bool ReplacesRows(const StagedTable& staged) const;
  // Whether the transaction has changed a committed record with this key.
  [[nodiscard]] bool HadRecord(const std::string& key) const;
  Result<std::string> DatedView(const std::string& key, const std::string& record,
                                int64_t replaced_millis);
  // Whether all that the table depends on is there, and is as the table knows it.
  Status CheckDependencies(const TableOutline& table);
  // Whether the namespace is there, and at most one table, view or sequence in it has the name.
  Status CheckPlace(const std::string& ns, const std::string& name);

  Catalog* const below_;

  const std::function<Result<TableId>()> take_id_;
  std::map<std::string, Record, std::less<>> records_;
  // What was committed when the transaction first changed a definition, or relied on it.
  std::map<std::string, Record, std::less<>> replaced_;
  std::map<TableId, StagedTable> tables_;
  std::map<std::string, std::set<std::string>> index_names_;  // by namespace
  std::set<std::string> changed_types_;  // redefined or dropped by earlier statements
  storage::WriteBatch ranges_;           // deletes of rows and index entries
  size_t bytes_ = 0;
};

}  // namespace kalamdb::catalog

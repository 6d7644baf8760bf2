// Writes of several statements that are committed together. Until then only these statements see
// them.
//
// Each statement is decided at once, on the view of the transaction, as the writer would decide it
// on the newest rows. What is left for COMMIT is one write for each row: its last version, and
// which committed version it replaces. The writer refuses all of it if one of those is no longer
// the newest.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory_budget.h"
#include "base/status.h"
#include "shard/command.h"
#include "shard/staged_references.h"
#include "storage/read_view.h"

namespace kalamdb::shard {

// For one statement at a time; that statement may read on several threads.
class Transaction {
 public:
  // `store` and `memory` outlive it. `max_bytes`: of all rows that it writes. `memory` may be null.
  Transaction(const storage::HotStore* store, uint64_t max_bytes, MemoryBudget* memory);
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // The store as it was when the transaction began, plus the transaction's writes. Valid as long as
  // the transaction lives.
  [[nodiscard]] storage::ReadView view() const {
    return storage::ReadView(store_, snapshot_, &staged_);
  }

  // Like view(), but without the transaction's writes.
  [[nodiscard]] storage::ReadView FirstView() const { return storage::ReadView(store_, snapshot_); }

  // The store as it is now, plus exactly the writes that TakeWrites will return. For COMMIT: no
  // statement may follow.
  [[nodiscard]] storage::ReadView NewestView();

  // For the look-ups of policies.
  StagedReferences* references() { return &references_; }

  // The transaction itself has changed the table, or dropped it (null). The rows that it wrote
  // enter new indexes, and are committed under this version, or not at all. Savepoints must be
  // sealed. After an error the transaction is of no use. `stop` may be null.
  Status Follow(TableId id, const catalog::TablePtr& table, const StopToken* stop);

  // Does all of `rows` or nothing, and answers as the writer does; nothing in it may be for a
  // STREAM table. kRetry: the table changed, or a generated key was there already. kLimit: beyond
  // `max_bytes`. `work` pays for the rows that it reads.
  CommandOutcome Write(std::vector<RowCommand> rows, WorkMeter* work = nullptr);

  // Topic writes are committed with the rows. kInvalidOperation: there are too many.
  static constexpr size_t kMaxTopicWrites = 1000;
  Status Write(TopicWrite write);

  static constexpr size_t kMaxSavepoints = 1000;
  static constexpr size_t kMaxSavepointName = 128;  // bytes
  // kInvalidOperation: there are too many savepoints.
  Status SetSavepoint(std::string name);
  // Takes back what was written since, and keeps the savepoint. kNotFound: there is none of that
  // name.
  Status RollbackTo(std::string_view name);
  // Forgets the savepoint and those that were set after it.
  Status ReleaseSavepoint(std::string_view name);

  // From now on the existing savepoints can be released, but not rolled back to.
  void SealSavepoints();

  // Returns the command that commits all writes; it is empty if there are none. The transaction is
  // of no use afterwards. kRetry from the writer means that a table was changed since the first
  // write to it.
  Command TakeWrites();

  // An INSERT, UPDATE or DELETE runs. It counts even if it finds no row to write.
  void NoteWritingStatement() { has_writing_statement_ = true; }
  [[nodiscard]] bool has_writing_statement() const { return has_writing_statement_; }

  [[nodiscard]] size_t rows() const { return staged_.size(); }
  [[nodiscard]] size_t bytes() const { return staged_.bytes(); }
  [[nodiscard]] size_t tables() const { return parts_.size(); }

 private:
  struct Part {
    catalog::TablePtr table;  // null: the transaction has dropped it
    std::string owner;
    size_t number = 0;                      // how many parts there were before it
    std::vector<uint32_t> arbiters = {};    // of all its RowCommands
    std::optional<int64_t> judged_at = {};  // likewise
  };
  struct Savepoint {
    std::string name;
    size_t mark;
    size_t topic_writes;
    size_t parts;
    bool sealed = false;
  };
  // Where the current write goes.
  struct Target {
    const catalog::TableInfo* table;
    std::string_view owner;
    std::string_view scope;
    int64_t* last_seq;
    bool on_conflict = false;  // the statement has ON CONFLICT for a unique index
  };

  Status WritePart(RowCommand* part, WorkMeter* work, CommandOutcome* outcome);
  // What was staged for `w`; null: it changes nothing.
  Result<const storage::StagedRow*> WriteRow(const Target& to, RowWrite* w, WorkMeter* work,
                                             CommandOutcome* outcome);
  Status Keep(const storage::StagedRowPtr& row);
  // Stages the rows of a part again, with entries for the indexes behind `last_entered`.
  Status Reindex(const Target& to, uint32_t last_entered, const StopToken* stop);
  // Adds the entries of a row for the indexes after `last_entered`, and remembers the entries that
  // must be unique.
  Status EnterIndexes(const Target& to, storage::StagedRow* row, uint32_t last_entered = 0);
  // kAlreadyExists: another row has the same values in a unique index as one of those just written.
  Status CheckUnique(const Target& to) const;
  [[nodiscard]] Result<bool> IsTaken(const Target& to, const std::string& entry,
                                     const std::string& row_key) const;
  // Null: no row of it was written, it is dropped, or it is no SHARED table.
  [[nodiscard]] catalog::TablePtr WrittenSharedTable(TableId id) const;
  Result<int64_t*> LastSeq(const catalog::TableInfo& table, std::string_view owner);
  [[nodiscard]] std::vector<Savepoint>::iterator Find(std::string_view name);

  const storage::HotStore* const store_;
  const uint64_t max_bytes_;
  const storage::SnapshotPtr snapshot_;
  MemoryClaim memory_;
  storage::StagedRows staged_;
  std::map<std::string, Part, std::less<>> parts_;  // by storage::OwnerPrefix
  StagedReferences references_;
  // By shard, of what was staged; 0: nothing was. Rows have these _seq for the transaction alone:
  // above those of its snapshot, and not above those that the writer will give them.
  std::vector<int64_t> last_seqs_;
  std::vector<TopicWrite> topic_writes_;
  std::vector<Savepoint> savepoints_;
  bool has_writing_statement_ = false;
  struct Claim {
    const storage::StagedRow* row;
    size_t entry;  // of its entries
    const catalog::IndexInfo* index;
  };
  std::vector<Claim> claims_;  // of the current command
  std::string key_;            // a buffer
};

}  // namespace kalamdb::shard

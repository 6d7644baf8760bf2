// The bounds on what one statement or one transaction writes: its bytes, and its rows and index
// entries.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "binder/context.h"
#include "scan/scan.h"
#include "shard/command.h"

namespace kalamdb::query {

// Refuses a commit of more than `most` rows and index entries; 0: there is no limit.
Status CheckWriteCount(uint64_t most, const std::vector<shard::RowCommand>& rows);

// Accounts for the memory and the writer's time that a statement's prepared writes take.
class WriteMemory {
 public:
  WriteMemory(const Sources& sources, const RunContext& context)
      : limit_(context.max_write_bytes),
        max_writes_(context.max_writes),
        user_bytes_(context.user.size()),
        budget_(sources.memory),
        claim_(sources.memory),
        work_(context.work) {}
  // kInvalidOperation when the statement writes too much, kUnavailable when all statements do.
  // `old`: the row that it replaces or deletes, where that is known.
  Status Add(const catalog::TableInfo& table, const shard::RowWrite& write,
             const StoredRow* old = nullptr, bool deletes = false);
  // Stems the row for the table's full-text indexes, so that the writer need not, and counts the
  // result as Add does. The new row is that of `write`, unless `deletes` is set.
  Status AddWords(const catalog::TableInfo& table, const StoredRow* old, bool deletes,
                  shard::RowWrite* write);
  // For a write that has grown since Add.
  Status AddBytes(size_t bytes);
  // Kept until the statement is answered; null when that is not worth it.
  std::shared_ptr<const MemoryClaim> Keep();

 private:
  Status Check();
  // Counts the possible cost of index expressions before they are computed.
  Status AddComputed(const catalog::TableInfo& table, size_t row_bytes, const StoredRow* old);
  // Bytes of the owner and the primary key, which each posting and each file reference repeats.
  [[nodiscard]] size_t KeyBytes(const catalog::TableInfo& table, const StoredRow& row) const;

  uint64_t limit_, max_writes_;
  size_t user_bytes_;
  uint64_t bytes_ = 0, writes_ = 0;
  // max_writes_ does not hold for a single row, which may be added more than once.
  const catalog::TableInfo* first_table_ = nullptr;
  std::string first_key_;
  bool several_rows_ = false;
  bool stores_rows_ = false;  // it does not only delete
  MemoryBudget* budget_;
  MemoryClaim claim_;
  WorkMeter* work_;
};

}  // namespace kalamdb::query

// CREATE, ALTER and DROP SEQUENCE, and the sequences of columns.
#pragma once

#include <string>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreateSequence(const Deps& deps, const Scope& scope, const sql::CreateSequence& s,
                              const StopToken& stop);
Result<Report> AlterSequence(const Deps& deps, const Scope& scope, const sql::AlterSequence& s,
                             const StopToken& stop);
Result<Report> DropSequence(const Deps& deps, const Scope& scope, const sql::DropSequence& s,
                            const StopToken& stop);

// All that follows needs the catalog's lock.

// Stores the sequence with these options, and updates the tables that have a copy of it. Call it in
// a transaction.
Status ChangeSequence(const Deps& deps, const Scope& scope, catalog::SequenceInfo sequence,
                      const sql::SequenceOptions& options);

// Keeps TableInfo::sequences right while one statement defines or drops columns.
class ColumnSequences {
 public:
  // `table` is the version that is being made; it has its names.
  ColumnSequences(const Deps& deps, const Scope& scope, catalog::TableInfo* table)
      : deps_(deps), scope_(scope), table_(*table) {}

  // The column is new, or has another default: makes the sequence that `spec` asks for, or finds
  // the one that the default names.
  Status Define(const sql::ColumnSpec& spec, Column* column);
  // The column is dropped, or is no longer an identity. Nothing else uses a sequence that it owns.
  void Drop(uint32_t column);
  // Adds the sequences that were made and dropped to the change of the table.
  void AddTo(catalog::MetaChange* change) const { change->batch.Append(writes_); }

 private:
  Result<catalog::SequenceInfo> Make(sql::SequenceOptions options, const Column& column);
  Result<std::string> NameFor(const sql::TableName& given, const Column& column) const;

  const Deps& deps_;
  const Scope& scope_;
  catalog::TableInfo& table_;
  storage::WriteBatch writes_;
};

}  // namespace kalamdb::ddl

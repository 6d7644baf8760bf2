// The two ways in which DDL takes effect: at once, or with a transaction
// (ddl/transaction_tables.h). A statement talks to Deps::committer, and so is written once for
// both.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "base/stop_token.h"
#include "catalog/catalog.h"
#include "jobs/jobs.h"
#include "storage/read_view.h"

namespace kalamdb::ddl {

struct Deps;

class Committer {
 public:
  virtual ~Committer() = default;

  // Whether changes wait for a COMMIT, which checks new rules against the newest rows.
  [[nodiscard]] virtual bool stages() const = 0;

  // Commits the change and waits for that, or stages it. The caller holds the catalog's lock.
  virtual Status Apply(const Deps& deps, catalog::MetaChange change) = 0;
  // The same for a change that adds an index. A transaction enters its own rows, which takes long
  // with expressions, and releases `lock` before that.
  virtual Status ApplyIndex(const Deps& deps, catalog::MetaChange change,
                            std::unique_lock<catalog::DdlLock> lock, const StopToken& stop) = 0;

  // Stores with `change` a job that brings the existing rows in line with it. A transaction leaves
  // `job` empty, because its COMMIT does that work.
  virtual Status AddJobForRows(const Deps& deps, catalog::MetaChange* change,
                               jobs::JobRequest request, std::optional<jobs::JobTicket>* job) = 0;
  // Starts the job of an applied change once that change is committed.
  virtual void StartJob(jobs::JobTicket job) = 0;

  // See existing_rows.h.
  virtual storage::ReadView RowsToJudge(const Deps& deps, TableId table) = 0;

  // The rest concerns the time between a statement and its COMMIT. Without a transaction there is
  // no such time, and nothing to do.

  // Whether the table has no committed rows, because the transaction has created or emptied it.
  [[nodiscard]] virtual bool HasMade(TableId) const { return false; }
  // Whether the transaction has made the index, so that its COMMIT enters all rows.
  [[nodiscard]] virtual bool HasMadeIndex(TableId, const catalog::IndexInfo&) const {
    return false;
  }
  // COMMIT fails if somebody else changes the record of the catalog with this key.
  virtual Status RelyOn(const std::string& /*key*/) { return {}; }
  // The same if somebody else gives this name to an index in the namespace.
  virtual void RelyOnIndexName(const std::string& /*ns*/, const std::string& /*name*/) {}
  // The same if somebody else changes the rows of this table.
  virtual void RelyOnRows(TableId) {}
  // Fails if others than `user` have rows in the transaction's snapshot of the table, which new
  // rules are tried on. COMMIT fails if they have rows by then (binder/own_rows.h).
  virtual Status RelyOnOwnRows(const catalog::TableInfo&, const std::string& /*user*/) {
    return {};
  }
  // The new counter of a sequence is deleted unless the transaction commits.
  virtual void KeepCounter(int64_t /*counter*/) {}
};

// Commits each change by itself. It has no state, and all statements share it.
Committer* AtOnce();

}  // namespace kalamdb::ddl

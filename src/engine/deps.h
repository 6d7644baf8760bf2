// What the engine's parts share.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "admin/deps.h"
#include "base/activity.h"
#include "base/memory_guard.h"
#include "engine/statement_metrics.h"
#include "shard/executor.h"
#include "system/cost_book.h"
#include "system/running_statements.h"
#include "workers/workers.h"

namespace kalamdb::engine {

class TransactionBook;

using ddl::MakeAuditEntry;
using ddl::MostWritesOf;
using ddl::RecordAudit;
using ddl::Scope;
using query::Report;

using ddl::CommitPaused;

// The rooms below, as the engine calls them. Not owned; all outlive the engine.
struct EngineDeps : admin::Deps {
  TransactionBook* transactions = nullptr;
  workers::Workers* workers = nullptr;
  StatementMetrics* metrics = nullptr;           // null: nobody counts
  system::RunningStatements* running = nullptr;  // null: they are not listed
  system::CostBook* costs = nullptr;             // likewise
  MemoryGuard* memory_guard = nullptr;           // null: the process has no budget
  ActivityMonitor* activity = nullptr;           // touched by every request; may be null
  // Set when the server shuts down, which stops running statements. May be null.
  const std::atomic<bool>* stopping = nullptr;
  // Ends a live query by its id; errors as KILL LIVE QUERY reports them. Null without live queries.
  std::function<Status(std::string_view live_id)> kill_live_query;
};

}  // namespace kalamdb::engine

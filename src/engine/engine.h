// The server's SqlService: chooses the thread of a request, and runs short requests inline.
#pragma once

#include "engine/call.h"
#include "engine/deps.h"
#include "engine/inline_pace.h"
#include "engine/sql_service.h"
#include "engine/statement_cache.h"

namespace kalamdb::engine {

class Engine final : public SqlService {
 public:
  explicit Engine(const EngineDeps& deps);
  void Execute(SqlRequest&& request, AnswerPtr answer) override;

  [[nodiscard]] StatementCache& cache() { return cache_; }

 private:
  // Whether the process has at least `least` memory left. If not, fails the call.
  bool HasRoom(const CallPtr& call, int64_t now_micros, MemoryGuard::Room least);
  // Returns false when the request has to move to a worker thread. I/O threads.
  bool TryInline(const CallPtr& call, const InlineLimits& limits);
  bool TryTransaction(const CallPtr& call, const InlineLimits& limits);  // likewise
  // Likewise for a request of a transaction over several requests.
  bool TryInOpenTransaction(const CallPtr& call, const InlineLimits& limits);
  bool TryInHeldTransaction(const CallPtr& call,
                            const InlineLimits& limits);  // once the call holds it
  void EndInline(const CallPtr& call);                    // its COMMIT or ROLLBACK
  Status PlanInline(Call* call, uint64_t units);
  bool RunInlineSelect(Call* call, const Scope& scope, uint64_t units);
  bool RunInlineDml(const CallPtr& call, const Scope& scope, uint64_t units);
  void AnswerDml(const CallPtr& call, const query::PreparedDml& prepared,
                 const shard::CommandOutcome& outcome);
  void MoveToWorker(const CallPtr& call);

  const EngineDeps deps_;
  StatementCache cache_;
  LongRows long_rows_;
  InlinePace pace_;
};

}  // namespace kalamdb::engine

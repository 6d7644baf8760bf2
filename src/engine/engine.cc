#include "engine/engine.h"

#include <utility>

#include "engine/call.h"
#include "engine/inline_run.h"
#include "engine/request_run.h"
#include "sql/parser.h"

namespace kalamdb::engine {

Status CheckAccount(auth::Users* users, const SqlRequest& request) {
  return users->CheckStillAdmits(request.user, request.role, request.oldest_access);
}

Engine::Engine(const EngineDeps& deps)
    : deps_(deps),
      cache_(deps.config->execution.sql_plan_cache_max_entries,
             deps.config->execution.sql_plan_cache_max_bytes,
             static_cast<int64_t>(deps.config->execution.sql_plan_cache_ttl_seconds) * 1'000'000),
      long_rows_(deps.config->execution.memory_limit) {}

void Engine::Execute(SqlRequest&& request, AnswerPtr answer) {
  const auto call =
      std::make_shared<Call>(deps_, &cache_, &long_rows_, std::move(request), std::move(answer));
  if (deps_.activity != nullptr) deps_.activity->Touch();
  if (const Status too_long = sql::CheckSqlLength(call->request.sql); !too_long.ok()) {
    return call->Refuse(too_long);
  }
  // Its account may have changed while it waited for a worker.
  if (call->request.arrived_micros != 0) {
    const Status admitted = CheckAccount(deps_.users, call->request);
    if (!admitted.ok()) return call->Refuse(admitted);
  }
  if (!call->HasRoom(call->started_micros, MemoryGuard::Room::kLittle)) return;
  call->Guard([&] {
    if (!TryInline(call, pace_.LimitsAt(call->started_micros))) RunOnWorker(call);
  });
  pace_.Note(call->started_micros, deps_.clock->MonotonicMicros());
}

}  // namespace kalamdb::engine

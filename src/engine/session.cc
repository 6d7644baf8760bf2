#include "engine/session.h"

#include <chrono>
#include <mutex>

#include "base/process_memory.h"
#include "engine/statement_rights.h"
#include "sql/parser.h"

namespace kalamdb::engine {

namespace {

// Waits for at most as long as a statement may take.
Status AwaitTurnToParse(const EngineDeps& deps, const SqlRequest& request,
                        std::unique_lock<std::timed_mutex>* lock) {
  constexpr std::chrono::milliseconds kBetweenChecks{200};
  StopToken stop;
  LimitAsStatement(deps, request, &stop);
  while (!lock->try_lock_for(kBetweenChecks)) KDB_RETURN_IF_ERROR(stop.Check());
  return stop.Check();
}

}  // namespace

void LimitAsStatement(const EngineDeps& deps, const SqlRequest& request, StopToken* stop) {
  stop->LimitTime(deps.clock, deps.config->execution.handler_timeout_seconds);
  if (request.timeout_millis != 0) stop->LimitForClient(deps.clock, request.timeout_millis);
  stop->WatchServer(deps.stopping);
}

Scope CallerOf(const SqlRequest& request) {
  return {.user = request.user,
          .role = request.role,
          .actor = request.user,
          .actor_role = request.role,
          .actor_access = request.oldest_access,
          .ns = request.ns.empty() ? "default" : request.ns,
          .client_ip = request.client_ip,
          .dialect = request.dialect,
          .upload_table = request.upload_table};
}

Result<sql::Statement> ParseAndTranslate(const EngineDeps& deps, const SqlRequest& request,
                                         std::string_view text, Translator::Input input,
                                         MemoryClaim* memory, Translator::Use* use) {
  workers::Workers& pools = *deps.workers;
  std::unique_lock long_text(
      IsTrusted(request.role) ? pools.long_texts_of_trusted : pools.long_texts_of_users,
      std::defer_lock);
  if (text.size() > workers::Workers::kLongText)
    KDB_RETURN_IF_ERROR(AwaitTurnToParse(deps, request, &long_text));
  const auto check = [&](const sql::Heading& heading) {
    return CheckRightToSend(heading, request.role);
  };
  Result<sql::Statement> statement = sql::ParseStatement(text, request.dialect, memory, check);
  if (statement.ok() && request.translator != nullptr) {
    input.ns = request.ns;
    const Result<Translator::Use> translated = request.translator->Translate(input, &*statement);
    if (!translated.ok()) {
      statement = translated.status();
    } else if (use != nullptr) {
      *use = *translated;
    }
  }
  if (long_text.owns_lock()) ReturnFreeHeap();
  return statement;
}

}  // namespace kalamdb::engine

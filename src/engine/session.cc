#include "engine/session.h"

#include <mutex>

#include "base/process_memory.h"
#include "engine/statement_rights.h"
#include "sql/parser.h"

namespace kalamdb::engine {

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
  if (text.size() > workers::Workers::kLongText) long_text.lock();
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

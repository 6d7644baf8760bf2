// The server's SqlService. It admits a request, and lets the I/O thread that received it try it
// (inline_run.h) before a worker gets it (request_run.h). Both take its statements through the same
// steps (statement_steps.h).
#pragma once

#include "engine/deps.h"
#include "engine/inline_pace.h"
#include "engine/long_rows.h"
#include "engine/sql_service.h"
#include "engine/statement_cache.h"

namespace kalamdb::engine {

class Engine final : public SqlService {
 public:
  explicit Engine(const EngineDeps& deps);
  void Execute(SqlRequest&& request, AnswerPtr answer) override;

  [[nodiscard]] StatementCache& cache() { return cache_; }

 private:
  const EngineDeps deps_;
  StatementCache cache_;
  LongRows long_rows_;
  InlinePace pace_;
};

}  // namespace kalamdb::engine

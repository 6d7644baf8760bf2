// A request, and the state that each of its statements leaves for the next: caller, namespace and
// transaction.
#pragma once

#include <memory>
#include <string_view>

#include "binder/taken_values.h"
#include "engine/deps.h"
#include "engine/sql_service.h"
#include "engine/transactions.h"

namespace kalamdb::engine {

Scope CallerOf(const SqlRequest& request);

struct Session {
  // `r` must outlive the session.
  explicit Session(const SqlRequest& r) : request(r), caller(CallerOf(r)) {}

  // Who the current statement runs as.
  [[nodiscard]] const Scope& scope() const { return impersonated ? *impersonated : caller; }
  [[nodiscard]] bool read_only() const {
    return request.read_only || (transaction && transaction->read_only);
  }

  const SqlRequest& request;
  Scope caller;  // `ns` changes with USE
  // The scope of the current statement's EXECUTE AS USER, once that was allowed and audited.
  std::unique_ptr<const Scope> impersonated;
  TransactionLease transaction;  // none: each statement commits by itself
  // Something was committed, or may have been, so the client must not simply retry.
  bool took_effect = false;
  query::TakenValues taken_values;
};

// Parses a statement of the request, and translates it if the request's wire has a translator.
// `memory`: see sql::ParseStatement. `use` may be null.
Result<sql::Statement> ParseAndTranslate(const EngineDeps& deps, const SqlRequest& request,
                                         std::string_view text, Translator::Input input,
                                         MemoryClaim* memory, Translator::Use* use = nullptr);

// Makes `stop` end when the server stops, or after the time that a statement of the request may take.
void LimitAsStatement(const EngineDeps& deps, const SqlRequest& request, StopToken* stop);

}  // namespace kalamdb::engine

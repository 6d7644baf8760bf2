// The state that one statement leaves for the next: caller, namespace and transaction.
#pragma once

#include "engine/deps.h"
#include "engine/transactions.h"
#include "engine/translator.h"

namespace kalamdb::engine {

struct Session {
  Scope caller;                  // `ns` changes with USE
  TransactionLease transaction;  // none: each statement commits by itself
  // Something was committed, or may have been, so the client must not simply retry.
  bool took_effect = false;
  // Copied from SqlRequest, for the statement within an EXPLAIN.
  const Translator* translator = nullptr;
  std::span<const DataType> declared;
};

}  // namespace kalamdb::engine

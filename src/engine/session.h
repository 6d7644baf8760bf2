// Who asks, in which namespace, with which transaction: what one statement leaves for the next.
#pragma once

#include "engine/deps.h"
#include "engine/transactions.h"
#include "engine/translator.h"

namespace kalamdb::engine {

struct Session {
  Scope caller;                  // `ns` changes with USE
  TransactionLease transaction;  // none: each statement commits by itself
  // Something was committed, or may have been: who asked must not simply ask again.
  bool took_effect = false;
  // Of the request (SqlRequest), for the statement within an EXPLAIN.
  const Translator* translator = nullptr;
  std::span<const DataType> declared;
};

}  // namespace kalamdb::engine

// Who asks, in which namespace, with which transaction: what one statement leaves for the next.
#pragma once

#include "engine/deps.h"
#include "engine/transactions.h"

namespace kalamdb::engine {

struct Session {
  Scope caller;                  // `ns` changes with USE
  TransactionLease transaction;  // none: each statement commits by itself
  // Something was committed, or may have been: who asked must not simply ask again.
  bool took_effect = false;
};

}  // namespace kalamdb::engine

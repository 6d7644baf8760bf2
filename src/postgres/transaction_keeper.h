// The engine's transaction behind a block. The session and its running statement share it; the last
// owner rolls it back.
#pragma once

#include <string>

#include "engine/sql_service.h"

namespace kalamdb::postgres {

class TransactionKeeper {
 public:
  // `engine` outlives it.
  TransactionKeeper(engine::SqlService* engine, std::string user, Role role)
      : engine_(engine), user_(std::move(user)), role_(role) {}
  ~TransactionKeeper();
  TransactionKeeper(const TransactionKeeper&) = delete;
  TransactionKeeper& operator=(const TransactionKeeper&) = delete;

  // Empty: none is open. It belongs to the running statement, and otherwise to the session.
  std::string id;

 private:
  engine::SqlService* const engine_;
  const std::string user_;
  const Role role_;
};

}  // namespace kalamdb::postgres

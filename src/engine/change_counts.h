// The rows that a request of several statements has changed, which it reports at its end.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/answer.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Counts only what stays: a ROLLBACK takes its rows out again.
class ChangeCounts {
 public:
  // Call it after each statement that has succeeded.
  void Add(const sql::Statement& statement, const StatementResult& result, bool in_transaction);
  // Counts what the open transaction has changed in this request, as COMMIT does.
  void KeepStaged();
  void WriteTo(Answer* answer, std::string_view as_user) const;

 private:
  using Counts = std::array<uint64_t, 3>;  // by query::DmlKind

  Counts changed_{}, staged_{};
  std::vector<std::pair<std::string, Counts>> savepoints_;
};

}  // namespace kalamdb::engine

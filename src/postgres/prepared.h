// Prepared statements, and those that one session keeps by name.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/sql_service.h"
#include "postgres/account.h"
#include "postgres/result_writer.h"
#include "postgres/statement.h"

namespace kalamdb::postgres {

using Columns = std::vector<query::ResultColumn>;

struct Prepared {
  Statement statement;
  std::vector<int32_t> types;  // of the first parameters; 0: not known
  bool described = false;
  Columns columns;
  Signature told;  // of the columns, as the client has last heard them
  MemoryShare memory, columns_memory;
  // For a client that has not asked for the types: that of each parameter whose place wants a
  // date or a time without a zone, else 0. Empty until a value with an offset comes.
  std::vector<int32_t> zoneless;
  // See CompleteParameterTypes; empty once they have their types.
  std::vector<bool> compared = {};

  [[nodiscard]] bool compares_untyped() const { return !described && !compared.empty(); }
  // Asks the engine for the types. It has no SQL if the session answers the statement itself.
  [[nodiscard]] engine::SqlRequest DescribingRequest(engine::SqlRequest::Purpose purpose) const;
  // Sets `told`, and counts it with `other_bytes`.
  Status Remember(const Account& account, Signature signature, size_t other_bytes);
};
using PreparedPtr = std::shared_ptr<Prepared>;

using NamedPrepared = std::pair<std::string, PreparedPtr>;
// Reads the body of a Parse message.
Result<NamedPrepared> ReadPrepared(std::string_view body);

// One thread. The empty name is that of the unnamed statement, which the next one replaces.
class PreparedStatements {
 public:
  // `account` outlives it.
  explicit PreparedStatements(const Account* account) : account_(account) {}

  Status Keep(const std::string& name, const PreparedPtr& prepared);
  [[nodiscard]] Result<PreparedPtr> Find(std::string_view name) const;
  // Does nothing if there is none.
  void Close(const std::string& name) { by_name_.erase(name); }
  void CloseAll() { by_name_.clear(); }

 private:
  const Account* const account_;
  std::map<std::string, PreparedPtr, std::less<>> by_name_;
};

}  // namespace kalamdb::postgres

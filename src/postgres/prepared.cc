#include "postgres/prepared.h"

#include <fmt/format.h>

#include "postgres/messages.h"
#include "postgres/values.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {

engine::SqlRequest Prepared::DescribingRequest(engine::SqlRequest::Purpose purpose) const {
  engine::SqlRequest request;
  if (statement.own == nullptr) request.sql = statement.sql;
  if (const auto* cursor = std::get_if<DeclareCursor>(statement.own.get()))
    request.sql = cursor->sql;
  request.purpose = purpose;
  for (const int32_t type : types) request.declared.push_back(TypeOfOid(type));
  return request;
}

Status Prepared::Remember(const Account& account, Signature signature, size_t other_bytes) {
  const size_t bytes = signature.size() * sizeof(int32_t) + other_bytes;
  if (memory.bytes() != 0 || bytes > kShortMessage)
    KDB_RETURN_IF_ERROR(account.Hold(&columns_memory, bytes));
  told = std::move(signature);
  return {};
}

Result<NamedPrepared> ReadPrepared(std::string_view body) {
  KDB_ASSIGN_OR_RETURN(Parse parse, ReadParse(body));
  KDB_ASSIGN_OR_RETURN(std::vector<Statement> statements, ReadStatements(parse.sql));
  if (statements.size() > 1)
    return InvalidSql("cannot insert multiple commands into a prepared statement");
  auto prepared =
      std::make_shared<Prepared>(Prepared{std::move(statements[0]), std::move(parse.types)});
  const Statement& statement = prepared->statement;
  CompleteParameterTypes(statement.sql, &prepared->types,
                         statement.own == nullptr ? &prepared->compared : nullptr);
  return NamedPrepared(parse.name, std::move(prepared));
}

Status PreparedStatements::Keep(const std::string& name, const PreparedPtr& prepared) {
  if (!name.empty() && by_name_.contains(name)) {
    return AlreadyExists(fmt::format("prepared statement \"{}\" already exists", name),
                         Reason::kDuplicateStatement);
  }
  const size_t bytes = sizeof(Prepared) + name.size() + prepared->statement.memory_bytes() +
                       2 * prepared->types.size() * sizeof(int32_t);  // and `zoneless`
  if (!name.empty() || bytes > kShortMessage)
    KDB_RETURN_IF_ERROR(account_->Hold(&prepared->memory, bytes));
  by_name_.insert_or_assign(name, prepared);
  return {};
}

Result<PreparedPtr> PreparedStatements::Find(std::string_view name) const {
  if (const auto found = by_name_.find(name); found != by_name_.end()) return found->second;
  return NotFound(fmt::format("prepared statement \"{}\" does not exist", name),
                  Reason::kUndefinedStatement);
}

}  // namespace kalamdb::postgres

// Statements about topics and their consumer groups. Worker threads only.
#pragma once

#include <string>
#include <vector>

#include "engine/session.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// The parser has checked the role for these. Each returns the message of its result.
Result<std::string> CreateTopic(const EngineDeps& deps, const Scope& scope,
                                const sql::CreateTopic& s);
Result<std::string> AlterTopic(const EngineDeps& deps, const Scope& scope,
                               const sql::AlterTopic& s);
Result<std::string> ChangeTopicSource(const EngineDeps& deps, const Scope& scope,
                                      const sql::ChangeTopicSource& s);
Result<std::string> EmptyTopic(const EngineDeps& deps, const Scope& scope,
                               const sql::EmptyTopic& s);
Result<std::string> ResetGroup(const EngineDeps& deps, const Scope& scope,
                               const sql::ResetGroup& s);
Result<std::string> DropGroup(const EngineDeps& deps, const Scope& scope, const sql::DropGroup& s);

Status Consume(const EngineDeps& deps, const Scope& scope, const sql::Consume& s,
               StatementRows& rows);
// Within a transaction, the acknowledgement is committed together with the transaction.
Status Ack(const EngineDeps& deps, const Scope& scope, Session* session, const sql::Ack& s,
           StatementRows& rows);
std::vector<query::ResultColumn> ConsumeColumns();
std::vector<query::ResultColumn> AckColumns();

}  // namespace kalamdb::engine

// Statements about topics and their consumer groups. Worker threads only.
#pragma once

#include <string>
#include <vector>

#include "admin/deps.h"
#include "shard/transaction.h"
#include "sql/statement.h"

namespace kalamdb::admin {

// The engine has checked the role for these. Each returns the message of its result.
Result<Report> CreateTopic(const Deps& deps, const Scope& scope, const sql::CreateTopic& s);
Result<Report> AlterTopic(const Deps& deps, const Scope& scope, const sql::AlterTopic& s);
Result<Report> ChangeTopicSource(const Deps& deps, const Scope& scope,
                                 const sql::ChangeTopicSource& s);
Result<Report> ClearTopic(const Deps& deps, const Scope& scope, const sql::ClearTopic& s);
Result<Report> ResetGroup(const Deps& deps, const Scope& scope, const sql::ResetGroup& s);
Result<Report> DropGroup(const Deps& deps, const Scope& scope, const sql::DropGroup& s);

Status Consume(const Deps& deps, const Scope& scope, const sql::Consume& s,
               query::ResultSink& rows);
// The acknowledgement is committed together with `transaction`. If that is null, it is committed at
// once, and `submitted` is set before.
Status Ack(const Deps& deps, const Scope& scope, const sql::Ack& s, shard::Transaction* transaction,
           bool* submitted, query::ResultSink& rows);
std::vector<query::ResultColumn> ConsumeColumns();
std::vector<query::ResultColumn> AckColumns();

}  // namespace kalamdb::admin

// KalamDB's own statements: one function for each kind. The cursor starts after the words that
// identify the kind. All errors are complete messages, kInvalidSql unless noted.
#pragma once

#include "base/status.h"
#include "sql/statement.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {

// --- create_table.cc
// `prefix`: the type word before TABLE, if any. Errors start "Invalid CREATE TABLE statement: ".
Result<StatementVariant> ParseCreateTable(TokenCursor cursor, std::optional<TableKind> prefix);

// --- alter_table.cc
Result<StatementVariant> ParseAlterTable(TokenCursor cursor);
Result<StatementVariant> ParseDropTable(TokenCursor cursor);
Result<StatementVariant> ParseTruncateTable(TokenCursor cursor);

// --- sequence_statements.cc
Result<StatementVariant> ParseCreateSequence(TokenCursor cursor);
Result<StatementVariant> ParseAlterSequence(TokenCursor cursor);
Result<StatementVariant> ParseDropSequence(TokenCursor cursor);
// Behind IDENTITY: its options in parentheses, if it has any.
Result<SequenceOptions> ParseIdentityOptions(TokenCursor* cursor);

// --- object_statements.cc
// Behind COMMENT ON.
Result<StatementVariant> ParseComment(TokenCursor cursor);
// After ALTER. Nothing: the statement is not an OWNER TO.
std::optional<Result<StatementVariant>> ParseChangeOwner(TokenCursor cursor);

// --- index_statements.cc
// The cursor stands on UNIQUE or INDEX, and behind INDEX.
Result<StatementVariant> ParseCreateIndex(TokenCursor cursor);
Result<StatementVariant> ParseDropIndex(TokenCursor cursor);
// (a, b)
Result<std::vector<std::string>> ParseIndexColumns(TokenCursor* cursor);

// --- policy_statements.cc
Result<StatementVariant> ParseCreatePolicy(TokenCursor cursor);
Result<StatementVariant> ParseAlterPolicy(TokenCursor cursor);
Result<StatementVariant> ParseDropPolicy(TokenCursor cursor);

// --- view_statements.cc
// `text`, `tokens`: the whole statement, whose query is parsed too.
Result<StatementVariant> ParseCreateView(std::string_view text, Tokens tokens, TokenCursor cursor,
                                         bool replace);
Result<StatementVariant> ParseDropView(TokenCursor cursor);

// --- type_statements.cc
// `domain`: behind CREATE DOMAIN.
Result<StatementVariant> ParseCreateType(TokenCursor cursor, bool domain);
Result<StatementVariant> ParseAlterType(TokenCursor cursor);
// Behind DROP TYPE or DROP DOMAIN.
Result<StatementVariant> ParseDropType(TokenCursor cursor);

// --- namespace_statements.cc
Result<StatementVariant> ParseCreateNamespace(TokenCursor cursor);
Result<StatementVariant> ParseDropNamespace(TokenCursor cursor);
Result<StatementVariant> ParseAlterNamespace(TokenCursor cursor);
// Skips the word NAMESPACE, unless it is the name.
void SkipNamespaceKeyword(TokenCursor* cursor);
Result<StatementVariant> ParseUseNamespace(TokenCursor cursor);

// --- user_statements.cc
Result<StatementVariant> ParseCreateUser(TokenCursor cursor);
Result<StatementVariant> ParseAlterUser(TokenCursor cursor);
Result<StatementVariant> ParseDropUser(TokenCursor cursor);

// --- show_statements.cc
// Whether a word that ParseShow knows stands there.
bool BeginsShow(const TokenCursor& after_show);
Result<StatementVariant> ParseShow(TokenCursor cursor);
Result<StatementVariant> ParseDescribeTable(TokenCursor cursor);
Result<StatementVariant> ParseDescribeColumns(TokenCursor cursor);

// --- session_statements.cc
Result<StatementVariant> ParseKillTransaction(TokenCursor cursor);
Result<StatementVariant> ParseKillStatement(TokenCursor cursor);
Result<StatementVariant> ParseSet(TokenCursor cursor);
Result<StatementVariant> ParseKillJob(TokenCursor cursor);
Result<StatementVariant> ParseKillLiveQuery(TokenCursor cursor);

// --- cluster_statements.cc
Result<StatementVariant> ParseCluster(TokenCursor cursor);

// --- storage_statements.cc
Result<StatementVariant> ParseStorageTable(TokenCursor cursor, StorageWork work);
Result<StatementVariant> ParseStorageAll(TokenCursor cursor, StorageWork work);

// --- storage_ddl.cc
Result<StatementVariant> ParseCreateStorage(TokenCursor cursor);
Result<StatementVariant> ParseAlterStorage(TokenCursor cursor);
Result<StatementVariant> ParseDropStorage(TokenCursor cursor);
Result<StatementVariant> ParseCheckStorage(TokenCursor cursor);

// --- backup_statements.cc
Result<StatementVariant> ParseBackupDatabase(TokenCursor cursor);
Result<StatementVariant> ParseRestoreDatabase(TokenCursor cursor);

// --- topic_statements.cc
Result<StatementVariant> ParseCreateTopic(TokenCursor cursor);
Result<StatementVariant> ParseAlterTopic(TokenCursor cursor);
// Behind DROP TOPIC or CLEAR TOPIC.
Result<StatementVariant> ParseClearTopic(TokenCursor cursor, bool drops);
Result<StatementVariant> ParseConsume(TokenCursor cursor);
Result<StatementVariant> ParseAck(TokenCursor cursor);
Result<StatementVariant> ParseResetGroup(TokenCursor cursor);
Result<StatementVariant> ParseDropGroup(TokenCursor cursor);

// --- subscribe.cc
Result<StatementVariant> ParseSubscribeTo(TokenCursor cursor);

}  // namespace kalamdb::sql

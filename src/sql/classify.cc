#include "sql/classify.h"

#include <fmt/format.h>

#include <optional>

#include "sql/own_statements.h"
#include "sql/query_parser.h"

namespace kalamdb::sql {

namespace {

Status AdminOnly(std::string_view what) {
  return {ErrorCode::kPermissionDenied,
          fmt::format("Admin privileges (DBA or System role) required for {}", what)};
}

class Classifier {
 public:
  Classifier(std::string_view text, Tokens tokens, Role sender, Role role, Dialect dialect)
      : text_(text),
        tokens_(tokens),
        cursor_(text, tokens, dialect),
        sender_(sender),
        role_(role) {}

  Result<ClassifiedStatement> Run() {
    if (tokens_.empty()) {
      return InvalidSql("sql parser error: Expected: an SQL statement, found: EOF");
    }
    if (IsQuery()) return Query();
    std::optional<Result<StatementVariant>> own = Own();
    if (!own) return Unknown();
    if (!own->ok()) return own->status();
    return ClassifiedStatement{std::move(**own), 0};
  }

 private:
  using Parsed = std::optional<Result<StatementVariant>>;

  // First, since nearly everything is one of these.
  [[nodiscard]] bool IsQuery() const {
    return cursor_.Is("SELECT") || cursor_.Is("INSERT") || cursor_.Is("UPDATE") ||
           cursor_.Is("DELETE") || cursor_.Is("WITH") || cursor_.IsSymbol('(') ||
           (cursor_.dialect() == Dialect::kPostgres &&
            (cursor_.Is("VALUES") || cursor_.Is("TABLE")));
  }

  Result<ClassifiedStatement> Query() const {
    Result<ParsedQuery> query = ParseQuery(text_, tokens_, cursor_.dialect());
    if (!query.ok()) return query.status();
    return ClassifiedStatement{std::move(query->body), query->max_param};
  }

  // The grammar tells a statement that the dialect does not have from a syntax error. VALUES and
  // TABLE would pass as queries there, and are no statements of the dialect.
  [[nodiscard]] Status Unknown() const {
    Result<ParsedQuery> query = ParseQuery(text_, tokens_, cursor_.dialect());
    const bool first_word = !query.ok() && query.status().position() == tokens_.front().offset;
    if (first_word && cursor_.dialect() != Dialect::kPostgres) {
      return TokenCursor(text_, tokens_).Expected("an SQL statement");
    }
    if (!query.ok()) return query.status();
    return UnsupportedStatement(
        text_.substr(tokens_.front().offset, tokens_.back().end() - tokens_.front().offset));
  }

  Parsed Own() {
    if (cursor_.Accept("CREATE")) return Create();
    if (cursor_.Accept("ALTER")) return Alter();
    if (cursor_.Accept("DROP")) return Drop();
    if (cursor_.Accept("TRUNCATE")) return ParseTruncateTable(cursor_);
    if (cursor_.AcceptAll({"COMMENT", "ON"})) return ParseComment(cursor_);
    if (cursor_.Accept("SHOW")) return Show();
    if (cursor_.Is("DESCRIBE") || cursor_.Is("DESC")) return Describe();
    if (cursor_.Accept("BEGIN") || cursor_.AcceptAll({"START", "TRANSACTION"})) {
      return ParseBegin(cursor_);
    }
    if (cursor_.Accept("COMMIT")) return ParseCommit(cursor_);
    if (cursor_.Accept("ROLLBACK")) return ParseRollback(cursor_);
    if (cursor_.Accept("SAVEPOINT")) return ParseSetSavepoint(cursor_);
    if (cursor_.Accept("RELEASE")) return ParseReleaseSavepoint(cursor_);
    if (cursor_.Accept("USE")) {
      // A namespace may be called "namespace".
      if (cursor_.Peek(1).kind != TokenKind::kEnd) cursor_.Accept("NAMESPACE");
      return ParseUseNamespace(cursor_);
    }
    if (cursor_.AcceptAll({"SET", "NAMESPACE"})) return ParseUseNamespace(cursor_);
    if (cursor_.Accept("SET")) {
      if (!IsAdmin(role_)) return AdminOnly("SET commands");
      return ParseSet(cursor_);
    }
    if (cursor_.Accept("EXPLAIN")) return ParseExplain();
    if (cursor_.AcceptAll({"SUBSCRIBE", "TO"})) return ParseSubscribeTo(cursor_);
    if (cursor_.AcceptAll({"KILL", "LIVE", "QUERY"})) return ParseKillLiveQuery(cursor_);
    if (cursor_.AcceptAll({"KILL", "STATEMENT"})) return ParseKillStatement(cursor_);
    if (cursor_.AcceptAll({"KILL", "TRANSACTION"})) return ParseKillTransaction(cursor_);
    if (cursor_.AcceptAll({"KILL", "JOB"})) {
      if (!IsAdmin(role_)) return AdminOnly("job management");
      return ParseKillJob(cursor_);
    }
    return Rare();
  }

  [[nodiscard]] static Result<StatementVariant> NotYet(std::string what) {
    return StatementVariant(Unsupported{std::move(what)});
  }
  [[nodiscard]] Result<StatementVariant> DbaNotYet(std::string what) const {
    if (!IsAdmin(role_)) {
      return Status(ErrorCode::kPermissionDenied,
                    fmt::format("{} requires DBA or System role", what));
    }
    return NotYet(std::move(what));
  }

  static Status ViewsDenied(std::string_view verb) {
    return PermissionDenied(fmt::format("Only DBA or System roles can {} views", verb));
  }

  // The type word before TABLE; the cursor moves behind TABLE when this is about a table.
  bool AcceptTable(std::optional<TableKind>* prefix) {
    if (cursor_.Accept("TABLE")) return true;
    if (!cursor_.Is("TABLE", 1)) return false;
    if (cursor_.Is("USER")) *prefix = TableKind::kUser;
    if (cursor_.Is("SHARED")) *prefix = TableKind::kShared;
    if (cursor_.Is("STREAM")) *prefix = TableKind::kStream;
    if (!*prefix) return false;
    cursor_.Skip(2);
    return true;
  }

  Parsed Create() {
    std::optional<TableKind> prefix;
    if (AcceptTable(&prefix)) return ParseCreateTable(cursor_, prefix);
    if (cursor_.Accept("NAMESPACE") || cursor_.Accept("SCHEMA")) {
      if (!IsAdmin(role_)) return AdminOnly("namespace operations");
      return ParseCreateNamespace(cursor_);
    }
    if (cursor_.Accept("USER")) {
      if (!IsAdmin(role_)) return AdminOnly("user management");
      return ParseCreateUser(cursor_);
    }
    if (cursor_.Accept("STORAGE")) {
      if (!IsAdmin(role_)) return AdminOnly("storage operations");
      return ParseCreateStorage(cursor_);
    }
    if (cursor_.Accept("TOPIC")) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseCreateTopic(cursor_);
    }
    const bool replace = cursor_.AcceptAll({"OR", "REPLACE"});
    if (cursor_.Is("MATERIALIZED") && cursor_.Is("VIEW", 1)) {
      return InvalidSql("MATERIALIZED VIEWS are not supported yet");
    }
    if ((cursor_.Is("TEMP") || cursor_.Is("TEMPORARY")) && cursor_.Is("VIEW", 1)) {
      return NotYet("CREATE TEMPORARY VIEW");
    }
    if (cursor_.Accept("VIEW")) {
      if (!IsAdmin(role_)) return ViewsDenied("create");
      Result<StatementVariant> view = ParseCreateView(text_, tokens_, cursor_, replace);
      if (view.code() != ErrorCode::kInvalidSql) return view;
      return view.status().Prefixed("Invalid CREATE VIEW statement: ");
    }
    if (cursor_.Is("INDEX") || (cursor_.Is("UNIQUE") && cursor_.Is("INDEX", 1))) {
      return ParseCreateIndex(cursor_);
    }
    if (cursor_.Accept("POLICY")) return ParseCreatePolicy(cursor_);
    if (cursor_.Accept("SEQUENCE")) return ParseCreateSequence(cursor_);
    if (cursor_.Accept("TYPE")) return ParseCreateType(cursor_, /*domain=*/false);
    if (cursor_.Accept("DOMAIN")) return ParseCreateType(cursor_, /*domain=*/true);
    for (std::string_view what : {"FUNCTION", "PROCEDURE"}) {
      if (cursor_.Is(what)) return DbaNotYet(fmt::format("CREATE {}", what));
    }
    return std::nullopt;
  }

  Parsed Alter() {
    if (Parsed owner = ParseChangeOwner(cursor_)) return owner;
    std::optional<TableKind> prefix;
    if (AcceptTable(&prefix)) return ParseAlterTable(cursor_);
    if (cursor_.Accept("NAMESPACE")) {
      if (!IsAdmin(role_)) return AdminOnly("namespace operations");
      return ParseAlterNamespace(cursor_);
    }
    // The right to alter a user is checked when the statement runs.
    if (cursor_.Accept("USER")) return ParseAlterUser(cursor_);
    if (cursor_.Accept("STORAGE")) {
      if (!IsAdmin(role_)) return AdminOnly("storage operations");
      return ParseAlterStorage(cursor_);
    }
    if (cursor_.Accept("TOPIC")) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseAlterTopic(cursor_);
    }
    if (cursor_.Accept("POLICY")) return ParseAlterPolicy(cursor_);
    if (cursor_.Accept("SEQUENCE")) return ParseAlterSequence(cursor_);
    if (cursor_.Accept("TYPE")) return ParseAlterType(cursor_);
    for (std::string_view what : {"DOMAIN", "FUNCTION", "PROCEDURE"}) {
      if (cursor_.Is(what)) return DbaNotYet(fmt::format("ALTER {}", what));
    }
    return std::nullopt;
  }

  Parsed Drop() {
    std::optional<TableKind> prefix;
    if (AcceptTable(&prefix)) return ParseDropTable(cursor_);
    if (cursor_.Accept("NAMESPACE") || cursor_.Accept("SCHEMA")) {
      if (!IsAdmin(role_)) return AdminOnly("namespace operations");
      return ParseDropNamespace(cursor_);
    }
    if (cursor_.Accept("USER")) {
      if (!IsAdmin(role_)) return AdminOnly("user management");
      return ParseDropUser(cursor_);
    }
    if (cursor_.Accept("STORAGE")) {
      if (!IsAdmin(role_)) return AdminOnly("storage operations");
      return ParseDropStorage(cursor_);
    }
    if (cursor_.Accept("TOPIC")) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseEmptyTopic(cursor_, /*drops=*/true);
    }
    if (cursor_.AcceptAll({"CONSUMER", "GROUP"})) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseDropGroup(cursor_);
    }
    if (cursor_.Accept("INDEX")) return ParseDropIndex(cursor_);
    if (cursor_.Accept("POLICY")) return ParseDropPolicy(cursor_);
    if (cursor_.Accept("SEQUENCE")) return ParseDropSequence(cursor_);
    if (cursor_.Accept("VIEW")) {
      if (!IsAdmin(role_)) return ViewsDenied("drop");
      return ParseDropView(cursor_);
    }
    if (cursor_.Accept("TYPE") || cursor_.Accept("DOMAIN")) return ParseDropType(cursor_);
    for (std::string_view what : {"FUNCTION", "PROCEDURE"}) {
      if (cursor_.Is(what)) return DbaNotYet(fmt::format("DROP {}", what));
    }
    return std::nullopt;
  }

  Parsed Show() {
    if (cursor_.Is("ALL") && !IsAdmin(sender_)) return AdminOnly("SHOW ALL");
    if (cursor_.Is("COLUMNS") && !IsAdmin(sender_)) return AdminOnly("SHOW COLUMNS");
    for (std::string_view what : {"TABLES", "CREATE", "NAMESPACES", "STORAGES", "STATS", "MANIFEST",
                                  "ALL", "COLUMNS", "EXPORT"}) {
      if (cursor_.Is(what)) return ParseShow(cursor_);
    }
    return std::nullopt;
  }

  Parsed Describe() {
    const bool brief = cursor_.Is("DESC");
    cursor_.Skip();
    // `DESCRIBE table` alone would be about a table called "table".
    if (cursor_.Is("TABLE")) {
      cursor_.Skip();
      return ParseDescribeTable(cursor_);
    }
    if (!IsAdmin(sender_)) return AdminOnly(brief ? "DESC" : "DESCRIBE");
    return ParseDescribeQueryEngine(cursor_);
  }

  Result<StatementVariant> ParseExplain() {
    if (!IsAdmin(sender_)) return AdminOnly("EXPLAIN commands");
    Explain explain;
    explain.analyze = cursor_.Accept("ANALYZE");
    cursor_.Accept("VERBOSE");
    if (!IsQuery()) return cursor_.Expected("a query");
    // What is explained must be right before the batch begins to run.
    Result<ParsedQuery> query =
        ParseQuery(text_, tokens_.subspan(cursor_.position()), cursor_.dialect());
    if (!query.ok()) return query.status();
    explain.query = cursor_.Rest();
    return StatementVariant(std::move(explain));
  }

  // Storages, topics, backups, clusters, and what this server does not do.
  Parsed Rare() {
    if (cursor_.AcceptAll({"STORAGE", "CHECK"})) {
      if (!IsAdmin(role_)) return AdminOnly("storage operations");
      return ParseCheckStorage(cursor_);
    }
    for (std::string_view verb : {"FLUSH", "COMPACT"}) {
      for (std::string_view what : {"TABLE", "ALL"}) {
        if (cursor_.AcceptAll({"STORAGE", verb, what})) {
          const std::string statement = fmt::format("STORAGE {} {}", verb, what);
          if (!IsTrusted(role_)) {
            return PermissionDenied(
                fmt::format("{} requires Service, DBA, or System role", statement));
          }
          const StorageWork work = verb == "FLUSH" ? StorageWork::kFlush : StorageWork::kCompact;
          return what == "TABLE" ? ParseStorageTable(cursor_, work)
                                 : ParseStorageAll(cursor_, work);
        }
      }
    }
    if (cursor_.AcceptAll({"CLEAR", "TOPIC"})) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseEmptyTopic(cursor_, /*drops=*/false);
    }
    // These two check the role when they run, because EXECUTE AS USER lowers it.
    if (cursor_.Accept("CONSUME")) return ParseConsume(cursor_);
    if (cursor_.Accept("ACK")) return ParseAck(cursor_);
    if (cursor_.AcceptAll({"RESET", "CONSUMER", "GROUP"})) {
      if (!IsAdmin(role_)) return AdminOnly("topic management");
      return ParseResetGroup(cursor_);
    }
    if (cursor_.AcceptAll({"BACKUP", "DATABASE"})) {
      if (!IsAdmin(role_)) return AdminOnly("backup operations");
      return ParseBackupDatabase(cursor_);
    }
    if (cursor_.AcceptAll({"RESTORE", "DATABASE"})) {
      if (!IsAdmin(role_)) return AdminOnly("restore operations");
      return ParseRestoreDatabase(cursor_);
    }
    if (cursor_.AcceptAll({"EXPORT", "USER", "DATA"})) {
      if (!cursor_.AtEnd()) {
        return InvalidSql(
            fmt::format("Unexpected tokens after EXPORT USER DATA: '{}'", cursor_.Rest()));
      }
      return StatementVariant(ExportUserData{});
    }
    if (cursor_.Accept("CLUSTER")) {
      if (!IsAdmin(role_)) return AdminOnly("cluster operations");
      return ParseCluster(cursor_);
    }
    if (cursor_.Is("GRANT") || cursor_.Is("REVOKE")) {
      return DbaNotYet(cursor_.Is("GRANT") ? "GRANT" : "REVOKE");
    }
    if (cursor_.Is("CALL")) return NotYet("CALL");
    return std::nullopt;
  }

  std::string_view text_;
  Tokens tokens_;
  TokenCursor cursor_;
  Role sender_;  // counts for statements that only show something
  Role role_;
};

}  // namespace

Result<ClassifiedStatement> ClassifyAndParse(std::string_view text, Tokens tokens, Role sender,
                                             Role role, Dialect dialect) {
  return Classifier(text, tokens, sender, role, dialect).Run();
}

}  // namespace kalamdb::sql

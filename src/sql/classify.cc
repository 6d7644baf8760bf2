#include "sql/classify.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "sql/own_statements.h"
#include "sql/parser.h"
#include "sql/query_parser.h"
#include "sql/transaction_statements.h"

namespace kalamdb::sql {

namespace {

using enum Subject;

template <auto kParse, auto kArgument>
Result<StatementVariant> ParseWith(TokenCursor cursor) {
  return kParse(cursor, kArgument);
}

// A statement that its leading words identify.
struct Form {
  std::string_view words;
  Subject subject;
  Result<StatementVariant> (*parse)(TokenCursor after_the_words);
};
// The first form that matches is taken. Classifier knows the statements that need more than a row.
constexpr Form kForms[] = {
    {"BEGIN", kOrdinary, ParseBegin},
    {"START TRANSACTION", kOrdinary, ParseBegin},
    {"COMMIT", kOrdinary, ParseCommit},
    {"ROLLBACK", kOrdinary, ParseRollback},
    {"SAVEPOINT", kOrdinary, ParseSetSavepoint},
    {"RELEASE", kOrdinary, ParseReleaseSavepoint},
    {"SET NAMESPACE", kOrdinary, ParseUseNamespace},
    {"SET", kSettings, ParseSet},
    {"SUBSCRIBE TO", kOrdinary, ParseSubscribeTo},
    {"KILL LIVE QUERY", kOrdinary, ParseKillLiveQuery},
    {"KILL STATEMENT", kOrdinary, ParseKillStatement},
    {"KILL TRANSACTION", kOrdinary, ParseKillTransaction},
    {"KILL JOB", kJobs, ParseKillJob},

    {"CREATE NAMESPACE", kNamespaces, ParseCreateNamespace},
    {"CREATE SCHEMA", kNamespaces, ParseCreateNamespace},
    {"ALTER NAMESPACE", kNamespaces, ParseAlterNamespace},
    {"DROP NAMESPACE", kNamespaces, ParseDropNamespace},
    {"DROP SCHEMA", kNamespaces, ParseDropNamespace},

    {"TRUNCATE", kOrdinary, ParseTruncateTable},
    {"COMMENT ON", kOrdinary, ParseComment},
    {"DROP VIEW", kViews, ParseDropView},
    {"DROP INDEX", kOrdinary, ParseDropIndex},
    {"CREATE POLICY", kOrdinary, ParseCreatePolicy},
    {"ALTER POLICY", kOrdinary, ParseAlterPolicy},
    {"DROP POLICY", kOrdinary, ParseDropPolicy},
    {"CREATE SEQUENCE", kOrdinary, ParseCreateSequence},
    {"ALTER SEQUENCE", kOrdinary, ParseAlterSequence},
    {"DROP SEQUENCE", kOrdinary, ParseDropSequence},
    {"CREATE TYPE", kOrdinary, ParseWith<ParseCreateType, /*domain=*/false>},
    {"CREATE DOMAIN", kOrdinary, ParseWith<ParseCreateType, /*domain=*/true>},
    {"ALTER TYPE", kOrdinary, ParseAlterType},
    {"DROP TYPE", kOrdinary, ParseDropType},
    {"DROP DOMAIN", kOrdinary, ParseDropType},

    {"CREATE USER", kAccounts, ParseCreateUser},
    {"ALTER USER", kOrdinary, ParseAlterUser},
    {"DROP USER", kAccounts, ParseDropUser},

    {"CREATE STORAGE", kStorages, ParseCreateStorage},
    {"ALTER STORAGE", kStorages, ParseAlterStorage},
    {"DROP STORAGE", kStorages, ParseDropStorage},
    {"STORAGE CHECK", kStorages, ParseCheckStorage},
    {"STORAGE FLUSH TABLE", kSegments, ParseWith<ParseStorageTable, StorageWork::kFlush>},
    {"STORAGE FLUSH ALL", kSegments, ParseWith<ParseStorageAll, StorageWork::kFlush>},
    {"STORAGE COMPACT TABLE", kSegments, ParseWith<ParseStorageTable, StorageWork::kCompact>},
    {"STORAGE COMPACT ALL", kSegments, ParseWith<ParseStorageAll, StorageWork::kCompact>},
    {"BACKUP DATABASE", kBackup, ParseBackupDatabase},
    {"RESTORE DATABASE", kRestore, ParseRestoreDatabase},
    {"CLUSTER", kCluster, ParseCluster},

    {"CREATE TOPIC", kTopics, ParseCreateTopic},
    {"ALTER TOPIC", kTopics, ParseAlterTopic},
    {"DROP TOPIC", kTopics, ParseWith<ParseClearTopic, /*drops=*/true>},
    {"CLEAR TOPIC", kTopics, ParseWith<ParseClearTopic, /*drops=*/false>},
    {"DROP CONSUMER GROUP", kTopics, ParseDropGroup},
    {"RESET CONSUMER GROUP", kTopics, ParseResetGroup},
    {"CONSUME", kOrdinary, ParseConsume},
    {"ACK", kOrdinary, ParseAck},
};

// Moves the cursor behind `words`, which single blanks separate, if they are next.
bool AcceptLeadingWords(std::string_view words, TokenCursor* cursor) {
  size_t count = 0;
  for (size_t from = 0; from < words.size(); ++count) {
    const size_t end = std::min(words.find(' ', from), words.size());
    if (!cursor->Is(words.substr(from, end - from), count)) return false;
    from = end + 1;
  }
  cursor->Skip(count);
  return true;
}

class Classifier {
 public:
  Classifier(std::string_view text, Tokens tokens, Dialect dialect, bool impersonates,
             const HeadingCheck& check)
      : text_(text),
        tokens_(tokens),
        cursor_(text, tokens, dialect),
        impersonates_(impersonates),
        check_(check) {}

  Result<ClassifiedStatement> Run() {
    if (tokens_.empty()) {
      return InvalidSql("sql parser error: Expected: an SQL statement, found: EOF");
    }
    if (IsQuery()) return Query();
    const bool explains = cursor_.Is("EXPLAIN");
    std::optional<Result<StatementVariant>> own = Own();
    if (!own) return Unknown();
    // Where these statements take a bare name, they would take a placeholder for one.
    const auto is_parameter = [](const Token& token) { return token.kind == TokenKind::kParam; };
    const bool refused_anyway = own->ok()
                                    ? std::holds_alternative<Unsupported>(**own)
                                    : own->code() != ErrorCode::kInvalidSql ||
                                          own->status().reason() == Reason::kUnsupportedSyntax;
    if (!explains && !refused_anyway && std::ranges::any_of(tokens_, is_parameter)) {
      return TakesNoParameters();
    }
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
    if (Parsed table = OfTable()) return table;  // before the forms: CREATE USER TABLE
    for (const Form& form : kForms) {
      if (!AcceptLeadingWords(form.words, &cursor_)) continue;
      KDB_RETURN_IF_ERROR(Check(form.subject, form.words));
      return form.parse(cursor_);
    }
    if (cursor_.Accept("CREATE")) return Create();
    if (cursor_.Accept("SHOW")) return Show();
    if (cursor_.Is("DESCRIBE") || cursor_.Is("DESC")) return Describe();
    if (cursor_.Accept("EXPLAIN")) return ParseExplain();
    if (cursor_.Accept("USE")) {
      SkipNamespaceKeyword(&cursor_);
      return ParseUseNamespace(cursor_);
    }
    if (cursor_.AcceptAll({"EXPORT", "USER", "DATA"})) {
      if (cursor_.AtEnd()) return StatementVariant(ExportUserData{});
      return InvalidSql(
          fmt::format("Unexpected tokens after EXPORT USER DATA: '{}'", cursor_.Rest()));
    }
    for (const char* words : {"ALTER DOMAIN", "ALTER FUNCTION", "ALTER PROCEDURE", "DROP FUNCTION",
                              "DROP PROCEDURE", "GRANT", "REVOKE"}) {
      if (AcceptLeadingWords(words, &cursor_)) return RoutineOrGrant(words);
    }
    if (cursor_.Is("CALL")) return NotYet("CALL");
    return std::nullopt;
  }

  [[nodiscard]] static Result<StatementVariant> NotYet(std::string what) {
    return StatementVariant(Unsupported{std::move(what)});
  }
  [[nodiscard]] Result<StatementVariant> RoutineOrGrant(std::string words) const {
    KDB_RETURN_IF_ERROR(Check(kRoutinesAndGrants, words));
    return NotYet(std::move(words));
  }

  [[nodiscard]] Status Check(Subject subject, std::string_view words) const {
    return check_ ? check_({subject, words, impersonates_}) : Status();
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

  // CREATE, ALTER and DROP TABLE, and OWNER TO. For other statements the cursor stays.
  Parsed OfTable() {
    std::optional<TableKind> prefix;
    if (cursor_.Accept("CREATE")) {
      if (AcceptTable(&prefix)) return ParseCreateTable(cursor_, prefix);
    } else if (cursor_.Accept("ALTER")) {
      if (Parsed owner = ParseChangeOwner(cursor_)) return owner;
      if (AcceptTable(&prefix)) return ParseAlterTable(cursor_);
    } else if (cursor_.Accept("DROP")) {
      if (AcceptTable(&prefix)) return ParseDropTable(cursor_);
    }
    cursor_.Rewind(0);
    return std::nullopt;
  }

  Parsed Create() {
    const bool replace = cursor_.AcceptAll({"OR", "REPLACE"});
    if (cursor_.Is("MATERIALIZED") && cursor_.Is("VIEW", 1)) {
      return InvalidSql("MATERIALIZED VIEWS are not supported yet", Reason::kUnsupportedSyntax);
    }
    if ((cursor_.Is("TEMP") || cursor_.Is("TEMPORARY")) && cursor_.Is("VIEW", 1)) {
      return NotYet("CREATE TEMPORARY VIEW");
    }
    if (cursor_.Accept("VIEW")) {
      KDB_RETURN_IF_ERROR(Check(kViews, "CREATE VIEW"));
      Result<StatementVariant> view = ParseCreateView(text_, tokens_, cursor_, replace);
      if (view.code() != ErrorCode::kInvalidSql) return view;
      return view.status().Prefixed("Invalid CREATE VIEW statement: ");
    }
    if (cursor_.Is("INDEX") || (cursor_.Is("UNIQUE") && cursor_.Is("INDEX", 1))) {
      if (replace) return NotYet("CREATE OR REPLACE INDEX");
      return ParseCreateIndex(cursor_);
    }
    for (std::string_view what : {"FUNCTION", "PROCEDURE"}) {
      if (cursor_.Is(what)) return RoutineOrGrant(fmt::format("CREATE {}", what));
    }
    return std::nullopt;
  }

  Parsed Show() {
    if (cursor_.Is("ALL")) KDB_RETURN_IF_ERROR(Check(kInternals, "SHOW ALL"));
    if (cursor_.Is("COLUMNS")) KDB_RETURN_IF_ERROR(Check(kInternals, "SHOW COLUMNS"));
    if (BeginsShow(cursor_)) return ParseShow(cursor_);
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
    KDB_RETURN_IF_ERROR(Check(kInternals, brief ? "DESC" : "DESCRIBE"));
    return ParseDescribeColumns(cursor_);
  }

  Result<StatementVariant> ParseExplain() {
    KDB_RETURN_IF_ERROR(Check(kPlans, "EXPLAIN"));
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

  std::string_view text_;
  Tokens tokens_;
  TokenCursor cursor_;
  bool impersonates_;
  const HeadingCheck& check_;
};

}  // namespace

Result<ClassifiedStatement> ClassifyAndParse(std::string_view text, Tokens tokens, Dialect dialect,
                                             bool impersonates, const HeadingCheck& check) {
  return Classifier(text, tokens, dialect, impersonates, check).Run();
}

}  // namespace kalamdb::sql

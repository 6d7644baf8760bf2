#include "postgres/session_statements.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "postgres/statement.h"
#include "postgres/words.h"
#include "sql/column_spec.h"
#include "sql/lexer.h"
#include "sql/own_statements.h"
#include "sql/token_cursor.h"
#include "sql/transaction_statements.h"
#include "types/convert.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {

namespace {

using sql::Token;
using sql::TokenCursor;
using sql::TokenKind;

using Parsed = Result<std::unique_ptr<const SessionStatement>>;

// An I/O thread reads lists of calls and values, so they are short.
constexpr size_t kMostListed = 64;
constexpr size_t kLongestOwn = 32 << 10;  // bytes of such a statement, unless it holds a query

template <typename Own>
Parsed Is(Own statement) {
  return std::make_unique<const SessionStatement>(std::move(statement));
}

Parsed LeaveToEngine() { return std::unique_ptr<const SessionStatement>(); }

// A text, or whatever one token is.
std::string ValueOf(TokenCursor* cursor) {
  if (std::optional<std::string> text = cursor->String()) return std::move(*text);
  std::string value;
  if (cursor->AcceptSymbol('-')) value = "-";
  const Token& token = cursor->Peek();
  const std::string_view written = cursor->Text(token);
  value += token.kind == TokenKind::kQuotedName ? sql::NameValue(written) : std::string(written);
  cursor->Skip();
  return value;
}

// As ValueOf, for a value that is stored as it is written.
Result<std::string> ParseSettingValue(TokenCursor* cursor) {
  const Token& token = cursor->Peek();
  if (token.kind == TokenKind::kParam || cursor->Is("USER") ||
      sql::IsValueKeyword(cursor->Text(token)))
    return cursor->Expected("a constant; set_config takes parameters");
  return ValueOf(cursor);
}

Parsed ParseUse(TokenCursor* cursor) {
  KDB_ASSIGN_OR_RETURN(std::string name, ParseSettingValue(cursor));
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(UseNamespace{std::move(name)});
}

// A statement without effect is read to its end too, or it would swallow the next one after a
// missing semicolon.
Parsed EndWithoutEffect(TokenCursor* cursor) {
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(Nothing{});
}

// References are looked at when a transaction ends, whatever it says.
Parsed ParseSetConstraints(TokenCursor* cursor) {
  do {
    KDB_RETURN_IF_ERROR(cursor->Table().status());
  } while (cursor->AcceptSymbol(','));
  if (!cursor->Accept("DEFERRED")) KDB_RETURN_IF_ERROR(cursor->Expect("IMMEDIATE"));
  return EndWithoutEffect(cursor);
}

// VACUUM and ANALYZE.
Parsed ParseMaintenance(TokenCursor* cursor) {
  const auto skip_list = [cursor] {
    return !cursor->IsSymbol('(') || cursor->SkipParentheses() ? Status() : cursor->Expected(")");
  };
  KDB_RETURN_IF_ERROR(skip_list());
  for (const std::string_view option : {"FULL", "FREEZE", "VERBOSE", "ANALYZE", "ANALYSE"})
    cursor->Accept(option);
  for (bool more = !cursor->AtEnd(); more; more = cursor->AcceptSymbol(',')) {
    cursor->Accept("ONLY");
    do {
      KDB_RETURN_IF_ERROR(cursor->Name("a table").status());
    } while (cursor->AcceptSymbol('.'));
    KDB_RETURN_IF_ERROR(skip_list());
  }
  return EndWithoutEffect(cursor);
}

// Turns the modes into settings whose names begin with `prefix`.
std::vector<SetSetting> SettingsOf(const sql::TransactionModes& modes, const std::string& prefix) {
  std::vector<SetSetting> changes;
  if (!modes.isolation.empty())
    changes.push_back({prefix + "isolation", std::string(modes.isolation)});
  if (modes.read_only) changes.push_back({prefix + "read_only", *modes.read_only ? "on" : "off"});
  return changes;
}

// Empty: ALL.
Result<std::string> ParseSettingName(TokenCursor* cursor) {
  std::string name;
  if (cursor->Accept("ALL")) return name;
  if (cursor->AcceptAll({"TIME", "ZONE"})) return name + "timezone";
  if (cursor->AcceptAll({"TRANSACTION", "ISOLATION", "LEVEL"}))
    return name + "transaction_isolation";
  if (cursor->Accept("NAMES")) return name + "client_encoding";
  if (cursor->Accept("SCHEMA")) return name + "search_path";
  do {
    KDB_ASSIGN_OR_RETURN(const std::string part, cursor->Name("a setting"));
    name += name.empty() ? part : "." + part;
  } while (cursor->AcceptSymbol('.'));
  return name;
}

Parsed ParseSet(TokenCursor* cursor) {
  const bool defaults = cursor->AcceptAll({"SESSION", "CHARACTERISTICS", "AS"});
  if (cursor->Is("TRANSACTION", 1) && !cursor->Accept("SESSION")) cursor->Accept("LOCAL");
  if (cursor->Accept("TRANSACTION")) {
    KDB_ASSIGN_OR_RETURN(const sql::TransactionModes modes, sql::ParseTransactionModes(*cursor));
    return Is(SetSettings{SettingsOf(modes, defaults ? "default_transaction_" : "transaction_")});
  }
  if (cursor->Accept("CONSTRAINTS")) return ParseSetConstraints(cursor);
  if (cursor->Accept("NAMESPACE")) return ParseUse(cursor);
  SetSetting set;
  set.local = !cursor->Accept("SESSION") && cursor->Accept("LOCAL");
  if (cursor->Accept("ROLE") || cursor->Accept("AUTHORIZATION")) {
    if (cursor->Accept("DEFAULT") || cursor->Accept("NONE")) return EndWithoutEffect(cursor);
    return NotImplemented("SET ROLE is not supported: use EXECUTE AS USER");
  }
  KDB_ASSIGN_OR_RETURN(set.name, ParseSettingName(cursor));
  if (!cursor->AcceptSymbol('=')) cursor->Accept("TO");
  if (cursor->AtEnd() || set.name.empty()) return cursor->Expected("a setting and its value");
  if (set.name == "timezone" && cursor->Accept("INTERVAL")) {
    set.value = ValueOf(cursor);
    cursor->AcceptAll({"HOUR", "TO", "MINUTE"});
  } else if (!cursor->Accept("DEFAULT")) {
    KDB_ASSIGN_OR_RETURN(set.value, ParseSettingValue(cursor));
    while (cursor->AcceptSymbol(',')) {
      KDB_ASSIGN_OR_RETURN(const std::string further, ParseSettingValue(cursor));
      *set.value += ", " + further;
    }
  }
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(SetSettings{{std::move(set)}});
}

Parsed ParseShow(TokenCursor* cursor) {
  // SHOW ALL lists the settings of the session.
  if (sql::BeginsShow(*cursor) && !cursor->Is("ALL") && !cursor->IsSymbol('.', 1))
    return LeaveToEngine();
  KDB_ASSIGN_OR_RETURN(std::string name, ParseSettingName(cursor));
  if (!cursor->AtEnd()) return LeaveToEngine();
  return Is(ShowSetting{std::move(name)});
}

Parsed ParseDiscard(TokenCursor* cursor) {
  const bool all = cursor->Accept("ALL");
  if (!all && !cursor->Accept("PLANS") && !cursor->Accept("SEQUENCES") && !cursor->Accept("TEMP") &&
      !cursor->Accept("TEMPORARY")) {
    return cursor->Expected("ALL, PLANS, SEQUENCES or TEMP");
  }
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return all ? Is(DiscardAll{}) : Is(Nothing{});
}

// Nothing: no constant stands there, and the cursor has not moved.
std::optional<Argument> ParseConstant(TokenCursor* cursor) {
  if (cursor->Accept("NULL")) return Argument{};
  if (cursor->Accept("TRUE")) return Argument{"true"};
  if (cursor->Accept("FALSE")) return Argument{"false"};
  if (std::optional<std::string> text = cursor->String()) return Argument{std::move(*text)};
  const size_t sign = cursor->IsSymbol('-') ? 1 : 0;
  if (cursor->Peek(sign).kind != TokenKind::kNumber) return std::nullopt;
  // A parameter of type TEXT shows the spelling: 007 is 7.
  std::string number = ValueOf(cursor);
  size_t first = sign;
  while (number[first] == '0' && IsDigit(number[first + 1])) ++first;
  return Argument{number.erase(sign, first - sign)};
}

// (constant or $n, ...); casts are passed over. Nothing: something else stands there.
std::optional<std::vector<Argument>> ParseArguments(TokenCursor* cursor) {
  std::vector<Argument> arguments;
  if (!cursor->AcceptSymbol('(')) return std::nullopt;
  do {
    if (cursor->Peek().kind == TokenKind::kParam) {
      arguments.push_back({.parameter = sql::ParameterNumber(ValueOf(cursor))});
      if (arguments.back().parameter == 0) return std::nullopt;
    } else if (std::optional<Argument> constant = ParseConstant(cursor)) {
      arguments.push_back(std::move(*constant));
    } else {
      return std::nullopt;
    }
    if (cursor->AcceptCast()) cursor->Skip();
  } while (arguments.size() < kMostListed && cursor->AcceptSymbol(','));
  if (!cursor->AcceptSymbol(')')) return std::nullopt;
  return arguments;
}

Parsed ParseCalls(TokenCursor* cursor) {
  SessionCalls select;
  bool acts = false;
  do {
    if (cursor->Is("PG_CATALOG")) cursor->Skip(2);
    const size_t takes = cursor->Is("SET_CONFIG")        ? 3
                         : cursor->Is("PG_NOTIFY")       ? 2
                         : cursor->Is("CURRENT_SETTING") ? 1
                                                         : 0;
    const std::string function = sql::FoldCase(ValueOf(cursor));
    std::optional<std::vector<Argument>> arguments = ParseArguments(cursor);
    if (!arguments || arguments->size() != takes) return LeaveToEngine();
    acts = acts || takes > 1;
    select.calls.push_back(
        {function, cursor->Accept("AS") ? ValueOf(cursor) : function, std::move(*arguments)});
  } while (select.calls.size() < kMostListed && cursor->AcceptSymbol(','));
  return acts && cursor->AtEnd() ? Is(std::move(select)) : LeaveToEngine();
}

Parsed ParseBeginBlock(TokenCursor* cursor) {
  KDB_ASSIGN_OR_RETURN(const sql::TransactionModes modes, sql::ParseModesOfBegin(*cursor));
  return Is(BeginBlock{SettingsOf(modes, "transaction_")});
}

// COMMIT, ROLLBACK and the statements of savepoints.
template <auto kParse>
Parsed ParseInBlock(TokenCursor* cursor) {
  using enum Savepoint::Action;
  KDB_ASSIGN_OR_RETURN(const sql::StatementVariant parsed, kParse(*cursor));
  if (const auto* s = std::get_if<sql::SetSavepoint>(&parsed)) return Is(Savepoint{kSet, s->name});
  if (const auto* s = std::get_if<sql::RollbackTo>(&parsed))
    return Is(Savepoint{kRollBack, s->name});
  if (const auto* s = std::get_if<sql::ReleaseSavepoint>(&parsed))
    return Is(Savepoint{kRelease, s->name});
  return Is(EndOfBlock{.commits = std::holds_alternative<sql::Commit>(parsed)});
}

// It rolls back, but has the syntax of COMMIT: it cannot name a savepoint.
Parsed ParseAbort(TokenCursor* cursor) {
  KDB_RETURN_IF_ERROR(sql::ParseCommit(*cursor).status());
  return Is(EndOfBlock{.commits = false});
}

// Of a statement, a cursor or a channel. It keeps its case when it is quoted, as in messages.
Result<std::string> ParseName(TokenCursor* cursor) {
  const TokenKind kind = cursor->Peek().kind;
  if (kind == TokenKind::kWord) return sql::FoldCase(ValueOf(cursor));
  if (kind == TokenKind::kQuotedName && cursor->Peek().length > 2) return ValueOf(cursor);
  return cursor->Expected("a name");
}

Parsed ParsePrepare(TokenCursor* cursor) {
  if (cursor->Is("TRANSACTION")) return NotImplemented("two-phase commit is not supported");
  PrepareStatement prepare;
  KDB_ASSIGN_OR_RETURN(prepare.name, ParseName(cursor));
  if (cursor->AcceptSymbol('(')) {
    do {
      KDB_ASSIGN_OR_RETURN(const sql::ParsedType type, sql::ParseColumnType(cursor));
      prepare.types.push_back(WireTypeOf(type.type).oid);
    } while (cursor->AcceptSymbol(','));
    KDB_RETURN_IF_ERROR(cursor->ExpectSymbol(')'));
  }
  KDB_RETURN_IF_ERROR(cursor->Expect("AS"));
  prepare.sql = cursor->Rest();
  prepare.tag = TagOfStatement(prepare.sql);
  if (!IsAmong(prepare.tag, "SELECT INSERT UPDATE DELETE")) return cursor->Expected("a query");
  CompleteParameterTypes(prepare.sql, &prepare.types, &prepare.compared);
  return Is(std::move(prepare));
}

// Moves to the comma or the parenthesis that ends an argument of EXECUTE.
Status SkipExpression(TokenCursor* cursor) {
  for (int depth = 0; !cursor->AtEnd(); cursor->Skip()) {
    if (cursor->Peek().kind == TokenKind::kParam)
      return NotImplemented("the arguments of EXECUTE cannot have parameters");
    const bool closes = cursor->IsSymbol(')') || cursor->IsSymbol(']');
    if (depth == 0 && (closes || cursor->IsSymbol(','))) break;
    depth += (cursor->IsSymbol('(') || cursor->IsSymbol('[')) - closes;
  }
  return {};
}

Parsed ParseExecute(TokenCursor* cursor) {
  ExecutePrepared execute;
  KDB_ASSIGN_OR_RETURN(execute.name, ParseName(cursor));
  if (cursor->AtEnd()) return Is(std::move(execute));
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('('));
  size_t computed = 0;
  do {
    if (execute.values.size() == kMostListed)
      return NotImplemented(fmt::format("EXECUTE takes up to {} arguments", kMostListed));
    const size_t begin = cursor->position();
    std::optional<Argument> constant = ParseConstant(cursor);
    const size_t behind_constant = cursor->position();
    KDB_RETURN_IF_ERROR(SkipExpression(cursor));
    if (cursor->position() == begin) return cursor->Expected("a value");
    if (cursor->position() == behind_constant) {
      execute.values.push_back(std::move(*constant));
      continue;
    }
    execute.query += fmt::format("{} ({})", computed == 0 ? "SELECT" : ",",
                                 cursor->Between(begin, cursor->position()));
    execute.values.push_back({.parameter = ++computed});
  } while (cursor->AcceptSymbol(','));
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol(')'));
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(std::move(execute));
}

Parsed ParseDeclare(TokenCursor* cursor) {
  DeclareCursor declare;
  KDB_ASSIGN_OR_RETURN(declare.name, ParseName(cursor));
  if (cursor->Is("BINARY") || cursor->Is("SCROLL"))
    return NotImplemented("cursors give text, and go forward only");
  cursor->Accept("INSENSITIVE");
  cursor->AcceptAll({"NO", "SCROLL"});
  KDB_RETURN_IF_ERROR(cursor->Expect("CURSOR"));
  declare.held = !cursor->AcceptAll({"WITHOUT", "HOLD"}) && cursor->AcceptAll({"WITH", "HOLD"});
  KDB_RETURN_IF_ERROR(cursor->Expect("FOR"));
  declare.sql = cursor->Rest();
  if (TagOfStatement(declare.sql) != "SELECT") return cursor->Expected("a query");
  return Is(std::move(declare));
}

// FETCH [NEXT | ALL | FORWARD [n | ALL] | n] [FROM | IN] cursor
template <bool kMoves>
Parsed ParseFetch(TokenCursor* cursor) {
  FetchRows fetch;
  fetch.moves = kMoves;
  if (cursor->Is("BACKWARD") || cursor->Is("PRIOR") || cursor->Is("ABSOLUTE") ||
      cursor->Is("RELATIVE") || cursor->Is("FIRST") || cursor->Is("LAST") ||
      cursor->IsSymbol('-')) {
    return NotImplemented("cursors go forward only");
  }
  cursor->Accept("FORWARD");
  if (cursor->Accept("ALL")) {
    fetch.count = UINT64_MAX;
  } else if (std::optional<uint64_t> count = cursor->Unsigned()) {
    fetch.count = *count;
  } else {
    cursor->Accept("NEXT");
  }
  if (!cursor->Accept("FROM")) cursor->Accept("IN");
  KDB_ASSIGN_OR_RETURN(fetch.cursor, ParseName(cursor));
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(std::move(fetch));
}

template <typename Own>
Parsed ParseNameOrAll(TokenCursor* cursor) {
  Own statement;
  if (!cursor->Accept("ALL") && !cursor->AcceptSymbol('*')) {
    KDB_ASSIGN_OR_RETURN(std::string name, ParseName(cursor));
    statement = Own{std::move(name)};
  }
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(std::move(statement));
}

Status ParseCopyOptions(TokenCursor* cursor, CopyFormat* copy) {
  bool delimiter = false, quote = false, escape = false, null_text = false;
  const auto one = [&](char* out) -> Status {
    cursor->Accept("AS");
    const std::optional<std::string> text = cursor->String();
    if (!text || text->size() != 1) return cursor->Expected("one character");
    *out = (*text)[0];
    return {};
  };
  const auto switched_on = [&] {
    bool on = true;
    TokenCursor ahead = *cursor;
    if (cursor->AtEnd() || !ParseBool(ValueOf(&ahead), &on)) return true;
    cursor->Skip();
    return on;
  };
  cursor->Accept("WITH");
  const bool listed = cursor->AcceptSymbol('(');
  while (!cursor->AtEnd() && !cursor->IsSymbol(')')) {
    if (cursor->Accept("FORMAT")) {
      const std::string format = sql::FoldCase(ValueOf(cursor));
      copy->binary = format == "binary";
      copy->csv = format == "csv";
      if (!IsAmong(format, "text csv binary")) return cursor->Expected("text, csv or binary");
    } else if (cursor->Accept("BINARY")) {
      copy->binary = true;
    } else if (cursor->Accept("CSV")) {
      copy->csv = true;
    } else if (cursor->Accept("HEADER")) {
      copy->header = switched_on();
    } else if (cursor->Accept("DELIMITER")) {
      delimiter = true;
      KDB_RETURN_IF_ERROR(one(&copy->delimiter));
    } else if (cursor->Accept("QUOTE")) {
      quote = true;
      KDB_RETURN_IF_ERROR(one(&copy->quote));
    } else if (cursor->Accept("ESCAPE")) {
      escape = true;
      KDB_RETURN_IF_ERROR(one(&copy->escape));
    } else if (cursor->Accept("NULL")) {
      cursor->Accept("AS");
      std::optional<std::string> text = cursor->String();
      constexpr size_t kMostNullBytes = 64;
      if (!text || text->size() > kMostNullBytes) return cursor->Expected("a short text");
      copy->null_text = std::move(*text);
      null_text = true;
    } else if (cursor->Accept("ENCODING")) {
      const std::string encoding = sql::FoldCase(ValueOf(cursor));
      if (encoding != "utf8" && encoding != "utf-8") return NotImplemented("texts are UTF-8");
    } else if (cursor->Accept("FREEZE")) {
      switched_on();
    } else {
      return cursor->Expected("an option of COPY");
    }
    cursor->AcceptSymbol(',');
  }
  if (listed) KDB_RETURN_IF_ERROR(cursor->ExpectSymbol(')'));
  if (copy->binary && (copy->header || copy->csv || delimiter || null_text))
    return InvalidSql("binary COPY has no other options");
  if (!escape) copy->escape = copy->quote;
  if (copy->csv && !delimiter) copy->delimiter = ',';
  if (copy->csv && !null_text) copy->null_text.clear();
  if (!copy->csv && (quote || escape)) return NotImplemented("QUOTE and ESCAPE are for CSV");
  // These characters could not be told from an escape, a quote, a line's end or NULL.
  const std::string taken =
      "\r\n" + copy->null_text +
      (copy->csv ? std::string(1, copy->quote) : "\\.abcdefghijklmnopqrstuvwxyz0123456789");
  if (taken.contains(copy->delimiter)) {
    return InvalidSql("COPY cannot use this delimiter with its other options");
  }
  return cursor->ExpectEnd();
}

Parsed ParseCopy(TokenCursor* cursor) {
  CopyStatement copy;
  size_t begin = cursor->position();
  if (cursor->IsSymbol('(')) {
    if (!cursor->SkipParentheses()) return cursor->Expected(")");
    if (cursor->position() > begin + 2)
      copy.query = cursor->Between(begin + 1, cursor->position() - 1);
    if (TagOfStatement(copy.query) != "SELECT" || !cursor->Is("TO"))
      return InvalidSql("Expected: COPY (SELECT ...) TO STDOUT");
  } else {
    KDB_RETURN_IF_ERROR(cursor->Table().status());
    copy.table = cursor->Between(begin, cursor->position());
    std::string_view columns = "*";
    if (cursor->AcceptSymbol('(')) {
      begin = cursor->position();
      do {
        KDB_RETURN_IF_ERROR(cursor->Name("a column").status());
      } while (cursor->AcceptSymbol(','));
      columns = cursor->Between(begin, cursor->position());
      KDB_RETURN_IF_ERROR(cursor->ExpectSymbol(')'));
    }
    copy.query = fmt::format("SELECT {} FROM {}", columns, copy.table);
  }
  copy.from_client = cursor->Accept("FROM");
  if (!copy.from_client && !cursor->Accept("TO")) return cursor->Expected("FROM or TO");
  if (!cursor->Accept(copy.from_client ? "STDIN" : "STDOUT")) {
    return NotImplemented("COPY reads and writes files of the client only: STDIN, STDOUT");
  }
  KDB_RETURN_IF_ERROR(ParseCopyOptions(cursor, &copy.format));
  return Is(std::move(copy));
}

Parsed ParseNotify(TokenCursor* cursor) {
  Notify notify;
  KDB_ASSIGN_OR_RETURN(notify.channel, ParseName(cursor));
  if (cursor->AcceptSymbol(',')) {
    std::optional<std::string> payload = cursor->String();
    if (!payload) return cursor->Expected("a text");
    notify.payload = std::move(*payload);
  }
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(std::move(notify));
}

Parsed ParseReset(TokenCursor* cursor) {
  if (cursor->Is("CONSUMER") && cursor->Is("GROUP", 1)) return LeaveToEngine();
  if (cursor->Accept("ROLE") || cursor->AcceptAll({"SESSION", "AUTHORIZATION"}))
    return EndWithoutEffect(cursor);
  KDB_ASSIGN_OR_RETURN(std::string name, ParseSettingName(cursor));
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(SetSettings{{{std::move(name)}}});
}

Parsed ParseDeallocate(TokenCursor* cursor) {
  cursor->Accept("PREPARE");
  return ParseNameOrAll<Deallocate>(cursor);
}

Parsed ParseListen(TokenCursor* cursor) {
  KDB_ASSIGN_OR_RETURN(std::string channel, ParseName(cursor));
  KDB_RETURN_IF_ERROR(cursor->ExpectEnd());
  return Is(Listen{std::move(channel)});
}

Parsed ParseUseStatement(TokenCursor* cursor) {
  sql::SkipNamespaceKeyword(cursor);
  return ParseUse(cursor);
}

// A statement that its first word identifies.
struct SessionForm {
  std::string_view word;
  Parsed (*parse)(TokenCursor* after_the_word);
  size_t most_bytes = SIZE_MAX;
};
constexpr SessionForm kSessionForms[] = {
    {"BEGIN", ParseBeginBlock},
    {"START", ParseBeginBlock},
    {"COMMIT", ParseInBlock<sql::ParseCommit>},
    {"END", ParseInBlock<sql::ParseCommit>},
    {"ROLLBACK", ParseInBlock<sql::ParseRollback>},
    {"ABORT", ParseAbort},
    {"SAVEPOINT", ParseInBlock<sql::ParseSetSavepoint>},
    {"RELEASE", ParseInBlock<sql::ParseReleaseSavepoint>},

    {"SELECT", ParseCalls},
    {"SET", ParseSet},
    {"RESET", ParseReset},
    {"SHOW", ParseShow},
    {"USE", ParseUseStatement},
    {"DISCARD", ParseDiscard},

    {"PREPARE", ParsePrepare},
    {"EXECUTE", ParseExecute, kLongestOwn},
    {"DEALLOCATE", ParseDeallocate},
    {"DECLARE", ParseDeclare},
    {"FETCH", ParseFetch</*moves=*/false>},
    {"MOVE", ParseFetch</*moves=*/true>},
    {"CLOSE", ParseNameOrAll<CloseCursor>},
    {"COPY", ParseCopy},

    {"LISTEN", ParseListen, kLongestOwn},
    {"UNLISTEN", ParseNameOrAll<Unlisten>, kLongestOwn},
    {"NOTIFY", ParseNotify, kLongestOwn},

    {"VACUUM", ParseMaintenance},
    {"ANALYZE", ParseMaintenance},
    {"CHECKPOINT", EndWithoutEffect},
};

}  // namespace

Parsed ParseSessionStatement(std::string_view text, std::string_view tag) {
  // Most statements are the engine's, and are not read here.
  if (tag == "SELECT" ? text.size() > kLongestOwn || !text.contains('(')
                      : IsAmong(tag, "INSERT UPDATE DELETE"))
    return LeaveToEngine();
  std::vector<Token> tokens;
  KDB_RETURN_IF_ERROR(sql::Lex(text, &tokens));
  TokenCursor cursor(text, tokens, sql::Dialect::kPostgres);
  if (cursor.Is("EXECUTE") && cursor.Is("AS", 1)) return LeaveToEngine();
  for (const SessionForm& form : kSessionForms) {
    if (!cursor.Accept(form.word)) continue;
    if (text.size() > form.most_bytes)
      return LimitExceeded(fmt::format("{} may have {} bytes", form.word, form.most_bytes));
    return form.parse(&cursor);
  }
  return LeaveToEngine();
}

}  // namespace kalamdb::postgres

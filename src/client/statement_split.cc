// Semicolons and words among the tokens that the scanner finds; nothing is parsed.
#include "client/statement_split.h"

#include <algorithm>
#include <array>

#include "base/sql_scanner.h"
#include "client/text.h"

namespace kalamdb::client {
namespace {

bool IsContent(const SqlToken& token) {
  return !token.is_blank_or_comment() && token.symbol != ';';
}

// Judges by the words and names alone, so it misses a view that moves a sequence.
bool OnlyReads(std::string_view statement) {
  SqlScanner scanner(statement);
  std::string first;
  while (!scanner.AtEnd()) {
    const SqlToken token = scanner.Next();
    const std::string word = AsciiLower(token.In(statement));
    const bool is_name =
        token.kind == SqlTokenKind::kWord || token.kind == SqlTokenKind::kQuotedName;
    if (is_name && (word.contains("nextval") || word.contains("setval"))) return false;
    if (token.kind != SqlTokenKind::kWord) continue;
    if (first.empty()) first = word;
    const bool writes_rows =
        word == "insert" || word == "update" || word == "delete" || word == "merge";
    if (first == "with" && writes_rows) return false;
  }
  return first == "select" || first == "with" || first == "show" || first == "describe" ||
         first == "desc" || first == "explain";
}

// The first three words outside comments, in lower case. Those that are missing are empty.
std::array<std::string, 3> LeadingWords(std::string_view statement) {
  std::array<std::string, 3> words;
  SqlScanner scanner(statement);
  for (size_t found = 0; found < words.size() && !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (token.kind == SqlTokenKind::kWord) words[found++] = AsciiLower(token.In(statement));
  }
  return words;
}

}  // namespace

std::vector<std::string> SplitStatements(std::string_view text) {
  std::vector<std::string> statements;
  SqlScanner scanner(text);
  size_t begin = 0;
  bool content = false;
  while (!scanner.AtEnd()) {
    const SqlToken token = scanner.Next();
    if (IsContent(token) || scanner.open()) content = true;
    if (token.symbol != ';') continue;
    if (content) statements.emplace_back(Trim(text.substr(begin, token.offset - begin)));
    begin = token.end();
    content = false;
  }
  if (content) statements.emplace_back(Trim(text.substr(begin)));
  return statements;
}

TextEnd EndOf(std::string_view text) {
  TextEnd end;
  SqlScanner scanner(text);
  while (!scanner.AtEnd()) {
    const SqlToken token = scanner.Next();
    if (token.is_blank_or_comment()) continue;
    end.terminated = token.symbol == ';';
    end.blank = false;
  }
  return scanner.open() ? TextEnd{.blank = false, .open = true} : end;
}

bool IsReadOnlyText(std::string_view sql) {
  const std::vector<std::string> statements = SplitStatements(sql);
  return !statements.empty() && std::all_of(statements.begin(), statements.end(), OnlyReads);
}

TransactionEnd TransactionEndIn(std::string_view sql) {
  TransactionEnd end = TransactionEnd::kNone;
  for (const std::string& statement : SplitStatements(sql)) {
    const auto words = LeadingWords(statement);
    if (words[0] == "commit") {
      end = TransactionEnd::kCommit;
    } else if (words[0] == "rollback" && words[1] != "to" && words[2] != "to") {
      end = TransactionEnd::kRollback;
    }
  }
  return end;
}

std::string FirstWord(std::string_view sql) { return LeadingWords(sql)[0]; }

bool OpensTransaction(std::string_view sql) {
  const std::vector<std::string> statements = SplitStatements(sql);
  const std::string first = statements.empty() ? "" : LeadingWords(statements[0])[0];
  return (first == "begin" || first == "start") && TransactionEndIn(sql) == TransactionEnd::kNone;
}

std::optional<std::pair<std::string, std::string>> SplitAtOpenBegin(std::string_view sql) {
  const std::vector<std::string> statements = SplitStatements(sql);
  size_t begin = 0;
  for (size_t i = 0; i < statements.size(); ++i) {
    if (OpensTransaction(statements[i])) begin = i;
    if (TransactionEndIn(statements[i]) != TransactionEnd::kNone) begin = 0;
  }
  if (begin == 0) return std::nullopt;
  std::pair<std::string, std::string> parts;
  for (size_t i = 0; i < statements.size(); ++i) {
    (i < begin ? parts.first : parts.second) += statements[i] + "\n;\n";
  }
  return parts;
}

}  // namespace kalamdb::client

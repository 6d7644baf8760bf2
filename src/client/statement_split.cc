// Semicolons between the tokens that the scanner finds.
#include "client/statement_split.h"

#include "base/sql_scanner.h"
#include "client/text.h"

namespace kalamdb::client {
namespace {

bool IsContent(const SqlToken& token) {
  return !token.is_blank_or_comment() && token.symbol != ';';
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

}  // namespace kalamdb::client

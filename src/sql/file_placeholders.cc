#include "sql/file_placeholders.h"

#include <fmt/format.h>

#include "sql/lexer.h"
#include "sql/parser.h"
#include "types/convert.h"

namespace kalamdb::sql {
Result<std::vector<FilePlaceholder>> FindFilePlaceholders(std::string_view text) {
  std::vector<Token> tokens;
  KDB_RETURN_IF_ERROR(Lex(text, &tokens));
  std::vector<FilePlaceholder> found;
  for (size_t i = 0; i + 3 < tokens.size(); ++i) {
    if (tokens[i].kind != TokenKind::kWord || !IsWord(tokens[i].In(text), "FILE") ||
        tokens[i + 1].symbol != '(' || tokens[i + 3].symbol != ')' ||
        (i > 0 && PrecedesTableName(text, tokens[i - 1]))) {
      continue;
    }
    const Token& argument = tokens[i + 2];
    std::string name;
    if (argument.kind == TokenKind::kQuotedName) {
      name = NameValue(argument.In(text));
    } else if (argument.kind != TokenKind::kString || !StringValue(argument.In(text), &name)) {
      continue;
    }
    if (name.empty()) return Status(ErrorCode::kInvalidInput, "A FILE placeholder needs a name");
    found.push_back({std::move(name), tokens[i].offset, tokens[i + 3].end()});
  }
  return found;
}

Result<std::string> ReplaceFilePlaceholders(
    std::string_view text, std::span<const FilePlaceholder> placeholders,
    const std::function<std::string(const std::string& name)>& value_of) {
  std::string out;
  size_t at = 0;
  for (const FilePlaceholder& placeholder : placeholders) {
    // The blank keeps the literal apart from what is in front of it.
    out.append(text.substr(at, placeholder.begin - at)).append(" ");
    out += QuoteText(value_of(placeholder.name));
    at = placeholder.end;
    if (out.size() > kMaxSqlBytes) {
      return InvalidSql(
          fmt::format("SQL query too long with its files (maximum {} bytes)", kMaxSqlBytes));
    }
  }
  return out.append(text.substr(at));
}

}  // namespace kalamdb::sql

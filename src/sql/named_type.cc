#include "sql/named_type.h"

#include <fmt/format.h>

#include <algorithm>

#include "sql/column_spec.h"
#include "types/convert.h"

namespace kalamdb::sql {
namespace {

constexpr size_t kMaxLabels = 1000;
constexpr size_t kMaxLabelBytes = 63;

std::string QuotedLabels(const std::vector<std::string>& labels) {
  std::string text;
  for (const std::string& label : labels) {
    if (!text.empty()) text += ", ";
    text += QuoteText(label);
  }
  return text;
}

Result<NamedType> ParseEnum(TokenCursor* cursor) {
  NamedType type;
  type.column.type = DataType::Of(TypeKind::kText);
  if (Status bad = cursor->ExpectSymbol('('); !bad.ok()) return bad;
  do {
    std::optional<std::string> label = cursor->String();
    if (!label) return cursor->Expected("a label in quotes");
    if (label->empty() || label->size() > kMaxLabelBytes) {
      return InvalidSql(fmt::format("invalid enum label \"{}\": Labels must be {} bytes or less",
                                    *label, kMaxLabelBytes));
    }
    if (std::find(type.labels.begin(), type.labels.end(), *label) != type.labels.end()) {
      return InvalidSql(fmt::format("enum label \"{}\" used more than once", *label));
    }
    if (type.labels.size() == kMaxLabels) {
      return InvalidSql(fmt::format("An ENUM may have {} labels", kMaxLabels));
    }
    type.labels.push_back(std::move(*label));
  } while (cursor->AcceptSymbol(','));
  if (Status bad = cursor->ExpectSymbol(')'); !bad.ok()) return bad;
  if (Status bad = cursor->ExpectEnd(); !bad.ok()) return bad;
  type.condition = fmt::format("VALUE IN ({})", QuotedLabels(type.labels));
  return type;
}

}  // namespace

Result<NamedType> ParseNamedType(std::string_view definition) {
  std::vector<Token> tokens;
  if (Status bad = Lex(definition, &tokens); !bad.ok()) return bad;
  TokenCursor cursor(definition, tokens);
  if (cursor.Is("ENUM") && cursor.IsSymbol('(', 1)) {
    cursor.Skip();
    return ParseEnum(&cursor);
  }
  Result<ParsedColumn> column = ParseColumnDefinition(&cursor, "value");
  if (!column.ok()) return column.status();
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  const ColumnSpec& spec = column->spec;
  if (spec.primary_key || column->unique || !column->references.empty()) {
    return InvalidSql("A domain has a type, DEFAULT, NOT NULL and CHECK; keys are for tables");
  }
  if (!spec.type_name.table.empty()) {
    return NotImplemented("A domain over another named type is not supported");
  }
  NamedType type;
  type.column = spec;
  for (const CheckSpec& check : column->checks) {
    if (!type.condition.empty()) type.condition += " AND ";
    type.condition += "(" + check.text + ")";
  }
  return type;
}

std::string EnumDefinition(const std::vector<std::string>& labels) {
  return fmt::format("ENUM ({})", QuotedLabels(labels));
}

std::string ConditionOn(std::string_view condition, std::string_view column) {
  return WithColumnRenamed(condition, "value", column);
}

std::string WithColumnRenamed(std::string_view condition, std::string_view from,
                              std::string_view to) {
  std::vector<Token> tokens;
  std::string text;
  size_t copied = 0;
  if (!Lex(condition, &tokens).ok()) return std::string(condition);
  for (size_t i = 0; i < tokens.size(); ++i) {
    const Token& token = tokens[i];
    if (token.kind != TokenKind::kWord && token.kind != TokenKind::kQuotedName) continue;
    if (FoldCase(NameValue(token.In(condition))) != from) continue;
    // A function, a table or a type may have the same name.
    const Token next = i + 1 < tokens.size() ? tokens[i + 1] : Token();
    if (next.symbol == '(' || next.symbol == '.' || next.kind == TokenKind::kString) continue;
    if (i > 0 && tokens[i - 1].In(condition) == "::") continue;
    text += condition.substr(copied, token.offset - copied);
    text += fmt::format("\"{}\"", to);
    copied = token.end();
  }
  return text.append(condition.substr(copied));
}

}  // namespace kalamdb::sql

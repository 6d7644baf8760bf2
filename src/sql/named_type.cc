#include "sql/named_type.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sql/column_spec.h"
#include "sql/parser.h"
#include "sql/tree_walk.h"
#include "types/convert.h"

namespace kalamdb::sql {
namespace {

constexpr size_t kMaxLabels = 1000;
constexpr size_t kMaxLabelBytes = 63;

// Collects the references to columns: where each begins, and how many names it has.
class ColumnReferences final : public TreeWalk {
 public:
  std::map<std::string, std::map<int64_t, size_t>> of_column;

 private:
  void EnterExpr(ExprPtr* e) override {
    const Expr& node = **e;
    if (node.kind == ExprKind::kColumn)
      of_column[node.path.back()][node.location] = node.path.size();
  }
};

// The tokens that name the column, in order. Only the grammar can tell them from a keyword, a
// function or a type of the same name.
Result<std::vector<Token>> MentionsOf(std::string_view condition, std::string_view column) {
  std::vector<Token> tokens, mentions;
  if (condition.empty()) return mentions;
  Result<ExprPtr> tree = ParseExpression(condition);
  if (IsTransient(tree.code())) return tree.status();
  // A rule that this version cannot parse must not keep its table from being shown and changed.
  if (!tree.ok() || !Lex(condition, &tokens).ok()) return mentions;
  ColumnReferences references;
  references.Walk(&*tree);
  const auto& found = references.of_column[std::string(column)];
  for (size_t i = 0; i < tokens.size(); ++i) {
    const auto reference = found.find(tokens[i].offset);
    if (reference == found.end()) continue;
    const size_t last = i + 2 * (reference->second - 1);  // behind names and points
    if (last < tokens.size()) mentions.push_back(tokens[last]);
  }
  return mentions;
}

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
  const auto read_label = [&]() -> Status {
    std::optional<std::string> label = cursor->String();
    if (!label) return cursor->Expected("a label in quotes");
    if (label->empty() || label->size() > kMaxLabelBytes) {
      return InvalidSql(fmt::format("invalid enum label \"{}\": Labels must be {} bytes or less",
                                    *label, kMaxLabelBytes));
    }
    if (std::ranges::contains(type.labels, *label)) {
      return InvalidSql(fmt::format("enum label \"{}\" used more than once", *label));
    }
    if (type.labels.size() == kMaxLabels) {
      return InvalidSql(fmt::format("An ENUM may have {} labels", kMaxLabels));
    }
    type.labels.push_back(std::move(*label));
    return {};
  };
  KDB_RETURN_IF_ERROR(cursor->List(read_label));
  if (Status bad = cursor->ExpectSymbol(')'); !bad.ok()) return bad;
  if (Status bad = cursor->ExpectEnd(); !bad.ok()) return bad;
  type.condition = fmt::format("VALUE IN ({})", QuotedLabels(type.labels));
  return type;
}

}  // namespace

Result<NamedType> ParseNamedType(std::string_view definition, Dialect dialect) {
  std::vector<Token> tokens;
  if (Status bad = Lex(definition, &tokens); !bad.ok()) return bad;
  TokenCursor cursor(definition, tokens, dialect);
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

Result<std::string> ConditionOn(std::string_view condition, std::string_view column) {
  return WithColumnRenamed(condition, "value", column);
}

Result<std::string> WithColumnRenamed(std::string_view condition, std::string_view from,
                                      std::string_view to) {
  std::string text;
  size_t copied = 0;
  KDB_ASSIGN_OR_RETURN(const std::vector<Token> mentions, MentionsOf(condition, from));
  for (const Token& token : mentions) {
    text += condition.substr(copied, token.offset - copied);
    if (text.ends_with('&')) text += ' ';  // U&"name" is one token
    text += fmt::format("\"{}\"", to);
    copied = token.end();
  }
  text += condition.substr(copied);
  return text;
}

std::string OnlyColumnOf(std::string_view condition) {
  Result<ExprPtr> tree = ParseExpression(condition);
  ColumnReferences references;
  if (tree.ok()) references.Walk(&*tree);
  return references.of_column.size() == 1 ? references.of_column.begin()->first : std::string();
}

Result<bool> ReadsColumn(std::string_view condition, std::string_view column) {
  KDB_ASSIGN_OR_RETURN(const std::vector<Token> mentions, MentionsOf(condition, column));
  return !mentions.empty();
}

}  // namespace kalamdb::sql

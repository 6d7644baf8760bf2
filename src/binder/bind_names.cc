// What an output column is called, and how an answer describes it.
#include "base/ascii.h"
#include "base/characters.h"
#include "binder/binder.h"
#include "expr/functions.h"
#include "types/convert.h"
#include "types/masking.h"

namespace kalamdb::query {
namespace {

void AppendList(const std::vector<sql::ExprPtr>& args, std::string* out) {
  for (size_t i = 0; i < args.size(); ++i) {
    if (i > 0) *out += ", ";
    *out += args[i] ? DefaultColumnName(*args[i]) : "DEFAULT";
  }
}

std::string LiteralName(const sql::Expr& ast) {
  const Datum& d = ast.value.datum();
  if (d.null) return "NULL";
  std::string text;
  AppendText(&text, d);
  if (IsInteger(d.kind)) return "Int64(" + text + ")";
  if (IsFloating(d.kind)) return "Float64(" + (ast.text.empty() ? text : ast.text) + ")";
  if (d.kind == TypeKind::kBoolean) return "Boolean(" + text + ")";
  return "Utf8(\"" + text + "\")";
}

std::string OperatorName(const sql::Expr& ast) {
  const std::string& op = ast.name;
  auto arg = [&](size_t i) { return DefaultColumnName(*ast.args[i]); };
  if (op == "in") {
    std::string out = arg(0) + " IN (";
    for (size_t i = 1; i < ast.args.size(); ++i) out += (i > 1 ? ", " : "") + arg(i);
    return out + ")";
  }
  if (op == "between" && ast.args.size() == 3)
    return arg(0) + " BETWEEN " + arg(1) + " AND " + arg(2);
  const std::string word = AsciiUpper(op);
  if (ast.args.size() == 1) {
    if (op == "+") return arg(0);
    if (word.starts_with("IS ")) return arg(0) + " " + word;
    return word == "NOT" ? "NOT " + arg(0) : word + arg(0);
  }
  std::string out;
  for (size_t i = 0; i < ast.args.size(); ++i) out += (i > 0 ? " " + word + " " : "") + arg(i);
  return out;
}

// Whether an output is called like the column that it is made of.
bool NamesColumn(const sql::Expr& ast) {
  if (ast.kind == sql::ExprKind::kCase) return ast.else_ != nullptr && NamesColumn(*ast.else_);
  const bool through = ast.kind == sql::ExprKind::kCast || ast.kind == sql::ExprKind::kIndex;
  return ast.kind == sql::ExprKind::kColumn ||
         (through && !ast.args.empty() && NamesColumn(*ast.args[0]));
}

constexpr size_t kMaxColumnNameBytes = 256;

}  // namespace

std::string DefaultColumnName(const sql::Expr& ast) {
  std::string name;
  switch (ast.kind) {
    case sql::ExprKind::kLiteral:
      name = LiteralName(ast);
      break;
    case sql::ExprKind::kParam:
      name = fmt::format("${}", ast.number);
      break;
    case sql::ExprKind::kColumn:
      return ast.path.empty() ? "" : ast.path.back();
    case sql::ExprKind::kStar:
      return "*";
    case sql::ExprKind::kCall:
      name = ast.name + "(";
      if (ast.distinct) name += "DISTINCT ";
      if (ast.star) {
        name += "*";
      } else {
        AppendList(ast.args, &name);
      }
      name += ")";
      break;
    case sql::ExprKind::kOperator:
      name = OperatorName(ast);
      break;
    case sql::ExprKind::kCase:
      return ast.else_ != nullptr && NamesColumn(*ast.else_) ? DefaultColumnName(*ast.else_)
                                                             : "case";
    case sql::ExprKind::kCast:
      return ast.args.empty() ? "cast" : DefaultColumnName(*ast.args[0]);
    case sql::ExprKind::kSubquery:
      if (ast.sublink == sql::SubLink::kExists) return "exists";
      if (ast.sublink == sql::SubLink::kScalar && ast.subquery && !ast.subquery->items.empty()) {
        const sql::SelectItem& item = ast.subquery->items[0];
        return OutputName(item);
      }
      return "subquery";
    case sql::ExprKind::kArray:
      return "array";
    case sql::ExprKind::kRow:
      return "row";
    case sql::ExprKind::kInterval:
      return "interval";
    case sql::ExprKind::kExtract:
      return "extract";
    case sql::ExprKind::kIndex:
      return ast.args.empty() ? "array" : DefaultColumnName(*ast.args[0]);
  }
  name.resize(CutAtCharacter(name, kMaxColumnNameBytes).size());
  return name;
}

std::string OutputName(const sql::SelectItem& item) {
  return item.alias.empty() ? DefaultColumnName(*item.expr) : item.alias;
}

DataType OutputType(const sql::Expr& ast, const DataType& type, sql::Dialect dialect) {
  if (!sql::RulesOf(dialect).extracted_json_as_text) return type;
  const bool call = ast.kind == sql::ExprKind::kOperator || ast.kind == sql::ExprKind::kCall;
  return call && expr::TakesJson(ast.name) ? DataType::Of(TypeKind::kText) : type;
}

ResultColumn DescribeColumn(const Column& column) {
  ResultColumn described;
  described.name = column.name;
  described.type = column.type;
  described.primary_key = column.primary_key;
  described.not_null = !column.nullable;
  described.masked = IsSecretColumn(column.name);
  return described;
}

ResultColumn DescribeOutput(const sql::SelectItem& item, const expr::Expr& bound,
                            const Schema* schema, sql::Dialect dialect) {
  const bool is_column = schema != nullptr && bound.node() == expr::Node::kColumn;
  ResultColumn described =
      is_column ? DescribeColumn(schema->column(bound.index())) : ResultColumn();
  described.name = OutputName(item);
  described.type = OutputType(*item.expr, bound.type(), dialect);
  described.masked = schema != nullptr && ReadsSecret(bound, *schema);
  return described;
}

bool ReadsSecret(const expr::Expr& e, const Schema& schema) {
  return expr::HasNode(e, [&schema](const expr::Expr& node) {
    return (node.node() == expr::Node::kColumn || node.node() == expr::Node::kExcluded) &&
           IsSecretColumn(schema.column(node.index()).name);
  });
}

}  // namespace kalamdb::query

// Live subscriptions: the query that one may be, and SUBSCRIBE TO.
#include <fmt/format.h>

#include "base/whole_number.h"
#include "sql/expr_children.h"
#include "sql/own_statements.h"
#include "sql/parser.h"
#include "sql/qualifier.h"
#include "sql/query_parser.h"
#include "types/schema.h"

namespace kalamdb::sql {

namespace {

bool HasOnlyWhere(const Select& s) {
  return s.with.empty() && s.set_op == SetOp::kNone && s.values.empty() && s.order_by.empty() &&
         !s.limit && !s.offset && !s.with_ties && !s.distinct && s.distinct_on.empty() &&
         s.group_by.empty() && !s.having && s.windows.empty();
}

// Whether `path` without its last `columns` parts names the one table of the query.
bool QualifiesTable(const std::vector<std::string>& path, size_t columns, const TableRef& table) {
  return QualifiedRelation{table.schema, table.table, table.alias}.IsNamedBy(
      std::span(path).first(path.size() - columns));
}

bool IsPlainItem(const SelectItem& item, const TableRef& table) {
  const Expr& e = *item.expr;
  const bool star = e.kind == ExprKind::kStar;
  if ((!star && e.kind != ExprKind::kColumn) || !e.except.empty()) return false;
  if (!QualifiesTable(e.path, star ? 0 : 1, table)) return false;
  if (star) return true;
  const std::string& column = e.path.back();
  return column != kSeqColumn && column != kDeletedColumn &&
         (item.alias.empty() || FoldCase(item.alias) == column);
}

// Subqueries and window functions cannot be evaluated on one row.
bool NeedsOtherRows(const Expr& root) {
  return AnyNode(root, [](const Expr& e) {
    return e.kind == ExprKind::kSubquery || e.over || (e.filter && NeedsOtherRows(*e.filter));
  });
}

// Where the OPTIONS clause begins among tokens: outside parentheses, the last thing in the
// statement.
size_t FindOptions(const TokenCursor& start) {
  TokenCursor cursor = start;
  while (!cursor.AtEnd()) {
    if (cursor.IsSymbol('(')) {
      if (!cursor.SkipParentheses()) break;
      continue;
    }
    if (cursor.Is("OPTIONS")) {
      if (cursor.IsSymbol('(', 1)) {
        TokenCursor rest = cursor;
        rest.Skip();
        if (rest.SkipParentheses() && rest.AtEnd()) return cursor.position();
      } else if (cursor.Peek(1).kind == TokenKind::kWord && cursor.IsSymbol('=', 2)) {
        return cursor.position();
      }
    }
    cursor.Skip();
  }
  return cursor.position();
}

Result<std::string> ParseOptions(TokenCursor* cursor) {
  if (!cursor->AcceptSymbol('(')) {
    return InvalidSql(
        "OPTIONS clause must be wrapped in parentheses, e.g., OPTIONS (last_rows=10)");
  }
  std::string json = "{";
  const auto option = [&]() -> Status {
    const size_t from = cursor->position();
    const Token& token = cursor->Peek();
    const std::string key =
        token.kind == TokenKind::kWord ? FoldCase(cursor->Text(token)) : std::string();
    if (!key.empty()) cursor->Skip();
    const bool has_value = !key.empty() && cursor->AcceptSymbol('=');
    const size_t value_at = cursor->position();
    while (!cursor->AtEnd() && !cursor->IsSymbol(',') && !cursor->IsSymbol(')')) cursor->Skip();
    if (!has_value) {
      return InvalidSql(fmt::format("Invalid option format: '{}'. Expected key=value",
                                    cursor->Between(from, cursor->position())));
    }
    if (key != "last_rows" && key != "batch_size" && key != "from" && key != "from_seq_id") {
      return InvalidSql(fmt::format(
          "Unknown subscription option: '{}'. Valid options are: last_rows, batch_size, from",
          key));
    }
    const std::string_view written = cursor->Between(value_at, cursor->position());
    const int64_t value = ParseWhole<int64_t>(written).value_or(-1);
    if (value < 0) {
      return InvalidSql(fmt::format("Invalid {} value: {}", key, written));
    }
    json += fmt::format("{}\"{}\":{}", json.size() > 1 ? "," : "",
                        key == "from_seq_id" ? "from" : key, value);
    return {};
  };
  KDB_RETURN_IF_ERROR(cursor->LooseList(option));
  if (Status bad = cursor->ExpectSymbol(')'); !bad.ok()) return bad;
  if (Status bad = cursor->ExpectEnd(); !bad.ok()) return bad;
  json += "}";
  return json;
}

}  // namespace

bool ChoosesRows(const Select& select) {
  if (!HasOnlyWhere(select) || select.from.size() != 1 || select.items.empty()) return false;
  const TableRef& table = *select.from[0];
  if (table.kind != TableRef::Kind::kTable || !table.column_aliases.empty()) return false;
  for (const SelectItem& item : select.items) {
    if (!IsPlainItem(item, table)) return false;
  }
  return !select.where || !NeedsOtherRows(*select.where);
}

Result<SelectPtr> ParseSubscriptionQuery(std::string_view text, Tokens tokens, TableName* name) {
  Result<ParsedQuery> parsed = ParseQuery(text, tokens);
  if (!parsed.ok()) return parsed.status();
  auto* select = std::get_if<SelectPtr>(&parsed->body);
  if (select == nullptr || *select == nullptr) {
    return InvalidSql("Subscription query has to be a SELECT.");
  }
  if ((*select)->for_update) return InvalidSql("Subscription query does not support FOR UPDATE.");
  const TableRef* first = (*select)->from.empty() ? nullptr : (*select)->from[0].get();
  while (first != nullptr && first->kind == TableRef::Kind::kJoin) first = first->left.get();
  if (first != nullptr) *name = {first->schema, first->table};
  return std::move(*select);
}

Result<StatementVariant> ParseSubscribeTo(TokenCursor cursor) {
  const size_t begin = cursor.position();
  const size_t options_at = FindOptions(cursor);
  SubscribeTo subscribe;
  const std::string_view written = cursor.Between(begin, options_at);
  if (written.empty()) return cursor.Expected("a table name or SELECT");
  subscribe.query = cursor.Is("SELECT") || cursor.Is("WITH")
                        ? std::string(written)
                        : fmt::format("SELECT * FROM {}", written);
  std::vector<Token> tokens;
  Status lexed = Lex(subscribe.query, &tokens);
  Result<SelectPtr> select = lexed.ok()
                                 ? ParseSubscriptionQuery(subscribe.query, tokens, &subscribe.name)
                                 : Result<SelectPtr>(lexed);
  if (!select.ok()) {
    return InvalidSql(
        fmt::format("Invalid subscription query: Invalid SQL: {}", select.status().message()));
  }
  cursor.Rewind(options_at);
  if (cursor.Accept("OPTIONS")) {
    Result<std::string> options = ParseOptions(&cursor);
    if (!options.ok()) return options.status();
    subscribe.options_json = std::move(*options);
  }
  return StatementVariant(std::move(subscribe));
}

}  // namespace kalamdb::sql

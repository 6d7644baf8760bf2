// CREATE [OR REPLACE] VIEW [ns.]name [(columns)] AS SELECT ...,
// and DROP VIEW [IF EXISTS] [ns.]name [CASCADE].
#include <fmt/format.h>

#include "sql/own_statements.h"
#include "sql/query_parser.h"

namespace kalamdb::sql {

Result<StatementVariant> ParseCreateView(std::string_view text, Tokens tokens, TokenCursor cursor,
                                         bool replace) {
  CreateView create;
  create.replace = replace;
  Result<TableName> name = cursor.Table();
  if (!name.ok()) return name.status();
  create.name = std::move(*name);
  if (cursor.AcceptSymbol('(')) {
    const auto read_column = [&]() -> Status {
      Result<std::string> column = cursor.Name("a column name");
      if (!column.ok()) return column.status();
      create.columns.push_back(std::move(*column));
      return {};
    };
    KDB_RETURN_IF_ERROR(cursor.List(read_column));
    if (Status bad = cursor.ExpectSymbol(')'); !bad.ok()) return bad;
  }
  if (Status bad = cursor.Expect("AS"); !bad.ok()) return bad;
  Result<ParsedQuery> query = ParseQuery(text, tokens.subspan(cursor.position()));
  if (!query.ok()) return query.status();
  const SelectPtr* const select = std::get_if<SelectPtr>(&query->body);
  if (select == nullptr || cursor.Is("VALUES") || cursor.Is("TABLE"))
    return cursor.Expected("SELECT");
  if (query->max_param > 0) return InvalidSql("A view takes no parameters");
  for (const SelectItem& item : (*select)->items) {
    // Which columns * stands for changes with the table.
    if (!create.columns.empty() && item.expr->kind == ExprKind::kStar) {
      return InvalidSql("A view with names for its columns selects them one by one, not by *");
    }
  }
  create.query = cursor.StoredRest();
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseDropView(TokenCursor cursor) {
  DropView drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.RestOfDrop(&drop.name, &drop.cascade));
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql

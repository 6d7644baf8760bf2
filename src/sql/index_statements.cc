// CREATE [UNIQUE] INDEX [CONCURRENTLY] [IF NOT EXISTS] [name] ON [ns.]t [USING btree | gin]
// (columns and expressions) [WHERE condition], and DROP INDEX [CONCURRENTLY] [IF EXISTS] [ns.]name.
#include <fmt/format.h>

#include <set>

#include "sql/own_statements.h"

namespace kalamdb::sql {

namespace {

// The text of an expression in its own parentheses, or of a call; empty: a name stands there.
Result<std::string> ParseIndexedExpression(TokenCursor* cursor) {
  const bool call = !cursor->IsSymbol('(') && cursor->IsSymbol('(', 1);
  if (!cursor->IsSymbol('(') && !call) return std::string();
  const size_t begin = cursor->position();
  if (call) cursor->Skip();
  if (!cursor->SkipParentheses()) return cursor->Expected(")");
  KDB_ASSIGN_OR_RETURN(std::string text,
                       call ? cursor->StoredBetween(begin, cursor->position())
                            : cursor->StoredBetween(begin + 1, cursor->position() - 1));
  if (text.empty()) return cursor->Expected("an expression");
  return text;
}

// Takes the classes that mean the order which every index has: texts by their bytes.
Status SkipOperatorClass(TokenCursor* cursor) {
  const std::string word = FoldCase(cursor->Text(cursor->Peek()));
  if (!word.ends_with("_ops")) return {};
  const std::string type = word.substr(0, word.rfind(word.ends_with("_pattern_ops") ? "_p" : "_"));
  if (!IsSqlTypeName(type) && type != "bpchar" && type != "enum" && type != "tsvector") {
    return NotImplemented(fmt::format("The operator class {} is not supported", word));
  }
  cursor->Skip();
  return {};
}

// (column or expression [operator class] [ASC | DESC], ...)
Status ParseParts(TokenCursor* cursor, IndexSpec* index) {
  if (Status bad = cursor->ExpectSymbol('('); !bad.ok()) return bad;
  std::vector<std::string>& columns = index->columns;
  std::set<std::string> named;
  size_t descending = 0;
  // The order of an index changes no answer, and migrations that were made for PostgreSQL name any.
  const bool any_order = cursor->dialect() == Dialect::kPostgres;
  const auto part = [&]() -> Status {
    Result<std::string> expression = ParseIndexedExpression(cursor);
    if (!expression.ok()) return expression.status();
    if (!expression->empty()) {
      columns.emplace_back();
      index->expressions.push_back(std::move(*expression));
    } else {
      Result<std::string> column = cursor->Name("a column name");
      if (!column.ok()) return column.status();
      if (!named.insert(*column).second) {
        return InvalidSql(fmt::format("Column '{}' appears twice in the index", *column));
      }
      columns.push_back(std::move(*column));
    }
    KDB_RETURN_IF_ERROR(SkipOperatorClass(cursor));
    if (cursor->Accept("DESC")) {
      ++descending;
    } else {
      cursor->Accept("ASC");
    }
    if (any_order && !cursor->AcceptAll({"NULLS", "FIRST"})) cursor->AcceptAll({"NULLS", "LAST"});
    return {};
  };
  KDB_RETURN_IF_ERROR(cursor->List(part));
  if (Status bad = cursor->ExpectSymbol(')'); !bad.ok()) return bad;
  // It is read in both directions.
  if (!any_order && descending != 0 && descending != columns.size()) {
    return NotImplemented("An index with columns in different directions is not supported");
  }
  return Status::Ok();
}

}  // namespace

Result<std::vector<std::string>> ParseIndexColumns(TokenCursor* cursor) {
  IndexSpec index;
  if (Status bad = ParseParts(cursor, &index); !bad.ok()) return bad;
  if (!index.expressions.empty()) {
    return NotImplemented(
        "A constraint goes by columns; CREATE UNIQUE INDEX takes expressions as well");
  }
  return std::move(index.columns);
}

Result<StatementVariant> ParseCreateIndex(TokenCursor cursor) {
  CreateIndex create;
  create.index.standalone = create.index.unique = cursor.Accept("UNIQUE");
  if (Status bad = cursor.Expect("INDEX"); !bad.ok()) return bad;
  cursor.Accept("CONCURRENTLY");
  Result<bool> if_not_exists = cursor.AcceptIfNotExists();
  if (!if_not_exists.ok()) return if_not_exists.status();
  create.if_not_exists = *if_not_exists;
  if (!cursor.Is("ON") || cursor.Is("ON", 1)) {
    Result<std::string> name = cursor.Name("an index name");
    if (!name.ok()) return name.status();
    create.index.name = std::move(*name);
  }
  if (Status bad = cursor.Expect("ON"); !bad.ok()) return bad;
  Result<TableName> table = cursor.OnlyTable();
  if (!table.ok()) return table.status();
  create.table = std::move(*table);
  if (cursor.Accept("USING") && !cursor.Accept("BTREE")) {
    if (!cursor.Accept("GIN"))
      return NotImplemented(
          "Indexes are of the kinds BTREE and GIN; for vectors see CREATE VECTOR INDEX");
    create.index.method = IndexMethod::kText;
  }
  if (Status bad = ParseParts(&cursor, &create.index); !bad.ok()) return bad;
  if (const IndexSpec& index = create.index;
      index.method == IndexMethod::kText &&
      (index.unique || index.columns.size() != 1 || index.expressions.empty())) {
    return NotImplemented("A GIN index is not unique, and has one expression: to_tsvector(...)");
  }
  if (cursor.Accept("WHERE")) {
    KDB_ASSIGN_OR_RETURN(create.index.condition, cursor.StoredRest());
    if (create.index.condition.empty()) return cursor.Expected("a condition");
    return StatementVariant(std::move(create));
  }
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseDropIndex(TokenCursor cursor) {
  DropIndex drop;
  cursor.Accept("CONCURRENTLY");
  TableName name;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.RestOfDrop(&name, &drop.cascade));
  drop.schema = std::move(name.schema);
  drop.name = std::move(name.table);
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql

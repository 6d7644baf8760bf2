// COMMENT ON TABLE | COLUMN name IS 'text' | NULL, and ALTER <kind> name OWNER TO account.
#include <fmt/format.h>

#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

// Each version of a table's columns keeps their comments.
constexpr size_t kMaxCommentBytes = 4 << 10;

}  // namespace

Result<StatementVariant> ParseComment(TokenCursor cursor) {
  AlterTable alter;
  if (cursor.Accept("TABLE")) {
    alter.op = AlterTable::Op::kCommentOnTable;
    KDB_ASSIGN_OR_RETURN(alter.name, cursor.Table());
  } else if (cursor.Accept("COLUMN")) {
    alter.op = AlterTable::Op::kCommentOnColumn;
    KDB_ASSIGN_OR_RETURN(alter.column.name, cursor.ColumnOf(&alter.name));
  } else {
    return NotImplemented("COMMENT ON is for tables and their columns");
  }
  KDB_RETURN_IF_ERROR(cursor.Expect("IS"));
  if (!cursor.Accept("NULL")) {
    std::optional<std::string> text = cursor.String();
    if (!text) return cursor.Expected("a string or NULL");
    alter.text = std::move(*text);
  }
  if (alter.text.size() > kMaxCommentBytes) {
    return InvalidSql(fmt::format("A comment may have {} bytes", kMaxCommentBytes));
  }
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(alter));
}

std::optional<Result<StatementVariant>> ParseChangeOwner(TokenCursor cursor) {
  ChangeOwner change;
  if (cursor.Accept("TYPE") || cursor.Accept("DOMAIN")) {
    change.of = ChangeOwner::Of::kType;
  } else if (cursor.Accept("SCHEMA")) {
    change.of = ChangeOwner::Of::kNamespace;
  } else if (!cursor.Accept("TABLE") && !cursor.Accept("VIEW") && !cursor.Accept("SEQUENCE")) {
    return std::nullopt;
  }
  Result<TableName> name = cursor.OnlyTable();
  if (!name.ok() || !cursor.AcceptAll({"OWNER", "TO"})) return std::nullopt;
  change.name = std::move(*name);
  if (!cursor.Accept("CURRENT_USER") && !cursor.Accept("SESSION_USER")) {
    KDB_ASSIGN_OR_RETURN(change.user, cursor.VerbatimName());
    if (change.user.empty()) return cursor.Expected("an account");
  }
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(change));
}

}  // namespace kalamdb::sql

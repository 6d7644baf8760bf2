// CREATE TYPE [ns.]name AS ENUM ('a', ...), CREATE DOMAIN [ns.]name AS type [DEFAULT x] [NOT NULL]
// [CHECK (VALUE ...)], ALTER TYPE [ns.]name ADD VALUE 'c' [BEFORE | AFTER 'b'], DROP TYPE and DROP
// DOMAIN.
#include "sql/named_type.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {

Result<StatementVariant> ParseCreateType(TokenCursor cursor, bool domain) {
  CreateType create;
  Result<TableName> name = cursor.Table();
  if (!name.ok()) return name.status();
  create.name = std::move(*name);
  const bool as = cursor.Accept("AS");
  if (!domain) {
    if (!as) return cursor.Expected("AS");
    if (!cursor.Is("ENUM"))
      return NotImplemented("Types are of the kind ENUM; CREATE DOMAIN makes others");
  }
  KDB_ASSIGN_OR_RETURN(create.definition, cursor.StoredRest(/*begins_with_type=*/true));
  for (const Dialect dialect : {cursor.dialect(), Dialect::kKalam}) {
    const Result<NamedType> type = ParseNamedType(create.definition, dialect);
    if (!type.ok()) return Status(type.status()).Shifted(cursor.Peek().offset);
  }
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseAlterType(TokenCursor cursor) {
  AlterType alter;
  Result<TableName> name = cursor.Table();
  if (!name.ok()) return name.status();
  alter.name = std::move(*name);
  if (!cursor.AcceptAll({"ADD", "VALUE"})) {
    return NotImplemented("ALTER TYPE other than ADD VALUE is not supported yet");
  }
  Result<bool> if_not_exists = cursor.AcceptIfNotExists();
  if (!if_not_exists.ok()) return if_not_exists.status();
  alter.if_not_exists = *if_not_exists;
  std::optional<std::string> value = cursor.String();
  if (!value) return cursor.Expected("a label in quotes");
  alter.value = std::move(*value);
  alter.before = cursor.Accept("BEFORE");
  if (alter.before || cursor.Accept("AFTER")) {
    std::optional<std::string> neighbour = cursor.String();
    if (!neighbour) return cursor.Expected("a label in quotes");
    alter.neighbour = std::move(*neighbour);
  }
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(std::move(alter));
}

Result<StatementVariant> ParseDropType(TokenCursor cursor) {
  DropType drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.RestOfDrop(&drop.name));
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql

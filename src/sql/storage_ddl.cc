// CREATE, ALTER and DROP STORAGE, STORAGE CHECK.
#include <fmt/format.h>

#include <array>

#include "sql/names.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

Result<std::string> StorageId(TokenCursor* cursor) {
  std::optional<std::string> id = cursor->BareOrQuoted();
  if (!id) return cursor->Expected("a storage id");
  if (IsStorageId(*id)) return std::move(*id);
  return InvalidSql(fmt::format(
      "Invalid storage id '{}'. Only alphanumeric, underscore, and hyphen allowed.", *id));
}

Result<std::string> Quoted(TokenCursor* cursor, std::string_view key) {
  std::optional<std::string> text = cursor->String();
  if (text) return std::move(*text);
  return InvalidSql(fmt::format("Expected a quoted string after {}", key));
}

Result<std::string> StorageType(TokenCursor* cursor) {
  std::string type = cursor->BareOrQuoted().value_or("");
  for (const std::string_view known : {"filesystem", "s3", "gcs", "azure"}) {
    if (type == known) return type;
  }
  return InvalidSql(fmt::format(
      "Invalid storage type '{}'. Must be 'filesystem', 's3', 'gcs', or 'azure'", type));
}

// A clause that CREATE and ALTER share; null when the cursor stands on another one.
std::optional<std::string>* SharedClause(TokenCursor* cursor, StorageSettings* s,
                                         std::string_view* key) {
  struct Clause {
    std::string_view key;
    std::optional<std::string>* value;
  };
  const std::array<Clause, 6> clauses = {{{"NAME", &s->name},
                                          {"DESCRIPTION", &s->description},
                                          {"SHARED_TABLES_TEMPLATE", &s->shared_template},
                                          {"USER_TABLES_TEMPLATE", &s->user_template},
                                          {"CREDENTIALS", &s->credentials_json},
                                          {"CONFIG", &s->config_json}}};
  for (const Clause& clause : clauses) {
    if (!cursor->Accept(clause.key)) continue;
    *key = clause.key;
    return clause.value;
  }
  return nullptr;
}

}  // namespace

Result<StatementVariant> ParseCreateStorage(TokenCursor cursor) {
  CreateStorage create;
  if (cursor.Is("IF") && cursor.Is("NOT", 1)) {
    return InvalidSql("IF NOT EXISTS is not supported for storages");
  }
  KDB_ASSIGN_OR_RETURN(create.id, StorageId(&cursor));
  for (SeenClauses seen; !cursor.AtEnd();) {
    KDB_RETURN_IF_ERROR(seen.AddNext(cursor));
    std::string_view key;
    if (std::optional<std::string>* value = SharedClause(&cursor, &create.settings, &key)) {
      KDB_ASSIGN_OR_RETURN(*value, Quoted(&cursor, key));
    } else if (cursor.Accept("TYPE")) {
      KDB_ASSIGN_OR_RETURN(create.type, StorageType(&cursor));
    } else if (cursor.Accept("PATH") || cursor.Accept("BASE_DIRECTORY")) {
      KDB_ASSIGN_OR_RETURN(create.base_directory, Quoted(&cursor, "the directory clause"));
    } else if (cursor.Accept("BUCKET")) {
      KDB_ASSIGN_OR_RETURN(create.base_directory, Quoted(&cursor, "BUCKET"));
      if (!create.base_directory.starts_with("s3://")) {
        create.base_directory.insert(0, "s3://");
      }
    } else if (cursor.Accept("REGION")) {
      KDB_ASSIGN_OR_RETURN(create.region, Quoted(&cursor, "REGION"));
    } else {
      return cursor.Expected("a clause of CREATE STORAGE");
    }
  }
  if (create.type.empty()) return InvalidSql("CREATE STORAGE needs TYPE");
  if (create.base_directory.empty()) {
    return InvalidSql("CREATE STORAGE needs PATH, BASE_DIRECTORY or BUCKET");
  }
  if (create.type == "filesystem")
    KDB_RETURN_IF_ERROR(CheckLocalDirectory("A filesystem storage's", create.base_directory));
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseAlterStorage(TokenCursor cursor) {
  AlterStorage alter;
  KDB_ASSIGN_OR_RETURN(alter.id, StorageId(&cursor));
  do {
    KDB_RETURN_IF_ERROR(cursor.Expect("SET"));
    std::string_view key;
    std::optional<std::string>* value = SharedClause(&cursor, &alter.settings, &key);
    if (value == nullptr) {
      return cursor.Expected(
          "NAME, DESCRIPTION, SHARED_TABLES_TEMPLATE, USER_TABLES_TEMPLATE, CREDENTIALS or CONFIG");
    }
    KDB_ASSIGN_OR_RETURN(*value, Quoted(&cursor, key));
  } while (!cursor.AtEnd());
  return StatementVariant(std::move(alter));
}

Result<StatementVariant> ParseDropStorage(TokenCursor cursor) {
  DropStorage drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(drop.id, StorageId(&cursor));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(drop));
}

Result<StatementVariant> ParseCheckStorage(TokenCursor cursor) {
  CheckStorage check;
  KDB_ASSIGN_OR_RETURN(check.id, StorageId(&cursor));
  check.extended = cursor.Accept("EXTENDED");
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(check));
}

}  // namespace kalamdb::sql

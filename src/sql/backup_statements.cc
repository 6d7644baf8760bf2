// BACKUP DATABASE, RESTORE DATABASE.
#include <fmt/format.h>

#include <filesystem>

#include "sql/names.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

// `word`: TO or FROM.
template <typename Statement>
Result<StatementVariant> ParseDirectory(TokenCursor cursor, std::string_view word,
                                        std::string_view title) {
  if (Status bad = cursor.Expect(word); !bad.ok()) return bad;
  std::optional<std::string> directory = cursor.String();
  if (!directory) return InvalidSql(fmt::format("{} path must be quoted", title));
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  if (directory->empty()) return InvalidSql(fmt::format("{} path cannot be empty", title));
  if (directory->contains("..")) {
    return InvalidSql(
        fmt::format("{} path cannot contain '..' (path traversal not allowed)", title));
  }
  if (directory->contains('\0')) {
    return InvalidSql(fmt::format("{} path cannot contain NUL", title));
  }
  KDB_RETURN_IF_ERROR(CheckLocalDirectory(title, *directory));
  const std::string normal = std::filesystem::path(*directory + "/").lexically_normal();
  for (std::string_view sensitive : {"/etc/", "/root/", "/var/log/"}) {
    if (normal.starts_with(sensitive)) {
      return InvalidSql(
          fmt::format("{} path cannot write to sensitive directory: {}", title, sensitive));
    }
  }
  return StatementVariant(Statement{std::move(*directory)});
}

}  // namespace

Result<StatementVariant> ParseBackupDatabase(TokenCursor cursor) {
  return ParseDirectory<BackupDatabase>(cursor, "TO", "Backup");
}

Result<StatementVariant> ParseRestoreDatabase(TokenCursor cursor) {
  return ParseDirectory<RestoreDatabase>(cursor, "FROM", "Restore");
}

}  // namespace kalamdb::sql

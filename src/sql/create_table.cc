// CREATE [USER | SHARED | STREAM] TABLE [IF NOT EXISTS] [ns.]t (columns and constraints) [USING x]
// [WITH (options)]
#include <fmt/format.h>

#include <algorithm>
#include <unordered_set>

#include "sql/column_spec.h"
#include "sql/own_statements.h"
#include "sql/table_options.h"

namespace kalamdb::sql {

namespace {

bool IsAsciiWord(std::string_view name) {
  if (name.empty()) return false;
  for (char c : name) {
    const bool fine =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    if (!fine) return false;
  }
  return true;
}

class CreateTableParser {
 public:
  CreateTableParser(TokenCursor* cursor, std::optional<TableKind> prefix)
      : cursor_(*cursor), prefix_(prefix) {}

  Result<CreateTable> Parse() {
    Result<bool> if_not_exists = cursor_.AcceptIfNotExists();
    if (!if_not_exists.ok()) return if_not_exists.status();
    table_.if_not_exists = *if_not_exists;
    if (Status bad = ParseName(); !bad.ok()) return bad;
    if (!cursor_.IsSymbol('(')) {
      if (cursor_.AtEnd() || cursor_.Is("AS") || cursor_.Is("LIKE") || cursor_.Is("WITH") ||
          cursor_.Is("USING")) {
        const bool copies = cursor_.Is("AS") || cursor_.Is("LIKE");
        return InvalidSql(fmt::format("Table must have at least one column{}",
                                      copies ? ": AS SELECT and LIKE are not supported" : ""));
      }
      return cursor_.Expected("(");
    }
    if (Status bad = ParseElements(); !bad.ok()) return bad;
    if (Status bad = ResolvePrimaryKey(); !bad.ok()) return bad;
    if (cursor_.Accept("USING")) {
      if (Result<std::string> engine = cursor_.Name("an identifier"); !engine.ok()) {
        return engine.status();
      }
      table_.without_effect.emplace_back("USING");
    }
    TableOptions options;
    if (cursor_.Accept("WITH")) {
      Result<TableOptions> parsed = ParseTableOptions(&cursor_);
      if (!parsed.ok()) return parsed.status();
      options = std::move(*parsed);
    }
    if (Status bad = cursor_.ExpectEnd(); !bad.ok()) return bad;
    if (prefix_ && options.type && *prefix_ != *options.type) {
      return InvalidSql(
          fmt::format("Conflicting table type definitions: CREATE {} TABLE vs TYPE option {}",
                      TableKindTitle(*prefix_), TableKindTitle(*options.type)));
    }
    table_.kind = prefix_ ? *prefix_ : options.type.value_or(TableKind::kShared);
    if (Status bad = ApplyTableOptions(std::move(options), &table_); !bad.ok()) return bad;
    return std::move(table_);
  }

 private:
  Status ParseName() {
    const size_t at = cursor_.position();
    Result<TableName> name = cursor_.Table();
    if (!name.ok()) return name.status();
    const size_t after = cursor_.position();
    const bool qualified = after - at > 1;
    const auto check = [&](const std::string& part, std::string_view what, size_t token) -> Status {
      if (IsAsciiWord(part)) return Status::Ok();
      cursor_.Rewind(token);
      const TextPosition where = cursor_.Where();
      return InvalidSql(fmt::format(
          "Invalid {} name '{}'. Only alphanumeric characters and underscores are allowed "
          "(line {}, col {}).",
          what, part, where.line, where.column));
    };
    if (qualified) {
      if (Status bad = check(name->schema, "namespace", at); !bad.ok()) return bad;
    }
    if (Status bad = check(name->table, "table", after - 1); !bad.ok()) return bad;
    table_.name = std::move(*name);
    return Status::Ok();
  }

  Status ParseElements() {
    cursor_.Skip();  // (
    const auto element = [&]() -> Status {
      return IsTableConstraint() ? ParseTableConstraint() : ParseColumn();
    };
    KDB_RETURN_IF_ERROR(cursor_.LooseList(element));
    if (Status bad = cursor_.ExpectSymbol(')'); !bad.ok()) return bad;
    if (table_.columns.empty()) return InvalidSql("Table must have at least one column");
    return Status::Ok();
  }

  // Words that begin a constraint could also be column names: what follows decides.
  bool IsTableConstraint() {
    if (cursor_.Is("CONSTRAINT")) {
      return cursor_.Is("PRIMARY", 2) || cursor_.Is("UNIQUE", 2) || cursor_.Is("FOREIGN", 2) ||
             cursor_.Is("CHECK", 2);
    }
    return (cursor_.Is("PRIMARY") && cursor_.Is("KEY", 1)) ||
           (cursor_.Is("FOREIGN") && cursor_.Is("KEY", 1)) ||
           (cursor_.Is("CHECK") && cursor_.IsSymbol('(', 1)) ||
           (cursor_.Is("UNIQUE") &&
            (cursor_.IsSymbol('(', 1) || cursor_.Is("KEY", 1) || cursor_.Is("INDEX", 1)));
  }

  Status ParseTableConstraint() {
    Result<std::string> name = ParseConstraintName(&cursor_);
    if (!name.ok()) return name.status();
    if (cursor_.AcceptAll({"PRIMARY", "KEY"})) return ParsePrimaryKey(std::move(*name));
    if (cursor_.Accept("UNIQUE")) return ParseUnique(std::move(*name));
    if (cursor_.Is("CHECK")) {
      Result<std::string> text = ParseCheck(&cursor_);
      if (!text.ok()) return text.status();
      table_.checks.push_back({std::move(*name), std::move(*text)});
      return Status::Ok();
    }
    KDB_ASSIGN_OR_RETURN(ReferenceSpec reference, ParseForeignKey(&cursor_, std::move(*name)));
    table_.references.push_back(std::move(reference));
    return Status::Ok();
  }

  // UNIQUE [KEY | INDEX] [name] (columns)
  Status ParseUnique(std::string name) {
    if (!cursor_.Accept("KEY")) cursor_.Accept("INDEX");
    if (!cursor_.IsSymbol('(')) {
      Result<std::string> given = cursor_.Name("a constraint name");
      if (!given.ok()) return given.status();
      name = std::move(*given);
    }
    Result<std::vector<std::string>> columns = ParseIndexColumns(&cursor_);
    if (!columns.ok()) return columns.status();
    table_.indexes.push_back({std::move(name), std::move(*columns), true});
    return Status::Ok();
  }

  Status ParsePrimaryKey(std::string name) {
    if (!primary_key_.columns.empty()) {
      return InvalidSql("Multiple PRIMARY KEY definitions found");
    }
    Result<std::vector<std::string>> columns = ParseIndexColumns(&cursor_);
    const bool computes =
        !columns.ok() && cursor_.Text(cursor_.Peek()).find_first_of("+-*/%|:") == 0;
    if (computes || columns.code() == ErrorCode::kNotImplemented) {
      return InvalidSql("Complex expressions in PRIMARY KEY not supported");
    }
    if (!columns.ok()) return columns.status();
    primary_key_ = {std::move(name), std::move(*columns), true, true};
    return Status::Ok();
  }

  Status ParseColumn() {
    const Token& token = cursor_.Peek();
    if (token.kind != TokenKind::kWord && token.kind != TokenKind::kQuotedName) {
      return cursor_.Expected("column name or constraint definition");
    }
    const std::string written = NameValue(cursor_.Text(token));
    cursor_.Skip();
    if (!IsAsciiWord(written)) {
      return InvalidSql(fmt::format(
          "Invalid column name '{}'. Only alphanumeric characters and underscores are allowed.",
          written));
    }
    if (!names_.insert(FoldCase(written)).second) {
      return InvalidSql(
          fmt::format("Duplicate column name '{}'. Column names are case-insensitive.", written));
    }
    Result<ParsedColumn> column = ParseColumnDefinition(&cursor_, FoldCase(written));
    if (!column.ok()) return column.status();
    if (column->widened) table_.widened.push_back(column->spec.name);
    for (CheckSpec& check : column->checks) {
      check.subject = column->spec.name;
      table_.checks.push_back(std::move(check));
    }
    for (ReferenceSpec& reference : column->references) {
      table_.references.push_back(std::move(reference));
    }
    if (column->unique) table_.indexes.push_back({column->unique_name, {column->spec.name}, true});
    table_.columns.push_back(std::move(column->spec));
    for (std::string& what : column->without_effect)
      table_.without_effect.push_back(std::move(what));
    return Status::Ok();
  }

  Status ResolvePrimaryKey() {
    std::vector<std::string>& key = primary_key_.columns;
    size_t keys = key.empty() ? 0 : 1;
    for (const ColumnSpec& column : table_.columns) {
      if (column.primary_key) ++keys;
    }
    if (keys > 1) return InvalidSql("Multiple PRIMARY KEY definitions found");
    for (const std::string& name : key) {
      const auto column = std::find_if(table_.columns.begin(), table_.columns.end(),
                                       [&](const ColumnSpec& c) { return c.name == name; });
      if (column == table_.columns.end()) {
        return InvalidSql(fmt::format("PRIMARY KEY column '{}' not found in column list", name));
      }
      column->not_null = true;
      column->primary_key = key.size() == 1;
    }
    if (key.size() > 1) table_.indexes.insert(table_.indexes.begin(), std::move(primary_key_));
    for (const ColumnSpec& column : table_.columns) {
      if (column.primary_key && column.type.kind == TypeKind::kEmbedding) {
        return InvalidSql(fmt::format("PRIMARY KEY column '{}' cannot be of type {}", column.name,
                                      SqlTypeName(column.type)));
      }
    }
    return Status::Ok();
  }

  TokenCursor& cursor_;
  std::optional<TableKind> prefix_;
  CreateTable table_;
  std::unordered_set<std::string> names_;
  IndexSpec primary_key_;  // of a table-level constraint
};

}  // namespace

Result<StatementVariant> ParseCreateTable(TokenCursor cursor, std::optional<TableKind> prefix) {
  Result<CreateTable> table = CreateTableParser(&cursor, prefix).Parse();
  if (!table.ok()) {
    // Clients expect this code also for a clause that is not supported.
    return InvalidSql(fmt::format("Invalid CREATE TABLE statement: {}", table.status().message()),
                      table.status().reason())
        .At(table.status().position());
  }
  return StatementVariant(std::move(*table));
}

}  // namespace kalamdb::sql

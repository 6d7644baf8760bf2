// ALTER [USER | SHARED | STREAM] TABLE [IF EXISTS] [ONLY] [ns.]t operation, ...; DROP TABLE and
// TRUNCATE.
#include <fmt/format.h>

#include "base/ascii.h"
#include "sql/column_spec.h"
#include "sql/own_statements.h"
#include "sql/table_options.h"

#include <utility>

namespace kalamdb::sql {

namespace {

using Op = AlterTable::Op;

// Parses one operation.
class AlterTableParser {
 public:
  AlterTableParser(TokenCursor* cursor, const TableName& table) : cursor_(*cursor) {
    alter_.name = table;
  }

  Status AddTo(std::vector<AlterSteps::Step>* steps) {
    KDB_RETURN_IF_ERROR(ParseOperation());
    if (drop_index_) {
      steps->emplace_back(std::move(*drop_index_));
    } else if (add_check_) {
      steps->emplace_back(std::move(*add_check_));
    } else if (create_index_) {
      steps->emplace_back(std::move(*create_index_));
    } else if (add_reference_) {
      steps->emplace_back(std::move(*add_reference_));
    } else {
      steps->emplace_back(std::move(alter_));
    }
    steps->insert(steps->end(), constraints_.begin(), constraints_.end());
    return {};
  }

 private:
  static Status NoNamedType() {
    return InvalidSql("An existing column cannot get a named type: ADD CHECK does the same");
  }
  static Status UnsupportedOperation() {
    return InvalidSql("Unsupported ALTER TABLE operation", Reason::kUnsupportedSyntax);
  }

  Status ParseOperation() {
    if (cursor_.Accept("ADD")) return ParseAdd();
    if (cursor_.Accept("DROP")) return ParseDrop();
    if (cursor_.Accept("MODIFY")) return ParseModify();
    if (cursor_.AcceptAll({"ENABLE", "ROW", "LEVEL", "SECURITY"})) {
      return InvalidSql(
          fmt::format("{}: the first CREATE POLICY on a table enables row level security",
                      UnsupportedOperation().message()),
          Reason::kUnsupportedSyntax);
    }
    if (cursor_.Accept("ALTER")) return ParseAlterColumn();
    if (cursor_.Accept("RENAME")) return ParseRename();
    if (cursor_.Accept("SET")) return ParseSet();
    if (cursor_.Accept("CREATE")) return ParseCreateIndex();
    return UnsupportedOperation();
  }

  Status ColumnName() {
    Result<std::string> name = cursor_.Name("a column name");
    if (!name.ok()) return name.status();
    alter_.column.name = std::move(*name);
    return Status::Ok();
  }

  // Type and constraints behind the column's name.
  Status Definition() {
    Result<ParsedColumn> column = ParseColumnDefinition(&cursor_, alter_.column.name);
    if (!column.ok()) {
      if (cursor_.Is("FIRST") || cursor_.Is("AFTER")) {
        return InvalidSql("Column position modifiers (FIRST/AFTER) are not supported");
      }
      return column.status();
    }
    const std::string& name = alter_.column.name;
    if (std::exchange(column->spec.primary_key, false)) {
      if (cursor_.dialect() == Dialect::kKalam) {
        return InvalidSql(fmt::format("Column '{}' cannot become a PRIMARY KEY", name));
      }
      constraints_.emplace_back(CreateIndex{alter_.name, {"", {name}, true, true}});
    }
    if (column->unique) {
      constraints_.emplace_back(CreateIndex{alter_.name, {column->unique_name, {name}, true}});
    }
    for (CheckSpec& check : column->checks) {
      check.subject = name;
      constraints_.emplace_back(AddCheck{alter_.name, std::move(check)});
    }
    for (ReferenceSpec& reference : column->references) {
      constraints_.emplace_back(AddReference{alter_.name, std::move(reference)});
    }
    alter_.constraints = constraints_.size();
    if (alter_.op == Op::kModifyColumn && !column->spec.type_name.table.empty()) {
      return NoNamedType();
    }
    alter_.column = std::move(column->spec);
    alter_.nullability_given = column->nullability_given;
    alter_.without_effect = std::move(column->without_effect);
    return Status::Ok();
  }

  Status ParseAdd() {
    if (IsUnique()) return ParseAddUnique();
    if (IsCheck()) return ParseAddCheck();
    if (IsForeignKey()) return ParseAddForeignKey();
    const bool is_column = cursor_.Accept("COLUMN");
    if (!is_column && (cursor_.Is("CONSTRAINT") || ((cursor_.Is("UNIQUE") || cursor_.Is("CHECK")) &&
                                                    cursor_.IsSymbol('(', 1)))) {
      return UnsupportedOperation();
    }
    if (cursor_.IsSymbol('(')) return UnsupportedOperation();
    alter_.op = Op::kAddColumn;
    Result<bool> if_not_exists = cursor_.AcceptIfNotExists();
    if (!if_not_exists.ok()) return if_not_exists.status();
    alter_.if_exists = *if_not_exists;
    if (Status bad = ColumnName(); !bad.ok()) return bad;
    return Definition();
  }

  // [CONSTRAINT name] UNIQUE (...) or PRIMARY KEY (...)
  bool IsUnique() {
    const size_t at = cursor_.Is("CONSTRAINT") ? 2 : 0;
    if (cursor_.Is("PRIMARY", at) && cursor_.Is("KEY", at + 1)) return true;
    return cursor_.Is("UNIQUE", at) && (cursor_.IsSymbol('(', at + 1) || at == 2);
  }

  bool IsCheck() {
    const size_t at = cursor_.Is("CONSTRAINT") ? 2 : 0;
    return cursor_.Is("CHECK", at) && cursor_.IsSymbol('(', at + 1);
  }

  bool IsForeignKey() {
    const size_t at = cursor_.Is("CONSTRAINT") ? 2 : 0;
    return cursor_.Is("FOREIGN", at) && cursor_.Is("KEY", at + 1);
  }

  Status ParseAddForeignKey() {
    KDB_ASSIGN_OR_RETURN(std::string name, ParseConstraintName(&cursor_));
    KDB_ASSIGN_OR_RETURN(ReferenceSpec reference, ParseForeignKey(&cursor_, std::move(name)));
    add_reference_ = AddReference{alter_.name, std::move(reference)};
    return {};
  }

  Status ParseAddCheck() {
    AddCheck& add = add_check_.emplace();
    add.table = alter_.name;
    Result<std::string> name = ParseConstraintName(&cursor_);
    if (!name.ok()) return name.status();
    add.check.name = std::move(*name);
    Result<std::string> text = ParseCheck(&cursor_);
    if (!text.ok()) return text.status();
    add.check.text = std::move(*text);
    return Status::Ok();
  }

  Status ParseAddUnique() {
    CreateIndex& create = create_index_.emplace();
    create.table = alter_.name;
    create.index.unique = true;
    Result<std::string> name = ParseConstraintName(&cursor_);
    if (!name.ok()) return name.status();
    create.index.name = std::move(*name);
    create.index.primary = cursor_.AcceptAll({"PRIMARY", "KEY"});
    if (!create.index.primary) cursor_.Skip();  // UNIQUE
    return IndexColumns();
  }

  Status IndexColumns() {
    Result<std::vector<std::string>> columns = ParseIndexColumns(&cursor_);
    if (!columns.ok()) return columns.status();
    create_index_->index.columns = std::move(*columns);
    return Status::Ok();
  }

  // [IF EXISTS] name, behind DROP CONSTRAINT or DROP INDEX
  Status ParseDropByName(bool only_constraints) {
    DropIndex& drop = drop_index_.emplace();
    drop.schema = alter_.name.schema;
    drop.table = alter_.name.table;
    drop.only_constraints = only_constraints;
    Result<bool> if_exists = cursor_.AcceptIfExists();
    if (!if_exists.ok()) return if_exists.status();
    drop.if_exists = *if_exists;
    Result<std::string> name = cursor_.Name("a constraint name");
    if (!name.ok()) return name.status();
    drop.name = std::move(*name);
    drop.cascade = cursor_.AcceptCascade();
    return Status::Ok();
  }

  Status ParseDrop() {
    if (IsIndex(false)) return ParseDropIndex();
    if (cursor_.Accept("CONSTRAINT")) return ParseDropByName(/*only_constraints=*/true);
    if (cursor_.Is("PRIMARY") && cursor_.Is("KEY", 1)) return UnsupportedOperation();
    cursor_.Accept("COLUMN");
    alter_.op = Op::kDropColumn;
    Result<bool> if_exists = cursor_.AcceptIfExists();
    if (!if_exists.ok()) return if_exists.status();
    alter_.if_exists = *if_exists;
    if (Status bad = ColumnName(); !bad.ok()) return bad;
    alter_.cascade = cursor_.AcceptCascade();
    return Status::Ok();
  }

  Status ParseModify() {
    cursor_.Accept("COLUMN");
    alter_.op = Op::kModifyColumn;
    if (Status bad = ColumnName(); !bad.ok()) return bad;
    if (Status bad = Definition(); !bad.ok()) return bad;
    // Only type and nullability are modified here; a default has its own operation.
    if (alter_.column.default_value.kind != ColumnDefault::Kind::kNone || alter_.column.sequence) {
      return InvalidSql(
          "MODIFY COLUMN takes a type and [NOT] NULL; use ALTER COLUMN ... SET DEFAULT");
    }
    return Status::Ok();
  }

  Status ParseAlterColumn() {
    cursor_.Accept("COLUMN");
    if (Status bad = ColumnName(); !bad.ok()) return bad;
    if (cursor_.AcceptAll({"SET", "NOT", "NULL"})) {
      alter_.op = Op::kSetNotNull;
    } else if (cursor_.AcceptAll({"DROP", "NOT", "NULL"})) {
      alter_.op = Op::kDropNotNull;
    } else if (cursor_.AcceptAll({"DROP", "DEFAULT"})) {
      alter_.op = Op::kDropDefault;
    } else if (cursor_.AcceptAll({"SET", "DATA", "TYPE"}) || cursor_.Accept("TYPE")) {
      alter_.op = Op::kModifyColumn;
      Result<ParsedType> type = ParseColumnType(&cursor_);
      if (!type.ok()) return type.status();
      if (!type->name.table.empty()) return NoNamedType();
      if (type->serial) {
        return InvalidSql("SERIAL is for new columns; ADD GENERATED ... AS IDENTITY does the same");
      }
      alter_.column.type = type->type;
      alter_.column.max_length = type->max_length;
      if (cursor_.Accept("USING")) return ParseUsing();
    } else if (cursor_.Accept("ADD")) {
      alter_.op = Op::kAddIdentity;
      alter_.column.identity = AcceptGenerated(&cursor_);
      if (alter_.column.identity == Identity::kNone) return cursor_.Expected("GENERATED");
      KDB_RETURN_IF_ERROR(cursor_.Expect("IDENTITY"));
      KDB_ASSIGN_OR_RETURN(alter_.column.sequence, ParseIdentityOptions(&cursor_));
    } else if (cursor_.AcceptAll({"DROP", "IDENTITY"})) {
      alter_.op = Op::kDropIdentity;
      KDB_ASSIGN_OR_RETURN(alter_.if_exists, cursor_.AcceptIfExists());
    } else if (cursor_.AcceptAll({"SET", "DEFAULT"})) {
      alter_.op = Op::kSetDefault;
      if (cursor_.Is("CURRENT_DATE")) alter_.column.type = DataType::Of(TypeKind::kDate);
      Result<ColumnDefault> value = ParseDefault(&cursor_, alter_.column);
      if (!value.ok()) return value.status();
      alter_.column.default_value = std::move(*value);
    } else {
      return InvalidSql("Unsupported ALTER COLUMN operation", Reason::kUnsupportedSyntax);
    }
    return Status::Ok();
  }

  // No row is rewritten, so that USING can only say what happens without it.
  Status ParseUsing() {
    const bool in_parentheses = cursor_.AcceptSymbol('(');
    const Result<std::string> name = cursor_.Name("a column name");
    bool plain = name.ok() && *name == alter_.column.name;
    if (plain && cursor_.AcceptCast()) {
      KDB_ASSIGN_OR_RETURN(const ParsedType type, ParseColumnType(&cursor_));
      if (type.fixed_length != 0)
        return NotImplemented(
            "USING cannot cut a text to CHAR(n): leave it out to keep the values");
      plain = type.type == alter_.column.type &&
              (type.max_length == 0 || type.max_length == alter_.column.max_length);
    }
    if (plain && in_parentheses) plain = cursor_.AcceptSymbol(')');
    if (plain && (cursor_.AtEnd() || cursor_.IsSymbol(','))) return {};
    return NotImplemented(
        "USING takes the column itself, cast to its new type; compute other values into a new "
        "column");
  }

  Status ParseRename() {
    // `RENAME to TO x` is about a column of that name.
    const bool of_table = cursor_.Is("TO") && cursor_.Peek(2).kind == TokenKind::kEnd;
    if (of_table) {
      alter_.op = Op::kRenameTable;
    } else {
      cursor_.Accept("COLUMN");
      alter_.op = Op::kRenameColumn;
      if (Status bad = ColumnName(); !bad.ok()) return bad;
    }
    if (Status bad = cursor_.Expect("TO"); !bad.ok()) return bad;
    Result<std::string> name = cursor_.Name(of_table ? "a table name" : "a column name");
    if (!name.ok()) return name.status();
    alter_.new_name = std::move(*name);
    return Status::Ok();
  }

  Status AccessLevelValue(const std::string& word) {
    const std::optional<AccessLevel> level = ParseAccessLevel(word);
    if (!level) {
      return InvalidSql(fmt::format(
          "Invalid ACCESS_LEVEL '{}'. Supported values: PUBLIC, PRIVATE, RESTRICTED, DBA",
          AsciiUpper(word)));
    }
    alter_.op = Op::kSetAccessLevel;
    alter_.access_level = *level;
    return Status::Ok();
  }

  Status ParseSet() {
    if (cursor_.AcceptAll({"ACCESS", "LEVEL"})) {
      std::optional<std::string> word = cursor_.BareOrQuoted();
      if (!word) return cursor_.Expected("PUBLIC, PRIVATE or RESTRICTED");
      if (IsWord(*word, "DBA")) {
        return InvalidSql(
            "Invalid ACCESS_LEVEL 'DBA'. Use SET TBLPROPERTIES (ACCESS_LEVEL = 'DBA')");
      }
      return AccessLevelValue(*word);
    }
    if (!cursor_.Accept("TBLPROPERTIES")) return UnsupportedOperation();
    if (Status bad = cursor_.ExpectSymbol('('); !bad.ok()) return bad;
    bool given = false;
    SeenClauses seen;
    const auto property = [&]() -> Status {
      Result<std::string> key = cursor_.Name("a property");
      if (!key.ok()) return key.status();
      if (Status bad = cursor_.ExpectSymbol('='); !bad.ok()) return bad;
      std::optional<std::string> value = cursor_.BareOrQuoted();
      if (!value) return cursor_.Expected("a property value");
      if (*key != "access_level") {
        return InvalidSql(fmt::format("Unknown table property '{}'", *key));
      }
      KDB_RETURN_IF_ERROR(seen.Add(*key));
      if (Status bad = AccessLevelValue(*value); !bad.ok()) return bad;
      given = true;
      return {};
    };
    KDB_RETURN_IF_ERROR(cursor_.LooseList(property));
    if (Status bad = cursor_.ExpectSymbol(')'); !bad.ok()) return bad;
    if (!given) return InvalidSql("ACCESS_LEVEL property is required for SET ACCESS LEVEL");
    return Status::Ok();
  }

  // [VECTOR | UNIQUE] INDEX; for DROP a column may be called index: `DROP index` alone drops it.
  bool IsIndex(bool creating) {
    if (cursor_.Is("VECTOR") && cursor_.Is("INDEX", 1)) return true;
    if (creating && cursor_.Is("UNIQUE") && cursor_.Is("INDEX", 1)) return true;
    return cursor_.Is("INDEX") && cursor_.Peek(1).kind != TokenKind::kEnd;
  }

  // [IF NOT EXISTS] name (columns), or the vector form: column [USING measure]
  Status ParseCreateIndex() {
    if (!IsIndex(true)) return UnsupportedOperation();
    const bool unique = cursor_.Accept("UNIQUE");
    const bool vector = cursor_.Accept("VECTOR");
    cursor_.Skip();  // INDEX
    Result<bool> if_not_exists = cursor_.AcceptIfNotExists();
    if (!if_not_exists.ok()) return if_not_exists.status();
    if (Status bad = ColumnName(); !bad.ok()) return bad;
    if (vector || !cursor_.IsSymbol('(')) {
      if (unique || *if_not_exists) return cursor_.Expected(vector ? "a column name" : "(");
      return ParseVectorIndex();
    }
    CreateIndex& create = create_index_.emplace();
    create.table = alter_.name;
    create.if_not_exists = *if_not_exists;
    create.index = {alter_.column.name, {}, unique};
    return IndexColumns();
  }

  Status ParseDropIndex() {
    const bool vector = cursor_.Accept("VECTOR");
    cursor_.Skip();  // INDEX
    KDB_RETURN_IF_ERROR(ParseDropByName(/*only_constraints=*/false));
    drop_index_->naming = vector ? DropIndex::Naming::kColumn : DropIndex::Naming::kNameOrColumn;
    return {};
  }

  // Behind the name of the column.
  Status ParseVectorIndex() {
    CreateIndex& create = create_index_.emplace();
    create.table = alter_.name;
    create.index.columns = {alter_.column.name};
    create.index.method = IndexMethod::kVector;
    if (!cursor_.Accept("USING")) return {};
    for (const VectorMetricNames& names : kVectorMetrics) {
      create.index.metric = names.metric;
      if (cursor_.Accept(names.keyword)) return {};
    }
    return cursor_.Expected("COSINE, L2 or DOT");
  }

  TokenCursor& cursor_;
  AlterTable alter_;
  // Some forms of ALTER TABLE parse to one of these statements instead.
  std::optional<CreateIndex> create_index_;
  std::optional<AddCheck> add_check_;
  std::optional<DropIndex> drop_index_;
  std::optional<AddReference> add_reference_;
  std::vector<AlterSteps::Step> constraints_;  // of the column that is defined
};

Status CheckDdlParts(size_t parts) {
  if (parts <= kMaxDdlParts) return {};
  return InvalidSql(fmt::format("A statement may name {} tables or operations", kMaxDdlParts));
}

Result<std::vector<TableName>> ParseTableList(TokenCursor* cursor) {
  std::vector<TableName> names;
  const auto table = [&]() -> Status {
    KDB_ASSIGN_OR_RETURN(names.emplace_back(), cursor->OnlyTable());
    return CheckDdlParts(names.size());
  };
  KDB_RETURN_IF_ERROR(cursor->List(table));
  return names;
}

}  // namespace

Result<StatementVariant> ParseAlterTable(TokenCursor cursor) {
  AlterSteps alter;
  KDB_ASSIGN_OR_RETURN(alter.if_exists, cursor.AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(alter.table, cursor.OnlyTable());
  const auto operation = [&]() -> Status {
    KDB_RETURN_IF_ERROR(AlterTableParser(&cursor, alter.table).AddTo(&alter.steps));
    return CheckDdlParts(alter.steps.size());
  };
  KDB_RETURN_IF_ERROR(cursor.List(operation));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  if (alter.if_exists || alter.steps.size() > 1) return StatementVariant(std::move(alter));
  return std::visit([](auto& step) { return StatementVariant(std::move(step)); }, alter.steps[0]);
}

Result<StatementVariant> ParseDropTable(TokenCursor cursor) {
  DropTable drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(drop.names, ParseTableList(&cursor));
  drop.cascade = cursor.AcceptCascade();
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(drop));
}

Result<StatementVariant> ParseTruncateTable(TokenCursor cursor) {
  // A table may be called "table".
  if (cursor.Peek(1).kind != TokenKind::kEnd) cursor.Accept("TABLE");
  TruncateTable truncate;
  KDB_ASSIGN_OR_RETURN(truncate.names, ParseTableList(&cursor));
  truncate.restart_identity = cursor.AcceptAll({"RESTART", "IDENTITY"});
  if (!truncate.restart_identity) cursor.AcceptAll({"CONTINUE", "IDENTITY"});
  truncate.cascade = cursor.AcceptCascade();
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(truncate));
}

}  // namespace kalamdb::sql

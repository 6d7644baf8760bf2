#include "ddl/column_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "catalog/index_key.h"
#include "sql/column_spec.h"
#include "sql/named_type.h"
#include "sql/names.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::ddl {

namespace {

using Op = sql::AlterTable::Op;

// Calls `visit(column)` for each column that ALTER TABLE has added, as it was then, and gives the
// highest id that a column has had. An added column has a higher id than all before it.
template <typename Visit>
uint32_t WalkAddedColumns(const catalog::TableInfo& table, const Visit& visit) {
  uint32_t last_id = 0;
  for (const SchemaPtr& schema : table.versions) {
    const uint32_t before = last_id;
    for (const Column& c : schema->columns()) {
      last_id = std::max(last_id, c.id);
      if (before != 0 && c.id > before) visit(c);
    }
  }
  return last_id;
}

// An old row passes through each change of a type whenever it is read, also by the commit thread.
Status CheckTypeChanges(const catalog::TableInfo& table) {
  constexpr size_t kMaxTypeChanges = 200;
  size_t changes = 0;
  for (size_t v = 1; v < table.versions.size(); ++v) {
    const Schema& before = *table.versions[v - 1];
    for (const Column& c : table.versions[v]->columns()) {
      const std::optional<size_t> then = before.FindById(c.id);
      changes +=
          then && before.column(*then).type != c.type && table.schema->FindById(c.id) ? 1 : 0;
    }
  }
  if (changes < kMaxTypeChanges) return {};
  return InvalidOperation(
      fmt::format("The columns of {} have changed their types {} times, which is all they may; "
                  "copy the values into a new column",
                  table.qualified(), changes));
}

Status NoSuchColumn(std::string_view name) {
  return {ErrorCode::kInvalidSchemaEvolution, fmt::format("Column '{}' does not exist", name),
          Reason::kUndefinedColumn};
}

// Whether each row gets a value of its own, so that rows that are there cannot share one.
bool DiffersByRow(const ColumnDefault& value) {
  return value.kind == ColumnDefault::Kind::kFunction &&
         value.function != ColumnDefault::Function::kNow;
}

// Rows show the defaults of added columns without storing them, but flushes and exports write them
// out. Without a bound, a few statements would turn small rows into hours of such work.
constexpr size_t kMaxAddedDefaultBytes = 16 << 10;

size_t DefaultBytes(const Column& column) {
  if (column.default_value.kind != ColumnDefault::Kind::kLiteral) return 0;
  const Datum& value = column.default_value.literal.datum();
  return !value.null && value.has_bytes() ? value.text().size() : 0;
}

// Without a column's type, the parser keeps a number such as 1.0 or 1e3 as its text.
void ReadAsNumber(ColumnDefault* value) {
  const Datum& literal = value->literal.datum();
  if (value->kind != ColumnDefault::Kind::kLiteral || literal.null ||
      literal.kind != TypeKind::kText)
    return;
  double number = 0;
  if (literal.text().find_first_of(".eE") != std::string_view::npos &&
      ParseDouble(literal.text(), &number)) {
    value->literal = Value(Datum::Real(TypeKind::kDouble, number));
  }
}

class Change {
 public:
  Change(const catalog::TableInfo& table, const sql::AlterTable& s, sql::Dialect dialect)
      : table_(table), schema_(*table.schema), s_(s), dialect_(dialect) {
    out_.columns = schema_.columns();
  }

  Result<ColumnChange> Make() {
    KDB_RETURN_IF_ERROR(s_.op == Op::kAddColumn ? Add() : ChangeExisting());
    return std::move(out_);
  }

 private:
  static Status Refuse(std::string why) {
    return {ErrorCode::kInvalidSchemaEvolution, std::move(why)};
  }

  Status Add() {
    const sql::ColumnSpec& spec = s_.column;
    out_.what = fmt::format("ADD COLUMN {} {}", spec.name, SqlTypeName(spec.type));
    if (sql::IsReservedColumn(spec.name)) {
      return Refuse(fmt::format("Cannot add column '{}': reserved system column name", spec.name));
    }
    if (std::string reason = sql::BadColumnNameReason(spec.name, dialect_); !reason.empty()) {
      return InvalidOperation(std::move(reason));
    }
    if (schema_.Find(spec.name)) {
      out_.changes = false;
      if (s_.if_exists) return {};
      return Refuse(fmt::format("Column '{}' already exists", spec.name));
    }
    const bool has_default = spec.default_value.kind != ColumnDefault::Kind::kNone;
    const bool null_default = spec.default_value.kind == ColumnDefault::Kind::kLiteral &&
                              spec.default_value.literal.null();
    const bool lacks_value = spec.not_null && (!has_default || null_default);
    if (lacks_value && RulesOf(dialect_).added_not_null_needs_default) {
      return Refuse(fmt::format(
          "Cannot add column '{}': NOT NULL needs a DEFAULT for the rows that are there",
          spec.name));
    }
    if (lacks_value) out_.why_empty = "is NOT NULL without a default";
    if (DiffersByRow(spec.default_value) || spec.sequence)
      out_.why_empty = "gets another default in each row";
    // Nobody would look at the length of the text that NOW() gives the rows that are there.
    if (spec.max_length != 0 && spec.default_value.kind == ColumnDefault::Kind::kFunction) {
      out_.why_empty = "has a length and a function as its default";
    }
    // No commit would count their references to the file.
    if (spec.type.kind == TypeKind::kFile && has_default && !null_default) {
      out_.why_empty = "has a FILE as its default";
    }
    size_t added_bytes = 0;  // what a row of the first version shows in the columns added since
    const uint32_t last_id = WalkAddedColumns(table_, [&](const Column& added) {
      if (schema_.FindById(added.id)) added_bytes += DefaultBytes(added);
    });
    Column column;
    column.id = last_id + 1;
    column.name = spec.name;
    column.type = spec.type;
    column.max_length = spec.max_length;
    column.nullable = !spec.not_null;
    column.default_value = spec.default_value;
    KDB_RETURN_IF_ERROR(FitDefault(&column));
    if (const size_t bytes = DefaultBytes(column);
        bytes != 0 && bytes + added_bytes > kMaxAddedDefaultBytes) {
      out_.why_empty = "brings the defaults of the added columns above 16 KiB";
    }
    // Behind the last column of the table's own.
    const auto system = std::find_if(out_.columns.begin(), out_.columns.end(),
                                     [](const Column& c) { return c.is_system(); });
    out_.columns.insert(system, std::move(column));
    return {};
  }

  Status ChangeExisting() {
    const std::string& name = s_.column.name;
    const std::optional<size_t> ordinal = schema_.Find(name);
    if (ordinal && schema_.column(*ordinal).is_system()) {
      const char* verb = s_.op == Op::kDropColumn     ? "drop"
                         : s_.op == Op::kRenameColumn ? "rename"
                                                      : "modify";
      return Refuse(fmt::format("Cannot {} column '{}': system column cannot be {}", verb, name,
                                s_.op == Op::kDropColumn ? "modified" : "altered"));
    }
    if (!ordinal) {
      if (s_.op != Op::kDropColumn || !s_.if_exists) return NoSuchColumn(name);
      out_.what = fmt::format("DROP COLUMN {}", name);
      out_.changes = false;
      return {};
    }
    Column& column = out_.columns[*ordinal];
    if (s_.op == Op::kSetDefault || s_.op == Op::kDropDefault)
      KDB_RETURN_IF_ERROR(CheckNoIdentity(column));
    switch (s_.op) {
      case Op::kDropColumn:
        return Drop(*ordinal);
      case Op::kRenameColumn:
        return Rename(&column);
      case Op::kModifyColumn:
        return Modify(*ordinal, &column);
      case Op::kSetNotNull:
      case Op::kDropNotNull:
        out_.what = fmt::format("ALTER COLUMN {} {} NOT NULL", name,
                                s_.op == Op::kSetNotNull ? "SET" : "DROP");
        return SetNullable(*ordinal, &column, s_.op == Op::kDropNotNull);
      case Op::kSetDefault:
        return SetDefault(&column);
      case Op::kAddIdentity:
      case Op::kDropIdentity:
        return ChangeIdentity(&column);
      case Op::kCommentOnColumn:
        out_.what = fmt::format("COMMENT ON COLUMN {}", name);
        out_.changes = std::exchange(column.comment, s_.text) != s_.text;
        return {};
      case Op::kDropDefault:
        out_.what = fmt::format("ALTER COLUMN {} DROP DEFAULT", name);
        out_.changes = column.default_value.kind != ColumnDefault::Kind::kNone;
        column.default_value = {};
        return {};
      default:
        return InternalError("no operation on a column");
    }
  }

  [[nodiscard]] bool IsIdentity(const Column& column) const {
    return table_.IdentityOf(column.id) != Identity::kNone;
  }

  Status CheckNoIdentity(const Column& column) {
    if (!IsIdentity(column)) return {};
    return Refuse(
        fmt::format("Column '{}' is an identity column: DROP IDENTITY first", column.name));
  }

  // The caller handles the sequence.
  Status ChangeIdentity(Column* column) {
    const bool adds = s_.op == Op::kAddIdentity;
    out_.what = fmt::format("ALTER COLUMN {} {} IDENTITY", column->name, adds ? "ADD" : "DROP");
    if (adds) {
      if (!column->nullable && column->default_value.kind == ColumnDefault::Kind::kNone) return {};
      return Refuse(
          fmt::format("Column '{}' has to be NOT NULL and without a default to become an identity",
                      column->name));
    }
    out_.changes = IsIdentity(*column);
    column->default_value = {};
    if (out_.changes || s_.if_exists) return {};
    return Refuse(fmt::format("Column '{}' is not an identity column", column->name));
  }

  Status Drop(size_t ordinal) {
    const Column& column = schema_.column(ordinal);
    out_.what = fmt::format("DROP COLUMN {}", column.name);
    if (table_.IsInPrimaryKey(column)) {
      return Refuse(fmt::format("Cannot drop column '{}': it is in the PRIMARY KEY", column.name));
    }
    if (const catalog::IndexInfo* index = IndexOf(column)) {
      return Refuse(
          fmt::format("Cannot drop column '{}': index '{}' needs it", column.name, index->name));
    }
    if (std::count_if(out_.columns.begin(), out_.columns.end(),
                      [](const Column& c) { return !c.is_system(); }) == 1) {
      return Refuse(fmt::format("Cannot drop column '{}': it is the last one", column.name));
    }
    out_.columns.erase(out_.columns.begin() + static_cast<std::ptrdiff_t>(ordinal));
    return {};
  }

  // An index that has the column; null: none.
  [[nodiscard]] const catalog::IndexInfo* IndexOf(const Column& column) const {
    for (const catalog::IndexInfo& index : table_.indexes) {
      if (catalog::IndexReads(table_, index, column)) return &index;
    }
    return nullptr;
  }

  // An index whose expressions or condition read the column; null: none.
  [[nodiscard]] const catalog::IndexInfo* ExpressionIndexOf(const Column& column) const {
    for (const catalog::IndexInfo& index : table_.indexes) {
      if (catalog::IndexComputesFrom(table_, index, column)) return &index;
    }
    return nullptr;
  }

  Status Rename(Column* column) {
    out_.what = fmt::format("RENAME COLUMN {} TO {}", column->name, s_.new_name);
    if (s_.new_name == column->name) {
      out_.changes = false;
      return {};
    }
    if (schema_.Find(s_.new_name)) {
      return Refuse(fmt::format("Column '{}' already exists", s_.new_name));
    }
    if (const catalog::IndexInfo* const index = ExpressionIndexOf(*column)) {
      return Refuse(fmt::format("Cannot rename column '{}': an expression of index '{}' names it",
                                column->name, index->name));
    }
    if (std::string reason = sql::BadColumnNameReason(s_.new_name, dialect_); !reason.empty()) {
      return InvalidOperation(std::move(reason));
    }
    column->name = s_.new_name;
    return {};
  }

  // Under another type a rule might judge the same rows differently.
  [[nodiscard]] Status CheckNoRuleReads(const Column& column, const DataType& to) const {
    const auto check_rule = [&](std::string_view kind, const std::string& name,
                                const std::string& text) -> Status {
      KDB_ASSIGN_OR_RETURN(const bool reads, sql::ReadsColumn(text, column.name));
      if (!reads) return {};
      return Refuse(fmt::format(
          "Cannot modify column '{}': {} '{}' reads it; drop that, and add it afterwards",
          column.name, kind, name));
    };
    for (const catalog::CheckInfo& check : table_.checks) {
      // Within a family the rows are tested again instead.
      if (check.column.empty() && !InOneFamily(column.type, to))
        KDB_RETURN_IF_ERROR(check_rule("constraint", check.name, check.text));
    }
    for (const catalog::PolicyInfo& policy : table_.policies) {
      KDB_RETURN_IF_ERROR(check_rule("policy", policy.name, policy.using_text));
      KDB_RETURN_IF_ERROR(check_rule("policy", policy.name, policy.check_text));
    }
    for (const catalog::RouteInfo& route : table_.routes) {
      KDB_RETURN_IF_ERROR(check_rule("the source of topic", route.topic, route.filter.text));
    }
    return {};
  }

  static Status CheckDefaultKeepsMeaning(const Column& column, const DataType& to) {
    if (!TypeCutsDefault(column) || to.kind == column.type.kind) return {};
    return Refuse(
        fmt::format("Cannot modify column '{}': its default would no longer give a {}; "
                    "DROP DEFAULT first",
                    column.name, SqlTypeName(column.type)));
  }

  Status Modify(size_t ordinal, Column* column) {
    const DataType to = s_.column.type;
    out_.what = fmt::format("MODIFY COLUMN {} {}", column->name, SqlTypeName(to));
    bool changes = std::exchange(column->max_length, s_.column.max_length) != s_.column.max_length;
    // The column leaves its named type, also for that type's base.
    changes =
        changes || std::ranges::contains(table_.checks, column->name, &catalog::CheckInfo::column);
    if (column->type != to) {
      // Expressions may have other values over a wider type, and their entries would be wrong.
      if (const catalog::IndexInfo* const index = ExpressionIndexOf(*column)) {
        return Refuse(fmt::format("Cannot modify column '{}': an expression of index '{}' reads it",
                                  column->name, index->name));
      }
      if (!ComputesAlike(column->type, to)) KDB_RETURN_IF_ERROR(CheckNoRuleReads(*column, to));
      const bool converts = Unmarked(column->type) != Unmarked(to);
      if (converts && !IsWidening(column->type, to)) {
        return Refuse(fmt::format("Column '{}' cannot change from {} to {}: values might be lost",
                                  column->name, SqlTypeName(column->type), SqlTypeName(to)));
      }
      // Keys are stored in the order-preserving form of their type.
      if (converts && (column->primary_key || IndexOf(*column) != nullptr) &&
          !(IsInteger(column->type.kind) && IsInteger(to.kind))) {
        return Refuse(
            fmt::format("Column '{}' cannot change from {} to {}: in a key or an index only "
                        "integers can be widened",
                        column->name, SqlTypeName(column->type), SqlTypeName(to)));
      }
      KDB_RETURN_IF_ERROR(CheckDefaultKeepsMeaning(*column, to));
      KDB_RETURN_IF_ERROR(CheckTypeChanges(table_));
      column->type = to;
      KDB_RETURN_IF_ERROR(FitDefault(column));
      changes = true;
    }
    if (s_.nullability_given) {
      KDB_RETURN_IF_ERROR(SetNullable(ordinal, column, !s_.column.not_null));
      changes = changes || out_.changes;
    }
    out_.changes = changes;
    return {};
  }

  Status SetNullable(size_t ordinal, Column* column, bool nullable) {
    if (nullable) KDB_RETURN_IF_ERROR(CheckNoIdentity(*column));
    if (nullable && table_.IsInPrimaryKey(*column)) {
      return Refuse(
          fmt::format("Column '{}' is a PRIMARY KEY and cannot be nullable", column->name));
    }
    out_.changes = column->nullable != nullable;
    if (out_.changes && !nullable) out_.not_null = ordinal;
    column->nullable = nullable;
    return {};
  }

  Status SetDefault(Column* column) {
    // Some defaults need a type: CURRENT_DATE a DATE, and generated ids a BIGINT.
    sql::ColumnSpec wanted = s_.column;
    if (wanted.type.kind == TypeKind::kNull) wanted.type = column->type;
    (void)sql::WidenForIds(&wanted);
    if (wanted.type != column->type) {
      return {ErrorCode::kInvalidSchemaEvolution,
              fmt::format("This default needs a column of type {}, and '{}' is {}",
                          SqlTypeName(wanted.type), column->name, SqlTypeName(column->type))};
    }
    column->default_value = s_.column.default_value;
    if (IsInteger(column->type.kind)) ReadAsNumber(&column->default_value);
    KDB_RETURN_IF_ERROR(FitDefault(column));
    out_.what = fmt::format("ALTER COLUMN {} SET DEFAULT {}", column->name,
                            catalog::DefaultText(*column).value_or("NULL"));
    return {};
  }

  const catalog::TableInfo& table_;
  const Schema& schema_;
  const sql::AlterTable& s_;
  const sql::Dialect dialect_;
  ColumnChange out_;
};

}  // namespace

bool TypeCutsDefault(const Column& column) {
  const ColumnDefault& value = column.default_value;
  return value.kind == ColumnDefault::Kind::kFunction &&
         value.function == ColumnDefault::Function::kNow &&
         (column.type.kind == TypeKind::kDate || column.type.kind == TypeKind::kTime);
}

Status FitDefault(Column* column) {
  ColumnDefault& value = column->default_value;
  if (value.kind == ColumnDefault::Kind::kFunction &&
      !sql::DefaultFunctionFits(value.function, column->type.kind)) {
    return Status(ErrorCode::kInvalidSchemaEvolution,
                  fmt::format("The default {} does not fit column '{}' of type {}",
                              catalog::DefaultText(*column).value_or(""), column->name,
                              SqlTypeName(column->type)));
  }
  if (value.kind != ColumnDefault::Kind::kLiteral) return {};
  if (value.literal.null()) {
    value.literal = Value(Datum::Null(column->type.kind));
    return {};
  }
  Arena arena;
  KDB_ASSIGN_OR_RETURN(const Datum fitted,
                       CoerceForColumn(value.literal.datum(), column->type, column->name, &arena));
  value.literal = Value(fitted);
  return CheckTextLength(*column, value.literal.datum());
}

Result<ColumnChange> ChangeColumns(const catalog::TableInfo& table, const sql::AlterTable& s,
                                   sql::Dialect dialect) {
  return Change(table, s, dialect).Make();
}

}  // namespace kalamdb::ddl

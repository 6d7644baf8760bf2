#include "admin/create_statement.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/ascii.h"
#include "base/sql_scanner.h"
#include "binder/definition_text.h"
#include "catalog/index_key.h"
#include "expr/identifier.h"
#include "query/view.h"
#include "sql/lexer.h"
#include "sql/named_type.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::admin {

namespace {

using expr::QuoteIfNeeded;

// Of a table, a view or a sequence. The namespace "default" needs no quotes before a dot.
template <typename Object>
std::string QualifiedName(const Object& object) {
  return (object.ns == "default" ? object.ns : QuoteIfNeeded(object.ns)) + "." +
         QuoteIfNeeded(object.name);
}

// A spelling that means the same type in both dialects.
std::string TypeText(const Column& column) {
  if (column.max_length != 0) return fmt::format("VARCHAR({})", column.max_length);
  if (column.type == MarkedType(TypeMark::kZoned)) return "TIMESTAMPTZ";
  return column.type.kind == TypeKind::kFloat ? "REAL" : SqlTypeName(column.type);
}

std::string ColumnText(const catalog::TableInfo& table, const Column& column) {
  std::string text = fmt::format("  {} {}", QuoteIfNeeded(column.name), TypeText(column));
  if (column.primary_key) {
    text += " PRIMARY KEY";
  } else if (!column.nullable) {
    text += " NOT NULL";
  }
  if (table.IdentityOf(column.id) != Identity::kNone) return text;
  if (const auto value = catalog::DefaultText(column)) text += " DEFAULT " + *value;
  return text;
}

std::vector<std::string> OptionTexts(const catalog::TableInfo& table) {
  const catalog::TableOptions usual;
  const catalog::TableOptions& o = table.options;
  std::vector<std::string> out = {
      fmt::format("TYPE = '{}'", AsciiUpper(TableKindName(table.kind)))};
  if (table.kind == TableKind::kShared) {
    out.push_back(fmt::format("ACCESS_LEVEL = '{}'", AsciiUpper(AccessLevelName(o.access_level))));
  }
  if (table.kind == TableKind::kStream)
    out.push_back(fmt::format("TTL_SECONDS = {}", o.ttl_seconds));
  if (o.eviction_strategy != usual.eviction_strategy) {
    out.push_back(fmt::format("EVICTION_STRATEGY = '{}'", o.eviction_strategy));
  }
  if (o.max_stream_size_bytes != 0) {
    out.push_back(fmt::format("MAX_STREAM_SIZE_BYTES = {}", o.max_stream_size_bytes));
  }
  if (o.deleted_retention_hours) {
    out.push_back(fmt::format("DELETED_RETENTION_HOURS = {}", *o.deleted_retention_hours));
  }
  if (o.storage_id != usual.storage_id) {
    out.push_back(fmt::format("STORAGE_ID = '{}'", o.storage_id));
  }
  if (o.use_user_storage) out.emplace_back("USE_USER_STORAGE = TRUE");
  std::vector<std::string> policy;
  if (o.flush_rows != 0) policy.push_back(fmt::format("rows:{}", o.flush_rows));
  if (o.flush_interval_seconds != 0) {
    policy.push_back(fmt::format("interval:{}", o.flush_interval_seconds));
  }
  if (!policy.empty()) out.push_back(fmt::format("FLUSH_POLICY = '{}'", fmt::join(policy, ",")));
  if (o.compression != usual.compression) {
    out.push_back(fmt::format("COMPRESSION = '{}'", o.compression));
  }
  return out;
}

std::string PartsOf(const catalog::TableInfo& table, const catalog::IndexInfo& index) {
  std::vector<std::string> parts = catalog::IndexParts(table, index);
  for (size_t i = 0; i < parts.size(); ++i) {
    if (index.TermAt(i) == nullptr) parts[i] = QuoteIfNeeded(parts[i]);
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string_view ActionText(OnDelete action) {
  switch (action) {
    case OnDelete::kCascade:
      return " ON DELETE CASCADE";
    case OnDelete::kSetNull:
      return " ON DELETE SET NULL";
    case OnDelete::kNothing:
      break;
  }
  return "";
}

// Adds the statements that give a column its sequence: before the table is made, and afterwards.
void AddSequenceTexts(const catalog::TableInfo& table, const catalog::ColumnSequence& its,
                      std::string* before, std::vector<std::string>* later) {
  const catalog::SequenceInfo& s = its.sequence;
  const std::string column = query::ColumnsText(table, {its.column});
  const std::string options = fmt::format("START {} INCREMENT {} MINVALUE {} MAXVALUE {}", s.start,
                                          s.increment, s.min, s.max);
  if (its.identity != Identity::kNone) {
    later->push_back(fmt::format(
        "ALTER TABLE {} ALTER COLUMN {} ADD GENERATED {} AS IDENTITY ({})", QualifiedName(table),
        column, its.identity == Identity::kAlways ? "ALWAYS" : "BY DEFAULT", options));
  } else if (its.owned) {
    *before += fmt::format("CREATE SEQUENCE {} AS {} {};\n", QualifiedName(s),
                           SqlTypeName(DataType::Of(s.type)), options);
    later->push_back(fmt::format("ALTER SEQUENCE {} OWNED BY {}.{}", QualifiedName(s),
                                 QualifiedName(table), column));
  }
}

void AddCommentTexts(const catalog::TableInfo& table, std::vector<std::string>* later) {
  if (!table.comment.empty()) {
    later->push_back(
        fmt::format("COMMENT ON TABLE {} IS {}", QualifiedName(table), QuoteText(table.comment)));
  }
  for (const Column& column : table.schema->columns()) {
    if (column.is_system() || column.comment.empty()) continue;
    later->push_back(fmt::format("COMMENT ON COLUMN {}.{} IS {}", QualifiedName(table),
                                 QuoteIfNeeded(column.name), QuoteText(column.comment)));
  }
}

std::string PolicyText(const catalog::TableInfo& table, const catalog::PolicyInfo& policy) {
  std::string text = fmt::format("CREATE POLICY {} ON {} FOR {} TO {}", QuoteIfNeeded(policy.name),
                                 QualifiedName(table), catalog::CommandName(policy.command),
                                 catalog::RoleNames(policy));
  if (!policy.using_text.empty()) text += " USING (" + policy.using_text + ")";
  if (!policy.check_text.empty()) text += " WITH CHECK (" + policy.check_text + ")";
  return text;
}

// Whether its query names a table without a namespace.
bool NeedsNamespace(catalog::ViewInfo view) {
  view.default_ns.clear();
  const auto read = query::RelationsReadBy(view);
  return read.ok() &&
         std::ranges::any_of(*read, [](const auto& name) { return name.schema.empty(); });
}

// Stored SQL has the spelling of its author, and an administrator may replay it with psql. psql
// knows no names in backticks, and no escapes in the continuation of an E'' string. It would take
// what follows such a quote for commands, so this spells both in a way that psql reads as we do.
std::string SafeForPsql(std::string_view text) {
  std::string out;
  size_t escaped_end = 0;  // of the last token, if that is a string with escapes
  for (SqlScanner scanner(text); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    std::string part(token.In(text));
    if (token.kind == SqlTokenKind::kQuotedName && part[0] == '`')
      part = " " + QuoteName(sql::NameValue(part)) + " ";  // or it could join a neighbour
    const bool is_string = token.kind == SqlTokenKind::kString;
    const bool continues = is_string && part[0] == '\'' && escaped_end != 0 &&
                           JoinsStrings(text.substr(escaped_end, token.offset - escaped_end));
    for (size_t i = 1; continues && i + 1 < part.size(); ++i) {
      if (part[i] == '\\' && part[++i] == '\'') part[i - 1] = '\'';
    }
    if (!token.is_blank_or_comment())
      escaped_end =
          continues || (is_string && (part[0] == 'e' || part[0] == 'E')) ? token.end() : 0;
    out += part;
  }
  return out;
}

// False: a later statement has to make the index.
bool IsPartOfCreateTable(const catalog::TableInfo& table, const catalog::IndexInfo& index) {
  // CREATE TABLE would store the rows under a key of one column, which then could never change.
  if (index.primary) return index.columns.size() > 1;
  // It would leave out a UNIQUE constraint that only repeats the primary key.
  const bool repeats_key = table.schema->primary_key() && index.columns == table.KeyColumns(0);
  return index.unique && index.plain() && !index.standalone && !repeats_key;
}

}  // namespace

Result<std::string> CreateStatement(const catalog::TableInfo& table, bool with_policies,
                                    const FindTable& find) {
  std::vector<std::string> lines;
  for (const Column& column : table.schema->columns()) {
    if (!column.is_system()) lines.push_back(ColumnText(table, column));
  }
  std::vector<std::string> later, later_references;
  for (const catalog::ReferenceInfo& r : table.references) {
    catalog::TablePtr other;
    if (r.table != 0) {
      KDB_ASSIGN_OR_RETURN(other, find(r.table));
    }
    const catalog::TableInfo* const referred = r.table == 0 ? &table : other.get();
    if (referred == nullptr) continue;
    const std::string constraint = fmt::format(
        "CONSTRAINT {} FOREIGN KEY ({}) REFERENCES {} ({}){}", QuoteIfNeeded(r.name),
        query::ColumnsText(table, r.columns), QualifiedName(*referred),
        query::ColumnsText(*referred, referred->KeyColumns(r.key)), ActionText(r.on_delete));
    const auto is_later_key = [&](const catalog::IndexInfo& index) {
      return index.number == r.key && !IsPartOfCreateTable(table, index);
    };
    if (r.table == 0 && std::ranges::any_of(table.indexes, is_later_key)) {
      later_references.push_back(
          fmt::format("ALTER TABLE {} ADD {}", QualifiedName(table), constraint));
    } else {
      lines.push_back("  " + constraint);
    }
  }
  for (const catalog::IndexInfo& index : table.indexes) {
    // The index of a foreign key is not listed: the constraint creates it.
    if (table.BelongsToReference(index)) continue;
    const std::string parts = PartsOf(table, index);
    if (index.method == IndexMethod::kVector) {
      later.push_back(fmt::format("ALTER TABLE {} CREATE VECTOR INDEX {} USING {}",
                                  QualifiedName(table), parts,
                                  kalamdb::NamesOf(index.metric).keyword));
      continue;
    }
    if (IsPartOfCreateTable(table, index)) {
      lines.push_back(fmt::format("  CONSTRAINT {} {} ({})", QuoteIfNeeded(index.name),
                                  index.primary ? "PRIMARY KEY" : "UNIQUE", parts));
      continue;
    }
    if (index.primary) {
      later.push_back(fmt::format("ALTER TABLE {} ADD CONSTRAINT {} PRIMARY KEY ({})",
                                  QualifiedName(table), QuoteIfNeeded(index.name), parts));
      continue;
    }
    const std::string& condition = index.condition.text;
    later.push_back(fmt::format("CREATE {}INDEX {} ON {} {}({}){}", index.unique ? "UNIQUE " : "",
                                QuoteIfNeeded(index.name), QualifiedName(table),
                                index.method == IndexMethod::kText ? "USING GIN " : "", parts,
                                condition.empty() ? "" : " WHERE " + condition));
  }
  later.insert(later.end(), later_references.begin(), later_references.end());
  for (const catalog::CheckInfo& check : table.checks) {
    KDB_ASSIGN_OR_RETURN(const std::string condition, query::CheckText(check));
    lines.push_back(
        fmt::format("  CONSTRAINT {} CHECK ({})", QuoteIfNeeded(check.name), condition));
  }
  for (const catalog::PolicyInfo& policy : table.policies) {
    if (with_policies) later.push_back(PolicyText(table, policy));
  }
  // A table stays closed when its last policy is dropped.
  if (with_policies && table.row_security && table.policies.empty()) {
    later.push_back(
        fmt::format("CREATE POLICY closed ON {0} USING (false);\nDROP POLICY closed ON {0}",
                    QualifiedName(table)));
  }
  std::string text;
  for (const auto& its : table.sequences) AddSequenceTexts(table, its, &text, &later);
  AddCommentTexts(table, &later);
  text += fmt::format("CREATE TABLE {} (\n{}\n) WITH ({})", QualifiedName(table),
                      fmt::join(lines, ",\n"), fmt::join(OptionTexts(table), ", "));
  for (const std::string& statement : later) text += ";\n" + statement;
  return SafeForPsql(text);
}

std::string CreateStatement(const catalog::ViewInfo& view) {
  std::string columns;
  for (const std::string& name : view.columns) {
    columns += (columns.empty() ? " (" : ", ") + QuoteIfNeeded(name);
  }
  if (!columns.empty()) columns += ')';
  const std::string use =
      NeedsNamespace(view) ? fmt::format("USE {};\n", QuoteIfNeeded(view.default_ns)) : "";
  return SafeForPsql(
      fmt::format("{}CREATE VIEW {}{} AS {}", use, QualifiedName(view), columns, view.text));
}

}  // namespace kalamdb::admin

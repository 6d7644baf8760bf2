#include "postgres/dialect.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "postgres/values.h"
#include "sql/lexer.h"
#include "sql/parameters.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

constexpr int32_t kTextArrayOid = 1009, kOidArrayOid = 1028;
constexpr size_t kMostParameters = 1 << 16;

using sql::Token;
using sql::TokenKind;

// The text with some of its tokens replaced, from left to right.
class Edits {
 public:
  explicit Edits(std::string_view text) : text_(text) {}
  void Replace(size_t begin, size_t end, std::string_view by) {
    out_.append(text_.substr(copied_, begin - copied_)).append(by);
    copied_ = end;
  }
  std::string Take() { return std::move(out_.append(text_.substr(copied_))); }

 private:
  const std::string_view text_;
  std::string out_;
  size_t copied_ = 0;
};

// The JSON of a list as SQL writes an array.
std::string ArrayOf(std::string_view json) {
  boost::json::error_code error;
  const boost::json::value parsed =
      boost::json::parse(boost::json::string_view(json.data(), json.size()), error);
  std::string out = "ARRAY[";
  const boost::json::array* members = error ? nullptr : parsed.if_array();
  for (size_t i = 0; members != nullptr && i < members->size(); ++i) {
    if (i != 0) out += ',';
    const boost::json::value& v = (*members)[i];
    if (const boost::json::string* text = v.if_string()) {
      out += QuoteText({text->data(), text->size()});
    } else {
      out += boost::json::serialize(v);
    }
  }
  return out + "]";
}

// Functions of PostgreSQL's catalog as look-ups in it. $1 and $2 are the arguments, $s the namespace of
// unqualified names.
struct CatalogFunction {
  std::string_view name, sql;
};
constexpr CatalogFunction kCatalogFunctions[] = {
    {"pg_get_userbyid", "(SELECT rolname FROM pg_catalog.pg_roles WHERE oid = $1)"},
    {"pg_table_is_visible",
     "((SELECT relnamespace FROM pg_catalog.pg_class WHERE oid = $1) IN (SELECT oid FROM "
     "pg_catalog.pg_namespace WHERE nspname IN ($s, 'pg_catalog')))"},
    {"format_type",
     "(SELECT CASE WHEN $1 = 1700 AND $2 > 0 THEN 'numeric(' || (($2 - 4) / 65536) || ',' || (($2 "
     "- "
     "4) % 65536) || ')' ELSE typformat END FROM pg_catalog.pg_type WHERE oid = $1)"},
    {"pg_get_expr", "$1"},
    {"pg_get_constraintdef", "(SELECT condef FROM pg_catalog.pg_constraint WHERE oid = $1)"},
    {"pg_get_indexdef", "(SELECT indexdef FROM pg_catalog.pg_index WHERE indexrelid = $1)"},
    {"pg_get_viewdef", "(SELECT viewdef FROM pg_catalog.pg_class WHERE oid = $1)"},
    {"obj_description",
     "(SELECT description FROM pg_catalog.pg_description WHERE objoid = $1 AND objsubid = 0)"},
    {"col_description",
     "(SELECT description FROM pg_catalog.pg_description WHERE objoid = $1 AND objsubid = $2)"},
    {"pg_encoding_to_char", "'UTF8'"},
    {"pg_size_pretty", "($1 || ' bytes')"},
    {"pg_is_in_recovery", "FALSE"},
    {"pg_is_wal_replay_paused", "FALSE"},
    {"pg_my_temp_schema", "0"},
    {"pg_relation_size", "0"},
    {"pg_total_relation_size", "0"},
    {"pg_table_size", "0"},
    {"pg_indexes_size", "0"},
    {"pg_database_size", "0"}};
// Functions that have nothing to tell here, by how their names begin.
constexpr CatalogFunction kOtherFunctions[] = {{"has_", "TRUE"},
                                               {"pg_has_role", "TRUE"},
                                               {"shobj_description", "NULL"},
                                               {"pg_get_", "NULL"},
                                               {"pg_tablespace_", "''"}};
// The numbers of PostgreSQL's own tables, by which its clients name kinds of things.
constexpr std::pair<std::string_view, int> kClasses[] = {
    {"pg_type", 1247},      {"pg_attribute", 1249}, {"pg_proc", 1255},
    {"pg_class", 1259},     {"pg_database", 1262},  {"pg_constraint", 2606},
    {"pg_namespace", 2615}, {"pg_trigger", 2620},   {"pg_tablespace", 1213}};
// Columns of the catalog that are arrays there, and texts here.
constexpr std::string_view kVectors[] = {"indkey",    "conkey",   "confkey",
                                         "indoption", "indclass", "indcollation",
                                         "polroles",  "stxkeys",  "stxkind"};

std::string Replaced(std::string_view text, std::string_view what, std::string_view by) {
  std::string out;
  for (size_t at = 0;;) {
    const size_t next = text.find(what, at);
    out += text.substr(at, next - at);
    if (next == std::string_view::npos) return out;
    out += by;
    at = next + what.size();
  }
}

class Translation {
 public:
  Translation(std::string_view sql, std::span<const Value> values, std::string_view ns,
              const SessionFunctions& functions, int nesting)
      : sql_(sql),
        values_(values),
        ns_(ns),
        functions_(functions),
        nesting_(nesting),
        edits_(sql) {}

  std::string Run() {
    if (!sql::Lex(sql_, &tokens_).ok()) return std::string(sql_);
    for (const Token& token : tokens_) {
      const std::string_view word = token.In(sql_);
      asks_catalog_ = asks_catalog_ || (token.kind == TokenKind::kWord && word.size() > 3 &&
                                        (StartsWith(word, "pg_") || StartsWith(word, "reg")));
    }
    for (size_t i = 0; i < tokens_.size(); ++i) {
      depth_ += IsSymbol(i, '(') ? 1 : IsSymbol(i, ')') ? -1 : 0;
      if (tokens_[i].kind == TokenKind::kParam) {
        FillArray(i);
      } else if (tokens_[i].kind == TokenKind::kWord) {
        i = TranslateWord(i);
      } else if (asks_catalog_ && At(i) == "::") {
        i = TranslateCast(i);
      }
    }
    return edits_.Take();
  }

 private:
  static bool StartsWith(std::string_view word, std::string_view lower) {
    return sql::FoldCase(word.substr(0, lower.size())) == lower;
  }
  [[nodiscard]] std::string_view At(size_t i) const {
    return i < tokens_.size() ? tokens_[i].In(sql_) : std::string_view();
  }
  [[nodiscard]] bool Is(size_t i, std::string_view upper) const {
    return i < tokens_.size() && tokens_[i].kind == TokenKind::kWord && sql::IsWord(At(i), upper);
  }
  [[nodiscard]] bool IsSymbol(size_t i, char symbol) const {
    return i < tokens_.size() && tokens_[i].symbol == symbol;
  }
  void Replace(size_t first, size_t last, std::string_view by) {
    edits_.Replace(tokens_[first].offset, tokens_[last].end(), by);
  }

  void FillArray(size_t i) {
    const std::optional<size_t> number = sql::ParameterIndex(At(i));
    if (!number || *number >= values_.size()) return;
    const Datum& value = values_[*number].datum();
    const bool compared = i >= 2 && IsSymbol(i - 1, '(') &&
                          (Is(i - 2, "ANY") || Is(i - 2, "ALL") || Is(i - 2, "SOME"));
    if (value.kind == TypeKind::kList) {
      Replace(i, i, ArrayOf(value.text()));
    } else if (compared && value.kind == TypeKind::kText && !value.null) {
      // An array whose type the client has left to the server.
      const Result<Value> list = ReadParameter(value.text(), false, kTextArrayOid);
      if (list.ok()) Replace(i, i, ArrayOf(list->datum().text()));
    }
  }

  // The last token that it has looked at; likewise below.
  size_t TranslateWord(size_t i) {
    if (Is(i, "TIMESTAMPTZ")) {
      Replace(i, i, "DATETIME");
      return i;
    }
    if (Is(i, "TIMESTAMP")) {
      const size_t behind = IsSymbol(i + 1, '(') ? i + 4 : i + 1;
      if (!Is(behind, "WITH") || !Is(behind + 1, "TIME") || !Is(behind + 2, "ZONE")) return i;
      Replace(i, behind + 2, "DATETIME");
      return behind + 2;
    }
    if (asks_catalog_) {
      if (const size_t last = TranslateCatalogWord(i); last != i) return last;
    }
    return TranslateCall(i);
  }

  size_t TranslateCatalogWord(size_t i) {
    // OPERATOR(pg_catalog.~)
    if (Is(i, "OPERATOR") && IsSymbol(i + 1, '(') && IsSymbol(i + 3, '.') && IsSymbol(i + 5, ')')) {
      Replace(i, i + 5, At(i + 4));
      return i + 5;
    }
    if (Is(i, "COLLATE")) {
      const size_t last = IsSymbol(i + 2, '.') ? i + 3 : i + 1;
      if (last < tokens_.size()) Replace(i, last, "");
      return std::min(last, tokens_.size() - 1);
    }
    const bool qualified = IsSymbol(i + 1, '.');
    const std::string_view column = At(qualified ? i + 2 : i);
    if (std::ranges::find(kVectors, column) != std::end(kVectors) &&
        !(i > 0 && IsSymbol(i - 1, '.'))) {
      const size_t last = qualified ? i + 2 : i;
      const std::string path = fmt::format("{}{}{}", At(i), qualified ? "." : "",
                                           qualified ? column : std::string_view());
      // Otherwise the text is what is meant: '{0}' for everybody.
      const bool searched = column != "polroles" || (i >= 2 && Is(i - 2, "ANY"));
      if (column == "stxkind") {
        Replace(i, last, fmt::format("string_to_array({}, ' ')", path));
        return last;
      }
      if (searched)
        Replace(i, last, fmt::format("TRY_CAST(string_to_array({}, ' ') AS BIGINT[])", path));
      return last;
    }
    const bool table = i > 0 && (Is(i - 1, "FROM") || Is(i - 1, "JOIN") || IsSymbol(i - 1, ',')) &&
                       !qualified && !IsSymbol(i + 1, '(') && StartsWith(At(i), "pg_");
    if (table) edits_.Replace(tokens_[i].offset, tokens_[i].offset, "pg_catalog.");
    return i;
  }

  // x::regclass and the like: `i` is the operator.
  size_t TranslateCast(size_t i) {
    const size_t type = Is(i + 1, "PG_CATALOG") && IsSymbol(i + 2, '.') ? i + 3 : i + 1;
    if (type >= tokens_.size() || i == 0) return i;
    const std::string name = sql::FoldCase(sql::NameValue(At(type)));
    const auto becomes = [&](std::string_view other) {
      Replace(i + 1, type, other);
      return type;
    };
    if (name == "oid" || name == "xid" || name == "regproc" || name == "regprocedure") {
      return becomes(name.starts_with('r') ? "TEXT" : "BIGINT");
    }
    if (name == "name" || (name == "char" && At(type).starts_with('"'))) return becomes("TEXT");
    if (!name.starts_with("reg")) {
      if (type != i + 1) edits_.Replace(tokens_[i + 1].offset, tokens_[type].offset, "");
      return type;
    }
    const Token& operand = tokens_[i - 1];
    if (operand.kind == TokenKind::kString) {
      std::string text;
      if (!sql::StringValue(At(i - 1), &text)) return i;
      Replace(i - 1, type, NumberOf(name, text));
      return type;
    }
    if (operand.kind == TokenKind::kWord || operand.kind == TokenKind::kQuotedName) {
      const size_t first = i >= 3 && IsSymbol(i - 2, '.') ? i - 3 : i - 1;
      const std::string_view path =
          sql_.substr(tokens_[first].offset, operand.end() - tokens_[first].offset);
      Replace(first, type, NameOf(name, path));
      return type;
    }
    return becomes("BIGINT");
  }

  [[nodiscard]] std::string NumberOf(std::string_view kind, std::string_view name) const {
    if (kind == "regtype") {
      return fmt::format(
          "(SELECT oid FROM pg_catalog.pg_type WHERE typname = {0} OR typformat = {0})",
          QuoteText(name));
    }
    if (kind == "regnamespace") {
      return fmt::format("(SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = {})",
                         QuoteText(name));
    }
    if (kind == "regrole") {
      return fmt::format("(SELECT oid FROM pg_catalog.pg_roles WHERE rolname = {})",
                         QuoteText(name));
    }
    std::string plain(name);
    std::erase(plain, '"');
    if (plain.starts_with("pg_catalog.")) plain.erase(0, 11);
    for (const auto& [known, oid] : kClasses) {
      if (known == plain) return std::to_string(oid);
    }
    const size_t dot = plain.find('.');
    const std::string ns = dot == std::string::npos ? std::string(ns_) : plain.substr(0, dot);
    return fmt::format(
        "(SELECT rc.oid FROM pg_catalog.pg_class rc JOIN pg_catalog.pg_namespace rn ON rn.oid = "
        "rc.relnamespace WHERE rc.relname = {} AND rn.nspname = {})",
        QuoteText(plain.substr(dot == std::string::npos ? 0 : dot + 1)), QuoteText(ns));
  }

  [[nodiscard]] std::string NameOf(std::string_view kind, std::string_view oid) const {
    if (kind == "regtype") {
      return fmt::format("(SELECT typformat FROM pg_catalog.pg_type rt WHERE rt.oid = {})", oid);
    }
    if (kind == "regnamespace") {
      return fmt::format("(SELECT nspname FROM pg_catalog.pg_namespace rn WHERE rn.oid = {})", oid);
    }
    if (kind == "regrole") {
      return fmt::format("(SELECT rolname FROM pg_catalog.pg_roles rr WHERE rr.oid = {})", oid);
    }
    return fmt::format(
        "(SELECT CASE WHEN rn.nspname = {} THEN rc.relname ELSE rn.nspname || '.' || rc.relname "
        "END "
        "FROM pg_catalog.pg_class rc JOIN pg_catalog.pg_namespace rn ON rn.oid = rc.relnamespace "
        "WHERE rc.oid = {})",
        QuoteText(ns_), oid);
  }

  size_t TranslateCall(size_t i) {
    if (i > 0 && IsSymbol(i - 1, '.')) return i;
    const size_t name = Is(i, "PG_CATALOG") && IsSymbol(i + 1, '.') ? i + 2 : i;
    const bool call = IsSymbol(name + 1, '(');
    // Of the standard, without parentheses.
    if (!call && !Is(name, "CURRENT_SCHEMA")) return i;
    const std::string folded = sql::FoldCase(At(name));
    std::vector<std::string_view> arguments;
    const size_t end = call ? ReadArguments(name + 1, &arguments) : name;
    if (end >= tokens_.size()) return i;
    std::vector<std::string> literals;
    for (const std::string_view argument : arguments) {
      std::string& literal = literals.emplace_back();
      if (!sql::StringValue(argument, &literal)) literal = sql::FoldCase(argument);
    }
    std::optional<std::string> value = functions_(folded, literals);
    if (!value && asks_catalog_) value = LookUp(folded, arguments);
    if (!value) return i;
    // Clients find it by its name.
    const bool begins = i == 0 || Is(i - 1, "SELECT") || IsSymbol(i - 1, ',');
    const bool ends = end + 1 >= tokens_.size() || IsSymbol(end + 1, ',') || Is(end + 1, "FROM") ||
                      IsSymbol(end + 1, ';');
    if (begins && ends && depth_ == 0 && Is(0, "SELECT")) *value += " AS " + folded;
    Replace(i, end, *value);
    return end;
  }

  // The position of the closing parenthesis.
  size_t ReadArguments(size_t open, std::vector<std::string_view>* arguments) const {
    int depth = 0;
    size_t begin = open + 1;
    for (size_t i = open; i < tokens_.size(); ++i) {
      depth += IsSymbol(i, '(') ? 1 : IsSymbol(i, ')') ? -1 : 0;
      const bool ends = depth == 0 || (depth == 1 && IsSymbol(i, ','));
      if (ends && i > begin) {
        arguments->push_back(
            sql_.substr(tokens_[begin].offset, tokens_[i - 1].end() - tokens_[begin].offset));
      }
      if (ends) begin = i + 1;
      if (depth == 0) return i;
    }
    return tokens_.size();
  }

  [[nodiscard]] std::optional<std::string> LookUp(
      const std::string& name, const std::vector<std::string_view>& arguments) const {
    constexpr int kDeepest = 8;
    if (nesting_ >= kDeepest) return std::nullopt;
    std::string_view sql;
    for (const CatalogFunction& f : kCatalogFunctions) {
      if (f.name == name) sql = f.sql;
    }
    // Of one column.
    if (name == "pg_get_indexdef" && arguments.size() > 1 && arguments[1] != "0") {
      sql = "(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = $1 AND attnum = $2)";
    }
    // Options of storage, which tables do not have here.
    if (name == "array_to_string" && !arguments.empty() &&
        arguments[0].find("reloptions") != std::string_view::npos) {
      sql = "NULL";
    }
    for (const CatalogFunction& f : kOtherFunctions) {
      if (sql.empty() && name.starts_with(f.name)) sql = f.sql;
    }
    if (sql.empty() && name.starts_with("pg_") && name.ends_with("_is_visible")) sql = "TRUE";
    if (sql.empty()) return std::nullopt;
    std::string out = Replaced(sql, "$s", QuoteText(ns_));
    for (size_t i = 2; i-- > 0;) {
      const std::string argument =
          i >= arguments.size()
              ? std::string("NULL")
              : Translation(arguments[i], values_, ns_, functions_, nesting_ + 1).Run();
      out = Replaced(out, i == 0 ? "$1" : "$2", argument);
    }
    return out;
  }

  const std::string_view sql_;
  const std::span<const Value> values_;
  const std::string_view ns_;
  const SessionFunctions& functions_;
  const int nesting_;
  std::vector<Token> tokens_;
  Edits edits_;
  int depth_ = 0;              // of parentheses
  bool asks_catalog_ = false;  // it names something of pg_catalog
};

}  // namespace

std::string Translate(std::string_view sql, std::span<const Value> values, std::string_view ns,
                      const SessionFunctions& functions) {
  return Translation(sql, values, ns, functions, 0).Run();
}

std::vector<int32_t> DeclaredTypes(std::string_view sql) {
  std::vector<Token> tokens;
  std::vector<int32_t> types;
  if (!sql::Lex(sql, &tokens).ok()) return types;
  const auto at = [&](size_t i) {
    return i < tokens.size() ? tokens[i].In(sql) : std::string_view();
  };
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (tokens[i].kind != TokenKind::kParam || at(i + 1) != "::") continue;
    const size_t type = at(i + 3) == "." ? i + 4 : i + 2;
    const std::optional<size_t> index = sql::ParameterIndex(at(i));
    if (!index || *index >= kMostParameters || sql::FoldCase(at(type)) != "oid") continue;
    if (types.size() <= *index) types.resize(*index + 1);
    types[*index] = at(type + 1) == "[" ? kOidArrayOid : kOidOid;
  }
  return types;
}

}  // namespace kalamdb::postgres

#include "sql/column_spec.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "base/characters.h"
#include "base/whole_number.h"
#include "sql/own_statements.h"
#include "sql/type_name.h"
#include "types/convert.h"

namespace kalamdb::sql {

namespace {

constexpr size_t kMaxDefaultBytes = 16 << 10;
constexpr uint32_t kMaxVarcharLength = 10 << 20;  // as in PostgreSQL

using Function = ColumnDefault::Function;

ColumnDefault FunctionDefault(Function function) {
  ColumnDefault value;
  value.kind = ColumnDefault::Kind::kFunction;
  value.function = function;
  return value;
}

// The parenthesised arguments of a type, as written.
Result<std::vector<std::string>> ParseTypeArguments(TokenCursor* cursor) {
  std::vector<std::string> args;
  if (!cursor->AcceptSymbol('(')) return args;
  const auto argument = [&]() -> Status {
    const Token& token = cursor->Peek();
    std::string arg;
    if (token.kind == TokenKind::kString) {
      if (!StringValue(cursor->Text(token), &arg)) return cursor->Expected("a type parameter");
    } else if (token.kind == TokenKind::kNumber || token.kind == TokenKind::kWord) {
      arg = cursor->Text(token);
    } else if (token.symbol == '-' && cursor->Peek(1).kind == TokenKind::kNumber) {
      cursor->Skip();
      arg = fmt::format("-{}", cursor->Text(cursor->Peek()));
    } else {
      return cursor->Expected("a type parameter");
    }
    cursor->Skip();
    args.push_back(std::move(arg));
    return {};
  };
  KDB_RETURN_IF_ERROR(cursor->LooseList(argument));
  if (Status bad = cursor->ExpectSymbol(')'); !bad.ok()) return bad;
  return args;
}

// STRUCT<a INT, ...>: what is inside is not looked at; the column is text.
bool SkipAngleBrackets(TokenCursor* cursor) {
  int depth = 0;
  while (!cursor->AtEnd()) {
    const std::string_view text = cursor->Text(cursor->Peek());
    if (cursor->Peek().kind == TokenKind::kOperator) {
      for (char c : text) depth += c == '<' ? 1 : c == '>' ? -1 : 0;
    }
    cursor->Skip();
    if (depth <= 0) return depth == 0;
  }
  return false;
}

// WITH[OUT] TIME ZONE behind TIME and TIMESTAMP.
std::string TimeZoneSuffix(TokenCursor* cursor) {
  if (cursor->AcceptAll({"WITH", "TIME", "ZONE"})) return " with time zone";
  if (cursor->AcceptAll({"WITHOUT", "TIME", "ZONE"})) return " without time zone";
  return {};
}

std::optional<Function> FunctionNamed(std::string_view word) {
  if (IsWord(word, "NOW") || IsWord(word, "CURRENT_TIMESTAMP")) return Function::kNow;
  if (IsWord(word, "STATEMENT_TIMESTAMP")) return Function::kNow;
  if (IsWord(word, "SNOWFLAKE_ID")) return Function::kSnowflakeId;
  if (IsWord(word, "UUID_V7")) return Function::kUuidV7;
  if (IsWord(word, "ULID")) return Function::kUlid;
  if (IsWord(word, "CURRENT_USER")) return Function::kCurrentUser;
  if (IsWord(word, "GEN_RANDOM_UUID")) return Function::kRandomUuid;
  return std::nullopt;
}

// Behind NEXTVAL: ('name'[::regclass])
Result<ColumnDefault> ParseNextValue(TokenCursor* cursor) {
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('('));
  const std::optional<std::string> name = cursor->String();
  if (!name) return cursor->Expected("the name of a sequence in quotes");
  if (cursor->AcceptCast()) KDB_RETURN_IF_ERROR(cursor->Expect("REGCLASS"));
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol(')'));
  ColumnDefault value = FunctionDefault(Function::kNextValue);
  value.literal = Value(Datum::Text(*name));
  return value;
}

// Applies the casts behind a literal, and closes those of the `open` parentheses that end between
// them. A named type leaves the value as it is: the column's own type judges it.
Status ApplyCasts(TokenCursor* cursor, size_t* open, Value* literal) {
  constexpr int kMaxCasts = 4;
  for (int casts = 0; casts < kMaxCasts; ++casts) {
    while (*open > 0 && cursor->AcceptSymbol(')')) --*open;
    if (!cursor->AcceptCast()) break;
    KDB_ASSIGN_OR_RETURN(const ParsedType type, ParseColumnType(cursor));
    if (literal->null() || !type.name.table.empty()) continue;
    Arena arena;
    KDB_ASSIGN_OR_RETURN(const Datum cast, CastDatum(literal->datum(), type.type, &arena));
    const uint32_t length = std::max(type.max_length, type.fixed_length);
    if (length != 0 && CountCharacters(cast.text()) > length) {
      return NotImplemented("a cast in a DEFAULT cannot cut a text: write the shorter text");
    }
    *literal = Value(cast);
  }
  return {};
}

Result<ColumnDefault> ParseFunctionDefault(TokenCursor* cursor, const ColumnSpec& column) {
  if (cursor->Accept("NEXTVAL")) return ParseNextValue(cursor);
  const std::string word(cursor->Text(cursor->Peek()));
  std::optional<Function> function = FunctionNamed(word);
  // The part of NOW() that such a column keeps.
  const bool today = IsWord(word, "CURRENT_DATE") && column.type.kind == TypeKind::kDate;
  if (today) function = Function::kNow;
  if (!function) {
    return InvalidSql(
        fmt::format("Unsupported DEFAULT expression '{}' for column '{}': use a literal, NOW(), "
                    "CURRENT_TIMESTAMP, CURRENT_DATE in a DATE column, SNOWFLAKE_ID(), UUID_V7(), "
                    "GEN_RANDOM_UUID(), ULID() or CURRENT_USER",
                    word, column.name),
        Reason::kUnsupportedSyntax);
  }
  cursor->Skip();
  const bool bare_allowed =
      today || IsWord(word, "CURRENT_TIMESTAMP") || IsWord(word, "CURRENT_USER");
  if (cursor->IsSymbol('(') && cursor->IsSymbol(')', 1)) {
    cursor->Skip(2);
  } else if (IsWord(word, "CURRENT_TIMESTAMP") && cursor->IsSymbol('(') &&
             cursor->Peek(1).kind == TokenKind::kNumber && cursor->IsSymbol(')', 2)) {
    cursor->Skip(3);  // a precision, which is ignored as in expressions
  } else if (cursor->IsSymbol('(') || !bare_allowed) {
    return cursor->Expected("()");
  }
  if (!DefaultFunctionFits(*function, column.type.kind)) {
    return InvalidSql(fmt::format("DEFAULT {} does not fit column '{}' of type {}", word,
                                  column.name, SqlTypeName(column.type)));
  }
  return FunctionDefault(*function);
}

// A literal as a value of its own type; numbers with a fraction keep their spelling as text so that
// DECIMAL and TEXT lose nothing.
Result<Value> ParseLiteral(TokenCursor* cursor, const ColumnSpec& column) {
  std::string sign;
  while (cursor->IsSymbol('-') || cursor->IsSymbol('+')) {
    if (cursor->IsSymbol('-')) sign = sign.empty() ? "-" : "";
    cursor->Skip();
  }
  const Token& token = cursor->Peek();
  std::string text;
  if (token.kind == TokenKind::kNumber) {
    text = sign + std::string(cursor->Text(token));
    cursor->Skip();
    if (const auto whole = ParseWhole<int64_t>(text)) return Value(Datum::BigInt(*whole));
    // A conversion starts from the written digits, as it does in an INSERT. Only a double has -0.
    if (IsInteger(column.type.kind) || cursor->Text(cursor->Peek()) == "::") {
      const size_t point = text.find('.');
      const size_t places = text.size() - point - 1;
      Int128 unscaled = 0;
      if (point != text.npos && text.find_first_of("eE") == text.npos &&
          places <= kMaxDecimalPrecision &&
          ParseDecimal(text, static_cast<uint8_t>(places), &unscaled) &&
          (unscaled != 0 || sign.empty())) {
        return Value(Datum::Decimal(unscaled, static_cast<uint8_t>(places)));
      }
    }
    double real = 0;
    if (column.type.kind == TypeKind::kDecimal || column.type.kind == TypeKind::kText ||
        column.type.kind == TypeKind::kNull) {
      return Value(Datum::Text(text));
    }
    if (ParseDouble(text, &real)) return Value(Datum::Real(TypeKind::kDouble, real));
    return InvalidSql(fmt::format("Number '{}' is out of range", text));
  }
  if (!sign.empty()) return cursor->Expected("a number");
  if (token.kind == TokenKind::kString && StringValue(cursor->Text(token), &text)) {
    cursor->Skip();
    return Value(Datum::Text(text));
  }
  if (token.kind == TokenKind::kBits && HexValue(cursor->Text(token), &text)) {
    cursor->Skip();
    return Value(Datum::Bytes(TypeKind::kBytes, text));
  }
  if (cursor->Accept("TRUE")) return Value(Datum::Bool(true));
  if (cursor->Accept("FALSE")) return Value(Datum::Bool(false));
  if (cursor->Accept("NULL")) return Value();
  return cursor->Expected("a literal");
}

}  // namespace

bool DefaultFunctionFits(Function function, TypeKind kind) {
  if (kind == TypeKind::kNull) return true;
  switch (function) {
    case Function::kNow:
      return IsDateTimeKind(kind) || kind == TypeKind::kDate || kind == TypeKind::kTime ||
             kind == TypeKind::kText;
    case Function::kNextValue:
    case Function::kSnowflakeId:
      // A floating point number would round ids until two are the same.
      return IsInteger(kind) || kind == TypeKind::kDecimal || IsTextual(kind);
    case Function::kUuidV7:
    case Function::kRandomUuid:
      return kind == TypeKind::kUuid || IsTextual(kind);
    case Function::kUlid:
    case Function::kCurrentUser:
      return IsTextual(kind);
  }
  return false;
}

namespace {

// ARRAY or [] behind a type: arrays are stored as their text.
Result<bool> AcceptArray(TokenCursor* cursor) {
  bool array = cursor->Accept("ARRAY");
  while (cursor->AcceptSymbol('[')) {
    if (cursor->Peek().kind == TokenKind::kNumber) cursor->Skip();
    if (Status bad = cursor->ExpectSymbol(']'); !bad.ok()) return bad;
    array = true;
  }
  return array;
}

Result<ParsedType> CustomType(TokenCursor* cursor, TableName name) {
  Result<bool> array = AcceptArray(cursor);
  if (!array.ok()) return array.status();
  if (*array) return ParsedType{DataType::Of(TypeKind::kText), false};
  return ParsedType{DataType(), false, std::move(name)};
}

}  // namespace

Result<ParsedType> ParseColumnType(TokenCursor* cursor) {
  const Token& first = cursor->Peek();
  if (first.kind != TokenKind::kWord && first.kind != TokenKind::kQuotedName) {
    return cursor->Expected("a data type");
  }
  std::string name = FoldCase(NameValue(cursor->Text(first)));
  cursor->Skip();
  if (name == "double" && cursor->Accept("PRECISION")) {
    name += " precision";
  } else if (name == "national") {
    if (!cursor->Accept("CHARACTER") && !cursor->Accept("CHAR")) {
      return cursor->Expected("CHARACTER");
    }
    cursor->Accept("VARYING");
    name = "nvarchar";
  } else if ((name == "character" || name == "char") && cursor->Accept("VARYING")) {
    name = "character varying";
  } else if (name == "character" && cursor->AcceptAll({"LARGE", "OBJECT"})) {
    name = "clob";
  } else if (name == "struct" && cursor->Peek().kind == TokenKind::kOperator &&
             cursor->Text(cursor->Peek()).starts_with('<')) {
    if (!SkipAngleBrackets(cursor)) return cursor->Expected(">");
  }
  if (cursor->IsSymbol('.')) {
    cursor->Skip();
    Result<std::string> second = cursor->Name("a data type");
    if (!second.ok()) return second.status();
    return CustomType(cursor, {name, std::move(*second)});
  }
  if (name == "struct" && cursor->IsSymbol('(')) {
    if (!cursor->SkipParentheses()) return cursor->Expected(")");
    return ParsedType{DataType::Of(TypeKind::kText), false};
  }
  Result<std::vector<std::string>> args = ParseTypeArguments(cursor);
  if (!args.ok()) return args.status();
  if (name == "time" || name == "timestamp") name += TimeZoneSuffix(cursor);
  if (cursor->Is("UNSIGNED")) {
    return InvalidSql(fmt::format("Unsupported data type: {} UNSIGNED", name),
                      Reason::kUnsupportedSyntax);
  }
  Result<DataType> type = ResolveTypeSpelling(name, *args, cursor->dialect());
  if ((!type.ok() || ResemblesText(name)) && args->empty() && !IsSqlTypeName(name)) {
    return CustomType(cursor, {"", std::move(name)});
  }
  if (!type.ok()) return type.status();
  ParsedType parsed{*type, IsSerialTypeName(name)};
  Result<bool> array = AcceptArray(cursor);
  if (!array.ok()) return array.status();
  if (*array) parsed.type = DataType::Of(TypeKind::kText);
  if ((name == "char" || name == "character") && !args->empty() && !*array) {
    parsed.fixed_length = ParseWhole<uint32_t>(args->front()).value_or(0);
  }
  const bool has_length = (name == "varchar" || name == "character varying") && !args->empty();
  if (has_length && !*array && cursor->dialect() == Dialect::kPostgres) {
    const std::string& digits = args->front();
    std::from_chars(digits.data(), digits.data() + digits.size(), parsed.max_length);
    if (parsed.max_length == 0 || parsed.max_length > kMaxVarcharLength) {
      return InvalidSql(
          fmt::format("length for type varchar must be between 1 and {}", kMaxVarcharLength));
    }
  }
  return parsed;
}

Result<ColumnDefault> ParseDefault(TokenCursor* cursor, const ColumnSpec& column) {
  size_t open = 0;
  while (cursor->AcceptSymbol('(')) ++open;
  Result<ColumnDefault> result = ColumnDefault{};
  const Token& token = cursor->Peek();
  const bool constant_word = cursor->Is("TRUE") || cursor->Is("FALSE") || cursor->Is("NULL");
  if (token.kind == TokenKind::kWord && !constant_word) {
    result = ParseFunctionDefault(cursor, column);
    if (!result.ok()) return result;
  } else {
    Result<Value> literal = ParseLiteral(cursor, column);
    if (!literal.ok()) return literal.status();
    KDB_RETURN_IF_ERROR(ApplyCasts(cursor, &open, &*literal));
    result->kind = ColumnDefault::Kind::kLiteral;
    if (literal->null()) {
      result->literal = Value(Datum::Null(column.type.kind));
    } else if (column.type.kind == TypeKind::kNull) {
      result->literal = std::move(*literal);
    } else {
      Arena arena;
      Result<Datum> typed = CoerceForColumn(literal->datum(), column.type, column.name, &arena);
      if (!typed.ok()) {
        return InvalidSql(fmt::format("Invalid DEFAULT for column '{}': {}", column.name,
                                      typed.status().message()));
      }
      result->literal = Value(*typed);
    }
    // It is part of every answer, of each version of the table and of each row that is written.
    const Datum& constant = result->literal.datum();
    if (constant.has_bytes() && constant.text().size() > kMaxDefaultBytes) {
      return InvalidSql(fmt::format("A DEFAULT may have {} bytes", kMaxDefaultBytes));
    }
  }
  while (open > 0 && cursor->AcceptSymbol(')')) --open;
  // What follows must be the next constraint: an operator or a cast would make it another
  // expression.
  const Token& next = cursor->Peek();
  if (open > 0 && (next.kind == TokenKind::kEnd || next.symbol == ','))
    return cursor->ExpectSymbol(')');
  const bool ends = next.kind == TokenKind::kEnd || next.symbol == ',' || next.symbol == ')' ||
                    (next.kind == TokenKind::kWord && open == 0 && !cursor->Is("AT"));
  if (!ends) {
    return InvalidSql(
        fmt::format("Unsupported DEFAULT expression for column '{}': use a literal or "
                    "a function without operators",
                    column.name),
        Reason::kUnsupportedSyntax);
  }
  return result;
}

namespace {

// One constraint of a column; false when there is none.
Result<bool> ParseConstraint(TokenCursor* cursor, ParsedColumn* column, bool* identity) {
  ColumnSpec& spec = column->spec;
  Result<std::string> name = ParseConstraintName(cursor);
  if (!name.ok()) return name.status();
  if (const bool not_null = cursor->AcceptAll({"NOT", "NULL"});
      not_null || cursor->Accept("NULL")) {
    if (column->nullability_given && spec.not_null != not_null) {
      return InvalidSql(fmt::format("Column '{}' is both NULL and NOT NULL", spec.name));
    }
    spec.not_null = not_null;
    column->nullability_given = true;
  } else if (cursor->AcceptAll({"PRIMARY", "KEY"})) {
    if (spec.primary_key) return InvalidSql("Multiple PRIMARY KEY definitions found");
    spec.primary_key = true;
    if (!cursor->Accept("ASC")) cursor->Accept("DESC");
  } else if (cursor->Accept("UNIQUE")) {
    cursor->Accept("KEY");
    column->unique = true;
    column->unique_name = std::move(*name);
  } else if (cursor->Accept("DEFAULT")) {
    if (std::exchange(column->default_given, true))
      return InvalidSql(fmt::format("Column '{}' has DEFAULT more than once", spec.name));
    Result<ColumnDefault> value = ParseDefault(cursor, spec);
    if (!value.ok()) return value.status();
    spec.default_value = std::move(*value);
  } else if (cursor->Accept("AUTO_INCREMENT") || cursor->Accept("AUTOINCREMENT") ||
             cursor->AcceptAll({"AUTO", "INCREMENT"})) {
    *identity = true;
  } else if (const Identity kind = AcceptGenerated(cursor);
             kind != Identity::kNone || cursor->Is("IDENTITY")) {
    if (!cursor->Accept("IDENTITY")) {
      return InvalidSql(fmt::format("Generated column '{}' is not supported", spec.name));
    }
    if (cursor->dialect() == Dialect::kPostgres) {
      spec.identity = kind;
      KDB_ASSIGN_OR_RETURN(spec.sequence, ParseIdentityOptions(cursor));
    } else if (cursor->IsSymbol('(')) {
      if (!cursor->SkipParentheses()) return cursor->Expected(")");
      column->without_effect.emplace_back("the options of IDENTITY");
    }
    *identity = true;
  } else if (cursor->Is("CHECK") && cursor->IsSymbol('(', 1)) {
    Result<std::string> text = ParseCheck(cursor);
    if (!text.ok()) return text.status();
    column->checks.push_back({std::move(*name), std::move(*text)});
  } else if (cursor->Accept("REFERENCES")) {
    Result<ReferenceSpec> reference = ParseReferences(cursor);
    if (!reference.ok()) return reference.status();
    reference->name = std::move(*name);
    reference->columns = {spec.name};
    column->references.push_back(std::move(*reference));
  } else if (cursor->Accept("COMMENT")) {
    column->without_effect.emplace_back("COMMENT");
    if (!cursor->String()) return cursor->Expected("a string");
  } else if (cursor->Accept("COLLATE")) {
    column->without_effect.emplace_back("COLLATE");
    if (Result<std::string> name = cursor->Name("a collation"); !name.ok()) return name.status();
  } else if (!name->empty()) {
    return cursor->Expected(fmt::format("a constraint behind its name '{}'", *name));
  } else {
    return false;
  }
  return true;
}

}  // namespace

Result<std::string> ParseConstraintName(TokenCursor* cursor) {
  if (!cursor->Accept("CONSTRAINT")) return std::string();
  // If a word that begins a constraint were taken for the name, the constraint would be lost.
  for (const std::string_view reserved : {"CHECK", "COLLATE", "CONSTRAINT", "DEFAULT", "FOREIGN",
                                          "NOT", "NULL", "PRIMARY", "REFERENCES", "UNIQUE"}) {
    if (cursor->Is(reserved)) return cursor->Expected("a constraint name");
  }
  return cursor->Name("a constraint name");
}

Result<std::string> ParseCheck(TokenCursor* cursor) {
  cursor->Skip();  // CHECK
  const size_t open = cursor->position();
  if (!cursor->SkipParentheses()) return cursor->Expected(")");
  KDB_ASSIGN_OR_RETURN(std::string text, cursor->StoredBetween(open + 1, cursor->position() - 1));
  if (text.empty()) return InvalidSql("CHECK needs a condition");
  return text;
}

namespace {

Result<OnDelete> ParseAction(TokenCursor* cursor) {
  if (cursor->AcceptAll({"NO", "ACTION"}) || cursor->Accept("RESTRICT")) {
    return OnDelete::kNothing;
  }
  if (cursor->Accept("CASCADE")) return OnDelete::kCascade;
  if (cursor->AcceptAll({"SET", "NULL"})) return OnDelete::kSetNull;
  if (cursor->AcceptAll({"SET", "DEFAULT"})) {
    return NotImplemented("REFERENCES with SET DEFAULT is not supported");
  }
  return cursor->Expected("NO ACTION, RESTRICT, CASCADE or SET NULL");
}

}  // namespace

Result<ReferenceSpec> ParseReferences(TokenCursor* cursor) {
  ReferenceSpec reference;
  Result<TableName> table = cursor->Table();
  if (!table.ok()) return table.status();
  reference.table = std::move(*table);
  if (cursor->IsSymbol('(')) {
    Result<std::vector<std::string>> columns = ParseIndexColumns(cursor);
    if (!columns.ok()) return columns.status();
    reference.referred = std::move(*columns);
  }
  for (SeenClauses seen;;) {
    if (cursor->Accept("MATCH")) {
      if (!cursor->Accept("SIMPLE"))
        return NotImplemented("MATCH FULL and MATCH PARTIAL are not supported");
    } else if (cursor->AcceptAll({"ON", "DELETE"})) {
      KDB_RETURN_IF_ERROR(seen.Add("ON DELETE"));
      Result<OnDelete> action = ParseAction(cursor);
      if (!action.ok()) return action.status();
      reference.on_delete = *action;
    } else if (cursor->AcceptAll({"ON", "UPDATE"})) {
      KDB_RETURN_IF_ERROR(seen.Add("ON UPDATE"));
      Result<OnDelete> action = ParseAction(cursor);
      if (!action.ok()) return action.status();
      reference.follows_updates = *action != OnDelete::kNothing;
    } else if (!cursor->AcceptAll({"NOT", "DEFERRABLE"}) && !cursor->Accept("DEFERRABLE") &&
               !cursor->AcceptAll({"INITIALLY", "DEFERRED"}) &&
               !cursor->AcceptAll({"INITIALLY", "IMMEDIATE"})) {
      return reference;
    }
  }
}

Result<ReferenceSpec> ParseForeignKey(TokenCursor* cursor, std::string name) {
  cursor->Skip();  // FOREIGN
  KDB_RETURN_IF_ERROR(cursor->Expect("KEY"));
  KDB_ASSIGN_OR_RETURN(std::vector<std::string> columns, ParseIndexColumns(cursor));
  KDB_RETURN_IF_ERROR(cursor->Expect("REFERENCES"));
  KDB_ASSIGN_OR_RETURN(ReferenceSpec reference, ParseReferences(cursor));
  reference.name = std::move(name);
  reference.columns = std::move(columns);
  return reference;
}

Identity AcceptGenerated(TokenCursor* cursor) {
  if (cursor->AcceptAll({"GENERATED", "ALWAYS", "AS"})) return Identity::kAlways;
  if (cursor->AcceptAll({"GENERATED", "BY", "DEFAULT", "AS"})) return Identity::kByDefault;
  return Identity::kNone;
}

bool WidenForIds(ColumnSpec* column) {
  const ColumnDefault& value = column->default_value;
  const TypeKind kind = column->type.kind;
  const bool widens = value.kind == ColumnDefault::Kind::kFunction &&
                      value.function == Function::kSnowflakeId && IsInteger(kind) &&
                      kind != TypeKind::kBigInt;
  if (widens) column->type = DataType::Of(TypeKind::kBigInt);
  return widens;
}

Result<ParsedColumn> ParseColumnDefinition(TokenCursor* cursor, std::string name) {
  ParsedColumn column;
  column.spec.name = std::move(name);
  const uint32_t type_offset = cursor->Peek().offset;
  Result<ParsedType> type = ParseColumnType(cursor).At(type_offset);
  if (!type.ok()) return type.status();
  column.spec.type = type->type;
  column.spec.max_length = type->max_length;
  column.spec.type_name = std::move(type->name);
  column.spec.type_offset = type_offset;
  bool identity = type->serial;
  for (;;) {
    Result<bool> more = ParseConstraint(cursor, &column, &identity);
    if (!more.ok()) return more.status();
    if (!*more) break;
  }
  const Token& next = cursor->Peek();
  if (next.kind != TokenKind::kEnd && next.symbol != ',' && next.symbol != ')') {
    return cursor->Expected("',' or ')' after column definition");
  }
  if (column.spec.primary_key) column.spec.not_null = true;
  if (identity && cursor->dialect() == Dialect::kPostgres) {
    if (column.spec.default_value.kind != ColumnDefault::Kind::kNone) {
      return InvalidSql(
          fmt::format("multiple default values specified for column \"{}\"", column.spec.name));
    }
    if (!column.spec.sequence) column.spec.sequence = SequenceOptions();
    column.spec.not_null = true;
  } else if (identity && column.spec.default_value.kind == ColumnDefault::Kind::kNone) {
    if (!DefaultFunctionFits(Function::kSnowflakeId, column.spec.type.kind)) {
      return InvalidSql(fmt::format("Column '{}' of type {} cannot generate its values",
                                    column.spec.name, SqlTypeName(column.spec.type)));
    }
    column.spec.default_value = FunctionDefault(Function::kSnowflakeId);
  }
  column.widened = WidenForIds(&column.spec);
  return column;
}

}  // namespace kalamdb::sql

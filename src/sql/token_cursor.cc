#include "sql/token_cursor.h"

#include <fmt/format.h>

#include "base/characters.h"
#include "base/take_word.h"
#include "base/whole_number.h"
#include "sql/bare_date.h"
#include "sql/type_name.h"

namespace kalamdb::sql {

namespace {
constexpr Token kEndToken;
// Longest piece of the statement that an error message repeats.
constexpr size_t kMaxQuotedInError = 80;
}  // namespace

const Token& TokenCursor::Peek(size_t ahead) const {
  return at_ + ahead < tokens_.size() ? tokens_[at_ + ahead] : kEndToken;
}

bool TokenCursor::Is(std::string_view upper, size_t ahead) const {
  const Token& token = Peek(ahead);
  return token.kind == TokenKind::kWord && IsWord(Text(token), upper);
}

bool TokenCursor::Accept(std::string_view upper) {
  if (!Is(upper)) return false;
  Skip();
  return true;
}

bool TokenCursor::AcceptSymbol(char symbol) {
  if (!IsSymbol(symbol)) return false;
  Skip();
  return true;
}

bool TokenCursor::AcceptAll(std::initializer_list<std::string_view> uppers) {
  size_t ahead = 0;
  for (std::string_view upper : uppers) {
    if (!Is(upper, ahead++)) return false;
  }
  Skip(uppers.size());
  return true;
}

Result<bool> TokenCursor::AcceptIfExists() {
  if (!Is("IF")) return false;
  if (AcceptAll({"IF", "EXISTS"})) return true;
  Skip();
  return Expected("EXISTS");
}

Result<bool> TokenCursor::AcceptIfNotExists() {
  if (!Is("IF")) return false;
  if (AcceptAll({"IF", "NOT", "EXISTS"})) return true;
  Skip();
  return Expected("NOT EXISTS");
}

Result<std::string> TokenCursor::Name(std::string_view what) {
  const Token& token = Peek();
  if (token.kind != TokenKind::kWord && token.kind != TokenKind::kQuotedName) return Expected(what);
  std::string name = FoldCase(NameValue(Text(token)));
  if (name.size() > kMaxNameBytes) {
    return InvalidSql(
               fmt::format("Name is too long ({} bytes, max {})", name.size(), kMaxNameBytes))
        .At(token.offset);
  }
  Skip();
  return name;
}

Result<TableName> TokenCursor::Table() {
  const size_t start = at_;
  std::vector<std::string> parts;
  do {
    Result<std::string> part = Name("a table name");
    if (!part.ok()) return part.status();
    parts.push_back(std::move(*part));
  } while (AcceptSymbol('.'));
  if (parts.size() > 2) {
    return InvalidSql(
        fmt::format("Invalid table reference '{}'. Expected 'table' or 'namespace.table'",
                    CutAtCharacter(Between(start, at_), kMaxQuotedInError)));
  }
  TableName name;
  name.table = std::move(parts.back());
  if (parts.size() == 2) name.schema = std::move(parts.front());
  return name;
}

Result<TableName> TokenCursor::OnlyTable() {
  // A table may be called "only": then no name follows, but an operation or nothing.
  bool name_follows = Peek(1).kind == TokenKind::kWord || Peek(1).kind == TokenKind::kQuotedName;
  for (std::string_view word : {"ADD", "DROP", "ALTER", "MODIFY", "RENAME", "SET", "CREATE",
                                "USING", "CASCADE", "RESTRICT"}) {
    name_follows = name_follows && !Is(word, 1);
  }
  if (name_follows) Accept("ONLY");
  return Table();
}

Result<std::string> TokenCursor::ColumnOf(TableName* table) {
  if (IsSymbol('.', 1) && IsSymbol('.', 3)) {
    KDB_ASSIGN_OR_RETURN(table->schema, Name("a namespace"));
    Skip();
  }
  KDB_ASSIGN_OR_RETURN(table->table, Name("a table name"));
  KDB_RETURN_IF_ERROR(ExpectSymbol('.'));
  return Name("a column name");
}

bool TokenCursor::AcceptCascade() { return !Accept("RESTRICT") && Accept("CASCADE"); }

bool TokenCursor::AcceptCast() {
  if (Text(Peek()) != "::") return false;
  Skip();
  return true;
}

Result<bool> TokenCursor::RestOfDrop(TableName* name, bool* cascade) {
  KDB_ASSIGN_OR_RETURN(const bool if_exists, AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(*name, Table());
  if (AcceptCascade() && cascade != nullptr) *cascade = true;
  KDB_RETURN_IF_ERROR(ExpectEnd());
  return if_exists;
}

std::optional<std::string> TokenCursor::BareOrQuoted() {
  const Token first = Peek();
  std::string value;
  switch (first.kind) {
    case TokenKind::kString:
      if (!StringValue(Text(first), &value)) return std::nullopt;
      Skip();
      return value;
    case TokenKind::kQuotedName:
      value = NameValue(Text(first));
      Skip();
      return value;
    case TokenKind::kEnd:
      return std::nullopt;
    default:
      break;
  }
  uint32_t end = first.offset;
  while (!AtEnd()) {
    const Token& token = Peek();
    if (token.offset != end || token.kind == TokenKind::kString ||
        token.kind == TokenKind::kQuotedName) {
      break;
    }
    if (token.symbol != 0 && std::string_view("(),;").contains(token.symbol)) {
      break;
    }
    end = token.end();
    Skip();
  }
  if (end == first.offset) return std::nullopt;
  return std::string(text_.substr(first.offset, end - first.offset));
}

Status SeenClauses::Add(std::string_view clause) {
  if (std::ranges::contains(seen_, clause))
    return InvalidSql(fmt::format("{} is given more than once", clause));
  seen_.emplace_back(clause);
  return {};
}

Result<std::string> TokenCursor::VerbatimName() {
  const bool quoted = Peek().kind == TokenKind::kString || Peek().kind == TokenKind::kQuotedName;
  std::string name = BareOrQuoted().value_or("");
  if (quoted || name.empty()) return name;
  constexpr std::string_view kPlaceholderSigns = "$?:%{#<@";
  if (!kPlaceholderSigns.contains(name.front()) && !IsValueKeyword(name)) return name;
  return InvalidSql(fmt::format("{} is not taken for a name unless it is in quotes", name));
}

std::optional<std::string> TokenCursor::String() {
  const Token& token = Peek();
  std::string value;
  if (token.kind != TokenKind::kString || !StringValue(Text(token), &value)) return std::nullopt;
  Skip();
  return value;
}

std::optional<uint64_t> TokenCursor::Unsigned() {
  const Token& token = Peek();
  if (token.kind != TokenKind::kNumber) return std::nullopt;
  const std::optional<uint64_t> value = ParseWhole<uint64_t>(Text(token));
  if (value) Skip();
  return value;
}

bool TokenCursor::SkipParentheses() {
  size_t depth = 0;
  while (!AtEnd()) {
    if (IsSymbol('(')) ++depth;
    if (IsSymbol(')')) --depth;
    Skip();
    if (depth == 0) return true;
  }
  return false;
}

std::string_view TokenCursor::Rest() const { return Between(at_, tokens_.size()); }

Result<std::string> TokenCursor::StoredBetween(size_t from, size_t to,
                                               bool begins_with_type) const {
  if (from < to) KDB_RETURN_IF_ERROR(CheckNoBareDate(text_, tokens_.subspan(from, to - from)));
  if (Between(from, to).empty()) return std::string();
  std::string text;
  size_t copied = tokens_[from].offset;  // `text` stands for what comes before it
  const auto replace = [&](size_t begin, size_t end, std::string_view by) {
    text.append(text_.substr(copied, begin - copied)).append(by);
    copied = end;
  };
  const auto token = [&](size_t i) { return i < to ? tokens_[i] : Token(); };
  std::vector<bool> in_cast = {false};  // for each open parenthesis
  for (size_t i = from; i < to; ++i) {
    const std::string_view before = i > from ? Text(tokens_[i - 1]) : "";
    if (tokens_[i].symbol == '(')
      in_cast.push_back(IsWord(before, "CAST") || IsWord(before, "TRY_CAST"));
    if (tokens_[i].symbol == ')' && in_cast.size() > 1) in_cast.pop_back();
    if (tokens_[i].kind != TokenKind::kWord) continue;
    if (IsWord(Text(tokens_[i]), "USER") && before != "." && !IsWord(before, "AS") &&
        token(i + 1).symbol != '.') {
      if (dialect_ == Dialect::kPostgres) {
        return InvalidSql(R"(USER has two meanings here: write CURRENT_USER, or "user" for a name)")
            .At(static_cast<int>(tokens_[i].offset));
      }
      // The blank keeps u&user from becoming u&"user", which is one name.
      replace(tokens_[i].offset, tokens_[i].end(), before == "&" ? R"( "user")" : R"("user")");
    }
    if (dialect_ != Dialect::kPostgres || !IsWord(Text(tokens_[i]), "FLOAT")) continue;
    const bool has_bits = token(i + 1).symbol == '(' && token(i + 3).symbol == ')';
    const size_t last = has_bits ? i + 3 : i;
    const bool is_type = (begins_with_type && i == from) || before == "::" ||
                         (in_cast.back() && IsWord(before, "AS")) ||
                         token(last + 1).kind == TokenKind::kString;
    if (!is_type || (has_bits && IsSinglePrecision(Text(tokens_[i + 2])))) continue;
    // Blanks take the place of the bits, so that errors point to the right token.
    std::string eight = "8";
    if (has_bits) eight.resize(tokens_[last].end() - tokens_[i].end(), ' ');
    replace(tokens_[i].end(), tokens_[last].end(), eight);
    i = last;
  }
  text.append(text_.substr(copied, tokens_[to - 1].end() - copied));
  return text;
}

std::string_view TokenCursor::Between(size_t from, size_t to) const {
  if (from >= to || from >= tokens_.size()) return {};
  const uint32_t begin = tokens_[from].offset;
  return text_.substr(begin, tokens_[to - 1].end() - begin);
}

Status TokenCursor::Expected(std::string_view what) const {
  const Token& token = Peek();
  if (AtEnd()) {
    return InvalidSql(fmt::format("sql parser error: Expected: {}, found: EOF", what))
        .At(tokens_.empty() ? -1 : static_cast<int64_t>(tokens_.back().end()));
  }
  const TextPosition at = PositionOf(text_, token.offset);
  std::string_view found = CutAtCharacter(Text(token), kMaxQuotedInError);
  while (!found.empty() && found.size() < Text(token).size() && (found.back() & 0x80) != 0) {
    found.remove_suffix(1);
  }
  return InvalidSql(fmt::format("sql parser error: Expected: {}, found: {} at Line: {}, Column: {}",
                                what, found, at.line, at.column))
      .At(token.offset);
}

Status TokenCursor::ListTooLong() const {
  return InvalidSql(fmt::format("A list may have {} items", kMaxListItems)).At(Peek().offset);
}

Status TokenCursor::ExpectEnd() const {
  if (AtEnd()) return {};
  // PostgreSQL allows these at the end of DDL. A syntax error would look like a typing mistake.
  for (const std::string_view clause :
       {"NOT VALID", "NULLS NOT DISTINCT", "PARTITION BY", "INCLUDE", "INHERITS", "TABLESPACE"}) {
    std::string_view rest = clause;
    bool matches = true;
    for (size_t i = 0; matches && !rest.empty(); ++i) matches = Is(TakeWord(&rest), i);
    if (matches)
      return NotImplemented(fmt::format("{} is not supported", clause)).At(Peek().offset);
  }
  return Expected("end of statement");
}

Status TokenCursor::ExpectSymbol(char symbol) {
  if (AcceptSymbol(symbol)) return Status::Ok();
  return Expected(std::string_view(&symbol, 1));
}

Status TokenCursor::Expect(std::string_view upper) {
  if (Accept(upper)) return Status::Ok();
  return Expected(upper);
}

}  // namespace kalamdb::sql

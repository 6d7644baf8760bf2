#include "sql/plain_insert.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "sql/pg_parse.h"
#include "sql/rewrite.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {

namespace {

// With more columns the grammar parses the statement: this parser finds duplicates by comparing
// each column with all before it.
constexpr size_t kMostColumns = 64;

class PlainInsert {
 public:
  PlainInsert(std::string_view text, Tokens tokens) : cursor_(text, tokens) {}

  std::optional<Insert> Read() {
    if (!cursor_.AcceptAll({"INSERT", "INTO"}) || !Table() || !Columns()) return std::nullopt;
    insert_.overriding = cursor_.AcceptAll({"OVERRIDING", "SYSTEM", "VALUE"});
    if (!cursor_.Accept("VALUES")) return std::nullopt;
    insert_.source = std::make_unique<Select>();
    do {
      if (!Row()) return std::nullopt;
    } while (cursor_.AcceptSymbol(','));
    if (!cursor_.AtEnd()) return std::nullopt;
    return std::move(insert_);
  }

 private:
  [[nodiscard]] int Here() const { return static_cast<int>(cursor_.Peek().offset); }

  bool Name(std::string* name) {
    const Token& token = cursor_.Peek();
    const bool quoted = token.kind == TokenKind::kQuotedName;
    if (!quoted && token.kind != TokenKind::kWord) return false;
    if (quoted && (cursor_.Text(token)[0] | 0x20) == 'u') return false;  // escapes stand in U&"..."
    *name = FoldCase(NameValue(cursor_.Text(token)));
    cursor_.Skip();
    return quoted ? !name->empty() && !name->contains(kStandIn) : IsPlainName(*name);
  }

  bool Table() {
    insert_.location = Here();
    if (!Name(&insert_.table)) return false;
    if (!cursor_.AcceptSymbol('.')) return true;
    insert_.schema = std::move(insert_.table);
    return Name(&insert_.table);
  }

  bool Columns() {
    if (!cursor_.AcceptSymbol('(')) return true;
    do {
      insert_.column_locations.push_back(Here());
      std::string name;
      if (!Name(&name)) return false;
      std::vector<std::string>& named = insert_.columns;
      if (std::ranges::contains(named, name)) return false;
      named.push_back(std::move(name));
      if (named.size() > kMostColumns) return false;
    } while (cursor_.AcceptSymbol(','));
    return cursor_.AcceptSymbol(')');
  }

  bool Row() {
    if (!cursor_.AcceptSymbol('(')) return false;
    std::vector<ExprPtr> row;
    row.reserve(insert_.columns.size());
    do {
      ExprPtr value;
      if (!cursor_.Accept("DEFAULT") && !Constant(&value)) return false;
      row.push_back(std::move(value));
    } while (cursor_.AcceptSymbol(','));
    if (!cursor_.AcceptSymbol(')') || row.size() > kMostColumns) return false;
    insert_.source->values.push_back(std::move(row));
    return true;
  }

  bool Constant(ExprPtr* out) {
    ExprPtr e = std::make_unique<Expr>();
    e->location = Here();
    const bool negative = cursor_.AcceptSymbol('-');
    const Token& token = cursor_.Peek();
    const std::string_view spelled = cursor_.Text(token);
    bool known = false;
    if (token.kind == TokenKind::kNumber) {
      known = Number(negative, spelled, e.get());
    } else if (!negative && token.kind == TokenKind::kString && spelled.front() == '\'') {
      std::string value;
      known = StringValue(spelled, &value);
      e->value = Value(Datum::Text(value));
    } else if (!negative && cursor_.Is("NULL")) {
      known = true;
    } else if (!negative && (cursor_.Is("TRUE") || cursor_.Is("FALSE"))) {
      known = true;
      e->value = Value(Datum::Bool(cursor_.Is("TRUE")));
    }
    cursor_.Skip();
    *out = std::move(e);
    return known;
  }

  // Digits, with or without a point among them.
  static bool Number(bool negative, std::string_view digits, Expr* e) {
    const auto points = std::count(digits.begin(), digits.end(), '.');
    const auto others = std::count_if(digits.begin(), digits.end(), IsDigit);
    if (points > 1 || points + others != static_cast<ptrdiff_t>(digits.size())) return false;
    std::string spelled(negative ? "-" : "");
    spelled += digits;
    std::optional<Datum> number = NumberValue(spelled);
    if (!number) return false;
    if (number->kind == TypeKind::kDouble) {
      e->text = std::move(spelled);
    } else if (constexpr int64_t kMost = std::numeric_limits<int32_t>::max();
               number->i >= -kMost && number->i <= kMost) {
      number = Datum::Int(TypeKind::kInt, number->i);
    }
    e->value = Value(*number);
    return true;
  }

  TokenCursor cursor_;
  Insert insert_;
};

}  // namespace

std::optional<Insert> ParsePlainInsert(std::string_view text, Tokens tokens) {
  return PlainInsert(text, tokens).Read();
}

}  // namespace kalamdb::sql

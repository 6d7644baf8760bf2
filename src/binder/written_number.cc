#include "binder/written_number.h"

#include <algorithm>

#include "base/ascii.h"
#include "types/convert.h"

namespace kalamdb::query {
namespace {

// The operand behind all signs.
const sql::Expr& WithoutSigns(const sql::Expr& ast, bool* negative) {
  const sql::Expr* e = &ast;
  while (e->kind == sql::ExprKind::kOperator && (e->name == "-" || e->name == "+") &&
         e->args.size() == 1 && e->args[0] != nullptr) {
    *negative ^= e->name == "-";
    e = e->args[0].get();
  }
  return *e;
}

}  // namespace

std::string NumberSpelling(const sql::Expr& ast) {
  bool negative = false;
  const sql::Expr& number = WithoutSigns(ast, &negative);
  if (number.kind != sql::ExprKind::kLiteral || number.value.null()) return {};
  const Datum& value = number.value.datum();
  std::string spelling;
  if (value.kind == TypeKind::kDouble) spelling = number.text;
  if (IsInteger(value.kind)) AppendText(&spelling, value);
  if (spelling.empty() || !negative) return spelling;
  return spelling[0] == '-' ? spelling.substr(1) : "-" + spelling;
}

std::string FractionSpelling(const sql::Expr& ast) {
  bool negative = false;
  const sql::Expr& number = WithoutSigns(ast, &negative);
  const bool plain = number.value.datum().kind == TypeKind::kDouble &&
                     number.text.find_first_not_of("+-.0123456789") == std::string::npos;
  return plain ? NumberSpelling(ast) : std::string();
}

std::string RoundedSpelling(const sql::Expr& ast) {
  return ast.name == "round" && !ast.args.empty() && ast.args[0] != nullptr
             ? FractionSpelling(*ast.args[0])
             : std::string();
}

DataType SpelledDecimal(std::string_view spelling) {
  const size_t point = spelling.find('.');
  const size_t fraction = point == std::string_view::npos ? 0 : spelling.size() - point - 1;
  const auto digits = static_cast<size_t>(std::ranges::count_if(spelling, IsDigit));
  const auto precision = std::clamp<size_t>(digits, 1, kMaxDecimalPrecision);
  return DataType::Decimal(static_cast<uint8_t>(precision),
                           static_cast<uint8_t>(std::min(fraction, precision)));
}

bool FitsDecimal(std::string_view spelling) {
  return std::ranges::count_if(spelling, IsDigit) <= kMaxDecimalPrecision;
}

DataType DecimalOfParameter(uint8_t scale) {
  constexpr uint8_t kLeastPlaces = 10;
  return DataType::Decimal(kMaxDecimalPrecision, std::max(scale, kLeastPlaces));
}

}  // namespace kalamdb::query

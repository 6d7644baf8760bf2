// A literal with a fraction is a DOUBLE, but in some places it means exactly its digits (decision
// 006). Both engines read those digits here.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sql/ast.h"

namespace kalamdb::query {

// The text of a literal number with its sign: "7", "-1.50", "1e-05". Empty for anything else.
std::string NumberSpelling(const sql::Expr& ast);
// The same, but only of a DOUBLE without an exponent.
std::string FractionSpelling(const sql::Expr& ast);
// That of the number which a call of ROUND is given, and which is then a DECIMAL.
std::string RoundedSpelling(const sql::Expr& ast);
// The DECIMAL with just the digits of a FractionSpelling, but at most kMaxDecimalPrecision.
DataType SpelledDecimal(std::string_view spelling);
// Whether that DECIMAL has all of the digits.
bool FitsDecimal(std::string_view spelling);
// The type that a DOUBLE parameter gets beside DECIMALs, of which the longest has `scale` places.
DataType DecimalOfParameter(uint8_t scale);

}  // namespace kalamdb::query

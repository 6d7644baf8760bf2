// Shortest decimal text of floating numbers, in the two styles that the server writes.
#pragma once

#include <string>

namespace kalamdb {

// Both append the fewest digits that read back as the same number. Finite numbers only.
enum class FloatStyle : unsigned char {
  kJson,      // 5.0, 0.00001, 1e-6, 1e16: always recognisable as a float
  kPostgres,  // 5, 1e-05, 1e+15, as float8out and float4out print
};
void AppendFloat(std::string* out, double v, FloatStyle style);
void AppendFloat(std::string* out, float v, FloatStyle style);
// Rounds to the significant digits that the type always preserves: 15 for double, 6 for float. This
// is the value of the number as a DECIMAL.
std::string DecimalDigits(double v);
std::string DecimalDigits(float v);
// The double that reads like the float: 0.1 for 0.1f, which widens to 0.10000000149011612.
double DoubleAsWritten(float v);

}  // namespace kalamdb

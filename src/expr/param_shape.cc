#include "expr/param_shape.h"

#include "base/ascii.h"
#include "expr/expr.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

// A statement may name one long parameter thousands of times, so only its beginning is read.
bool MayBeNumber(std::string_view text) {
  constexpr size_t kMostRead = 400;
  double number = 0;
  if (text.size() <= kMostRead) return ParseDouble(text, &number);
  return Trim(text.substr(0, kMostRead)).find_first_not_of("+-.0123456789eE") == text.npos;
}

}  // namespace

ParamShape ShapeOf(const Datum& value) {
  const uint8_t places = PlacesOfValue(value);
  return {value.kind, places, places > 0 && MayBeNumber(value.text())};
}

}  // namespace kalamdb::expr

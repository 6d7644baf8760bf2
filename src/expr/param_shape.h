// What a plan may know of a parameter. The accounts of a role share cached plans, and the key of a
// plan has only these shapes. So planners get no values.
#pragma once

#include <cstdint>
#include <span>

#include "types/datum.h"

namespace kalamdb::expr {

struct ParamShape {
  TypeKind kind;             // a NULL may have the kind of its declared type
  uint8_t places = 0;        // PlacesOfValue
  bool is_fraction = false;  // a text that spells a number with decimal places
};
ParamShape ShapeOf(const Datum& value);

// A view of values, which must outlive it.
class ParamShapes {
 public:
  ParamShapes() = default;
  explicit ParamShapes(std::span<const Value> values) : values_(values) {}
  [[nodiscard]] size_t size() const { return values_.size(); }
  ParamShape operator[](size_t index) const { return ShapeOf(values_[index].datum()); }

 private:
  std::span<const Value> values_;
};

}  // namespace kalamdb::expr

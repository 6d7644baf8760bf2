// The kinds of indexes.
#pragma once

#include <cstdint>

namespace kalamdb {

// The numbers are stored.
enum class IndexMethod : uint8_t {
  kOrdered = 0,  // finds rows by values and ranges of values
  kVector = 1,   // finds those whose EMBEDDING is nearest to a vector
  kText = 2      // finds those whose document matches a query; it has one expression, a TSVECTOR
};

}  // namespace kalamdb

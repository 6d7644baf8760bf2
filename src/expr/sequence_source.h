// The interface through which NEXTVAL and related functions reach the room that owns sequences.
#pragma once

#include <string>
#include <string_view>

#include "expr/expr.h"

namespace kalamdb::expr {

// Names are as SQL writes them: with or without namespace and quotes. The frame tells who asks.
class SequenceSource {
 public:
  virtual ~SequenceSource() = default;
  virtual Result<int64_t> Next(const EvalFrame& frame, std::string_view name) const = 0;
  virtual Status Set(const EvalFrame& frame, std::string_view name, int64_t value,
                     bool given) const = 0;
  // The name of the sequence that the column owns; empty: it owns none.
  virtual Result<std::string> OwnedBy(const EvalFrame& frame, std::string_view table,
                                      std::string_view column) const = 0;
};

}  // namespace kalamdb::expr

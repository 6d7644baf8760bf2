// A wire may have SQL that the engine does not know. Its translator rewrites each parsed statement.
#pragma once

#include <span>

#include "base/status.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Immutable; called on any thread.
class Translator {
 public:
  struct Input {
    std::span<const Value> params;       // empty while the types of parameters are inferred
    std::span<const DataType> declared;  // see SqlRequest
    bool must_be_short = false;          // others wait for this thread: long work is kNeedsWorker
  };
  // kOnce: the statement now holds values of this run, so its plan must not be cached.
  enum class Use : uint8_t { kAgain, kOnce };

  virtual ~Translator() = default;
  virtual Result<Use> Translate(const Input& input, sql::Statement* statement) const = 0;
};

}  // namespace kalamdb::engine

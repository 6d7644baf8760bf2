// A wire may have SQL that the engine does not know. Its translator rewrites each parsed statement.
#pragma once

#include <span>
#include <string_view>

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
    std::string_view ns = {};            // the request's; ParseAndTranslate sets it
  };
  // Accounts share cached plans. So a translation is kOnce if it has read anything that is not
  // in their key (Call::FindPlan), such as the value of a parameter or a setting of the session.
  enum class Use : uint8_t { kAgain, kOnce };

  virtual ~Translator() = default;
  virtual Result<Use> Translate(const Input& input, sql::Statement* statement) const = 0;
};

}  // namespace kalamdb::engine

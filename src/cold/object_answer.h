// What object stores answer in XML: lists of objects, and errors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace kalamdb::cold {

struct ObjectAnswer {
  bool is_list = false;
  bool truncated = false;  // the list has more parts
  std::vector<std::string> keys;
  std::string next;        // the token of the rest of the list; empty: this was all
  std::string code, text;  // of an error: "NoSuchKey", "The specified key does not exist."
};

// kCorruption when the text is not XML, or exceeds the limits of such an answer.
Result<ObjectAnswer> ParseObjectAnswer(std::string_view xml);

}  // namespace kalamdb::cold

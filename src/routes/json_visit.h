// Request bodies that are a JSON object or array, visited without building a tree.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/status.h"

namespace kalamdb::server {

struct JsonItem {
  enum class Kind : uint8_t { kNull, kBool, kInt, kDouble, kString, kArray, kObject };
  Kind kind = Kind::kNull;
  bool boolean = false;
  int64_t integer = 0;    // exact; integers beyond 64 bits come as kDouble
  double real = 0;        // correctly rounded
  std::string_view text;  // of a kString, or the spelling of a kDouble; ends with the call
};

class JsonVisitor {
 public:
  // A member of the object. For an array or object its contents follow, or are skipped.
  virtual Status Field(std::string_view key, const JsonItem& item) = 0;
  // An element of the array that is the member `key` (empty: of the array that is the document). Of
  // nested arrays and objects only the fact is shown.
  virtual Status Element(std::string_view key, const JsonItem& item) = 0;

 protected:
  ~JsonVisitor() = default;
};

// kInvalidInput for a malformed document: wrong syntax or root, invalid UTF-8, nesting beyond 32,
// trailing text. Otherwise returns the visitor's first error. The visitor must handle repeated
// keys.
Status VisitJsonObject(std::string_view document, JsonVisitor* visitor);
Status VisitJsonArray(std::string_view document, JsonVisitor* visitor);

}  // namespace kalamdb::server

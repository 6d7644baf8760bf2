// Validates JSON and scans its tokens in place, without building a tree.
#pragma once

#include <string_view>

#include "base/ascii.h"

namespace kalamdb {

inline constexpr int kMaxJsonDepth = 512;

// Consumes tokens from the front of the text. Each step returns whether it found its token.
class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : p_(text.data()), end_(text.data() + text.size()) {}

  static bool IsBlank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }
  void Blanks() {
    while (p_ != end_ && IsBlank(*p_)) ++p_;
  }
  [[nodiscard]] bool AtEnd() const { return p_ == end_; }
  [[nodiscard]] char Peek() const { return p_ == end_ ? '\0' : *p_; }
  bool Take(char c) {
    if (Peek() != c || p_ == end_) return false;
    ++p_;
    return true;
  }
  [[nodiscard]] const char* at() const { return p_; }

  // `depth` is the number of containers around the value.
  bool Value(int depth);
  bool String();

 private:
  bool Container(char close, bool object, int depth);
  bool Word(std::string_view word);
  bool Digits();
  bool Number();

  const char* p_;
  const char* end_;
};

// Whether `text` is one JSON value (RFC 8259) nested at most kMaxJsonDepth deep. `value` gets it
// without the blanks around it.
bool ParseJson(std::string_view text, std::string_view* value);

}  // namespace kalamdb

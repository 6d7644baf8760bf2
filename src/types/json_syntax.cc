// See json_syntax.h.
#include "types/json_syntax.h"

namespace kalamdb {

bool JsonScanner::Value(int depth) {
  switch (Peek()) {
    case '{':
      return Container('}', true, depth);
    case '[':
      return Container(']', false, depth);
    case '"':
      return String();
    case 't':
      return Word("true");
    case 'f':
      return Word("false");
    case 'n':
      return Word("null");
    default:
      return Number();
  }
}

bool JsonScanner::String() {
  if (!Take('"')) return false;
  while (p_ != end_) {
    const char c = *p_++;
    if (c == '"') return true;
    if (static_cast<unsigned char>(c) < 0x20) return false;
    if (c != '\\') continue;
    if (p_ == end_) return false;
    const char e = *p_++;
    if (e == 'u') {
      for (int i = 0; i < 4; ++i) {
        if (p_ == end_ || HexDigit(*p_++) < 0) return false;
      }
    } else if (!std::string_view("\"\\/bfnrt").contains(e)) {
      return false;
    }
  }
  return false;
}

bool JsonScanner::Container(char close, bool object, int depth) {
  if (depth >= kMaxJsonDepth) return false;
  ++p_;
  Blanks();
  if (Take(close)) return true;
  for (;;) {
    Blanks();
    if (object) {
      if (!String()) return false;
      Blanks();
      if (!Take(':')) return false;
      Blanks();
    }
    if (!Value(depth + 1)) return false;
    Blanks();
    if (Take(close)) return true;
    if (!Take(',')) return false;
  }
}

bool JsonScanner::Word(std::string_view word) {
  if (static_cast<size_t>(end_ - p_) < word.size() || std::string_view(p_, word.size()) != word) {
    return false;
  }
  p_ += word.size();
  return true;
}

bool JsonScanner::Digits() {
  if (p_ == end_ || !IsDigit(*p_)) return false;
  while (p_ != end_ && IsDigit(*p_)) ++p_;
  return true;
}

bool JsonScanner::Number() {
  (void)Take('-');
  if (!Take('0') && !Digits()) return false;
  if (Take('.') && !Digits()) return false;
  if (Peek() == 'e' || Peek() == 'E') {
    ++p_;
    if (!Take('+')) (void)Take('-');
    return Digits();
  }
  return true;
}

bool ParseJson(std::string_view text, std::string_view* value) {
  JsonScanner scan(text);
  scan.Blanks();
  const char* start = scan.at();
  if (!scan.Value(0)) return false;
  *value = {start, static_cast<size_t>(scan.at() - start)};
  scan.Blanks();
  return scan.AtEnd();
}

}  // namespace kalamdb

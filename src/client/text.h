// SQL text: helpers that several files of the client need.
#pragma once

#include <string>
#include <string_view>

#include "base/ascii.h"

namespace kalamdb::client {

// Some editors begin a UTF-8 file with it.
inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
inline void DropByteOrderMark(std::string* text) {
  if (text->starts_with(kByteOrderMark)) text->erase(0, kByteOrderMark.size());
}

// Trimmed, and without the semicolons at its end.
inline std::string_view WithoutSemicolon(std::string_view text) {
  text = Trim(text);
  while (!text.empty() && text.back() == ';') text = Trim(text.substr(0, text.size() - 1));
  return text;
}

// A SQL string literal.
inline std::string QuoteLiteral(std::string_view text) { return Quoted(text, '\''); }

}  // namespace kalamdb::client

#include "types/array_text.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "types/convert.h"

namespace kalamdb {

bool ParseArrayText(std::string_view text, ArrayElements* elements) {
  text = Trim(text);
  if (!text.starts_with('{') || !text.ends_with('}')) return false;
  for (text = Trim(text.substr(1, text.size() - 2)); !text.empty();) {
    if (elements->size() == kMaxArrayElements) return false;
    std::string element;
    const bool quoted = text.front() == '"';
    size_t i = quoted ? 1 : 0;
    size_t escaped_until = 0;  // of `element`: no blank before it is trimmed
    for (; i < text.size() && text[i] != (quoted ? '"' : ','); ++i) {
      if (!quoted && (text[i] == '{' || text[i] == '}')) return false;
      if (text[i] == '\\') {
        if (++i == text.size()) return false;
        escaped_until = element.size() + 1;
      }
      element += text[i];
    }
    if (quoted ? i++ == text.size() : i == 0) return false;
    while (!quoted && element.size() > escaped_until && IsBlank({&element.back(), 1}))
      element.pop_back();
    elements->emplace_back();
    if (quoted || escaped_until != 0 || !EqualsIgnoreCase(element, "null"))
      elements->back() = std::move(element);
    text = Trim(text.substr(i));
    if (text.empty()) break;
    if (text[0] != ',' || text.size() == 1) return false;
    text = Trim(text.substr(1));
  }
  return true;
}

void AppendArrayElement(std::string* out, std::string_view text) {
  const bool is_null = text.size() == 4 && AsciiLower(text) == "null";
  if (!text.empty() && !is_null && text.find_first_of("{},\"\\ \t\n\r\v\f") == text.npos) {
    out->append(text);
    return;
  }
  out->push_back('"');
  for (const char c : text) {
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

Status MalformedArray(std::string_view text) {
  constexpr size_t kLongestShown = 200;
  return ExecutionError(text.size() > kLongestShown
                            ? std::string("malformed array literal")
                            : fmt::format("malformed array literal: \"{}\"", text),
                        Reason::kMalformedArray);
}

}  // namespace kalamdb

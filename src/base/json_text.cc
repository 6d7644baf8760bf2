#include "base/json_text.h"

#include <charconv>
#include <cstdint>

#include "base/ascii_runs.h"
#include "base/characters.h"

namespace kalamdb {

void AppendInteger(std::string* out, int64_t value) {
  if (value >= 0 && value <= 9) return out->push_back(static_cast<char>('0' + value));
  char digits[20];
  const auto end = std::to_chars(digits, digits + sizeof digits, value).ptr;
  out->append(digits, static_cast<size_t>(end - digits));
}

void AppendJsonString(std::string* out, std::string_view text) {
  static constexpr char kHex[] = "0123456789abcdef";
  out->push_back('"');
  const auto* p = reinterpret_cast<const unsigned char*>(text.data());
  const auto* const end = p + text.size();
  const auto* run = p;  // start of the bytes that go out as they are
  const auto flush = [&] {
    out->append(reinterpret_cast<const char*>(run), static_cast<size_t>(p - run));
  };
  while (p < end) {
    const unsigned char c = *p;
    if (c >= 0x20 && c != '"' && c != '\\' && c < 0x80) {
      p += AsciiRunLength<'"', '\\'>(
          {reinterpret_cast<const char*>(p), static_cast<size_t>(end - p)});
      continue;
    }
    if (c >= 0x80) {
      if (const size_t n = WellFormedBytes(text.substr(text.size() - (end - p))); n > 0) {
        p += n;
        continue;
      }
    }
    flush();
    switch (c) {
      case '"':
        out->append("\\\"");
        break;
      case '\\':
        out->append("\\\\");
        break;
      case '\n':
        out->append("\\n");
        break;
      case '\r':
        out->append("\\r");
        break;
      case '\t':
        out->append("\\t");
        break;
      case '\b':
        out->append("\\b");
        break;
      case '\f':
        out->append("\\f");
        break;
      default:
        if (c < 0x20) {
          out->append("\\u00");
          out->push_back(kHex[c >> 4]);
          out->push_back(kHex[c & 15]);
        } else {
          out->append("\xef\xbf\xbd");
        }
    }
    run = ++p;
  }
  flush();
  out->push_back('"');
}

bool IsValidUtf8(std::string_view text) {
  while (!text.empty()) {
    const size_t n = WellFormedBytes(text);
    if (n == 0) return false;
    text.remove_prefix(n);
  }
  return true;
}

std::string ToValidUtf8(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t n = WellFormedBytes(text);
    out.append(n == 0 ? "\xef\xbf\xbd" : text.substr(0, n));
    text.remove_prefix(n == 0 ? 1 : n);
  }
  return out;
}

}  // namespace kalamdb

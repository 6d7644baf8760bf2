// JSON text in place.
#include "expr/json_scan.h"

#include "base/ascii.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

// Four digits of \u at the front of `s`, which were checked.
uint32_t Hex4(std::string_view s) {
  uint32_t v = 0;
  for (size_t i = 0; i < 4; ++i) v = v << 4 | static_cast<uint32_t>(HexDigit(s[i]));
  return v;
}

}  // namespace

void JsonForEach(std::string_view container,
                 const std::function<bool(std::string_view, std::string_view)>& visit) {
  if (container.empty() || (container[0] != '{' && container[0] != '[')) return;
  const bool object = container[0] == '{';
  JsonScanner scan(container);
  (void)scan.Take(container[0]);
  scan.Blanks();
  if (scan.Take(object ? '}' : ']')) return;
  for (;;) {
    scan.Blanks();
    std::string_view key;
    if (object) {
      const char* start = scan.at();
      if (!scan.String()) return;
      key = {start + 1, static_cast<size_t>(scan.at() - start) - 2};
      scan.Blanks();
      (void)scan.Take(':');
      scan.Blanks();
    }
    const char* start = scan.at();
    if (!scan.Value(0)) return;
    if (!visit(key, {start, static_cast<size_t>(scan.at() - start)})) return;
    scan.Blanks();
    if (!scan.Take(',')) return;
  }
}

bool JsonMember(std::string_view object, std::string_view key, std::string_view* value) {
  if (object.empty() || object[0] != '{') return false;
  bool found = false;
  JsonForEach(object, [&](std::string_view raw, std::string_view member) {
    if (JsonStringEquals(raw, key)) {
      *value = member;
      found = true;
    }
    return true;
  });
  return found;
}

bool JsonElement(std::string_view array, int64_t index, std::string_view* value) {
  if (array.empty() || array[0] != '[') return false;
  if (index < 0) index += JsonCount(array);
  if (index < 0) return false;
  bool found = false;
  JsonForEach(array, [&](std::string_view, std::string_view element) {
    if (index-- > 0) return true;
    *value = element;
    found = true;
    return false;
  });
  return found;
}

int64_t JsonCount(std::string_view container) {
  int64_t n = 0;
  JsonForEach(container, [&](std::string_view, std::string_view) {
    ++n;
    return true;
  });
  return n;
}

void AppendJsonUnescaped(std::string* out, std::string_view s) {
  if (s.size() >= 2 && s.front() == '"' && s.back() == '"') s = s.substr(1, s.size() - 2);
  while (!s.empty()) {
    const size_t plain = s.find('\\');
    out->append(s, 0, plain);
    if (plain == std::string_view::npos) return;
    const char e = s[plain + 1];
    s.remove_prefix(plain + 2);
    switch (e) {
      case 'b':
        out->push_back('\b');
        break;
      case 'f':
        out->push_back('\f');
        break;
      case 'n':
        out->push_back('\n');
        break;
      case 'r':
        out->push_back('\r');
        break;
      case 't':
        out->push_back('\t');
        break;
      case 'u': {
        uint32_t c = Hex4(s);
        s.remove_prefix(4);
        if (c >= 0xD800 && c < 0xDC00 && s.starts_with("\\u")) {
          const uint32_t low = Hex4(s.substr(2));
          if (low >= 0xDC00 && low < 0xE000) {
            c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
            s.remove_prefix(6);
          }
        }
        // Half a surrogate pair is no character.
        AppendUtf8(out, c >= 0xD800 && c < 0xE000 ? 0xFFFD : c);
        break;
      }
      default:
        out->push_back(e);
        break;
    }
  }
}

bool JsonStringEquals(std::string_view raw, std::string_view text) {
  if (!raw.contains('\\')) return raw == text;
  std::string plain;
  // The quotes that raw text may begin and end with are its own.
  AppendJsonUnescaped(&plain, "\"" + std::string(raw) + "\"");
  return plain == text;
}

void AppendJsonCompact(std::string* out, std::string_view value) {
  bool inside = false;
  for (size_t i = 0; i < value.size(); ++i) {
    const char c = value[i];
    if (inside) {
      out->push_back(c);
      if (c == '\\' && i + 1 < value.size()) {
        out->push_back(value[++i]);
      } else if (c == '"') {
        inside = false;
      }
    } else if (!JsonScanner::IsBlank(c)) {
      out->push_back(c);
      inside = c == '"';
    }
  }
}

bool ParseArrayOfEitherForm(std::string_view text, ArrayElements* elements) {
  std::string_view array;
  if (!ParseJson(text, &array) || array[0] != '[') return ParseArrayText(text, elements);
  bool good = true;
  JsonForEach(array, [&](std::string_view, std::string_view element) {
    good = element[0] != '[' && elements->size() < kMaxArrayElements;
    if (!good) return false;
    std::optional<std::string>& added = elements->emplace_back();
    if (element[0] == '"') {
      AppendJsonUnescaped(&added.emplace(), element);
    } else if (element != "null") {
      added = element;
    }
    return true;
  });
  return good;
}

}  // namespace kalamdb::expr

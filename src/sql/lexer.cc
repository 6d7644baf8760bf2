#include "sql/lexer.h"

#include <fmt/format.h>
#include <charconv>

#include <cmath>
#include <cstdlib>
#include <cstring>

#include "base/ascii.h"
#include "base/characters.h"
#include "base/json_text.h"
#include "base/whole_number.h"
#include "sql/parser.h"

namespace kalamdb::sql {

namespace {

// The body of E'...'. False when an escape names no character or the result is no text.
bool UnescapeBackslashes(std::string_view body, std::string* out) {
  for (size_t i = 0; i < body.size(); ++i) {
    if (body[i] == '\'') ++i;  // doubled
    if (body[i] != '\\') {
      out->push_back(body[i]);
      continue;
    }
    if (++i >= body.size()) return false;
    const char c = body[i];
    const auto digits = [&](size_t max, int base) {
      uint32_t v = 0;
      size_t n = 0;
      while (n < max && i + 1 < body.size()) {
        const int d = HexDigit(body[i + 1]);
        if (d < 0 || d >= base) break;
        v = v * static_cast<uint32_t>(base) + static_cast<uint32_t>(d);
        ++n;
        ++i;
      }
      return std::pair(v, n);
    };
    switch (c) {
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
      case 'x': {
        const auto [v, n] = digits(2, 16);
        if (n == 0) {
          out->push_back('x');
        } else {
          out->push_back(static_cast<char>(v));
        }
        break;
      }
      case 'u':
      case 'U': {
        const size_t want = c == 'u' ? 4 : 8;
        const auto [v, n] = digits(want, 16);
        if (n != want || v == 0 || v > 0x10ffff || (v >= 0xd800 && v < 0xe000)) return false;
        AppendUtf8(out, v);
        break;
      }
      default:
        if (c >= '0' && c <= '7') {
          --i;
          out->push_back(static_cast<char>(digits(3, 8).first));
        } else {
          out->push_back(c);
        }
    }
  }
  return IsValidText(*out);
}

void AppendUndoubled(std::string* out, std::string_view body, char quote) {
  out->reserve(out->size() + body.size());
  for (size_t i = 0; i < body.size(); ++i) {
    out->push_back(body[i]);
    if (body[i] == quote) ++i;
  }
}

}  // namespace

Status Lex(std::string_view text, std::vector<Token>* out) {
  // Typical statements have a token for every four or five bytes; dense ones grow once or twice.
  out->reserve(out->size() + text.size() / 4 + 8);
  SqlScanner scanner(text);
  scanner.AppendRest(out);
  if (!scanner.open()) return Status::Ok();
  const Token open = out->back();
  out->pop_back();
  return Status(ErrorCode::kBatchParse,
                fmt::format("Failed to parse SQL batch: Unterminated {} in SQL batch",
                            open.kind == TokenKind::kComment ? "block comment" : "quoted string"))
      .At(open.offset);
}

Status CheckSqlLength(std::string_view text) {
  if (text.size() <= kMaxSqlBytes) return {};
  return InvalidSql(
      fmt::format("SQL query too long: {} bytes (maximum {} bytes)", text.size(), kMaxSqlBytes));
}

uint16_t ParameterNumber(std::string_view token) {
  uint16_t number = 0;
  const char* const end = token.data() + token.size();
  return std::from_chars(token.data() + 1, end, number).ptr == end ? number : uint16_t{0};
}

Status CheckSqlText(std::string_view text) {
  KDB_RETURN_IF_ERROR(CheckSqlLength(text));
  if (std::memchr(text.data(), '\0', text.size()) != nullptr) {
    return InvalidSql("SQL text contains a NUL byte");
  }
  if (!IsValidUtf8(text)) return InvalidSql("SQL text is not valid UTF-8");
  return Status::Ok();
}

bool StringValue(std::string_view token, std::string* out) {
  out->clear();
  if (token.size() < 2) return false;
  switch (token[0]) {
    case '\'':
      AppendUndoubled(out, token.substr(1, token.size() - 2), '\'');
      return true;
    case 'n':
    case 'N':
      AppendUndoubled(out, token.substr(2, token.size() - 3), '\'');
      return true;
    case 'e':
    case 'E':
      return UnescapeBackslashes(token.substr(2, token.size() - 3), out);
    case '$': {
      const size_t tag = token.find('$', 1) + 1;
      *out = token.substr(tag, token.size() - 2 * tag);
      return true;
    }
    default:
      return false;
  }
}

bool HexValue(std::string_view token, std::string* out) {
  out->clear();
  if (token.size() < 3 || (token[0] | 0x20) != 'x') return false;
  const std::string_view digits = token.substr(2, token.size() - 3);
  if (digits.size() % 2 != 0) return false;
  for (size_t i = 0; i < digits.size(); i += 2) {
    const int hi = HexDigit(digits[i]);
    const int lo = HexDigit(digits[i + 1]);
    if (hi < 0 || lo < 0) return false;
    out->push_back(static_cast<char>(hi * 16 + lo));
  }
  return true;
}

std::optional<Datum> NumberValue(const std::string& digits) {
  if (const auto whole = ParseWhole<int64_t>(digits)) return Datum::BigInt(*whole);
  const double real = std::strtod(digits.c_str(), nullptr);
  if (std::isinf(real)) return std::nullopt;
  return Datum::Real(TypeKind::kDouble, real);
}

std::string NameValue(std::string_view token) {
  std::string name;
  if (token.size() >= 2 && (token[0] == '"' || token[0] == '`')) {
    AppendUndoubled(&name, token.substr(1, token.size() - 2), token[0]);
  } else {
    name = token;
  }
  return name;
}

std::string FoldCase(std::string_view name) { return AsciiLower(name); }

bool IsValueKeyword(std::string_view word) {
  return IsWord(word, "NULL") || IsWord(word, "CURRENT_USER") || IsWord(word, "SESSION_USER") ||
         IsWord(word, "CURRENT_ROLE");
}

bool IsWord(std::string_view word, std::string_view upper) {
  if (word.size() != upper.size()) return false;
  for (size_t i = 0; i < word.size(); ++i) {
    char c = word[i];
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - ('a' - 'A'));
    if (c != upper[i]) return false;
  }
  return true;
}

TextPosition PositionOf(std::string_view text, size_t offset) {
  TextPosition at;
  for (size_t i = 0; i < offset && i < text.size(); ++i) {
    if (text[i] == '\n') {
      ++at.line;
      at.column = 1;
    } else if ((text[i] & 0xc0) != 0x80) {
      ++at.column;
    }
  }
  return at;
}

}  // namespace kalamdb::sql

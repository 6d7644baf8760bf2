// One pass over the bytes, without memory.
#include "base/sql_scanner.h"

#include <array>
#include <cstring>

#include "base/ascii.h"

namespace kalamdb {
namespace {

enum CharClass : uint8_t { kOther = 0, kSpace = 1, kNameStart = 2, kDigit = 4, kOpChar = 8 };

constexpr std::array<uint8_t, 256> MakeClasses() {
  std::array<uint8_t, 256> c{};
  for (char s : {' ', '\t', '\n', '\r', '\f'}) c[static_cast<unsigned char>(s)] = kSpace;
  for (int i = 'a'; i <= 'z'; ++i) c[i] = kNameStart;
  for (int i = 'A'; i <= 'Z'; ++i) c[i] = kNameStart;
  for (int i = 0x80; i <= 0xff; ++i) c[i] = kNameStart;
  c['_'] = kNameStart;
  for (int i = '0'; i <= '9'; ++i) c[i] = kDigit;
  // The back quote, an operator character in PostgreSQL, quotes names here.
  for (char s : std::string_view("~!@#^&|?+-*/%<>=")) c[static_cast<unsigned char>(s)] = kOpChar;
  return c;
}
constexpr std::array<uint8_t, 256> kClasses = MakeClasses();

uint8_t ClassOf(char c) { return kClasses[static_cast<unsigned char>(c)]; }

}  // namespace

SqlToken SqlScanner::Next() {
  const char* const from = p_;
  const SqlTokenKind kind = Advance();
  const auto length = static_cast<uint32_t>(p_ - from);
  const char symbol = kind == SqlTokenKind::kOperator && length == 1 ? *from : '\0';
  return {kind, symbol, static_cast<uint32_t>(from - begin_), length};
}

void SqlScanner::AppendRest(std::vector<SqlToken>* out) {
  for (;;) {
    while (p_ < end_ && ClassOf(*p_) == kSpace) ++p_;
    if (AtEnd()) return;
    const SqlToken token = Next();
    if (token.kind != SqlTokenKind::kComment || open_) out->push_back(token);
  }
}

bool SqlScanner::AtComment() const {
  return (*p_ == '-' && Peek(1) == '-') || (*p_ == '/' && Peek(1) == '*');
}

SqlTokenKind SqlScanner::Advance() {
  switch (ClassOf(*p_)) {
    case kSpace:
      while (p_ < end_ && ClassOf(*p_) == kSpace) ++p_;
      return SqlTokenKind::kBlank;
    case kNameStart:
      return Word();
    case kDigit:
      return Number();
    case kOpChar:
      return AtComment() ? Comment() : Operator();
    default:
      break;
  }
  switch (*p_) {
    case '\'':
      return Quoted(p_ == continuation_, SqlTokenKind::kString);
    case '"':
    case '`':
      return Quoted(false, SqlTokenKind::kQuotedName);
    case '$':
      return Dollar();
    case '.':
      if (ClassOf(Peek(1)) == kDigit) return Number();
      break;
    case ':':
      if (Peek(1) == ':') ++p_;
      break;
    default:
      break;
  }
  ++p_;
  return SqlTokenKind::kOperator;
}

SqlTokenKind SqlScanner::Comment() {
  if (*p_ == '-') {
    while (p_ < end_ && *p_ != '\n' && *p_ != '\r') ++p_;
    return SqlTokenKind::kComment;
  }
  int depth = 1;
  for (p_ += 2; p_ < end_;) {
    if (*p_ == '*' && Peek(1) == '/') {
      p_ += 2;
      if (--depth == 0) return SqlTokenKind::kComment;
    } else if (*p_ == '/' && Peek(1) == '*') {
      p_ += 2;
      ++depth;
    } else {
      ++p_;
    }
  }
  return Unclosed(SqlTokenKind::kComment);
}

SqlTokenKind SqlScanner::Word() {
  const char next = Peek(1);
  if (next == '\'') {
    switch (*p_ | 0x20) {
      case 'e':
        ++p_;
        return Quoted(true, SqlTokenKind::kString);
      case 'n':
        ++p_;
        return Quoted(false, SqlTokenKind::kString);
      case 'x':
      case 'b':
        ++p_;
        return Quoted(false, SqlTokenKind::kBits);
      default:
        break;
    }
  }
  if (next == '&' && (*p_ | 0x20) == 'u' && (Peek(2) == '\'' || Peek(2) == '"')) {
    p_ += 2;
    return Quoted(false, *p_ == '"' ? SqlTokenKind::kQuotedName : SqlTokenKind::kString);
  }
  do {
    ++p_;
  } while (p_ < end_ && ((ClassOf(*p_) & (kNameStart | kDigit)) != 0 || *p_ == '$'));
  return SqlTokenKind::kWord;
}

SqlTokenKind SqlScanner::Number() {
  const auto digits = [this] {
    while (p_ < end_ && ClassOf(*p_) == kDigit) ++p_;
  };
  digits();
  // `1..2` is no number with a fraction.
  if (p_ < end_ && *p_ == '.' && Peek(1) != '.') {
    ++p_;
    digits();
  }
  if (p_ < end_ && (*p_ | 0x20) == 'e') {
    const std::ptrdiff_t sign = Peek(1) == '+' || Peek(1) == '-' ? 1 : 0;
    if (ClassOf(Peek(1 + sign)) == kDigit) {
      p_ += 1 + sign;
      digits();
    }
  }
  return SqlTokenKind::kNumber;
}

// A run of operator characters, cut where a comment begins; a trailing + or - belongs to what
// follows unless one of ~!@#^&|?% is in the run.
SqlTokenKind SqlScanner::Operator() {
  // Reading the run again for each of its trailing signs would take quadratic time.
  if (p_ < signs_end_) {
    ++p_;
    return SqlTokenKind::kOperator;
  }
  const char* const from = p_;
  bool special = false;
  do {
    special |= std::strchr("~!@#^&|?%", *p_) != nullptr;
    ++p_;
  } while (p_ < end_ && ClassOf(*p_) == kOpChar && !AtComment());
  signs_end_ = p_;
  while (!special && p_ - from > 1 && (p_[-1] == '+' || p_[-1] == '-')) --p_;
  return SqlTokenKind::kOperator;
}

// p_ stands on the opening quote. A doubled quote is part of the quoted text.
SqlTokenKind SqlScanner::Quoted(bool escapes, SqlTokenKind kind) {
  const char quote = *p_;
  for (++p_; p_ < end_; ++p_) {
    if (escapes) {
      if (*p_ == '\\') {
        if (++p_ >= end_) break;
        continue;
      }
    } else {
      p_ = static_cast<const char*>(std::memchr(p_, quote, static_cast<size_t>(end_ - p_)));
      if (p_ == nullptr) break;
    }
    if (*p_ != quote) continue;
    ++p_;
    if (Peek(0) == quote) continue;
    if (escapes) FindContinuation();
    return kind;
  }
  return Unclosed(kind);
}

// A string that is joined to this one has its escapes too.
void SqlScanner::FindContinuation() {
  SqlScanner ahead = *this;
  while (!ahead.AtEnd() && (ClassOf(*ahead.p_) == kSpace || ahead.AtComment())) ahead.Advance();
  if (JoinsStrings({p_, static_cast<size_t>(ahead.p_ - p_)})) continuation_ = ahead.p_;
}

SqlTokenKind SqlScanner::Dollar() {
  const char* q = p_ + 1;
  if (q < end_ && ClassOf(*q) == kDigit) {
    while (q < end_ && ClassOf(*q) == kDigit) ++q;
    p_ = q;
    return SqlTokenKind::kParam;
  }
  while (q < end_ && (ClassOf(*q) & (kNameStart | kDigit)) != 0) ++q;
  if (q >= end_ || *q != '$') {
    ++p_;
    return SqlTokenKind::kOperator;
  }
  const std::string_view tag(p_, static_cast<size_t>(q + 1 - p_));
  const std::string_view rest(q + 1, static_cast<size_t>(end_ - q - 1));
  const size_t close = rest.find(tag);
  if (close == std::string_view::npos) return Unclosed(SqlTokenKind::kString);
  p_ = rest.data() + close + tag.size();
  return SqlTokenKind::kString;
}

SqlTokenKind SqlScanner::Unclosed(SqlTokenKind kind) {
  p_ = end_;
  open_ = true;
  return kind;
}

bool PrecedesTableName(std::string_view text, const SqlToken& token) {
  if (token.symbol == '.') return true;
  return token.kind == SqlTokenKind::kWord &&
         IsOneOf(AsciiLower(token.In(text)),
                 {"into", "as", "on", "references", "with", "view", "table", "exists", "copy"});
}

}  // namespace kalamdb

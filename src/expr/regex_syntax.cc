// Translating patterns. PostgreSQL's notation and PCRE2's look alike and differ in what some of it
// means (\b, \m, \Z, possessive quantifiers, a brace that begins no count). So only constructs that
// the translator understands are copied; the rest is refused, here or by PCRE2.
#include "expr/regex_syntax.h"

#include <algorithm>
#include <utility>

#include <charconv>
#include "base/ascii.h"

#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

// As PostgreSQL's.
constexpr int kMaxRepetition = 255;

// A character for itself, inside and outside of brackets: PCRE2 takes an escaped ASCII character
// that is neither letter nor digit for that character.
void AppendLiteral(std::string* out, std::string_view c) {
  const char first = c[0];
  const bool plain = c.size() > 1 || IsDigit(first) || IsLetter(first) || first == '_' ||
                     static_cast<unsigned char>(first) >= 0x80 ||
                     static_cast<unsigned char>(first) <= ' ';
  if (!plain) *out += '\\';
  out->append(c);
}

// Of a member of brackets as PCRE2 reads it. Escaped ASCII counts as the backslash.
uint32_t CodePointOf(std::string_view member) {
  size_t bytes = 0;
  uint32_t code_point = DecodeChar(member, &bytes);
  if (member.starts_with("\\x{"))
    std::from_chars(member.data() + 3, member.data() + member.size(), code_point, 16);
  return code_point;
}

class Translator {
 public:
  explicit Translator(std::string_view pattern) : p_(pattern) {}

  Status Advanced(RegexSyntax* out) {
    KDB_RETURN_IF_ERROR(Options(&out->ignore_case));
    ignore_case_ = out->ignore_case;
    while (!p_.empty()) KDB_RETURN_IF_ERROR(AdvancedPart());
    out->translated = std::move(out_);
    out->ranged = ranged_;
    out->shortest = lazy_ && !alternatives_;
    return Status::Ok();
  }

  Status Similar(std::string_view escape, RegexSyntax* out) {
    out_ = "^(?:";
    while (!p_.empty()) KDB_RETURN_IF_ERROR(SimilarPart(escape));
    out->translated = std::move(out_) + ")$";
    return Status::Ok();
  }

 private:
  void Take(std::string_view translated, size_t bytes, bool repeatable) {
    out_ += translated;
    p_.remove_prefix(bytes);
    repeatable_ = repeatable;
  }
  void TakeLiteral(size_t bytes) {
    AppendLiteral(&out_, p_.substr(0, bytes));
    p_.remove_prefix(bytes);
    repeatable_ = true;
  }

  // (?i) and its like, which are for the whole pattern and stand before it.
  Status Options(bool* ignore_case) {
    if (!p_.starts_with("(?") || p_.size() < 3 || !IsLetter(p_[2])) return Status::Ok();
    const size_t close = p_.find(')');
    if (close == std::string_view::npos) return BadRegex("parentheses () not balanced");
    for (const char option : p_.substr(2, close - 2)) {
      if (option == 'i') {
        *ignore_case = true;
      } else if (option == 'c') {
        *ignore_case = false;
      } else if (option != 's' && option != 't') {  // both are what holds anyway
        return BadRegex(fmt::format("embedded option '{}' is not supported", option));
      }
    }
    p_.remove_prefix(close + 1);
    return Status::Ok();
  }

  Status AdvancedPart() {
    switch (p_[0]) {
      case '[':
        if (p_.starts_with("[[:<:]]")) return Take("\\b(?=\\w)", 7, false), Status::Ok();
        if (p_.starts_with("[[:>:]]")) return Take("\\b(?<=\\w)", 7, false), Status::Ok();
        return Bracket();
      case '*':
      case '+':
      case '?':
        return Quantifier(1);
      case '{':
        if (p_.size() > 1 && IsDigit(p_[1])) return Count();
        TakeLiteral(1);
        return Status::Ok();
      case '(':
        ++depth_;
        return Group();
      case ')':
        Take(")", 1, true);
        if (--depth_ < least_depth_) {
          least_depth_ = depth_;
          first_group_end_ = out_.size();
        }
        return Status::Ok();
      case '|':
        // Alternatives are greedy. They decide unless the first quantifier stands before their group.
        alternatives_ = alternatives_ || !quantified_ || depth_ == least_depth_;
        [[fallthrough]];
      case '^':
      case '$':
        Take(p_.substr(0, 1), 1, false);
        return Status::Ok();
      case '.':
        Take(".", 1, true);
        return Status::Ok();
      case '\\':
        return Escape();
      default:
        TakeLiteral(CharBytes(p_));
        return Status::Ok();
    }
  }

  Status Group() {
    for (const std::string_view kind : {"(?:", "(?=", "(?!", "(?<=", "(?<!"}) {
      if (!p_.starts_with(kind)) continue;
      Take(kind, kind.size(), false);
      return Status::Ok();
    }
    if (p_.starts_with("(?")) return BadRegex("quantifier operand invalid");
    ++groups_;
    Take("(", 1, false);
    return Status::Ok();
  }

  // Two quantifiers in a row are an error here, although PCRE2 gives a second + or ? a meaning.
  Status Quantifier(size_t bytes) {
    if (!repeatable_) return BadRegex("quantifier operand invalid");
    const bool counted = p_[0] == '{' && !p_.substr(0, bytes).contains(',');
    const bool encloses_first = out_.size() == first_group_end_;
    Take(p_.substr(0, bytes), bytes, false);
    const bool lazy = !p_.empty() && p_[0] == '?';
    // The first quantifier without a fixed count decides whether the whole pattern is lazy, or
    // that of a group around it.
    if (!counted && (!std::exchange(quantified_, true) || encloses_first)) {
      lazy_ = lazy;
      least_depth_ = depth_;
    }
    if (lazy) Take("?", 1, false);
    return Status::Ok();
  }

  // {m}, {m,} or {m,n}.
  Status Count() {
    const size_t close = p_.find('}');
    if (close == std::string_view::npos) return BadRegex("braces {} not balanced");
    int numbers[2] = {0, 0};
    size_t n = 0;
    for (const char c : p_.substr(1, close - 1)) {
      if (c == ',' && n == 0) {
        n = 1;
      } else if (IsDigit(c) && numbers[n] <= kMaxRepetition) {
        numbers[n] = numbers[n] * 10 + (c - '0');
      } else {
        return BadRegex("invalid repetition count(s)");
      }
    }
    const bool open = p_[close - 1] == ',';
    if (std::max(numbers[0], numbers[1]) > kMaxRepetition ||
        (n == 1 && !open && numbers[1] < numbers[0])) {
      return BadRegex("invalid repetition count(s)");
    }
    return Quantifier(close + 1);
  }

  // What stands within brackets for a class of characters; empty: there is none. Digits are those
  // of ASCII, and a space that keeps words together is none.
  static std::string_view ClassOf(char c) {
    switch (c) {
      case 'd':
        return "0-9";
      case 'D':  // no wide range, for each of whose characters PCRE2 would look up the other case
        return "\\x{0}-/:-\\x{7f}[:^ascii:]";
      case 's':
        return kSpaces;
      case 'S':
        return kNoSpaces;
      case 'w':
        return "\\w";
      case 'W':
        return "\\W";
      default:
        return {};
    }
  }
  static constexpr std::string_view kSpaces =
      "\\t-\\r \\x{1680}\\x{2000}-\\x{2006}\\x{2008}-\\x{200a}\\x{2028}\\x{2029}\\x{205f}\\x{3000}";
  // PCRE2's \S, and what only PCRE2 takes for a space.
  static constexpr std::string_view kNoSpaces = "\\S\\x{85}\\x{a0}\\x{180e}\\x{2007}\\x{202f}";

  // [:alpha:] and its like.
  Result<std::string> NamedClass(std::string_view name) const {
    if (ignore_case_ && (name == "upper" || name == "lower")) name = "alpha";
    if (name == "digit") return std::string(ClassOf('d'));
    if (name == "space") return std::string(kSpaces);
    for (const std::string_view known : {"alnum", "alpha", "ascii", "blank", "cntrl", "graph",
                                         "lower", "print", "punct", "upper", "word", "xdigit"}) {
      if (name == known) return fmt::format("[:{}:]", name);
    }
    return BadRegex("invalid character class");
  }

  // An escape that stands for one character, at the front of `s`; its bytes, 0 when it is none.
  static Result<size_t> CharacterEscape(std::string_view s, std::string* out) {
    if (s.size() < 2) return BadRegex("invalid escape \\ sequence");
    constexpr std::string_view kLetters = "abefnrtv";
    constexpr std::string_view kMeanings = "\a\b\x1b\f\n\r\t\v";
    const char c = s[1];
    if (const size_t i = kLetters.find(c); i != std::string_view::npos) {
      *out += kMeanings[i];
      return 2;
    }
    if (c == 'B') {
      *out += "\\\\";
      return 2;
    }
    if (c == 'u' || c == 'U' || c == 'x') {
      const size_t found = std::min(s.find_first_not_of("0123456789abcdefABCDEF", 2), s.size()) - 2;
      const size_t digits = c == 'u' ? 4 : c == 'U' ? 8 : found;
      if (found == 0 || found < digits) return BadRegex("invalid escape \\ sequence");
      out->append("\\x{").append(s.substr(2, digits)).append("}");
      return 2 + digits;
    }
    if (IsLetter(c) || IsDigit(c)) return 0;
    const size_t bytes = CharBytes(s.substr(1));
    AppendLiteral(out, s.substr(1, bytes));
    return 1 + bytes;
  }

  Status Escape() {
    KDB_ASSIGN_OR_RETURN(const size_t bytes, CharacterEscape(p_, &out_));
    if (bytes > 0) {
      p_.remove_prefix(bytes);
      repeatable_ = true;
      return Status::Ok();
    }
    const char c = p_[1];
    if (const std::string_view of_class = ClassOf(c); !of_class.empty()) {
      Take(fmt::format("[{}]", of_class), 2, true);
      return Status::Ok();
    }
    struct Place {
      char letter;
      std::string_view translated;
    };
    constexpr Place kPlaces[] = {{'y', "\\b"},         {'Y', "\\B"}, {'m', "\\b(?=\\w)"},
                                 {'M', "\\b(?<=\\w)"}, {'A', "\\A"}, {'Z', "\\z"}};
    for (const Place& place : kPlaces) {
      if (place.letter != c) continue;
      Take(place.translated, 2, false);
      return Status::Ok();
    }
    if (c >= '1' && c <= '9' && (p_.size() < 3 || !IsDigit(p_[2]))) {
      if (c - '0' > groups_) return BadRegex("invalid backreference number");
      Take(fmt::format("\\g{{{}}}", c), 2, true);
      return Status::Ok();
    }
    return BadRegex(fmt::format("escape \\{} is not supported", c));
  }

  // `escape`: that of SIMILAR TO, which works beside the backslash.
  Status Bracket(std::string_view escape = {}) {
    std::string_view p = p_.substr(1);
    out_ += '[';
    auto take = [&](size_t bytes) {
      const std::string_view front = p.substr(0, bytes);
      p.remove_prefix(bytes);
      return front;
    };
    if (!p.empty() && p[0] == '^') out_ += take(1);
    bool ends_range = false;
    for (bool first = true; first || (!p.empty() && p[0] != ']'); first = false) {
      if (p.empty()) break;
      const size_t written = out_.size();
      const bool escaped = !escape.empty() && p.starts_with(escape) && p.size() > escape.size();
      if (escaped && (escape.size() > 1 || !IsLetter(p[1]))) {
        take(escape.size());
        AppendLiteral(&out_, take(CharBytes(p)));
      } else if (!escaped && p[0] == '[' && p.size() > 1 &&
                 (p[1] == ':' || p[1] == '.' || p[1] == '=')) {
        const char end[] = {p[1], ']'};
        const size_t close = p.find(std::string_view(end, 2), 2);
        if (close == std::string_view::npos) return BadRegex("brackets [] not balanced");
        const std::string_view name = p.substr(2, close - 2);
        if (p[1] == ':') {
          KDB_ASSIGN_OR_RETURN(const std::string known, NamedClass(name));
          out_ += known;
          take(close + 2);
        } else if (!name.empty() && CharBytes(name) == name.size()) {
          AppendLiteral(&out_, name);  // [.x.] and [=x=]: the character itself
          take(close + 2);
        } else {
          return BadRegex("invalid collating element");
        }
      } else if (escaped || p[0] == '\\') {
        KDB_ASSIGN_OR_RETURN(const size_t bytes, CharacterEscape(p, &out_));
        const std::string_view of_class = bytes == 0 ? ClassOf(p[1]) : std::string_view();
        if (bytes == 0 && of_class.empty()) return BadRegex("invalid escape \\ sequence");
        out_ += of_class;
        take(bytes == 0 ? 2 : bytes);
      } else if (p[0] == '-' && !first) {
        out_ += take(1);  // a range, or itself at the end: to both notations
      } else {
        AppendLiteral(&out_, take(CharBytes(p)));
      }
      const std::string_view member = std::string_view(out_).substr(written);
      if (std::exchange(ends_range, member == "-")) ranged_ += CodePointOf(member);
    }
    if (p.empty()) return BadRegex("brackets [] not balanced");
    p_ = p;
    Take("]", 1, true);
    return Status::Ok();
  }

  Status SimilarPart(std::string_view escape) {
    const size_t n = CharBytes(p_);
    const std::string_view c = p_.substr(0, n);
    if (!escape.empty() && c == escape) {
      // As in PostgreSQL, a letter behind it means what it does in a regular expression.
      if (n == 1 && p_.size() > 1 && IsLetter(p_[1])) return Escape();
      p_.remove_prefix(n);
      if (p_.empty()) return BadRegex("the pattern ends with its escape character");
      TakeLiteral(CharBytes(p_));
      return Status::Ok();
    }
    switch (c[0]) {
      case '%':
        Take(".*", 1, false);
        return Status::Ok();
      case '_':
        Take(".", 1, true);
        return Status::Ok();
      case '(':
        Take("(?:", 1, false);
        return Status::Ok();
      case '[':
        return Bracket(escape);
      case ')':
      case '|':
      case '*':
      case '+':
      case '?':
      case '{':
        return AdvancedPart();
      default:
        TakeLiteral(n);
        return Status::Ok();
    }
  }

  std::string_view p_;  // what is left
  std::string out_;
  size_t ranged_ = 0;
  bool ignore_case_ = false;
  bool repeatable_ = false;  // whether a quantifier may follow
  bool quantified_ = false;
  bool lazy_ = false;  // the first quantifier
  bool alternatives_ = false;
  size_t first_group_end_ = 0;  // in out_, of the last group around the first quantifier
  int groups_ = 0;
  int depth_ = 0;        // of parentheses
  int least_depth_ = 0;  // since the first quantifier
};

}  // namespace

Status BadRegex(std::string_view why) {
  return ExecutionError(fmt::format("invalid regular expression: {}", why), Reason::kInvalidRegex);
}

Status TranslateAdvanced(std::string_view pattern, RegexSyntax* out) {
  return Translator(pattern).Advanced(out);
}

Status TranslateSimilar(std::string_view pattern, std::string_view escape, RegexSyntax* out) {
  if (!escape.empty() && CharBytes(escape) != escape.size()) {
    return ExecutionError("invalid escape string: it must be empty or one character");
  }
  return Translator(pattern).Similar(escape, out);
}

}  // namespace kalamdb::expr

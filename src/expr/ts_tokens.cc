#include "expr/ts_tokens.h"

#include <algorithm>

#include "base/ascii.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

constexpr bool IsInName(char c) { return IsLetterOrDigit(c) || c == '_'; }
constexpr bool IsAmong(char c, std::string_view set) { return set.contains(c); }
constexpr bool IsInUrl(char c) { return c > ' ' && c < 0x7f && !IsAmong(c, "\"<>\\^`{|}"); }
constexpr std::string_view kWhiteSpace = " \t\n\r\v\f";

// Functions whose names end in End take the offset where a token may begin. They return where it
// ends, or 0 when it is not there.
class Tokenizer {
 public:
  using Visit = std::function<void(std::string_view, TokenKind)>;
  Tokenizer(std::string_view text, const Visit& visit) : text_(text), visit_(visit) {}

  void Run(EvalFrame& frame) {
    constexpr uint64_t kUnitsPerLook = 4;
    // A token is tried in several forms, each of which may look far ahead: every look-ahead is
    // charged to the frame.
    for (size_t at = 0; at < text_.size() && frame.error.ok(); looks_ = 0) {
      at = Next(at);
      if (!frame.Spend(looks_ * kUnitsPerLook)) return;
    }
  }

 private:
  struct Letters {
    size_t end;
    bool letters = false, digits = false, wide = false;
    [[nodiscard]] TokenKind kind() const {
      return digits ? TokenKind::kOther : wide ? TokenKind::kWord : TokenKind::kAsciiWord;
    }
  };

  char At(size_t i) {
    ++looks_;
    return i < text_.size() ? text_[i] : '\0';
  }
  template <typename Is>
  size_t Skip(size_t i, Is is) {
    while (is(At(i))) ++i;
    return i;
  }
  size_t Emit(size_t begin, size_t end, TokenKind kind = TokenKind::kOther) {
    visit_(text_.substr(begin, end - begin), kind);
    return end;
  }
  // Bytes of the letter beyond ASCII at `i`; 0: there is none. Accents count within a word.
  size_t WideLetter(size_t i, bool within) {
    if (static_cast<unsigned char>(At(i)) < 0x80) return 0;
    size_t n = 0;
    const uint32_t c = DecodeChar(text_.substr(i), &n);
    return n > 1 && (IsAlphanumeric(c) || (within && IsCombiningMark(c))) ? n : 0;
  }
  bool BeginsWord(size_t i) { return IsLetterOrDigit(At(i)) || WideLetter(i, false) != 0; }
  Letters LettersAndDigits(size_t begin) {
    for (Letters run{begin};;) {
      if (const char c = At(run.end); IsLetterOrDigit(c)) {
        (IsDigit(c) ? run.digits : run.letters) = true;
        ++run.end;
      } else if (const size_t n = WideLetter(run.end, run.end > begin); n != 0) {
        run.letters = run.wide = true;
        run.end += n;
      } else {
        return run;
      }
    }
  }

  size_t Next(size_t at) {
    const char c = At(at);
    if (c == '<') {
      if (const size_t end = TagEnd(at)) return BehindScript(at, end);
    } else if (BeginsWord(at)) {
      return Word(at);
    } else if ((c == '-' || c == '+') && IsDigit(At(at + 1))) {
      // A version has no sign.
      return VersionEnd(at + 1) != 0 ? at + 1 : Emit(at, NumberEnd(at + 1));
    } else if (c == '&') {
      if (const size_t end = EntityEnd(at + 1)) return end;
    } else if (c == '/' || c == '~' || (c == '.' && IsAmong(At(at + 1), "./"))) {
      if (const size_t end = PathEnd(c == '/' ? at + 1 : at)) return Emit(at, end);
    }
    do {
      at += CharBytes(text_.substr(at));
    } while (at < text_.size() && !IsAmong(At(at), "<-+&/") && !BeginsWord(at));
    return at;
  }

  size_t Word(size_t at) {
    const Letters run = LettersAndDigits(at);
    const char next = At(run.end);
    const size_t digits = Skip(at, IsDigit);
    if (digits > at && ExponentEnd(digits) != 0) return Emit(at, ExponentEnd(digits));
    if (!IsAmong(next, ".-_@:/")) return Emit(at, run.end, run.kind());
    if (!run.wide) {
      if (const size_t end = Address(at)) return end;
      if (!run.digits && next == ':' && At(run.end + 1) == '/' && At(run.end + 2) == '/') {
        return run.end + 3;  // a protocol
      }
    }
    if (!run.letters && next == '.') return Emit(at, std::max(VersionEnd(at), NumberEnd(at)));
    if (!run.wide || run.digits) {
      if (next == '.' && IsInName(At(run.end + 1))) return Emit(at, FileEnd(run.end + 1));
      if (const size_t end = next == '/' ? PathEnd(run.end + 1) : 0) return Emit(at, end);
    }
    return run.letters && next == '-' ? Hyphenated(at, run) : Emit(at, run.end, run.kind());
  }

  size_t Hyphenated(size_t at, Letters whole) {
    const size_t first = whole.end;
    while (At(whole.end) == '-') {
      const Letters part = LettersAndDigits(whole.end + 1);
      if (!part.letters) break;
      whole = {part.end, true, whole.digits || part.digits, whole.wide || part.wide};
    }
    Emit(at, whole.end, whole.kind());
    if (whole.end == first) return first;
    while (at < whole.end) {
      const Letters part = LettersAndDigits(at);
      at = Emit(at, part.end, part.kind()) + 1;
    }
    // A hyphen that follows is not a minus sign.
    return At(whole.end) == '-' && BeginsWord(at) ? at : whole.end;
  }

  size_t ExponentEnd(size_t i) {
    if (AsciiLower(At(i)) != 'e') return 0;
    i += IsAmong(At(i + 1), "+-") ? 2 : 1;
    return IsDigit(At(i)) ? Skip(i, IsDigit) : 0;
  }
  size_t NumberEnd(size_t i) {
    i = Skip(i, IsDigit);
    if (At(i) == '.' && IsDigit(At(i + 1))) i = Skip(i + 1, IsDigit);
    return std::max(i, ExponentEnd(i));
  }
  size_t VersionEnd(size_t i) {
    int dots = 0;
    for (i = Skip(i, IsDigit); At(i) == '.' && IsDigit(At(i + 1)); ++dots) i = Skip(i + 1, IsDigit);
    return dots >= 2 ? i : 0;
  }

  // Labels joined by . - _, up to the last one behind a dot that has two letters or more and no
  // digit; then perhaps a port. `labels`: where all labels end.
  size_t HostEnd(size_t i, size_t* labels) {
    size_t host = 0;
    for (bool dotted = false; IsLetterOrDigit(At(i)); dotted = At(i++) == '.') {
      const size_t letters = Skip(i, IsLetter);
      *labels = Skip(letters, IsLetterOrDigit);
      if (dotted && letters == *labels && letters - i >= 2) host = letters;
      i = *labels;
      if (!IsAmong(At(i), ".-_")) break;
    }
    return host != 0 && At(host) == ':' && IsDigit(At(host + 1)) ? Skip(host + 1, IsDigit) : host;
  }
  // An e-mail address, a URL or a host.
  size_t Address(size_t at) {
    if (at < no_address_before_) return 0;
    size_t labels = at;
    const size_t host = HostEnd(at, &labels);
    if (At(labels) == '@') {
      size_t domain_labels = 0;
      if (const size_t end = HostEnd(labels + 1, &domain_labels)) return Emit(at, end);
    }
    if (host == 0) {
      no_address_before_ = labels;
      return 0;
    }
    if (At(host) != '/' || !IsInUrl(At(host + 1))) return Emit(at, host);
    const size_t end = Emit(at, Skip(host, IsInUrl));
    return Emit(Emit(at, host), end);
  }

  // Where the next name of a path begins, behind ./ ../ ~/ and the like; `up`: where the last ..
  // before it ends.
  size_t NextName(size_t i, size_t* up) {
    for (;; ++i) {
      if (At(i) == '.' && At(i + 1) == '.') {
        i += 2;
        if (i == text_.size() || At(i) == '/' || IsAmong(At(i), kWhiteSpace)) *up = i;
      } else {
        if (IsAmong(At(i), ".~")) ++i;
        if (IsInName(At(i))) return i;
        if (At(i - 1) == '/') return 0;
      }
      if (At(i) != '/') return 0;
    }
  }
  size_t PathEnd(size_t i) {
    size_t up = 0;
    const size_t name = NextName(i, &up);
    return name != 0 ? FileEnd(name) : up;
  }
  size_t FileEnd(size_t i) {
    while (true) {
      i = Skip(i, [](char c) { return IsInName(c) || c == '-'; });
      if (At(i) == '.' && IsInName(At(i + 1))) {
        ++i;
        continue;
      }
      size_t up = i;
      const size_t name = At(i) == '/' ? NextName(i + 1, &up) : 0;
      if (name == 0) return up;
      i = name;
    }
  }

  size_t XmlNameEnd(size_t i) {
    if (!IsLetter(At(i)) && !IsAmong(At(i), ":_")) return 0;
    return Skip(i, [](char c) { return IsInName(c) || IsAmong(c, ":.-"); });
  }
  size_t EntityEnd(size_t i) {
    size_t end = XmlNameEnd(i);
    if (At(i) == '#') {
      const bool hex = AsciiLower(At(i + 1)) == 'x';
      i += hex ? 2 : 1;
      end = Skip(i, [hex](char c) { return hex ? HexDigit(c) >= 0 : IsDigit(c); });
    }
    return end > i && At(end) == ';' ? end + 1 : 0;
  }
  size_t TagEnd(size_t at) {
    size_t i = at + 1;
    if (text_.substr(i).starts_with("!--")) {
      for (i += 3; i < text_.size(); ++i) {
        if (At(i) == '-' && At(i + 1) == '-' && At(i + 2) == '>') return i + 3;
      }
      return 0;
    }
    if ((At(i) == '!' && AsciiLower(At(i + 1)) == 'd') || (At(i) == '?' && At(i + 1) == 'x')) {
      ++i;
    } else {
      i = XmlNameEnd(At(i) == '/' ? i + 1 : i);
      if (i == 0) return 0;
      if (At(i) == '/') return At(i + 1) == '>' ? i + 2 : 0;
      if (At(i) != '>' && !IsAmong(At(i), kWhiteSpace)) return 0;
    }
    for (char c = At(i); c != '>'; c = At(++i)) {
      if (c == '"' || c == '\'') {
        for (++i; i < text_.size() && At(i) != c;) i += At(i) == '\\' ? 2 : 1;
      } else if (!IsInName(c) && !IsAmong(c, "=-#/:.&?%~") && !IsAmong(c, kWhiteSpace)) {
        return 0;
      }
    }
    return i + 1;
  }
  bool IsTag(size_t i, std::string_view name) {
    for (const char c : name) {
      if (AsciiLower(At(i++)) != c) return false;
    }
    return At(i) == '>' || IsAmong(At(i), kWhiteSpace);
  }
  // The content of <script> and <style> is not text.
  size_t BehindScript(size_t tag, size_t i) {
    if (!IsTag(tag, "<script") && !IsTag(tag, "<style")) return i;
    while (i < text_.size() && !IsTag(i, "</script") && !IsTag(i, "</style")) ++i;
    return i;
  }

  const std::string_view text_;
  const Visit& visit_;
  uint64_t looks_ = 0;
  // The end of a run of labels that is not an address. No suffix of the run is an address either,
  // so a_b_c_... is read only once.
  size_t no_address_before_ = 0;
};

}  // namespace

void ForEachToken(std::string_view text, EvalFrame& frame,
                  const std::function<void(std::string_view, TokenKind)>& visit) {
  Tokenizer(text, visit).Run(frame);
}

}  // namespace kalamdb::expr

// REGEXP_LIKE, REGEXP_COUNT, REGEXP_INSTR, REGEXP_MATCH, REGEXP_SUBSTR, REGEXP_REPLACE, SUBSTRING(text FROM pattern) and
// splitting by a pattern.
#include "base/ascii.h"
#include "base/json_text.h"
#include "expr/regex_pattern.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

using Span = RegexPattern::Span;

// What stands behind the pattern (or the replacement) in text.
struct Flags {
  bool ignore_case = false;
  bool all = false;  // g
};

Result<Flags> ParseFlags(std::string_view text) {
  Flags flags;
  for (const char c : text) {
    if (c == 'i') {
      flags.ignore_case = true;
    } else if (c == 'c') {
      flags.ignore_case = false;
    } else if (c == 'g') {
      flags.all = true;
    } else if (c != 's' && c != 't' && c != 'e') {  // what holds anyway
      return ExecutionError(
          fmt::format("invalid regular expression option: \"{}\"", std::string_view(&c, 1)));
    }
  }
  return flags;
}

DataType ResultOf(std::string_view name) {
  if (name == "regexp_like") return DataType::Of(TypeKind::kBoolean);
  return DataType::Of(name == "regexp_count" || name == "regexp_instr" ? TypeKind::kInt
                                                                       : TypeKind::kText);
}

class RegexFunctionNode final : public Operation {
 public:
  RegexFunctionNode(std::string_view name, std::vector<ExprPtr> args)
      : Operation(Node::kCall, name, ResultOf(name), std::move(args)),
        flags_at_(name == "regexp_replace" ? 3 : 2) {
    compiled_bytes_ = LastPattern::kMaxBytes;
    bytes_ += compiled_bytes_;
  }

  Datum Eval(EvalFrame& frame) const override {
    const Datum text = Read(0, frame);
    if (text.null) return Null();
    std::string_view parts[4];  // as args_
    for (size_t i = 1; i < args_.size(); ++i) {
      const Datum d = Read(i, frame);
      if (d.null) return Null();
      parts[i] = d.text();
    }
    const Result<Flags> flags = ParseFlags(parts[flags_at_]);
    if (!flags.ok()) {
      frame.Fail(flags.status());
      return Null();
    }
    const auto pattern = last_.Get(name_, parts[1], {}, flags->ignore_case, frame);
    if (pattern == nullptr) return Null();
    if (!IsValidUtf8(text.text())) return Fail(frame, "the text is no UTF-8");
    const Search search{*pattern, text.text(), frame};
    if (name_ == "regexp_like") return Like(search);
    if (name_ == "regexp_count") return Count(search);
    if (name_ == "regexp_instr") return Instr(search);
    if (name_ == "regexp match") {
      return flags->all ? Fail(frame, "regexp_match() does not support the \"global\" option")
                        : Groups(search);
    }
    if (name_ == "regexp_substr") return Substr(search, 0);
    if (name_ == "substring") return Substr(search, pattern->groups() > 0 ? 1 : 0);
    if (name_ == "regexp_replace") return Replace(search, parts[2], flags->all);
    return Split(search);
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<RegexFunctionNode>(name_, std::move(args));
  }

 private:
  struct Search {
    const RegexPattern& pattern;
    std::string_view text;
    EvalFrame& frame;

    // Calls `visit` with each match, from left to right, until it returns false.
    template <typename Visit>
    void ForEach(size_t groups, const Visit& visit) const {
      std::vector<Span> found(groups);
      size_t start = 0;
      while (start <= text.size() && pattern.Find(text, start, frame, &found)) {
        if (!visit(found)) return;
        start = found[0].end;
        if (found[0].begin != start) continue;
        // Behind an empty match the search goes on at the next character.
        start += start < text.size() ? CharBytes(text.substr(start)) : 1;
      }
    }
  };
  static constexpr size_t kMaxGroups = 10;  // the match, and \1 to \9

  Datum Made(EvalFrame& frame, std::string_view text) const {
    if (!frame.error.ok() || !MayMake(frame, text.size())) return Null();
    return Datum::Text(frame.arena->Copy(text));
  }
  [[nodiscard]] Datum Like(const Search& s) const {
    bool found = false;
    s.ForEach(1, [&](const std::vector<Span>&) {
      found = true;
      return false;
    });
    return s.frame.error.ok() ? Datum::Bool(found) : Null();
  }
  [[nodiscard]] Datum Count(const Search& s) const {
    int64_t n = 0;
    s.ForEach(1, [&](const std::vector<Span>&) {
      ++n;
      return true;
    });
    return s.frame.error.ok() ? Datum::Int(TypeKind::kInt, n) : Null();
  }
  [[nodiscard]] Datum Instr(const Search& s) const {
    int64_t place = 0;
    s.ForEach(1, [&](const std::vector<Span>& match) {
      place = CountChars(s.text.substr(0, match[0].begin)) + 1;
      return false;
    });
    return s.frame.error.ok() ? Datum::Int(TypeKind::kInt, place) : Null();
  }
  // The groups of the first match, or the match of a pattern without any, as the text of a JSON array.
  [[nodiscard]] Datum Groups(const Search& s) const {
    std::string out;
    s.ForEach(s.pattern.groups() + 1, [&](const std::vector<Span>& match) {
      for (size_t i = match.size() > 1 ? 1 : 0; i < match.size() && out.size() <= kMaxTextBytes;
           ++i) {
        out += out.empty() ? '[' : ',';
        if (match[i].begin == std::string_view::npos) {
          out += "null";
        } else {
          AppendJsonString(&out, s.text.substr(match[i].begin, match[i].end - match[i].begin));
        }
      }
      return false;
    });
    return out.empty() ? Null() : Made(s.frame, out + "]");
  }
  [[nodiscard]] Datum Substr(const Search& s, size_t group) const {
    Datum found = Null();
    s.ForEach(group + 1, [&](const std::vector<Span>& match) {
      const Span& part = match[group];
      if (part.begin != std::string_view::npos) {
        found = Datum::Text(s.text.substr(part.begin, part.end - part.begin));
      }
      return false;
    });
    return s.frame.error.ok() ? found : Null();
  }

  // \1 to \9 are groups, \& is the match, \\ a backslash; any other backslash is itself.
  static void AppendReplacement(std::string* out, std::string_view with, const Search& s,
                                const std::vector<Span>& match) {
    for (size_t i = 0; i < with.size(); ++i) {
      if (with[i] != '\\' || i + 1 == with.size()) {
        out->push_back(with[i]);
        continue;
      }
      const char next = with[i + 1];
      if (next == '\\') {
        out->push_back(next);
      } else if (next == '&' || (next >= '1' && next <= '9')) {
        const Span& group = match[next == '&' ? 0 : static_cast<size_t>(next - '0')];
        if (group.begin != std::string_view::npos) {
          out->append(s.text.substr(group.begin, group.end - group.begin));
        }
      } else {
        out->push_back(with[i]);
        continue;
      }
      ++i;
    }
  }
  [[nodiscard]] Datum Replace(const Search& s, std::string_view with, bool all) const {
    std::string out;
    size_t copied = 0;
    const bool groups = with.find('\\') != std::string_view::npos;
    s.ForEach(groups ? kMaxGroups : 1, [&](const std::vector<Span>& match) {
      out.append(s.text.substr(copied, match[0].begin - copied));
      AppendReplacement(&out, with, s, match);
      copied = match[0].end;
      if (out.size() > kMaxTextBytes) {
        s.frame.Fail(TextTooLong());
        return false;
      }
      return all && s.frame.Spend(with.size());
    });
    out.append(s.text.substr(copied));
    return Made(s.frame, out);
  }
  // The parts as the text of a JSON array. An empty match splits between characters only.
  [[nodiscard]] Datum Split(const Search& s) const {
    std::string out = "[";
    size_t copied = 0;
    const auto add = [&](size_t end) {
      AppendJsonString(&out, s.text.substr(copied, end - copied));
    };
    s.ForEach(1, [&](const std::vector<Span>& match) {
      if (match[0].begin >= s.text.size() || match[0].end <= copied) return true;
      add(match[0].begin);
      out.push_back(',');
      copied = match[0].end;
      return out.size() <= kMaxTextBytes;
    });
    add(s.text.size());
    out.push_back(']');
    return Made(s.frame, out);
  }

  const size_t flags_at_;
  LastPattern last_;
};

}  // namespace

Result<ExprPtr> MakeRegexFunction(std::string_view name, std::vector<ExprPtr> args) {
  for (ExprPtr& arg : args) {
    if (IsTextual(arg->type().kind)) continue;
    KDB_ASSIGN_OR_RETURN(arg, MakeCast(arg, DataType::Of(TypeKind::kText)));
  }
  return ExprPtr(std::make_shared<RegexFunctionNode>(name, std::move(args)));
}

}  // namespace kalamdb::expr

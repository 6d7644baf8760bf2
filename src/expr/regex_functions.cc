// The REGEXP_ functions and SUBSTRING(text FROM pattern), with the arguments of PostgreSQL 15.
#include <optional>

#include "base/ascii.h"
#include "base/json_text.h"
#include "expr/functions.h"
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
  for (; !text.empty(); text.remove_prefix(1)) {
    const char c = text.front();
    if (c == 'i') {
      flags.ignore_case = true;
    } else if (c == 'c') {
      flags.ignore_case = false;
    } else if (c == 'g') {
      flags.all = true;
    } else if (c != 's' && c != 't') {  // what holds anyway
      return ExecutionError(
          fmt::format("invalid regular expression option: \"{}\"", text.substr(0, CharBytes(text))),
          Reason::kRegexOption);
    }
  }
  return flags;
}

enum class RegexAction : uint8_t {
  kLike,
  kCount,
  kInstr,
  kSubstr,
  kFirstGroup,
  kReplace,
  kGroups,
  kGroupsOfEach,
  kSplit
};

struct RegexFunction {
  std::string_view name;
  RegexAction action;
  TypeKind result;
  // What each argument means, one letter for each: t text, p pattern, r replacement, f flags, and the
  // numbers s start, n which match, e whether its end is asked for, g which group.
  std::string_view meanings;
  // Its name in function_table.cc, which says how many arguments it takes.
  std::string_view listed_as = name;
};
constexpr RegexFunction kRegexFunctions[] = {
    {"regexp_like", RegexAction::kLike, TypeKind::kBoolean, "tpf"},
    {"regexp_count", RegexAction::kCount, TypeKind::kInt, "tpsf"},
    {"regexp_instr", RegexAction::kInstr, TypeKind::kInt, "tpsnefg"},
    {"regexp_substr", RegexAction::kSubstr, TypeKind::kText, "tpsnfg"},
    {"regexp_replace", RegexAction::kReplace, TypeKind::kText, "tprsnf"},
    {"substring", RegexAction::kFirstGroup, TypeKind::kText, "tp"},
    // For the analytical engine. They give their arrays as JSON text.
    {"regexp match", RegexAction::kGroups, TypeKind::kText, "tpf", "regexp_match"},
    {"regexp matches", RegexAction::kGroupsOfEach, TypeKind::kText, "tpf", "regexp_matches"},
    {"regexp split", RegexAction::kSplit, TypeKind::kText, "tpf", "regexp_split_to_array"},
};

const RegexFunction* FindRegexFunction(std::string_view name) {
  const auto* const found = std::ranges::find(kRegexFunctions, name, &RegexFunction::name);
  return found == std::end(kRegexFunctions) ? nullptr : found;
}

std::string_view MeaningsOf(const RegexFunction& function, size_t count, bool fourth_is_number) {
  const bool ends_in_flags =
      function.action == RegexAction::kReplace && count == 4 && !fourth_is_number;
  return ends_in_flags ? "tprf" : function.meanings;
}
std::string_view MeaningsOf(const RegexFunction& function, std::span<const ExprPtr> args) {
  return MeaningsOf(function, args.size(), args.size() > 3 && IsInteger(args[3]->type().kind));
}
bool MeansNumber(char meaning) { return std::string_view("sneg").contains(meaning); }

struct RegexArguments {
  std::string_view text, pattern, replacement, flags;
  int64_t start = 1;           // in characters
  std::optional<int64_t> nth;  // from 1; 0 replaces all
  int64_t end = 0;
  int64_t group = 0;

  void Set(char meaning, const Datum& d) {
    if (meaning == 't') text = d.text();
    if (meaning == 'p') pattern = d.text();
    if (meaning == 'r') replacement = d.text();
    if (meaning == 'f') flags = d.text();
    if (meaning == 's') start = d.i;
    if (meaning == 'n') nth = d.i;
    if (meaning == 'e') end = d.i;
    if (meaning == 'g') group = d.i;
  }

  [[nodiscard]] Status Check(bool replaces) const {
    const auto invalid = [](std::string_view parameter, int64_t value) {
      return ExecutionError(
          fmt::format("invalid value for parameter \"{}\": {}", parameter, value));
    };
    if (start < 1) return invalid("start", start);
    if (nth && *nth < (replaces ? 0 : 1)) return invalid("n", *nth);
    if (end != 0 && end != 1) return invalid("endoption", end);
    return group < 0 ? invalid("subexpr", group) : Status::Ok();
  }

  // Where the search begins, in bytes. Beyond the text when that has no such character.
  [[nodiscard]] size_t StartOffset() const {
    if (start == 1) return 0;
    return start - 1 > CountChars(text) ? text.size() + 1 : CharOffset(text, start - 1);
  }
};

class RegexFunctionNode final : public Operation {
 public:
  RegexFunctionNode(const RegexFunction& function, std::vector<ExprPtr> args)
      : Operation(Node::kCall, function.name, DataType::Of(function.result), std::move(args)),
        function_(function),
        meanings_(MeaningsOf(function, args_)) {
    compiled_bytes_ = LastPattern::kMaxBytes;
    bytes_ += compiled_bytes_;
  }

  Datum Eval(EvalFrame& frame) const override {
    RegexArguments a;
    for (size_t i = 0; i < args_.size(); ++i) {
      const Datum d = Read(i, frame);
      if (d.null) return Null();
      a.Set(meanings_[i], d);
    }
    const bool replaces = function_.action == RegexAction::kReplace;
    const Result<Flags> flags = ParseFlags(a.flags);
    if (Status bad = flags.ok() ? a.Check(replaces) : flags.status(); !bad.ok()) {
      frame.Fail(std::move(bad));
      return Null();
    }
    if (flags->all && !replaces && function_.action != RegexAction::kGroupsOfEach) {
      return Fail(frame, "only regexp_replace() and regexp_matches() take the \"global\" option");
    }
    const auto pattern = last_.Get(name_, a.pattern, {}, flags->ignore_case, frame);
    if (pattern == nullptr) return Null();
    if (!IsValidUtf8(a.text)) return Fail(frame, "the text is no UTF-8");
    const Search search{*pattern, a.text, a.StartOffset(), frame};
    switch (function_.action) {
      case RegexAction::kLike:
        return Like(search);
      case RegexAction::kCount:
        return Count(search);
      case RegexAction::kInstr:
        return Instr(search, a);
      case RegexAction::kSubstr:
        return Substr(search, a.nth.value_or(1), a.group);
      case RegexAction::kFirstGroup:
        return Substr(search, 1, 1);
      case RegexAction::kReplace:
        return Replace(search, a.replacement, a.nth.value_or(flags->all ? 0 : 1));
      case RegexAction::kGroups:
        return Groups(search);
      case RegexAction::kGroupsOfEach:
        return GroupsOfEach(search, flags->all);
      case RegexAction::kSplit:
        return Split(search);
    }
    return Null();
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<RegexFunctionNode>(function_, std::move(args));
  }

 private:
  struct Search {
    const RegexPattern& pattern;
    std::string_view text;
    size_t from;
    EvalFrame& frame;

    // Calls `visit` with each match, from left to right, until it returns false.
    template <typename Visit>
    void ForEach(size_t groups, const Visit& visit) const {
      std::vector<Span> found(groups);
      size_t start = from;
      while (start <= text.size() && pattern.Find(text, start, frame, &found)) {
        if (!visit(found)) return;
        start = found[0].end;
        if (found[0].begin != start) continue;
        // Behind an empty match the search goes on at the next character.
        start += start < text.size() ? CharBytes(text.substr(start)) : 1;
      }
    }

    // A group of match number `nth`. Group 0 is the whole match, and so is group 1 of a pattern
    // that has none.
    [[nodiscard]] Span Part(int64_t nth, int64_t group) const {
      if (group == 1 && pattern.groups() == 0) group = 0;
      const auto wanted = static_cast<size_t>(group);
      Span part;
      if (wanted > pattern.groups()) return part;
      ForEach(wanted + 1, [&](const std::vector<Span>& match) {
        if (--nth == 0) part = match[wanted];
        return nth > 0;
      });
      return part;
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
  [[nodiscard]] Datum Instr(const Search& s, const RegexArguments& a) const {
    const Span part = s.Part(a.nth.value_or(1), a.group);
    if (!s.frame.error.ok()) return Null();
    const size_t at = a.end == 1 ? part.end : part.begin;
    return Datum::Int(TypeKind::kInt,
                      at == std::string_view::npos ? 0 : CountChars(s.text.substr(0, at)) + 1);
  }
  // The groups of a match, or the match of a pattern without any, as the text of a JSON array.
  static void AppendGroups(std::string* out, const Search& s, const std::vector<Span>& match) {
    char before = '[';
    for (size_t i = match.size() > 1 ? 1 : 0; i < match.size() && s.frame.error.ok(); ++i) {
      *out += std::exchange(before, ',');
      if (match[i].begin == std::string_view::npos) {
        *out += "null";
      } else {
        AppendJsonStringWithin(s.frame, out,
                               s.text.substr(match[i].begin, match[i].end - match[i].begin));
      }
    }
    *out += ']';
  }
  [[nodiscard]] Datum Groups(const Search& s) const {
    std::string out;
    s.ForEach(s.pattern.groups() + 1, [&](const std::vector<Span>& match) {
      AppendGroups(&out, s, match);
      return false;
    });
    return out.empty() ? Null() : Made(s.frame, out);
  }
  // An array of such arrays: of all matches, or of the first alone.
  [[nodiscard]] Datum GroupsOfEach(const Search& s, bool all) const {
    std::string out = "[";
    s.ForEach(s.pattern.groups() + 1, [&](const std::vector<Span>& match) {
      if (out.size() > 1) out += ',';
      AppendGroups(&out, s, match);
      return all && s.frame.error.ok() && MayGrowTo(s.frame, out.size());
    });
    return Made(s.frame, out += ']');
  }
  [[nodiscard]] Datum Substr(const Search& s, int64_t nth, int64_t group) const {
    const Span part = s.Part(nth, group);
    if (!s.frame.error.ok() || part.begin == std::string_view::npos) return Null();
    return Datum::Text(s.text.substr(part.begin, part.end - part.begin));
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
          if (!MayGrowTo(s.frame, out->size() + group.end - group.begin)) return;
          out->append(s.text.substr(group.begin, group.end - group.begin));
        }
      } else {
        out->push_back(with[i]);
        continue;
      }
      ++i;
    }
  }
  // Replaces match number `nth`; 0: all of them.
  [[nodiscard]] Datum Replace(const Search& s, std::string_view with, int64_t nth) const {
    const bool all = nth == 0;
    std::string out;
    size_t copied = 0;
    const bool groups = with.contains('\\');
    s.ForEach(groups ? kMaxGroups : 1, [&](const std::vector<Span>& match) {
      if (!all && --nth > 0) return true;
      out.append(s.text.substr(copied, match[0].begin - copied));
      AppendReplacement(&out, with, s, match);
      copied = match[0].end;
      if (!s.frame.error.ok() || !MayGrowTo(s.frame, out.size())) return false;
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
      return AppendJsonStringWithin(s.frame, &out, s.text.substr(copied, end - copied));
    };
    s.ForEach(1, [&](const std::vector<Span>& match) {
      if (match[0].begin >= s.text.size() || match[0].end <= copied) return true;
      if (!add(match[0].begin)) return false;
      out.push_back(',');
      copied = match[0].end;
      return true;
    });
    add(s.text.size());
    out.push_back(']');
    return Made(s.frame, out);
  }

  const RegexFunction& function_;
  const std::string_view meanings_;
  LastPattern last_;
};

}  // namespace

bool RegexTakesNumber(std::string_view name, size_t count, size_t argument) {
  const RegexFunction* const function = FindRegexFunction(name);
  if (function == nullptr) return false;
  const std::string_view meanings = MeaningsOf(*function, count, /*fourth_is_number=*/false);
  return argument < meanings.size() && MeansNumber(meanings[argument]);
}

bool IsRegexCall(std::string_view name, std::span<const ExprPtr> args) {
  if (name == "substring") return args.size() == 2 && IsTextual(args[1]->type().kind);
  return FindRegexFunction(name) != nullptr;
}

Result<ExprPtr> MakeRegexFunction(std::string_view name, std::vector<ExprPtr> args) {
  const RegexFunction& function = *FindRegexFunction(name);
  if (!FindFunction(function.listed_as)->TakesCount(args.size()))
    return WrongArgumentCount(name, args.size());
  const std::string_view meanings = MeaningsOf(function, args);
  for (size_t i = 0; i < args.size(); ++i) {
    const TypeKind kind = args[i]->type().kind;
    const bool number = MeansNumber(meanings[i]);
    if (number ? IsInteger(kind) : IsTextual(kind)) continue;
    if (number && !IsTextual(kind) && !IsBareNull(*args[i])) {
      return InvalidSql(fmt::format("argument {} of {} must be a whole number", i + 1, name));
    }
    KDB_ASSIGN_OR_RETURN(
        args[i], MakeCast(args[i], DataType::Of(number ? TypeKind::kInt : TypeKind::kText)));
  }
  return ExprPtr(std::make_shared<RegexFunctionNode>(function, std::move(args)));
}

}  // namespace kalamdb::expr

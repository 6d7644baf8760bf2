// Queries of full-text search: made of a text, and in their notation, 'fat' & !( 'cat' | 'r':* ).
#include <algorithm>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "expr/ts_language.h"
#include "expr/utf8.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

using TsOp = TsQuery::Op;

constexpr int kMaxPhraseDistance = kLastTsPosition + 1;

Status QueryTooLarge() {
  return ExecutionError(
      fmt::format("tsquery is too large: more than {} words and operators", TsQuery::kMaxParts));
}

// Stop words fall out of a query, and leave gaps in its phrases.
class QueryReader {
 public:
  // Without `language` words are lexemes as they are written. `frame` gets the errors.
  QueryReader(std::optional<std::string_view> language, std::string_view text, EvalFrame& frame)
      : language_(language), whole_(text), rest_(text), frame_(frame) {}

  TsQuery Read(QuerySyntax syntax) {
    if (syntax == QuerySyntax::kWeb) {
      WebQuery();
    } else if (syntax != QuerySyntax::kOperators) {
      Words(rest_, {}, syntax == QuerySyntax::kPlain ? TsOp::kAnd : TsOp::kPhrase);
    } else if (!AtEnd()) {
      Chain(TsOp::kOr);
      if (!AtEnd()) SyntaxError();
    }
    return failed() ? TsQuery() : std::move(query_);
  }

 private:
  struct Operand {
    std::optional<size_t> part;  // nothing: it has stop words alone
    int before = 0, behind = 0;  // stop words at its ends
  };
  static constexpr int kMaxNesting = 64;

  [[nodiscard]] bool failed() const { return !frame_.error.ok(); }
  Operand SyntaxError() {
    frame_.Fail(ExecutionError(
        fmt::format("syntax error in tsquery: \"{}\"", whole_.substr(0, CharOffset(whole_, 200))),
        Reason::kTsQuerySyntax));
    return {};
  }
  bool AtEnd() {
    rest_ = Trim(rest_);
    return rest_.empty() || failed();
  }
  bool Take(char c) {
    if (AtEnd() || rest_.front() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  size_t Add(TsQuery::Part part) {
    if (query_.parts.size() == TsQuery::kMaxParts) frame_.Fail(QueryTooLarge());
    if (failed()) return 0;
    query_.parts.push_back(std::move(part));
    return query_.parts.size() - 1;
  }
  Operand Not(Operand operand) {
    if (operand.part) operand.part = Add({.op = TsOp::kNot, .right = *operand.part});
    return operand;
  }
  Operand Join(TsOp op, const Operand& a, const Operand& b, int distance = 1) {
    const bool phrase = op == TsOp::kPhrase;
    const int between = std::min(a.behind + distance + b.before, kMaxPhraseDistance);
    if (a.part && b.part) {
      const size_t part =
          Add({.op = op, .distance = phrase ? between : 0, .left = *a.part, .right = *b.part});
      return phrase ? Operand{part, a.before, b.behind} : Operand{part};
    }
    if (a.part) return {a.part, a.before, phrase ? between : a.behind};
    if (b.part) return {b.part, phrase ? between : b.before, b.behind};
    const int width = phrase ? between : std::max(a.before, b.before);
    return {std::nullopt, width, width};
  }
  // The lexemes of a text, each with what `word` says beside its text.
  Operand Words(std::string_view text, TsQuery::Part word, TsOp op = TsOp::kPhrase) {
    if (!language_) {
      if (text.size() > kMaxLexemeBytes) return SyntaxError();
      word.word = text;
      return {Add(std::move(word))};
    }
    Operand all;
    int last = 0;
    ForEachLexeme(*language_, text, frame_, [&](std::string_view lexeme, int place) {
      word.word = lexeme;
      const Operand one{Add(word)};
      all = all.part ? Join(op, all, one, place - last) : one;
      last = place;
    });
    return all;
  }

  // <-> or <n>.
  bool TakeDistance(int* distance) {
    if (!Take('<')) return false;
    const std::string_view inner = rest_.substr(0, rest_.find('>'));
    int64_t n = 1;
    if (inner.size() == rest_.size() ||
        (inner != "-" &&
         !(ParseInt64(inner, &n) && IsDigit(inner[0]) && n <= kMaxPhraseDistance))) {
      SyntaxError();
      return false;
    }
    rest_.remove_prefix(inner.size() + 1);
    *distance = static_cast<int>(n);
    return true;
  }
  Operand Chain(TsOp op) {
    const auto operand = [&] {
      return op == TsOp::kPhrase ? Primary() : Chain(op == TsOp::kOr ? TsOp::kAnd : TsOp::kPhrase);
    };
    Operand all = operand();
    int distance = 0;
    while (op == TsOp::kPhrase ? TakeDistance(&distance) : Take(op == TsOp::kOr ? '|' : '&')) {
      all = Join(op, all, operand(), distance);
    }
    return all;
  }
  Operand Primary() {
    const bool negated = Take('!');
    if (negated || Take('(')) {
      if (++nesting_ > kMaxNesting) frame_.Fail(QueryTooLarge());
      const Operand inner = negated ? Not(Primary()) : Chain(TsOp::kOr);
      --nesting_;
      return negated || Take(')') ? inner : SyntaxError();
    }
    std::string text;
    if (AtEnd() || !TakeLexeme(&rest_, ":!&|()<", &text)) return SyntaxError();
    TsQuery::Part word;
    if (rest_.starts_with(':')) {
      for (rest_.remove_prefix(1); !rest_.empty(); rest_.remove_prefix(1)) {
        const int weight = WeightOfLetter(rest_[0]);
        if (weight < 0 && rest_[0] != '*') break;
        word.prefix = word.prefix || weight < 0;
        if (weight >= 0) word.weights |= static_cast<uint8_t>(1 << weight);
      }
    }
    return Words(text, std::move(word));
  }

  // What people type into a search box: words, "phrases", or, -word. Nothing is an error.
  void WebQuery() {
    Operand any;
    do {
      Operand all = WebOperand();
      while (!AtWebEnd() && !AtOr()) all = Join(TsOp::kAnd, all, WebOperand());
      any = Join(TsOp::kOr, any, all);
    } while (!AtEnd() && (Take('o') || Take('O')) && (Take('r') || Take('R')));
  }
  bool AtWebEnd() {
    while (!AtEnd() && std::string_view("!&|()<").contains(rest_[0])) {
      rest_.remove_prefix(1);
    }
    return AtEnd();
  }
  [[nodiscard]] bool AtOr() const {
    if (rest_.size() < 4 || AsciiLower(rest_.substr(0, 2)) != "or") return false;
    size_t n = 0;
    const uint32_t next = DecodeChar(rest_.substr(2), &n);
    return next != '-' && next != '_' && !IsAlphanumeric(next);
  }
  Operand WebOperand() {
    size_t negations = 0;
    while (!AtWebEnd() && Take('-')) ++negations;
    if (AtEnd()) return {};
    const bool quoted = rest_[0] == '"';
    const size_t end =
        std::min(rest_.find_first_of(quoted ? "\"" : " \t\n\r\v\f\":!&|()<", 1), rest_.size());
    Operand operand = Words(rest_.substr(quoted, end - quoted), {});
    rest_.remove_prefix(std::min(end + quoted, rest_.size()));
    // Two negations cancel each other. A few are kept anyway, as in PostgreSQL.
    constexpr size_t kMostNegations = 32;
    if (negations > kMostNegations) negations = kMostNegations - negations % 2;
    for (; negations > 0; --negations) operand = Not(operand);
    return operand;
  }

  const std::optional<std::string_view> language_;
  const std::string_view whole_;
  std::string_view rest_;
  EvalFrame& frame_;
  TsQuery query_;
  int nesting_ = 0;
};

void AppendPart(const TsQuery& query, size_t index, bool enclosed, std::string* out) {
  const TsQuery::Part& part = query.parts[index];
  if (part.op == TsOp::kWord) {
    AppendQuotedLexeme(out, part.word);
    if (part.prefix || part.weights != 0) *out += part.prefix ? ":*" : ":";
    for (int weight = 3; weight >= 0; --weight) {
      if ((part.weights >> weight & 1) != 0) out->push_back(static_cast<char>('D' - weight));
    }
    return;
  }
  if (enclosed) *out += "( ";
  if (part.op == TsOp::kNot) {
    *out += '!';
  } else {
    AppendPart(query, part.left, query.parts[part.left].op < part.op, out);
    *out += part.op == TsOp::kOr    ? " | "
            : part.op == TsOp::kAnd ? " & "
            : part.distance == 1    ? " <-> "
                                    : fmt::format(" <{}> ", part.distance);
  }
  const TsOp right = query.parts[part.right].op;
  AppendPart(query, part.right, right < part.op || (right == part.op && right == TsOp::kPhrase),
             out);
  if (enclosed) *out += " )";
}

}  // namespace

TsQuery ToTsQuery(std::string_view language, std::string_view text, QuerySyntax syntax,
                  EvalFrame& frame) {
  constexpr uint64_t kUnitsPerByte = 60;
  if (!frame.Spend(kUnitsPerByte * text.size())) return {};
  return QueryReader(language, text, frame).Read(syntax);
}

Result<TsQuery> ParseTsQuery(std::string_view text) {
  EvalFrame frame;
  TsQuery query = QueryReader(std::nullopt, text, frame).Read(QuerySyntax::kOperators);
  if (!frame.error.ok()) return std::move(frame.error);
  return query;
}

std::string TsQueryText(const TsQuery& query) {
  std::string out;
  if (!query.parts.empty()) AppendPart(query, query.parts.size() - 1, false, &out);
  return out;
}

Result<TsQuery> JoinTsQueries(TsOp op, const TsQuery& a, const TsQuery& b) {
  TsQuery both = op == TsOp::kNot ? TsQuery() : a;
  if (b.parts.empty()) return both;
  if (both.parts.empty() && op != TsOp::kNot) return b;
  const size_t shift = both.parts.size();
  if (shift + b.parts.size() >= TsQuery::kMaxParts) return QueryTooLarge();
  for (TsQuery::Part part : b.parts) {
    part.left += shift;
    part.right += shift;
    both.parts.push_back(std::move(part));
  }
  both.parts.push_back(
      {.op = op, .distance = 1, .left = shift - 1, .right = both.parts.size() - 1});
  return both;
}

}  // namespace kalamdb::expr

// Documents of full-text search: made of a text, and in their notation, 'cat':3,7A 'fat':2.
#include <algorithm>
#include <map>
#include <utility>

#include "base/ascii.h"
#include "expr/ts_language.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

Status TooManyLexemes() {
  return ExecutionError(
      fmt::format("string is too long for tsvector (more than {} different words)", kMaxLexemes),
      Reason::kTsVectorTooLong);
}

// Sorts the positions. When two have the same place, keeps the one with the higher weight.
void OrderPositions(TsPositions* positions) {
  if (positions->size() < 2) return;
  std::sort(positions->begin(), positions->end(), [](char16_t a, char16_t b) {
    return PlaceOf(a) != PlaceOf(b) ? PlaceOf(a) < PlaceOf(b) : a > b;
  });
  const auto same = [](char16_t a, char16_t b) { return PlaceOf(a) == PlaceOf(b); };
  positions->erase(std::unique(positions->begin(), positions->end(), same), positions->end());
  positions->resize(std::min(positions->size(), kMaxTsPositions + 1));
}

// Of lexemes in any order, which may repeat.
Result<TsVector> VectorOf(std::vector<TsVector::Lexeme> lexemes) {
  if (!std::ranges::is_sorted(lexemes, {}, &TsVector::Lexeme::text)) {
    std::ranges::sort(lexemes, {}, &TsVector::Lexeme::text);
  }
  size_t kept = 0;
  for (size_t i = 0; i < lexemes.size(); ++i) {
    if (kept > 0 && lexemes[kept - 1].text == lexemes[i].text) {
      lexemes[kept - 1].positions += lexemes[i].positions;
    } else if (kept++ != i) {
      lexemes[kept - 1] = std::move(lexemes[i]);
    }
  }
  if (kept > kMaxLexemes) return TooManyLexemes();
  lexemes.resize(kept);
  TsVector vector{std::move(lexemes), static_cast<uint32_t>(kept), 0};
  for (TsVector::Lexeme& lexeme : vector.lexemes) {
    OrderPositions(&lexeme.positions);
    vector.length += static_cast<uint32_t>(std::max<size_t>(lexeme.positions.size(), 1));
  }
  return vector;
}

// Behind the colon: 3,7A.
bool TakePositions(std::string_view* text, TsPositions* positions) {
  do {
    text->remove_prefix(1);
    int place = 0;
    for (; !text->empty() && IsDigit(text->front()); text->remove_prefix(1)) {
      place = std::min(10 * place + (text->front() - '0'), kLastTsPosition);
    }
    if (place == 0) return false;
    const int weight = text->empty() ? -1 : WeightOfLetter(text->front());
    if (weight >= 0) text->remove_prefix(1);
    positions->push_back(TsPosition(place, std::max(weight, 0)));
  } while (text->starts_with(','));
  return Trim(text->substr(0, 1)).empty();
}

}  // namespace

int WeightOfLetter(char letter) {
  const char lower = AsciiLower(letter);
  return lower >= 'a' && lower <= 'd' ? 'd' - lower : -1;
}

void AppendQuotedLexeme(std::string* out, std::string_view lexeme) {
  out->push_back('\'');
  for (const char c : lexeme) {
    if (c == '\'' || c == '\\') out->push_back(c);
    out->push_back(c);
  }
  out->push_back('\'');
}

bool TakeLexeme(std::string_view* text, std::string_view ends, std::string* lexeme) {
  const std::string_view s = *text;
  const bool quoted = s.starts_with('\'');
  size_t i = quoted ? 1 : 0;
  for (; i < s.size(); ++i) {
    const char c = s[i];
    if (c == '\\' || (quoted && c == '\'' && s.substr(i + 1).starts_with('\''))) {
      if (++i == s.size()) return false;
    } else if (quoted ? c == '\'' : c == ' ' || (c >= '\t' && c <= '\r') || ends.contains(c)) {
      break;
    }
    lexeme->push_back(s[i]);
  }
  if (quoted && i++ == s.size()) return false;
  text->remove_prefix(i);
  return !lexeme->empty() && lexeme->find('\0') == lexeme->npos;
}

Result<TsVector> ParseTsVector(std::string_view text) {
  std::vector<TsVector::Lexeme> lexemes;
  for (text = Trim(text); !text.empty(); text = Trim(text)) {
    if (lexemes.size() == kMaxLexemes) return TooManyLexemes();
    TsVector::Lexeme& lexeme = lexemes.emplace_back();
    if (!TakeLexeme(&text, ":", &lexeme.text) || lexeme.text.size() > kMaxLexemeBytes ||
        (text.starts_with(':') && !TakePositions(&text, &lexeme.positions))) {
      return ExecutionError("syntax error in tsvector", Reason::kTsVectorSyntax);
    }
  }
  return VectorOf(std::move(lexemes));
}

std::string TsVectorText(const TsVector& vector) {
  std::string out;
  for (const TsVector::Lexeme& lexeme : vector.lexemes) {
    if (!out.empty()) out.push_back(' ');
    AppendQuotedLexeme(&out, lexeme.text);
    char separator = ':';
    for (const char16_t position : lexeme.positions) {
      out.push_back(std::exchange(separator, ','));
      out += fmt::format_int(PlaceOf(position)).c_str();
      if (WeightOf(position) != 0) out.push_back(static_cast<char>('D' - WeightOf(position)));
    }
  }
  return out;
}

TsVector ToTsVector(std::string_view language, std::string_view text, EvalFrame& frame) {
  std::map<std::string, TsPositions, std::less<>> found;
  ForEachLexeme(language, text, frame, [&](std::string_view lexeme, int place) {
    TsPositions& positions = found[std::string(lexeme)];
    if (positions.size() < kMaxTsPositions) positions.push_back(TsPosition(place, 0));
    if (found.size() > kMaxLexemes) frame.Fail(TooManyLexemes());
  });
  if (!frame.error.ok()) return {};
  std::vector<TsVector::Lexeme> lexemes;
  lexemes.reserve(found.size());
  for (auto& [lexeme, positions] : found) lexemes.push_back({lexeme, std::move(positions)});
  return VectorOf(std::move(lexemes)).Take();
}

Result<TsVector> JoinTsVectors(TsVector a, TsVector b) {
  int last = 0;
  for (const TsVector::Lexeme& lexeme : a.lexemes) {
    if (!lexeme.positions.empty()) last = std::max(last, PlaceOf(lexeme.positions.back()));
  }
  for (TsVector::Lexeme& lexeme : b.lexemes) {
    for (char16_t& p : lexeme.positions) p = TsPosition(PlaceOf(p) + last, WeightOf(p));
    a.lexemes.push_back(std::move(lexeme));
  }
  return VectorOf(std::move(a.lexemes));
}

std::span<const TsVector::Lexeme> LexemesOf(const TsVector& vector, const TsQuery::Part& word) {
  const auto first =
      std::ranges::lower_bound(vector.lexemes, word.word, {}, &TsVector::Lexeme::text);
  const auto last = std::partition_point(first, vector.lexemes.end(), [&](const auto& lexeme) {
    return word.prefix ? lexeme.text.starts_with(word.word) : lexeme.text == word.word;
  });
  return {first, last};
}

}  // namespace kalamdb::expr

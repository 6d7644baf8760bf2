// Full-text search as PostgreSQL defines it: documents (TSVECTOR), queries (TSQUERY), whether they
// match, and how well. In expressions both are texts in PostgreSQL's notation (types/type_marks.h).
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "expr/expr.h"

namespace kalamdb::expr {

// The positions of a word. The low 14 bits hold its number in the document, from 1; the bits above
// hold its weight, from D (0) to A (3). A string, because it stores a few positions without
// allocating, and most words have only a few.
using TsPositions = std::u16string;
inline constexpr int kLastTsPosition = (1 << 14) - 1;
constexpr int PlaceOf(char16_t position) { return position & kLastTsPosition; }
constexpr int WeightOf(char16_t position) { return position >> 14; }
constexpr char16_t TsPosition(int place, int weight) {
  return static_cast<char16_t>((place < kLastTsPosition ? place : kLastTsPosition) | weight << 14);
}

inline constexpr size_t kMaxLexemeBytes = 2046, kMaxLexemes = 1 << 16, kMaxTsPositions = 255;

struct TsVector {
  struct Lexeme {
    std::string text;
    TsPositions positions;  // ascending; may be empty
  };
  // Ascending. To match and rank, those that the query asks for are enough.
  std::vector<Lexeme> lexemes;
  uint32_t distinct = 0, length = 0;  // lexemes and positions of the whole document
};

struct TsQuery {
  enum class Op : uint8_t { kOr, kAnd, kPhrase, kNot, kWord };  // later ones bind more tightly
  struct Part {
    Op op = Op::kWord;
    bool prefix = false;  // kWord: every lexeme that begins so
    uint8_t weights = 0;  // kWord: a bit for each weight that counts; 0: all
    int distance = 0;     // kPhrase
    size_t left = 0;      // operands, of `parts`
    size_t right = 0;     // kNot has this one alone
    std::string word = {};
  };
  static constexpr size_t kMaxParts = 512;
  // Operands come before their operator, so the last one is the whole. Empty: it matches nothing.
  std::vector<Part> parts;
};

Result<TsVector> ParseTsVector(std::string_view text);
Result<TsQuery> ParseTsQuery(std::string_view text);
std::string TsVectorText(const TsVector& vector);
std::string TsQueryText(const TsQuery& query);

// The lexemes that a word of a query stands for.
std::span<const TsVector::Lexeme> LexemesOf(const TsVector& vector, const TsQuery::Part& word);

// The arguments of TS_RANK or TS_RANK_CD beside document and query.
struct TsRanking {
  bool by_covers = false;  // TS_RANK_CD
  std::array<float, 4> weights = {0.1F, 0.2F, 0.4F, 1.0F};
  int64_t normalization = 0;

  // `args`: all of a call of `function`, none of them NULL; the document is not looked at.
  static Result<TsRanking> Of(std::string_view function, bool weighted,
                              std::span<const Datum> args);
};

// Matches one query against a series of documents. The work is charged to `frame`; when its budget
// runs out, `frame` fails and the result is meaningless. The query and the frame outlive the
// matcher.
class TsMatcher {
 public:
  TsMatcher(const TsQuery& query, EvalFrame& frame);
  bool Matches(const TsVector& vector);
  float Rank(const TsVector& vector, const TsRanking& ranking);

 private:
  // Where a word of the query stands in the current document.
  struct Hit {
    bool found = false;
    bool unplaced = false;   // by a lexeme without positions
    bool in_phrase = false;  // only phrases look at the places
    std::vector<int> places;
  };
  struct Span;

  bool Holds(size_t part);
  Span Locate(size_t part);
  void ForgetHits();
  float RankByPairs(const TsVector& vector, const TsRanking& ranking);
  float RankByCounts(const TsVector& vector, const TsRanking& ranking);
  float RankByCovers(const TsVector& vector, const TsRanking& ranking);

  const TsQuery& query_;
  EvalFrame& frame_;
  std::vector<size_t> words_;                 // parts: each word once, ascending
  std::vector<Hit> hits_;                     // by part
  std::vector<const TsVector::Lexeme*> met_;  // by `words_`, for RankByPairs
};

}  // namespace kalamdb::expr

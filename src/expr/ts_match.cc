// Whether a document matches a query, and its rank. The formulas are those of PostgreSQL's ts_rank
// and ts_rank_cd, computed with the same precision, so that both order documents alike.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <tuple>

#include "expr/full_text.h"
#include "expr/json_scan.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

constexpr uint64_t kUnitsPerPosition = 16;
// A phrase keeps the places of all its words in the document. Eight prefixes always fit.
constexpr size_t kMaxPrefixPlaces = 8 * (kLastTsPosition + 1);

// Bits of TsRanking::normalization: what the rank is divided by.
constexpr int kByLogLength = 1, kByLength = 2, kByCoverDistance = 4, kByDistinct = 8,
              kByLogDistinct = 16, kByItself = 32;

bool HasWeight(const TsQuery::Part& word, char16_t position) {
  return word.weights == 0 || (word.weights >> WeightOf(position) & 1) != 0;
}

// For ranks a lexeme without positions stands at the end.
std::u16string_view RankedPositions(const TsVector::Lexeme& lexeme) {
  return lexeme.positions.empty() ? u"\x3fff" : std::u16string_view(lexeme.positions);
}

float Nearness(int distance) {
  if (distance > 100) return 1e-30F;
  return static_cast<float>(1 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2)));
}

// The normalization steps that both ranks share.
template <typename Real>
Real Normalized(Real rank, const TsVector& vector, int64_t how, double cover_distance) {
  if ((how & kByLength) != 0) rank /= static_cast<Real>(vector.length);
  if ((how & kByCoverDistance) != 0) rank = static_cast<Real>(rank / cover_distance);
  if ((how & kByDistinct) != 0) rank /= static_cast<Real>(vector.distinct);
  if ((how & kByLogDistinct) != 0) {
    rank = static_cast<Real>(rank / (std::log(vector.distinct + 1.0) / std::log(2.0)));
  }
  return (how & kByItself) != 0 ? rank / (rank + 1) : rank;
}

}  // namespace

Result<TsRanking> TsRanking::Of(std::string_view function, bool weighted,
                                std::span<const Datum> args) {
  TsRanking ranking;
  ranking.by_covers = function == "ts_rank_cd";
  if (args.size() == (weighted ? 4 : 3)) ranking.normalization = args.back().i;
  if (!weighted) return ranking;
  constexpr size_t kLongestWeights = 1024;
  ArrayElements given;
  if (!ParseArrayOfEitherForm(args[0].text().substr(0, kLongestWeights), &given)) {
    return ExecutionError("malformed array of weights");
  }
  if (given.size() < ranking.weights.size()) return ExecutionError("array of weight is too short");
  for (size_t i = 0; i < ranking.weights.size(); ++i) {
    float weight = 0;
    if (!given[i] || !ParseFloat(*given[i], &weight) || weight > 1) {
      return ExecutionError("weight out of range", Reason::kOutOfRange);
    }
    if (weight >= 0) ranking.weights[i] = std::abs(weight);  // -0 would make ranks NaN
  }
  return ranking;
}

// Where an operand of a phrase ends.
struct TsMatcher::Span {
  std::vector<int> places;
  bool negated = false;  // everywhere but there
  bool unknown = false;  // positions are missing
  int width = 0;         // from its first word to its last

  [[nodiscard]] bool nowhere() const { return places.empty() && !negated && !unknown; }
};

TsMatcher::TsMatcher(const TsQuery& query, EvalFrame& frame)
    : query_(query), frame_(frame), hits_(query.parts.size()) {
  for (size_t i = query.parts.size(); i-- > 0;) {
    const TsQuery::Part& part = query.parts[i];
    if (part.op == TsQuery::Op::kWord) {
      words_.push_back(i);
    } else if (part.op == TsQuery::Op::kPhrase || hits_[i].in_phrase) {
      // Operands stand before their operator.
      hits_[part.right].in_phrase = true;
      if (part.op != TsQuery::Op::kNot) hits_[part.left].in_phrase = true;
    }
  }
  const auto word = [&](size_t i) -> const std::string& { return query.parts[i].word; };
  std::stable_sort(words_.begin(), words_.end(),
                   [&](size_t a, size_t b) { return word(a) < word(b); });
  const auto same = [&](size_t a, size_t b) { return word(a) == word(b); };
  words_.erase(std::unique(words_.begin(), words_.end(), same), words_.end());
}

void TsMatcher::ForgetHits() {
  for (Hit& hit : hits_) {
    hit.found = hit.unplaced = false;
    hit.places.clear();
    // Or else the documents of a scan could give each prefix room for all positions, in turn.
    if (hit.places.capacity() > kMaxTsPositions + 1) std::vector<int>().swap(hit.places);
  }
}

bool TsMatcher::Matches(const TsVector& vector) {
  ForgetHits();
  size_t places = 0;  // of prefixes
  for (size_t i = 0; i < hits_.size(); ++i) {
    const TsQuery::Part& word = query_.parts[i];
    if (word.op != TsQuery::Op::kWord) continue;
    Hit& hit = hits_[i];
    for (const TsVector::Lexeme& lexeme : LexemesOf(vector, word)) {
      if (!frame_.Spend(kUnitsPerPosition * (1 + lexeme.positions.size()))) return false;
      hit.unplaced = hit.unplaced || lexeme.positions.empty();
      for (const char16_t position : lexeme.positions) {
        if (!HasWeight(word, position)) continue;
        hit.found = true;
        if (hit.in_phrase) hit.places.push_back(PlaceOf(position));
      }
    }
    hit.found = hit.found || hit.unplaced;
    if (!word.prefix) continue;
    std::sort(hit.places.begin(), hit.places.end());
    hit.places.erase(std::unique(hit.places.begin(), hit.places.end()), hit.places.end());
    // Else each prefix of the query could keep room for all positions of the document.
    if (hit.places.capacity() > kLastTsPosition) hit.places.shrink_to_fit();
    if ((places += hit.places.size()) > kMaxPrefixPlaces) {
      frame_.Fail(LimitExceeded("the prefixes in the phrases of a tsquery match too many words"));
      return false;
    }
  }
  return !hits_.empty() && Holds(hits_.size() - 1);
}

bool TsMatcher::Holds(size_t index) {
  const TsQuery::Part& part = query_.parts[index];
  switch (part.op) {
    case TsQuery::Op::kWord:
      return hits_[index].found;
    case TsQuery::Op::kNot:
      return !Holds(part.right);
    case TsQuery::Op::kAnd:
      return Holds(part.left) && Holds(part.right);
    case TsQuery::Op::kOr:
      return Holds(part.left) || Holds(part.right);
    case TsQuery::Op::kPhrase:
      break;
  }
  const Span span = Locate(index);
  return !span.unknown && !span.nowhere();
}

TsMatcher::Span TsMatcher::Locate(size_t index) {
  const TsQuery::Part& part = query_.parts[index];
  if (part.op == TsQuery::Op::kWord) return {hits_[index].places, false, hits_[index].unplaced};
  Span right = Locate(part.right);
  if (part.op == TsQuery::Op::kNot) {
    right.negated = !right.negated;
    return right;
  }
  Span left = Locate(part.left);
  const bool either = part.op == TsQuery::Op::kOr;
  if (either ? left.nowhere() && right.nowhere() : left.nowhere() || right.nowhere()) return {};
  if (left.unknown || right.unknown) return {{}, false, true};
  if (!frame_.Spend(kUnitsPerPosition * (8 + left.places.size() + right.places.size()))) return {};
  Span both;
  if (left.nowhere()) left.width = 0;
  if (right.nowhere()) right.width = 0;
  const bool phrase = part.op == TsQuery::Op::kPhrase;
  both.width =
      phrase ? left.width + part.distance + right.width : std::max(left.width, right.width);
  for (int& place : left.places) place += both.width - left.width;
  for (int& place : right.places) place += phrase ? 0 : both.width - right.width;
  // a | b is !(!a & !b).
  const bool not_left = left.negated != either, not_right = right.negated != either;
  const auto out = std::back_inserter(both.places);
  const std::vector<int>&a = left.places, &b = right.places;
  if (not_left && not_right) {
    std::set_union(a.begin(), a.end(), b.begin(), b.end(), out);
  } else if (not_left) {
    std::set_difference(b.begin(), b.end(), a.begin(), a.end(), out);
  } else if (not_right) {
    std::set_difference(a.begin(), a.end(), b.begin(), b.end(), out);
  } else {
    std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), out);
  }
  both.negated = (not_left && not_right) != either;
  return both;
}

float TsMatcher::Rank(const TsVector& vector, const TsRanking& ranking) {
  if (vector.distinct == 0 || query_.parts.empty()) return 0;
  if (ranking.by_covers) return RankByCovers(vector, ranking);
  const TsQuery::Op op = query_.parts.back().op;
  const bool all = (op == TsQuery::Op::kAnd || op == TsQuery::Op::kPhrase) && words_.size() > 1;
  float rank = all ? RankByPairs(vector, ranking) : RankByCounts(vector, ranking);
  if ((ranking.normalization & kByLogLength) != 0) {
    rank = static_cast<float>(rank / (std::log(vector.length + 1.0) / std::log(2.0)));
  }
  return Normalized(rank, vector, ranking.normalization, 1);
}

// Each pair of occurrences of different words adds to the rank; closer pairs add more.
float TsMatcher::RankByPairs(const TsVector& vector, const TsRanking& ranking) {
  float rank = -1;
  const auto add_pairs = [&](const TsVector::Lexeme& one, const TsVector::Lexeme& other) {
    const bool placed = !one.positions.empty() && !other.positions.empty();
    for (const char16_t a : RankedPositions(one)) {
      if (!frame_.Spend(2 * kUnitsPerPosition * (1 + other.positions.size()))) return;
      for (const char16_t b : RankedPositions(other)) {
        const int distance = std::abs(PlaceOf(a) - PlaceOf(b));
        if (distance == 0 && placed) continue;
        const float product = ranking.weights[WeightOf(a)] * ranking.weights[WeightOf(b)] *
                              Nearness(distance == 0 ? kLastTsPosition : distance);
        const float pair = std::sqrt(product);
        rank = rank < 0 ? pair : static_cast<float>(1.0 - (1.0 - rank) * (1.0 - pair));
      }
    }
  };
  met_.clear();
  for (const size_t word : words_) {
    const std::span<const TsVector::Lexeme> lexemes = LexemesOf(vector, query_.parts[word]);
    for (const TsVector::Lexeme& lexeme : lexemes) {
      if (!frame_.error.ok()) return 0;
      for (const TsVector::Lexeme* earlier : met_) add_pairs(lexeme, *earlier);
    }
    if (!lexemes.empty()) met_.push_back(&lexemes.back());
  }
  return rank < 0 ? 1e-20F : rank;
}

// The n-th occurrence of a word adds its weight divided by n squared; the heaviest counts whole.
float TsMatcher::RankByCounts(const TsVector& vector, const TsRanking& ranking) {
  constexpr double kSumOfInverseSquares = 1.64493406685;
  float rank = 0;
  for (const size_t word : words_) {
    for (const TsVector::Lexeme& lexeme : LexemesOf(vector, query_.parts[word])) {
      if (!frame_.Spend(kUnitsPerPosition * (1 + lexeme.positions.size()))) return 0;
      float sum = 0, n = 0, heaviest = -1, its_share = 0;
      for (const char16_t position : RankedPositions(lexeme)) {
        const float weight = ranking.weights[WeightOf(position)];
        ++n;
        sum += weight / (n * n);
        if (weight <= heaviest) continue;
        heaviest = weight;
        its_share = weight / (n * n);
      }
      rank = static_cast<float>(rank + (heaviest + sum - its_share) / kSumOfInverseSquares);
    }
  }
  return rank / static_cast<float>(words_.size());
}

// A cover is a shortest stretch of the document that matches. Each cover adds to the rank; a cover
// with fewer other words adds more.
float TsMatcher::RankByCovers(const TsVector& vector, const TsRanking& ranking) {
  constexpr size_t kMaxOccurrences = 1 << 16;
  struct Occurrence {
    int place, weight;
    const TsVector::Lexeme* lexeme;
    size_t part;
  };
  std::vector<Occurrence> all;
  for (size_t i = 0; i < query_.parts.size(); ++i) {
    const TsQuery::Part& word = query_.parts[i];
    if (word.op != TsQuery::Op::kWord) continue;
    for (const TsVector::Lexeme& lexeme : LexemesOf(vector, word)) {
      if (all.size() > kMaxOccurrences) frame_.Fail(ExecutionError("too many words to rank"));
      if (!frame_.error.ok() ||
          !frame_.Spend(8 * kUnitsPerPosition * (1 + lexeme.positions.size())))
        return 0;
      for (const char16_t p : lexeme.positions) {
        if (HasWeight(word, p)) all.push_back({PlaceOf(p), WeightOf(p), &lexeme, i});
      }
    }
  }
  std::sort(all.begin(), all.end(), [](const Occurrence& a, const Occurrence& b) {
    return std::tie(a.place, a.weight, a.lexeme) < std::tie(b.place, b.weight, b.lexeme);
  });
  // One word of the document may stand for several of the query: where in `all` each begins.
  std::vector<size_t> begins;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i == 0 || all[i].place != all[i - 1].place || all[i].lexeme != all[i - 1].lexeme) {
      begins.push_back(i);
    }
  }
  const size_t n = begins.size();
  begins.push_back(all.size());
  const auto holds_with = [&](size_t word) {
    for (size_t i = begins[word]; i < begins[word + 1]; ++i) {
      Hit& hit = hits_[all[i].part];
      hit.found = true;
      const auto at = std::lower_bound(hit.places.begin(), hit.places.end(), all[i].place);
      if (at == hit.places.end() || *at != all[i].place) hit.places.insert(at, all[i].place);
    }
    return !frame_.Spend(kUnitsPerPosition * (8 + hits_.size())) || Holds(hits_.size() - 1);
  };
  double rank = 0, closeness = 0, last_middle = 0;
  int covers = 0;
  for (size_t from = 0; from < n && frame_.error.ok();) {
    ForgetHits();
    size_t last = from;
    while (last < n && !holds_with(last)) ++last;
    if (last == n) break;
    ForgetHits();
    size_t first = last;
    while (!holds_with(first) && first > from) --first;
    from = first + 1;
    double inverse_weights = 0;
    for (size_t i = first; i <= last; ++i) {
      inverse_weights += 1.0 / ranking.weights[all[begins[i]].weight];
    }
    const int begin = all[begins[first]].place, end = all[begins[last]].place;
    const int steps = static_cast<int>(last - first);
    const int others = end - begin >= steps ? end - begin - steps : steps / 2;
    rank += (steps + 1) / inverse_weights / (1 + others);
    const double middle = (begin + end) / 2.0;
    if (covers++ > 0 && middle > last_middle) closeness += 1 / (middle - last_middle);
    last_middle = middle;
  }
  if ((ranking.normalization & kByLogLength) != 0) rank /= std::log(vector.length + 1.0);
  return static_cast<float>(
      Normalized(rank, vector, ranking.normalization, closeness > 0 ? covers / closeness : 1));
}

}  // namespace kalamdb::expr

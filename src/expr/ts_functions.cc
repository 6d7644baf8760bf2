// Functions and operators of full-text search.
#include <optional>
#include <utility>

#include "expr/scalar.h"
#include "expr/ts_language.h"

namespace kalamdb::expr {
namespace {

// Nothing, with the failure set, when the argument is no such value or too long to pay for.
template <typename Parsed>
std::optional<Parsed> ReadNotation(const ScalarCall& call, const Datum& d,
                                   Result<Parsed> (*parse)(std::string_view)) {
  constexpr uint64_t kUnitsPerByte = 24;
  if (!call.frame.Spend(kUnitsPerByte * d.text().size())) return std::nullopt;
  Result<Parsed> parsed = parse(d.text());
  if (parsed.ok()) return parsed.Take();
  call.frame.Fail(parsed.status());
  return std::nullopt;
}
std::optional<TsVector> VectorArg(const ScalarCall& call, const Datum& d) {
  return ReadNotation(call, d, ParseTsVector);
}
std::optional<TsQuery> QueryArg(const ScalarCall& call, const Datum& d) {
  return ReadNotation(call, d, ParseTsQuery);
}
Datum Written(const ScalarCall& call, const TsVector& vector) {
  return call.frame.error.ok() ? call.Copy(TsVectorText(vector)) : call.Null();
}
Datum Written(const ScalarCall& call, const TsQuery& query) {
  return call.frame.error.ok() ? call.Copy(TsQueryText(query)) : call.Null();
}
template <typename Made>
Datum Written(const ScalarCall& call, const Result<Made>& made) {
  if (made.ok()) return Written(call, *made);
  call.frame.Fail(made.status());
  return call.Null();
}
std::string_view LanguageArg(Args a) { return a.size() == 2 ? a[0].text() : kDefaultLanguage; }

Datum VectorOfText(const ScalarCall& call, Args a) {
  return Written(call, ToTsVector(LanguageArg(a), a.back().text(), call.frame));
}
template <QuerySyntax kSyntax>
Datum QueryOfText(const ScalarCall& call, Args a) {
  return Written(call, ToTsQuery(LanguageArg(a), a.back().text(), kSyntax, call.frame));
}
Datum VectorOfNotation(const ScalarCall& call, Args a) {
  const std::optional<TsVector> vector = VectorArg(call, a[0]);
  return vector ? Written(call, *vector) : call.Null();
}
Datum QueryOfNotation(const ScalarCall& call, Args a) {
  const std::optional<TsQuery> query = QueryArg(call, a[0]);
  return query ? Written(call, *query) : call.Null();
}

Datum SetWeight(const ScalarCall& call, Args a) {
  std::optional<TsVector> vector = VectorArg(call, a[0]);
  if (!vector) return call.Null();
  const int weight = a[1].text().empty() ? -1 : WeightOfLetter(a[1].text()[0]);
  if (weight < 0) return call.Fail("unrecognized weight: it is one of A, B, C and D");
  for (TsVector::Lexeme& lexeme : vector->lexemes) {
    for (char16_t& position : lexeme.positions) position = TsPosition(PlaceOf(position), weight);
  }
  return Written(call, *vector);
}
Datum CountLexemes(const ScalarCall& call, Args a) {
  const std::optional<TsVector> vector = VectorArg(call, a[0]);
  return vector ? call.Int(vector->distinct) : call.Null();
}
Datum CountParts(const ScalarCall& call, Args a) {
  const std::optional<TsQuery> query = QueryArg(call, a[0]);
  return query ? call.Int(static_cast<int64_t>(query->parts.size())) : call.Null();
}
Datum JoinVectors(const ScalarCall& call, Args a) {
  std::optional<TsVector> first = VectorArg(call, a[0]), second = VectorArg(call, a[1]);
  if (!first || !second) return call.Null();
  return Written(call, JoinTsVectors(std::move(*first), std::move(*second)));
}
template <TsQuery::Op kOp>
Datum JoinQueries(const ScalarCall& call, Args a) {
  const std::optional<TsQuery> first = QueryArg(call, a[0]), second = QueryArg(call, a.back());
  return first && second ? Written(call, JoinTsQueries(kOp, *first, *second)) : call.Null();
}

Datum Matched(const ScalarCall& call, const std::optional<TsVector>& vector,
              const std::optional<TsQuery>& query) {
  const bool matches = call.frame.error.ok() && TsMatcher(*query, call.frame).Matches(*vector);
  return call.frame.error.ok() ? Datum::Bool(matches) : call.Null();
}
template <size_t kVectorAt>
Datum VectorMatches(const ScalarCall& call, Args a) {
  return Matched(call, VectorArg(call, a[kVectorAt]), QueryArg(call, a[1 - kVectorAt]));
}
Datum TextMatches(const ScalarCall& call, Args a) {
  return Matched(call, ToTsVector(kDefaultLanguage, a[0].text(), call.frame), QueryArg(call, a[1]));
}
Datum TextHasWords(const ScalarCall& call, Args a) {
  return Matched(call, ToTsVector(kDefaultLanguage, a[0].text(), call.frame),
                 ToTsQuery(kDefaultLanguage, a[1].text(), QuerySyntax::kPlain, call.frame));
}

template <bool kByCovers, bool kWeighted>
Datum RankOf(const ScalarCall& call, Args a) {
  const Result<TsRanking> ranking =
      TsRanking::Of(kByCovers ? "ts_rank_cd" : "ts_rank", kWeighted, a);
  if (!ranking.ok()) call.frame.Fail(ranking.status());
  const std::optional<TsVector> vector = VectorArg(call, a[kWeighted]);
  const std::optional<TsQuery> query = QueryArg(call, a[kWeighted + 1]);
  if (!call.frame.error.ok()) return call.Null();
  const float rank = TsMatcher(*query, call.frame).Rank(*vector, *ranking);
  return call.frame.error.ok() ? call.Real(rank) : call.Null();
}

constexpr Overload kFullTextFunctions[] = {
    {"to_tsvector", "t", 'v', kPlain, VectorOfText},
    {"to_tsvector", "tt", 'v', kPlain, VectorOfText},
    {"to_tsquery", "t", 'q', kPlain, QueryOfText<QuerySyntax::kOperators>},
    {"to_tsquery", "tt", 'q', kPlain, QueryOfText<QuerySyntax::kOperators>},
    {"plainto_tsquery", "t", 'q', kPlain, QueryOfText<QuerySyntax::kPlain>},
    {"plainto_tsquery", "tt", 'q', kPlain, QueryOfText<QuerySyntax::kPlain>},
    {"phraseto_tsquery", "t", 'q', kPlain, QueryOfText<QuerySyntax::kPhrase>},
    {"phraseto_tsquery", "tt", 'q', kPlain, QueryOfText<QuerySyntax::kPhrase>},
    {"websearch_to_tsquery", "t", 'q', kPlain, QueryOfText<QuerySyntax::kWeb>},
    {"websearch_to_tsquery", "tt", 'q', kPlain, QueryOfText<QuerySyntax::kWeb>},
    {"tsvector", "t", 'v', kPlain, VectorOfNotation},
    {"tsquery", "t", 'q', kPlain, QueryOfNotation},
    {"setweight", "vt", 'v', kPlain, SetWeight},
    {"length", "v", 'i', kPlain, CountLexemes},
    {"numnode", "q", 'i', kPlain, CountParts},
    {"||", "vv", 'v', kPlain, JoinVectors},
    {"||", "qq", 'q', kPlain, JoinQueries<TsQuery::Op::kOr>},
    {"&&", "qq", 'q', kPlain, JoinQueries<TsQuery::Op::kAnd>},
    {"!!", "q", 'q', kPlain, JoinQueries<TsQuery::Op::kNot>},
    {"@@", "vq", 'o', kPlain, VectorMatches<0>},
    {"@@", "qv", 'o', kPlain, VectorMatches<1>},
    {"@@", "tq", 'o', kPlain, TextMatches},
    {"@@", "tt", 'o', kPlain, TextHasWords},
    {"ts_rank", "vq", 'f', kPlain, RankOf<false, false>},
    {"ts_rank", "vqi", 'f', kPlain, RankOf<false, false>},
    {"ts_rank", "jvq", 'f', kPlain, RankOf<false, true>},
    {"ts_rank", "jvqi", 'f', kPlain, RankOf<false, true>},
    {"ts_rank_cd", "vq", 'f', kPlain, RankOf<true, false>},
    {"ts_rank_cd", "vqi", 'f', kPlain, RankOf<true, false>},
    {"ts_rank_cd", "jvq", 'f', kPlain, RankOf<true, true>},
    {"ts_rank_cd", "jvqi", 'f', kPlain, RankOf<true, true>},
};

}  // namespace

std::span<const Overload> FullTextFunctions() { return kFullTextFunctions; }

}  // namespace kalamdb::expr

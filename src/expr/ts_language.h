// What a language makes of the tokens of a text: lower case, no stop words, stems. Private to
// src/expr.
#pragma once

#include <functional>
#include <string_view>

#include "expr/full_text.h"

namespace kalamdb::expr {

inline constexpr std::string_view kDefaultLanguage = "english";
inline constexpr size_t kMaxDocumentBytes = 1 << 20;

// Calls `visit` with each lexeme of `text` and its place, from 1. Stop words have a place too.
// `language` is the name of one of PostgreSQL's text search configurations. Errors fail `frame`.
void ForEachLexeme(std::string_view language, std::string_view text, EvalFrame& frame,
                   const std::function<void(std::string_view lexeme, int place)>& visit);

// On an error these functions fail `frame`, and their result is meaningless.
TsVector ToTsVector(std::string_view language, std::string_view text, EvalFrame& frame);
enum class QuerySyntax : uint8_t { kOperators, kPlain, kPhrase, kWeb };
TsQuery ToTsQuery(std::string_view language, std::string_view text, QuerySyntax syntax,
                  EvalFrame& frame);

// The positions of `b` come behind those of `a`.
Result<TsVector> JoinTsVectors(TsVector a, TsVector b);
// `a` is not looked at for kNot.
Result<TsQuery> JoinTsQueries(TsQuery::Op op, const TsQuery& a, const TsQuery& b);

// A lexeme in quotes, as both notations write it.
void AppendQuotedLexeme(std::string* out, std::string_view lexeme);
// Takes a lexeme off `text`: one in quotes, or up to a blank or one of `ends`. False: there is
// none.
bool TakeLexeme(std::string_view* text, std::string_view ends, std::string* lexeme);
// 0 for D to 3 for A, of either case; -1 for other letters.
int WeightOfLetter(char letter);

}  // namespace kalamdb::expr

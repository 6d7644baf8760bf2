// Arbitrary text as a document and as queries of every syntax: what is made of it reads back from
// its own notation, and can be matched and ranked. Also as a pattern, a time and an array.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "expr/number_format.h"
#include "expr/time_format.h"
#include "expr/time_reader.h"
#include "expr/ts_language.h"
#include "types/array_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kalamdb;        // NOLINT(google-build-using-namespace): a program of one function
  using namespace kalamdb::expr;  // NOLINT(google-build-using-namespace)
  const std::string_view all(reinterpret_cast<const char*>(data), size);
  const std::string_view first = all.substr(0, all.find('\n')), second = all.substr(first.size());
  EvalFrame frame;
  const TsVector document = ToTsVector("english", second, frame);
  const Result<TsVector> again = ParseTsVector(TsVectorText(document));
  if (!again.ok() || TsVectorText(*again) != TsVectorText(document)) std::abort();
  const Result<TsVector> written = ParseTsVector(second);
  for (const QuerySyntax syntax :
       {QuerySyntax::kOperators, QuerySyntax::kPlain, QuerySyntax::kPhrase, QuerySyntax::kWeb}) {
    frame.error = Status();
    const TsQuery query = ToTsQuery("english", first, syntax, frame);
    const Result<TsQuery> read = ParseTsQuery(TsQueryText(query));
    if (read.ok() && TsQueryText(*read) != TsQueryText(query)) std::abort();
    TsMatcher matcher(query, frame);
    const TsVector& vector = written.ok() ? *written : document;
    matcher.Matches(vector);
    matcher.Rank(vector, {.by_covers = false});
    matcher.Rank(vector, {.by_covers = true});
  }
  (void)ReadTime(second, first);
  (void)FormatNumber(Datum::Real(TypeKind::kDouble, -1234.5), first);
  ArrayElements elements;
  ParseArrayText(all, &elements);
  return 0;
}

// INSERT behind any bytes: what is read without the grammar is what the grammar makes of it.
#include <string>

#include "../unit/sql/tree_text.h"
#include "sql/plain_insert.h"
#include "sql/query_parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kalamdb::sql;
  const std::string text = "INSERT INTO " + std::string(reinterpret_cast<const char*>(data), size);
  std::vector<Token> tokens;
  if (!CheckSqlText(text).ok() || !Lex(text, &tokens).ok()) return 0;
  const std::optional<Insert> plain = ParsePlainInsert(text, tokens);
  if (!plain) return 0;
  const kalamdb::Result<ParsedQuery> parsed = ParseQuery(text, tokens);
  if (!parsed.ok()) __builtin_trap();
  if (TreeTextWithPlaces(*plain) != TreeTextWithPlaces(std::get<Insert>(parsed->body))) {
    __builtin_trap();
  }
  return 0;
}

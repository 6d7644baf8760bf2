#include "sql/pg_parse.h"

#include <fmt/format.h>
#include <pg_query.h>
#include <pthread.h>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <vector>

#include "base/characters.h"
#include "sql/lexer.h"
#include "sql/parser_allowance.h"

// The grammar's keywords, which the library's headers do not show: a number for each, or -1, and
// what it may name besides: 0 is anything, 1 a table or column but no function.
extern "C" {
struct ScanKeywordList;
extern const ScanKeywordList ScanKeywords;
extern const uint8_t ScanKeywordCategories[];
int ScanKeywordLookup(const char* word, const ScanKeywordList* keywords);
}

namespace kalamdb::sql {

namespace {

// Depths up to this run on the caller's stack: some 2 KiB a level over all passes.
constexpr uint32_t kShallow = 128;
// Address space only; pages are touched as deep as the statement goes.
constexpr size_t kDeepStackBytes = size_t{64} << 20;
// The stack on which the library may convert a tree, at 80 bytes a node. Our own passes take ten
// times as much, so a tree that is much deeper than its estimate must end there.
constexpr size_t kShallowConversionBytes = 128 << 10, kDeepConversionBytes = 2 << 20;

// What libpg_query allocates before it can report an error. If that fails, it ends the process.
constexpr size_t kParserStartBytes = size_t{64} << 10;

bool ParserCanStart() {
  // Through a volatile pointer, or the compiler leaves the pair out.
  void* volatile start = std::malloc(kParserStartBytes);
  if (start == nullptr) return false;
  std::free(start);
  return true;
}

// libpg_query counts characters from 1.
size_t ByteOffsetOfCharacter(std::string_view text, int character) {
  size_t i = 0;
  for (int n = 1; n < character && i < text.size(); ++n) {
    ++i;
    while (i < text.size() && (text[i] & 0xc0) == 0x80) ++i;
  }
  return i;
}

// The parser quotes what it was given; people know what they wrote: a rewritten name, say, or a
// stand-in.
void QuoteOriginal(std::string_view original, std::string* message) {
  constexpr std::string_view kNear = " at or near \"";
  constexpr size_t kMaxQuoted = 256;
  const size_t near = message->find(kNear);
  if (near == std::string::npos || message->back() != '"') return;
  const size_t begin = near + kNear.size();
  const std::string_view quoted =
      std::string_view(*message).substr(begin, message->size() - 1 - begin);
  if (original.starts_with(quoted)) return;
  const size_t end = CutAtCharacter(original, kMaxQuoted).size();
  std::vector<Token> tokens;
  // An open quote leaves no token, and the message as it is.
  static_cast<void>(Lex(original.substr(0, end), &tokens).ok());
  if (tokens.empty() || tokens[0].offset != 0) return;
  *message = fmt::format("{}{}{}\"", message->substr(0, near), kNear, tokens[0].In(original));
}

// What the library's serialiser gets instead of its work: see the end of this file.
struct Reader {
  const std::function<void(const PgQuery__ParseResult&)>* read;
  bool failed = false;
};
thread_local Reader* current_reader = nullptr;

struct Work {
  const std::function<void()>* run;
  bool failed = false;
};

void* RunWork(void* argument) {
  auto* work = static_cast<Work*>(argument);
  try {
    (*work->run)();
  } catch (const std::exception&) {
    work->failed = true;  // out of memory: nothing else throws there
  }
  return nullptr;
}

}  // namespace

Status ReadParseTree(const PgText& text,
                     const std::function<void(const PgQuery__ParseResult&)>& read) {
  const Status out_of_memory(ErrorCode::kUnavailable, "out of memory while parsing");
  if (!ParserCanStart()) return out_of_memory;
  Reader reader{&read};
  current_reader = &reader;
  ParserAllowance allowance(
      text.tokens(), text.sql().size(),
      text.depth() <= kShallow ? kShallowConversionBytes : kDeepConversionBytes);
  // Never pg_query_exit(): the next parse of the thread would crash. Threads clean up by
  // themselves.
  const PgQueryProtobufParseResult result = pg_query_parse_protobuf(text.sql().c_str());
  current_reader = nullptr;
  if (result.error == nullptr || allowance.exceeded()) {
    pg_query_free_protobuf_parse_result(result);
    if (allowance.exceeded())
      return InvalidSql("The statement is too complex to parse for its length");
    return reader.failed || allowance.conversion_failed() ? out_of_memory : Status::Ok();
  }
  std::string message = fmt::format("sql parser error: {}", result.error->message);
  int position = -1;
  if (result.error->cursorpos > 0) {
    const size_t offset = ByteOffsetOfCharacter(text.sql(), result.error->cursorpos);
    position = text.OriginalOffset(static_cast<int64_t>(offset));
    const auto start = std::min(static_cast<size_t>(std::max(position, 0)), text.original().size());
    const TextPosition at = PositionOf(text.original(), start);
    QuoteOriginal(text.original().substr(start), &message);
    message += fmt::format(" at Line: {}, Column: {}", at.line, at.column);
  }
  pg_query_free_protobuf_parse_result(result);
  return InvalidSql(std::move(message)).At(position);
}

bool IsPlainName(const std::string& word) {
  const int keyword = ScanKeywordLookup(word.c_str(), &ScanKeywords);
  return keyword < 0 || ScanKeywordCategories[keyword] <= 1;
}

Status RunWithStackFor(uint32_t depth, const std::function<void()>& work) {
  if (depth <= kShallow) {
    work();
    return Status::Ok();
  }
  pthread_attr_t attributes;
  if (pthread_attr_init(&attributes) != 0) return {ErrorCode::kUnavailable, "out of memory"};
  Work deep{&work};
  pthread_t thread;
  int error = pthread_attr_setstacksize(&attributes, kDeepStackBytes);
  if (error == 0) error = pthread_create(&thread, &attributes, RunWork, &deep);
  pthread_attr_destroy(&attributes);
  if (error != 0) return {ErrorCode::kUnavailable, "no thread for a deeply nested statement"};
  pthread_join(thread, nullptr);
  if (deep.failed) return {ErrorCode::kUnavailable, "out of memory"};
  return Status::Ok();
}

}  // namespace kalamdb::sql

// libpg_query has no call that returns its tree. It serialises the tree for its callers: it asks
// for the size, allocates that much and has it filled. These two functions take the place of the
// library's (cmake/pg-query-nodes.cmake), and read the tree instead.
extern "C" size_t pg_query__parse_result__get_packed_size(const PgQuery__ParseResult* tree) {
  kalamdb::sql::Reader* reader = kalamdb::sql::current_reader;
  // No exception may pass the C frames above.
  try {
    (*reader->read)(*tree);
  } catch (const std::exception&) {
    reader->failed = true;  // out of memory: nothing else throws there
  }
  return 0;
}

extern "C" size_t pg_query__parse_result__pack(const PgQuery__ParseResult*, uint8_t*) { return 0; }

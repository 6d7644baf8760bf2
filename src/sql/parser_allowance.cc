// See parser_allowance.h.
#include "sql/parser_allowance.h"

#include <pg_query.h>
#include <setjmp.h>

#include <cstring>

// Of libpg_query, whose headers do not show them.
extern "C" {
// Where an error jumps to; null: it ends the process.
extern __thread sigjmp_buf* PG_exception_stack;
void FlushErrorState();
void* __real_palloc(size_t bytes);
PgQueryProtobuf __real_pg_query_nodes_to_protobuf(const void* tree);
}

namespace kalamdb::sql {
namespace {

// The lexer copies the text, and each literal a few times.
constexpr uint64_t kCopiesOfText = 16;
constexpr uint64_t kLeastAllowance = 64 << 10;

constinit thread_local ParserAllowance* current_allowance = nullptr;

uintptr_t StackAddress() { return reinterpret_cast<uintptr_t>(__builtin_frame_address(0)); }

}  // namespace

ParserAllowance::ParserAllowance(size_t tokens, size_t text_bytes, size_t stack_bytes)
    : left_(kLeastAllowance + kBytesPerToken * tokens + kCopiesOfText * text_bytes),
      stack_end_(StackAddress() - stack_bytes) {
  current_allowance = this;
}

ParserAllowance::~ParserAllowance() { current_allowance = nullptr; }

bool ParserAllowance::Take(size_t bytes) {
  if (exceeded_) return true;  // the error needs memory too
  exceeded_ = bytes > left_ || StackAddress() < stack_end_;
  if (!exceeded_) left_ -= bytes;
  return !exceeded_;
}

// The library answers an impossible size with an error of its own kind.
extern "C" void* __wrap_palloc(size_t bytes) {
  const bool granted = current_allowance == nullptr || current_allowance->Take(bytes);
  return __real_palloc(granted ? bytes : SIZE_MAX);
}

extern "C" char* __wrap_pstrdup(const char* text) {
  const size_t bytes = std::strlen(text) + 1;
  return static_cast<char*>(std::memcpy(__wrap_palloc(bytes), text, bytes));
}

// The library catches the errors of its grammar, but not those of this step. The jump passes only
// frames of C: the tree is read after its last allocation.
extern "C" PgQueryProtobuf __wrap_pg_query_nodes_to_protobuf(const void* tree) {
  sigjmp_buf on_error;
  if (sigsetjmp(on_error, 0) != 0) {
    PG_exception_stack = nullptr;
    FlushErrorState();
    if (current_allowance != nullptr) current_allowance->FailConversion();
    return {};
  }
  PG_exception_stack = &on_error;
  const PgQueryProtobuf converted = __real_pg_query_nodes_to_protobuf(tree);
  PG_exception_stack = nullptr;
  return converted;
}

}  // namespace kalamdb::sql

// Bounds the memory and the stack that libpg_query takes for one statement
// (docs/decisions/076-the-grammar-has-an-allowance.md). Internal to the parser.
//
// The library's calls of palloc and pstrdup, and of the function that converts its tree, go through functions
// of ours (cmake/library-hooks.cmake).
#pragma once

#include <cstddef>
#include <cstdint>

namespace kalamdb::sql {

// What parsing takes at most for a token. The memory budget is charged as much beforehand.
inline constexpr uint64_t kBytesPerToken = 512;

// Applies to the library's calls on its thread for as long as it lives. There is one at a time.
class ParserAllowance {
 public:
  ParserAllowance(size_t tokens, size_t text_bytes, size_t stack_bytes);
  ~ParserAllowance();
  ParserAllowance(const ParserAllowance&) = delete;
  ParserAllowance& operator=(const ParserAllowance&) = delete;

  // The library has wanted more, and was given an error instead.
  [[nodiscard]] bool exceeded() const { return exceeded_; }
  // The library has failed while it converted its tree, and reports no error for that.
  [[nodiscard]] bool conversion_failed() const { return conversion_failed_; }

  // For the functions that the library calls. False, once: the allowance is used up.
  bool Take(size_t bytes);
  void FailConversion() { conversion_failed_ = true; }

 private:
  uint64_t left_;
  const uintptr_t stack_end_;  // the stack grows down
  bool exceeded_ = false, conversion_failed_ = false;
};

}  // namespace kalamdb::sql

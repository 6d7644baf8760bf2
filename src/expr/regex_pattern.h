// A compiled regular expression, on PCRE2, that finds what PostgreSQL's finds. Private to src/expr.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "expr/node.h"
#include "expr/regex_syntax.h"

namespace kalamdb::expr {

// Immutable: any number of threads match with it at once. A match that costs too much fails `frame`
// and counts as no match.
class RegexPattern {
 public:
  struct Span {
    size_t begin = std::string_view::npos;  // of a group that took no part
    size_t end = std::string_view::npos;
  };

  ~RegexPattern();
  RegexPattern(const RegexPattern&) = delete;
  RegexPattern& operator=(const RegexPattern&) = delete;

  // The pattern of an operator (~ and its kin, similar to) or of a function that searches (any
  // other name). Some short patterns take long to compile, and `frame` is charged for that work.
  // For such a pattern the result is null when `frame` is null or cannot pay.
  static Result<std::shared_ptr<const RegexPattern>> Compile(std::string_view name,
                                                             std::string_view pattern,
                                                             std::string_view escape,
                                                             bool ignore_case,
                                                             EvalFrame* frame = nullptr);
  [[nodiscard]] size_t groups() const;
  [[nodiscard]] size_t compiled_bytes() const;
  [[nodiscard]] bool Matches(std::string_view text, EvalFrame& frame) const;
  // The first match at or behind `start`: the leftmost, and of those the longest, or the shortest
  // where the pattern asks for as little as possible. `text` is UTF-8. groups[0] is the match; the
  // others are set when there is room for them.
  bool Find(std::string_view text, size_t start, EvalFrame& frame, std::vector<Span>* groups) const;

 private:
  struct Compiled;
  explicit RegexPattern(std::unique_ptr<Compiled> compiled);

  std::unique_ptr<Compiled> compiled_;
};

// Caches the last compiled pattern, unless it is large, for a node whose pattern comes from the
// row. Consecutive rows often have the same pattern. Thread-safe.
class LastPattern {
 public:
  static constexpr size_t kMaxBytes = 16 << 10;

  // Null when `frame` has failed.
  std::shared_ptr<const RegexPattern> Get(std::string_view name, std::string_view pattern,
                                          std::string_view escape, bool ignore_case,
                                          EvalFrame& frame) const;

 private:
  mutable std::mutex mutex_;
  mutable std::string key_;
  mutable std::shared_ptr<const RegexPattern> pattern_;
};

}  // namespace kalamdb::expr

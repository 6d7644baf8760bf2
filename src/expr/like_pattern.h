// A LIKE pattern taken apart once: pieces between the % signs, found from left to right. Private to
// src/expr.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "expr/expr.h"

namespace kalamdb::expr {

class LikePattern {
 public:
  // `escape`: one character, or empty for none. Errors: kExecution, when it is longer or the
  // pattern has more than kMaxWildcards. `lowers`: it is for texts in lower case.
  static Result<LikePattern> Compile(std::string_view pattern, std::string_view escape,
                                     bool lowers = false);
  // False also when `frame` has failed: it is too much work, or the text gets as far as an escape
  // character at the end of the pattern.
  bool Matches(std::string_view text, EvalFrame& frame) const;

  // The bytes that all matching texts begin with.
  [[nodiscard]] std::string_view prefix() const {
    if (open_start_ || pieces_.empty() || pieces_[0].items[0].skip != 0) return {};
    return pieces_[0].items[0].bytes;
  }

  // A compiled wildcard takes about a hundred bytes of memory.
  static constexpr size_t kMaxWildcards = 16384;
  [[nodiscard]] size_t memory_bytes() const;

 private:
  // `skip` characters of any kind, then these bytes.
  struct Item {
    size_t skip = 0;
    std::string bytes;
  };
  // What stands between two % signs.
  struct Piece {
    std::vector<Item> items;
    size_t chars = 0;
    [[nodiscard]] bool plain() const { return items.size() == 1 && items[0].skip == 0; }
  };
  [[nodiscard]] bool MatchesPieces(std::string_view text, EvalFrame& frame) const;
  // The end of the match that begins at `at`, npos when there is none. Adds the work done to
  // `units`.
  static size_t MatchAt(const Piece& piece, std::string_view text, size_t at, uint64_t* units);

  std::vector<Piece> pieces_;
  bool open_start_ = false;  // begins with %
  bool open_end_ = false;    // ends with %
  bool ends_in_escape_ = false;
};

}  // namespace kalamdb::expr

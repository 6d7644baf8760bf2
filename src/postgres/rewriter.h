// The operations with which the translation of one statement changes its syntax tree. They bound how
// much the tree grows. The first error sticks, and nothing is added after it.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "engine/translator.h"
#include "sql/tree_walk.h"

namespace kalamdb::postgres {

class Rewriter {
 public:
  // `walk` translates each definition that Expand puts in. `text_bytes`: of the statement.
  Rewriter(sql::TreeWalk* walk, const engine::Translator::Input& input, size_t text_bytes)
      : walk_(walk), input_(input), text_bytes_(text_bytes) {}

  // Puts `definition`, unless that is empty, into the place of `e`; $1, $2 ... are the arguments,
  // which it uses up.
  void Expand(sql::ExprPtr* e, std::string_view definition, std::span<sql::ExprPtr> arguments);
  // Makes a derived table of `table`, unless `query` is empty.
  void Derive(sql::TableRef* table, const std::string& name, const std::string& query,
              std::span<sql::ExprPtr> arguments);
  // A NULL after an error.
  sql::ExprPtr Copy(sql::ExprPtr* e);
  // Whether the tree may grow by so many bytes.
  bool Add(size_t bytes);
  // Of a literal or a parameter; null for anything else, and while parameters have no values.
  const Datum* ConstantOf(const sql::Expr& e);

  // The walk is within a definition: $1 is an argument there, and none of the client's values.
  [[nodiscard]] bool in_definition() const { return in_definition_; }
  // The tree holds a value of this run or of this session, so its plan must not be cached.
  void UseOnce() { use_ = engine::Translator::Use::kOnce; }
  void Fail(Status error) {
    if (error_.ok()) error_ = std::move(error);
  }
  [[nodiscard]] bool ok() const { return error_.ok(); }
  [[nodiscard]] Result<engine::Translator::Use> outcome() const {
    if (!error_.ok()) return error_;
    return use_;
  }

 private:
  sql::TreeWalk* const walk_;
  const engine::Translator::Input& input_;
  const size_t text_bytes_;
  Status error_;
  engine::Translator::Use use_ = engine::Translator::Use::kAgain;
  size_t added_ = 0;
  bool in_definition_ = false;
};

}  // namespace kalamdb::postgres

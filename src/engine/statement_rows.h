// The rows of one statement on their way into the answer.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "dml/dml.h"
#include "engine/answer.h"
#include "engine/long_rows.h"

namespace kalamdb::engine {

// Limits the size of rows, and hides credentials from roles that may not read them.
class StatementRows final : public query::ResultSink {
 public:
  // For a statement that runs as `reader`. `at_once`: see Pace::kAtOnce.
  StatementRows(Answer* answer, Role reader, bool at_once = false)
      : answer_(answer), reader_(reader), at_once_(at_once) {}

  // For a statement on a worker, whose rows may be long. Both outlive this.
  void CountLongRows(LongRows* long_rows, const std::string* account) {
    long_rows_ = long_rows;
    account_ = account;
  }
  // The encoded columns of the running plan; may be null.
  void set_encoded_columns(EncodedColumns* columns) { encoded_columns_ = columns; }

  // Answer::Accepts for the RETURNING of this plan, if it has one.
  [[nodiscard]] Status Accepts(const query::DmlPlan& plan) const;
  Status Begin(const std::vector<query::ResultColumn>& columns) override;
  Status Row(std::span<const Datum> cells) override;
  // If Begin was called, call this once, however the statement ended.
  void End(std::string_view as_user);
  // For SelectPlan::Run.
  [[nodiscard]] bool* truncated() { return &truncated_; }
  [[nodiscard]] bool begun() const { return begun_; }

 private:
  Status Show(std::span<const Datum> cells);

  Answer* const answer_;
  LongRows* long_rows_ = nullptr;
  const std::string* account_ = nullptr;
  EncodedColumns* encoded_columns_ = nullptr;
  const Role reader_;
  const bool at_once_;
  bool begun_ = false;
  bool truncated_ = false;
  std::vector<size_t> masked_;  // columns
  std::vector<Datum> shown_;    // a row with masked columns
};

// What a statement reports beside its rows: nothing more, a count, or a message.
struct RowsGiven {};
struct RowsChanged {
  query::DmlKind kind;
  uint64_t count;
};
using StatementResult = std::variant<RowsGiven, RowsChanged, query::Report>;

}  // namespace kalamdb::engine

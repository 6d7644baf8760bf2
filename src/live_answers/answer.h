// The answer of a live query at one moment, encoded as its subscribers get it, and the messages
// that lead from one answer to the next (docs/websocket.md, "Joins, groups and order").
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "live_answers/answer_query.h"
#include "live_protocol/server_messages.h"

namespace kalamdb::live {

inline constexpr size_t kMaxAnswerRows = 10'000;
inline constexpr size_t kMaxAnswerBytes = 4 << 20;

struct AnswerRow {
  std::string key;    // equal for the versions of one row, and for no other
  std::string cells;  // names and values, as they stand in a map
  int64_t order = 0;  // rises from row to row, with gaps for those that come between
  int64_t seq = 0;    // of the message that brought this version
};

// Immutable once it is shared.
struct Answer {
  AnswerQueryPtr query;
  Serialization serialization = Serialization::kJson;
  // _order is the last, if the query is ordered. A key may be NULL here, and is unique only
  // together with the other keys.
  std::vector<ShownColumn> columns;
  std::vector<AnswerRow> rows;
  uint64_t number = 1;  // one more than that of the answer before
  int64_t seq = 0;      // the highest that a message has had
  size_t memory_bytes = 0;

  // The map of one of its rows, under `row_seq`.
  [[nodiscard]] std::string Encode(const AnswerRow& row, int64_t row_seq) const;
};
using AnswerPtr = std::shared_ptr<const Answer>;

// Takes the result of one run. kLimit when it is larger than an answer may be.
class AnswerBuilder final : public query::ResultSink {
 public:
  AnswerBuilder(AnswerQueryPtr query, const Question& question);
  Status Begin(const std::vector<query::ResultColumn>& columns) override;
  Status Row(std::span<const Datum> cells) override;
  // `previous` may be null. If the query's keys have once failed to tell its rows apart, they are
  // not tried again.
  std::shared_ptr<Answer> Finish(const Answer* previous);

 private:
  [[nodiscard]] bool KeysDiffer() const;
  // Gives each row a column _key that is made of its values.
  void MakeKeys();

  bool masks_;
  std::shared_ptr<Answer> answer_;
  std::vector<bool> masked_;  // by column
  size_t bytes_ = 0;
};

// Numbers the rows of `next`, which was read at `snapshot_seq` and has no predecessor that its
// subscribers could build on. `last_seq`: the highest that they have seen.
void BeginAnswer(int64_t snapshot_seq, int64_t last_seq, Answer* next);
struct DifferenceBody {
  int64_t seq;
  std::string bytes;
};
// The same for a successor with the same columns. Returns the bodies of the messages that turn
// `previous` into `next`: none if they are equal.
std::vector<DifferenceBody> ContinueAnswer(const Answer& previous, int64_t snapshot_seq,
                                           Answer* next);

}  // namespace kalamdb::live

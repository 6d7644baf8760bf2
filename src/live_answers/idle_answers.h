// The answers of one feed that are not due, and which of them a commit concerns.
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "shard/change_set.h"

namespace kalamdb::live {

struct SharedAnswer;

// The rows of a table that an answer depends on: those with one value in one column, or all.
struct Trigger {
  uint32_t column = 0;  // its id; 0: all rows
  size_t hash = 0;      // of the value's expr::EqualityKey

  static Trigger Of(uint32_t column, std::string_view key) {
    return {column, std::hash<std::string_view>()(key)};
  }
  auto operator<=>(const Trigger&) const = default;
};

class IdleAnswers {
 public:
  void Add(Trigger trigger, SharedAnswer* answer) { answers_.emplace(trigger, answer); }
  void Remove(Trigger trigger, SharedAnswer* answer) { answers_.erase({trigger, answer}); }

  // These two call `wake` for answers and remove them. After an exception, the rest stays.
  using Wake = std::function<void(SharedAnswer&)>;
  void WakeAll(const Wake& wake);
  // Those that the changes may concern. The work for the others is bounded.
  void WakeFor(const shard::ChangeSet& set, const Wake& wake);

 private:
  void WakeOf(Trigger trigger, const Wake& wake);
  // False: it cannot tell whom the changes concern, or that is too much work.
  bool WakeByValues(const shard::ChangeSet& set, const Wake& wake);

  std::set<std::pair<Trigger, SharedAnswer*>> answers_;
};

}  // namespace kalamdb::live

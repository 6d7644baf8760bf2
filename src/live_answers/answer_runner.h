// Computes the answers to one question, one after the other: from the changes since the last one
// where its groups are kept (query/kept_groups.h), and otherwise by running the query again. For
// one worker at a time.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "live_answers/answer.h"
#include "live_answers/answer_deps.h"
#include "shard/change_set.h"

namespace kalamdb::query {
class KeptGroups;
}

namespace kalamdb::live {

// What was committed to the tables of a query, in order.
struct Committed {
  std::vector<shard::ChangeSetPtr> sets;
  bool lost = false;  // some changes were dropped, so the table has to be read
};

class AnswerRunner {
 public:
  // Both outlive it.
  AnswerRunner(const AnswerDeps* deps, const Question* question);
  ~AnswerRunner();

  // Binds the query if it is not bound, or stale. True: it did.
  Result<bool> Bind(const StopToken& stop);
  [[nodiscard]] const AnswerQueryPtr& query() const { return query_; }
  // Whether Run uses the committed changes. It then needs all changes since Bind.
  [[nodiscard]] bool reads_changes() const { return query_ != nullptr && plan_ == nullptr; }

  struct Outcome {
    AnswerPtr answer;   // null: the previous one still holds
    bool anew = false;  // it has other columns, or is the first
    std::vector<DifferenceBody> differences;
    std::optional<int64_t> expires_millis;  // when an event leaves one of its tables, Unix time
  };
  // `previous` may be null. kRetry: bind again.
  Result<Outcome> Run(const Committed& committed, const Answer* previous, const StopToken& stop);
  // The memory that it keeps between runs. Call it only after a run that succeeded.
  [[nodiscard]] size_t memory_bytes() const;

 private:
  Status Compute(const Committed& committed, query::RunContext* context, AnswerBuilder* builder);
  Status UpdateGroups(const Committed& committed, query::RunContext* context);
  // False: the groups have to be read anew.
  bool ApplyToGroups(const Committed& committed, const query::RunContext& context);
  Status TakeSnapshot(query::RunContext* context);
  Status RunPlan(query::RunContext context, AnswerBuilder* builder);
  Result<std::optional<int64_t>> NextExpiry(const query::RunContext& context) const;
  [[nodiscard]] query::AnalyticalEngine* analytics() const;

  const AnswerDeps& deps_;
  const Question& question_;
  AnswerQueryPtr query_;
  query::SelectPlanPtr plan_;                  // null while groups are kept
  std::unique_ptr<query::KeptGroups> groups_;  // null: they have to be read
  int64_t seq_ = 0;                            // the newest change that the answer includes
};

}  // namespace kalamdb::live

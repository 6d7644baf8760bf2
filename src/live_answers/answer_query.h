// A live query that does more than choose rows of one table, bound for one role. It does not depend
// on a user: each run names its own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "live_answers/answer_keys.h"
#include "live_answers/idle_answers.h"
#include "live_protocol/wire_writer.h"
#include "query/select.h"

namespace kalamdb::query {
struct GroupingPlan;
}

namespace kalamdb::live {

// What a subscriber asks. Subscribers with equal questions share one answer.
struct Question {
  std::string sql;
  std::string default_ns;  // empty: every table has to be named with its namespace
  Role role = Role::kUser;
  Serialization serialization = Serialization::kJson;
  std::string user;     // empty unless the answer is known to be personal
  uint64_t serial = 0;  // set by the book for a subscriber who cannot share the kept answer
  auto operator<=>(const Question&) const = default;
};

// Why a live query is refused that names `table` without a namespace, and has no default one.
std::string DescribeBareName(std::string_view table);

// Immutable.
struct AnswerQuery {
  sql::SelectPtr select;  // with its keys
  AnswerKeys keys;
  bool ordered = false;
  query::PlanOptions options;
  // One of the two is set.
  std::shared_ptr<const query::GroupingPlan> grouping;
  query::SelectPlanPtr plan;
  // The tables that the query reads, then those that their policies read. Not empty.
  std::vector<catalog::TablePtr> tables;
  Trigger trigger;  // for the first of `tables`; any change of the others concerns the answer
  // Another account of the same role may get another answer: the query reads rows that have owners
  // or policies, or it asks who the user is.
  bool personal = false;
  bool reads_clock = false;  // through a policy: a kept answer may show rows whose right has ended
  std::optional<uint64_t> views_version;  // of the catalog; none: it reads no view
  size_t memory_bytes = 0;                // about, without `plan`

  // Whether a table or a view was changed since it was bound.
  [[nodiscard]] bool IsStale(const catalog::Catalog& catalog) const;
};
using AnswerQueryPtr = std::shared_ptr<const AnswerQuery>;

// On a worker. `analytics` may be null. Errors are those of PlanSelect, kInvalidSql for what
// changes without a commit, and kInvalidOperation for system tables.
Result<AnswerQueryPtr> BindAnswer(const query::Sources& sources, query::AnalyticalEngine* analytics,
                                  const Question& question, WorkMeter* work);

}  // namespace kalamdb::live

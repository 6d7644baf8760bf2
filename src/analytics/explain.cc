// EXPLAIN of an analytical plan: how our tables are read, then what DuckDB makes of the rest.
#include "analytics/plan.h"
#include "analytics/short_scans.h"
#include "query/explanation.h"

namespace kalamdb::analytics {
namespace {

// DuckDB answers EXPLAIN with rows of a kind and a text.
class PlanTexts final : public query::ResultSink {
 public:
  Status Begin(const std::vector<query::ResultColumn>&) override { return {}; }
  Status Row(std::span<const Datum> cells) override {
    text += cells[1].text();
    return {};
  }
  std::string text;
};

}  // namespace

Status AnalyticalPlan::Explain(query::Explanation* out) const {
  out->Step("Analytical engine");
  AnalyticalStatement question = statement_;
  KDB_ASSIGN_OR_RETURN(ShortScans shortened, ShortenScans(statement_, statement_.pages,
                                                          runner_->sources(), out->context()));
  question.scans = std::move(shortened.scans);
  // The run below must not apply them again.
  question.pages.clear();
  question.semi_joins.clear();
  question.range_joins.clear();
  for (size_t i = 0; i < question.scans.size(); ++i) {
    const ScanSource& scan = question.scans[i];
    KDB_RETURN_IF_ERROR(out->Table(scan.lookup, scan.spec, statement_.scans[i].spec.predicate));
  }
  question.sql = (out->analyze ? "EXPLAIN ANALYZE " : "EXPLAIN ") + statement_.sql;
  question.only_explains = !out->analyze;
  question.columns.assign(2, {});
  PlanTexts answer;
  KDB_RETURN_IF_ERROR(AnalyticalPlan(runner_, std::move(question), query::PlanOptions())
                          .Run(out->context(), answer, nullptr));
  out->ran = out->analyze;
  out->AddPart("duckdb_plan", std::move(answer.text));
  return {};
}

}  // namespace kalamdb::analytics

// What EXPLAIN answers: how a plan finds and computes its rows, in words and with estimates.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "binder/binder.h"
#include "binder/context.h"
#include "binder/relations.h"
#include "scan/scan.h"
#include "shard/row_counts.h"

namespace kalamdb::query {

// A plan describes here what it would do. Explaining changes nothing, and reads rows only to count
// them.
class Explanation {
 public:
  struct Part {
    std::string type;  // "physical_plan", "duckdb_plan"
    std::string text;
  };

  // `counts` may be null. All arguments must outlive the explanation. `context` is as for a run on
  // a worker.
  Explanation(const Sources& sources, const RunContext& context, shard::RowCounts* counts,
              bool analyze)
      : analyze(analyze), sources_(sources), context_(context), counts_(counts) {}

  // Adds a line to "physical_plan". The following lines are its input, and are indented one more
  // level.
  void Step(std::string text);
  // A table, how its rows are found, and what is evaluated on each. A leaf.
  Status Table(const TableLookup& from, const ScanSpec& scan) {
    return Table(from, scan, scan.predicate);
  }
  // `written`: the part of the scan's predicate that the statement has. The rest comes from joins,
  // and is not shown: it holds values of rows, which do not belong into a log of slow statements.
  Status Table(const TableLookup& from, const ScanSpec& scan, const expr::ExprPtr& written);
  // An ordered walk that is tried before the scan. A leaf.
  void FirstRows(const ScanSpec& walk);
  void AddPart(std::string type, std::string text) {
    others_.push_back({std::move(type), std::move(text)});
  }

  [[nodiscard]] const RunContext& context() const { return context_; }
  [[nodiscard]] std::vector<Part> Take();

  // EXPLAIN ANALYZE: an engine that measures its own steps runs the statement while it explains it,
  // and sets `ran`.
  const bool analyze;
  bool ran = false;

 private:
  void Line(size_t depth, std::string_view text);
  Status Rows(const ScanSpec& scan);

  const Sources& sources_;
  const RunContext& context_;
  shard::RowCounts* counts_;
  size_t depth_ = 0;
  std::string steps_;
  std::vector<Part> others_;
};

}  // namespace kalamdb::query

// What DuckDB's calls of our functions read during one run.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// Values of _seq, ascending.
using SeqList = std::shared_ptr<const std::vector<int64_t>>;

struct RunInputs {
  std::vector<ScanSource> scans;  // kdb_scan(n) reads the n-th
  // How many rows DuckDB should expect of each scan; 0: it is not told. Empty: 0 for all.
  std::vector<uint64_t> expected_rows;
  std::vector<SeqList> lists;  // kdb_listed(n, _seq) searches the n-th
  // Set when the rows go to a file. It learns how many rows and bytes of values each chunk has.
  // Its error ends the run.
  std::function<Status(size_t rows, size_t bytes)> check_chunk;
  bool only_explains = false;  // DuckDB writes out the plan and does not execute it
};

}  // namespace kalamdb::analytics

// Charges what a live query keeps in memory for as long as it lasts: its filter, and the
// definitions of its tables, which the catalog's cache could otherwise drop.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "base/memory_budget.h"
#include "catalog/table.h"

namespace kalamdb::live {

// Small things are free, so that other accounts' large ones cannot keep them out. The destructor
// gives the rest back. A null `budget` is no bound. Errors: kLimit.
class QueryMemory {
 public:
  Status HoldFilter(MemoryBudget* budget, size_t bytes);
  // A version of a table is charged once, however many queries hold it.
  Status HoldTable(MemoryBudget* budget, const catalog::TableInfo& table);

 private:
  std::vector<std::shared_ptr<const MemoryClaim>> claims_;
};

}  // namespace kalamdb::live

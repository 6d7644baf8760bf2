#include "ddl/ignored_clauses.h"

#include <fmt/format.h>

namespace kalamdb::ddl {

query::Report WithIgnoredClauses(query::Report report, const std::vector<std::string>& clauses) {
  if (clauses.empty()) return report;
  report.message += fmt::format(" (without effect: {})", fmt::join(clauses, ", "));
  report.warns = true;
  return report;
}

}  // namespace kalamdb::ddl

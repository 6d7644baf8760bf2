// What the leading words of a statement say about it. The parser shows this to its caller before it
// reads the rest, so that a sender without the right never reaches the parser of that statement.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/status.h"

namespace kalamdb::sql {

// What a statement works on.
enum class Subject : uint8_t {
  kOrdinary,  // anybody may have it parsed; the code that runs it checks the rights
  kSettings,
  kJobs,
  kNamespaces,
  kAccounts,
  kStorages,
  kSegments,  // flushing and compacting
  kBackup,
  kRestore,
  kCluster,
  kTopics,
  kViews,
  kRoutinesAndGrants,
  kPlans,      // EXPLAIN
  kInternals,  // SHOW ALL, SHOW COLUMNS, and DESCRIBE without TABLE
};

struct Heading {
  Subject subject = Subject::kOrdinary;
  std::string_view words;     // in upper case, as in "CREATE VIEW"
  bool impersonates = false;  // EXECUTE AS USER wraps the statement
};

// An error ends the parsing. Queries, INSERT, UPDATE and DELETE are parsed without asking.
using HeadingCheck = std::function<Status(const Heading&)>;

}  // namespace kalamdb::sql

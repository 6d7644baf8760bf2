// What a statement without rows tells its client. The message is for people; whatever a program
// needs has a member of its own.
#pragma once

#include <string>
#include <vector>

namespace kalamdb::query {

struct Report {
  std::string message;
  std::vector<std::string> job_ids = {};  // of the jobs that go on with the statement's work
  std::string namespace_id = {};          // the one that USE has chosen
  bool warns = false;                     // a part of the work has no effect, or is not done yet

  // Appends the report of a further step of the same statement.
  void Add(const Report& step) {
    message += (message.empty() ? "" : "; ") + step.message;
    job_ids.insert(job_ids.end(), step.job_ids.begin(), step.job_ids.end());
    warns = warns || step.warns;
  }
};

}  // namespace kalamdb::query

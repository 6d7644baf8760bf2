// How far a job has come that deletes data and then frees its space, as JobContext::progress
// stores it:
//
//   ""                  nothing is done
//   "rows <count>"      the job may have deleted a part of the rows
//   "files <count>"     the job has counted something, and still has to delete files
//   "<write>"           the data is gone since that write of the store
//   "<write> <count>"   both
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kalamdb::jobs {

struct ReclaimProgress {
  std::optional<uint64_t> deleted_by;  // see storage::ReclaimRequest
  std::optional<uint64_t> count;       // for the job's message: rows or bytes
  bool amid_rows = false;              // the form "rows <count>"

  // What cannot be read counts as not done.
  static ReclaimProgress Parse(std::string_view text);
  [[nodiscard]] std::string Text() const;
};

}  // namespace kalamdb::jobs

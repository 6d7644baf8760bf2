#include "jobs/reclaim_progress.h"

#include "base/whole_number.h"

namespace kalamdb::jobs {

ReclaimProgress ReclaimProgress::Parse(std::string_view text) {
  const size_t blank = text.find(' ');
  return {ParseWhole<uint64_t>(text.substr(0, blank)),
          blank == text.npos ? std::nullopt : ParseWhole<uint64_t>(text.substr(blank + 1)),
          text.starts_with("rows ")};
}

std::string ReclaimProgress::Text() const {
  if (amid_rows) return "rows " + std::to_string(count.value_or(0));
  if (!count) return deleted_by ? std::to_string(*deleted_by) : std::string();
  return (deleted_by ? std::to_string(*deleted_by) : "files") + " " + std::to_string(*count);
}

}  // namespace kalamdb::jobs

#include "system/running_statements.h"

#include <fmt/format.h>

#include "base/characters.h"
#include "base/whole_number.h"

namespace kalamdb::system {

std::unique_ptr<RunningStatements::Listed> RunningStatements::Begin(std::string_view user,
                                                                    std::string_view ns,
                                                                    std::string_view sql) {
  std::unique_ptr<Listed> listed(new Listed(this));
  RunningStatement& about = listed->about_;
  about.user = user;
  about.ns = ns;
  about.sql = CutAtCharacter(sql, kShownSqlBytes);
  about.began_micros = clock_->MonotonicMicros();
  const std::lock_guard lock(mutex_);
  about.id = ++last_id_;
  all_.emplace(about.id, listed.get());
  return listed;
}

void RunningStatements::Listed::Leave() {
  const std::lock_guard lock(in_->mutex_);
  in_->all_.erase(about_.id);
}

Status RunningStatements::Kill(std::string_view id, std::string_view asker, bool is_admin) {
  const uint64_t number = ParseWhole<uint64_t>(id).value_or(0);  // ids begin at 1
  const std::lock_guard lock(mutex_);
  const auto at = all_.find(number);
  // Another user's statement gets the same answer as a missing one, so that nothing is revealed.
  if (at == all_.end() || (!is_admin && at->second->about_.user != asker)) {
    return NotFound(fmt::format("No statement '{}' is running", id));
  }
  at->second->killed_ = true;
  return {};
}

std::vector<RunningStatement> RunningStatements::List() const {
  const std::lock_guard lock(mutex_);
  std::vector<RunningStatement> out;
  for (const auto& [id, listed] : all_) out.push_back(listed->about_);
  return out;
}

}  // namespace kalamdb::system

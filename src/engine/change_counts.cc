#include "engine/change_counts.h"

#include <algorithm>

namespace kalamdb::engine {

void ChangeCounts::Add(const sql::Statement& statement, const StatementResult& result,
                       bool in_transaction) {
  const auto newest = [this](const std::string& name) {
    return std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                        [&](const auto& s) { return s.first == name; });
  };
  if (const auto* rows = std::get_if<RowsChanged>(&result)) {
    (in_transaction ? staged_ : changed_)[static_cast<size_t>(rows->kind)] += rows->count;
  } else if (std::holds_alternative<sql::Commit>(statement.body)) {
    KeepStaged();
  } else if (std::holds_alternative<sql::Rollback>(statement.body)) {
    staged_ = {};
    savepoints_.clear();
  } else if (const auto* set = std::get_if<sql::SetSavepoint>(&statement.body)) {
    savepoints_.emplace_back(set->name, staged_);
  } else if (const auto* back = std::get_if<sql::RollbackTo>(&statement.body)) {
    const auto found = newest(back->name);
    staged_ = found == savepoints_.rend() ? Counts{} : found->second;
    savepoints_.erase(found.base(), savepoints_.end());
  } else if (const auto* release = std::get_if<sql::ReleaseSavepoint>(&statement.body)) {
    const auto found = newest(release->name);
    if (found != savepoints_.rend()) savepoints_.erase(found.base() - 1, savepoints_.end());
  }
}

void ChangeCounts::KeepStaged() {
  for (size_t k = 0; k < changed_.size(); ++k) changed_[k] += std::exchange(staged_[k], 0);
  savepoints_.clear();
}

void ChangeCounts::WriteTo(Answer* answer, std::string_view as_user) const {
  for (size_t k = 0; k < changed_.size(); ++k) {
    if (changed_[k] != 0) answer->Changed(static_cast<query::DmlKind>(k), changed_[k], as_user);
  }
}

}  // namespace kalamdb::engine

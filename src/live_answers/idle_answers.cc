#include "live_answers/idle_answers.h"

#include <algorithm>
#include <vector>

#include "catalog/stored_row.h"
#include "expr/equality.h"

namespace kalamdb::live {

void IdleAnswers::WakeAll(const Wake& wake) {
  for (; !answers_.empty(); answers_.erase(answers_.begin())) wake(*answers_.begin()->second);
}

void IdleAnswers::WakeOf(Trigger trigger, const Wake& wake) {
  auto at = answers_.lower_bound({trigger, nullptr});
  for (; at != answers_.end() && at->first == trigger; at = answers_.erase(at)) wake(*at->second);
}

void IdleAnswers::WakeFor(const shard::ChangeSet& set, const Wake& wake) {
  WakeOf({}, wake);
  if (!answers_.empty() && !WakeByValues(set, wake)) WakeAll(wake);
}

bool IdleAnswers::WakeByValues(const shard::ChangeSet& set, const Wake& wake) {
  // It runs on an I/O thread.
  constexpr size_t kMostColumns = 16, kMostValues = 1024;
  std::vector<std::pair<uint32_t, size_t>> columns;  // ids and ordinals
  for (auto at = answers_.begin(); at != answers_.end();) {
    const uint32_t id = at->first.column;
    const std::optional<size_t> ordinal = set.table->schema->FindById(id);
    if (!ordinal || columns.size() == kMostColumns) return false;
    columns.emplace_back(id, *ordinal);
    if (id == UINT32_MAX) break;
    at = answers_.lower_bound({{id + 1}, nullptr});
  }
  // A set without changes tells that events were evicted.
  if (set.changes.empty() || set.changes.size() * columns.size() > kMostValues) return false;
  catalog::StoredRow row(*set.table);
  const auto wake_for = [&](std::string_view encoded) {
    if (!row.Set(encoded).ok()) return false;
    for (const auto& [id, ordinal] : columns)
      WakeOf(Trigger::Of(id, expr::EqualityKey(row.Column(ordinal))), wake);
    return true;
  };
  using Kind = shard::RowChange::Kind;
  return std::ranges::all_of(set.changes, [&](const shard::RowChange& change) {
    return (change.kind == Kind::kInsert || wake_for(change.old_row)) &&
           (change.kind == Kind::kDelete || wake_for(change.new_row));
  });
}

}  // namespace kalamdb::live

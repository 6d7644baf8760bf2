#include "scan/walk_rest.h"

#include <algorithm>
#include <utility>

#include "catalog/index_key.h"
#include "scan/visibility.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::query {

WalkRest::WalkRest(const ScanSpec& spec, const RunContext& context, const storage::RowRange& range)
    : table_(*spec.table),
      index_(range.by_index ? &table_.indexes[spec.path.index] : nullptr),
      by_seq_(range.by_seq),
      reverse_(range.reverse),
      prefix_(range.prefix),
      lower_(range.lower),
      upper_(range.upper) {
  if (index_ != nullptr) AppendVisibleEntries(table_, *index_, context, &entries_);
}

std::string WalkRest::PlaceOfSeq(int64_t seq) const {
  std::string place = prefix_;
  storage::AppendSeqKey(&place, seq);
  return place;
}

Result<std::optional<std::string>> WalkRest::PlaceOf(std::string_view key,
                                                     const StoredRow& row) const {
  if (by_seq_) return std::optional(PlaceOfSeq(row.view().seq()));
  if (index_ == nullptr) return std::optional(prefix_ + std::string(key));
  KDB_ASSIGN_OR_RETURN(std::optional<catalog::IndexEntry> entry,
                       catalog::IndexEntryOf(table_, *index_, entries_, row, key));
  return entry ? std::optional(std::move(entry->key)) : std::nullopt;
}

Status WalkRest::Pass(std::string_view key, const StoredRow& row) {
  KDB_ASSIGN_OR_RETURN(std::optional<std::string> place, PlaceOf(key, row));
  if (!place) return Corruption("an index has an entry of a row that it leaves out");
  reverse_ ? upper_ = std::move(*place) : lower_ = std::move(*place) + '\0';
  return {};
}

Result<size_t> WalkRest::CostOf(const std::vector<std::string>& keys, const storage::ReadView& view,
                                WorkMeter* work) const {
  constexpr size_t kHotRowsOfColdRow = 100;  // if the cold rows are scattered
  if (index_ == nullptr) return by_seq_ ? keys.size() : 0;
  size_t cost = 0;
  std::string stored;
  for (const std::string& key : keys) {
    KDB_ASSIGN_OR_RETURN(const bool found, view.GetHeader(key, &stored, work));
    cost += found && IsColdHeader(stored) ? kHotRowsOfColdRow : 1;
  }
  return cost;
}

Result<bool> WalkRest::Arrange(std::vector<std::string>* keys, const storage::ReadView& view,
                               WorkMeter* work) const {
  if (!fetches_rows()) {
    std::erase_if(*keys, [this](const std::string& key) { return !IsAhead(key); });
    if (reverse_) std::ranges::reverse(*keys);
    return true;
  }
  constexpr size_t kMostPlaceBytes = 8 << 20;
  size_t place_bytes = 0;
  std::vector<std::pair<std::string, std::string>> placed;  // places and keys
  const auto add = [&](std::string place, std::string key) {
    if (!IsAhead(place)) return;
    place_bytes += place.size();
    placed.emplace_back(std::move(place), std::move(key));
  };
  storage::RowBatch rows;
  StoredRow row(table_);
  const auto add_rows = [&]() -> Status {
    while (!rows.empty()) {
      KDB_ASSIGN_OR_RETURN(storage::ColdRow* const one, view.Take(&rows, work));
      KDB_RETURN_IF_ERROR(row.Set(one->row));
      KDB_ASSIGN_OR_RETURN(auto place,
                           PlaceOf(std::string_view(one->key).substr(prefix_.size()), row));
      if (place) add(std::move(*place), std::move(one->key));
    }
    return {};
  };
  for (std::string& key : *keys) {
    if (place_bytes > kMostPlaceBytes) return false;
    std::string stored;
    KDB_ASSIGN_OR_RETURN(const bool found, view.GetHeader(key, &stored, work));
    if (!work->Spend(kUnitsPerRow)) return work->status();
    if (!found) continue;
    KDB_ASSIGN_OR_RETURN(const RowView header, RowView::Parse(stored));
    if (header.deleted()) continue;
    if (by_seq_) {
      add(PlaceOfSeq(header.seq()), std::move(key));
      continue;
    }
    rows.Add(std::move(key), std::move(stored));
    if (rows.full()) KDB_RETURN_IF_ERROR(add_rows());
  }
  KDB_RETURN_IF_ERROR(add_rows());
  std::ranges::sort(placed);
  if (reverse_) std::ranges::reverse(placed);
  keys->clear();
  for (auto& [place, key] : placed) keys->push_back(std::move(key));
  return true;
}

}  // namespace kalamdb::query

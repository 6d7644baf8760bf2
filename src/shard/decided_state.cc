#include "shard/decided_state.h"

#include <algorithm>
#include <utility>

namespace kalamdb::shard {

void DecidedState::Index() {
  for (; indexed_ < records_.size(); ++indexed_) {
    const storage::WriteBatch* const record = records_[indexed_];
    record->ForEach([&](const storage::BatchedWrite& w) {
      if (w.kind != storage::WriteKind::kPut && w.kind != storage::WriteKind::kDelete) return;
      Entries& entries = entries_[std::to_underlying(w.family)];
      entries.erase(w.key);  // its key lies in an older record
      entries.emplace(w.key, Entry{record, w});
    });
  }
}

void DecidedState::Pop() noexcept {
  const storage::WriteBatch* const record = records_.front();
  records_.pop_front();
  if (indexed_ != 0) --indexed_;
  if (std::ranges::all_of(entries_, [](const Entries& e) { return e.empty(); })) return;
  record->ForEach([&](const storage::BatchedWrite& w) {
    Entries& entries = entries_[std::to_underlying(w.family)];
    const auto entry = entries.find(w.key);
    if (entry != entries.end() && entry->second.record == record) entries.erase(entry);
  });
}

void DecidedState::Shrink(size_t max_bytes) {
  for (Entries& entries : entries_) {
    if (entries.bucket_count() * sizeof(void*) > max_bytes) Entries().swap(entries);
  }
}

const storage::BatchedWrite* DecidedState::FindInFlight(storage::Family family,
                                                        std::string_view key) const {
  if (records_.empty()) return nullptr;
  const Entries& entries = entries_[std::to_underlying(family)];
  const auto entry = entries.find(key);
  return entry == entries.end() ? nullptr : &entry->second.write;
}

Result<bool> DecidedState::Get(storage::Family family, std::string_view key,
                               std::string* value) const {
  if (const storage::BatchedWrite* const write = FindInFlight(family, key)) {
    value->assign(write->value);
    return write->kind == storage::WriteKind::kPut;
  }
  KDB_ASSIGN_OR_RETURN(const bool found, store_->Get(family, key, nullptr, value));
  if (!found) value->clear();
  return found;
}

}  // namespace kalamdb::shard

#include "scan/entry_window.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "storage/keys.h"

namespace kalamdb::query {
namespace {

// In the units of a WorkMeter.
constexpr uint64_t kUnitsPerEntry = 300, kUnitsPerSeek = 4000, kUnitsPerIterator = 12000;
// This many steps cost as much as one seek.
constexpr size_t kStepsPerSeek = 24;
constexpr size_t kHeadBytes = 2 * sizeof(uint32_t);

}  // namespace

bool EntryWindow::MoveTo(std::string_view key) {
  if (on_entry_ && key_ >= key) return true;
  while (Step()) {
    if (key_ < key) continue;
    ++stops_;
    return true;
  }
  return Read(key);
}

bool EntryWindow::Next() {
  if (!Step()) return Read(std::string(key_) + '\0');
  ++stops_;
  return true;
}

void EntryWindow::Rewind() {
  rest_ = {};
  on_entry_ = complete_ = false;
}

bool EntryWindow::Step() {
  on_entry_ = !rest_.empty();
  if (!on_entry_) return false;
  key_ = rest_.substr(kHeadBytes, LoadFixed<uint32_t>(rest_.data()));
  value_ = rest_.substr(kHeadBytes + key_.size(), LoadFixed<uint32_t>(rest_.data() + 4));
  rest_.remove_prefix(kHeadBytes + key_.size() + value_.size());
  return true;
}

bool EntryWindow::Read(std::string_view key) {
  expr::EvalFrame& frame = *source_->frame;
  if (complete_ || !frame.error.ok()) return false;
  complete_ = true;
  if (!frame.Spend(kUnitsPerSeek + (iterator_ ? 0 : kUnitsPerIterator))) return false;
  seek_.resize(shared_);
  if (!iterator_) {
    iterator_ = source_->store->NewIterator(source_->family, seek_, storage::PrefixEnd(seek_),
                                            source_->snapshot);
  }
  iterator_->Seek(seek_.append(key));
  // A walk that stops often gets more next time, and one that leaps gets less.
  size_t left = kStepsPerSeek * std::exchange(stops_, 1);
  for (copies_.clear(); iterator_->Valid(); iterator_->Next()) {
    const std::string_view rest = iterator_->key().substr(shared_), value = iterator_->value();
    const size_t bytes = copies_.size() + kHeadBytes + rest.size() + value.size();
    if (bytes > held_) {
      const size_t room = std::max(bytes, std::min(2 * held_, source_->window_bytes));
      if (!source_->hold(room - held_)) break;
      copies_.reserve(held_ = room);
    }
    if (!frame.Spend(kUnitsPerEntry + value.size())) break;
    char head[kHeadBytes];
    StoreFixed(head, static_cast<uint32_t>(rest.size()));
    StoreFixed(head + 4, static_cast<uint32_t>(value.size()));
    for (const std::string_view part : {std::string_view(head, kHeadBytes), rest, value}) {
      copies_.insert(copies_.end(), part.begin(), part.end());
    }
    if (--left == 0 || bytes >= source_->window_bytes) {
      complete_ = false;
      break;
    }
  }
  frame.Fail(iterator_->status());
  if (!source_->keeps_iterators) iterator_.reset();
  rest_ = {copies_.data(), copies_.size()};
  return Step();
}

}  // namespace kalamdb::query

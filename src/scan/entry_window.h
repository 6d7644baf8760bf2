// Walks forward over a range of the store, and holds copies of the next few entries.
//
// An iterator of the store keeps one data block of each file that it merges, whoever owns the
// entries in it. That memory cannot be counted, and a search has one walk for each of its words. A
// window can release its iterator between reads, and knows how much memory it holds.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "expr/expr.h"
#include "storage/hot_store.h"

namespace kalamdb::query {

// State that the windows of one search share. It must outlive them.
struct WindowSource {
  const storage::HotStore* store;
  storage::Family family;
  const storage::Snapshot* snapshot;
  expr::EvalFrame* frame;  // is charged for the work, and receives errors
  // Asks whether the windows may hold this many more bytes. A window that is refused ends.
  std::function<bool(size_t)> hold;
  size_t window_bytes = 0;       // a read stops at the entry that reaches this size
  bool keeps_iterators = false;  // makes reads cheaper; for few windows only
};

class EntryWindow {
 public:
  // Walks the keys that begin with `prefix`. The methods take and return keys without it.
  EntryWindow(const WindowSource* source, std::string prefix)
      : source_(source), seek_(std::move(prefix)), shared_(seek_.size()) {}

  // Moves to the first entry at or after `key`, never backwards. False: there is none, or an error
  // occurred.
  bool MoveTo(std::string_view key);
  // From an entry to the next one.
  bool Next();
  // Back to before the first entry.
  void Rewind();
  [[nodiscard]] bool on_entry() const { return on_entry_; }
  // The current entry; valid until the next move.
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return value_; }

 private:
  // To the next copy. False: there is none.
  bool Step();
  // Replaces the copies with the entries from `key` on, and steps to the first.
  bool Read(std::string_view key);

  const WindowSource* source_;
  std::string seek_;
  size_t shared_;  // bytes of the prefix
  std::optional<storage::Iterator> iterator_;
  std::vector<char>
      copies_;  // of each entry: the lengths of key and value, 4 bytes each; key; value
  std::string_view rest_, key_, value_;  // into `copies_`
  size_t held_ = 0;                      // bytes that the source has granted
  size_t stops_ = 2;                     // at how many of the copies a move has ended
  bool on_entry_ = false;
  bool complete_ = false;  // no entry lies behind the copies
};

}  // namespace kalamdb::query

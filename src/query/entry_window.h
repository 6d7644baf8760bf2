// Walks forward over a range of the store, and holds copies of the next few entries.
//
// An iterator of the store keeps one data block of each file that it merges, whoever's entries lie
// in it. Nobody can count that memory, and a search has a walk for each of its words. A window can
// let go of its iterator between reads, and knows what it holds.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "expr/expr.h"
#include "storage/hot_store.h"

namespace kalamdb::query {

// What the windows of one search share. It outlives them.
struct WindowSource {
  const storage::HotStore* store;
  storage::Family family;
  const storage::Snapshot* snapshot;
  expr::EvalFrame* frame;  // pays, and has the errors
  // Whether the windows may hold so many bytes more. A window that may not is at its end.
  std::function<bool(size_t)> hold;
  size_t window_bytes = 0;       // a read ends with the entry that reaches them
  bool keeps_iterators = false;  // makes reads cheaper; for few windows only
};

class EntryWindow {
 public:
  // Of the keys that begin with `prefix`. Keys below are what follows it.
  EntryWindow(const WindowSource* source, std::string prefix)
      : source_(source), seek_(std::move(prefix)), shared_(seek_.size()) {}

  // To the first entry at or behind `key`, never backwards. False: there is none, or it has failed.
  bool MoveTo(std::string_view key);
  // From an entry to the next one.
  bool Next();
  // Back to before the first entry.
  void Rewind();
  [[nodiscard]] bool on_entry() const { return on_entry_; }
  // Of the entry at hand; valid until the next move.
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

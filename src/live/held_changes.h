// The changes that one subscription holds back until its client has the last page.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kalamdb::live {

using SharedBytes = std::shared_ptr<const std::string>;

// One pointer while it is empty, as it is for nearly all subscriptions.
class HeldChanges {
 public:
  struct Change {
    int64_t seq;
    SharedBytes body;  // shared with other subscriptions
  };

  void Add(int64_t seq, SharedBytes body) {
    if (state_ == nullptr) state_ = std::make_unique<State>();
    state_->changes.push_back({seq, std::move(body)});
    state_->bytes += state_->changes.back().body->size() + sizeof(Change);
  }
  [[nodiscard]] size_t bytes() const { return state_ == nullptr ? 0 : state_->bytes; }
  [[nodiscard]] bool empty() const { return bytes() == 0; }
  void Clear() { state_.reset(); }
  // All of them, in the order of Add; none is held afterwards.
  [[nodiscard]] std::vector<Change> Take() {
    const std::unique_ptr<State> state = std::move(state_);
    return state == nullptr ? std::vector<Change>() : std::move(state->changes);
  }

 private:
  struct State {
    std::vector<Change> changes;
    size_t bytes = 0;
  };
  std::unique_ptr<State> state_;
};

}  // namespace kalamdb::live

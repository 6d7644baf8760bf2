// The changes that one subscription holds back until its client has the last page.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "live_protocol/server_messages.h"

namespace kalamdb::live {

// One pointer while it is empty, as it is for nearly all subscriptions.
class HeldChanges {
 public:
  void Add(int64_t seq, SharedBytes body) {
    if (state_ == nullptr) state_ = std::make_unique<State>();
    state_->changes.push_back({seq, std::move(body)});
    state_->bytes += state_->changes.back().body->size() + sizeof(EncodedChange);
  }
  [[nodiscard]] size_t bytes() const { return state_ == nullptr ? 0 : state_->bytes; }
  [[nodiscard]] bool empty() const { return bytes() == 0; }
  void Clear() { state_.reset(); }
  // All of them, in the order of Add; none is held afterwards.
  [[nodiscard]] std::vector<EncodedChange> Take() {
    const std::unique_ptr<State> state = std::move(state_);
    return state == nullptr ? std::vector<EncodedChange>() : std::move(state->changes);
  }

 private:
  struct State {
    std::vector<EncodedChange> changes;
    size_t bytes = 0;
  };
  std::unique_ptr<State> state_;
};

}  // namespace kalamdb::live

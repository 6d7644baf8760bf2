// Segments and writev.
#include "net/output_queue.h"

#include <utility>
#include <vector>

namespace kalamdb::net {

namespace {

constexpr size_t kJoinBelow = 2048;      // pieces smaller than this are copied behind the last one
constexpr size_t kSegmentBytes = 65536;  // and begin a new segment beyond this
constexpr size_t kMaxVectors = 64;
constexpr size_t kLargestSpare = 4096;  // bytes

}  // namespace

struct OutputQueue::State {
  struct Segment {
    std::string own;
    std::shared_ptr<const std::string> shared;
    [[nodiscard]] std::string_view view() const { return shared ? *shared : own; }
  };
  std::vector<Segment> segments;
  size_t first = 0;      // those before it are sent and empty
  size_t head_sent = 0;  // of the first segment
  size_t bytes = 0;
  size_t own_bytes = 0;  // of the segments that are not shared, sent in part or not
  SendMemory::Charge charge;
};

OutputQueue::Spares::Spares() = default;
OutputQueue::Spares::~Spares() = default;

void OutputQueue::Spares::Clear() {
  while (count_ != 0) states_[--count_].reset();
}

OutputQueue::OutputQueue() = default;
OutputQueue::~OutputQueue() = default;
OutputQueue::OutputQueue(OutputQueue&& other) noexcept = default;
OutputQueue& OutputQueue::operator=(OutputQueue&& other) noexcept = default;

size_t OutputQueue::bytes() const { return state_ ? state_->bytes : 0; }

size_t OutputQueue::held_bytes() const { return state_ ? state_->bytes + state_->head_sent : 0; }

void OutputQueue::ChargeTo(SendMemory* memory) {
  if (!state_) return;
  if (!state_->charge.counts()) state_->charge = SendMemory::Charge(memory);
  state_->charge.Set(state_->own_bytes);
}

bool OutputQueue::charged() const { return state_ && state_->charge.counts(); }

void OutputQueue::Clear() { state_.reset(); }

void OutputQueue::Recycle(Spares* spares) {
  auto& segments = state_->segments;
  const bool is_short = segments.size() == 1 && segments.capacity() == 1 && !segments[0].shared &&
                        segments[0].own.capacity() <= kLargestSpare;
  if (!is_short || spares == nullptr || spares->count_ == spares->states_.size()) return Clear();
  segments[0].own.clear();
  state_->first = state_->head_sent = state_->own_bytes = 0;
  state_->charge = {};
  spares->states_[spares->count_++] = std::move(state_);
}

void OutputQueue::Append(std::string_view bytes, Spares* spares) {
  if (bytes.empty()) return;
  if (!state_ && spares != nullptr && spares->count_ != 0) {
    state_ = std::move(spares->states_[--spares->count_]);
  }
  if (!state_) state_ = std::make_unique<State>();
  auto& segments = state_->segments;
  if (segments.empty() || segments.back().shared ||
      segments.back().own.size() + bytes.size() > kSegmentBytes) {
    segments.emplace_back();
  }
  segments.back().own.append(bytes);
  state_->own_bytes += bytes.size();
  state_->bytes += bytes.size();
}

void OutputQueue::AppendOwned(std::string bytes) {
  if (bytes.size() < kJoinBelow) return Append(bytes);
  if (!state_) state_ = std::make_unique<State>();
  state_->bytes += bytes.size();
  state_->own_bytes += bytes.size();
  state_->segments.push_back({std::move(bytes), nullptr});
}

void OutputQueue::AppendShared(std::shared_ptr<const std::string> bytes) {
  if (bytes->size() < kJoinBelow) return Append(*bytes);
  if (!state_) state_ = std::make_unique<State>();
  state_->bytes += bytes->size();
  state_->segments.push_back({{}, std::move(bytes)});
}

void OutputQueue::AppendQueue(OutputQueue other) {
  if (other.empty()) return;
  for (State::Segment& segment : other.state_->segments) {
    segment.shared ? AppendShared(std::move(segment.shared)) : AppendOwned(std::move(segment.own));
  }
}

OutputQueue::Outcome OutputQueue::Flush(Transport* transport, size_t* sent, Spares* spares) {
  *sent = 0;
  while (state_) {
    State& s = *state_;
    iovec vectors[kMaxVectors];
    size_t count = 0, offered = 0;
    for (size_t i = s.first; i < s.segments.size() && count < kMaxVectors; ++i) {
      std::string_view v = s.segments[i].view();
      if (count == 0) v.remove_prefix(s.head_sent);
      vectors[count++] = {const_cast<char*>(v.data()), v.size()};
      offered += v.size();
    }
    const ssize_t n = transport->Send(vectors, count);
    if (n < 0) return Outcome::kFailed;
    auto taken = static_cast<size_t>(n);
    *sent += taken;
    s.bytes -= taken;
    if (s.bytes == 0) {
      Recycle(spares);
      break;
    }
    const bool all = taken == offered;
    taken += s.head_sent;
    while (s.first < s.segments.size() && taken >= s.segments[s.first].view().size()) {
      taken -= s.segments[s.first].view().size();
      s.own_bytes -= s.segments[s.first].own.size();
      // Assigning an empty string would keep the buffer.
      std::exchange(s.segments[s.first++], {});
    }
    s.charge.Set(s.own_bytes);
    s.head_sent = taken;
    if (s.first >= kMaxVectors) {
      s.segments.erase(s.segments.begin(), s.segments.begin() + static_cast<ptrdiff_t>(s.first));
      s.first = 0;
    }
    if (!all) return Outcome::kBlocked;
  }
  return Outcome::kDrained;
}

}  // namespace kalamdb::net

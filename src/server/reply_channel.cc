// Crossing from worker threads to the I/O thread, with a bound for streams.
#include "server/reply_channel.h"

#include <chrono>
#include <optional>

#include "server/answered_stream.h"
#include "workers/workers.h"

namespace kalamdb::server {

namespace {
// How often a worker that waits for a slow reader looks whether its statement has to end.
constexpr std::chrono::milliseconds kStopLook(100);
constexpr int64_t kFairBytesPerSecond = 64 << 10;
constexpr size_t kMostQueuedAtOnce = 2 << 20;
}  // namespace

ReplyChannel::ReplyChannel(std::shared_ptr<IoLoop> loop, AnsweredStream* connection,
                           AnswerContext&& answer, bool framed)
    : loop_(std::move(loop)),
      connection_(connection),
      answer_(std::move(answer)),
      framed_(framed) {}

void ReplyChannel::Complete(Response&& response) {
  if (state_ != State::kOpen) return;
  if (loop_->InThread()) {
    // Another connection's pass may own the loop's buffer right now.
    if (!connection_ || loop_->driver == nullptr || loop_->driver == connection_) {
      state_ = State::kCompleted;
      if (connection_) {
        connection_->Guard([&, c = connection_] { c->OnAnswer(std::move(response)); });
      }
      return;
    }
  }
  Post(std::move(response));
}

void ReplyChannel::BeginAgain(Restart restart) {
  if (state_ == State::kOpen) Post(std::move(restart));
}

void ReplyChannel::Post(Outcome&& outcome) {
  outcome_ = std::make_unique<Outcome>(std::move(outcome));
  state_ = State::kCompleted;
  loop_->PostReply(shared_from_this());
}

void ReplyChannel::Resume(std::function<void()> rest) {
  resumed_ = std::move(rest);
  if (!loop_->PostReply(shared_from_this())) std::exchange(resumed_, nullptr)();
}

bool ReplyChannel::Begin(Response head) {
  if (state_ != State::kOpen || gone_.load(std::memory_order_acquire)) return false;
  state_ = State::kStreaming;
  auto streaming = std::make_unique<Streaming>();
  if (head.length) {
    framed_ = false;
    streaming->bound = kFileBound;
  }
  streaming->head = std::move(head);
  streaming_ = std::move(streaming);
  Schedule();
  return true;
}

bool ReplyChannel::Write(std::string chunk, StopToken* stop) {
  // The caller has counted the memory of a long chunk, so it stays here until most of it is sent.
  std::string_view rest = chunk;
  while (rest.size() > kMostQueuedAtOnce) {
    // An error can only follow the whole row.
    if (stop != nullptr && !stop->Check().ok()) stop = nullptr;
    if (!Queue(std::string(rest.substr(0, kStreamBound)), stop)) return false;
    rest.remove_prefix(kStreamBound);
  }
  return Queue(rest.size() == chunk.size() ? std::move(chunk) : std::string(rest), stop);
}

bool ReplyChannel::Queue(std::string chunk, StopToken* stop) {
  if (state_ != State::kStreaming) return false;
  if (chunk.empty()) return !gone_.load(std::memory_order_acquire);
  Streaming& s = *streaming_;
  {
    std::unique_lock lock(s.mutex);
    // The loop closes a connection that does not take bytes, which ends this wait.
    const auto may_go_on = [&] {
      return s.gone || gone_.load(std::memory_order_acquire) || s.chunk_bytes + s.unsent <= s.bound;
    };
    // A client that does not read costs its account nothing but the memory of the answer.
    std::optional<workers::WorkerPool::Pause> pause;
    if (!may_go_on()) pause.emplace(workers::kPausedByClients);
    if (stop == nullptr) s.room.wait(lock, may_go_on);
    if (stop != nullptr && !may_go_on()) {
      // A client that reads at this rate uses none of the statement's time. For a slower client,
      // only the extra time counts.
      const int64_t fair = static_cast<int64_t>(chunk.size()) * 1'000'000 / kFairBytesPerSecond;
      const auto begin = std::chrono::steady_clock::now();
      stop->Extend(fair);
      while (!may_go_on() && stop->Check().ok()) s.room.wait_for(lock, kStopLook, may_go_on);
      const auto waited = std::chrono::duration_cast<std::chrono::microseconds>(
          std::chrono::steady_clock::now() - begin);
      stop->Extend(std::min<int64_t>(0, waited.count() - fair));
    }
    if (s.gone || gone_.load(std::memory_order_acquire)) return false;
    if (framed_) {
      s.chunks.push_back(fmt::format("{:x}\r\n", chunk.size()));
      chunk += "\r\n";
    }
    s.chunk_bytes += chunk.size();
    s.chunks.push_back(std::move(chunk));
  }
  Schedule();
  return true;
}

void ReplyChannel::End() {
  if (state_ != State::kStreaming) return;
  state_ = State::kEnded;
  {
    std::lock_guard lock(streaming_->mutex);
    streaming_->ended = true;
  }
  Schedule();
}

void ReplyChannel::Abandon() noexcept {
  if (state_ == State::kOpen) {
    try {
      return Complete(Response::Json(
          500,
          "{\"status\":\"error\",\"results\":[],\"took\":0,\"error\":{\"code\":\"INTERNAL_ERROR\","
          "\"message\":\"SQL request failed\"}}"));
    } catch (const std::exception&) {
      // There is no memory for an error message.
    }
  }
  BreakOff();
}

void ReplyChannel::BreakOff() noexcept {
  if (state_ == State::kOpen) {
    state_ = State::kAbandoned;
    lost_ = true;
    loop_->PostReply(shared_from_this());
  }
  if (state_ != State::kStreaming) return;
  state_ = State::kAbandoned;
  {
    std::lock_guard lock(streaming_->mutex);
    streaming_->broken = true;
  }
  Schedule();
}

void ReplyChannel::Schedule() {
  {
    std::lock_guard lock(streaming_->mutex);
    if (streaming_->scheduled) return;
    streaming_->scheduled = true;
  }
  if (loop_->PostReply(shared_from_this())) return;
  std::lock_guard lock(streaming_->mutex);
  streaming_->gone = true;
}

void ReplyChannel::Deliver() {
  if (connection_) {
    connection_->Guard([this] { DeliverOnLoop(); });
  } else {
    DeliverOnLoop();
  }
}

void ReplyChannel::DeliverOnLoop() {
  if (resumed_) return std::exchange(resumed_, nullptr)();
  if (lost_) {
    if (connection_) connection_->Close();
    return;
  }
  if (const std::unique_ptr<Outcome> outcome = std::move(outcome_)) {
    memory_ = {};  // the client's next request may come before a worker has dropped this channel
    if (!connection_) return;
    if (auto* const response = std::get_if<Response>(outcome.get()))
      return connection_->OnAnswer(std::move(*response));
    return connection_->OnRestart(std::get<Restart>(std::move(*outcome)));
  }
  if (streaming_) DeliverStream();
}

void ReplyChannel::DeliverStream() {
  Streaming& s = *streaming_;
  delivering_ = true;
  std::vector<std::string> chunks;
  bool begin, end, broken;
  {
    std::lock_guard lock(s.mutex);
    s.scheduled = false;
    if (!connection_) {
      s.gone = true;
      s.room.notify_all();
      return;
    }
    chunks.swap(s.chunks);
    s.unsent += s.chunk_bytes;
    s.chunk_bytes = 0;
    begin = !s.began;
    s.began = true;
    end = s.ended;
    broken = s.broken;
  }
  if (end) memory_ = {};
  if (begin) connection_->OnStreamBegin(s.head);
  // May end the connection and with it connection_.
  connection_->OnStreamChunks(std::move(chunks), end, broken);
}

void ReplyChannel::Detach() {
  connection_ = nullptr;
  ClientEnded();
  gone_.store(true, std::memory_order_release);
  // Another thread may be in the middle of Begin unless a delivery has come; then the delivery to
  // come ends the wait.
  if (!delivering_) return;
  std::lock_guard lock(streaming_->mutex);
  streaming_->gone = true;
  streaming_->room.notify_all();
}

void ReplyChannel::SetUnsent(size_t bytes) {
  if (!delivering_) return;
  std::lock_guard lock(streaming_->mutex);
  streaming_->unsent = bytes;
  if (streaming_->chunk_bytes + bytes <= streaming_->bound) streaming_->room.notify_all();
}

}  // namespace kalamdb::server

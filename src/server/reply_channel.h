// The answer to one request on its way from whatever thread computes it to the connection that
// waits for it.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <variant>
#include <vector>

#include "base/memory_share.h"
#include "base/stop_token.h"
#include "server/io_loop.h"
#include "server/reply.h"
#include "server/response.h"
#include "server/stream.h"

namespace kalamdb::server {

class AnsweredStream;

// Shared by the computing side and the connection. One thread at a time computes; the loop's thread
// delivers.
class ReplyChannel final : public std::enable_shared_from_this<ReplyChannel> {
 public:
  // `framed`: parts of a stream are chunks of HTTP/1.1.
  ReplyChannel(std::shared_ptr<IoLoop> loop, AnsweredStream* connection, AnswerContext&& answer,
               bool framed);

  // --- the computing side
  void Complete(Response&& response);
  void BeginAgain(Restart restart);
  // Before any answer: the loop's thread becomes the computing side and runs `rest`, also if the
  // connection is gone. Allocates nothing. Once the loop has stopped, `rest` runs here.
  void Resume(std::function<void()> rest);
  // The body comes with Write; `head` has none.
  bool Begin(Response head);
  // Blocks while more than kStreamBound bytes are unsent, no longer than `stop` allows. Not on an
  // I/O thread. A chunk of several MiB is waited for in spite of `stop`, until the client has most
  // of it.
  bool Write(std::string chunk, StopToken* stop = nullptr);
  void End();
  // Call it when the request is dropped without an answer, or in the middle of one.
  void Abandon() noexcept;
  // The same, but closes the connection instead of sending an error. Does nothing after a complete
  // answer.
  void BreakOff() noexcept;
  [[nodiscard]] IoLoop* loop() const { return loop_.get(); }
  // Nobody waits for the answer any more, as far as can be told.
  [[nodiscard]] const std::atomic<bool>& client_gone() const { return client_gone_; }

  // --- the loop's thread
  void Deliver();
  // The connection is gone.
  void Detach();
  // The client ended its side of the connection, which can still be written to.
  void ClientEnded() { client_gone_.store(true, std::memory_order_relaxed); }
  // Bytes of the connection's queue that are unsent now.
  void SetUnsent(size_t bytes);
  // What the request holds while it is worked on.
  void Keep(MemoryShare memory) { memory_ = std::move(memory); }
  [[nodiscard]] const AnswerContext& answer() const { return answer_; }
  AnswerContext& answer() { return answer_; }

  static constexpr size_t kStreamBound = 262144;
  // The same for a body whose length is known, such as a file: nothing is gained by reading it ahead.
  static constexpr size_t kFileBound = 32768;

 private:
  friend class IoLoop;
  enum class State : uint8_t { kOpen, kCompleted, kStreaming, kEnded, kAbandoned };
  using Outcome = std::variant<Response, Restart>;
  struct Streaming {
    std::mutex mutex;
    std::condition_variable room;
    std::vector<std::string> chunks;  // framed, not yet handed to the connection
    size_t chunk_bytes = 0;
    size_t unsent = 0;  // in the connection's queue
    size_t bound = kStreamBound;
    bool scheduled = false;
    bool gone = false;
    bool began = false;
    bool ended = false;
    bool broken = false;  // abandoned in the middle
    Response head;
  };
  bool Queue(std::string chunk, StopToken* stop);
  void Post(Outcome&& outcome);
  void Schedule();
  void DeliverOnLoop();
  void DeliverStream();

  const std::shared_ptr<IoLoop> loop_;
  AnsweredStream* connection_;  // the loop's thread; null: gone
  AnswerContext answer_;
  bool framed_;  // the computing side
  MemoryShare memory_;
  bool delivering_ = false;     // the loop's thread; a part of a stream has come
  State state_ = State::kOpen;  // the computing side
  std::function<void()> resumed_;
  std::unique_ptr<Outcome> outcome_;
  std::unique_ptr<Streaming> streaming_;
  bool lost_ = false;                           // there was no memory for an answer
  std::shared_ptr<ReplyChannel> next_in_loop_;  // of those that the loop has to deliver
  std::atomic<bool> gone_{false};               // detached: nothing can be delivered
  std::atomic<bool> client_gone_{false};
};

// Reply over a channel. Dropping it unanswered answers 500.
class ChannelReply final : public Reply {
 public:
  explicit ChannelReply(std::shared_ptr<ReplyChannel> channel) : channel_(std::move(channel)) {}
  ~ChannelReply() override { channel_->Abandon(); }
  ChannelReply(const ChannelReply&) = delete;
  ChannelReply& operator=(const ChannelReply&) = delete;
  void Complete(int http_status, std::string body) override {
    channel_->Complete(Response::Json(http_status, std::move(body)));
  }
  bool Begin(int http_status) override { return channel_->Begin(Response::Json(http_status, {})); }
  bool Write(std::string chunk) override { return channel_->Write(std::move(chunk)); }
  bool WriteUntil(std::string chunk, StopToken* stop) override {
    return channel_->Write(std::move(chunk), stop);
  }
  void End() override { channel_->End(); }
  [[nodiscard]] const std::atomic<bool>* gone() const { return &channel_->client_gone(); }
  void Resume(std::function<void()> rest) { channel_->Resume(std::move(rest)); }

 private:
  const std::shared_ptr<ReplyChannel> channel_;
};

}  // namespace kalamdb::server

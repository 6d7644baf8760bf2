// The way to one other node: messages over a connection that is kept, in their order. To a distant
// node, requests leave before the earlier ones are answered (docs/decisions/092).
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/descriptors.h"
#include "base/logging.h"
#include "base/round_trips.h"
#include "client/endpoint.h"
#include "client/http_pipeline.h"
#include "cluster/catch_up_pace.h"

namespace kalamdb::cluster {

// In answers to messages; node_traits.h draws its value.
inline constexpr std::string_view kTraitsHeader = "x-kalamdb-node";
// The routes between nodes, all of which take the cluster's key as a bearer token.
inline constexpr char kMessagesPath[] = "/v1/api/cluster/messages";
inline constexpr char kLeaderPath[] = "/v1/api/cluster/leader";
inline constexpr char kJoinPath[] = "/v1/api/cluster/join";
inline constexpr char kCopyPath[] = "/v1/api/cluster/copy";
// A node that has a log adds its ReplicaState::history as this parameter, except to read or end a
// copy. A node with another history answers kForeignHistory, and does nothing.
inline constexpr std::string_view kHistoryParameter = "history";
inline constexpr int kForeignHistory = 409;
std::string WithHistory(std::string_view path, uint64_t history);

// Thread-safe. What cannot be sent is dropped: the consensus library repeats what matters.
class PeerLink {
 public:
  using Wrap = std::function<std::string(std::vector<std::string> messages)>;
  using OnAnswer = std::function<void(std::string_view traits, std::string_view body)>;

  // `wrap` makes the body of a request just before it is sent, and `on_answer` gets what the node
  // answers. Both run on the link's thread. The destructor waits for that thread, so neither may
  // destroy the link.
  PeerLink(client::Endpoint endpoint, std::string key, uint64_t history, Wrap wrap,
           OnAnswer on_answer, Logger* log);
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;
  // Asks the thread to end. It may still wait for the resolver of names, which nothing interrupts.
  void Stop();
  // Whether the destructor would return at once.
  [[nodiscard]] bool HasEnded() const { return ended_; }
  void Send(std::string message);
  // The bytes that may be sent before the node has answered; 0 while it is not reached.
  [[nodiscard]] size_t Room();
  // Whether the last request failed.
  [[nodiscard]] bool IsUnreached();
  // Whether a large request has held up all other messages for this long. False while large
  // requests keep failing, so that a leader whose entries do not arrive loses the lead.
  [[nodiscard]] bool IsHeldUp(std::chrono::milliseconds time);
  // The next request waits this long for further messages (PauseAfterAnswer), or until it is full.
  void SetPause(std::chrono::milliseconds pause);
  // Limits how fast the node gains on the log; 0: no limit. `proposed`: the bytes of all entries
  // that the leader has added so far.
  void SetCatchUpRate(uint64_t bytes_per_second, uint64_t proposed);

 private:
  class ProblemLog;
  // A request that is not answered yet.
  struct Sent {
    size_t bytes;  // of its messages
    client::Deadline at;
  };

  void Run();
  // Call it when all requests are answered. False: the link stops.
  bool AwaitMessages();
  // Makes a request of the waiting messages, unless they have to wait for earlier answers.
  void SendWaiting(client::HttpPipeline* http);
  // For the oldest request.
  void OnResponse(const Result<client::HttpResponse>& response, ProblemLog* problems);
  // The callers of these two hold mutex_.
  // Whether the next request waits for further messages.
  [[nodiscard]] bool Gathers() const;
  [[nodiscard]] bool MaySendAhead() const;

  const client::Endpoint endpoint_;
  const std::string key_;
  const std::string path_;
  const Wrap wrap_;
  const OnAnswer on_answer_;
  Logger* const log_;
  // An eventfd that ends the request in flight. Without one, Stop waits for its timeout.
  const FileDescriptor interrupt_;
  std::atomic<bool> ended_ = false;
  RoundTrips trips_;  // only for thread_
  std::mutex mutex_;
  std::condition_variable wake_;
  // --- under mutex_
  std::vector<std::string> waiting_;
  size_t waiting_bytes_ = 0;
  std::deque<Sent> sent_;  // the oldest first
  size_t sent_bytes_ = 0;  // of all in sent_
  CatchUpPace pace_;
  std::chrono::microseconds pause_{0};        // before the next request, to keep the pace
  uint64_t proposed_ = 0;                     // as of the last SetCatchUpRate
  int large_failures_ = 0;                    // of requests, in a row
  bool reachable_ = true;                     // the last request was answered
  bool idle_ = false;                         // the thread waits for a message
  std::chrono::milliseconds gathers_for_{0};  // see SetPause
  bool stopping_ = false;

  std::thread thread_;
};

}  // namespace kalamdb::cluster

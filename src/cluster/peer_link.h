// The way to one other node: messages over a connection that is kept, in their order.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/logging.h"
#include "client/endpoint.h"

namespace kalamdb::cluster {

// In answers to messages: the version of the entries that the node understands, a blank, its zone.
inline constexpr std::string_view kTraitsHeader = "x-kalamdb-node";
// The routes between nodes, all of which take the cluster's key as a bearer token.
inline constexpr char kMessagesPath[] = "/v1/api/cluster/messages";
inline constexpr char kLeaderPath[] = "/v1/api/cluster/leader";
inline constexpr char kJoinPath[] = "/v1/api/cluster/join";
inline constexpr char kCopyPath[] = "/v1/api/cluster/copy";
// A node that has a log adds its ReplicaState::history to each of these paths, as this parameter. A
// node with another history answers kForeignHistory, and does nothing.
inline constexpr std::string_view kHistoryParameter = "history";
inline constexpr int kForeignHistory = 409;
std::string WithHistory(std::string_view path, uint64_t history);

// Thread-safe. What cannot be sent is dropped: the consensus library repeats what matters.
class PeerLink {
 public:
  using OnAnswer = std::function<void(std::string_view traits, std::string_view body)>;

  // `envelope`: what goes before the messages of one request, made when it is sent. `on_answer`
  // gets what the node answers, on a thread of this object.
  PeerLink(client::Endpoint endpoint, std::string key, uint64_t history,
           std::function<std::string()> envelope, OnAnswer on_answer, Logger* log);
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;
  void Send(std::string message);
  // Says whether commits go on without the answers of this node. Such a node gets fewer and larger
  // requests (docs/decisions/054-what-a-round-of-raft-costs.md).
  void SetSpare(bool spare);

 private:
  void Run();

  const client::Endpoint endpoint_;
  const std::string key_;
  const std::string path_;
  const std::function<std::string()> envelope_;
  const OnAnswer on_answer_;
  Logger* const log_;
  const int interrupt_;  // an eventfd: nothing is waited for any more
  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<std::string> waiting_;  // under mutex_
  size_t waiting_bytes_ = 0;          // under mutex_
  bool stopping_ = false;             // under mutex_
  bool idle_ = false;                 // under mutex_: the thread waits for a message
  bool spare_ = false;                // under mutex_
  std::thread thread_;
};

}  // namespace kalamdb::cluster

// Requests that another node has to answer: the leader of the cluster.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/alarm.h"
#include "client/http_client.h"
#include "server/response.h"

namespace kalamdb::server {

struct ForwardedRequest {
  std::string method, target, content_type, body;
  std::string headers;  // further lines, each with its CRLF
};

// Keeps connections to the leader. Thread-safe; Ask blocks for as long as the statement runs.
class Forwarder {
 public:
  Forwarder(std::unique_ptr<Alarm> interrupt, std::chrono::milliseconds patience);
  Forwarder(const Forwarder&) = delete;
  Forwarder& operator=(const Forwarder&) = delete;
  // The leader's answer as it is. 503 FORWARD_FAILED when `leader`, a URL, is empty or not reached;
  // 500 OUTCOME_UNKNOWN when it got the request and no answer came.
  Response Ask(const std::string& leader, ForwardedRequest request);
  static Response Failed();
  // After a moment nobody waits for the leader any more, which may be gone.
  void Stop();

 private:
  const std::chrono::milliseconds patience_;
  const std::unique_ptr<Alarm> interrupt_;
  std::mutex mutex_;
  std::string leader_;                                     // whose `idle_` are
  std::vector<std::unique_ptr<client::HttpClient>> idle_;  // under mutex_
};

}  // namespace kalamdb::server

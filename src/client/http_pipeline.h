// HTTP/1.1 over one connection, with requests that leave before the earlier ones are answered.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "client/http_client.h"

namespace kalamdb::client {

// Of a request it uses the head, `body` and `extra_wait`; of the timeouts `connect`, `request` and
// `delivery`. Answers must be short, because nothing is read while a request is written. Not for two
// threads at once.
class HttpPipeline {
 public:
  // A longer body of an error, such as a proxy's page, counts as a failure of the connection.
  static constexpr size_t kMostRefusalBytes = 64 << 10;

  // Nothing is waited for once `interrupt_fd` is readable; -1: nothing interrupts.
  HttpPipeline(Endpoint endpoint, Timeouts timeouts, int interrupt_fd)
      : endpoint_(std::move(endpoint)), timeouts_(timeouts), interrupt_fd_(interrupt_fd) {}

  // Connects if necessary, and writes the request. A failure shows in Receive.
  void Send(HttpRequest request);
  // The answer to the oldest request, or nothing if it is not complete by `until`. Errors are those
  // of HttpClient::Send; each ends all unanswered requests. A server that announces the end of the
  // connection has not run the later requests, so they go to a new one.
  Result<std::optional<HttpResponse>> Receive(Deadline until);
  [[nodiscard]] size_t unanswered() const { return unanswered_.size(); }

 private:
  struct Unanswered {
    HttpRequest request;
    Deadline deadline;
  };

  // Writes the requests that this connection lacks.
  Status Write();
  Result<std::optional<HttpResponse>> Read(Deadline until);
  void Close();

  const Endpoint endpoint_;
  const Timeouts timeouts_;
  const int interrupt_fd_;
  std::deque<Unanswered> unanswered_;
  // --- of the present connection
  Socket socket_;
  size_t written_ = 0;  // of unanswered_
  Status failure_;      // to connect or to write
  std::optional<HttpResponseParser> parser_;
  std::string unparsed_;  // the beginning of later answers
};

}  // namespace kalamdb::client

// HTTP/1.1 over one connection, with requests that leave before the earlier ones are answered.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "client/http_client.h"

namespace kalamdb::client {

// For requests whose body is in memory, and whose answers are short: nothing is read while a request
// is written. After an error the connection is closed, and no request is left unanswered. Not for
// two threads at once.
class HttpPipeline {
 public:
  // Nothing is waited for once `interrupt_fd` is readable; -1: nothing interrupts.
  HttpPipeline(Endpoint endpoint, Timeouts timeouts, int interrupt_fd)
      : endpoint_(std::move(endpoint)), timeouts_(timeouts), interrupt_fd_(interrupt_fd) {}

  // Connects if necessary, and writes the request. A failure to write shows in Receive.
  Status Send(const HttpRequest& request);
  // The answer to the oldest request, or nothing if it is not complete by `until`. Errors are those
  // of HttpClient::Send.
  Result<std::optional<HttpResponse>> Receive(Deadline until);
  [[nodiscard]] size_t unanswered() const { return deadlines_.size(); }

 private:
  Result<std::optional<HttpResponse>> Read(Deadline until);
  void Close();

  const Endpoint endpoint_;
  const Timeouts timeouts_;
  const int interrupt_fd_;
  Socket socket_;
  std::deque<Deadline> deadlines_;  // of the unanswered requests
  Status written_;                  // the first failure to write to this connection
  std::optional<HttpResponseParser> parser_;
  std::string unparsed_;  // the beginning of later answers
};

}  // namespace kalamdb::client

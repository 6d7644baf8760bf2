// HTTP/1.1 over one connection that is kept open between requests.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "client/http_response.h"
#include "client/socket.h"
#include "client/timeouts.h"

namespace kalamdb::client {

struct HttpRequest {
  std::string method = "GET";
  std::string path;     // from /v1 on; the endpoint's prefix is put before it
  std::string bearer;   // token, empty for none
  std::string headers;  // further lines, each with its CRLF
  std::string content_type = "application/json";  // of a body; empty: not said
  std::string body;
  // Instead of `body`: the first `bytes` of an open file. Each piece has the time of Timeouts::send.
  struct File {
    int fd = -1;
    uint64_t bytes = 0;
  };
  std::optional<File> file;
  // Called repeatedly with the number of body bytes sent so far. May be empty.
  std::function<void(size_t sent)> progress;
  // Called whenever a piece of a long answer has arrived, and may take the body received so far;
  // Send returns the rest. Returning false abandons the answer. May be empty.
  std::function<bool(HttpResponse* partial)> take_piece;
  // How much longer than usual the server may take, and keep silent.
  std::chrono::milliseconds extra_wait{0};
  // Asked when that time is over: true grants it once more. May be empty.
  std::function<bool()> keeps_waiting;
  // For a proxy: becomes true when its own client has stopped sending, or has gone. The server is
  // then told the same, and decides whether it goes on. May be null.
  const std::atomic<bool>* client_ended = nullptr;
  // The request may be sent twice: when a kept connection ends without one byte of an answer it is
  // sent again.
  bool idempotent = false;
};

// --- shared with HttpPipeline
// A shorter body leaves together with the head.
inline constexpr size_t kSmallBodyBytes = 16u << 10;
std::string RequestHead(const Endpoint& endpoint, const HttpRequest& request);
// Connects `socket`, unless it can take another request. True: it was kept.
Result<bool> EnsureConnection(const Endpoint& endpoint, const Timeouts& timeouts, int interrupt_fd,
                              Socket* socket);
Status NoAnswerWithin(std::chrono::milliseconds time);

// One request at a time; not for two threads at once.
class HttpClient {
 public:
  HttpClient(Endpoint endpoint, Timeouts timeouts)
      : endpoint_(std::move(endpoint)), timeouts_(timeouts) {}

  // Returns any complete answer, even one with an error status. kUnavailable and kTimeout are the
  // network's errors. An answer that is given up (SetInterrupt) is kInvalidOperation; its
  // connection is closed.
  Result<HttpResponse> Send(const HttpRequest& request);
  // An answer is no longer waited for once `fd` is readable; -1: nothing interrupts.
  void SetInterrupt(int fd) { interrupt_fd_ = fd; }
  [[nodiscard]] int interrupt() const { return interrupt_fd_; }
  // Whether all of the last request may have reached the server.
  [[nodiscard]] bool reached() const { return reached_; }
  // After an answer with the status 101: the connection, which now carries another protocol.
  [[nodiscard]] Socket TakeSocket() { return std::move(socket_); }
  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }
  [[nodiscard]] const Timeouts& timeouts() const { return timeouts_; }

 private:
  // *unanswered: the connection failed before anything of the answer came.
  Result<HttpResponse> Exchange(const HttpRequest& request, Deadline deadline, bool* unanswered);
  Status Write(const HttpRequest& request, Deadline deadline);
  Status WriteFile(const HttpRequest::File& file);

  Endpoint endpoint_;
  Timeouts timeouts_;
  Socket socket_;
  int interrupt_fd_ = -1;
  bool reached_ = false;
};

}  // namespace kalamdb::client

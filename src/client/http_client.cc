// Requests with a length, answers by HttpResponseParser.
#include "client/http_client.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "client/mistakes.h"

namespace kalamdb::client {
namespace {

constexpr size_t kPieceBytes = 64u << 10;
// Between two looks at HttpRequest::client_ended.
constexpr std::chrono::milliseconds kLookAtClient{200};

}  // namespace

std::string RequestHead(const Endpoint& endpoint, const HttpRequest& request) {
  std::string out =
      fmt::format("{} {}{} HTTP/1.1\r\nHost: {}\r\nAccept: application/json\r\n", request.method,
                  endpoint.prefix, request.path, endpoint.Authority());
  if (!request.bearer.empty()) out += "Authorization: Bearer " + request.bearer + "\r\n";
  out += request.headers;
  if (request.method != "GET") {
    const uint64_t bytes = request.file ? request.file->bytes : request.body.size();
    if (bytes != 0 && !request.content_type.empty())
      out += "Content-Type: " + request.content_type + "\r\n";
    out += fmt::format("Content-Length: {}\r\n", bytes);
  }
  out += "\r\n";
  return out;
}

Result<bool> EnsureConnection(const Endpoint& endpoint, const Timeouts& timeouts, int interrupt_fd,
                              Socket* socket) {
  if (socket->IsOpen() && !socket->IsStale()) return true;
  socket->Close();
  KDB_ASSIGN_OR_RETURN(
      *socket,
      Socket::Connect(endpoint, std::min(timeouts.connect, timeouts.request), interrupt_fd));
  if (timeouts.delivery.count() != 0) socket->LimitDelivery(timeouts.delivery);
  return false;
}

Status NoAnswerWithin(std::chrono::milliseconds time) {
  return {ErrorCode::kTimeout,
          fmt::format("Request timeout: no answer within {} s", time.count() / 1000.0)};
}

Result<HttpResponse> HttpClient::Send(const HttpRequest& request) {
  // A token or path with a line end would become headers of its own.
  if ((request.bearer + request.path).find_first_of("\r\n") != std::string::npos) {
    return ConfigurationError("a token or path holds a line end");
  }
  reached_ = false;
  const Deadline deadline = In(timeouts_.request + request.extra_wait);
  for (int attempt = 0;; ++attempt) {
    KDB_ASSIGN_OR_RETURN(const bool reused,
                         EnsureConnection(endpoint_, timeouts_, interrupt_fd_, &socket_));
    bool unanswered = false;
    Result<HttpResponse> response = Exchange(request, deadline, &unanswered);
    if (response.ok()) {
      if (!response->keep_alive) socket_.Close();
      return response;
    }
    socket_.Close();
    if (!(reused && unanswered && request.idempotent && attempt == 0)) return response;
  }
}

Status HttpClient::Write(const HttpRequest& request, Deadline deadline) {
  std::string head = RequestHead(endpoint_, request);
  std::string_view body;
  if (request.method != "GET") body = request.body;
  const bool has_file = request.file && request.file->bytes != 0;
  if (body.size() <= kSmallBodyBytes && !has_file) {
    head += body;
    reached_ = true;
    return socket_.Write(head, deadline, interrupt_fd_);
  }
  KDB_RETURN_IF_ERROR(socket_.Write(head, deadline, interrupt_fd_));
  if (has_file) return WriteFile(*request.file);
  for (size_t sent = 0; sent < body.size();) {
    const std::string_view piece = body.substr(sent, kPieceBytes);
    sent += piece.size();
    if (sent == body.size()) reached_ = true;
    KDB_RETURN_IF_ERROR(socket_.Write(piece, deadline, interrupt_fd_));
    if (request.progress) request.progress(sent);
  }
  return Status::Ok();
}

Status HttpClient::WriteFile(const HttpRequest::File& file) {
  std::string piece;
  for (uint64_t sent = 0; sent < file.bytes;) {
    if (socket_.IsStale()) return {ErrorCode::kUnavailable, "the server takes no more of the body"};
    piece.resize(std::min<uint64_t>(kPieceBytes, file.bytes - sent));
    const ssize_t n = pread(file.fd, piece.data(), piece.size(), static_cast<off_t>(sent));
    if (n <= 0) return StorageError("cannot read the body of a request");
    piece.resize(static_cast<size_t>(n));
    sent += piece.size();
    if (sent == file.bytes) reached_ = true;
    KDB_RETURN_IF_ERROR(socket_.Write(piece, In(timeouts_.send), interrupt_fd_));
  }
  return Status::Ok();
}

Result<HttpResponse> HttpClient::Exchange(const HttpRequest& request, Deadline deadline,
                                          bool* unanswered) {
  *unanswered = true;
  // A server may answer and close before it has read everything (a body over its limit): look for
  // that answer.
  const Status sent = Write(request, std::min(deadline, In(timeouts_.send)));
  if (sent.code() == ErrorCode::kTimeout) {
    *unanswered = false;
    return sent;
  }
  if (request.file) deadline = In(timeouts_.request + request.extra_wait);
  HttpResponseParser parser(/*in_pieces=*/request.take_piece != nullptr);
  char buffer[16384];
  bool sends = sent.ok();
  // Otherwise the server would wait for the rest of the request, and this client for its answer.
  if (!sends) socket_.EndSending();
  const auto read = [&](Deadline until) {
    for (;;) {
      const bool looks = sends && request.client_ended != nullptr && In(kLookAtClient) < until;
      Result<Socket::Arrival> arrival =
          socket_.Read(buffer, sizeof buffer, looks ? In(kLookAtClient) : until, interrupt_fd_);
      if (!looks || !arrival.ok() || arrival->kind != Socket::Arrival::Kind::kTimeout)
        return arrival;
      sends = !request.client_ended->load(std::memory_order_relaxed);
      if (!sends) socket_.EndSending();
    }
  };
  while (!parser.done()) {
    const Deadline silence = In(timeouts_.receive + request.extra_wait);
    const Result<Socket::Arrival> arrival = read(std::min(deadline, silence));
    if (!arrival.ok()) return sent.ok() ? arrival.status() : sent;
    if (arrival->kind == Socket::Arrival::Kind::kInterrupted) {
      *unanswered = false;
      return Status(ErrorCode::kInvalidOperation,
                    request.idempotent ? "Command cancelled"
                                       : "Command cancelled; the server may have carried it out");
    }
    if (arrival->kind == Socket::Arrival::Kind::kTimeout) {
      if (sent.ok() && request.keeps_waiting && request.keeps_waiting()) {
        deadline = In(timeouts_.request + request.extra_wait);
        continue;
      }
      *unanswered = false;
      return NoAnswerWithin(silence < deadline ? timeouts_.receive : timeouts_.request);
    }
    if (arrival->kind != Socket::Arrival::Kind::kData) {
      if (!sent.ok() && parser.untouched()) return sent;
      KDB_RETURN_IF_ERROR(parser.End());
      break;
    }
    *unanswered = false;
    KDB_ASSIGN_OR_RETURN(const size_t used, parser.Feed({buffer, arrival->bytes}));
    if (used < arrival->bytes) {
      return Status(ErrorCode::kUnavailable, "the server sent more than its answer");
    }
    if (request.take_piece && !parser.done() && parser.partial()->body.size() >= kPieceBytes) {
      if (!request.take_piece(parser.partial())) return InvalidOperation("Command cancelled");
      deadline = In(timeouts_.request + request.extra_wait);
    }
  }
  HttpResponse response = parser.Take();
  if (!sent.ok() || !sends) response.keep_alive = false;
  return response;
}

}  // namespace kalamdb::client

#include "client/http_pipeline.h"

#include <fmt/format.h>

#include <algorithm>

namespace kalamdb::client {

void HttpPipeline::Send(HttpRequest request) {
  Deadline deadline = In(timeouts_.request + request.extra_wait);
  // A request waits for those before it.
  if (!unanswered_.empty()) deadline = std::max(deadline, unanswered_.back().deadline);
  unanswered_.push_back({std::move(request), deadline});
  if (failure_.ok()) failure_ = Write();
}

Status HttpPipeline::Write() {
  if (written_ == 0) {
    KDB_RETURN_IF_ERROR(EnsureConnection(endpoint_, timeouts_, interrupt_fd_, &socket_).status());
  }
  for (; written_ < unanswered_.size(); ++written_) {
    const auto& [request, deadline] = unanswered_[written_];
    std::string bytes = RequestHead(endpoint_, request);
    std::string_view body = request.body;
    if (body.size() <= kSmallBodyBytes) bytes += std::exchange(body, {});
    Status sent = socket_.Write(bytes, deadline, interrupt_fd_);
    if (sent.ok()) sent = socket_.Write(body, deadline, interrupt_fd_);
    if (sent.ok()) continue;
    // Otherwise the server would wait for the rest, and this client for its answer.
    socket_.EndSending();
    return sent;
  }
  return {};
}

Result<std::optional<HttpResponse>> HttpPipeline::Receive(Deadline until) {
  if (failure_.ok()) failure_ = Write();
  // A server may answer and close before it has read everything. That answer says more than the
  // failure to write.
  Result<std::optional<HttpResponse>> response = socket_.IsOpen() ? Read(until) : failure_;
  if (!response.ok()) {
    if (!failure_.ok()) response = failure_;
    unanswered_.clear();
    Close();
  } else if (response->has_value()) {
    unanswered_.pop_front();
    written_ -= std::min<size_t>(written_, 1);
    parser_.reset();
    const bool is_spoilt = unanswered_.empty() && (!failure_.ok() || !unparsed_.empty());
    if (!(*response)->keep_alive || is_spoilt) Close();
  }
  return response;
}

Result<std::optional<HttpResponse>> HttpPipeline::Read(Deadline until) {
  if (!parser_) parser_.emplace();
  while (!parser_->done()) {
    if (!unparsed_.empty()) {
      KDB_ASSIGN_OR_RETURN(const size_t used, parser_->Feed(unparsed_));
      unparsed_.erase(0, used);
      if (const HttpResponse& r = *parser_->partial();
          r.status >= 300 && r.body.size() > kMostRefusalBytes) {
        return Status(ErrorCode::kUnavailable,
                      fmt::format("it answers {} with a long page", r.status));
      }
      continue;
    }
    char buffer[16384];
    const Deadline deadline = unanswered_.front().deadline;
    KDB_ASSIGN_OR_RETURN(
        const Socket::Arrival arrival,
        socket_.Read(buffer, sizeof buffer, std::min(until, deadline), interrupt_fd_));
    switch (arrival.kind) {
      case Socket::Arrival::Kind::kData:
        unparsed_.assign(buffer, arrival.bytes);
        break;
      case Socket::Arrival::Kind::kEnd:
        KDB_RETURN_IF_ERROR(parser_->End());
        return std::optional(parser_->Take());
      case Socket::Arrival::Kind::kInterrupted:
        return InvalidOperation("Command cancelled");
      case Socket::Arrival::Kind::kTimeout:
        if (until < deadline) return std::optional<HttpResponse>();
        return NoAnswerWithin(timeouts_.request);
    }
  }
  return std::optional(parser_->Take());
}

void HttpPipeline::Close() {
  socket_.Close();
  written_ = 0;
  failure_ = {};
  parser_.reset();
  unparsed_.clear();
}

}  // namespace kalamdb::client

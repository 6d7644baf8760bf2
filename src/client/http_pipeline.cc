#include "client/http_pipeline.h"

#include <algorithm>

namespace kalamdb::client {

Status HttpPipeline::Send(const HttpRequest& request) {
  const Deadline deadline = In(timeouts_.request + request.extra_wait);
  if (deadlines_.empty()) {
    KDB_RETURN_IF_ERROR(EnsureConnection(endpoint_, timeouts_, interrupt_fd_, &socket_).status());
  }
  // A request waits for those before it.
  deadlines_.push_back(deadlines_.empty() ? deadline : std::max(deadline, deadlines_.back()));
  if (!written_.ok()) return {};
  std::string bytes = RequestHead(endpoint_, request);
  std::string_view body = request.body;
  if (body.size() <= kSmallBodyBytes) bytes += std::exchange(body, {});
  written_ = socket_.Write(bytes, deadlines_.back(), interrupt_fd_);
  if (written_.ok()) written_ = socket_.Write(body, deadlines_.back(), interrupt_fd_);
  // A server may answer and close before it has read everything. That answer says more.
  if (!written_.ok()) socket_.EndSending();
  return {};
}

Result<std::optional<HttpResponse>> HttpPipeline::Receive(Deadline until) {
  Result<std::optional<HttpResponse>> response = Read(until);
  if (!response.ok()) {
    if (!written_.ok()) response = written_;
    Close();
  } else if (response->has_value()) {
    deadlines_.pop_front();
    parser_.reset();
    const bool is_usable = (*response)->keep_alive && written_.ok() && unparsed_.empty();
    if (deadlines_.empty() && !is_usable) Close();
  }
  return response;
}

Result<std::optional<HttpResponse>> HttpPipeline::Read(Deadline until) {
  if (!parser_) parser_.emplace();
  while (!parser_->done()) {
    if (!unparsed_.empty()) {
      KDB_ASSIGN_OR_RETURN(const size_t used, parser_->Feed(unparsed_));
      unparsed_.erase(0, used);
      continue;
    }
    char buffer[16384];
    const Deadline deadline = deadlines_.front();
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
  deadlines_.clear();
  written_ = {};
  parser_.reset();
  unparsed_.clear();
}

}  // namespace kalamdb::client

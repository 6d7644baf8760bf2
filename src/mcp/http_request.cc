// The one file of this room that includes Beast.
#include "mcp/http_request.h"

#include <boost/beast/http/basic_parser.hpp>

#include "base/ascii.h"

namespace kalamdb::mcp {
namespace http = boost::beast::http;

class RequestReader::Parser final : public http::basic_parser<true> {
 public:
  explicit Parser(IncomingRequest* request) : request_(*request) {}

 private:
  using Text = boost::beast::string_view;
  using Error = boost::beast::error_code;

  void on_request_impl(http::verb, Text method, Text target, int, Error&) override {
    request_.method = method;
    request_.target = target;
  }
  void on_response_impl(int, Text, int, Error&) override {}
  void on_field_impl(http::field, Text name, Text value, Error&) override {
    if (is_header_done()) return;  // a trailer
    std::string& all = request_.headers[AsciiLower(std::string_view(name))];
    if (!all.empty()) all += ',';
    all += value;
  }
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Error&) override {}
  size_t on_body_impl(Text body, Error&) override {
    request_.body += body;
    return body.size();
  }
  void on_chunk_header_impl(uint64_t, Text, Error&) override {}
  size_t on_chunk_body_impl(uint64_t, Text body, Error& error) override {
    return on_body_impl(body, error);
  }
  void on_finish_impl(Error&) override {}

  IncomingRequest& request_;
};

RequestReader::RequestReader(size_t max_body_bytes) : parser_(std::make_unique<Parser>(&request_)) {
  parser_->header_limit(kMaxHeadBytes);
  parser_->body_limit(max_body_bytes);
}

RequestReader::~RequestReader() = default;

RequestReader::State RequestReader::Feed(std::string* bytes) {
  std::string_view rest = *bytes;
  boost::beast::error_code error;
  while (!error && !rest.empty() && !parser_->is_done()) {
    rest.remove_prefix(parser_->put(boost::asio::const_buffer(rest.data(), rest.size()), error));
  }
  bytes->erase(0, bytes->size() - rest.size());
  if (error == http::error::header_limit || error == http::error::body_limit) {
    return State::kTooLarge;
  }
  if (error && error != http::error::need_more) return State::kMalformed;
  // Beast has no bound for the line before a chunk, or for trailers.
  if (!parser_->is_done())
    return bytes->size() > kMaxHeadBytes ? State::kTooLarge : State::kIncomplete;
  request_.keep_alive = parser_->keep_alive();
  return State::kComplete;
}

}  // namespace kalamdb::mcp

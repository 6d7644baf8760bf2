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
  size_t on_chunk_body_impl(uint64_t, Text, Error&) override { return 0; }
  void on_finish_impl(Error&) override {}

  IncomingRequest& request_;
};

RequestReader::RequestReader(size_t max_body_bytes)
    : parser_(std::make_unique<Parser>(&request_)), chunks_(max_body_bytes) {
  parser_->header_limit(kMaxHeadBytes);
  parser_->body_limit(max_body_bytes);
}

RequestReader::~RequestReader() = default;

RequestReader::State RequestReader::Feed(std::string* bytes) {
  std::string_view rest = *bytes;
  boost::beast::error_code error;
  const auto in_chunks = [&] { return parser_->is_header_done() && parser_->chunked(); };
  while (!error && !rest.empty() && !parser_->is_done() && !in_chunks()) {
    rest.remove_prefix(parser_->put(boost::asio::const_buffer(rest.data(), rest.size()), error));
  }
  bytes->erase(0, bytes->size() - rest.size());
  if (error == http::error::header_limit || error == http::error::body_limit) {
    return State::kTooLarge;
  }
  if (error && error != http::error::need_more) return State::kMalformed;
  if (in_chunks()) {
    size_t used = 0;
    const ChunkedBody::Progress progress = chunks_.Feed(*bytes, &used, &request_.body);
    bytes->erase(0, used);
    if (progress == ChunkedBody::Progress::kNeedMore) return State::kIncomplete;
    if (progress == ChunkedBody::Progress::kMalformed) return State::kMalformed;
    if (progress == ChunkedBody::Progress::kTooLarge) return State::kTooLarge;
  } else if (!parser_->is_done()) {
    return bytes->size() > kMaxHeadBytes ? State::kTooLarge : State::kIncomplete;
  }
  request_.keep_alive = parser_->keep_alive();
  return State::kComplete;
}

}  // namespace kalamdb::mcp

// The one file of this room that includes Beast.
#include "client/http_response.h"

#include <boost/beast/http/basic_parser.hpp>

#include "base/ascii.h"

namespace kalamdb::client {
namespace {

namespace http = boost::beast::http;

Status MalformedResponse(std::string_view what) {
  return {ErrorCode::kUnavailable, "malformed HTTP answer: " + std::string(what)};
}

}  // namespace

const std::string* HttpResponse::Header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (key == name) return &value;
  }
  return nullptr;
}

// Of one answer, which may be an interim one.
class HttpResponseParser::Parser final : public http::basic_parser<false> {
 public:
  Parser(HttpResponse* response, bool in_pieces) : response_(*response), in_pieces_(in_pieces) {
    header_limit(kMaxHeadBytes);
    body_limit(UINT64_MAX);  // the callbacks bound what is in memory
  }

 private:
  using Text = boost::beast::string_view;
  using Error = boost::beast::error_code;

  void on_request_impl(http::verb, Text, Text, int, Error&) override {}
  void on_response_impl(int status, Text, int, Error& error) override {
    response_.status = status;
    if (status < 100) error = http::error::bad_status;
  }
  void on_field_impl(http::field field, Text name, Text value, Error& error) override {
    if (response_.headers.size() >= kMaxHeaders) error = http::error::header_limit;
    if (field == http::field::transfer_encoding &&
        AsciiLower(std::string_view(value)) != "chunked") {
      error = http::error::bad_transfer_encoding;
    }
    response_.headers.emplace_back(AsciiLower(std::string_view(name)), std::string_view(value));
  }
  void on_header_impl(Error&) override { response_.keep_alive = keep_alive(); }
  void on_body_init_impl(const boost::optional<uint64_t>& length, Error& error) override {
    if (length && !in_pieces_) CheckRoomFor(*length, error);
  }
  size_t on_body_impl(Text body, Error& error) override {
    if (!CheckRoomFor(body.size(), error)) return 0;
    response_.body.append(body.data(), body.size());
    return body.size();
  }
  void on_chunk_header_impl(uint64_t, Text, Error&) override {}
  size_t on_chunk_body_impl(uint64_t, Text, Error&) override { return 0; }
  void on_finish_impl(Error&) override {}

  bool CheckRoomFor(uint64_t bytes, Error& error) const {
    if (bytes <= kMaxBodyBytes - response_.body.size()) return true;
    error = http::error::body_limit;
    return false;
  }

  HttpResponse& response_;
  const bool in_pieces_;
};

HttpResponseParser::HttpResponseParser(bool in_pieces)
    : in_pieces_(in_pieces), parser_(std::make_unique<Parser>(&response_, in_pieces)) {}

HttpResponseParser::~HttpResponseParser() = default;

Result<size_t> HttpResponseParser::Feed(std::string_view bytes) {
  if (!bytes.empty()) untouched_ = false;
  std::string joined = std::exchange(pending_, {});
  std::string_view rest = joined.empty() ? bytes : std::string_view(joined.append(bytes));
  boost::beast::error_code error;
  while (!error && !rest.empty() && !done_) {
    const bool in_head = !parser_->is_header_done();
    if (!in_head && parser_->chunked()) {
      size_t used = 0;
      const ChunkedBody::Progress progress = chunks_.Feed(rest, &used, &response_.body);
      if (progress == ChunkedBody::Progress::kMalformed) return MalformedResponse("bad chunk");
      if (progress == ChunkedBody::Progress::kTooLarge) return MalformedResponse("chunk too large");
      rest.remove_prefix(used);
      done_ = progress == ChunkedBody::Progress::kDone;
      continue;
    }
    const size_t used = parser_->put(boost::asio::const_buffer(rest.data(), rest.size()), error);
    rest.remove_prefix(used);
    if (in_head) head_bytes_ += used;
    if (error || !parser_->is_done()) continue;
    done_ = response_.status >= 200 || response_.status == 101;
    if (!done_) {
      response_ = {};
      parser_ = std::make_unique<Parser>(&response_, in_pieces_);
    }
  }
  if (error && error != http::error::need_more) return MalformedResponse(error.message());
  if (!done_) pending_ = rest;
  // Beast has no bound for all interim answers together.
  if (head_bytes_ > kMaxHeadBytes || pending_.size() > kMaxHeadBytes) {
    return MalformedResponse("head too large");
  }
  return done_ ? bytes.size() - rest.size() : bytes.size();
}

Status HttpResponseParser::End() {
  if (parser_->is_header_done() && parser_->need_eof()) done_ = true;
  if (done_) return Status::Ok();
  return {ErrorCode::kUnavailable,
          "the server closed the connection before its answer was complete"};
}

}  // namespace kalamdb::client

// Beast's parser, with callbacks that only take views.
#include "net/request_parser.h"

#include <boost/beast/http/basic_parser.hpp>

#include "base/ascii.h"

namespace kalamdb::net {

namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;
using View = boost::beast::string_view;

std::string_view ToStd(View v) { return {v.data(), v.size()}; }

class HeadReader final : public http::basic_parser<true> {
 public:
  HeadReader(std::string_view bytes, RequestHead* head) : bytes_(bytes), head_(head) {
    header_limit(UINT32_MAX);  // the caller has bounded the head
    body_limit(boost::none);
    eager(false);
  }
  [[nodiscard]] bool too_many_lines() const { return lines_ > kMaxHeaderLines; }

 private:
  void on_request_impl(http::verb method, View /*method_text*/, View target, int version,
                       error_code&) override {
    switch (method) {
      case http::verb::get:
        head_->method = Method::kGet;
        break;
      case http::verb::post:
        head_->method = Method::kPost;
        break;
      case http::verb::options:
        head_->method = Method::kOptions;
        break;
      case http::verb::head:
        head_->method = Method::kHead;
        break;
      default:
        head_->method = Method::kOther;
    }
    head_->target = ToStd(target);
    head_->http10 = version == 10;
  }
  void on_response_impl(int, View, int, error_code&) override {}

  void on_field_impl(http::field name, View name_text, View value, error_code& ec) override {
    if (++lines_ > kMaxHeaderLines) {
      ec = http::error::header_limit;
      return;
    }
    if (IsFolded(name_text, value)) {
      ec = http::error::bad_value;
      return;
    }
    switch (name) {
      case http::field::host:
        // Two would let a proxy and this server see two different requests (RFC 9112 3.2).
        if (head_->has(Header::kHost)) ec = http::error::bad_value;
        return Keep(Header::kHost, value);
      case http::field::via:
        head_->proxied = true;
        return;
      case http::field::authorization:
        return Keep(Header::kAuthorization, value);
      case http::field::content_type:
        return Keep(Header::kContentType, value);
      case http::field::content_length:
        // As with Host.
        if (head_->has(Header::kContentLength)) ec = http::error::bad_value;
        return Keep(Header::kContentLength, value);
      case http::field::content_encoding:
        return Keep(Header::kContentEncoding, value);
      case http::field::origin:
        return Keep(Header::kOrigin, value);
      case http::field::cookie:
        return Keep(Header::kCookie, value);
      case http::field::forwarded:
        head_->proxied = true;
        return Keep(Header::kForwarded, value);
      case http::field::access_control_request_method:
        return Keep(Header::kPreflightMethod, value);
      case http::field::access_control_request_headers:
        return Keep(Header::kPreflightHeaders, value);
      case http::field::upgrade:
        return Keep(Header::kUpgrade, value);
      case http::field::connection:
        return Keep(Header::kConnection, value);
      case http::field::sec_websocket_key:
        return Keep(Header::kWebSocketKey, value);
      case http::field::sec_websocket_version:
        return Keep(Header::kWebSocketVersion, value);
      case http::field::expect:
        return Keep(Header::kExpect, value);
      case http::field::transfer_encoding:
        return Keep(Header::kTransferEncoding, value);
      case http::field::accept_encoding:
        return Keep(Header::kAcceptEncoding, value);
      case http::field::if_none_match:
        return Keep(Header::kIfNoneMatch, value);
      case http::field::range:
        return Keep(Header::kRange, value);
      case http::field::if_range:
        return Keep(Header::kIfRange, value);
      default:
        break;
    }
    const std::string_view text = ToStd(name_text);
    if (EqualsIgnoreCase(text, "traceparent")) return Keep(Header::kTraceParent, value);
    if (EqualsIgnoreCase(text, "last-event-id")) return Keep(Header::kLastEventId, value);
    if (text.size() < 9 || (text[0] != 'X' && text[0] != 'x')) return;
    if (EqualsIgnoreCase(text, "x-request-id")) return Keep(Header::kRequestId, value);
    if (EqualsIgnoreCase(text, kNonceHeader)) return Keep(Header::kNonce, value);
    if (EqualsIgnoreCase(text, "x-kalamdb-ticket")) return Keep(Header::kTicket, value);
    if (EqualsIgnoreCase(text, "x-real-ip")) {
      head_->proxied = true;
      return KeepLast(Header::kRealIp, value);
    }
    if (!StartsWithIgnoreCase(text, "x-forwarded-")) return;
    head_->proxied = true;
    if (EqualsIgnoreCase(text, "x-forwarded-for")) {
      if (head_->has(Header::kForwardedFor)) {
        head_->earlier_forwarded_for.push_back(head_->value(Header::kForwardedFor));
      }
      return KeepLast(Header::kForwardedFor, value);
    }
    if (EqualsIgnoreCase(text, "x-forwarded-proto")) return Keep(Header::kForwardedProto, value);
  }

  void on_header_impl(error_code&) override {}
  void on_body_init_impl(boost::optional<std::uint64_t> const&, error_code&) override {}
  std::size_t on_body_impl(View, error_code&) override { return 0; }
  void on_chunk_header_impl(std::uint64_t, View, error_code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, View, error_code&) override { return 0; }
  void on_finish_impl(error_code&) override {}

  // Whether the value goes on in, or begins on, a further line. Such lines are long obsolete, and
  // others read them otherwise (RFC 9112 5.2). Beast unfolds into a buffer that dies with the call,
  // or, when only one line holds anything, gives that line.
  [[nodiscard]] bool IsFolded(View name_text, View value) const {
    if (value.data() < bytes_.data() ||
        value.data() + value.size() > bytes_.data() + bytes_.size()) {
      return true;
    }
    const char* name_end = name_text.data() + name_text.size();
    return std::find(name_end, value.data(), '\n') != value.data();
  }
  void KeepLast(Header h, View value) {
    head_->present |= 1U << static_cast<unsigned>(h);
    head_->values[static_cast<size_t>(h)] = ToStd(value);
  }
  void Keep(Header h, View value) {
    if (head_->has(h)) return;
    KeepLast(h, value);
  }

  const std::string_view bytes_;
  RequestHead* const head_;
  size_t lines_ = 0;
};

}  // namespace

size_t FindHeadEnd(std::string_view bytes, size_t scanned) {
  const size_t at = bytes.find("\r\n\r\n", scanned > 3 ? scanned - 3 : 0);
  return at == std::string_view::npos ? at : at + 4;
}

HeadFault ParseHead(std::string_view bytes, RequestHead* head) {
  HeadReader reader(bytes, head);
  error_code ec;
  const size_t used = reader.put({bytes.data(), bytes.size()}, ec);
  if (ec) {
    return reader.too_many_lines() ? HeadFault::kTooLarge : HeadFault::kMalformed;
  }
  if (!reader.is_header_done() || used != bytes.size()) return HeadFault::kMalformed;
  head->keep_alive = reader.keep_alive();
  head->chunked = reader.chunked();
  if (const auto length = reader.content_length()) head->content_length = *length;
  // Any other coding than plain `chunked` would leave the end of the body to guessing.
  // HTTP/1.0 has none at all.
  if (head->has(Header::kTransferEncoding) &&
      (!head->chunked || head->http10 ||
       !EqualsIgnoreCase(TrimBlanks(head->value(Header::kTransferEncoding)), "chunked"))) {
    return HeadFault::kMalformed;
  }
  return HeadFault::kNone;
}

}  // namespace kalamdb::net

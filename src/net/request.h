// The head of an HTTP request as views into the bytes it was read from.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <string_view>
#include <vector>

namespace kalamdb::net {

enum class Method : uint8_t { kGet, kPost, kOptions, kHead, kOther };
std::string_view MethodName(Method method);

inline constexpr std::string_view kNonceHeader = "x-request-nonce";

// The header fields that the server reads. If a field is repeated, the first counts. Of those that
// name the client's address the last counts, because it comes from the nearest proxy.
enum class Header : uint8_t {
  kHost,
  kAuthorization,
  kContentType,
  kContentLength,
  kContentEncoding,
  kOrigin,
  kCookie,
  kRequestId,
  kNonce,  // X-Request-Nonce
  kTraceParent,
  kForwardedFor,
  kRealIp,
  kForwardedProto,
  kForwarded,
  kPreflightMethod,   // Access-Control-Request-Method
  kPreflightHeaders,  // Access-Control-Request-Headers
  kUpgrade,
  kConnection,
  kWebSocketKey,
  kWebSocketVersion,
  kExpect,
  kTransferEncoding,
  kAcceptEncoding,
  kIfNoneMatch,
  kRange,
  kIfRange,
  kLastEventId,
  kTicket,  // cluster/ticket.h
  kCount
};

struct RequestHead {
  Method method = Method::kOther;
  bool http10 = false;
  bool keep_alive = true;
  bool chunked = false;
  uint64_t content_length = 0;  // 0 also when the request has none
  std::string_view target;
  std::array<std::string_view, static_cast<size_t>(Header::kCount)> values{};
  uint32_t present = 0;  // bit per Header: an empty value is not a missing one
  // The request has a header that only proxies write, so the peer acts for another client.
  bool proxied = false;
  // X-Forwarded-For on several lines: those before the last one, in their order.
  std::vector<std::string_view> earlier_forwarded_for;

  [[nodiscard]] bool has(Header h) const { return (present >> static_cast<unsigned>(h)) & 1U; }
  [[nodiscard]] std::string_view value(Header h) const { return values[static_cast<size_t>(h)]; }
  [[nodiscard]] std::string_view path() const { return target.substr(0, target.find('?')); }
  // Without the '?'.
  [[nodiscard]] std::string_view query() const {
    const size_t at = target.find('?');
    return at == std::string_view::npos ? std::string_view() : target.substr(at + 1);
  }
  // Lets `change` alter each view that is not empty.
  template <typename Change>
  void ForEachView(const Change& change) {
    const auto visit = [&](std::string_view& view) {
      if (!view.empty()) change(view);
    };
    visit(target);
    for (uint32_t left = present; left != 0; left &= left - 1)
      visit(values[std::countr_zero(left)]);
    for (std::string_view& view : earlier_forwarded_for) visit(view);
  }
  // After the bytes behind the views were copied from `from` to `to`.
  void Rebase(const char* from, const char* to);
};

bool StartsWithIgnoreCase(std::string_view text, std::string_view prefix);
std::string_view TrimBlanks(std::string_view text);
// Whether Content-Type says so.
bool HasJsonBody(const RequestHead& head);
bool HasFormBody(const RequestHead& head);
enum class BodyEncoding : uint8_t { kPlain, kGzip, kUnknown };
// What Content-Encoding says of `body`. An empty body is plain.
BodyEncoding EncodingOf(const RequestHead& head, std::string_view body);
bool AcceptsGzip(const RequestHead& head);
// Whether a comma-separated header value names `token`, in any case.
bool ListHasToken(std::string_view list, std::string_view token);

}  // namespace kalamdb::net

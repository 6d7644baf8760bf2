// An HTTP answer before it is bytes.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "auth/authenticator.h"
#include "server/telemetry.h"

namespace kalamdb::server {

inline constexpr std::string_view kJsonType = "application/json";
inline constexpr std::string_view kTextType = "text/plain; charset=utf-8";

// A 429 or 503 without a Retry-After of its own gets one of a second when it is written.
struct Response {
  int status = 200;
  std::string_view content_type;  // static text; empty: no such header
  std::string body;
  std::string headers;  // further lines, each with its CRLF
  // Of an answer in parts, when it is known ahead: they are sent as they are, not as chunks.
  std::optional<uint64_t> length = {};
  // Not null: it is sent instead of `body`, and other answers send the same bytes.
  std::shared_ptr<const std::string> shared_body = {};

  static Response Json(int status, std::string body) {
    return {status, kJsonType, std::move(body), {}};
  }
  static Response Text(int status, std::string_view text) {
    return {status, kTextType, std::string(text), {}};
  }
  static Response Empty(int status) { return {status, {}, {}, {}}; }
};

// What became of a token or a live ticket whose issuer had to be asked. The default: no worker was
// free to ask.
struct IssuerAnswer {
  std::string token;  // empty: the ticket stands for none
  auth::AuthFailure failure = auth::AuthFailure::kIssuerGone;
};

// Instead of an answer: the connection begins the request again.
struct Restart {
  std::string request;  // its bytes; empty: the connection has not consumed them
  std::shared_ptr<const IssuerAnswer> issuer_answer = {};  // null: no issuer was asked
};

// What is remembered of a request until its answer is written.
struct AnswerContext {
  std::unique_ptr<Telemetry::Span> span;  // null: nobody traces requests
  bool keep_alive = true;
  bool http10 = false;
  bool head_only = false;      // the answer to HEAD has no body
  std::string allowed_origin;  // of Access-Control-Allow-Origin; empty: no such header
};

// "HTTP/1.1 200 OK\r\n"
void AppendStatusLine(std::string* out, int status);
// {"error":"<error>","message":"<message>"}
std::string ErrorAndMessage(std::string_view error, std::string_view message);
// Unix seconds as "Sun, 06 Nov 1994 08:49:37 GMT".
std::string HttpDate(int64_t unix_seconds);
// Unix milliseconds as "2026-05-04T20:27:57.123+00:00"; whole seconds carry no fraction.
std::string Rfc3339(int64_t unix_millis);

}  // namespace kalamdb::server

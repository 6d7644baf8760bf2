// Heads, chunked bodies and gzip as clients may send them: no crash, views inside the input, bounds
// kept, and chunked bodies that decode alike however they are cut.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "http/chunked_body.h"
#include "http/inflate.h"
#include "net/client_address.h"
#include "net/known_heads.h"
#include "net/request_parser.h"
#include "routes/auth_answers.h"
#include "server/cors.h"

namespace {

using namespace kalamdb;
using namespace kalamdb::server;

constexpr size_t kLimit = 4096;

void Require(bool holds) {
  if (!holds) std::abort();
}

bool Inside(std::string_view part, std::string_view whole) {
  return part.empty() ||
         (part.data() >= whole.data() && part.data() + part.size() <= whole.data() + whole.size());
}

std::pair<ChunkedBody::Progress, std::string> Decode(std::string_view bytes, size_t step) {
  ChunkedBody chunked(kLimit);
  std::string body;
  for (size_t at = 0; at < bytes.size(); at += step) {
    const std::string_view part = bytes.substr(at, step);
    size_t used = 0;
    const auto progress = chunked.Feed(part, &used, &body);
    Require(used <= part.size() && body.size() <= kLimit);
    if (progress != ChunkedBody::Progress::kNeedMore) return {progress, body};
    Require(used == part.size());
  }
  return {ChunkedBody::Progress::kNeedMore, body};
}

void RequireAsParsed(net::KnownHeads* known, std::string_view bytes) {
  net::RequestHead parsed, told;
  const net::HeadFault fault = net::ParseHead(bytes, &parsed);
  Require(known->Parse(bytes, &told) == fault);
  if (fault != net::HeadFault::kNone) return;
  Require(told.values == parsed.values && told.present == parsed.present &&
          told.target == parsed.target && told.content_length == parsed.content_length &&
          told.chunked == parsed.chunked && told.keep_alive == parsed.keep_alive &&
          told.proxied == parsed.proxied &&
          told.earlier_forwarded_for == parsed.earlier_forwarded_for);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const size_t end = net::FindHeadEnd(bytes, 0);
  if (end != std::string_view::npos) {
    const std::string_view head_bytes = bytes.substr(0, end);
    net::RequestHead head;
    const net::HeadFault fault = net::ParseHead(head_bytes, &head);
    net::KnownHeads known;
    RequireAsParsed(&known, head_bytes);
    RequireAsParsed(&known, head_bytes);  // now it is known
    // The same head with the bytes that follow it as the value of one field.
    for (const std::string_view value : head.values) {
      if (fault != net::HeadFault::kNone || value.empty()) continue;
      std::string changed(head_bytes);
      changed.replace(value.data() - head_bytes.data(), value.size(), bytes.substr(end, data[0]));
      changed.resize(net::FindHeadEnd(changed, 0));
      RequireAsParsed(&known, head_bytes);
      RequireAsParsed(&known, changed);
    }
    if (fault == net::HeadFault::kNone) {
      Require(Inside(head.target, head_bytes));
      for (std::string_view v : head.values) Require(Inside(v, head_bytes));
      static const kalamdb::CorsSection kConfig{.allowed_origins = {"http://a"}};
      static const Cors kCors(kConfig);
      std::string origin(kCors.AllowedOrigin(head));
      (void)kCors.AnswerPreflight(head, &origin);
      static const net::ProxyRules kRules = *net::ProxyRules::Parse({"10.0.0.0/8"});
      (void)kRules.Resolve(*IpAddress::Parse("127.0.0.1"), head);
      (void)net::SchemeIsHttps(head);
      (void)FindCookie(head.value(net::Header::kCookie), kAccessCookie);
      (void)net::ListHasToken(head.value(net::Header::kConnection), "upgrade");
    }
    const std::string_view body = bytes.substr(end);
    Require(Decode(body, body.size() + 1) == Decode(body, 1 + data[0]));
  }
  std::string plain;
  if (InflateGzip(bytes, kLimit, &plain) == InflateOutcome::kOk) Require(plain.size() <= kLimit);
  return 0;
}

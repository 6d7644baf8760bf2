// The part of an HTTP connection that takes the body of a request, within its bounds of size and
// time.
#include "http/inflate.h"
#include "server/bearer.h"
#include "server/http_connection.h"
#include "server/protection.h"
#include "server/router.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

// Of a body on the I/O thread. Routes that take more unpack it themselves, on a worker.
constexpr size_t kMostUnpackedHere = 16 << 10;
// A body may take twice the time for a head, and a second for each of these.
constexpr int64_t kSlowestBytesPerSecond = 1024;
// A fast client saves up at most this many times the time for a head.
constexpr int64_t kMostSavedTimeouts = 4;
// A body up to this may wait for a worker without being counted: their number is bounded.
constexpr size_t kSmallBody = 4096;

}  // namespace

void HttpConnection::KeepForBody(Exchange exchange, std::string_view head_bytes,
                                 size_t body_limit) {
  if (!pending_) pending_ = std::make_unique<Pending>();
  Pending& p = *pending_;
  p.head_bytes = head_bytes;
  p.exchange = std::move(exchange);
  p.exchange.head.Rebase(head_bytes.data(), p.head_bytes.data());
  p.exchange.head_bytes = p.head_bytes;
  p.memory = {};  // the body may count against another budget than the head
  p.answer = std::move(answer_);
  p.body_limit = body_limit;
  p.body_missing = p.exchange.head.content_length;
  if (p.exchange.head.chunked) p.chunked.emplace(body_limit);
  p.body_begun_millis = IoLoop::NowMillis();
  p.body_received = 0;
  if (p.exchange.stream == nullptr) return;
  p.exchange.stream->Open(loop_->shared_from_this(), [this] {
    if (!closed()) Guard([this] { DrivePending(); });
  });
}

size_t HttpConnection::ContinueBody(std::string_view in) {
  Pending& p = *pending_;
  size_t used = 0;
  bool too_large = false, complete = true;
  if (p.chunked) {
    switch (p.chunked->Feed(in, &used, &p.body)) {
      case ChunkedBody::Progress::kNeedMore:
        complete = false;
        break;
      case ChunkedBody::Progress::kMalformed:
        Fail(400);
        return in.size();
      case ChunkedBody::Progress::kTooLarge:
        too_large = true;
        break;
      case ChunkedBody::Progress::kDone:
        break;
    }
  } else {
    used = std::min<uint64_t>(p.body_missing, in.size());
    p.body.append(in.substr(0, used));
    p.body_missing -= used;
    complete = p.body_missing == 0;
  }
  p.body_received += used;
  if (p.exchange.stream != nullptr) p.exchange.stream->Append(std::exchange(p.body, {}));
  if (!complete) return used;
  const std::unique_ptr<Pending> request = std::move(pending_);
  answer_ = std::move(request->answer);
  state_ = State::kAnswering;
  Exchange& exchange = request->exchange;
  if (too_large || request->body.size() > request->body_limit) {
    answer_.keep_alive = false;
    unread_ = true;
    OnAnswer(exchange.route->RefuseBody(exchange, BodyFault::kTooLarge));
    return in.size();
  }
  exchange.memory = std::move(request->memory);
  // This node may have ceased to lead meanwhile.
  if (!exchange.route->traits.forwards) {
    exchange.route =
        exchange.context->deps.router->Find(exchange.head.method, exchange.head.path());
    AnswerAsLeader(&exchange);
  }
  // The leader checks a forwarded request, and the reader of a stream checks while it reads.
  const bool checked = exchange.route->traits.forwards || exchange.stream != nullptr;
  if (auto refusal = checked ? std::nullopt : RefuseChangedAccount(exchange)) {
    OnAnswer(std::move(*refusal));
    return used;
  }
  HandleWithBody(&exchange, request->body);
  return used;
}

void HttpConnection::HandleWithBody(Exchange* exchange, std::string_view body) {
  const Route* const route = exchange->route;
  account_ = exchange->identity.user;
  // Not earlier: a request whose body breaks off may be repeated.
  const bool is_new = exchange->context->clients->nonces.Add(*exchange);
  if (!std::exchange(handled_before_, false) && !is_new) return OnAnswer(RefuseRepeat(*exchange));
  // An upload is not refused here, because it has been stored already.
  if (exchange->context->unread_answers.HoldsTooMuch(account_, exchange->identity.role) &&
      exchange->stream == nullptr && !route->HasShortAnswer(*exchange)) {
    return OnAnswer(EnvelopeError(*exchange, 429, "RATE_LIMIT_EXCEEDED", UnreadAnswers::kRefusal));
  }
  const auto handle = [&](std::string_view decoded) {
    exchange->body = decoded;
    if (decoded.size() > std::max(kSmallBody, exchange->memory.bytes())) {
      if (!exchange->memory.has_budget()) exchange->memory = MemoryFor(*exchange);
      if (!exchange->memory.Resize(decoded.size())) {
        return OnAnswer(route->RefuseBody(*exchange, BodyFault::kNoMemory));
      }
    }
    route->Handle(exchange);
  };
  const net::BodyEncoding encoding = net::EncodingOf(exchange->head, body);
  if (encoding == net::BodyEncoding::kPlain || route->traits.unpacks) return handle(body);
  std::string plain;
  const size_t limit = std::min(BodyLimit(*exchange), kMostUnpackedHere);
  const InflateOutcome outcome = encoding == net::BodyEncoding::kGzip
                                     ? InflateGzip(body, limit, &plain)
                                     : InflateOutcome::kMalformed;
  if (outcome != InflateOutcome::kOk) {
    return OnAnswer(route->RefuseBody(*exchange, outcome == InflateOutcome::kTooLarge
                                                     ? BodyFault::kTooLarge
                                                     : BodyFault::kBadEncoding));
  }
  handle(plain);
}

std::optional<Response> HttpConnection::CheckArrival() {
  Pending& p = *pending_;
  if (!p.memory.has_budget()) {
    p.memory =
        p.reading_body() ? MemoryFor(p.exchange) : loop_->context()->request_memory.ShareFor(peer_);
  }
  if (!p.memory.Resize(p.held())) {
    return p.reading_body() ? p.exchange.route->RefuseBody(p.exchange, BodyFault::kNoMemory)
                            : Response::Empty(503);
  }
  if (!p.reading_body()) return std::nullopt;
  if (p.exchange.stream != nullptr) {
    if (auto refusal = p.exchange.stream->TakeRefusal()) return refusal;
  }
  // Time spent waiting for the disk does not count against the client.
  if (const int64_t since = std::exchange(p.full_since_millis, 0); since != 0) {
    p.body_begun_millis += IoLoop::NowMillis() - since;
  }
  const int64_t timeout = loop_->deadlines().duration(DeadlineClass::kRequest);
  const int64_t earned = static_cast<int64_t>(p.body_received) * 1000 / kSlowestBytesPerSecond;
  const int64_t left = p.body_begun_millis + 2 * timeout + earned - IoLoop::NowMillis();
  if (left < 0) return Response::Empty(408);
  p.body_begun_millis -= std::max<int64_t>(0, left - kMostSavedTimeouts * timeout);
  return std::nullopt;
}

bool HttpConnection::WaitsForStream() {
  BodyStream* const stream = pending_->exchange.stream.get();
  if (stream == nullptr || !stream->IsFull()) return false;
  pending_->full_since_millis = IoLoop::NowMillis();
  return true;
}

}  // namespace kalamdb::server

// Parsing, dispatching and answering on one HTTP connection.
#include "server/http_connection.h"

#include "base/ascii.h"
#include "server/event_stream.h"
#include "server/input_turn.h"
#include "server/protection.h"
#include "server/router.h"
#include "server/server_context.h"
#include "server/websocket_upgrade.h"

namespace kalamdb::server {

namespace {

constexpr size_t kLargeBody = 32768;  // sent from where it lies, without a copy

// Has the route make a live connection of the socket, or returns the refusal. `rest`: the bytes
// behind the head.
std::optional<Response> TakeSocket(Exchange* x, std::string_view rest) {
  if (x->context->deps.sessions == nullptr) return Protect(*x).value_or(Response::Empty(404));
  // An address that is banned is told nothing about its tokens.
  if (auto refusal = RefuseLive(*x)) return x->route->RefuseSocket(*std::move(refusal));
  std::optional<Response> refusal = x->route->Admit(x);
  if (!refusal && (x->head.chunked || x->head.content_length != 0))
    refusal = x->route->RefuseBody(*x, BodyFault::kTooLarge);
  if (refusal) {
    ReleaseLiveSlot(x->context, x->client);
    return x->route->RefuseSocket(*std::move(refusal));
  }
  x->body = rest;
  x->route->Handle(x);
  return std::nullopt;
}

}  // namespace

HttpConnection* HttpConnection::Accept(IoLoop* loop, net::Transport transport,
                                       const IpAddress& peer) {
  const AddressSlot slot = TakeAddressSlot(loop, peer);
  if (slot.refused) {
    TurnAway(loop, std::move(transport), peer,
             TooManyConnections(slot.open, loop->context()->connections_per_address.limit()));
    return nullptr;
  }
  auto* connection = new HttpConnection(loop, std::move(transport), peer);  // the loop's reference
  connection->counted_ = slot.counted;
  return connection->Open() ? connection : nullptr;
}

void HttpConnection::Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer) {
  HttpConnection* const connection = Accept(loop, std::move(transport), peer);
  if (connection == nullptr) return;
  if (connection->encrypted()) loop->WatchStranger(connection);
  connection->ArmRead(DeadlineClass::kFirstByte);
  connection->WaitReadable();
}

void HttpConnection::BeginIfNode(IoLoop* loop, net::Transport transport, const IpAddress& peer) {
  HttpConnection* const connection = Accept(loop, std::move(transport), peer);
  if (connection == nullptr) return;
  connection->node_only_ = true;
  connection->ArmRead(DeadlineClass::kNodeProof);
  connection->WaitReadable();
}

void HttpConnection::TurnAway(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                              Response refusal) {
  if (transport.encrypted()) return;  // a handshake would cost more than it refuses
  auto* connection = new HttpConnection(loop, std::move(transport), peer);  // the loop's reference
  if (connection->Open()) connection->GiveUp(std::move(refusal));
}

HttpConnection::HttpConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer)
    : AnsweredStream(loop, std::move(transport), peer) {}

HttpConnection::~HttpConnection() = default;

void HttpConnection::OnReadable() {
  char* scratch = loop_->scratch();
  const ssize_t n = Receive(scratch, IoLoop::kScratchBytes);
  if (n == -1 && (has_request() || blocked())) {
    // The input has ended, and the client is probably gone. A client that closed only its sending
    // side still gets the pending answer.
    if (channel_) channel_->ClientEnded();
    return;
  }
  if (n < 0) return Close();
  if (n == 0) return WaitReadable();
  const std::string_view in(scratch, static_cast<size_t>(n));
  if (pending_ && !pending_->bytes.empty()) {
    pending_->bytes.append(in);
    DrivePending();
  } else {
    Drive(in);
  }
}

// Nothing is read while bytes are kept for a later request, so no read finds the end of the input.
void HttpConnection::OnPeerEnded() {
  const bool sent_ahead = pending_ && !pending_->bytes.empty() && !pending_->reading_body();
  if (channel_ && sent_ahead) channel_->ClientEnded();
}

void HttpConnection::DrivePending() {
  std::string bytes = pending_ ? std::exchange(pending_->bytes, {}) : std::string();
  Drive(bytes, &bytes);
}

void HttpConnection::Drive(std::string_view in, std::string* owner) {
  const Hold alive(this);
  loop_->driver = this;
  const std::string_view rest = Consume(in);
  loop_->driver = nullptr;
  if (!closed() && !rest.empty()) {
    if (!pending_) pending_ = std::make_unique<Pending>();
    if (owner != nullptr) {
      pending_->bytes = std::move(owner->erase(0, owner->size() - rest.size()));
    } else {
      pending_->bytes.assign(rest);
    }
  }
  SendAnswers();
}

std::string_view HttpConnection::Consume(std::string_view in) {
  InputTurn turn(loop_->context()->deps.clock);
  for (bool first = true; !in.empty() && state_ == State::kReading && !closed() && !blocked();
       first = false) {
    if (yielded() || (!first && turn.Over())) {
      Yield();
      break;
    }
    if (pending_ && pending_->reading_body()) {
      in.remove_prefix(ContinueBody(in));
      if (pending_ && pending_->reading_body()) break;
      continue;
    }
    if (loop_->context()->changes_role()) break;
    if (in.starts_with("\r\n")) {  // a blank line before the request line means nothing
      in.remove_prefix(2);
      if (pending_) pending_->scanned = 0;
      continue;
    }
    // Another protocol, TLS for one: no method begins so, and its client would wait for the
    // timeout.
    if ((in.front() < '!' || in.front() > '~') && in != "\r") {
      Fail(400);
      break;
    }
    const size_t head_size = net::FindHeadEnd(in, pending_ ? pending_->scanned : 0);
    if (head_size == std::string_view::npos) {
      if (in.size() > net::kMaxHeadBytes) Fail(431);
      break;
    }
    if (head_size > net::kMaxHeadBytes) {
      Fail(431);
      break;
    }
    if (pending_) pending_->scanned = 0;
    in.remove_prefix(BeginRequest(in, head_size));
    if (loop_->answers().size() >= kFlushAnswersAt) FlushAnswers();
  }
  return state_ == State::kEnding || closed() ? std::string_view() : in;
}

size_t HttpConnection::BeginRequest(std::string_view in, size_t head_size) {
  Exchange exchange;
  const std::string_view head_bytes = in.substr(0, head_size);
  const std::string_view rest = in.substr(head_size);
  net::RequestHead& head = exchange.head;
  if (const net::HeadFault fault = loop_->heads().Parse(head_bytes, &head);
      fault != net::HeadFault::kNone) {
    Fail(fault == net::HeadFault::kTooLarge ? 431 : 400);
    return in.size();
  }
  ServerContext& context = *loop_->context();
  exchange.context = &context;
  exchange.connection = this;
  exchange.head_bytes = head_bytes;
  exchange.forwarded = TicketOf(context, head);
  const bool forwarded = exchange.forwarded.has_value();
  // A node that forwards reads in large steps, and ends a stalled answer itself.
  send_class_ = forwarded ? DeadlineClass::kSocketSlow : DeadlineClass::kSend;
  const net::ClientAddress client = context.proxies.Resolve(peer_, head, forwarded);
  exchange.client = client.address;
  exchange.local = client.local;
  exchange.route = context.deps.router->Find(head.method, head.path());
  const bool takes_socket = exchange.route != nullptr && exchange.route->traits.takes_socket;
  if (takes_socket && !loop_->answers().empty()) {
    FlushAnswers();  // the socket changes hands with nothing left to send
    if (closed() || blocked()) return 0;
  }
  exchange.issuer_answer = std::move(issuer_answer_);
  const bool anew = exchange.issuer_answer != nullptr;
  // Messages between cluster nodes do not count as client requests.
  exchange.from_node = from_node_ = IsFromNode(exchange);
  if (from_node_ || forwarded) ReleaseAddressSlot();  // a follower speaks for many clients
  if (node_only_ && !from_node_) {
    Fail(NoFreeConnection());
    return in.size();
  }
  if (!anew && !exchange.from_node) loop_->CountRequest();
  exchange.started_micros = context.deps.clock->MonotonicMicros();
  state_ = State::kAnswering;
  answer_.keep_alive = head.keep_alive;
  answer_.http10 = head.http10;
  answer_.head_only = head.method == net::Method::kHead;
  if (context.deps.telemetry != nullptr && !exchange.from_node) {
    answer_.span = context.deps.telemetry->Begin(
        net::MethodName(head.method), context.deps.router->PatternOf(head.method, head.path()),
        head.path(), head.value(net::Header::kTraceParent));
  }
  answer_.allowed_origin = context.cors.AllowedOrigin(head);

  const bool whole = !head.chunked && head.content_length <= rest.size();
  const size_t used = whole ? head_size + head.content_length : in.size();
  auto refuse = [&](Response response) {
    if (exchange.ask_issuer) {
      AskIssuer(exchange);
      return size_t{0};
    }
    // The rest of an incomplete body would be mistaken for the next request.
    if (!whole) {
      answer_.keep_alive = false;
      unread_ = true;
    }
    OnAnswer(std::move(response));
    return used;
  };

  if (Cors::IsPreflight(head)) {
    return refuse(context.cors.AnswerPreflight(head, &answer_.allowed_origin));
  }
  if (takes_socket && !exchange.route->traits.for_nodes) {
    if (auto refusal = TakeSocket(&exchange, rest)) return refuse(std::move(*refusal));
    return in.size();
  }
  std::optional<Response> over_limit = anew ? std::nullopt : Protect(exchange);
  // This goes before all other refusals, which invite the client to send the request once more.
  if (!handled_before_ && context.clients->nonces.Has(exchange))
    return refuse(RefuseRepeat(exchange));
  if (over_limit) return refuse(std::move(*over_limit));
  AnswerAsLeader(&exchange);
  const Route* const route = exchange.route;
  if (route == nullptr) return refuse(Response::Empty(404));
  if (auto refusal = route->Admit(&exchange)) return refuse(std::move(*refusal));
  exchange.stream = route->OpenStream(&exchange);
  const size_t limit = exchange.stream != nullptr ? SIZE_MAX : BodyLimit(exchange);
  if (head.content_length > limit) {
    return refuse(route->RefuseBody(exchange, BodyFault::kTooLarge));
  }
  if (whole && exchange.stream == nullptr) {
    HandleWithBody(&exchange, rest.substr(0, head.content_length));
    return used;
  }
  if (rest.empty() && !head.http10 &&
      EqualsIgnoreCase(head.value(net::Header::kExpect), "100-continue")) {
    loop_->answers() += "HTTP/1.1 100 Continue\r\n\r\n";
  }
  KeepForBody(std::move(exchange), head_bytes, limit);
  EndRequest();  // so that its body is read, and no hand-over waits for that
  return head_size;
}

void HttpConnection::EndRequest(State next) {
  state_ = next;
  answer_.span.reset();
  ReleaseAdmission();
}

void HttpConnection::AskIssuer(const Exchange& exchange) {
  const ServerDeps& deps = loop_->context()->deps;
  const std::shared_ptr<ReplyChannel> channel = Defer();
  state_ = State::kAskingIssuer;
  const bool taken =
      deps.workers->identities.TryRun(exchange.network(), [channel, ask = exchange.ask_issuer] {
        const ChannelReply guard(channel);  // answers should this end with an exception
        channel->BeginAgain({{}, std::make_shared<IssuerAnswer>(ask())});
      });
  if (!taken) channel->BeginAgain({{}, std::make_shared<IssuerAnswer>()});
}

net::Transport HttpConnection::HandOver() {
  ReleaseCounts();
  return Release();
}

void HttpConnection::BecomeWebSocket(const Exchange& exchange) {
  RecordStatus(101);
  BeginWebSocket(loop_, HandOver(), peer_, exchange);
}

void HttpConnection::BecomeEventStream(const Exchange& exchange,
                                       const live::SubscribeRequest& subscription) {
  // The end of the connection ends the answer, as HTTP/1.0 has it.
  answer_.http10 = true;
  answer_.keep_alive = false;
  RecordStatus(200);
  EventStream::Heads heads;
  WriteHead(&heads.events, 200, kEventsType, kEventsHeaders, 0, true);
  WriteHead(&heads.refusal, 400, kJsonType, {}, 0, true);
  EventStream::Begin(loop_, HandOver(), peer_, exchange, subscription, std::move(heads));
}

std::shared_ptr<ReplyChannel> HttpConnection::Defer() {
  const bool framed = !answer_.http10;
  channel_ =
      std::make_shared<ReplyChannel>(loop_->shared_from_this(), this, std::move(answer_), framed);
  return channel_;
}

void HttpConnection::TakeBack() {
  answer_ = std::move(channel_->answer());
  DropChannel();
}

void HttpConnection::OnAnswer(Response&& response) {
  if (!has_request() || closed()) return;
  if (channel_) TakeBack();
  handled_before_ = false;  // the request that was given back may have been refused before its body
  // The request is still unread but got another answer: it must not be answered twice.
  if (state_ == State::kAskingIssuer) answer_.keep_alive = false;
  Write(std::move(response));
  EndAnswer();
  if (loop_->driver != this) DrivePending();
}

void HttpConnection::OnRestart(Restart&& restart) {
  if (!has_request() || closed()) return;
  TakeBack();
  if (answer_.span != nullptr) answer_.span->is_replaced = true;
  issuer_answer_ = std::move(restart.issuer_answer);
  if (!restart.request.empty()) {
    handled_before_ = true;
    if (!pending_) pending_ = std::make_unique<Pending>();
    pending_->bytes = std::move(restart.request.append(pending_->bytes));
    pending_->scanned = 0;
  }
  EndRequest();
  DrivePending();
}

void HttpConnection::OnStreamBegin(const Response& response) {
  if (!has_request() || closed() || !channel_) return;
  answer_ = std::move(channel_->answer());
  if (answer_.http10) answer_.keep_alive = false;
  RecordStatus(response.status);
  std::string head;
  WriteHead(&head, response.status, response.content_type, response.headers,
            response.length.value_or(0), !response.length);
  sends_chunks_ = !answer_.http10 && !response.length;
  queue_.Append(head);
}

void HttpConnection::OnStreamChunks(std::vector<std::string> chunks, bool end, bool broken) {
  if (!has_request() || closed() || !channel_) return;
  // The client must not take half an answer for a whole one.
  if (broken) return Close();
  const Hold alive(this);
  for (std::string& chunk : chunks) queue_.AppendOwned(std::move(chunk));
  if (end && sends_chunks_) queue_.Append("0\r\n\r\n");
  channel_->SetUnsent(queue_.bytes());
  if (Flush() && end) {
    DropChannel();
    EndAnswer();
    DrivePending();
  }
}

void HttpConnection::RecordStatus(int status) {
  loop_->context()->CountResponse(status);
  if (answer_.span != nullptr) answer_.span->status = status;
}

void HttpConnection::WriteHead(std::string* out, int status, std::string_view content_type,
                               std::string_view headers, size_t content_length, bool streaming) {
  // An idle TLS connection takes 15 KiB, so new ones do not stay while memory is short.
  const bool has_no_room =
      watched() && encrypted() && !from_node_ && loop_->context()->MemoryIsShort();
  if (loop_->context()->ends() || has_no_room) answer_.keep_alive = false;
  AppendStatusLine(out, status);
  if (!content_type.empty()) {
    out->append("content-type: ").append(content_type).append("\r\n");
  }
  if (status == 204 || status == 304) {
    // They never have a body. A cache would take a length for that of the body it keeps.
  } else if (!streaming) {
    out->append("content-length: ");
    const fmt::format_int digits(content_length);
    out->append(digits.data(), digits.size()).append("\r\n");
  } else if (!answer_.http10) {
    out->append("transfer-encoding: chunked\r\n");
  }
  out->append(loop_->date_header());
  out->append(loop_->context()->cors.common_headers());
  if (!answer_.allowed_origin.empty()) {
    out->append("access-control-allow-origin: ").append(answer_.allowed_origin).append("\r\n");
  }
  out->append(headers);
  if ((status == 429 || status == 503) && !AsciiLower(headers).contains("retry-after:")) {
    out->append("retry-after: 1\r\n");
  }
  if (!answer_.keep_alive) {
    out->append("connection: close\r\n");
  } else if (answer_.http10) {
    out->append("connection: keep-alive\r\n");
  }
  out->append("\r\n");
}

void HttpConnection::Write(Response&& response) {
  std::string& out = loop_->answers();
  RecordStatus(response.status);
  const std::string& body = response.shared_body != nullptr ? *response.shared_body : response.body;
  WriteHead(&out, response.status, response.content_type, response.headers, body.size(), false);
  if (answer_.head_only) return;
  if (body.size() < kLargeBody) {
    out += body;
    return;
  }
  queue_.Append(out);
  out.clear();
  if (response.shared_body != nullptr) {
    queue_.AppendShared(std::move(response.shared_body));
  } else {
    queue_.AppendOwned(std::move(response.body));
  }
  Flush();
}

void HttpConnection::Fail(Response response) {
  answer_ = {};
  if (pending_) {
    answer_.allowed_origin = std::move(pending_->answer.allowed_origin);
    answer_.span = std::move(pending_->answer.span);
  }
  answer_.keep_alive = false;
  Write(std::move(response));
  EndAnswer();
  unread_ = true;
}

void HttpConnection::GiveUp(Response response) {
  Fail(std::move(response));
  if (FlushAnswers()) ChooseWait();
}

void HttpConnection::ChooseWait() {
  if (closed() || lingering()) return;
  ChargeUnread(account_);
  const bool ends = state_ == State::kEnding;
  if (loop_->context()->changes_role() && (ends ? blocked() : !has_request())) return Park();
  if (ends) {
    pending_.reset();
    DisarmRead();
    if (blocked()) return;
    return unread_ ? Linger() : Close();
  }
  if (has_request() || blocked() || yielded()) {
    DisarmRead();
    // Notices when the client goes while its answer is computed. What it sends ahead is kept once.
    if (channel_ && (!pending_ || pending_->bytes.empty())) WaitReadable();
    if (peer_ended()) OnPeerEnded();
    return;
  }
  if (pending_ && pending_->bytes.empty() && !pending_->reading_body()) pending_.reset();
  if (pending_) {
    if (auto refusal = CheckArrival()) return GiveUp(std::move(*refusal));
    if (WaitsForStream()) return DisarmRead();
  }
  if (!pending_ && loop_->context()->ends()) return Close();
  if (node_only_ && !from_node_) return WaitReadable();  // its first deadline stays
  const auto incomplete = [this] {
    return IsStranger() ? DeadlineClass::kStrangerRequest : DeadlineClass::kRequest;
  };
  if (pending_ && pending_->reading_body()) {
    ArmRead(incomplete());                            // anew: the body moves
  } else if (!pending_ || pending_->bytes == "\r") {  // half of a blank line begins no request
    ArmRead(from_node_ ? DeadlineClass::kNodeIdle : DeadlineClass::kKeepAlive);
  } else {
    if (pending_->scanned == 0) ArmRead(incomplete());
    pending_->scanned = pending_->bytes.size();
  }
  WaitReadable();
}

void HttpConnection::OnReadDeadline(DeadlineClass which) {
  if (which == DeadlineClass::kKeepAlive || which == DeadlineClass::kNodeIdle ||
      which == DeadlineClass::kNodeProof)
    return Close();
  GiveUp(Response::Empty(408));
}

void HttpConnection::OnClose() {
  EndRequest(State::kEnding);
  DropChannel();
  ReleaseCounts();
}

void HttpConnection::OnShutdown() {
  if (loop_->context()->changes_role()) return ChooseWait();
  if (!has_request() && !blocked() && !(pending_ && pending_->reading_body()) && !lingering())
    Close();
}

}  // namespace kalamdb::server

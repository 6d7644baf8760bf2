#include "live/live_session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/id_source.h"
#include "http/inflate.h"

namespace kalamdb::live {

namespace {

// Of a message that came compressed.
constexpr size_t kMaxInflatedBytes = 256 << 10;

// What a client may send while its session waits: for the issuer of its token, and later.
struct WaitBound {
  size_t messages, bytes;
};
constexpr WaitBound kBehindAuthentication{16, 16 << 10}, kBehindSubscription{1000, 2 << 20};

}  // namespace

LiveSession::LiveSession(LoopHub* hub, Outbox* outbox, SessionRequest request)
    : hub_(hub),
      frames_(outbox, request.may_compress),
      delivery_(this),
      request_(std::make_unique<SessionRequest>(std::move(request))),
      rate_(deps().config->rate_limit.max_messages_per_sec, deps().clock->MonotonicMicros()) {
  last_activity_millis_ = deps().clock->WallMillis();
  RandomBytes(connection_id_.data(), connection_id_.size());
  hub_->Add(this);
}

// OnClosed has run: the hub knows this session no more.
LiveSession::~LiveSession() {
  if (self_ != nullptr) *self_ = nullptr;
}

SessionLink LiveSession::Link() {
  if (self_ == nullptr) self_ = std::make_shared<LiveSession*>(this);
  return {hub_->loop(), self_};
}

std::string LiveSession::LiveIdPrefix() const {
  return fmt::format("{}-{}-", identity_.user, connection_id());
}

std::string LiveSession::connection_id() const {
  return HexEncode({connection_id_.data(), connection_id_.size()});
}

// ---- the connection

void LiveSession::OnOpen() {
  std::lock_guard lock(hub_->mutex);
  if (!request_->identity.user.empty()) {
    FinishAuthentication(
        {.identity = request_->identity, .expires_seconds = request_->expires_seconds},
        request_->encoding);
  } else if (!request_->bearer_token.empty()) {
    Handle(AuthRequest{std::move(request_->bearer_token), request_->encoding});
  }
}

void LiveSession::OnActivity() {
  last_activity_millis_ = deps().clock->WallMillis();
  EndIfExpired(last_activity_millis_);
}

void LiveSession::OnSilence() { EndIfExpired(deps().clock->WallMillis()); }

// Input or a heartbeat comes every few seconds, so the expiry needs no timer of its own.
void LiveSession::EndIfExpired(int64_t now_millis) {
  if (now_millis / 1000 <= ends_seconds_) return;
  std::lock_guard lock(hub_->mutex);
  EndForRights();
}

void LiveSession::OnAuthTimeout() {
  std::lock_guard lock(hub_->mutex);
  frames_.Text(
      AuthError(fmt::format("Authentication timeout - no auth message received within {} seconds",
                            deps().config->websocket.auth_timeout_secs)));
  End(ws::kPolicyViolation, "Authentication timeout");
}

void LiveSession::OnClosed() {
  std::lock_guard lock(hub_->mutex);
  DropAll();
  if (std::exchange(counted_, false)) hub_->CountSessionOut(identity_.user);
  hub_->Remove(this);
  phase_ = Phase::kClosing;
}

void LiveSession::End(int code, std::string_view reason) {
  if (closing()) return;
  DropAll();
  outbox()->Close(code, reason);
  phase_ = Phase::kClosing;
}

void LiveSession::DropAll() {
  while (!subscriptions().empty()) Remove(subscriptions().back()->id);
  consumers_.reset();
}

bool LiveSession::QueueFull() const {
  return outbox()->queued_bytes() >
         deps().send_memory->Allowance(deps().config->websocket.max_queued_bytes);
}

// ---- messages

bool LiveSession::Admit(size_t bytes, std::string_view id) {
  if (closing()) return false;
  const double rate = deps().config->rate_limit.max_messages_per_sec;
  if (rate_.Admit(bytes, rate, deps().clock->MonotonicMicros())) return true;
  frames_.Error(id,
                {"RATE_LIMIT_EXCEEDED",
                 fmt::format("Too many messages: rate_limit.max_messages_per_sec is {}", rate)});
  if (rate_.ignored()) End(ws::kPolicyViolation, "Too many messages");
  return false;
}

bool LiveSession::AdmitForFree(Serialization serialization, std::string_view message) {
  constexpr size_t kMostBytes = 2048;  // the longest id, with every byte escaped
  if (closing() || message.size() > kMostBytes) return false;
  const bool may_be_ack = consumers_ != nullptr && message.contains("topic_ack");
  if (!may_be_ack && !message.contains("unsubscribe")) return false;
  const Result<ClientMessage> parsed = ParseClientMessage(serialization, message);
  if (!parsed.ok()) return false;
  if (const auto* const ack = std::get_if<TopicAckRequest>(&*parsed))
    return consumers_ != nullptr && consumers_->TakeExpectedAck(ack->id);
  const auto* const request = std::get_if<UnsubscribeRequest>(&*parsed);
  return request != nullptr && (subscriptions_.Find(request->id) != nullptr ||
                                (consumers_ != nullptr && consumers_->Has(request->id)));
}

void LiveSession::OnTooLarge() {
  std::lock_guard lock(hub_->mutex);
  if (!Admit(0)) return;
  if (phase_ == Phase::kCheckingToken) return EndImpatient();
  RefuseLargeMessage();
}

void LiveSession::EndImpatient() {
  End(ws::kPolicyViolation, "Too many messages before the current one was answered");
}

void LiveSession::RefuseLargeMessage() {
  frames_.Error("protocol",
                {"MESSAGE_TOO_LARGE", fmt::format("Message exceeds maximum size of {} bytes",
                                                  deps().config->security.max_ws_message_size)});
}

void LiveSession::OnText(std::string_view text) {
  std::lock_guard lock(hub_->mutex);
  if (!AdmitForFree(Serialization::kJson, text) && !Admit(text.size())) return;
  auto message = ParseClientMessage(Serialization::kJson, text);
  if (!message.ok()) {
    return End(ws::kInternalError, fmt::format("Invalid message: {}", message.status().message()));
  }
  Take(message.Take());
}

void LiveSession::Subscribe(SubscribeRequest request) {
  std::lock_guard lock(hub_->mutex);
  if (Admit(request.sql.size(), request.id)) Take(std::move(request));
}

void LiveSession::Unsubscribe(std::string id) {
  std::lock_guard lock(hub_->mutex);
  if (!closing()) Take(UnsubscribeRequest{std::move(id)});
}

void LiveSession::OnBinary(std::string_view bytes) {
  std::lock_guard lock(hub_->mutex);
  const bool packs = frames_.serialization() == Serialization::kMsgpack;
  if (!(packs && AdmitForFree(Serialization::kMsgpack, bytes)) && !Admit(bytes.size())) return;
  const auto refuse = [&](std::string why) {
    frames_.Error("protocol", {"UNSUPPORTED_DATA", std::move(why)});
  };
  if (!packs) return refuse("Binary not supported");
  std::string plain;
  if (bytes.starts_with(kGzipMagic)) {
    const size_t most =
        std::min<size_t>(kMaxInflatedBytes, deps().config->security.max_ws_message_size);
    const InflateOutcome outcome = InflateGzip(bytes, most, &plain);
    rate_.Charge(outcome == InflateOutcome::kOk ? plain.size() : most);
    switch (outcome) {
      case InflateOutcome::kOk:
        break;
      case InflateOutcome::kMalformed:
        return refuse("Failed to decompress binary msgpack");
      case InflateOutcome::kTooLarge:
        return RefuseLargeMessage();
    }
    bytes = plain;
  }
  auto message = ParseClientMessage(Serialization::kMsgpack, bytes);
  if (!message.ok()) {
    return refuse(fmt::format("Invalid MessagePack: {}", message.status().message()));
  }
  Take(message.Take());
}

void LiveSession::Take(ClientMessage message) {
  // Heartbeats are no work: ten thousand quiet clients must not keep the server from its quiet
  // step.
  const bool is_work = !std::holds_alternative<PingRequest>(message);
  if (is_work && deps().on_activity) deps().on_activity();
  if (!is_work || waiting_ == nullptr) {
    return std::visit([this](auto& request) { Handle(std::move(request)); }, message);
  }
  const WaitBound& most = authenticated() ? kBehindSubscription : kBehindAuthentication;
  waiting_->bytes += TextBytes(message);
  if (waiting_->messages.size() >= most.messages || waiting_->bytes > most.bytes) {
    return EndImpatient();
  }
  waiting_->messages.push_back(std::move(message));
}

void LiveSession::Handle(const PingRequest& request) {
  if (request.wants_reply) frames_.Text(R"({"type":"pong"})");
}

void LiveSession::Handle(const UnsubscribeRequest& request) {
  if (consumers_ != nullptr && consumers_->End(request.id)) return;
  if (!authenticated() || Remove(request.id)) return;
  const std::string prefix = LiveIdPrefix();
  if (request.id.starts_with(prefix)) Remove(std::string_view(request.id).substr(prefix.size()));
}

// ---- topics

void LiveSession::Handle(ConsumeRequest request) {
  if (auto* consumers = ConsumersFor(request.id))
    consumers->Begin(request.id, std::move(request.fetch));
}

void LiveSession::Handle(TopicAckRequest request) {
  if (auto* consumers = ConsumersFor(request.id))
    consumers->Acknowledge(request.id, std::move(request.ack), request.names_partition);
}

TopicConsumers* LiveSession::ConsumersFor(std::string_view id) {
  if (!authenticated()) {
    frames_.Error(id, {"AUTH_REQUIRED", "Authentication required before consuming"});
  } else if (!topics::MayConsume(identity_.role)) {
    frames_.Error(id, {"FORBIDDEN", "Topic consumption requires service, dba, or system role"});
  } else if (consumers_ == nullptr) {
    consumers_ = std::make_unique<TopicConsumers>(&deps(), hub_->loop(), &frames_, role());
  }
  return consumers_.get();
}

// ---- authentication

void LiveSession::Handle(const AuthRequest& request) {
  if (authenticated()) return SayWhoThisIs();
  const auth::TokenCheck check = deps().authenticator->CheckAccessToken(request.token);
  const bool foreign = check.failure == auth::AuthFailure::kForeign;
  // A good token takes no attempt: after a restart, all clients behind one address come at once.
  if (!check.ok() && !outbox()->AllowAuthAttempt()) {
    // This token may be good, and clients give up after 1008.
    if (foreign) return End(ws::kTryAgainLater, "Too many authentication attempts; try again");
    frames_.Text(AuthError("Too many authentication attempts. Please retry shortly."));
    return EndForRights();
  }
  if (foreign) return AskIssuer(request);
  FinishAuthentication(check, request.encoding);
}

void LiveSession::AskIssuer(const AuthRequest& request) {
  phase_ = Phase::kCheckingToken;
  BeginWait();
  const auto finish = [this, encoding = request.encoding](const auth::TokenCheck& check) {
    EndWait([&] { FinishAuthentication(check, encoding); });
  };
  const bool taken = deps().run_for_issuer(
      request_->client_ip,
      [finish, link = Link(), token = request.token, authenticator = deps().authenticator] {
        auth::TokenCheck check;
        try {
          check = authenticator->CheckForeignToken(token);
        } catch (const std::exception&) {
          check.failure = auth::AuthFailure::kIssuerGone;  // no memory to ask it
        }
        link.Post([finish, check] { finish(check); });
      });
  if (!taken) finish({.failure = auth::AuthFailure::kIssuerGone});
}

void LiveSession::FinishAuthentication(const auth::TokenCheck& check, Encoding encoding) {
  if (!check.ok() || !deps().when_all_applied ||
      deps().authenticator->StillAdmits(check.identity)) {
    return AdmitOrRefuse(check, encoding);
  }
  // The leader has vouched for an account, or a role, that this node may not have applied yet.
  phase_ = Phase::kCheckingToken;
  WaitUntilAllApplied([this, check, encoding] { AdmitOrRefuse(check, encoding); });
}

void LiveSession::WaitUntilAllApplied(std::function<void()> step) {
  BeginWait();
  deps().when_all_applied([this, link = Link(), step = std::move(step)](bool applied) mutable {
    if (applied) return link.Post([this, step = std::move(step)] { EndWait(step); });
    // Clients resume by themselves after a closed connection, but not after an error.
    link.Post([this] { End(ws::kTryAgainLater, "Try again"); });
  });
}

void LiveSession::AdmitOrRefuse(const auth::TokenCheck& check, Encoding encoding) {
  if (check.failure == auth::AuthFailure::kIssuerGone) {
    return End(ws::kTryAgainLater, "The issuer of the token cannot be asked; try again");
  }
  // The account may have changed since the check. That closed only sessions that had a user.
  if (!check.ok() || !deps().authenticator->StillAdmits(check.identity)) {
    frames_.Text(AuthError("Invalid credentials"));
    return EndForRights();
  }
  identity_ = check.identity;
  if (request_->is_limited && !IsTrusted(identity_.role)) {
    counted_ = hub_->CountSessionIn(identity_.user);
    if (!counted_) return End(ws::kTryAgainLater, "Too many connections of this account");
  }
  ends_seconds_ = static_cast<uint32_t>(std::clamp<int64_t>(check.expires_seconds, 0, UINT32_MAX));
  phase_ = Phase::kAuthenticated;
  frames_.Negotiate(encoding);
  request_.reset();
  SayWhoThisIs();
}

void LiveSession::SayWhoThisIs() {
  frames_.Text(AuthSuccess(identity_.user, RoleName(identity_.role), frames_.encoding()));
}

}  // namespace kalamdb::live

#include "live/live_session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/id_source.h"
#include "base/inflate.h"
#include "base/percent.h"

namespace kalamdb::live {

namespace {

// A client is disconnected when its refused messages exceed its accepted ones by this many.
constexpr uint16_t kMostRefusals = 1000;
// This many bytes count as one message.
constexpr size_t kBytesPerToken = 16 << 10;
// Of a message that came compressed.
constexpr size_t kMaxInflatedBytes = 256 << 10;

// In lower case; empty when it is not there.
std::string Option(std::string_view query, std::string_view name) {
  return AsciiLower(QueryParameter(query, name).value_or(""));
}

}  // namespace

LiveSession::LiveSession(LoopHub* loop, Outbox* outbox, SessionRequest request)
    : loop_(loop),
      frames_(outbox),
      delivery_(this),
      request_(std::make_unique<SessionRequest>(std::move(request))),
      tokens_(loop->deps().config->rate_limit.max_messages_per_sec) {
  compress_ = Option(request_->query, "compress") != "false";
  tokens_micros_ = deps().clock->MonotonicMicros();
  last_activity_millis_ = deps().clock->WallMillis();
  RandomBytes(connection_id_.data(), connection_id_.size());
  loop_->Add(this);
}

LiveSession::~LiveSession() = default;  // OnClosed has run: the loop knows this session no more

const HubDeps& LiveSession::deps() const { return loop_->deps(); }

std::string LiveSession::connection_id() const {
  return HexEncode({connection_id_.data(), connection_id_.size()});
}

// ---- the connection

void LiveSession::OnOpen() {
  std::lock_guard lock(loop_->mutex);
  if (!request_->identity.user.empty()) {
    auth_started_ = true;
    return FinishAuthentication({.identity = request_->identity, .expires_seconds = INT64_MAX},
                                Serialization::kJson, /*gzip=*/false);
  }
  if (request_->bearer_token.empty()) return;
  Authenticate(request_->bearer_token,
               Option(request_->query, "serialization") == "msgpack" ? Serialization::kMsgpack
                                                                     : Serialization::kJson,
               Option(request_->query, "compression") != "none");
}

void LiveSession::OnActivity() {
  const int64_t now = deps().clock->WallMillis();
  last_activity_millis_ = now;
  // A connected client sends something every few seconds, so no timer is needed.
  if (now / 1000 <= ends_seconds_) return;
  std::lock_guard lock(loop_->mutex);
  EndForRights();
}

void LiveSession::OnAuthTimeout() {
  std::lock_guard lock(loop_->mutex);
  frames_.Text(
      AuthError(fmt::format("Authentication timeout - no auth message received within {} seconds",
                            deps().config->websocket.auth_timeout_secs)));
  closing_ = true;
  outbox()->Close(1008, "Authentication timeout");
}

void LiveSession::OnClosed() {
  std::lock_guard lock(loop_->mutex);
  while (!subscriptions_.empty()) Remove(subscriptions_.back()->id);
  consumers_.reset();
  loop_->Remove(this);
  closing_ = true;
}

void LiveSession::End(int code, std::string_view reason) {
  if (closing_) return;
  while (!subscriptions_.empty()) Remove(subscriptions_.back()->id);
  consumers_.reset();
  outbox()->Close(code, reason);
  closing_ = true;
}

bool LiveSession::TakeMessageTokens(size_t bytes) {
  const double rate = deps().config->rate_limit.max_messages_per_sec;
  const int64_t now = deps().clock->MonotonicMicros();
  tokens_ = std::min(rate, tokens_ + static_cast<double>(now - tokens_micros_) * rate / 1e6);
  tokens_micros_ = now;
  const double cost = std::min(rate, 1 + static_cast<double>(bytes / kBytesPerToken));
  if (tokens_ < cost) {
    frames_.Error("rate_limit", "RATE_LIMIT_EXCEEDED",
                  fmt::format("Too many messages: rate_limit.max_messages_per_sec is {}", rate));
    if (++refusals_ == kMostRefusals) {
      closing_ = true;
      outbox()->Close(1008, "Too many messages");
    }
    return false;
  }
  if (refusals_ > 0) --refusals_;
  tokens_ -= cost;
  return true;
}

void LiveSession::OnTooLarge() {
  std::lock_guard lock(loop_->mutex);
  if (closing_ || !TakeMessageTokens(0)) return;
  if (!authenticated_ && waiting_ != nullptr) return CloseImpatient();
  RefuseLargeMessage();
}

void LiveSession::CloseImpatient() {
  closing_ = true;
  outbox()->Close(1008, "Too many messages before the one at hand was answered");
}

void LiveSession::RefuseLargeMessage() {
  frames_.Error("protocol", "MESSAGE_TOO_LARGE",
                fmt::format("Message exceeds maximum size of {} bytes",
                            deps().config->security.max_ws_message_size));
}

void LiveSession::OnText(std::string_view text) {
  std::lock_guard lock(loop_->mutex);
  if (closing_ || !TakeMessageTokens(text.size())) return;
  auto message = ParseClientMessage(Serialization::kJson, text);
  if (!message.ok()) {
    closing_ = true;
    outbox()->Close(1011, fmt::format("Invalid message: {}", message.status().message()));
    return;
  }
  Handle(message.Take());
}

void LiveSession::Unsubscribe(std::string id) {
  std::lock_guard lock(loop_->mutex);
  ClientMessage message;
  message.type = ClientMessage::Type::kUnsubscribe;
  message.subscription_id = std::move(id);
  if (!closing_) Handle(std::move(message));
}

void LiveSession::OnBinary(std::string_view bytes) {
  std::lock_guard lock(loop_->mutex);
  if (closing_ || !TakeMessageTokens(bytes.size())) return;
  const auto refuse = [&](std::string_view why) {
    frames_.Error("protocol", "UNSUPPORTED_DATA", why);
  };
  if (frames_.serialization() != Serialization::kMsgpack) return refuse("Binary not supported");
  std::string plain;
  if (bytes.starts_with(kGzipMagic)) {
    const size_t most =
        std::min<size_t>(kMaxInflatedBytes, deps().config->security.max_ws_message_size);
    const InflateOutcome outcome = InflateGzip(bytes, most, &plain);
    // The work is done, so it is charged whatever the outcome; the balance may become negative.
    tokens_ -= static_cast<double>((outcome == InflateOutcome::kOk ? plain.size() : most) /
                                   kBytesPerToken);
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
  Handle(message.Take());
}

void LiveSession::Handle(ClientMessage message) {
  // Heartbeats are no work: ten thousand quiet clients must not keep the server from its quiet
  // step.
  if (message.type != ClientMessage::Type::kPing && deps().on_activity) deps().on_activity();
  if (waiting_ != nullptr && message.type != ClientMessage::Type::kPing) {
    waiting_->bytes += message.sql.size() + message.subscription_id.size() + message.token.size();
    if (waiting_->messages.size() < waiting_->most && waiting_->bytes <= waiting_->most_bytes) {
      waiting_->messages.push_back(std::move(message));
    } else {
      CloseImpatient();
    }
    return;
  }
  switch (message.type) {
    case ClientMessage::Type::kPing:
      if (message.wants_reply) frames_.Text(R"({"type":"pong"})");
      break;
    case ClientMessage::Type::kAuthenticate:
      Authenticate(message.token, message.serialization, message.gzip);
      break;
    case ClientMessage::Type::kSubscribe:
      if (!authenticated_) {
        frames_.Error("subscribe", "AUTH_REQUIRED", "Authentication required before subscribing");
      } else {
        Subscribe(std::move(message));
      }
      break;
    case ClientMessage::Type::kNextBatch:
      if (authenticated_) NextBatch(message);
      break;
    case ClientMessage::Type::kConsume:
    case ClientMessage::Type::kTopicAck:
      HandleConsumer(std::move(message));
      break;
    case ClientMessage::Type::kUnsubscribe:
      if (consumers_ != nullptr && consumers_->End(message.subscription_id)) break;
      if (authenticated_ && !Remove(message.subscription_id)) {
        // The full form of the id, as system.live shows it.
        const std::string prefix = fmt::format("{}-{}-", identity_.user, connection_id());
        if (message.subscription_id.starts_with(prefix))
          Remove(std::string_view(message.subscription_id).substr(prefix.size()));
      }
      break;
  }
}

void LiveSession::HandleConsumer(ClientMessage message) {
  const std::string& id = message.subscription_id;
  if (!authenticated_) {
    return frames_.Error(id, "AUTH_REQUIRED", "Authentication required before consuming");
  }
  if (!topics::MayConsume(identity_.role)) {
    return frames_.Error(id, "FORBIDDEN",
                         "Topic consumption requires service, dba, or system role");
  }
  if (consumers_ == nullptr) {
    consumers_ = std::make_unique<TopicConsumers>(&deps(), loop_->loop(), outbox(), &frames_);
  }
  if (message.fetch) return consumers_->Begin(id, std::move(*message.fetch));
  consumers_->Acknowledge(id, std::move(*message.ack));
}

void LiveSession::Authenticate(std::string_view token, Serialization serialization, bool gzip) {
  auth_started_ = true;
  if (authenticated_) {
    // Idempotent: says again who this is.
    frames_.Text(
        AuthSuccess(identity_.user, RoleName(identity_.role), frames_.serialization(), gzip_));
    return;
  }
  if (!outbox()->AllowAuthAttempt()) {
    frames_.Text(AuthError("Too many authentication attempts. Please retry shortly."));
    closing_ = true;
    outbox()->Close(1008, "Authentication failed");
    return;
  }
  const auth::TokenCheck check = deps().authenticator->CheckAccessToken(token);
  if (check.failure == auth::AuthFailure::kForeign) return AskIssuer(token, serialization, gzip);
  FinishAuthentication(check, serialization, gzip);
}

void LiveSession::AskIssuer(std::string_view token, Serialization serialization, bool gzip) {
  waiting_ = std::make_unique<Waiting>();
  waiting_->serialization = serialization;
  waiting_->gzip = gzip;
  const bool taken = deps().run_for_issuer(
      request_->client_ip, [this, alive = delivery_.Alive(), token = std::string(token),
                            loop = loop_->loop(), authenticator = deps().authenticator] {
        auth::TokenCheck check;
        try {
          check = authenticator->CheckForeignToken(token);
        } catch (const std::exception&) {
          check.failure = auth::AuthFailure::kIssuerGone;  // no memory to ask it
        }
        loop->Post([this, alive, check] {
          if (*alive) OnIssuerAnswer(check);
        });
      });
  if (taken) return;
  auth::TokenCheck busy;
  busy.failure = auth::AuthFailure::kIssuerGone;
  waiting_.reset();
  FinishAuthentication(busy, serialization, gzip);
}

void LiveSession::OnIssuerAnswer(const auth::TokenCheck& check) {
  std::lock_guard lock(loop_->mutex);
  const std::unique_ptr<Waiting> waited = std::move(waiting_);
  if (closing_) return;
  FinishAuthentication(check, waited->serialization, waited->gzip);
  HandleWaiting(waited.get());
}

void LiveSession::HandleWaiting(Waiting* waited) {
  for (ClientMessage& message : waited->messages) {
    // One of these messages may have started a new wait.
    if (!closing_) Handle(std::move(message));
  }
}

void LiveSession::FinishAuthentication(const auth::TokenCheck& check, Serialization serialization,
                                       bool gzip) {
  if (check.failure == auth::AuthFailure::kIssuerGone) {
    closing_ = true;
    outbox()->Close(1013, "The issuer of the token cannot be asked; try again");
    return;
  }
  // The account may have changed since the check. That closed only sessions that had a user.
  if (!check.ok() || !deps().authenticator->StillAdmits(check.identity)) {
    frames_.Text(AuthError("Invalid credentials"));
    closing_ = true;
    outbox()->Close(1008, "Authentication failed");
    return;
  }
  identity_ = check.identity;
  ends_seconds_ = check.expires_seconds;
  authenticated_ = true;
  frames_.Text(AuthSuccess(identity_.user, RoleName(identity_.role), serialization, gzip));
  gzip_ = gzip;
  // From the next message on.
  frames_.Negotiate(serialization, gzip && compress_);
  request_.reset();
}

}  // namespace kalamdb::live

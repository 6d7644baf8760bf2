#include "live/live_session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/id_source.h"
#include "base/inflate.h"
#include "base/percent.h"

namespace kalamdb::live {

namespace {

constexpr size_t kMaxSubscriptionsPerConnection = 100;
// Of ids and SQL that one connection's subscriptions keep.
constexpr size_t kMaxTextBytesPerConnection = 1 << 20;
// What a client may send behind a long subscription.
constexpr size_t kMostBehind = 1000;
constexpr size_t kMostBehindBytes = 2 << 20;
// A client that goes on after so many more refused messages than taken ones does not listen.
constexpr uint16_t kMostRefusals = 1000;
// Of a subscription's SQL.
constexpr size_t kMaxSqlBytes = 32 << 10;
// As many bytes count as one message.
constexpr size_t kBytesPerToken = 16 << 10;
// Of a message that came compressed.
constexpr size_t kMaxInflatedBytes = 256 << 10;

bool IsBlank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n\f\v") == std::string_view::npos;
}

// In lower case; empty when it is not there.
std::string Option(std::string_view query, std::string_view name) {
  return AsciiLower(QueryParameter(query, name).value_or(""));
}

}  // namespace

LiveSession::LiveSession(LoopHub* loop, Outbox* outbox, SessionRequest request)
    : loop_(loop),
      outbox_(outbox),
      frames_(outbox),
      delivery_(this, loop, outbox, &frames_),
      request_(std::make_unique<SessionRequest>(std::move(request))),
      tokens_(loop->deps().config->rate_limit.max_messages_per_sec) {
  compress_ = Option(request_->query, "compress") != "false";
  tokens_micros_ = deps().clock->MonotonicMicros();
  last_activity_millis_ = deps().clock->WallMillis();
  const std::string id = RandomHex32();
  std::copy_n(id.begin(), connection_id_.size(), connection_id_.begin());
  loop_->Add(this);
}

LiveSession::~LiveSession() = default;  // OnClosed has run: the loop knows this session no more

const HubDeps& LiveSession::deps() const { return loop_->deps(); }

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
  // A client that is there is heard of every few seconds: no timer is needed.
  if (now / 1000 <= ends_seconds_) return;
  std::lock_guard lock(loop_->mutex);
  EndForRights();
}

void LiveSession::OnAuthTimeout() {
  std::lock_guard lock(loop_->mutex);
  frames_.Text(AuthError("Authentication timeout - no auth message received within 3 seconds"));
  closing_ = true;
  outbox_->Close(1008, "Authentication timeout");
}

void LiveSession::OnClosed() {
  std::lock_guard lock(loop_->mutex);
  while (!subscriptions_.empty()) Remove(subscriptions_.back()->id);
  consumers_.reset();
  loop_->Remove(this);
  closing_ = true;
}

void LiveSession::EndForRights() {
  if (closing_) return;
  closing_ = true;
  while (!subscriptions_.empty()) Remove(subscriptions_.back()->id);
  consumers_.reset();
  outbox_->Close(1008, "Authentication failed");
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
      outbox_->Close(1008, "Too many messages");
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
  SayTooLarge();
}

void LiveSession::CloseImpatient() {
  closing_ = true;
  outbox_->Close(1008, "Too many messages before the one at hand was answered");
}

void LiveSession::SayTooLarge() {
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
    outbox_->Close(1011, fmt::format("Invalid message: {}", message.status().message()));
    return;
  }
  Handle(message.Take());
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
    // The work is done, so it is paid whatever came of it, with a debt if need be.
    tokens_ -= static_cast<double>((outcome == InflateOutcome::kOk ? plain.size() : most) /
                                   kBytesPerToken);
    switch (outcome) {
      case InflateOutcome::kOk:
        break;
      case InflateOutcome::kMalformed:
        return refuse("Failed to decompress binary msgpack");
      case InflateOutcome::kTooLarge:
        return SayTooLarge();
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
    consumers_ = std::make_unique<TopicConsumers>(&deps(), loop_->loop(), outbox_, &frames_);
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
  if (!outbox_->AllowAuthAttempt()) {
    frames_.Text(AuthError("Too many authentication attempts. Please retry shortly."));
    closing_ = true;
    outbox_->Close(1008, "Authentication failed");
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
    // One of them may have begun to wait itself.
    if (!closing_) Handle(std::move(message));
  }
}

void LiveSession::FinishAuthentication(const auth::TokenCheck& check, Serialization serialization,
                                       bool gzip) {
  if (check.failure == auth::AuthFailure::kIssuerGone) {
    closing_ = true;
    outbox_->Close(1013, "The issuer of the token cannot be asked; try again");
    return;
  }
  if (!check.ok()) {
    frames_.Text(AuthError("Invalid credentials"));
    closing_ = true;
    outbox_->Close(1008, "Authentication failed");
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

// ---- subscriptions

void LiveSession::Subscribe(ClientMessage message) {
  const std::string& id = message.subscription_id;
  if (IsBlank(id)) {
    frames_.Error("invalid_subscription", "INVALID_SUBSCRIPTION_ID",
                  "Subscription ID cannot be empty");
    return;
  }
  if (message.sql.size() > kMaxSqlBytes) {
    frames_.Error(id, "UNSUPPORTED",
                  fmt::format("Invalid operation: the SQL of a subscription may have {} bytes",
                              kMaxSqlBytes));
    return;
  }
  Refusal refusal;
  SubscriptionQueryPtr query = Bind(message, &refusal);
  FinishSubscribe(std::move(message), std::move(query), refusal);
}

SubscriptionQueryPtr LiveSession::Bind(const ClientMessage& message, Refusal* refusal) const {
  return BindSubscription(deps().sources, message.sql,
                          {identity_.user, identity_.role, /*on_loop=*/true, message.default_ns},
                          deps().clock->WallMicros(), refusal);
}

void LiveSession::BindElsewhere(ClientMessage message) {
  waiting_ = std::make_unique<Waiting>();
  waiting_->most = kMostBehind;
  waiting_->most_bytes = kMostBehindBytes;
  auto shared = std::make_shared<ClientMessage>(std::move(message));
  const bool taken = deps().run_blocking(
      identity_.user,
      [this, shared, alive = delivery_.Alive(), loop = loop_->loop(), sources = deps().sources,
       user = identity_.user, role = identity_.role, now = deps().clock->WallMicros()] {
        auto refusal = std::make_shared<Refusal>();
        SubscriptionQueryPtr query;
        try {
          query = BindSubscription(sources, shared->sql,
                                   {user, role, /*on_loop=*/false, shared->default_ns}, now,
                                   refusal.get());
        } catch (const std::exception&) {
          *refusal = {"SUBSCRIPTION_FAILED", "not enough memory; retry"};
        }
        loop->Post([this, alive, shared, query, refusal] {
          if (!*alive) return;
          const std::lock_guard lock(loop_->mutex);
          const std::unique_ptr<Waiting> waited = std::move(waiting_);
          if (!closing_) FinishSubscribe(std::move(*shared), query, *refusal);
          HandleWaiting(waited.get());
        });
      });
  if (taken) return;
  waiting_.reset();
  FinishSubscribe(std::move(*shared), nullptr,
                  {"SUBSCRIPTION_FAILED", "too many reads are waiting; retry"});
}

void LiveSession::FinishSubscribe(ClientMessage message, SubscriptionQueryPtr query,
                                  const Refusal& why) {
  const std::string& id = message.subscription_id;
  Refusal refusal = why;
  // A DDL statement may have come between binding and now.
  if (query != nullptr && query->table->stale.load(std::memory_order_acquire)) {
    query = Bind(message, &refusal);
  }
  if (query == nullptr && refusal.code == kTooLongForLoop) return BindElsewhere(std::move(message));
  const bool replaces = PlaceOf(id) != subscriptions_.end();
  if (!replaces && !loop_->hub()->CountIn(identity_.user)) {
    frames_.Error(id, "SUBSCRIPTION_LIMIT_EXCEEDED",
                  fmt::format("Maximum subscriptions reached: "
                              "rate_limit.max_subscriptions_per_user is {}",
                              deps().config->rate_limit.max_subscriptions_per_user));
    return;
  }
  const auto refuse = [&](std::string_view code, std::string_view text) {
    if (!replaces) loop_->hub()->CountOut(identity_.user);
    frames_.Error(id, code, text);
  };
  if (message.options && message.options->last_rows &&
      *message.options->last_rows > message.options->batch_size) {
    refuse("UNSUPPORTED", fmt::format("last_rows ({}) cannot exceed batch_size ({}); paginated "
                                      "last_rows replay is not supported",
                                      *message.options->last_rows, message.options->batch_size));
    return;
  }
  const bool needs_answer = query == nullptr && refusal.code == kNeedsAnswer;
  if (query == nullptr && !needs_answer) {
    refuse(refusal.code, refusal.message);
    return;
  }
  if (needs_answer && message.options && message.options->last_rows) {
    refuse("UNSUPPORTED",
           "Invalid operation: last_rows is for the rows of one table; use ORDER BY and LIMIT");
    return;
  }
  if (!replaces && subscriptions_.size() >= kMaxSubscriptionsPerConnection) {
    refuse("UNSUPPORTED",
           fmt::format("Invalid operation: Maximum subscriptions ({}) per connection exceeded",
                       kMaxSubscriptionsPerConnection));
    return;
  }
  if (TextBytesBeside(id) + id.size() + message.sql.size() > kMaxTextBytesPerConnection) {
    refuse("UNSUPPORTED",
           fmt::format("Invalid operation: the subscriptions of one connection may hold {} bytes "
                       "of ids and SQL",
                       kMaxTextBytesPerConnection));
    return;
  }
  auto s = std::make_shared<Subscription>();
  s->id = id;
  s->query = std::move(query);
  s->sql = std::make_shared<const std::string>(std::move(message.sql));
  if (message.options) s->options = std::make_unique<SnapshotOptions>(*message.options);
  s->session = this;
  s->serialization = frames_.serialization();
  s->created_millis = s->last_update_millis = deps().clock->WallMillis();
  // Of several that follow each other under one id the last one counts.
  DropSuccessor(id);
  if (replaces) {
    successors_.push_back(s);
  } else {
    subscriptions_.push_back(s);
  }
  if (needs_answer) {
    s->answer = std::make_shared<AnswerPlace>();
    s->answer->subscription = s;
    s->answer->default_ns = std::move(message.default_ns);
    s->answer->replaces = message.replaces;
    answers().Join(*s, /*user=*/"");
    return answers().GoOn(*s);
  }
  loop_->Register(s.get());
  delivery_.Begin(s);
}

size_t LiveSession::TextBytesBeside(std::string_view id) const {
  size_t bytes = 0;
  const auto add = [&](const Subscription& s) {
    if (s.id != id) bytes += s.id.size() + s.sql->size();
  };
  for (const SubscriptionPtr& s : subscriptions_) add(*s);
  for (const SubscriptionPtr& s : successors_) add(*s);
  return bytes;
}

LiveSession::Place LiveSession::PlaceOf(std::string_view id) {
  return std::find_if(subscriptions_.begin(), subscriptions_.end(),
                      [&](const SubscriptionPtr& s) { return s->id == id; });
}

LiveSession::Place LiveSession::SuccessorOf(std::string_view id) {
  return std::find_if(successors_.begin(), successors_.end(),
                      [&](const SubscriptionPtr& s) { return s->id == id; });
}

void LiveSession::DropSuccessor(std::string_view id) {
  const Place found = SuccessorOf(id);
  if (found == successors_.end()) return;
  Detach(found->get());
  successors_.erase(found);
}

void LiveSession::Accept(const SubscriptionPtr& s) {
  const Place found = SuccessorOf(s->id);
  if (found == successors_.end() || *found != s) return;
  successors_.erase(found);
  // The place in the user's count passes on.
  SubscriptionPtr& place = *PlaceOf(s->id);
  Detach(place.get());
  place = s;
}

void LiveSession::NextBatch(const ClientMessage& message) {
  const Place found = PlaceOf(message.subscription_id);
  if (found == subscriptions_.end()) {
    frames_.Error(message.subscription_id, "BATCH_FETCH_FAILED",
                  fmt::format("Not found: Subscription not found: {}", message.subscription_id));
    return;
  }
  const SubscriptionPtr s = *found;
  if (s->answer != nullptr) return answers().NextPage(*s);
  if (!s->options) {
    frames_.Error(
        s->id, "BATCH_FETCH_FAILED",
        fmt::format("Invalid operation: Subscription {} was created without initial data loading",
                    s->id));
    return;
  }
  if (Delivery::SentUnasked(*s, message.last_seq)) return;
  if (s->reading || SuccessorOf(s->id) != successors_.end()) {
    frames_.Error(s->id, "BATCH_FETCH_FAILED",
                  "Invalid operation: a batch of this subscription is being read");
    return;
  }
  delivery_.NextPage(s, message.last_seq);
}

void LiveSession::Detach(Subscription* s) {
  s->answer != nullptr ? answers().Leave(*s) : loop_->Unregister(s);
  s->session = nullptr;
}

bool LiveSession::Remove(std::string_view id) {
  const Place found = PlaceOf(id);
  if (found == subscriptions_.end()) return false;
  DropSuccessor(id);
  const SubscriptionPtr s = *found;  // `id` may be its own
  subscriptions_.erase(found);
  Detach(s.get());
  loop_->hub()->CountOut(identity_.user);
  return true;
}

void LiveSession::RemoveWithError(Subscription& s, std::string_view code,
                                  std::string_view message) {
  const std::string id = s.id;  // outlives the subscription
  const Place successor = SuccessorOf(id);
  if (successor == successors_.end()) {
    Remove(id);
  } else if (successor->get() == &s) {
    DropSuccessor(id);
  } else {
    // The client waits for the answer to the successor, and that alone may be an error.
    Accept(SubscriptionPtr(*successor));
    return;
  }
  frames_.Error(id, code, message);
}

void LiveSession::OnDrained() {
  std::lock_guard lock(loop_->mutex);
  if (closing_) return;
  if (consumers_ != nullptr) consumers_->OnDrained();
  delivery_.ReadWaitingPages();
  CatchUp();
  Subscriptions askers;
  for (const Subscriptions* all : {&subscriptions_, &successors_}) {
    std::copy_if(all->begin(), all->end(), std::back_inserter(askers),
                 [](const SubscriptionPtr& s) { return s->answer != nullptr; });
  }
  for (const SubscriptionPtr& s : askers) {
    if (s->session != nullptr) answers().GoOn(*s);
  }
}

void LiveSession::CatchUp() {
  if (closing_) return;
  std::vector<SubscriptionPtr> lagging;
  for (const SubscriptionPtr& s : subscriptions_) {
    if (s->state == Subscription::State::kLagging && !s->reading) lagging.push_back(s);
  }
  for (const SubscriptionPtr& s : lagging) delivery_.CatchUp(s);
}

void LiveSession::CatchUpSoon() {
  for (const SubscriptionPtr& s : subscriptions_) {
    if (s->state == Subscription::State::kLagging && !s->reading)
      return outbox_->NotifyWhenDrained();
  }
}

LiveInfo LiveSession::Info(const Subscription& s) const {
  LiveInfo info;
  info.user = identity_.user;
  info.connection_id = connection_id();
  info.subscription_id = s.id;
  if (const catalog::TablePtr& table = s.answer != nullptr ? s.answer->table : s.query->table) {
    info.ns = table->ns;
    info.table = table->name;
  }
  info.query = *s.sql;
  if (s.options) info.options_json = OptionsJson(*s.options);
  info.created_millis = s.created_millis;
  info.last_update_millis = s.last_update_millis;
  info.last_ping_millis = last_activity_millis_;
  info.changes = s.changes;
  return info;
}

}  // namespace kalamdb::live

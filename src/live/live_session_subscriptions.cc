// The part of LiveSession that begins, replaces, continues and ends subscriptions.
#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/error_words.h"
#include "live/live_session.h"

namespace kalamdb::live {

namespace {

constexpr size_t kMaxSubscriptionsPerConnection = 100;
// Of ids and SQL that one connection's subscriptions keep.
constexpr size_t kMaxTextBytesPerConnection = 1 << 20;
// What a client may send behind a subscription that waits.
constexpr size_t kMostBehind = 1000;
constexpr size_t kMostBehindBytes = 2 << 20;
// Of a subscription's SQL. An I/O thread parses it again when its table is altered.
constexpr size_t kMaxLiveSqlBytes = 32 << 10;

}  // namespace

void LiveSession::Subscribe(ClientMessage message) {
  const std::string& id = message.subscription_id;
  if (IsBlank(id)) {
    frames_.Error("invalid_subscription", "INVALID_SUBSCRIPTION_ID",
                  "Subscription ID cannot be empty");
    return;
  }
  if (message.sql.size() > kMaxLiveSqlBytes) {
    frames_.Error(id, "UNSUPPORTED",
                  fmt::format("Invalid operation: the SQL of a subscription may have {} bytes",
                              kMaxLiveSqlBytes));
    return;
  }
  if (!deps().when_all_applied) return BindAndSubscribe(std::move(message));
  if (message.options && message.options->from) return SubscribeWhenAllApplied(std::move(message));
  Refusal refusal;
  SubscriptionQueryPtr query = Bind(message, &refusal);
  // The client may have just created what this node does not know yet.
  if (query == nullptr) return SubscribeWhenAllApplied(std::move(message));
  FinishSubscribe(std::move(message), std::move(query), refusal);
}

void LiveSession::BindAndSubscribe(ClientMessage message) {
  Refusal refusal;
  SubscriptionQueryPtr query = Bind(message, &refusal);
  FinishSubscribe(std::move(message), std::move(query), refusal);
}

void LiveSession::QueueMessages() {
  waiting_ = std::make_unique<Waiting>();
  waiting_->most = kMostBehind;
  waiting_->most_bytes = kMostBehindBytes;
}

void LiveSession::SubscribeWhenAllApplied(ClientMessage message) {
  QueueMessages();
  waiting_->messages.push_back(std::move(message));
  deps().when_all_applied([this, alive = delivery_.Alive(), loop = loop_->loop()](bool applied) {
    loop->Post([this, alive, applied] {
      if (!*alive) return;
      const std::lock_guard lock(loop_->mutex);
      const std::unique_ptr<Waiting> waited = std::move(waiting_);
      // Clients resume by themselves after a closed connection, but not after an error.
      if (!applied && !std::exchange(closing_, true)) outbox()->Close(1013, "Try again");
      if (!closing_) BindAndSubscribe(std::move(waited->messages.front()));
      waited->messages.erase(waited->messages.begin());
      HandleWaiting(waited.get());
    });
  });
}

SubscriptionQueryPtr LiveSession::Bind(const ClientMessage& message, Refusal* refusal) const {
  return BindSubscription(deps().sources, message.sql,
                          {identity_.user, identity_.role, /*on_loop=*/true, message.default_ns},
                          deps().clock->WallMicros(), refusal);
}

void LiveSession::BindElsewhere(ClientMessage message) {
  QueueMessages();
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
  const auto has_changed = [&](const query::ViewVersion& view) {
    return query::CurrentDigest(deps().sources, view) != view.digest;
  };
  // A DDL statement may have come between binding and now.
  if (query != nullptr && (query->table->stale.load(std::memory_order_acquire) ||
                           std::ranges::any_of(query->views.versions, has_changed))) {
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
      *message.options->last_rows > message.options->page_rows()) {
    refuse("UNSUPPORTED", fmt::format("last_rows ({}) cannot exceed batch_size ({}); paginated "
                                      "last_rows replay is not supported",
                                      *message.options->last_rows, message.options->page_rows()));
    return;
  }
  const bool needs_answer = query == nullptr && refusal.code == kNeedsAnswer;
  if (query == nullptr && !needs_answer) {
    refuse(refusal.code, refusal.message);
    return;
  }
  if (needs_answer && message.options && message.options->last_rows) {
    refuse("UNSUPPORTED", fmt::format("Invalid operation: {}; use ORDER BY and LIMIT",
                                      error_words::kLastRowsOfAnswer));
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
  // If several subscriptions arrive under one id, the last one counts.
  DropSuccessor(id);
  if (replaces) {
    successors_.push_front(s);
  } else {
    subscriptions_.push_back(s);
  }
  if (needs_answer) {
    s->answer = std::make_unique<AnswerPlace>();
    s->answer->subscription = s;
    s->answer->default_ns = std::move(message.default_ns);
    s->answer->replaces = message.replaces;
    answers().Join(*s, /*user=*/"");
    return answers().ContinueDelivery(*s);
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

LiveSession::SubscriptionPtr LiveSession::SuccessorOf(std::string_view id) const {
  for (const SubscriptionPtr& s : successors_) {
    if (s->id == id) return s;
  }
  return nullptr;
}

void LiveSession::DropSuccessor(std::string_view id) {
  const SubscriptionPtr found = SuccessorOf(id);
  if (found == nullptr) return;
  Detach(found.get());
  successors_.remove(found);
}

void LiveSession::Accept(const SubscriptionPtr& s) {
  s->predecessor_failed = false;
  if (successors_.remove(s) == 0) return;
  // The successor inherits the place in the user's count.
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
  delivery_.OnRequest(s, message.last_seq);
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

void LiveSession::Kill(std::string_view id) {
  if (!Remove(id)) return;
  loop_->loop()->Post([this, alive = delivery_.Alive(), id = std::string(id)] {
    if (!*alive) return;
    const std::lock_guard lock(loop_->mutex);
    if (closing_ || PlaceOf(id) != subscriptions_.end()) return;
    frames_.Error(id, "SUBSCRIPTION_FAILED", "An administrator has ended this live query");
  });
}

void LiveSession::RemoveWithError(Subscription& s, std::string_view code,
                                  std::string_view message) {
  const std::string id = s.id;  // outlives the subscription
  const bool both_failed = s.predecessor_failed;
  const SubscriptionPtr successor = SuccessorOf(id);
  if (successor == nullptr) {
    Remove(id);
  } else if (successor.get() == &s) {
    DropSuccessor(id);
  } else {
    // The client waits for the answer to the successor, and that alone may be an error.
    Accept(successor);
    successor->predecessor_failed = true;
    return;
  }
  frames_.Error(id, code, message);
  // Without this, the client would assume that the former subscription is still active.
  if (both_failed) {
    frames_.Error(id, "SUBSCRIPTION_FAILED", "The former subscription with this id has ended too");
  }
}

void LiveSession::OnDrained() {
  std::lock_guard lock(loop_->mutex);
  if (closing_) return;
  if (consumers_ != nullptr) consumers_->OnDrained();
  delivery_.pages().StartWaiting();
  CatchUp();
  Subscriptions to_answers;  // a copy, because ContinueDelivery may remove some
  const auto has_answer = [](const SubscriptionPtr& s) { return s->answer != nullptr; };
  std::ranges::copy_if(subscriptions_, std::back_inserter(to_answers), has_answer);
  std::ranges::copy_if(successors_, std::back_inserter(to_answers), has_answer);
  for (const SubscriptionPtr& s : to_answers) {
    if (s->session != nullptr) answers().ContinueDelivery(*s);
  }
}

void LiveSession::OnMemory() {
  if (closing_) return;
  delivery_.pages().OnMemory();
  outbox()->NotifyWhenDrained();  // answers go on from there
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
      return outbox()->NotifyWhenDrained();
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

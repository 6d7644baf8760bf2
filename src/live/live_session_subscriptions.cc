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
// Of a subscription's SQL. An I/O thread parses it again when its table is altered.
constexpr size_t kMaxLiveSqlBytes = 32 << 10;
// Every message of a subscription repeats its id.
constexpr size_t kMaxIdBytes = 256;
// Clients that ask for pages do so within a round trip.
constexpr int64_t kRequestPauseMillis = 250;

// Whether a DDL statement has come since the query was bound.
bool IsOutdated(const SubscriptionQuery& query, const query::Sources& sources) {
  return query.table->IsStale() || query.ViewsChanged(sources);
}

bool WaitsToCatchUp(const SubscriptionPtr& s) {
  return s->kind == Subscription::Kind::kRows &&
         static_cast<const RowSubscription&>(*s).waits_to_catch_up();
}

// Null: an answer is not acknowledged yet.
const catalog::TablePtr& TableOf(const Subscription& s) {
  return s.kind == Subscription::Kind::kRows ? static_cast<const RowSubscription&>(s).query->table
                                             : static_cast<const AnswerSubscription&>(s).table;
}

// It belongs to no session yet.
SubscriptionPtr NewSubscription(SubscribeRequest request, Binding binding) {
  SubscriptionPtr s;
  if (binding.kind == Binding::Kind::kAnswer) {
    auto answer = std::make_shared<AnswerSubscription>();
    answer->default_ns = std::move(request.default_ns);
    answer->replaces = request.replaces;
    s = std::move(answer);
  } else {
    auto rows = std::make_shared<RowSubscription>();
    rows->query = std::move(binding.query);
    s = std::move(rows);
  }
  s->id = request.id;
  s->sql = std::make_shared<const std::string>(std::move(request.sql));
  if (request.options) s->options = KeepOptions(*request.options);
  return s;
}

}  // namespace

template <class F>
void LiveSession::WithDelivery(const SubscriptionPtr& s, const F& f) {
  if (s->kind == Subscription::Kind::kRows) {
    return f(delivery_, std::static_pointer_cast<RowSubscription>(s));
  }
  f(answers(), std::static_pointer_cast<AnswerSubscription>(s));
}

// ---- beginning

void LiveSession::Handle(SubscribeRequest request) {
  if (!authenticated()) {
    return frames_.Error("subscribe",
                         {"AUTH_REQUIRED", "Authentication required before subscribing"});
  }
  if (IsBlank(request.id)) {
    return frames_.Error("invalid_subscription",
                         {"INVALID_SUBSCRIPTION_ID", "Subscription ID cannot be empty"});
  }
  // KILL LIVE QUERY could not name it.
  if (request.id.contains('\0')) {
    return frames_.Error(request.id,
                         {"INVALID_SUBSCRIPTION_ID", "Subscription ID cannot contain NUL"});
  }
  if (request.id.size() > kMaxIdBytes) {
    return frames_.Error(
        request.id,
        {"INVALID_SUBSCRIPTION_ID", fmt::format("Subscription ID may have {} bytes", kMaxIdBytes)});
  }
  if (request.sql.size() > kMaxLiveSqlBytes) {
    return frames_.Error(
        request.id, Refusal::Unsupported(fmt::format("the SQL of a subscription may have {} bytes",
                                                     kMaxLiveSqlBytes)));
  }
  const bool in_cluster = deps().when_all_applied != nullptr;
  if (in_cluster && request.resumes())
    return SubscribeWhenAllApplied(std::move(request), std::nullopt);
  Binding binding = Bind(request);
  using Kind = Binding::Kind;
  if (!in_cluster || binding.kind == Kind::kRows ||
      (binding.kind == Kind::kRefused && binding.by_text)) {
    return FinishSubscribe(std::move(request), std::move(binding));
  }
  // The client may have just created what this node does not know yet. So it waits, and then
  // discards a result that depended on the catalog. A long query is first bound after the wait, by
  // a worker.
  const bool holds = binding.outlasts_catalog();
  SubscribeWhenAllApplied(std::move(request),
                          holds ? std::optional(std::move(binding)) : std::nullopt);
}

void LiveSession::SubscribeWhenAllApplied(SubscribeRequest request, std::optional<Binding> known) {
  WaitUntilAllApplied([this, request = std::move(request), known = std::move(known)]() mutable {
    Binding binding = known ? std::move(*known) : Bind(request);
    FinishSubscribe(std::move(request), std::move(binding));
  });
}

Binding LiveSession::Bind(const SubscribeRequest& request) const {
  return BindSubscription(deps().sources, request.sql,
                          {identity_.user, identity_.role, /*on_loop=*/true, request.default_ns},
                          deps().clock->WallMicros());
}

void LiveSession::BindOnWorker(SubscribeRequest request) {
  BeginWait();
  const auto shared = std::make_shared<SubscribeRequest>(std::move(request));
  const auto finish = [this, shared](const Binding& binding) {
    EndWait([&] { FinishSubscribe(std::move(*shared), binding); });
  };
  const bool taken =
      deps().run_on_worker(identity_.user, [finish, shared, link = Link(), sources = deps().sources,
                                            who = identity_, now = deps().clock->WallMicros()] {
        Binding binding = Binding::Kind::kRefused;
        try {
          binding =
              BindSubscription(sources, shared->sql,
                               {who.user, who.role, /*on_loop=*/false, shared->default_ns}, now);
        } catch (const std::exception&) {
          binding = Refusal{kSubscriptionFailed, "not enough memory; retry"};
        }
        link.Post([finish, binding = std::move(binding)] { finish(binding); });
      });
  if (!taken) finish(Refusal{kSubscriptionFailed, "too many reads are waiting; retry"});
}

std::optional<Refusal> LiveSession::Refuse(const SubscribeRequest& request, const Binding& binding,
                                           bool replaces) const {
  const SnapshotOptions options = request.options.value_or(SnapshotOptions());
  if (options.last_rows && *options.last_rows > options.page_rows()) {
    return Refusal{"UNSUPPORTED", fmt::format("last_rows ({}) cannot exceed batch_size ({}); "
                                              "paginated last_rows replay is not supported",
                                              *options.last_rows, options.page_rows())};
  }
  if (binding.kind == Binding::Kind::kRefused) return binding.refusal;
  if (binding.kind == Binding::Kind::kAnswer && options.last_rows) {
    return Refusal::Unsupported(
        fmt::format("{}; use ORDER BY and LIMIT", error_words::kLastRowsOfAnswer));
  }
  if (!replaces && subscriptions().size() >= kMaxSubscriptionsPerConnection) {
    return Refusal::Unsupported(fmt::format("Maximum subscriptions ({}) per connection exceeded",
                                            kMaxSubscriptionsPerConnection));
  }
  if (subscriptions_.TextBytesBeside(request.id) + request.id.size() + request.sql.size() >
      kMaxTextBytesPerConnection) {
    return Refusal::Unsupported(
        fmt::format("the subscriptions of one connection may hold {} bytes of ids and SQL",
                    kMaxTextBytesPerConnection));
  }
  if (MemoryGuard::IsShort(deps().memory_guard, *deps().clock)) {
    return Refusal{kSubscriptionLimit, std::string(MemoryGuard::Refusal().message())};
  }
  return std::nullopt;
}

void LiveSession::FinishSubscribe(SubscribeRequest request, Binding binding) {
  const std::string& id = request.id;
  if (binding.query != nullptr && IsOutdated(*binding.query, deps().sources))
    binding = Bind(request);
  if (binding.kind == Binding::Kind::kTooLongForLoop) return BindOnWorker(std::move(request));
  const bool replaces = subscriptions_.Find(id) != nullptr;
  if (!replaces && !hub_->CountIn(identity_.user)) {
    return frames_.Error(id, {kSubscriptionLimit,
                              fmt::format("Maximum subscriptions reached: "
                                          "rate_limit.max_subscriptions_per_user is {}",
                                          deps().config->rate_limit.max_subscriptions_per_user)});
  }
  if (const std::optional<Refusal> refusal = Refuse(request, binding, replaces)) {
    if (!replaces) hub_->CountOut(identity_.user);
    return frames_.Error(id, *refusal);
  }
  const SubscriptionPtr s = NewSubscription(std::move(request), std::move(binding));
  s->session = this;
  s->serialization = frames_.serialization();
  s->created_millis = s->last_update_millis = deps().clock->WallMillis();
  // If several subscriptions arrive under one id, the last one counts.
  DropSuccessor(s->id);
  subscriptions_.Add(s);
  WithDelivery(s, [](auto&& delivery, const auto& its) { delivery.Begin(its); });
}

void LiveSession::DropSuccessor(std::string_view id) {
  const SubscriptionPtr successor = subscriptions_.SuccessorOf(id);
  if (successor == nullptr) return;
  Detach(successor);
  subscriptions_.RemoveSuccessor(successor);
}

void LiveSession::Accept(const SubscriptionPtr& s) {
  s->predecessor_failed = false;
  // A successor inherits the place in the user's count.
  if (const SubscriptionPtr replaced = subscriptions_.Promote(s)) Detach(replaced);
}

// ---- pages and changes

void LiveSession::Handle(const NextBatchRequest& request) {
  if (!authenticated()) return;
  const std::string& id = request.id;
  const SubscriptionPtr found = subscriptions_.Find(id);
  if (found == nullptr) {
    return frames_.Error(
        id, {kBatchFetchFailed, fmt::format("Not found: Subscription not found: {}", id)});
  }
  WithDelivery(found,
               [&](auto&& delivery, const auto& s) { delivery.OnRequest(s, request.last_seq); });
}

void LiveSession::PushPageLater(const SubscriptionPtr& s) {
  auto push = [weak = std::weak_ptr<Subscription>(s), sent = s->batch_num, hub = hub_] {
    const std::lock_guard lock(hub->mutex);
    const SubscriptionPtr waiting = weak.lock();
    if (waiting == nullptr || !waiting->attached() || waiting->batch_num != sent) return;
    waiting->session->WithDelivery(
        waiting, [](auto&& delivery, const auto& its) { delivery.PushPage(its); });
  };
  if (s->unasked) {
    hub_->loop()->PostFlushed(std::move(push));
  } else {
    hub_->loop()->PostAfter(kRequestPauseMillis, std::move(push));
  }
}

void LiveSession::SendChange(Subscription& s, int64_t seq, const SharedBytes& body) {
  ++s.changes;
  s.last_update_millis = deps().clock->WallMillis();
  frames_.Change(s.id, seq, body, *deps().send_memory, hub_->IsLate());
}

// ---- ending

void LiveSession::Detach(const SubscriptionPtr& s) {
  WithDelivery(s, [](auto&& delivery, const auto& its) { delivery.End(its); });
  s->session = nullptr;
  s->removed.store(true, std::memory_order_relaxed);
}

bool LiveSession::Remove(std::string_view id) {
  DropSuccessor(id);
  const SubscriptionPtr s = subscriptions_.Take(id);  // `id` may be its own
  if (s == nullptr) return false;
  Detach(s);
  hub_->CountOut(identity_.user);
  return true;
}

void LiveSession::Kill(std::string_view id) {
  if (!Remove(id)) return;
  Link().Post([this, id = std::string(id)] {
    if (subscriptions_.Find(id) != nullptr) return;
    frames_.Error(id, {kSubscriptionFailed, "An administrator has ended this live query"});
  });
}

void LiveSession::RemoveWithError(Subscription& s, const Refusal& why) {
  const std::string id = s.id;  // outlives the subscription
  const bool both_failed = s.predecessor_failed;
  const SubscriptionPtr successor = subscriptions_.SuccessorOf(id);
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
  frames_.Error(id, why);
  // Without this, the client would assume that the former subscription is still active.
  if (both_failed) {
    frames_.Error(id, {kSubscriptionFailed, "The former subscription with this id has ended too"});
  }
}

// ---- going on after a full queue

void LiveSession::OnDrained() {
  std::lock_guard lock(hub_->mutex);
  if (closing()) return;
  if (consumers_ != nullptr) consumers_->OnDrained();
  delivery_.pages().StartWaiting();
  for (const SubscriptionPtr& s : subscriptions_.Where(WaitsToCatchUp)) {
    delivery_.CatchUp(std::static_pointer_cast<RowSubscription>(s));
  }
  const auto has_answer = [](const SubscriptionPtr& s) {
    return s->kind == Subscription::Kind::kAnswer;
  };
  for (const SubscriptionPtr& s : subscriptions_.Where(has_answer)) {
    if (s->attached()) answers().ContinueDelivery(static_cast<AnswerSubscription&>(*s));
  }
}

void LiveSession::OnMemory() {
  if (closing()) return;
  delivery_.pages().OnMemory();
  outbox()->NotifyWhenDrained();  // answers go on from there
}

void LiveSession::CatchUpSoon() {
  if (std::ranges::any_of(subscriptions(), WaitsToCatchUp)) outbox()->NotifyWhenDrained();
}

LiveInfo LiveSession::Info(const Subscription& s) const {
  LiveInfo info;
  info.user = identity_.user;
  info.connection_id = connection_id();
  info.subscription_id = s.id;
  if (const catalog::TablePtr& table = TableOf(s)) {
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

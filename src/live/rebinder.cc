#include "live/rebinder.h"

#include <algorithm>
#include <map>

#include "http/ws_frame.h"
#include "live/live_session.h"

namespace kalamdb::live {

namespace {

// How long one account may keep a late loop from the changes of the others.
constexpr int64_t kShareMicros = 500'000;
// Accounts that took less are forgotten after each change, so that few are remembered.
constexpr int64_t kLeastCountedMicros = 1'000;

// Whether two versions of a table have the same columns, so that bound filters and projections
// still mean the same.
bool SameColumns(const Schema& a, const Schema& b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    const Column &x = a.column(i), &y = b.column(i);
    if (x.id != y.id || x.name != y.name || x.type != y.type || x.nullable != y.nullable) {
      return false;
    }
  }
  return true;
}

// Whether the query means something else for this version of its table.
bool NeedsRebinding(const SubscriptionQuery& query, const catalog::TableInfo& current) {
  const catalog::TableInfo& old = *query.table;
  return !SameColumns(*old.schema, *current.schema) || old.row_security != current.row_security ||
         (query.guard != nullptr && old.policies_millis != current.policies_millis);
}

bool PoliciesRead(const SubscriptionQuery& query, TableId id) {
  return query.guard != nullptr &&
         std::ranges::any_of(query.guard->looked_up, [id](const query::LookedUpTable& other) {
           return other.table->id == id;
         });
}

// A query that is bound anew names the tables of today. If one of those that its policies read was
// emptied meanwhile, the news of that no longer finds the subscription.
bool LooksIntoOtherTables(const SubscriptionQuery& before, const SubscriptionQuery& now) {
  const auto id = [](const query::LookedUpTable& other) { return other.table->id; };
  return before.guard != nullptr && now.guard != nullptr &&
         !std::ranges::equal(before.guard->looked_up, now.guard->looked_up, {}, id, id);
}

bool ChangesMeaning(const SubscriptionQuery& before, const SubscriptionQuery& now) {
  return now.meaning_version > before.table->schema->version();
}

// The rows that went with a TRUNCATE are reported by their key of that time. A client cannot find
// them once it knows the key under another name or type.
bool CannotReportEmptied(const RowSubscription& s) {
  if (s.emptied == nullptr) return false;
  const Schema &then = *s.emptied->query->table->schema, &now = *s.query->table->schema;
  if (!then.primary_key() || !now.primary_key()) return false;
  const Column &a = then.column(*then.primary_key()), &b = now.column(*now.primary_key());
  return a.name != b.name || a.type != b.type;
}

}  // namespace

void Rebinder::Begin(Inbox::TableChange change, bool late) {
  late_ = late;
  if (!late) spent_micros_.clear();
  const auto add = [this](RowSubscription* s) {
    pending_.push_back(std::static_pointer_cast<RowSubscription>(s->session->Share(*s)));
  };
  for (RowSubscription* s : feeds_.SubscribersOf(change.id)) add(s);
  if (change.emptied()) {
    for (RowSubscription* s : feeds_.sight().All(change.id)) {
      if (s->query->table->id != change.id) add(s);
    }
  }
  std::ranges::reverse(pending_);
  change_ = std::move(change);
}

void Rebinder::Step() {
  if (!due_.empty()) {
    const std::function<void()> f = std::move(due_.front());
    due_.pop_front();
    return f();
  }
  if (pending_.empty()) return FinishChange();
  const RowSubscriptionPtr s = std::move(pending_.back());
  pending_.pop_back();
  if (s->attached()) ApplyWithinShare(s.get());
}

void Rebinder::ApplyWithinShare(RowSubscription* s) {
  int64_t& spent = spent_micros_[s->session->user()];
  if (late_ && spent > kShareMicros) {
    return s->session->End(ws::kTryAgainLater,
                           "The table changes faster than its subscriptions can follow");
  }
  const int64_t begin = deps_.clock->MonotonicMicros();
  Apply(s);
  spent += deps_.clock->MonotonicMicros() - begin;
}

void Rebinder::FinishChange() {
  // The subscriptions that needed no binding get the new version here.
  if (table() != nullptr && !change_->emptied()) feeds_.Rebind(table());
  std::erase_if(spent_micros_,
                [](const auto& account) { return account.second < kLeastCountedMicros; });
  auto waited = std::move(parked_);
  Clear();
  due_ = std::move(waited);
}

void Rebinder::Clear() {
  change_.reset();
  parked_.clear();
  due_.clear();
  std::vector<RowSubscriptionPtr>().swap(pending_);
}

void Rebinder::Apply(RowSubscription* s) {
  if (change_->emptied()) {
    if (PoliciesRead(*s->query, change_->id)) FollowWithPolicies(s);
    if (s->query->table->id == change_->id) Follow(s);
    return;
  }
  const catalog::TableInfo& old = *s->query->table;
  if (table() == nullptr) {
    return s->session->RemoveWithError(*s, Refusal::NoTable(old.ns + "." + old.name));
  }
  if (!s->query->Precedes(*table())) return;
  if (MayContinue(s) && NeedsRebinding(*s->query, *table())) Rebind(s);
}

void Rebinder::FollowWithPolicies(RowSubscription* s) {
  auto query = std::make_shared<SubscriptionQuery>(*s->query);
  auto guard = std::make_shared<Guard>(*query->guard);
  for (query::LookedUpTable& other : guard->looked_up) {
    if (other.table->id == change_->id) other.table = table();
  }
  query->guard = std::move(guard);
  const int64_t offered = feeds_.Of(*s).offered();
  feeds_.Replace(s, std::move(query));
  s->session->delivery().RequestReload(*s, offered);
}

void Rebinder::Follow(RowSubscription* s) {
  // The transaction that emptied the table may have altered it too.
  if (!MayContinue(s)) return;
  const SubscriptionQueryPtr before = s->query;
  SubscriptionQueryPtr query;
  if (NeedsRebinding(*before, *table())) {
    query = BindAnew(s);
    if (query == nullptr) return;
  } else {
    auto moved = std::make_shared<SubscriptionQuery>(*before);
    moved->table = table();
    query = std::move(moved);
  }
  const int64_t offered = feeds_.Of(*s).offered();
  feeds_.Replace(s, std::move(query));
  if (before->ShownColumns() != s->query->ShownColumns())
    s->session->delivery().SendColumns(*s, offered);
  s->session->delivery().Empty(*s, before, change_->rows, offered);
  if (ChangesMeaning(*before, *s->query) || CannotReportEmptied(*s))
    s->session->delivery().RequestReload(*s, offered);
}

void Rebinder::Rebind(RowSubscription* s) {
  SubscriptionQueryPtr query = BindAnew(s);
  if (query == nullptr) return;
  const bool told = s->query->ShownColumns() != query->ShownColumns();
  const bool guarded = s->query->guard != nullptr || query->guard != nullptr;
  const bool sees_others =
      (guarded && s->query->table->policies_millis != table()->policies_millis) ||
      LooksIntoOtherTables(*s->query, *query) || ChangesMeaning(*s->query, *query);
  const int64_t offered = feeds_.Of(*s).offered();
  feeds_.Replace(s, std::move(query));
  // Held changes are encoded with the former columns.
  if (told && !s->held.empty()) s->session->delivery().FallBehind(*s, s->boundary);
  if (told) s->session->delivery().SendColumns(*s, offered);
  if (sees_others || CannotReportEmptied(*s)) s->session->delivery().RequestReload(*s, offered);
}

bool Rebinder::MayContinue(RowSubscription* s) {
  // After a rename the statement no longer names this table, and a resume would read another one.
  const std::optional<Refusal> refusal =
      table()->name != s->query->table->name
          ? Refusal{kResumeTooOld, "The table was renamed; subscribe again"}
          : RefuseSubscriber(*table(), s->session->role());
  if (refusal) s->session->RemoveWithError(*s, *refusal);
  return !refusal;
}

SubscriptionQueryPtr Rebinder::BindAnew(RowSubscription* s) {
  const Binding binding = RebindSubscription(
      deps_.sources, table(), *s->sql, s->query->views,
      {s->session->user(), s->session->role(), /*on_loop=*/false, s->query->default_ns},
      deps_.clock->WallMicros());
  if (binding.query == nullptr) s->session->RemoveWithError(*s, binding.refusal);
  return binding.query;
}

void Rebinder::EndQueriesOfChangedViews() {
  std::map<std::pair<std::string, std::string>, std::optional<uint64_t>> digests;  // of now
  const auto has_changed = [&](const query::ViewVersion& known) {
    const auto [now, is_new] = digests.try_emplace({known.ns, known.name});
    if (is_new) now->second = query::CurrentDigest(deps_.sources, known);
    return now->second != known.digest;
  };
  std::vector<RowSubscription*> changed;
  feeds_.ForEach([&](RowSubscription* s) {
    if (std::ranges::any_of(s->query->views.versions, has_changed)) changed.push_back(s);
  });
  for (RowSubscription* s : changed) s->session->RemoveWithError(*s, ViewChanged());
}

}  // namespace kalamdb::live

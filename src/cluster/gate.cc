#include "cluster/gate.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/tls.h"

namespace kalamdb::cluster {
namespace {

// A node that hears nothing from the leader for this long is no longer current.
constexpr int64_t kSilentMillis = 3'000;
// A node that is silent for longer is shown as offline.
constexpr int64_t kAwayMillis = 2'000;
// The others send again and again while the disk of the log hangs.
constexpr size_t kMostArrivals = 256;

}  // namespace

Status NotLeader() { return {ErrorCode::kUnavailable, "this node does not lead the cluster"}; }

Gate::Gate(const NodeOptions* options, uint64_t history, const Clock* clock, Wakeup* wakeup,
           ReadBarrier* read_barrier)
    : options_(*options),
      history_(history),
      clock_(clock),
      started_(Now()),
      wakeup_(wakeup),
      read_barrier_(read_barrier),
      trust_(std::make_shared<client::TrustStore>()),
      watch_(options->id, static_cast<uint64_t>(clock->WallMicros())),
      contacts_({options->id, options->address}) {}

bool Gate::HoldsLeaderLease() const {
  const std::lock_guard lock(mutex_);
  return HasLease(Now());
}

bool Gate::HasLease(int64_t now) const {
  // No node that accepted this leader at that time votes for another one so soon. The margin of a
  // tenth is for clocks that run at different speeds.
  return published_.leads && now < contacts_.QuorumContact(now) + options_.election_millis * 9 / 10;
}

bool Gate::Admit(const std::optional<Ticket>& ticket) {
  const std::lock_guard lock(mutex_);
  const int64_t now = Now();
  if (!HasLease(now) || (ticket && ticket->term != published_.term)) return false;
  if (ticket) marks_.Take(*ticket);
  ++admitted_;
  NoteRequest(now);
  return true;
}

// Ten requests within a second make the node busy for the next two.
void Gate::NoteRequest(int64_t now) {
  constexpr uint64_t kRequests = 10;
  constexpr int64_t kWithinMillis = 1000, kBusyMillis = 2000;
  if (++requests_ % kRequests != 0) return;
  if (now <= std::exchange(counted_since_, now) + kWithinMillis) busy_until_ = now + kBusyMillis;
}

bool Gate::IsBusy() const {
  const std::lock_guard lock(mutex_);
  return Now() < busy_until_;
}

void Gate::Release() {
  const std::lock_guard lock(mutex_);
  --admitted_;
  released_.notify_all();
}

void Gate::WaitForReleases(size_t requests, std::chrono::milliseconds most) {
  std::unique_lock lock(mutex_);
  released_.wait_for(lock, most, [&] { return admitted_ <= requests; });
}

void Gate::MarkTickets(shard::CommitRecord* record) const {
  const std::lock_guard lock(mutex_);
  marks_.AddTo(record);
}

bool Gate::IsCurrent() const {
  if (HoldsLeaderLease()) return true;
  const std::lock_guard lock(mutex_);
  return caught_up_ && led_at_ != 0 && Now() < led_at_ + kSilentMillis;
}

std::string Gate::LeaderAddress() const {
  const std::lock_guard lock(mutex_);
  if (published_.leader == options_.id && !published_.leads) return {};
  return contacts_.AddressOf(published_.leader);
}

bool Gate::HearsLeader() const {
  const std::lock_guard lock(mutex_);
  return Now() - std::max(led_at_, started_) <= LeaderWatch::kLeaderWait.count();
}

bool Gate::IsWorthWaitingForLeader(std::chrono::steady_clock::time_point since) const {
  return std::chrono::steady_clock::now() <= since + LeaderWatch::kLeaderWait && HearsLeader();
}

Result<client::Endpoint> Gate::EndpointOf(std::string_view address) const {
  KDB_ASSIGN_OR_RETURN(client::Endpoint endpoint, client::ParseServerUrl(address));
  endpoint.trust = trust_;
  return endpoint;
}

NodeStatus Gate::status() const {
  const std::lock_guard lock(mutex_);
  NodeStatus out = published_;
  const int64_t now = Now();
  if (out.leads) out.millis_since_quorum = now - contacts_.QuorumContact(now);
  const bool enough_voters =
      std::ranges::count(contacts_.members(), true, &Member::votes) >= options_.voters;
  for (NodeStatus::Other& other : out.members) {
    const Contacts::Contact* const contact = contacts_.Find(other.member.id);
    const int64_t last = contact == nullptr          ? -1
                         : out.leader == options_.id ? contact->answered
                                                     : contact->heard;
    const bool is_online =
        other.member.id == options_.id || (last >= 0 && now <= last + kAwayMillis);
    if (contact != nullptr) other.program = contact->traits.program;
    if (other.member.id == options_.id) other.program = options_.program;
    const bool leads = other.member.id == out.leader;
    other.role = leads ? "leader" : other.member.votes ? "follower" : "learner";
    if (!is_online) {
      // Followers hear from the leader alone.
      other.away = out.leader == options_.id || leads;
      other.status = other.away || out.leader == 0 ? "offline" : "unknown";
    } else {
      // Only the leader knows how far the others are.
      const bool known = out.leader == options_.id && !leads;
      const bool lags =
          known && (!HasLog(other.match, out.committed) || contact->progress.stalled());
      const bool has_match = known || other.member.id == options_.id;
      const bool stands_by = enough_voters && (!has_match || HasLog(other.match, out.committed));
      other.status = !lags && (other.member.votes || stands_by) ? "active" : "catching_up";
    }
  }
  return out;
}

void Gate::OnForeignMember() {
  met_foreign_member_ = true;
  wakeup_->Wake();
}

std::string Gate::traits() const {
  return EncodeTraits({kLogVersion, options_.voters, options_.program, options_.zone});
}

Status Gate::Receive(std::string_view body, Reply reply) {
  KDB_RETURN_IF_ERROR(Enqueue(body, std::move(reply)));
  wakeup_->Wake();
  return {};
}

Status Gate::ReceiveAnswer(uint64_t id, NodeTraits traits, std::string_view body) {
  {
    const std::lock_guard lock(mutex_);
    contacts_[id].traits = std::move(traits);
  }
  return Enqueue(body, nullptr);
}

Status Gate::Enqueue(std::string_view body, Reply reply) {
  KDB_ASSIGN_OR_RETURN(Envelope envelope, DecodeEnvelope(body));
  const Peer sender{envelope.from, envelope.address};
  if (sender.id == options_.id) return {ErrorCode::kInvalidInput, "no messages of another node"};
  const std::lock_guard lock(mutex_);
  // A newer leader knows better than this node's log who is at its address.
  const bool leads = envelope.leader == sender.id && envelope.term >= published_.term;
  KDB_RETURN_IF_ERROR(leads ? contacts_.CheckId(sender, Now())
                            : contacts_.CheckIdentity(sender, Now()));
  if (arrived_.size() >= kMostArrivals) return {ErrorCode::kUnavailable, "this node is behind"};
  if (published_.leads && !contacts_.IsMember(sender)) KDB_RETURN_IF_ERROR(LetJoin(sender));
  Contacts::Contact& contact = contacts_[sender.id];
  contact.address = sender.address;
  contact.heard = Now();
  if (!reply) contact.answered = contact.heard;
  const bool is_one_way = !reply && leads && published_.leader == 0;
  contact.one_way_answers = is_one_way ? contact.one_way_answers + 1 : 0;
  if (!envelope.follows()) contact.committed = envelope.reached;
  if (envelope.leader == sender.id) read_barrier_->OnLeader(envelope.confirms, envelope.reached);
  // A stamp from before a restart of this machine may lie ahead of its clock.
  if (envelope.term == published_.term && envelope.leader == options_.id &&
      envelope.confirms <= contact.heard) {
    contact.confirms = std::max(contact.confirms, envelope.confirms);
  }
  arrived_.push_back({std::move(envelope), std::move(reply)});
  return {};
}

Status Gate::LetJoin(const Peer& peer) {
  // Every request to it will carry the cluster's key.
  const Result<client::Endpoint> endpoint = client::ParseServerUrl(peer.address);
  if (endpoint.ok() && !endpoint->tls && !endpoint->IsLoopback() && !options_.allow_http) {
    return {ErrorCode::kInvalidInput,
            fmt::format("the leader has no cluster.allow_http, so {} has to begin with https://",
                        peer.address)};
  }
  contacts_.AddJoining(peer);
  return {};
}

Status Gate::Join(const Peer& peer) {
  // A leader that was replaced would give away a log that lacks what others have agreed on.
  if (!HoldsLeaderLease()) return NotLeader();
  {
    const std::lock_guard lock(mutex_);
    KDB_RETURN_IF_ERROR(contacts_.CheckIdentity(peer, Now()));
    KDB_RETURN_IF_ERROR(LetJoin(peer));
  }
  wakeup_->Wake();
  return {};
}

std::string Gate::Wrap(uint64_t to, std::vector<std::string> messages) {
  Envelope envelope;
  envelope.from = options_.id;
  envelope.address = options_.address;
  envelope.messages = std::move(messages);
  {
    const std::lock_guard lock(mutex_);
    envelope.term = published_.term;
    envelope.leader = published_.leader;
    envelope.reached = envelope.follows() ? published_.applied : published_.committed;
    envelope.stamp = Now();
    // A leader without a lease may not know all commits.
    if (published_.leader != options_.id || HasLease(Now()))
      envelope.confirms = contacts_[to].stamp;
  }
  return EncodeEnvelope(envelope);
}

std::vector<Gate::Arrival> Gate::TakeArrivals() {
  const std::lock_guard lock(mutex_);
  return std::exchange(arrived_, {});
}

void Gate::OnHandled(const Envelope& envelope, uint64_t committed, uint64_t match,
                     int64_t timer_start, int64_t now) {
  const std::lock_guard lock(mutex_);
  Contacts::Contact& contact = contacts_[envelope.from];
  // A confirmed stamp renews the leader's lease, so this node must not stand for election sooner.
  // An answer without entries or a heartbeat does not restart its timer.
  if (envelope.leader != envelope.from || timer_start >= now) contact.stamp = envelope.stamp;
  published_.committed = committed;  // Wrap sends it with this stamp; see ReadBarrier
  if (envelope.leader == options_.id) {
    // A node on a slow link cannot apply what it has not got.
    contact.progress.Update(envelope.reached, std::min(committed, match), now);
  }
}

void Gate::Publish(NodeStatus status, uint64_t applied, bool served) {
  std::vector<Member> members;
  members.reserve(status.members.size());
  for (const NodeStatus::Other& other : status.members) members.push_back(other.member);
  const uint64_t leader = status.leader;

  const std::lock_guard lock(mutex_);
  contacts_.SetMembers(std::move(members));
  watch_.Update({status.term, leader, contacts_.AddressOf(leader), status.leads}, status.committed);
  if (leader == options_.id) {
    led_at_ = Now();
  } else if (const Contacts::Contact* const contact = contacts_.Find(leader); contact != nullptr) {
    led_at_ = std::max(led_at_, contact->heard);
    caught_up_ = catch_up_.Update(applied, contact->committed, Now());
  }
  if (!served) caught_up_ = false;  // the server of a former duty applies nothing
  for (NodeStatus::Other& other : status.members) {
    if (other.member.id == options_.id) {
      other.match = status.last;
      other.applied = status.applied;
    } else {
      Progress& progress = contacts_[other.member.id].progress;
      if (leader != options_.id) progress = {};
      other.applied = progress.applied();
    }
  }
  published_ = std::move(status);
}

void Gate::Close() {
  const std::lock_guard lock(mutex_);
  published_.leads = false;
}

void Gate::OnNewServer() {
  const std::lock_guard lock(mutex_);
  catch_up_ = {};
  caught_up_ = false;
}

}  // namespace kalamdb::cluster

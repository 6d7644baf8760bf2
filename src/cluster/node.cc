#include "cluster/node.h"

#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>

#include "base/bytes.h"
#include "base/sha256.h"

namespace kalamdb::cluster {
namespace {

// A node that hears nothing from the leader for this long is no longer current.
constexpr int64_t kSilentMillis = 3'000;
// What a node understands: 1 commit records, 2 also files (file_entry.h) and tickets.
constexpr unsigned kLogVersion = 2;
// Followers learn of a commit with the next entry. If none comes so soon, a heartbeat tells them.
constexpr int64_t kAnnounceMillis = 3;

}  // namespace

std::string ClusterKey(std::string_view secret, std::string_view cluster_id) {
  const std::string purpose = fmt::format("kalamdb cluster {}", cluster_id);
  return HexEncode(AsBytes(HmacSha256(secret, purpose)));
}

Node::Node(const NodeOptions& options, std::unique_ptr<StoredLog> log, const Clock* clock,
           Logger* logger)
    : options_(options),
      clock_(clock),
      logger_(logger),
      alarm_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      started_(Now()),
      history_(log->state().history),
      watch_(options.id, static_cast<uint64_t>(clock->WallMicros())),
      log_(std::move(log)),
      links_(std::bind_front(&Node::OpenLink, this)),
      contacts_({options.id, options.address}) {}

Result<std::unique_ptr<Node>> Node::Start(const NodeOptions& options,
                                          std::unique_ptr<StoredLog> log, const Clock* clock,
                                          Logger* logger) {
  std::unique_ptr<Node> node(new Node(options, std::move(log), clock, logger));
  if (node->alarm() < 0) return InternalError("cannot create an eventfd: too many open files");
  ConsensusOptions consensus;
  consensus.id = options.id;
  consensus.address = options.address;
  consensus.election_millis = options.election_millis;
  consensus.heartbeat_millis = options.heartbeat_millis;
  consensus.seed = static_cast<unsigned>(clock->WallMicros() + static_cast<int64_t>(options.id));
  node->committed_ = node->log_->state().base.index;
  {
    const std::lock_guard lock(node->mutex_);
    KDB_ASSIGN_OR_RETURN(node->replica_,
                         Consensus::Start(consensus, node->log_.get(), node.get(), node->Now()));
    node->Publish();
  }
  node->thread_ = std::thread([raw = node.get()] { raw->Run(); });
  return node;
}

Node::~Node() {
  {
    const std::lock_guard lock(inbox_mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
  {
    const std::lock_guard lock(mutex_);  // the threads of links work only when they get it
    links_.CloseAll();
    links_.TakeClosed().clear();
  }
  close(alarm_);
}

void Node::Run() {
  pthread_setname_np(pthread_self(), "kdb-cluster");
  for (;;) {
    std::unique_lock lock(mutex_);
    links_.TakeClosed().clear();
    if (duty_ == Duty::kEnd) return;
    WorkAndUnlock(&lock);
    std::unique_lock inbox(inbox_mutex_);
    while (!stopping_ && !work_waits_ && Now() < due_) {
      sleeps_until_ = due_;
      wake_.wait_for(inbox, std::chrono::milliseconds(due_ - Now()));
    }
    if (stopping_) return;
    work_waits_ = false;
  }
}

void Node::WorkAndUnlock(std::unique_lock<std::mutex>* lock) {
  const uint64_t committed = committed_;
  working_ = true;
  Work(Now());
  working_ = false;
  const bool commits = committed_ != committed;
  bool earlier = false;
  {
    const std::lock_guard inbox(inbox_mutex_);
    due_ = std::min(replica_->due(), announce_at_);
    earlier = due_ < sleeps_until_;
    if (earlier) sleeps_until_ = due_;
  }
  // Notify after unlocking, or the woken thread blocks on the lock.
  lock->unlock();
  if (commits) changed_.notify_all();
  if (earlier) wake_.notify_one();
}

void Node::WakeThread() {
  {
    const std::lock_guard lock(inbox_mutex_);
    work_waits_ = true;
  }
  wake_.notify_one();
}

void Node::Work(int64_t now) {
  std::vector<Arrival> arrived;
  {
    const std::lock_guard lock(inbox_mutex_);
    arrived.swap(arrived_);
  }
  for (const Arrival& arrival : arrived) {
    if (!Handle(arrival, now)) return;
  }
  if (replica_->due() <= now && !KeepRunningAfter(replica_->OnTime(now))) return;
  if (announce_at_ <= now) {
    announce_at_ = kNever;
    if (committed_ == replica_->last() && !KeepRunningAfter(replica_->SendHeartbeats(now))) return;
  }
  UpdateDuty(now);
  Compact(now);
  Publish();
  read_barrier_.OnApplied(applied_);
}

bool Node::Handle(const Arrival& arrival, int64_t now) {
  const uint64_t from = arrival.envelope.from;
  answering_ = arrival.reply ? from : 0;
  const uint64_t committed = committed_, match = replica_->match(from);
  const bool kept = KeepRunningAfter(replica_->Receive(from, arrival.envelope.messages, now));
  if (PeerLink* const link = links_.Find(from); link != nullptr) {
    link->SetTrailing(IsTrailing(match, replica_->match(from), committed));
  }
  {
    const std::lock_guard lock(inbox_mutex_);
    Contacts::Contact& contact = contacts_[from];
    contact.stamp = arrival.envelope.stamp;
    published_.committed = committed_;  // Wrap sends it with this stamp; see ReadBarrier
    if (arrival.envelope.leader == options_.id) {
      // A node on a slow link cannot apply what it has not got.
      const uint64_t due = std::min(committed_, replica_->match(from));
      contact.progress.Update(arrival.envelope.reached, due, now);
    }
  }
  if (std::exchange(answering_, 0) != 0) {
    Publish();
    arrival.reply(Wrap(from, std::exchange(answer_, {})));
  }
  return kept;
}

bool Node::KeepRunningAfter(const Status& status) {
  switch (status.code()) {
    case ErrorCode::kOk:
    case ErrorCode::kRetry:
      return true;
    case ErrorCode::kInvalidInput:
      logger_->Repeated(LogLevel::kWarn, "cluster", "{}", status.message());
      return true;
    default:
      break;
  }
  logger_->Error("cluster", "this node leaves the cluster: {}", status.message());
  SetDuty(Duty::kEnd);
  return false;
}

void Node::SetDuty(Duty duty) {
  if (duty_ == Duty::kEnd) return;
  duty_ = duty;
  ++epoch_;
  store_watch_.AskForServer(Now());
  {
    const std::lock_guard lock(inbox_mutex_);
    may_lead_ = false;
  }
  changed_.notify_all();
  (void)eventfd_write(alarm_, 1);
}

void Node::OnForeignMember() {
  met_foreign_member_ = true;
  WakeThread();
}

void Node::UpdateDuty(int64_t now) {
  if (met_foreign_member_.exchange(false) && replica_->members().size() == 1) {
    logger_->Error("cluster",
                   "this node has begun a cluster '{}' of its own, but other nodes have the data "
                   "of an earlier one. To join them, move {} away and start without --first-node. "
                   "To replace them, stop them and empty their data directories",
                   options_.cluster_id, options_.data_path);
    return SetDuty(Duty::kEnd);
  }
  if (duty_ == Duty::kCopy) return;  // the copy replaces this node
  if (left_behind_) return SetDuty(Duty::kCopy);
  if (replica_->role() != Consensus::Role::kLeader) {
    if (duty_ == Duty::kLead) SetDuty(Duty::kFollow);
    UpdateReaders();
    if (replica_->leader() != 0 &&
        (std::exchange(greeted_in_, replica_->term()) != replica_->term() ||
         read_barrier_.TakeQuestion())) {
      if (PeerLink* const link = LinkTo(replica_->leader()); link != nullptr) link->Send({});
    }
    return AskToJoin(now);
  }
  const uint64_t term = replica_->term();
  links_.Overtake([this] { return replica_->BareHeartbeat(); },
                  std::chrono::milliseconds(options_.heartbeat_millis / 2), now);
  if (hands_over_) return;
  if (barrier_term_ != term) {
    const Result<uint64_t> barrier = replica_->Propose(EntryKind::kBarrier, {}, now);
    if (barrier.code() == ErrorCode::kUnavailable || !KeepRunningAfter(barrier.status())) return;
    barrier_ = *barrier;
    barrier_term_ = term;
  }
  if (committed_ < barrier_) return;
  if (duty_ != Duty::kLead || leads_in_ != term) {
    leads_in_ = term;
    leads_since_ = now;
    drained_.clear();
    logger_->Info("cluster", "node {} leads in term {}", options_.id, term);
    SetDuty(Duty::kLead);
  }
  if (!YieldIfHung(now)) UpdateMembers(now);
}

void Node::UpdateReaders() {
  const bool current = IsCurrent();
  if (serves_readers_ && !current && Serves(Duty::kFollow)) {
    logger_->Warn("cluster",
                  "this node hears no leader, or does not keep up: live queries go elsewhere");
    SetDuty(Duty::kFollow);
  }
  serves_readers_ = current;
}

void Node::Publish() {
  const std::lock_guard lock(inbox_mutex_);
  term_ = replica_->term();
  leader_ = replica_->leader();
  contacts_.SetMembers(replica_->members());
  may_lead_ = Serves(Duty::kLead) && replica_->role() == Consensus::Role::kLeader && !hands_over_ &&
              leads_in_ == term_ && barrier_term_ == term_ && committed_ >= barrier_;
  watch_.Update({term_, leader_, contacts_.AddressOf(leader_), may_lead_}, committed_);
  if (leader_ == options_.id) {
    led_at_ = Now();
  } else if (const Contacts::Contact* const leader = contacts_.Find(leader_); leader != nullptr) {
    led_at_ = std::max(led_at_, leader->heard);
    caught_up_ = catch_up_.Update(applied_, leader->committed, Now());
  }
  if (served_ != epoch_) caught_up_ = false;  // the server of a former duty applies nothing
  published_ = {};
  published_.term = term_;
  published_.leader = leader_;
  published_.last = replica_->last();
  published_.committed = committed_;
  // A leader applies each record before it decides on the next one.
  published_.applied = duty_ == Duty::kLead ? committed_ : applied_;
  published_.base = log_->state().base.index;
  published_.leads = may_lead_;
  for (const Member& member : contacts_.members()) {
    if (member.id == options_.id) {
      published_.members.push_back({member, published_.last, published_.applied});
    } else {
      Progress& progress = contacts_[member.id].progress;
      if (leader_ != options_.id) progress = {};
      published_.members.push_back({member, replica_->match(member.id), progress.applied()});
    }
  }
}

PeerLink* Node::LinkTo(uint64_t id) {
  std::string address;
  for (const Peer& peer : options_.peers) {
    if (peer.id == id) address = peer.address;
  }
  // The node may have moved since the configuration was written.
  for (const Member& member : replica_->members()) {
    if (member.id == id) address = member.address;
  }
  return links_.To(id, address);
}

std::unique_ptr<PeerLink> Node::OpenLink(uint64_t id, client::Endpoint endpoint) {
  return std::make_unique<PeerLink>(std::move(endpoint), options_.key, history_,
                                    std::bind_front(&Node::Wrap, this, id),
                                    std::bind_front(&Node::OnAnswer, this, id), logger_);
}

std::string Node::traits() const { return fmt::format("{} {}", kLogVersion, options_.zone); }

void Node::OnAnswer(uint64_t id, std::string_view traits, std::string_view body) {
  OnTraits(id, traits);
  if (!Enqueue(body, nullptr).ok()) return;
  // Doing the work here saves a switch of threads in every commit. It must not wait for the lock,
  // because the holder may be waiting for the end of this thread.
  std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock() || duty_ == Duty::kEnd) return WakeThread();
  WorkAndUnlock(&lock);
}

void Node::OnTraits(uint64_t id, std::string_view traits) {
  const std::lock_guard lock(inbox_mutex_);
  Contacts::Contact& contact = contacts_[id];
  contact.version = 1;  // a node of version 1 sends no traits
  std::from_chars(traits.data(), traits.data() + traits.size(), contact.version);
  const size_t blank = traits.find(' ');
  contact.zone = blank == std::string_view::npos ? "" : traits.substr(blank + 1);
}

void Node::Send(uint64_t to, std::string message) {
  if (replica_ == nullptr) return;  // the replica is starting, and will send it again
  if (to == answering_) {
    answer_.push_back(std::move(message));
  } else if (PeerLink* const link = LinkTo(to); link != nullptr) {
    link->Send(std::move(message));
  }
}

size_t Node::RoomFor(uint64_t to) {
  PeerLink* const link = replica_ == nullptr ? nullptr : LinkTo(to);
  return link == nullptr ? 0 : link->Room();
}

void Node::OnCommitted(uint64_t index) {
  committed_ = index;
  if (duty_ == Duty::kLead) announce_at_ = Now() + kAnnounceMillis;
  if (!working_) changed_.notify_all();
}

void Node::OnLeftBehind() { left_behind_ = true; }

std::string Node::Wrap(uint64_t to, std::vector<std::string> messages) {
  Envelope envelope;
  envelope.from = options_.id;
  envelope.address = options_.address;
  envelope.messages = std::move(messages);
  {
    const std::lock_guard lock(inbox_mutex_);
    envelope.term = term_;
    envelope.leader = leader_;
    envelope.reached = envelope.follows() ? published_.applied : published_.committed;
    envelope.stamp = Now();
    // A leader without a lease may not know all commits.
    if (leader_ != options_.id || HasLease()) envelope.confirms = contacts_[to].stamp;
  }
  return EncodeEnvelope(envelope);
}

Status Node::Receive(std::string_view body, Reply reply) {
  KDB_RETURN_IF_ERROR(Enqueue(body, std::move(reply)));
  WakeThread();
  return {};
}

Status Node::Enqueue(std::string_view body, Reply reply) {
  KDB_ASSIGN_OR_RETURN(Envelope envelope, DecodeEnvelope(body));
  const Peer sender{envelope.from, envelope.address};
  if (sender.id == options_.id) return {ErrorCode::kInvalidInput, "no messages of another node"};
  const std::lock_guard lock(inbox_mutex_);
  KDB_RETURN_IF_ERROR(contacts_.CheckIdentity(sender, Now()));
  // The others send again and again while the disk of the log hangs.
  constexpr size_t kMostArrivals = 256;
  if (arrived_.size() >= kMostArrivals) return {ErrorCode::kUnavailable, "this node is behind"};
  if (may_lead_ && !contacts_.IsMember(sender)) joining_[sender.id] = sender.address;
  Contacts::Contact& contact = contacts_[sender.id];
  contact.address = sender.address;
  contact.heard = Now();
  if (!envelope.follows()) contact.committed = envelope.reached;
  if (envelope.leader == sender.id) read_barrier_.OnLeader(envelope.confirms, envelope.reached);
  if (envelope.term == term_ && envelope.leader == options_.id) {
    contact.confirms = std::max(contact.confirms, envelope.confirms);
  }
  arrived_.push_back({std::move(envelope), std::move(reply)});
  return {};
}

bool Node::HoldsLeaderLease() const {
  const std::lock_guard lock(inbox_mutex_);
  return HasLease();
}

bool Node::HasLease() const {
  // No node that accepted this leader at that time votes for another one so soon. The margin of a
  // tenth is for clocks that run at different speeds.
  return may_lead_ && Now() < contacts_.QuorumContact(Now()) + options_.election_millis * 9 / 10;
}

bool Node::Admit(const std::optional<Ticket>& ticket) {
  const std::lock_guard lock(inbox_mutex_);
  if (!HasLease() || (ticket && ticket->term != term_)) return false;
  if (ticket) marks_.Take(*ticket);
  ++admitted_;
  return true;
}

void Node::Release() {
  const std::lock_guard lock(inbox_mutex_);
  --admitted_;
  released_.notify_all();
}

TicketOutcome Node::Outcome(const LeaderWatch::Attempt& attempt) const {
  const std::lock_guard lock(mutex_);
  if (replica_->term() == attempt.ticket.term) return TicketOutcome::kOpen;
  {
    // An older server ignores tickets, and may have sent the request on.
    const std::lock_guard inbox(inbox_mutex_);
    const Contacts::Contact* const leader = contacts_.Find(attempt.leader);
    if (leader == nullptr || leader->version < 2) return TicketOutcome::kMayBeDone;
  }
  return OutcomeOf(attempt.ticket, attempt.issued, committed_,
                   [this](uint64_t index) { return replica_->Read(index); });
}

int64_t Node::MillisWithoutLeader() const {
  const std::lock_guard lock(inbox_mutex_);
  return Now() - std::max(led_at_, started_);
}

bool Node::IsCurrent() const {
  if (HoldsLeaderLease()) return true;
  const std::lock_guard lock(inbox_mutex_);
  return caught_up_ && led_at_ != 0 && Now() < led_at_ + kSilentMillis;
}

void Node::WhenAllApplied(std::function<void()> done) {
  read_barrier_.Add(Now(), std::move(done));
  WakeThread();
}

std::string Node::LeaderAddress() const {
  const std::lock_guard lock(inbox_mutex_);
  if (leader_ == options_.id && !may_lead_) return {};
  return contacts_.AddressOf(leader_);
}

Duty Node::duty() const {
  const std::lock_guard lock(mutex_);
  return duty_;
}

Duty Node::Begin() {
  const std::lock_guard lock(mutex_);
  // For the other duties there is no server: the one that begins ends at once.
  if (duty_ == Duty::kFollow || duty_ == Duty::kLead) {
    eventfd_t value;
    (void)eventfd_read(alarm_, &value);
  }
  served_ = epoch_;
  catch_up_ = {};
  serves_readers_ = interrupted_ = false;
  {
    const std::lock_guard inbox(inbox_mutex_);
    caught_up_ = false;
  }
  Publish();
  return duty_;
}

void Node::OnServing() {
  const std::lock_guard lock(mutex_);
  served_ == epoch_ ? store_watch_.OnServing() : store_watch_.OnOpening(Now());
}

void Node::ReleaseMemory() {
  PeerLinks::Unused closed;  // their threads are waited for outside the lock
  {
    const std::lock_guard lock(mutex_);
    replica_->ReleaseMemory();
    links_.CloseBypasses();
    closed = links_.TakeClosed();
  }
  if (const Status released = log_->ReleaseMemory(); !released.ok()) {
    logger_->Warn("cluster", "cannot flush the log: {}", released.message());
  }
}

}  // namespace kalamdb::cluster

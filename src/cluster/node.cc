#include "cluster/node.h"

#include <pthread.h>
#include <sys/eventfd.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/sha256.h"

namespace kalamdb::cluster {
namespace {

// Followers learn of a commit with the next entry. If none comes so soon, a heartbeat tells them.
constexpr int64_t kAnnounceMillis = 3;
// A node without a leader asks the others once or twice a second.
constexpr uint32_t kSuspiciousOneWayAnswers = 8;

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
      gate_(&options_, log->state().history, clock, &wakeup_, &read_barrier_),
      log_(std::move(log)),
      links_(std::bind_front(&Node::OpenLink, this)),
      membership_(&options_) {}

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
  consensus.cache_bytes = options.log_cache_bytes;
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
  wakeup_.Stop();
  if (thread_.joinable()) thread_.join();
  {
    const std::lock_guard lock(mutex_);  // the threads of links work only when they get it
    links_.CloseAll();
    links_.TakeClosed().clear();
  }
}

void Node::Run() {
  pthread_setname_np(pthread_self(), "kdb-cluster");
  for (;;) {
    std::unique_lock lock(mutex_);
    links_.DropEnded();
    if (duties_.duty() == Duty::kEnd) return;
    WorkAndUnlock(&lock);
    if (!wakeup_.Sleep(*clock_)) return;
  }
}

void Node::WorkAndUnlock(std::unique_lock<std::mutex>* lock) {
  const uint64_t committed = committed_;
  working_ = true;
  Work(Now());
  working_ = false;
  const bool commits = committed_ != committed;
  const bool earlier = wakeup_.SetDue(std::min(replica_->due(), announce_at_));
  // Notify after unlocking, or the woken thread blocks on the lock.
  lock->unlock();
  if (commits) changed_.notify_all();
  if (earlier) wakeup_.Notify();
}

void Node::Work(int64_t now) {
  const std::vector<Gate::Arrival> arrived = gate_.TakeArrivals();
  for (const Gate::Arrival& arrival : arrived) {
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

bool Node::Handle(const Gate::Arrival& arrival, int64_t now) {
  const uint64_t from = arrival.envelope.from;
  answering_ = arrival.reply ? from : 0;
  const uint64_t committed = committed_, match = replica_->match(from);
  const bool kept = KeepRunningAfter(replica_->Receive(from, arrival.envelope.messages, now));
  if (!HasLog(match, committed) && Leads() && !IsBehind(from)) changed_.notify_all();
  if (PeerLink* const link = links_.Find(from); link != nullptr) {
    link->SetPause(gate_.WithContacts([&](const Contacts& contacts) {
      return PauseAfterAnswer(contacts.members(), from, {match, replica_->match(from), committed});
    }));
    link->SetCatchUpRate(CatchUpRateOf(from, now), proposed_bytes_);
  }
  gate_.OnHandled(arrival.envelope, committed_, replica_->match(from),
                  replica_->election_timer_start(), now);
  if (std::exchange(answering_, 0) != 0) {
    Publish();
    arrival.reply(gate_.Wrap(from, std::exchange(answer_, {})));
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
  if (!duties_.Change(duty)) return;
  store_watch_.AskForServer(Now());
  gate_.Close();
  changed_.notify_all();
  (void)eventfd_write(alarm_.fd(), 1);
}

void Node::UpdateDuty(int64_t now) {
  if (gate_.TakeForeignMember() && replica_->members().size() == 1) {
    logger_->Error("cluster",
                   "this node has begun a cluster '{}' of its own, but other nodes have the data "
                   "of an earlier one. To join them, move {} away and start without --first-node. "
                   "To replace them, stop them and empty their data directories",
                   options_.cluster_id, options_.data.root());
    return SetDuty(Duty::kEnd);
  }
  if (duties_.duty() == Duty::kCopy) return;  // the copy replaces this node
  if (left_behind_) return SetDuty(Duty::kCopy);
  if (replica_->role() != Consensus::Role::kLeader) {
    if (duties_.duty() == Duty::kLead) {
      logger_->Info("cluster", "node {} no longer leads", options_.id);
      SetDuty(Duty::kFollow);
    }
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
  if (duties_.hands_over()) return;
  if (duties_.NeedsBarrier(term)) {
    const Result<uint64_t> barrier = replica_->Propose(EntryKind::kBarrier, {}, now);
    if (barrier.code() == ErrorCode::kUnavailable || !KeepRunningAfter(barrier.status())) return;
    duties_.OnBarrier(*barrier, term);
  }
  if (!duties_.IsPastBarrier(term, committed_)) return;
  if (duties_.TakeLead(term)) {
    membership_.OnLead(now);
    logger_->Info("cluster", "node {} leads in term {}", options_.id, term);
    SetDuty(Duty::kLead);
  }
  if (!YieldIfHung(now)) UpdateMembers(now);
}

void Node::UpdateReaders() {
  const bool current = gate_.IsCurrent();
  if (serves_readers_ && !current && duties_.Serves(Duty::kFollow)) {
    logger_->Warn("cluster",
                  "this node hears no leader, or does not keep up: live queries go elsewhere");
    SetDuty(Duty::kFollow);
  }
  serves_readers_ = current;
}

void Node::Publish() {
  NodeStatus status;
  status.term = replica_->term();
  status.leader = replica_->leader();
  status.last = replica_->last();
  status.committed = committed_;
  // A leader applies each record as soon as it is committed.
  status.applied = duties_.duty() == Duty::kLead ? committed_ : applied_;
  status.base = log_->state().base.index;
  status.leads = Leads() && duties_.MayAdmit(status.term, committed_);
  std::vector<Member> members = replica_->members();
  status.members.reserve(members.size());
  for (Member& member : members) {
    const uint64_t match = replica_->match(member.id);
    status.members.push_back({std::move(member), match});
  }
  cached_bytes_.store(replica_->cached_bytes(), std::memory_order_relaxed);
  gate_.Publish(std::move(status), applied_, duties_.IsServed());
}

PeerLink* Node::LinkTo(uint64_t id) {
  PeerLinks::Addresses addresses;
  for (const Peer& peer : options_.peers) {
    if (peer.id == id) addresses.other = peer.address;
  }
  // The log knows of moves since the configuration was written. But when a majority has moved at
  // once, only the configuration can tell where to.
  addresses.usual = replica_->AddressOf(id);
  const bool is_taken = !addresses.other.empty() && replica_->HasMemberAt(addresses.other);
  if (addresses.usual.empty()) std::swap(addresses.usual, addresses.other);
  if (is_taken) addresses.other.clear();
  addresses.search = replica_->leader() == 0;
  return links_.To(id, addresses, Now());
}

std::unique_ptr<PeerLink> Node::OpenLink(uint64_t id, client::Endpoint endpoint) {
  return std::make_unique<PeerLink>(std::move(endpoint), options_.key, gate_.history(),
                                    std::bind_front(&Gate::Wrap, &gate_, id),
                                    std::bind_front(&Node::OnAnswer, this, id), logger_);
}

void Node::OnAnswer(uint64_t id, std::string_view traits, std::string_view body) {
  NodeTraits other = DecodeTraits(traits);
  if (other.voters != 0 && other.voters != options_.voters) {
    logger_->Repeated(LogLevel::kWarn, "cluster",
                      "node {} has cluster.voters = {}, and this node has {}: the number of voters "
                      "will change with the leader",
                      id, other.voters, options_.voters);
  }
  if (const Status taken = gate_.ReceiveAnswer(id, std::move(other), body); !taken.ok()) {
    if (taken.code() == ErrorCode::kInvalidInput)
      logger_->Repeated(LogLevel::kWarn, "cluster", "an answer is refused: {}", taken.message());
    return;
  }
  if (gate_.WithContacts([id](Contacts& contacts) { return contacts[id].one_way_answers; }) ==
      kSuspiciousOneWayAnswers) {
    logger_->Warn(
        "cluster",
        "node {} leads and answers, but its requests do not arrive here: it may not reach "
        "{}, and its log says why",
        id, options_.address);
  }
  // Doing the work here saves a switch of threads in every commit. It must not wait for the lock,
  // because the holder may be waiting for the end of this thread.
  std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock() || duties_.duty() == Duty::kEnd) return wakeup_.Wake();
  WorkAndUnlock(&lock);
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
  if (duties_.duty() == Duty::kLead) announce_at_ = Now() + kAnnounceMillis;
  if (!working_) changed_.notify_all();
}

void Node::OnLeftBehind() { left_behind_ = true; }

TicketOutcome Node::Outcome(const LeaderWatch::Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  if (replica_->term() == attempt.ticket.term) return TicketOutcome::kOpen;
  // An older server ignores tickets, and may have sent the request on.
  const bool takes_tickets = gate_.WithContacts([&](const Contacts& contacts) {
    const Contacts::Contact* const leader = contacts.Find(attempt.leader);
    return leader != nullptr && leader->traits.log_version >= kLogVersionOfFiles;
  });
  if (!takes_tickets) return TicketOutcome::kMayBeDone;
  return OutcomeOf(attempt.ticket, attempt.issued, committed_,
                   [this](uint64_t index) { return replica_->Read(index); });
}

void Node::WhenAllApplied(std::function<void()> done) {
  read_barrier_.Add(Now(), std::move(done));
  wakeup_.Wake();
}

Duty Node::duty() const {
  const std::lock_guard lock(mutex_);
  return duties_.duty();
}

Duty Node::Begin() {
  const std::lock_guard lock(mutex_);
  // The other duties need no server. Their alarm stays readable, which ends this one at once.
  if (duties_.duty() == Duty::kFollow || duties_.duty() == Duty::kLead) {
    eventfd_t value;
    (void)eventfd_read(alarm_.fd(), &value);
  }
  duties_.BeginServer();
  serves_readers_ = interrupted_ = false;
  gate_.OnNewServer();
  Publish();
  return duties_.duty();
}

void Node::OnServing() {
  const std::lock_guard lock(mutex_);
  duties_.IsServed() ? store_watch_.OnServing() : store_watch_.OnOpening(Now());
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

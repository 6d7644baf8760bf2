#include "cluster/consensus.h"

#include <algorithm>
#include <cstring>

#include "cluster/message.h"
#include "cluster/raft_corrections.h"

namespace kalamdb::cluster {
namespace {

static_assert(static_cast<int>(EntryKind::kRecord) == RAFT_COMMAND &&
              static_cast<int>(EntryKind::kBarrier) == RAFT_BARRIER &&
              static_cast<int>(EntryKind::kMembers) == RAFT_CHANGE);

Status Refused(int code) {
  const std::string why = raft_strerror(code);
  if (code == RAFT_NOTLEADER) return {ErrorCode::kUnavailable, "this node is not the leader"};
  if (code == RAFT_CANTCHANGE) return {ErrorCode::kRetry, why};
  if (code == RAFT_NOMEM) return NotEnoughMemory();
  return InternalError(fmt::format("consensus: {}", why));
}

// A copy that the library may free.
Result<raft_buffer> ToBuffer(std::string_view bytes) {
  void* const copy = raft_malloc(std::max<size_t>(1, bytes.size()));
  if (copy == nullptr) return NotEnoughMemory();
  std::memcpy(copy, bytes.data(), bytes.size());
  return raft_buffer{copy, bytes.size()};
}

bool VotesAlone(const std::vector<Member>& members, uint64_t id) {
  return std::ranges::all_of(members, [id](const Member& m) { return m.votes == (m.id == id); });
}

// Frees entries once they are stored. Their source allocated them for the library.
void FreeEntries(const raft_entry* entries, unsigned n) {
  const void* freed = nullptr;
  for (unsigned i = 0; i < n; ++i) {
    if (entries[i].batch == freed) continue;
    freed = entries[i].batch;
    raft_free(entries[i].batch);
  }
}

}  // namespace

Consensus::Consensus(ReplicaLog* log, ConsensusHost* host)
    : log_(log), host_(host), raft_(std::make_unique<raft>()) {}

Consensus::~Consensus() {
  if (started_) raft_close(raft_.get(), nullptr);
}

Result<std::unique_ptr<Consensus>> Consensus::Start(const ConsensusOptions& options,
                                                    ReplicaLog* log, ConsensusHost* host,
                                                    int64_t now) {
  std::unique_ptr<Consensus> c(new Consensus(log, host));
  if (const int code =
          raft_init(c->raft_.get(), nullptr, nullptr, options.id, options.address.c_str());
      code != 0) {
    return Refused(code);
  }
  c->started_ = true;
  c->max_recent_bytes_ = options.cache_bytes;
  DisableTracer(c->raft_.get());
  raft_seed(c->raft_.get(), options.seed);
  raft_set_election_timeout(c->raft_.get(), options.election_millis);
  raft_set_heartbeat_timeout(c->raft_.get(), options.heartbeat_millis);
  raft_set_pre_vote(c->raft_.get(), true);
  raft_set_max_inflight_entries(c->raft_.get(), kMaxInFlight);

  const ReplicaState& state = log->state();
  raft_snapshot_metadata base{};
  base.index = state.base.index;
  base.term = state.base.term;
  base.configuration_index = state.base.members_index;
  KDB_ASSIGN_OR_RETURN(base.configuration, ToConfiguration(state.base.members));
  // The library looks at their terms, and at the data of those that change members.
  std::vector<raft_entry> entries;
  std::deque<std::string> members;
  KDB_RETURN_IF_ERROR(log->Scan(state.base.index + 1, [&](const EntryView& entry) {
    raft_entry& e = entries.emplace_back();
    e.term = entry.term;
    e.type = static_cast<raft_entry_type>(entry.kind);
    if (entry.kind == EntryKind::kMembers) {
      members.emplace_back(entry.data);
      e.buf = {members.back().data(), members.back().size()};
      c->open_changes_.insert(state.base.index + entries.size());
    }
    return true;
  }));
  // A sole voter leads at once, in the term that it finds. Its previous run may have sent entries
  // to others without storing them, and this run would reuse their indexes for new entries.
  KDB_ASSIGN_OR_RETURN(const std::vector<Member> latest,
                       DecodeMembers(members.empty() ? state.base.members : members.back()));
  if (VotesAlone(latest, options.id)) {
    KDB_RETURN_IF_ERROR(log->SetVote(state.term + 1, options.id));
  }
  c->votes_from_ = now + options.election_millis;
  c->recent_first_ = state.last + 1;
  c->reported_commit_ = state.base.index;
  raft_event event{};
  event.type = RAFT_START;
  event.start.term = state.term;
  event.start.voted_for = state.vote;
  event.start.metadata = &base;
  event.start.start_index = state.base.index + 1;
  event.start.entries = entries.data();
  event.start.n_entries = static_cast<unsigned>(entries.size());
  KDB_RETURN_IF_ERROR(c->Step(&event, now));
  return c;
}

Status Consensus::Step(raft_event* event, int64_t now) {
  event->time = static_cast<raft_time>(now);
  raft_update update{};
  if (const int code = raft_step(raft_.get(), event, &update); code != 0) return Refused(code);
  return ApplyUpdate(update, now);
}

Status Consensus::ApplyUpdate(const raft_update& update, int64_t now) {
  const Status done = StoreAndSend(update, now);
  if (done.ok() || done.code() == ErrorCode::kStorage) return done;
  // The library considers the update done, and other nodes may have received it. So the error must
  // not look like a refusal that can be retried.
  return StorageError(std::string(done.message()));
}

Status Consensus::StoreAndSend(const raft_update& update, int64_t now) {
  if ((update.flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) != 0) {
    KDB_RETURN_IF_ERROR(log_->SetVote(raft_current_term(raft_.get()), raft_voted_for(raft_.get())));
  }
  const bool stores = (update.flags & RAFT_UPDATE_ENTRIES) != 0;
  const uint64_t first = update.entries.index;
  std::vector<EntryView> entries;
  if (stores) {
    entries = Remember(first, {update.entries.batch, update.entries.n});
    FreeEntries(update.entries.batch, update.entries.n);
  }
  if ((update.flags & RAFT_UPDATE_MESSAGES) != 0) {
    for (unsigned i = 0; i < update.messages.n; ++i) {
      raft_message message = update.messages.batch[i];
      if (!CorrectOutgoing(raft_.get(), &message)) continue;
      std::vector<LogEntry> sent;
      if (message.type == RAFT_APPEND_ENTRIES) {
        KDB_ASSIGN_OR_RETURN(sent, TakeEntries(message));
      }
      host_->Send(message.server_id, EncodeMessage(message, sent));
    }
  }
  const bool commits = (update.flags & RAFT_UPDATE_COMMIT_INDEX) != 0;
  if (stores) {
    KDB_RETURN_IF_ERROR(log_->Append(first, entries));
    raft_event stored{};
    stored.type = RAFT_PERSISTED_ENTRIES;
    stored.persisted_entries.index = first + entries.size() - 1;
    KDB_RETURN_IF_ERROR(Step(&stored, now));
  }
  if (!commits) return {};
  const uint64_t committed = raft_commit_index(raft_.get());
  if (committed <= reported_commit_) return {};
  reported_commit_ = committed;
  KDB_RETURN_IF_ERROR(ApplyMembers(committed, now));
  host_->OnCommitted(committed);
  return {};
}

Status Consensus::ApplyMembers(uint64_t committed, int64_t now) {
  while (!open_changes_.empty() && *open_changes_.begin() <= committed) {
    const uint64_t index = open_changes_.extract(open_changes_.begin()).value();
    KDB_ASSIGN_OR_RETURN(const LogEntry entry, Read(index));
    raft_event event{};
    event.type = RAFT_CONFIGURATION;
    event.configuration.index = index;
    KDB_ASSIGN_OR_RETURN(event.configuration.conf, ToConfiguration(entry.data));
    KDB_RETURN_IF_ERROR(Step(&event, now));
  }
  return {};
}

std::vector<EntryView> Consensus::Remember(uint64_t first, std::span<const raft_entry> entries) {
  while (!recent_.empty() && recent_first_ + recent_.size() > first) {
    recent_bytes_ -= recent_.back().data.size();
    recent_.pop_back();
  }
  if (recent_.empty()) recent_first_ = first;
  open_changes_.erase(open_changes_.lower_bound(first), open_changes_.end());
  std::vector<EntryView> views;
  for (const raft_entry& e : entries) {
    const auto kind = static_cast<EntryKind>(e.type);
    if (kind == EntryKind::kMembers) open_changes_.insert(recent_first_ + recent_.size());
    recent_.push_back({e.term, kind, std::string(static_cast<const char*>(e.buf.base), e.buf.len)});
    recent_bytes_ += e.buf.len;
    views.push_back({e.term, kind, recent_.back().data});
  }
  // Entries that are being stored are not in the log yet.
  while (recent_bytes_ > max_recent_bytes_ && recent_.size() > entries.size()) {
    recent_bytes_ -= recent_.front().data.size();
    recent_.pop_front();
    ++recent_first_;
  }
  return views;
}

Result<LogEntry> Consensus::Read(uint64_t index) const {
  if (index >= recent_first_ && index - recent_first_ < recent_.size()) {
    return recent_[index - recent_first_];
  }
  return log_->Read(index);
}

void Consensus::ReleaseMemory() {
  recent_first_ += recent_.size();
  std::deque<LogEntry>().swap(recent_);
  recent_bytes_ = 0;
}

Status Consensus::Scan(uint64_t first, const ReplicaLog::Visit& visit) const {
  uint64_t index = first;
  bool wanted = true;
  if (index < recent_first_) {
    KDB_RETURN_IF_ERROR(log_->Scan(first, [&](const EntryView& entry) {
      wanted = visit(entry);
      return ++index < recent_first_ && wanted;
    }));
  }
  for (; wanted && index - recent_first_ < recent_.size(); ++index) {
    const LogEntry& entry = recent_[index - recent_first_];
    wanted = visit({entry.term, entry.kind, entry.data});
  }
  return {};
}

Result<std::vector<LogEntry>> Consensus::TakeEntries(const raft_message& message) {
  const uint64_t first = message.append_entries.prev_log_index + 1;
  const unsigned count = message.append_entries.n_entries;
  std::vector<LogEntry> out;
  if (count == 0) return out;
  const size_t room = host_->RoomFor(message.server_id);
  const uint64_t last = LastEntryFor(*raft_, message.server_id);
  size_t bytes = 0;
  if (room != 0 && first <= last) {
    KDB_RETURN_IF_ERROR(Scan(first, [&](const EntryView& entry) {
      bytes += entry.data.size();
      if (!out.empty() && (bytes > room || MustComeFirst(entry.kind))) return false;
      out.push_back(entry.Copy());
      return out.size() < count && first + out.size() <= last;
    }));
  }
  // The library counts entries, not bytes, and believes that all of them are sent.
  if (out.size() < count) SendAgainFrom(raft_.get(), message.server_id, first + out.size());
  return out;
}

Status Consensus::Receive(uint64_t from, std::span<const std::string> messages, int64_t now) {
  const std::string address = AddressOf(from);
  std::vector<ReceivedMessage> joined;
  for (const std::string& message : messages) {
    KDB_ASSIGN_OR_RETURN(ReceivedMessage next, DecodeMessage(from, address.c_str(), message));
    if (joined.empty() || !JoinMessages(&joined.back(), next)) joined.push_back(std::move(next));
  }
  for (ReceivedMessage& received : joined) KDB_RETURN_IF_ERROR(ReceiveOne(&received, now));
  return {};
}

Status Consensus::ReceiveOne(ReceivedMessage* received, int64_t now) {
  if (received->message.type == RAFT_INSTALL_SNAPSHOT) {
    // What lies behind the committed entries may be of a leader that lost.
    if (received->message.install_snapshot.term >= term() &&
        received->message.install_snapshot.last_index > reported_commit_) {
      host_->OnLeftBehind();
    }
    return {};
  }
  // This node may have promised a leader not to vote for anybody else so soon, and does not
  // remember. That promise never covers a candidate to whom the leader hands over.
  if (received->message.type == RAFT_REQUEST_VOTE && now < votes_from_ &&
      !received->message.request_vote.disrupt_leader) {
    return {};
  }
  // Too late. The library would look at a candidate's state that is not there.
  if (received->message.type == RAFT_REQUEST_VOTE_RESULT && role() != Role::kCandidate) return {};
  if (received->message.type == RAFT_APPEND_ENTRIES_RESULT) {
    const raft_append_entries_result& result = received->message.append_entries_result;
    const uint64_t from = received->message.server_id;
    if (ContradictsMatch(from, result)) {
      ForgetMatchIfRefusalsLast(from, result, now);
      return {};
    }
    if (result.rejected == 0 && result.last_log_index >= match(from)) refusing_since_.erase(from);
    LetConfirmationEndProbe(raft_.get(), from, result);
  }
  if (received->message.type == RAFT_APPEND_ENTRIES) {
    KDB_RETURN_IF_ERROR(CheckAppend(*raft_, *received));
    led_in_ = std::max<uint64_t>(led_in_, received->message.append_entries.term);
    KDB_RETURN_IF_ERROR(CommitFormerChange(*received, now));
    CopyEntries(received);
    // A refusal names the index before the entries, and 0 means success. So the library's answer to
    // a BareHeartbeat of a former term would acknowledge entries that this node may not have.
    const raft_append_entries& append = received->message.append_entries;
    if (IsBare(append) && append.term < term()) return {};
    SkipKnown(log_->state().base, &received->message.append_entries);
  }
  raft_event event{};
  event.type = RAFT_RECEIVE;
  event.receive.message = &received->message;
  return received->message.type == RAFT_REQUEST_VOTE ? StepAsVoter(&event, now) : Step(&event, now);
}

// A leader changes members only after the former change is committed. The library must learn of
// that commit before it sees the next change, or it would undo both when the next one is lost.
Status Consensus::CommitFormerChange(const ReceivedMessage& received, int64_t now) {
  if (received.entries.empty() || received.entries.front().type != RAFT_CHANGE) return {};
  raft_message empty = received.message;
  raft_append_entries& append = empty.append_entries;
  const auto later = open_changes_.upper_bound(append.prev_log_index);
  if (later == open_changes_.begin()) return {};
  // The library commits nothing if this log differs from the leader's up to there.
  append.leader_commit = *std::prev(later);
  append.n_entries = 0;
  raft_event event{};
  event.type = RAFT_RECEIVE;
  event.receive.message = &empty;
  return Step(&event, now);
}

// The library expects messages in their order, and never lowers a match.
bool Consensus::ContradictsMatch(uint64_t from, const raft_append_entries_result& result) const {
  return result.term <= term() && result.rejected != 0 && LastPossibleMatch(result) < match(from);
}

// One such refusal was overtaken by a later answer. But a follower that keeps refusing what it has
// acknowledged has come back with an older disk, and any part of its log may differ.
void Consensus::ForgetMatchIfRefusalsLast(uint64_t from, const raft_append_entries_result& result,
                                          int64_t now) {
  if (result.term != term()) return;
  const int64_t since = refusing_since_.try_emplace(from, now).first->second;
  if (now < since + raft_->election_timeout) return;
  ForgetMatch(raft_.get(), from, result);
}

// A candidate asks the voters of its own log, and this node may not have heard of its promotion.
// The library would refuse the vote then, and no leader could ever tell the node.
Status Consensus::StepAsVoter(raft_event* event, int64_t now) {
  const std::optional<int> role = ExchangeOwnRole(raft_.get(), RAFT_VOTER);
  const Status answered = Step(event, now);  // a vote changes no members
  if (role) ExchangeOwnRole(raft_.get(), *role);
  return answered;
}

Status Consensus::OnTime(int64_t now) {
  if (role() == Role::kFollower && now >= due()) ForgetLeader(raft_.get());
  if (role() == Role::kCandidate && now >= due()) BeginWithPreVote(raft_.get());
  raft_event event{};
  event.type = RAFT_TIMEOUT;
  return Step(&event, now);
}

Status Consensus::SendHeartbeats(int64_t now) {
  if (role() != Role::kLeader) return {};
  const unsigned interval = raft_->heartbeat_timeout;
  raft_set_heartbeat_timeout(raft_.get(), 1);
  const Status sent = OnTime(now);
  raft_set_heartbeat_timeout(raft_.get(), interval);
  return sent;
}

std::string Consensus::BareHeartbeat() const {
  raft_message message{};
  message.type = RAFT_APPEND_ENTRIES;
  message.append_entries.term = term();
  return EncodeMessage(message, {});
}

int64_t Consensus::election_timer_start() const {
  return static_cast<int64_t>(raft_->election_timer_start);
}

int64_t Consensus::due() const { return static_cast<int64_t>(raft_timeout(raft_.get())); }

Result<uint64_t> Consensus::Propose(EntryKind kind, std::string data, int64_t now) {
  if (role() != Role::kLeader) return Refused(RAFT_NOTLEADER);
  raft_entry entry{};
  entry.term = term();
  entry.type = static_cast<raft_entry_type>(kind);
  KDB_ASSIGN_OR_RETURN(entry.buf, ToBuffer(data));
  std::string().swap(data);  // it may be large, and the step makes further copies
  entry.batch = entry.buf.base;
  raft_event event{};
  event.type = RAFT_SUBMIT;
  event.submit.entries = &entry;
  event.submit.n = 1;
  event.time = static_cast<raft_time>(now);
  raft_update update{};
  if (const int code = raft_step(raft_.get(), &event, &update); code != 0) {
    raft_free(entry.batch);
    return Refused(code);
  }
  const uint64_t index = update.entries.index;
  KDB_RETURN_IF_ERROR(ApplyUpdate(update, now));
  return index;
}

Status Consensus::ChangeMembers(const std::vector<Member>& members, int64_t now) {
  KDB_ASSIGN_OR_RETURN(std::string encoded, EncodeMembers(members));
  return Propose(EntryKind::kMembers, std::move(encoded), now).status();
}

Status Consensus::Transfer(uint64_t to, int64_t now) {
  raft_event event{};
  event.type = RAFT_TRANSFER;
  event.transfer.server_id = to;
  return Step(&event, now);
}

Consensus::Role Consensus::role() const {
  switch (raft_state(raft_.get())) {
    case RAFT_LEADER:
      return Role::kLeader;
    case RAFT_CANDIDATE:
      return Role::kCandidate;
    default:
      return Role::kFollower;
  }
}

uint64_t Consensus::term() const { return raft_current_term(raft_.get()); }
uint64_t Consensus::committed() const { return raft_commit_index(raft_.get()); }
uint64_t Consensus::last() const { return raft_last_index(raft_.get()); }

uint64_t Consensus::leader() const {
  // The library names nobody during a hand-over, and after a vote the leader of the term before.
  if (role() == Role::kLeader) return raft_->id;
  if (led_in_ != term()) return 0;
  raft_id id = 0;
  const char* address = nullptr;
  raft_leader(raft_.get(), &id, &address);
  return id;
}

std::vector<Member> Consensus::members() const { return ToMembers(raft_->configuration); }

std::string Consensus::AddressOf(uint64_t member) const {
  const std::span servers(raft_->configuration.servers, raft_->configuration.n);
  const auto found = std::ranges::find(servers, member, &raft_server::id);
  return found == servers.end() ? std::string() : found->address;
}

bool Consensus::HasMemberAt(std::string_view address) const {
  const std::span servers(raft_->configuration.servers, raft_->configuration.n);
  return std::ranges::any_of(servers, [&](const raft_server& s) { return s.address == address; });
}

uint64_t Consensus::match(uint64_t member) const {
  raft_index index = 0;
  return raft_match_index(raft_.get(), member, &index) == 0 ? index : 0;
}

bool Consensus::KnowsMembers(uint64_t member) const {
  return match(member) >= raft_->configuration_committed_index;
}

uint64_t Consensus::members_index() const { return raft_->configuration_committed_index; }

Result<LogBase> Consensus::BaseAt(uint64_t index) const {
  LogBase base;
  if (index > reported_commit_ || index < raft_->configuration_committed_index) {
    return Status(ErrorCode::kRetry,
                  fmt::format("the log can be cut at entries {} (the last change of members) to {}",
                              raft_->configuration_committed_index, reported_commit_));
  }
  KDB_ASSIGN_OR_RETURN(const LogEntry entry, Read(index));
  base.index = index;
  base.term = entry.term;
  base.members_index = raft_->configuration_committed_index;
  KDB_ASSIGN_OR_RETURN(base.members, EncodeConfiguration(raft_->configuration_committed));
  return base;
}

Status Consensus::OnBase(const LogBase& base, int64_t now) {
  KDB_RETURN_IF_ERROR(log_->SetBase(base));
  raft_event event{};
  event.type = RAFT_SNAPSHOT;
  event.snapshot.metadata.index = base.index;
  event.snapshot.metadata.term = base.term;
  event.snapshot.metadata.configuration_index = base.members_index;
  KDB_ASSIGN_OR_RETURN(event.snapshot.metadata.configuration, ToConfiguration(base.members));
  return Step(&event, now);
}

}  // namespace kalamdb::cluster

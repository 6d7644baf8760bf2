#include "cluster/raft_corrections.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "cluster/members.h"

// What a leader knows of each follower. This header is private to the library.
extern "C" {
#include <raft/src/progress.h>
}

namespace kalamdb::cluster {
namespace {

// Null: this replica does not lead, or there is no such member.
raft_progress* ProgressOf(const raft& r, uint64_t member) {
  if (r.state != RAFT_LEADER) return nullptr;
  const std::span servers(r.configuration.servers, r.configuration.n);
  const auto found = std::ranges::find(servers, member, &raft_server::id);
  return found == servers.end() ? nullptr : &r.leader_state.progress[found - servers.begin()];
}

}  // namespace

void LetConfirmationEndProbe(raft* r, uint64_t from, const raft_append_entries_result& result) {
  raft_progress* const progress = ProgressOf(*r, from);
  if (progress == nullptr || progress->state != PROGRESS__PROBE) return;
  // Progress tells the target of a hand-over to begin its election, which it may do only once.
  if (result.term != r->current_term || result.rejected != 0 ||
      r->leader_state.transferee == from) {
    return;
  }
  if (result.last_log_index != 0 && result.last_log_index == progress->match_index) {
    --progress->match_index;
  }
}

uint64_t LastPossibleMatch(const raft_append_entries_result& refusal) {
  return std::min<uint64_t>(refusal.last_log_index, refusal.rejected - 1);
}

Status CheckAppend(const raft& r, const ReceivedMessage& received) {
  const auto refuse = [&](std::string_view what) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("node {} {}", received.message.server_id, what));
  };
  if (r.state == RAFT_LEADER && received.message.append_entries.term == r.current_term) {
    return refuse("claims to lead in the term of this node");
  }
  const raft_append_entries& append = received.message.append_entries;
  uint64_t term = append.prev_log_term;
  if (term > append.term) return refuse("has named an entry of a later term than its own");
  for (const raft_entry& entry : received.entries) {
    if (std::exchange(term, entry.term) > entry.term || entry.term > append.term)
      return refuse("has sent entries whose terms are out of order");
    const std::string_view data(static_cast<const char*>(entry.buf.base), entry.buf.len);
    if (entry.type == RAFT_CHANGE && !DecodeMembers(data).ok()) {
      return refuse("has sent a damaged list of members");
    }
  }
  return {};
}

bool IsBare(const raft_append_entries& m) { return m.prev_log_index == 0 && m.n_entries == 0; }

void SkipKnown(const LogBase& base, raft_append_entries* m) {
  // The library accepts a BareHeartbeat as it is, and then tells the leader nothing about its log.
  if (m->prev_log_index >= base.index || IsBare(*m)) return;
  const auto known =
      static_cast<unsigned>(std::min<uint64_t>(m->n_entries, base.index - m->prev_log_index));
  if (known != 0 && known == m->n_entries) raft_free(m->entries->batch);
  m->entries += known;
  m->n_entries -= known;
  m->prev_log_index = base.index;
  m->prev_log_term = base.term;
}

uint64_t LastEntryFor(const raft& r, uint64_t member) {
  const std::span servers(r.configuration.servers, r.configuration.n);
  const auto found = std::ranges::find(servers, member, &raft_server::id);
  return found != servers.end() && found->role == RAFT_VOTER ? UINT64_MAX : r.commit_index;
}

void DisableTracer(raft* r) { r->tracer = nullptr; }

// The leader's address may stay: the library reads it only within a call that stores entries.
void ForgetLeader(raft* r) { r->follower_state.current_leader.id = 0; }

void BeginWithPreVote(raft* r) {
  r->candidate_state.in_pre_vote = true;
  r->candidate_state.disrupt_leader = false;  // a hand-over allows one election
}

std::optional<int> ExchangeOwnRole(raft* r, int role) {
  const std::span servers(r->configuration.servers, r->configuration.n);
  const auto self = std::ranges::find(servers, r->id, &raft_server::id);
  if (self == servers.end()) return std::nullopt;
  return std::exchange(self->role, role);
}

bool CorrectOutgoing(raft* r, raft_message* message) {
  // The library answers a pre-vote with the asker's term. An asker whose term is lower would never
  // learn that, and be refused for ever by a node that it refuses for a shorter log.
  if (message->type == RAFT_REQUEST_VOTE_RESULT && !message->request_vote_result.vote_granted) {
    message->request_vote_result.term =
        std::max(message->request_vote_result.term, r->current_term);
  }
  // The library tells a successor to campaign at its first progress, and only once. The successor
  // ignores that unless it has all entries.
  if (message->type != RAFT_TIMEOUT_NOW) return true;
  const raft_progress* const to = ProgressOf(*r, message->server_id);
  if (to == nullptr || to->match_index == message->timeout_now.last_log_index) return true;
  r->leader_state.transferring = false;
  return false;
}

void SendAgainFrom(raft* r, uint64_t member, uint64_t index) {
  if (raft_progress* const to = ProgressOf(*r, member)) {
    to->next_index = std::min<uint64_t>(to->next_index, index);
  }
}

void ForgetMatch(raft* r, uint64_t member, const raft_append_entries_result& refusal) {
  raft_progress* const progress = ProgressOf(*r, member);
  progress->state = PROGRESS__PROBE;
  progress->match_index = 0;
  progress->next_index = LastPossibleMatch(refusal) + 1;
}

}  // namespace kalamdb::cluster

// Corrections to the Raft library that need no state of their own; Consensus applies them around
// each step (docs/decisions/024-one-log-for-a-cluster.md). Only they write private fields of the
// library, so check each of them when its version changes.
#pragma once

#include <cstdint>
#include <optional>

#include "base/status.h"
#include "cluster/message.h"
#include "cluster/replica_log.h"

namespace kalamdb::cluster {

// The library probes a follower that was silent between two of its timers, however close they were.
// It then sends entries only with heartbeats, until an answer raises the match. A follower that has
// all entries cannot raise it, so the next write would wait for a heartbeat. This makes such an
// answer count as progress: the step that takes it raises the match again.
void LetConfirmationEndProbe(raft* r, uint64_t from, const raft_append_entries_result& result);

// The last entry that the follower can have in common with the leader.
uint64_t LastPossibleMatch(const raft_append_entries_result& refusal);

// The library ends the process on a second leader of its term and on terms that fall, and stores
// members before it reads them.
Status CheckAppend(const raft& r, const ReceivedMessage& received);

// Whether this is a Consensus::BareHeartbeat.
bool IsBare(const raft_append_entries& m);

// Entries up to the base are committed, so that the leader has the same: the message is taken as if
// it began there. The library would refuse it, for it does not know them any more.
void SkipKnown(const LogBase& base, raft_append_entries* m);

// The last entry that the member may get now. A standby gets only committed entries, so a voter
// also learns of its demotion only after the commit. A standby never campaigns, but a candidate
// with another list of members may need its vote, and must not be refused for a shorter log.
uint64_t LastEntryFor(const raft& r, uint64_t member);

// The default tracer formats a line for each step, and then discards it.
void DisableTracer(raft* r);

// A voter becomes a candidate when its leader is silent. A standby would keep that leader, and
// refuse every vote. `r` must follow.
void ForgetLeader(raft* r);

// The library repeats a lost election without a pre-vote. A candidate that cannot win would raise the
// term again and again and vote for itself, just ahead of one that can. `r` must be a candidate whose
// time is up.
void BeginWithPreVote(raft* r);

// Gives this replica a role, in its memory only. Returns the former one; none: it is no member.
std::optional<int> ExchangeOwnRole(raft* r, int role);

// Corrects a message of the library before it leaves. False: it must not be sent.
bool CorrectOutgoing(raft* r, raft_message* message);

// Makes the leader's next message to `member` begin at `index` or before.
void SendAgainFrom(raft* r, uint64_t member, uint64_t index);

// Makes the leader probe the member's log again, from where `refusal` points. `r` must lead, and
// know the member.
void ForgetMatch(raft* r, uint64_t member, const raft_append_entries_result& refusal);

}  // namespace kalamdb::cluster

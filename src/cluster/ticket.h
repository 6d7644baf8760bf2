// The name of a request that one node forwards to the leader, and its trace in the log.
//
// The leader takes a ticket only in the ticket's term. Each record of that term names, for each
// node, the highest ticket that the leader had taken by then. So once a later term has begun, the
// log proves whether a request without an answer can have changed anything (docs/decisions/031).
//
//   header  the cluster's key, node, term and number, with blanks between them
//   marks   varints: node and number, for each node
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/replica_log.h"
#include "shard/commit_record.h"

namespace kalamdb::cluster {

struct Ticket {
  uint64_t node = 0;  // that forwards
  uint64_t term = 0;
  uint64_t number = 0;  // rises with each request of that node
};

// The HTTP status with which a node refuses what is meant for the leader of a term that it does not
// lead: Misdirected Request. The request has had no effect.
inline constexpr int kDeclined = 421;

std::string TicketHeader(const Ticket& ticket, std::string_view key);
// Nothing: the header is malformed, or lacks the key.
std::optional<Ticket> ParseTicket(std::string_view header, std::string_view key);

// The tickets that a leader has taken. Not thread-safe.
class TicketMarks {
 public:
  void Take(const Ticket& ticket);
  void AddTo(shard::CommitRecord* record) const;

 private:
  std::map<uint64_t, uint64_t> highest_;  // by node
};

enum class TicketOutcome : uint8_t {
  kOpen,       // its term may still commit something
  kNoEffect,   // it has changed nothing, and never will
  kMayBeDone,  // the leader committed a record after it took the ticket, or the log cannot tell
};

using ReadEntry = std::function<Result<LogEntry>(uint64_t index)>;
// `issued`, `committed`: the last committed entry when the ticket was issued, and now.
TicketOutcome OutcomeOf(const Ticket& ticket, uint64_t issued, uint64_t committed,
                        const ReadEntry& read);

}  // namespace kalamdb::cluster

// Tracks the current leader, for the threads that wait for a leader or for its answer.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/alarm.h"
#include "cluster/ticket.h"

namespace kalamdb::cluster {

// Thread-safe.
class LeaderWatch {
 public:
  // How long attempts go on after a change of the term: a leader that has handed over its lead is
  // about to answer.
  static constexpr std::chrono::milliseconds kHandOverGrace{300};

  // A request waits so long for a leader: enough for several elections.
  static constexpr std::chrono::milliseconds kLeaderWait{5000};
  // Between two looks at what this class does not announce: leases, commits, a leader's port.
  static constexpr std::chrono::milliseconds kLookAgain{20};

  struct Leader {
    uint64_t term = 0;
    uint64_t id = 0;  // 0: unknown
    std::string address;
    bool serves_here = false;  // it is this node, and takes requests; a change wakes those who wait
    bool operator==(const Leader&) const = default;
  };
  // What one attempt to forward a request needs.
  struct Attempt {
    Ticket ticket;
    uint64_t issued = 0;  // see OutcomeOf
    uint64_t leader = 0;
    std::string address;
    std::shared_ptr<Alarm> give_up;  // readable when no answer is expected any more
  };

  // `first_number`: of tickets; above those of this node's earlier runs, or fewer can be repeated.
  LeaderWatch(uint64_t self, uint64_t first_number) : self_(self), next_number_(first_number) {}

  void Update(Leader leader, uint64_t committed);
  // Wakes everybody who waits, and gives up the attempts that are under way after `grace`.
  void Interrupt(std::chrono::milliseconds grace);

  // Nothing: no other node is known to lead.
  std::optional<Attempt> NextAttempt();
  // Attempt::give_up, for a request to any node. It fails when no descriptor is free.
  Result<std::shared_ptr<Alarm>> GiveUpAlarm();
  [[nodiscard]] uint64_t term() const;
  [[nodiscard]] bool LeadsHere(uint64_t term) const;
  // Rises with each change and interruption.
  [[nodiscard]] uint64_t version() const;
  void WaitForChange(uint64_t version, std::chrono::milliseconds most);

 private:
  // The caller holds mutex_.
  void GiveUpAfter(std::chrono::microseconds grace);
  Status MakeAlarm();

  const uint64_t self_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // --- under mutex_
  Leader leader_;
  uint64_t committed_ = 0;
  uint64_t version_ = 0;
  uint64_t next_number_;
  std::shared_ptr<Alarm> give_up_;  // of the attempts at this leader; null: there was none
};

}  // namespace kalamdb::cluster

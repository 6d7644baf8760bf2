// What the server of a node is to do, and whether the running server was opened for that.
//
// A replica that has won a term leads in three steps. It commits a barrier, which commits all
// earlier entries too. Then its duty becomes kLead. Then a server is opened for that duty.
#pragma once

#include <cstdint>

namespace kalamdb::cluster {

enum class Duty : uint8_t {
  kFollow,  // applies the log, and asks the leader for the rest
  kLead,    // decides
  kCopy,    // its data is too old for the log: it needs a copy
  kEnd,     // it cannot go on: its log or a file is broken, or its history is not the cluster's
};

// Not thread-safe. `term` and `committed` are always the replica's present ones.
class Duties {
 public:
  [[nodiscard]] Duty duty() const { return duty_; }
  // Retires the running server, also if the duty stays the same. False: nothing follows kEnd.
  bool Change(Duty duty) {
    if (duty_ == Duty::kEnd) return false;
    duty_ = duty;
    served_ = false;
    return true;
  }
  // A server is opened for the present duty.
  void BeginServer() { served_ = true; }
  [[nodiscard]] bool IsServed() const { return served_; }
  [[nodiscard]] bool Serves(Duty duty) const { return duty_ == duty && served_; }

  // --- while the replica leads
  [[nodiscard]] bool NeedsBarrier(uint64_t term) const { return barrier_term_ != term; }
  void OnBarrier(uint64_t index, uint64_t term) {
    barrier_ = index;
    barrier_term_ = term;
  }
  // Call it before another node is asked to lead. The others may elect it in spite of this node's
  // lease, even much later. Only a new entry that a majority has makes the lease good again.
  void OnTransfer() { barrier_term_ = 0; }
  [[nodiscard]] bool IsPastBarrier(uint64_t term, uint64_t committed) const {
    return barrier_term_ == term && committed >= barrier_;
  }
  // Call it past the barrier. True: the lead is new, and the caller changes the duty to kLead.
  [[nodiscard]] bool TakeLead(uint64_t term) {
    if (duty_ == Duty::kLead && leads_in_ == term) return false;
    leads_in_ = term;
    return true;
  }
  void set_hands_over(bool hands_over) { hands_over_ = hands_over; }
  [[nodiscard]] bool hands_over() const { return hands_over_; }

  // Whether the running server has seen all entries before its own, and so may add to them.
  [[nodiscard]] bool MayPropose(uint64_t term) const {
    return Serves(Duty::kLead) && leads_in_ == term;
  }
  // Whether it may take new requests too.
  [[nodiscard]] bool MayAdmit(uint64_t term, uint64_t committed) const {
    return MayPropose(term) && !hands_over_ && IsPastBarrier(term, committed);
  }

 private:
  Duty duty_ = Duty::kFollow;
  bool served_ = false;  // the running server was opened after the last Change
  bool hands_over_ = false;
  uint64_t leads_in_ = 0;      // the term of Duty::kLead
  uint64_t barrier_ = 0;       // an entry that this node has proposed as the leader
  uint64_t barrier_term_ = 0;  // the term of `barrier_`
};

}  // namespace kalamdb::cluster

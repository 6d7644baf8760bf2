// The body of a request to kMessagesPath, and of its answer: who sends it, then messages of the
// consensus library (message.h).
//
//   varints   from, term, leader, stamp, confirms, reached
//   text      address                        text: varint length, bytes
//   text      each message; an empty one is skipped
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace kalamdb::cluster {

struct Envelope {
  uint64_t from = 0;
  uint64_t term = 0, leader = 0;  // as far as the sender knows
  // The last entry that the sender has applied, if it follows. Otherwise the last committed one.
  uint64_t reached = 0;
  int64_t stamp = 0;  // when it was sent, in milliseconds of the sender's clock
  // The receiver's newest `stamp` that the sender has worked on; 0 from a leader without a lease.
  int64_t confirms = 0;
  std::string address;  // URL of the sender's API
  std::vector<std::string> messages;

  [[nodiscard]] bool follows() const { return leader != 0 && leader != from; }
  bool operator==(const Envelope&) const = default;
};

std::string EncodeEnvelope(const Envelope& envelope);
// kInvalidInput when `bytes` is not what EncodeEnvelope gave; never reads outside of it.
Result<Envelope> DecodeEnvelope(std::string_view bytes);

}  // namespace kalamdb::cluster

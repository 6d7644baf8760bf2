// Messages of the consensus library as bytes: what one replica of a group sends to another.
//
//   1 byte    format, kMessageFormat
//   1 byte    type of the message
//   1 byte    version of that type, the library's own
//   the fields of the type: flags in a byte each, numbers as varints; entries one after the other,
//   each as its term, 1 byte kind, and its data behind their length
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cluster/replica_log.h"

extern "C" {
#include <raft.h>
}

namespace kalamdb::cluster {

inline constexpr uint8_t kMessageFormat = 1;

// The library takes every change of members for the first entry of its message.
inline bool MustComeFirst(EntryKind kind) { return kind == EntryKind::kMembers; }

// `entries`: of an AppendEntries message, which itself only counts them.
std::string EncodeMessage(const raft_message& message, const std::vector<LogEntry>& entries);

// It points into the `address` and `bytes` of DecodeMessage, which have to outlive it. The library
// may get it only after CopyEntries.
struct ReceivedMessage {
  raft_message message{};
  std::vector<raft_entry> entries;  // of an AppendEntries message
};
// `from` is the id that the sender claims; the sender has shown the cluster's key. Error when
// `bytes` is not what EncodeMessage gave; never reads outside of it.
Result<ReceivedMessage> DecodeMessage(uint64_t from, const char* address, std::string_view bytes);
// If both messages append entries, are short, and `next` goes on where `first` ends, adds it to
// `first` and returns true. The leader could have sent the result, which costs only one sync.
bool JoinMessages(ReceivedMessage* first, const ReceivedMessage& next);
// Copies the entries into one block and lets the message name them, as the library wants it. The
// library, or whoever stores the entries, frees that block.
void CopyEntries(ReceivedMessage* received);

}  // namespace kalamdb::cluster

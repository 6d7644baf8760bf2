// What another node may send: no crash, and what is understood is written as it was read.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "cluster/envelope.h"
#include "cluster/file_entry.h"
#include "cluster/members.h"
#include "cluster/message.h"
#include "cluster/node_traits.h"
#include "cluster/reclaim_order.h"
#include "cluster/ticket.h"

using namespace kalamdb;
using namespace kalamdb::cluster;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  (void)DecodeReclaimOrder(bytes);
  (void)DecodeMembers(bytes);
  if (const auto envelope = DecodeEnvelope(bytes); envelope.ok()) {
    const auto again = DecodeEnvelope(EncodeEnvelope(*envelope));
    if (!again.ok() || *again != *envelope) std::abort();
  }
  if (const NodeTraits t = DecodeTraits(bytes); DecodeTraits(EncodeTraits(t)) != t) std::abort();
  (void)ParseTicket(bytes, "k");
  if (const auto changes = ParseFileEntry(bytes); changes.ok()) {
    for (const FileChange& change : *changes) {
      const std::string path = (std::filesystem::path("/base/") / change.path).lexically_normal();
      if (!path.starts_with("/base/")) std::abort();
    }
  }
  auto received = DecodeMessage(2, "http://b", bytes);
  if (!received.ok()) return 0;
  const ReceivedMessage twin = *received;
  (void)JoinMessages(&*received, twin);
  CopyEntries(&*received);
  std::vector<LogEntry> entries;
  for (const raft_entry& e : received->entries) {
    entries.push_back({e.term, static_cast<EntryKind>(e.type),
                       std::string(static_cast<const char*>(e.buf.base), e.buf.len)});
  }
  if (!entries.empty()) raft_free(received->entries.front().batch);
  const std::string written = EncodeMessage(received->message, entries);
  const auto again = DecodeMessage(2, "http://b", written);
  if (!again.ok() || EncodeMessage(again->message, entries) != written) std::abort();
  return 0;
}

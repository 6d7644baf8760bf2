#include "cluster/ticket.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/bytes.h"
#include "base/sha256.h"
#include "catalog/meta_keys.h"
#include "cluster/file_entry.h"

namespace kalamdb::cluster {
namespace {

std::string MarksKey() { return catalog::CounterKey(catalog::kTicketsRecord); }

// A record without marks comes from an older server, and proves nothing.
bool WasTakenBefore(const Ticket& ticket, std::string_view serialized) {
  const Result<shard::CommitRecord> record = shard::CommitRecord::Parse(serialized);
  if (!record.ok()) return true;
  const std::string key = MarksKey();
  std::optional<std::string_view> marks;
  record->writes().ForEach([&](const storage::BatchedWrite& write) {
    if (write.family == storage::Family::kMeta && write.key == key) marks = write.value;
  });
  if (!marks) return true;
  for (ByteReader in(*marks); !in.empty();) {
    const uint64_t node = in.Varint();
    const uint64_t number = in.Varint();
    if (!in.ok() || (node == ticket.node && number >= ticket.number)) return true;
  }
  return false;
}

}  // namespace

std::string TicketHeader(const Ticket& ticket, std::string_view key) {
  return fmt::format("{} {} {} {}", key, ticket.node, ticket.term, ticket.number);
}

std::optional<Ticket> ParseTicket(std::string_view header, std::string_view key) {
  if (header.size() <= key.size() || !SameBytes(header.substr(0, key.size()), key)) return {};
  const char* at = header.data() + key.size();
  const char* const end = header.data() + header.size();
  Ticket ticket;
  for (uint64_t* field : {&ticket.node, &ticket.term, &ticket.number}) {
    if (at == end || *at != ' ') return {};
    const auto [next, error] = std::from_chars(at + 1, end, *field);
    if (error != std::errc()) return {};
    at = next;
  }
  return ticket;
}

void TicketMarks::Take(const Ticket& ticket) {
  uint64_t& highest = highest_[ticket.node];
  highest = std::max(highest, ticket.number);
}

void TicketMarks::AddTo(shard::CommitRecord* record) const {
  std::string marks;
  for (const auto& [node, number] : highest_) {
    AppendVarint(&marks, node);
    AppendVarint(&marks, number);
  }
  record->writes().Put(storage::Family::kMeta, MarksKey(), marks);
}

TicketOutcome OutcomeOf(const Ticket& ticket, uint64_t issued, uint64_t committed,
                        const ReadEntry& read) {
  // Finds the first entry of a later term.
  uint64_t later = issued + 1;
  for (uint64_t end = committed + 1; later < end;) {
    const uint64_t middle = later + (end - later) / 2;
    const Result<LogEntry> entry = read(middle);
    if (!entry.ok()) return TicketOutcome::kMayBeDone;
    entry->term > ticket.term ? end = middle : later = middle + 1;
  }
  if (later > committed) return TicketOutcome::kOpen;
  for (uint64_t index = later - 1; index > issued; --index) {
    const Result<LogEntry> entry = read(index);
    if (!entry.ok()) return TicketOutcome::kMayBeDone;
    if (entry->term < ticket.term) break;
    if (entry->kind != EntryKind::kRecord || IsFileEntry(entry->data)) continue;
    if (WasTakenBefore(ticket, entry->data)) return TicketOutcome::kMayBeDone;
    break;
  }
  return TicketOutcome::kNoEffect;
}

}  // namespace kalamdb::cluster

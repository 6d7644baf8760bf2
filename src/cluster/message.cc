#include "cluster/message.h"

#include <algorithm>

#include "base/bytes.h"

namespace kalamdb::cluster {
namespace {

// Above this size a sync is cheap compared with the write, and joining only costs memory.
constexpr size_t kMaxJoinedBytes = 1 << 20;

// No election gets that far, and the library's next term would overflow at the end of the range.
constexpr uint64_t kMaxTerm = uint64_t{1} << 48;

uint64_t ReadTerm(ByteReader* in) {
  const uint64_t term = in->Varint();
  if (term > kMaxTerm) in->Fail();
  return term;
}

size_t BytesOf(const std::vector<raft_entry>& entries) {
  size_t bytes = 0;
  for (const raft_entry& entry : entries) bytes += entry.buf.len;
  return bytes;
}

void AppendFields(std::string* out, const raft_request_vote& m) {
  AppendVarint(out, m.term);
  AppendVarint(out, m.candidate_id);
  AppendVarint(out, m.last_log_index);
  AppendVarint(out, m.last_log_term);
  out->push_back(m.disrupt_leader ? 1 : 0);
  out->push_back(m.pre_vote ? 1 : 0);
}

void AppendFields(std::string* out, const raft_request_vote_result& m) {
  AppendVarint(out, m.term);
  out->push_back(m.vote_granted ? 1 : 0);
  out->push_back(m.pre_vote ? 1 : 0);
  AppendVarint(out, m.features);
}

void AppendFields(std::string* out, const raft_append_entries_result& m) {
  AppendVarint(out, m.term);
  AppendVarint(out, m.rejected);
  AppendVarint(out, m.last_log_index);
  AppendVarint(out, m.features);
}

void AppendFields(std::string* out, const raft_append_entries& m,
                  const std::vector<LogEntry>& entries) {
  AppendVarint(out, m.term);
  AppendVarint(out, m.prev_log_index);
  AppendVarint(out, m.prev_log_term);
  AppendVarint(out, m.leader_commit);
  AppendVarint(out, entries.size());
  for (const LogEntry& entry : entries) {
    AppendVarint(out, entry.term);
    out->push_back(static_cast<char>(entry.kind));
    AppendLengthPrefixed(out, entry.data);
  }
}

void Read(ByteReader* in, raft_request_vote* m) {
  m->term = ReadTerm(in);
  m->candidate_id = in->Varint();
  m->last_log_index = in->Varint();
  m->last_log_term = in->Varint();
  m->disrupt_leader = in->Byte() != 0;
  m->pre_vote = in->Byte() != 0;
}

void Read(ByteReader* in, raft_request_vote_result* m) {
  m->term = ReadTerm(in);
  m->vote_granted = in->Byte() != 0;
  m->pre_vote = in->Byte() != 0;
  m->features = static_cast<unsigned short>(in->Varint());
}

void Read(ByteReader* in, raft_append_entries_result* m) {
  m->term = ReadTerm(in);
  m->rejected = in->Varint();
  m->last_log_index = in->Varint();
  m->features = static_cast<unsigned short>(in->Varint());
}

void ReadEntries(ByteReader* in, ReceivedMessage* received) {
  raft_append_entries& m = received->message.append_entries;
  m.term = ReadTerm(in);
  m.prev_log_index = in->Varint();
  m.prev_log_term = in->Varint();
  m.leader_commit = in->Varint();
  const uint64_t count = in->Varint();
  // Each takes some bytes.
  if (!in->ok() || count > in->rest().size() || (m.prev_log_index == 0) != (m.prev_log_term == 0)) {
    in->Fail();
    return;
  }
  for (uint64_t i = 0; i < count && in->ok(); ++i) {
    raft_entry entry{};
    entry.term = ReadTerm(in);
    const uint8_t kind = in->Byte();
    const std::string_view data = in->LengthPrefixed();
    if (entry.term == 0 || kind < RAFT_COMMAND || kind > RAFT_CHANGE ||
        (kind == RAFT_CHANGE && data.empty())) {
      in->Fail();
      return;
    }
    entry.type = static_cast<raft_entry_type>(kind);
    entry.buf = {const_cast<char*>(data.data()), data.size()};
    received->entries.push_back(entry);
  }
}

}  // namespace

std::string EncodeMessage(const raft_message& message, const std::vector<LogEntry>& entries) {
  std::string out;
  out.push_back(static_cast<char>(kMessageFormat));
  out.push_back(static_cast<char>(message.type));
  switch (message.type) {
    case RAFT_REQUEST_VOTE:
      out.push_back(static_cast<char>(message.request_vote.version));
      AppendFields(&out, message.request_vote);
      break;
    case RAFT_REQUEST_VOTE_RESULT:
      out.push_back(static_cast<char>(message.request_vote_result.version));
      AppendFields(&out, message.request_vote_result);
      break;
    case RAFT_APPEND_ENTRIES:
      out.push_back(static_cast<char>(message.append_entries.version));
      AppendFields(&out, message.append_entries, entries);
      break;
    case RAFT_APPEND_ENTRIES_RESULT:
      out.push_back(static_cast<char>(message.append_entries_result.version));
      AppendFields(&out, message.append_entries_result);
      break;
    case RAFT_INSTALL_SNAPSHOT:
      // The receiver fetches the rest itself.
      out.push_back(static_cast<char>(message.install_snapshot.version));
      AppendVarint(&out, message.install_snapshot.term);
      AppendVarint(&out, message.install_snapshot.last_index);
      break;
    case RAFT_TIMEOUT_NOW:
      out.push_back(static_cast<char>(message.timeout_now.version));
      AppendVarint(&out, message.timeout_now.term);
      AppendVarint(&out, message.timeout_now.last_log_index);
      AppendVarint(&out, message.timeout_now.last_log_term);
      break;
  }
  return out;
}

Result<ReceivedMessage> DecodeMessage(uint64_t from, const char* address, std::string_view bytes) {
  ByteReader in(bytes);
  const uint8_t format = in.Byte();
  ReceivedMessage received;
  raft_message& message = received.message;
  message.server_id = from;
  message.server_address = address;
  const uint8_t type = in.Byte();
  const uint8_t version = in.Byte();
  if (type < RAFT_APPEND_ENTRIES || type > RAFT_TIMEOUT_NOW) in.Fail();
  message.type = in.ok() ? static_cast<raft_message_type>(type) : RAFT_TIMEOUT_NOW;
  if (in.ok() && format != kMessageFormat) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("a message of format {} from node {}", format, from));
  }
  switch (message.type) {
    case RAFT_REQUEST_VOTE:
      message.request_vote.version = version;
      Read(&in, &message.request_vote);
      break;
    case RAFT_REQUEST_VOTE_RESULT:
      message.request_vote_result.version = version;
      Read(&in, &message.request_vote_result);
      break;
    case RAFT_APPEND_ENTRIES:
      message.append_entries.version = version;
      ReadEntries(&in, &received);
      break;
    case RAFT_APPEND_ENTRIES_RESULT:
      message.append_entries_result.version = version;
      Read(&in, &message.append_entries_result);
      break;
    case RAFT_INSTALL_SNAPSHOT:
      message.install_snapshot.version = version;
      message.install_snapshot.term = ReadTerm(&in);
      message.install_snapshot.last_index = in.Varint();
      break;
    case RAFT_TIMEOUT_NOW:
      message.timeout_now.version = version;
      message.timeout_now.term = ReadTerm(&in);
      message.timeout_now.last_log_index = in.Varint();
      message.timeout_now.last_log_term = in.Varint();
      break;
  }
  if (!in.ok() || !in.empty()) {
    return Status(ErrorCode::kInvalidInput, fmt::format("a damaged message from node {}", from));
  }
  return received;
}

bool JoinMessages(ReceivedMessage* first, const ReceivedMessage& next) {
  if (first->message.type != RAFT_APPEND_ENTRIES || next.message.type != RAFT_APPEND_ENTRIES) {
    return false;
  }
  raft_append_entries& a = first->message.append_entries;
  const raft_append_entries& b = next.message.append_entries;
  std::vector<raft_entry>& entries = first->entries;
  const raft_term last_term = entries.empty() ? a.prev_log_term : entries.back().term;
  if (b.term != a.term || b.prev_log_index != a.prev_log_index + entries.size() ||
      b.prev_log_term != last_term) {
    return false;
  }
  for (const raft_entry& entry : next.entries) {
    if (MustComeFirst(static_cast<EntryKind>(entry.type))) return false;
  }
  if (BytesOf(entries) + BytesOf(next.entries) > kMaxJoinedBytes) return false;
  entries.insert(entries.end(), next.entries.begin(), next.entries.end());
  a.leader_commit = std::max(a.leader_commit, b.leader_commit);
  return true;
}

void CopyEntries(ReceivedMessage* received) {
  if (received->entries.empty()) return;
  void* const batch = raft_malloc(BytesOf(received->entries) + 1);
  if (batch == nullptr) throw std::bad_alloc();
  auto* at = static_cast<char*>(batch);
  for (raft_entry& entry : received->entries) {
    const auto* const data = static_cast<const char*>(entry.buf.base);
    entry.batch = batch;
    entry.buf.base = at;
    at = std::copy_n(data, entry.buf.len, at);
  }
  raft_append_entries& m = received->message.append_entries;
  m.entries = received->entries.data();
  m.n_entries = static_cast<unsigned>(received->entries.size());
}

}  // namespace kalamdb::cluster

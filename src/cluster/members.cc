#include "cluster/members.h"

#include "base/bytes.h"

extern "C" {
#include <raft.h>
}

namespace kalamdb::cluster {
namespace {

// The library's decoder reads beyond the end of a short list, and ends the process on the id 0.
bool IsComplete(std::string_view encoded) {
  ByteReader in(encoded);
  in.Byte();
  for (auto left = in.Fixed<uint64_t>(); left != 0 && in.ok(); --left) {
    if (in.Fixed<uint64_t>() == 0) return false;
    in.Bytes(in.rest().find('\0'));
    in.Bytes(2);  // the end of the address, and the role
  }
  return in.ok();
}

}  // namespace

Result<raft_configuration> ToConfiguration(std::string_view encoded) {
  std::string copy(encoded);
  const raft_buffer buffer = {copy.data(), copy.size()};
  raft_configuration out;
  if (!IsComplete(encoded) || raft_configuration_decode(&buffer, &out) != 0) {
    return Corruption("the members of the group are damaged");
  }
  return out;
}

Result<std::string> EncodeConfiguration(const raft_configuration& configuration) {
  raft_buffer buffer{};
  if (raft_configuration_encode(&configuration, &buffer) != 0) return NotEnoughMemory();
  std::string out(static_cast<const char*>(buffer.base), buffer.len);
  raft_free(buffer.base);
  return out;
}

std::vector<Member> ToMembers(const raft_configuration& configuration) {
  std::vector<Member> out;
  out.reserve(configuration.n);
  for (unsigned i = 0; i < configuration.n; ++i) {
    const raft_server& server = configuration.servers[i];
    out.push_back({server.id, server.address, server.role == RAFT_VOTER});
  }
  return out;
}

Result<std::string> EncodeMembers(const std::vector<Member>& members) {
  raft_configuration configuration;
  raft_configuration_init(&configuration);
  Result<std::string> out = std::string();
  for (const Member& member : members) {
    const int code = raft_configuration_add(&configuration, member.id, member.address.c_str(),
                                            member.votes ? RAFT_VOTER : RAFT_STANDBY);
    if (code != 0) out = Status(ErrorCode::kInvalidInput, raft_strerror(code));
  }
  if (out.ok()) out = EncodeConfiguration(configuration);
  raft_configuration_close(&configuration);
  return out;
}

Result<std::vector<Member>> DecodeMembers(std::string_view encoded) {
  KDB_ASSIGN_OR_RETURN(raft_configuration configuration, ToConfiguration(encoded));
  std::vector<Member> out = ToMembers(configuration);
  raft_configuration_close(&configuration);
  return out;
}

}  // namespace kalamdb::cluster

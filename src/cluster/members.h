// The members of a Raft group, as values and in the format of the consensus library:
//
//   1 byte    format
//   8 bytes   how many members
//   for each  8 bytes id, the address with a NUL behind it, 1 byte role
//   zeros     up to a multiple of 8 bytes
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

struct raft_configuration;

namespace kalamdb::cluster {

struct Member {
  uint64_t id = 0;
  std::string address;
  bool votes = true;  // false: it gets the log and does not count yet
};

// The encoding of LogBase::members and of entries that change members.
Result<std::string> EncodeMembers(const std::vector<Member>& members);
// Takes any bytes. kCorruption: they are no such list.
Result<std::vector<Member>> DecodeMembers(std::string_view encoded);

// The same for the library's own type. The caller closes the configuration or gives it away.
Result<raft_configuration> ToConfiguration(std::string_view encoded);
Result<std::string> EncodeConfiguration(const raft_configuration& configuration);
std::vector<Member> ToMembers(const raft_configuration& configuration);

}  // namespace kalamdb::cluster

// What a node says of itself in each answer to another node (kTraitsHeader):
//
//   <log version>,<voters>,<program's version> <zone>
//
// Older nodes send and read only the log version and the zone. The oldest send nothing.
#pragma once

#include <string>
#include <string_view>

namespace kalamdb::cluster {

// What a node understands: commit records, and from the second version on files (file_entry.h) and
// tickets.
inline constexpr unsigned kLogVersionOfRecords = 1, kLogVersionOfFiles = 2;
inline constexpr unsigned kLogVersion = kLogVersionOfFiles;

struct NodeTraits {
  unsigned log_version = 0;  // of the entries that it understands; 0: it has not answered yet
  unsigned voters = 0;       // as its configuration has it; 0: not known
  std::string program;       // the version of the server, without blanks; empty: not known
  std::string zone;

  bool operator==(const NodeTraits&) const = default;
};

std::string EncodeTraits(const NodeTraits& traits);
// Any text is accepted: what cannot be read is not known.
NodeTraits DecodeTraits(std::string_view text);

}  // namespace kalamdb::cluster

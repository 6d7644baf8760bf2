// What a data directory holds, and which of it a backup or a new node needs. docs/operations.md
// describes the same for operators.
#pragma once

#include <string_view>
#include <vector>

namespace kalamdb::storage {

struct DataEntry {
  std::string_view name;
  // Part of the database: a restore replaces it, and an upgrade of the format keeps a copy.
  bool restored = false;
  // A node that joins a cluster takes it from the leader.
  bool copied = false;
};

// Parts are put in place in this order. FORMAT comes first: see cold::AdoptRestored.
inline constexpr DataEntry kDataEntries[] = {
    {"FORMAT", true, true},         // format_file.h
    {"log", false, true},           // of a cluster
    {"rocksdb", true, true},        // the store, and the files of vector indexes
    {"storage", true, true},        // the storage 'local': segments and uploaded files
    {"restored", true, true},       // files of other storages that came with a backup
    {"FIRST_SEGMENT", true, true},  // the lowest number for new segments after a restore
    {"OWNER", false, true},         // the name under which this database claims its storages
    {"exports", false, true},       // of EXPORT USER DATA
    {"MEMBER"},                     // marks the directory of a node of a cluster
    {"signing-key"},                // of tokens, if none is configured
    {"cache"},                      // of files in object stores
    {"mounts"},                     // links to storages in other directories
    {"restore"},                    // a backup, until a start has adopted it
    {"copy"},                       // the leader's data, while it arrives
    {"tmp"}};

// The names of the entries that have `flag`.
inline std::vector<std::string_view> DataEntriesWith(bool DataEntry::*flag) {
  std::vector<std::string_view> names;
  for (const DataEntry& entry : kDataEntries) {
    if (entry.*flag) names.push_back(entry.name);
  }
  return names;
}

}  // namespace kalamdb::storage

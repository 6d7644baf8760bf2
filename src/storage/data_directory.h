// What a data directory holds, and which of it a backup or a new node needs. docs/operations.md
// describes the same for operators. Backups and the copies for a new node use the same names.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"

namespace kalamdb::storage {

// A file or directory at the top of a data directory.
struct DataPart {
  std::string_view name;
  // It belongs to the database: a restore replaces it, and an upgrade of the format keeps a copy.
  bool restored = false;
  // A node that joins a cluster takes it from the leader.
  bool copied = false;

  bool operator==(const DataPart&) const = default;
};

namespace part {
// How everything else is read (format_file.h).
inline constexpr DataPart kFormat{"FORMAT", true, true};
// The Raft log of a cluster.
inline constexpr DataPart kLog{"log", false, true};
// The store, and the files of vector indexes.
inline constexpr DataPart kStore{"rocksdb", true, true};
// The storage 'local': segments and uploaded files.
inline constexpr DataPart kLocalStorage{"storage", true, true};
// Files of other storages that came with a backup.
inline constexpr DataPart kRestoredFiles{"restored", true, true};
// The lowest number for new segments after a restore.
inline constexpr DataPart kFirstSegment{"FIRST_SEGMENT", true, true};
// The name under which this database claims its storages.
inline constexpr DataPart kOwner{"OWNER", false, true};
// The archives of EXPORT USER DATA.
inline constexpr DataPart kExports{"exports", false, true};
// Marks the directory of a node of a cluster, and names its log (cluster/formation.cc).
inline constexpr DataPart kMember{"MEMBER"};
// The `node_id` under which that log was written.
inline constexpr DataPart kNodeId{"NODE_ID"};
// Clients may have seen writes that this data lacks. The next start that leads makes their live
// queries load again, and deletes the file. An operator may create it too.
inline constexpr DataPart kRewound{"REWOUND"};
// The key of tokens, if none is configured.
inline constexpr DataPart kSigningKey{"signing-key"};
// Copies of files in object stores.
inline constexpr DataPart kCache{"cache"};
// Links to storages in other directories.
inline constexpr DataPart kMounts{"mounts"};
// A backup, until a start has adopted it.
inline constexpr DataPart kStagedRestore{"restore"};
// The leader's data, while it arrives.
inline constexpr DataPart kStagedCopy{"copy"};
// Each start empties it.
inline constexpr DataPart kTemporary{"tmp"};

// Parts are put in place in this order. FORMAT comes first: see backup::AdoptRestored.
inline constexpr DataPart kAll[] = {
    kFormat,        kLog,        kStore,     kLocalStorage, kRestoredFiles, kFirstSegment,
    kOwner,         kExports,    kMember,    kSigningKey,   kCache,         kMounts,
    kStagedRestore, kStagedCopy, kTemporary, kRewound,      kNodeId};

// Those of kAll that have `flag`.
inline std::vector<DataPart> AllWith(bool DataPart::* flag) {
  std::vector<DataPart> parts;
  for (const DataPart& part : kAll) {
    if (part.*flag) parts.push_back(part);
  }
  return parts;
}
}  // namespace part

// The paths within a data directory. It changes nothing on the disk.
class DataDirectory {
 public:
  DataDirectory() = default;
  explicit DataDirectory(std::string root) : root_(std::move(root)) {}

  [[nodiscard]] const std::string& root() const { return root_; }
  [[nodiscard]] std::string Path(const DataPart& part) const {
    return (root_ + '/').append(part.name);
  }
  [[nodiscard]] std::string Path(const DataPart& part, std::string_view below) const {
    return (Path(part) + '/').append(below);
  }
  // An empty file, which is written last into a staged restore or copy.
  [[nodiscard]] std::string CompleteMark() const { return root_ + "/COMPLETE"; }

  // Both follow symbolic links, because an operator may have moved a part to another disk.
  // Whether `path` is within a part, which the server may empty or replace.
  [[nodiscard]] bool InAnyPart(const std::string& path) const;
  // Whether `path` contains the data directory or a part of it, or is within one of them.
  [[nodiscard]] bool Overlaps(const std::string& path) const;

 private:
  std::string root_;
};

// Creates part::kRewound. It is on the disk when this returns.
Status MarkRewound(const DataDirectory& data);

}  // namespace kalamdb::storage

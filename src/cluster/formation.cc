#include "cluster/formation.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>

#include "base/durable_file.h"
#include "base/local_files.h"
#include "cluster/file_entry.h"
#include "cluster/store_copy.h"
#include "storage/format_file.h"

namespace kalamdb::cluster {
namespace {

namespace part = storage::part;

constexpr uint64_t kFirstTerm = 1;

// The directory alone may be a mount point, or the place of the server's log files.
Result<bool> HasStoredLog(const storage::DataDirectory& data) {
  return FileExists(data.Path(part::kLog, "CURRENT"));
}

// MEMBER names the history of the log that belongs to the store, so that no other log is applied
// to it. It is empty while the history changes, and earlier versions left it empty.
constexpr std::string_view kAnyHistory;
constexpr std::string_view kNoHistory = "left";  // the store has had writes that are in no log

// None: the server was never a member.
Result<std::optional<std::string>> ReadMember(const storage::DataDirectory& data) {
  return ReadFirstLine(data.Path(part::kMember));
}

// Does nothing for a server that was never a member.
Status ChangeMember(const storage::DataDirectory& data, std::string_view history) {
  KDB_ASSIGN_OR_RETURN(const std::optional<std::string> before, ReadMember(data));
  if (!before || *before == history) return {};
  return WriteFileDurably(data.Path(part::kMember), history, 0644);
}

// For a server that goes on without its log: its cluster may have been further than its store.
Status MarkRewoundIfMember(const storage::DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const std::optional<std::string> history, ReadMember(data));
  if (!history || *history == kNoHistory) return {};
  return storage::MarkRewound(data);
}

Status MarkAsMember(const storage::DataDirectory& data, uint64_t history) {
  KDB_RETURN_IF_ERROR(MakeDirectory(data.Path(part::kLocalStorage)));
  for (const std::filesystem::path path :
       {data.Path(part::kLocalStorage, kStorageMark), data.Path(part::kMember)}) {
    KDB_ASSIGN_OR_RETURN(const bool is_there, FileExists(path));
    if (is_there) continue;
    if (!std::ofstream(path)) return ErrnoError("write", path);
    KDB_RETURN_IF_ERROR(SyncPath(path.parent_path()));
  }
  return ChangeMember(data, std::to_string(history));
}

// The log holds what its node has acknowledged, and for whom it has voted. Under the id of another
// member, the cluster would lose what that one has promised. Earlier versions wrote no id.
Status CheckNodeId(const NodeOptions& options) {
  KDB_ASSIGN_OR_RETURN(const auto id, ReadFirstLine(options.data.Path(part::kNodeId)));
  if (!id || *id == std::to_string(options.id)) return {};
  return InvalidOperation(
      fmt::format("{0} has the data of node {1}, and cluster.node_id is {2}. Correct the "
                  "configuration, or give this data back to node {1}: it may hold the only other "
                  "copy of answered writes",
                  options.data.root(), *id, options.id));
}

Status RecordNodeId(const NodeOptions& options) {
  const std::string path = options.data.Path(part::kNodeId), id = std::to_string(options.id);
  KDB_ASSIGN_OR_RETURN(const auto before, ReadFirstLine(path));
  if (before == id) return {};
  return WriteFileDurably(path, id, 0644);
}

// Servers that have all run alone, if only once after their installation, must not each begin a cluster.
Status CheckHasLowestId(const NodeOptions& options) {
  const auto lowest = std::ranges::min_element(options.peers, {}, &Peer::id);
  if (lowest == options.peers.end() || lowest->id >= options.id) return {};
  return InvalidOperation(fmt::format(
      "this server has data of its own, but only the node with the lowest id ({0}) begins a "
      "cluster unasked. To join the others, move {1} away. If the cluster is to have this data, "
      "move that of the others away, and start this one once with --first-node",
      lowest->id, options.data.root()));
}

uint64_t DrawHistory() {
  std::random_device random;
  return std::uniform_int_distribution<uint64_t>(1, INT64_MAX)(random);
}

// Whether node `id` began this log, and no other node has ever joined it.
Result<bool> WasAlwaysAlone(const StoredLog& log, uint64_t id) {
  KDB_ASSIGN_OR_RETURN(const std::vector<Member> members, DecodeMembers(log.state().base.members));
  // A node that has just copied the leader's log may find only the leader there.
  bool alone =
      log.state().base.members_index == kFirstIndex && members.size() == 1 && members[0].id == id;
  if (!alone) return false;
  KDB_RETURN_IF_ERROR(log.Scan(log.state().base.index + 1, [&alone](const EntryView& entry) {
    return alone = entry.kind != EntryKind::kMembers;
  }));
  return alone;
}

// The leader may have joined or moved after this node's configuration was written.
Status AddMembersToPeers(const StoredLog& log, NodeOptions* options) {
  std::string latest = log.state().base.members;
  KDB_RETURN_IF_ERROR(log.Scan(log.state().base.index + 1, [&latest](const EntryView& entry) {
    if (entry.kind == EntryKind::kMembers) latest = entry.data;
    return true;
  }));
  KDB_ASSIGN_OR_RETURN(const std::vector<Member> members, DecodeMembers(latest));
  for (const Member& member : members) {
    if (member.id == options->id ||
        std::ranges::contains(options->peers, member.address, &Peer::address))
      continue;
    options->peers.push_back({member.id, member.address});
  }
  return {};
}

Status CheckLogBelongs(const storage::DataDirectory& data, const StoredLog& log, uint64_t id) {
  KDB_ASSIGN_OR_RETURN(const std::optional<std::string> named, ReadMember(data));
  if (!named || *named == kAnyHistory || *named == std::to_string(log.state().history)) return {};
  // An earlier version draws a new history for such a node, and leaves MEMBER as it is.
  KDB_ASSIGN_OR_RETURN(const bool alone, WasAlwaysAlone(log, id));
  if (alone && *named != kNoHistory) return {};
  return InvalidOperation(fmt::format(
      "this server has run without the log in {0}/log, so its data may differ from that of the "
      "other nodes. To join them again, move {0} away. To begin a new cluster with this data, move "
      "{0}/log away and start once with --first-node",
      data.root()));
}

Result<std::unique_ptr<Node>> Open(const NodeOptions& options, const Clock* clock, Logger* log) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<StoredLog> stored,
                       StoredLog::Open(options.data.Path(part::kLog), log));
  if (stored->state().term == 0) {
    LogBase base;
    base.index = base.members_index = kFirstIndex;
    base.term = kFirstTerm;
    KDB_ASSIGN_OR_RETURN(base.members, EncodeMembers({{options.id, options.address, true}}));
    KDB_RETURN_IF_ERROR(ChangeMember(options.data, kAnyHistory));
    KDB_RETURN_IF_ERROR(stored->Begin(base, kFirstTerm, options.id, DrawHistory()));
    log->Info("cluster", "node {} is the first of cluster '{}'", options.id, options.cluster_id);
  } else {
    KDB_RETURN_IF_ERROR(CheckLogBelongs(options.data, *stored, options.id));
    // This may be an old copy of the directory, and others may have joined since. The node leads at
    // once, and would give their terms and indexes to other entries.
    KDB_ASSIGN_OR_RETURN(const bool alone, WasAlwaysAlone(*stored, options.id));
    if (alone) {
      KDB_RETURN_IF_ERROR(ChangeMember(options.data, kAnyHistory));
      KDB_RETURN_IF_ERROR(stored->SetHistory(DrawHistory()));
    }
  }
  KDB_RETURN_IF_ERROR(MarkAsMember(options.data, stored->state().history));
  KDB_RETURN_IF_ERROR(RecordNodeId(options));
  return Node::Start(options, std::move(stored), clock, log);
}

}  // namespace

Result<std::unique_ptr<Node>> Enter(const NodeOptions& options, bool first, int interrupt_fd,
                                    const Clock* clock, Logger* log) {
  const storage::DataDirectory& data = options.data;
  KDB_RETURN_IF_ERROR(AdoptCopy(data));
  KDB_ASSIGN_OR_RETURN(const bool was_member, FileExists(data.Path(part::kMember)));
  KDB_ASSIGN_OR_RETURN(const bool has_log, HasStoredLog(data));
  if (has_log) {
    KDB_RETURN_IF_ERROR(CheckNodeId(options));
    if (first && was_member) {
      log->Warn("cluster",
                "--first-node is ignored: {} makes this node a member of a cluster already",
                data.Path(part::kLog));
    }
    KDB_ASSIGN_OR_RETURN(const bool has_files,
                         FileExists(data.Path(part::kLocalStorage, kStorageMark)));
    if (!was_member || has_files) return Open(options, clock, log);
    // First, because a restore also removes the mark, and the advice below would hide a wrong log.
    KDB_ASSIGN_OR_RETURN(const auto stored, StoredLog::Open(data.Path(part::kLog), log));
    if (stored->state().term != 0) KDB_RETURN_IF_ERROR(CheckLogBelongs(data, *stored, options.id));
    // A copy is not taken unasked: the disk may only be unmounted.
    return InvalidOperation(
        fmt::format("the files of {0}/storage are missing. Put them back, or empty {0} so that "
                    "this node copies the data of the others. To go on without them, delete {1}",
                    data.root(), data.Path(part::kMember)));
  }
  // In a directory that was emptied, rocksdb/ may have stayed as a mount point.
  KDB_ASSIGN_OR_RETURN(const bool has_format, FileExists(data.Path(part::kFormat)));
  KDB_ASSIGN_OR_RETURN(
      const bool has_data,
      FileExists(has_format ? data.Path(part::kStore) : data.Path(part::kStore, "CURRENT")));
  if (!first && !has_data) {
    KDB_RETURN_IF_ERROR(MakeDirectory(data.root()));
    KDB_RETURN_IF_ERROR(FetchCopy(options, {}, interrupt_fd, log));
    KDB_RETURN_IF_ERROR(ChangeMember(data, kAnyHistory));
    KDB_RETURN_IF_ERROR(AdoptCopy(options.data));
    return Open(options, clock, log);
  }
  if (const Result<std::string> leader = FindLeader(options, {}, interrupt_fd); leader.ok()) {
    return InvalidOperation(
        fmt::format("the cluster '{}' is at work at {}, and this server has data of its own: move "
                    "{} away to join it. If it was a member, its log is missing: is that mounted? "
                    "If the cluster is to have this data instead, stop its nodes, move their data "
                    "away, and start this one once with --first-node",
                    options.cluster_id, *leader, data.root()));
  }
  if (was_member && !first) {
    return InvalidOperation(fmt::format(
        "{0} belonged to a member of a cluster, and its log is gone. To join that cluster again, "
        "move {0} away. To begin a new cluster with this data, start once with --first-node",
        data.root()));
  }
  if (!first) KDB_RETURN_IF_ERROR(CheckHasLowestId(options));
  KDB_RETURN_IF_ERROR(storage::CheckStoreIsThere(data));
  KDB_RETURN_IF_ERROR(MarkRewoundIfMember(data));
  return Open(options, clock, log);
}

Status PrepareToRunAlone(const storage::DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const bool has_log, HasStoredLog(data));
  if (!has_log) {
    KDB_RETURN_IF_ERROR(MarkRewoundIfMember(data));
    return ChangeMember(data, kNoHistory);
  }
  return InvalidOperation(fmt::format(
      "{0} belongs to a member of a cluster, and the configuration has no [cluster] section. Put "
      "the section back, or move {0}/log away to leave the cluster for good. If the cluster goes "
      "on, delete {0}/OWNER too, or this server deletes the cluster's files in shared storages",
      data.root()));
}

Result<std::unique_ptr<Node>> EnterAgain(const NodeOptions& options, int interrupt_fd,
                                         const Clock* clock, Logger* log) {
  ReplicaState before;
  NodeOptions with_members = options;
  {
    KDB_ASSIGN_OR_RETURN(const auto stored, StoredLog::Open(options.data.Path(part::kLog), log));
    before = stored->state();
    KDB_RETURN_IF_ERROR(AddMembersToPeers(*stored, &with_members));
  }
  KDB_RETURN_IF_ERROR(FetchCopy(with_members, before, interrupt_fd, log));
  KDB_RETURN_IF_ERROR(AdoptCopy(options.data));
  return Open(options, clock, log);
}

}  // namespace kalamdb::cluster

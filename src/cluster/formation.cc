#include "cluster/formation.h"

#include <filesystem>
#include <fstream>
#include <random>

#include "base/durable_file.h"
#include "cluster/store_copy.h"
#include "cold/files.h"
#include "storage/format_file.h"

namespace kalamdb::cluster {
namespace {

constexpr uint64_t kFirstTerm = 1;
// Empty files that show a loss. The first says that the data directory is, or was, a member's. The
// second is gone when the files of the storage `local` are.
constexpr char kMemberMark[] = "/MEMBER";
constexpr char kStorageMark[] = "/storage/.member";

// The directory alone may be a mount point, or the place of the server's log files.
Result<bool> HasStoredLog(const std::string& data_path) {
  return cold::FileExists(data_path + "/log/CURRENT");
}

Status MarkAsMember(const std::string& data_path) {
  KDB_RETURN_IF_ERROR(cold::MakeDirectory(data_path + "/storage"));
  for (const char* const mark : {kStorageMark, kMemberMark}) {
    const std::filesystem::path path = data_path + mark;
    KDB_ASSIGN_OR_RETURN(const bool is_there, cold::FileExists(path));
    if (is_there) continue;
    if (!std::ofstream(path))
      return cold::FileError("write", path, {errno, std::generic_category()});
    KDB_RETURN_IF_ERROR(SyncPath(path.parent_path()));
  }
  return {};
}

uint64_t DrawHistory() {
  std::random_device random;
  return std::uniform_int_distribution<uint64_t>(1, INT64_MAX)(random);
}

Result<std::unique_ptr<Node>> Open(const NodeOptions& options, const std::string& data_path,
                                   const Clock* clock, Logger* log) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<StoredLog> stored, StoredLog::Open(data_path + "/log", log));
  if (stored->state().term == 0) {
    LogBase base;
    base.index = base.members_index = kFirstIndex;
    base.term = kFirstTerm;
    KDB_ASSIGN_OR_RETURN(base.members, EncodeMembers({{options.id, options.address, true}}));
    KDB_RETURN_IF_ERROR(stored->Begin(base, kFirstTerm, options.id, DrawHistory()));
    log->Info("cluster", "node {} is the first of cluster '{}'", options.id, options.cluster_id);
  }
  KDB_RETURN_IF_ERROR(MarkAsMember(data_path));
  return Node::Start(options, std::move(stored), clock, log);
}

}  // namespace

Result<std::unique_ptr<Node>> Enter(const NodeOptions& options, const std::string& data_path,
                                    bool first, int interrupt_fd, const Clock* clock, Logger* log) {
  KDB_RETURN_IF_ERROR(AdoptCopy(data_path));
  const auto has = [&](std::string_view file) {
    return cold::FileExists(data_path + std::string(file));
  };
  KDB_ASSIGN_OR_RETURN(const bool was_member, has(kMemberMark));
  KDB_ASSIGN_OR_RETURN(const bool has_log, HasStoredLog(data_path));
  if (has_log) {
    KDB_ASSIGN_OR_RETURN(const bool has_files, has(kStorageMark));
    if (!was_member || has_files) return Open(options, data_path, clock, log);
    // A copy is not taken unasked: the disk may only be unmounted.
    return InvalidOperation(
        fmt::format("the files of {0}/storage are missing. Put them back, or empty {0} so that "
                    "this node copies the data of the others. To go on without them, delete {0}{1}",
                    data_path, kMemberMark));
  }
  // In a directory that was emptied, rocksdb/ may have stayed as a mount point.
  KDB_ASSIGN_OR_RETURN(const bool has_format, has("/FORMAT"));
  KDB_ASSIGN_OR_RETURN(const bool has_data, has(has_format ? "/rocksdb" : "/rocksdb/CURRENT"));
  if (!first && !has_data) {
    KDB_RETURN_IF_ERROR(cold::MakeDirectory(data_path));
    KDB_RETURN_IF_ERROR(FetchCopy(options, data_path, {}, interrupt_fd, log));
    KDB_RETURN_IF_ERROR(AdoptCopy(data_path));
    return Open(options, data_path, clock, log);
  }
  if (const Result<std::string> leader = FindLeader(options, {}, interrupt_fd); leader.ok()) {
    return InvalidOperation(
        fmt::format("the cluster '{}' is at work at {}, and this server has data of its own: move "
                    "{} away to join it",
                    options.cluster_id, *leader, data_path));
  }
  if (was_member && !first) {
    return InvalidOperation(fmt::format(
        "{0} belonged to a member of a cluster, and its log is gone. To join that cluster again, "
        "move {0} away. To begin a new cluster with this data, start once with --first-node",
        data_path));
  }
  KDB_RETURN_IF_ERROR(storage::CheckStoreIsThere(data_path));
  return Open(options, data_path, clock, log);
}

Status CheckNotMember(const std::string& data_path) {
  KDB_ASSIGN_OR_RETURN(const bool has_log, HasStoredLog(data_path));
  if (!has_log) return {};
  return InvalidOperation(fmt::format(
      "{0} belongs to a member of a cluster, and the configuration has no [cluster] section. Put "
      "the section back, or move {0}/log away to leave the cluster for good",
      data_path));
}

Result<std::unique_ptr<Node>> EnterAgain(const NodeOptions& options, const std::string& data_path,
                                         int interrupt_fd, const Clock* clock, Logger* log) {
  ReplicaState before;
  {
    KDB_ASSIGN_OR_RETURN(const auto stored, StoredLog::Open(data_path + "/log", log));
    before = stored->state();
  }
  KDB_RETURN_IF_ERROR(FetchCopy(options, data_path, before, interrupt_fd, log));
  KDB_RETURN_IF_ERROR(AdoptCopy(data_path));
  return Open(options, data_path, clock, log);
}

}  // namespace kalamdb::cluster

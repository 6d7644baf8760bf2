#include "cluster/formation.h"

#include <filesystem>

#include "cluster/store_copy.h"

namespace kalamdb::cluster {
namespace {

constexpr uint64_t kFirstTerm = 1;

Result<std::unique_ptr<Node>> Open(const NodeOptions& options, const std::string& data_path,
                                   const Clock* clock, Logger* log) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<StoredLog> stored, StoredLog::Open(data_path + "/log", log));
  if (stored->state().term == 0) {
    LogBase base;
    base.index = base.members_index = kFirstIndex;
    base.term = kFirstTerm;
    KDB_ASSIGN_OR_RETURN(base.members, EncodeMembers({{options.id, options.address, true}}));
    KDB_RETURN_IF_ERROR(stored->Begin(base, kFirstTerm, options.id));
    log->Info("cluster", "node {} is the first of cluster '{}'", options.id, options.cluster_id);
  }
  return Node::Start(options, std::move(stored), clock, log);
}

}  // namespace

Result<std::unique_ptr<Node>> Enter(const NodeOptions& options, const std::string& data_path,
                                    bool first, int interrupt_fd, const Clock* clock, Logger* log) {
  KDB_RETURN_IF_ERROR(AdoptCopy(data_path));
  std::error_code error;
  const bool has_data = std::filesystem::exists(data_path + "/log", error) ||
                        std::filesystem::exists(data_path + "/rocksdb", error);
  if (!has_data && !first) {
    std::filesystem::create_directories(data_path, error);
    KDB_RETURN_IF_ERROR(FetchCopy(options, data_path, {}, interrupt_fd, log));
    KDB_RETURN_IF_ERROR(AdoptCopy(data_path));
  } else if (!std::filesystem::exists(data_path + "/log", error)) {
    const Result<std::string> leader = FindLeader(options, interrupt_fd);
    if (leader.ok()) {
      return InvalidOperation(fmt::format(
          "the cluster '{}' is at work at {}, and this server has data of its own: move "
          "{} away to join it",
          options.cluster_id, *leader, data_path));
    }
  }
  return Open(options, data_path, clock, log);
}

Status CheckNotMember(const std::string& data_path) {
  std::error_code error;
  // The directory alone may be the place of the server's log files.
  if (!std::filesystem::exists(data_path + "/log/CURRENT", error)) return {};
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

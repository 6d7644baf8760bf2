// What the statements of this room work with, besides what DDL does.
#pragma once

#include <functional>

#include "auth/authenticator.h"
#include "ddl/deps.h"
#include "shard/row_counts.h"
#include "storage/data_directory.h"

namespace kalamdb::sql {
struct ClusterChange;
}
namespace kalamdb::topics {
class Broker;
}
namespace kalamdb::cold {
class FlushJobs;
class Uploads;
}  // namespace kalamdb::cold

namespace kalamdb::admin {

using ddl::CheckActor;
using ddl::CommitAudited;
using ddl::CountedAccount;
using ddl::MakeAuditEntry;
using ddl::MostWritesOf;
using ddl::RecordAudit;
using ddl::Scope;
using query::Report;

// Not owned; all outlive the statements.
struct Deps : ddl::Deps {
  storage::DataDirectory data;
  shard::RowCounts* row_counts = nullptr;
  auth::Authenticator* authenticator = nullptr;
  cold::FlushJobs* flush_jobs = nullptr;  // null in a minimal build
  cold::Uploads* uploads = nullptr;       // null in some tests
  topics::Broker* topics = nullptr;
  jobs::RecurringWork* topic_retention = nullptr;
  // Returns the index of the log that a snapshot or purge has reached. Empty: the server is alone.
  std::function<Result<uint64_t>(const sql::ClusterChange& change)> change_cluster;
};

}  // namespace kalamdb::admin

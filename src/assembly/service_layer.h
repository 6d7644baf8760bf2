// The third layer of a server: accounts, background jobs, uploads and topics. It runs no SQL.
#pragma once

#include <memory>
#include <span>

#include "assembly/data_layer.h"
#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/users.h"
#include "base/alarm.h"
#include "cluster/reclaimer.h"
#include "cold/uploads.h"
#include "jobs/jobs.h"
#include "jobs/late_reclaims.h"
#include "topics/broker.h"

namespace kalamdb::server {

class ServiceLayer {
 public:
  ServiceLayer(Runtime* runtime, DataLayer* data) : runtime_(*runtime), data_(*data) {}

  // No job runs before StartWork, so the layer above can still register its own.
  Status Open();
  // On the node that decides: commits the root account and whatever else the data still lacks.
  Status EnsureRecords();
  // Call it when the server serves, because the work needs the timers of the I/O threads.
  void StartWork();
  // Schedules the work that a commit has made due. Commits may come before Open.
  void OnDecided(const shard::DueWork& due, std::span<const shard::TopicEvent> topic_events);
  cold::Storages::StorageOfUser StorageOfUser();

  std::unique_ptr<auth::Users> users;
  std::unique_ptr<auth::AuditLog> audit;
  std::unique_ptr<cluster::CopySource> copy;      // null: this server is alone
  std::unique_ptr<cluster::Reclaimer> reclaimer;  // likewise
  std::unique_ptr<Alarm> job_alarm;
  std::unique_ptr<jobs::LateReclaims> late_reclaims;
  std::unique_ptr<jobs::Jobs> jobs;
  std::unique_ptr<cold::Uploads> uploads;
  std::unique_ptr<topics::Broker> broker;
  jobs::RecurringWork* topic_retention = nullptr;
  std::unique_ptr<auth::Authenticator> authenticator;

 private:
  // For work of the cluster that is no job. False: the pool is full.
  bool RunInBackground(std::function<void()> run);
  void OpenCopySource();
  void OpenReclaimer();
  Status OpenJobs();
  void OpenTopics();

  Runtime& runtime_;
  DataLayer& data_;
  jobs::RecurringWork* late_reclaim_ = nullptr;
  jobs::RecurringWork* purge_ = nullptr;
  jobs::RecurringWork* eviction_ = nullptr;  // null: old events stay
};

}  // namespace kalamdb::server

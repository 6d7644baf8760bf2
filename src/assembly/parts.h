// The parts that an Assembly owns. Only files of this room include it.
#pragma once

#include <atomic>
#include <memory>

#include "assembly/assembly.h"
#include "assembly/cluster_control.h"
#include "assembly/features.h"
#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/users.h"
#include "base/alarm.h"
#include "base/id_source.h"
#include "base/memory_guard.h"
#include "base/send_memory.h"
#include "base/stop_token.h"
#include "cluster/reclaimer.h"
#include "cold/flush_job.h"
#include "engine/engine.h"
#include "engine/file_service.h"
#include "jobs/jobs.h"
#include "server/file_budget.h"
#include "server/forwarder.h"
#include "server/http_server.h"
#include "server/telemetry.h"
#include "shard/counters.h"
#include "shard/log_follower.h"
#include "system/system_tables.h"
#include "topics/broker.h"
#include "vectors/index_files.h"

#if KDB_ANALYTICS
#include "cold/segment_files.h"
#include "cold/segment_reader.h"
#include "query/analytics.h"
#endif
#if KDB_LIVE
#include "live/hub.h"
#endif

namespace kalamdb::server {

// Members in order of dependency: destroyed from the last to the first.
struct Assembly::Impl final : shard::CommitObserver {
  ServerConfig config;
  Logger* log = nullptr;
  cluster::Node* node = nullptr;  // null: this server is alone
  bool follows = false;           // another node decides
  Succession* next = nullptr;     // see StopForNext
  SystemClock clock;
  std::unique_ptr<ActivityMonitor> activity;
  std::unique_ptr<Alarm> job_alarm;
  int64_t started_micros = 0;
  std::atomic<bool> stopping{false};
  std::atomic<const char*> stops{"connections"};  // what Stop waits for, besides statements
  StopToken server_stop;                          // of reads that nobody gave a token
  FileBudget files;
  std::unique_ptr<storage::HotStore> store;
  std::unique_ptr<catalog::Catalog> catalog;
  std::unique_ptr<cold::FileReplicas> file_replicas;  // null: this server is alone
  std::unique_ptr<cold::Storages> storages;
  std::unique_ptr<vectors::IndexFiles> vector_files;
  std::unique_ptr<shard::Pipeline> executor;
  shard::LogFollower* follower = nullptr;  // `executor`, if this node follows
  std::unique_ptr<shard::Counters> counters;
  std::unique_ptr<cluster::Reclaimer> reclaimer;  // null: this server is alone
  std::unique_ptr<jobs::Jobs> jobs;
  // Set before the first request.
  std::unique_ptr<cold::Uploads> uploads;
  jobs::RecurringWork* purge = nullptr;
  std::unique_ptr<engine::TransactionBook> transactions;
  jobs::RecurringWork* transaction_timeouts = nullptr;
  jobs::RecurringWork* eviction = nullptr;  // null: old events stay
  jobs::RecurringWork* topic_retention = nullptr;
  std::unique_ptr<topics::Broker> broker;
  std::unique_ptr<shard::RowCounts> row_counts;
  std::unique_ptr<IdSource> ids;
  std::unique_ptr<auth::Users> users;
  std::unique_ptr<auth::AuditLog> audit;
  std::unique_ptr<auth::Authenticator> authenticator;
  std::unique_ptr<MemoryGuard> memory_guard;  // null: the process has no budget
  std::unique_ptr<MemoryBudget> statement_memory;
  std::unique_ptr<MemoryBudget> filter_memory;
  std::shared_ptr<MemoryBudget> request_memory;
  std::unique_ptr<SendMemory> send_memory;
  query::Sources sources;
  std::unique_ptr<query::AnalyticalEngine> analytics;
#if KDB_ANALYTICS
  std::unique_ptr<cold::SegmentFiles> segment_files;
  std::unique_ptr<cold::SegmentReader> segment_reader;
#endif
  std::unique_ptr<cold::FlushJobs> flush_jobs;  // null: nothing writes segments
#if KDB_LIVE
  std::unique_ptr<live::Hub> hub;
#endif
  std::unique_ptr<system::SystemTables> system_tables;
  engine::StatementMetrics metrics;
  system::CostBook costs;
  system::RunningStatements running{&clock};
  std::unique_ptr<engine::Engine> engine;
  std::unique_ptr<engine::FileService> file_service;
  std::unique_ptr<Telemetry> telemetry;  // null: not configured
  std::unique_ptr<cluster::CopySource> copy;
  std::unique_ptr<Forwarder> forwarder;
  std::unique_ptr<HttpServer> http;
  // Equals `http` once it serves. Its threads need the pointer before Open has returned.
  std::atomic<HttpServer*> serving{nullptr};
  std::unique_ptr<engine::Workers> workers;
  // dba.stats is written while the server works, not while it is idle: snapshots of idleness would
  // be its only activity.
  int64_t next_stats_micros = 0;

  bool restored = false;        // a backup took the data's place at this start
  int64_t restored_millis = 0;  // when one last did; 0: never

  // assembly.cc
  ~Impl() override { Stop(); }
  Status Open(OpenSockets* sockets);
  void Stop();
  void WaitForHungStore();
  void RecordStatsIfDue(int64_t now);
  // Frees the caches.
  void ShedCaches();

  // store.cc
  Status OpenFiles();
  Status OpenStore();
  void OnApplied(const shard::CommitRecord& record) override;
  void OnDecided(const shard::DueWork& due,
                 std::span<const shard::TopicEvent> topic_events) override;
  Status WriteCounter(std::string_view name, int64_t number);
  void ReserveIds(int64_t mark);
  [[nodiscard]] shard::RetentionRules RetentionRules() const;

  // rooms.cc
  Status OpenRooms();
  void CallAfter(int64_t millis, std::function<void()> call);  // on an I/O thread
  void OpenReclaimer();
  Status OpenJobs();
  void OpenTopics();
  void OpenLive();       // does nothing in a build without live queries
  void OpenAnalytics();  // does nothing in a build without DuckDB
  cold::Storages::StorageOfUser StorageOfUser();
  engine::EngineDeps MakeEngineDeps();

  // figures.cc
  system::SystemSources MakeSystemSources();
};

}  // namespace kalamdb::server

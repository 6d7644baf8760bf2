// The fourth layer of a server: all that runs statements, live queries among them. It has no
// socket.
#pragma once

#include <memory>

#include "assembly/features.h"
#include "assembly/service_layer.h"
#include "cold/flush_job.h"
#include "engine/engine.h"
#include "engine/file_service.h"
#include "engine/transactions.h"
#include "system/system_tables.h"

#if KDB_ANALYTICS
#include "cold/segment_files.h"
#include "cold/segment_reader.h"
#include "query/analytics.h"
#endif
#if KDB_LIVE
#include "assembly/live_directory.h"
#include "live/hub.h"
#endif

namespace kalamdb::server {

class SqlLayer {
 public:
  SqlLayer(Runtime* runtime, DataLayer* data, ServiceLayer* services)
      : running{&runtime->clock}, runtime_(*runtime), data_(*data), services_(*services) {}

  Status Open();
  // Ends the account's transactions and live queries. Runs on the commit thread.
  void OnRightsChanged(std::string_view user);
  // As ServiceLayer::OnDecided.
  void OnDecided(const shard::DueWork& due);

  query::Sources sources;
  std::unique_ptr<engine::TransactionBook> transactions;
  std::unique_ptr<query::AnalyticalEngine> analytics;
#if KDB_ANALYTICS
  std::unique_ptr<cold::SegmentFiles> segment_files;
  std::unique_ptr<cold::SegmentReader> segment_reader;
#endif
  std::unique_ptr<cold::FlushJobs> flush_jobs;  // null: nothing writes segments
#if KDB_LIVE
  std::unique_ptr<live::Hub> hub;
  [[nodiscard]] LiveDirectory live_directory() const;
#endif
  std::unique_ptr<system::SystemTables> system_tables;
  engine::StatementMetrics metrics;
  system::CostBook costs;
  system::RunningStatements running;
  std::unique_ptr<engine::Engine> engine;
  std::unique_ptr<engine::FileService> file_service;

 private:
  catalog::DefinitionShare MakeDefinitionShare();
  void OpenLive();         // does nothing in a build without live queries
  Status OpenAnalytics();  // does nothing in a build without DuckDB
  engine::EngineDeps MakeEngineDeps();
  system::SystemSources MakeSystemSources();  // figures.cc

  Runtime& runtime_;
  DataLayer& data_;
  ServiceLayer& services_;
  jobs::RecurringWork* transaction_timeouts_ = nullptr;
};

}  // namespace kalamdb::server

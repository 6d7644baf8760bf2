#include "assembly/service_layer.h"

#include "auth/password.h"
#include "backup/restore.h"
#include "base/secret_file.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "cold/part_remover.h"
#include "jobs/cleanup.h"
#include "jobs/eviction.h"
#include "jobs/purge.h"
#include "system/dba_tables.h"
#include "topics/retention.h"

namespace kalamdb::server {

cold::Storages::StorageOfUser ServiceLayer::StorageOfUser() {
  return [this](const std::string& id) -> Result<std::string> {
    KDB_ASSIGN_OR_RETURN(const auth::UserPtr user, users->Find(id));
    return user == nullptr ? std::string() : user->storage_id;
  };
}

bool ServiceLayer::RunInBackground(std::function<void()> run) {
  runtime_.activity->Touch();  // so that a quiet step follows
  return runtime_.workers->jobs.TryRun("system", std::move(run));
}

void ServiceLayer::OpenCopySource() {
  copy = std::make_unique<cluster::CopySource>(cluster::CopySourceDeps{
      runtime_.node, data_.store.get(), runtime_.data, &runtime_.clock, runtime_.log,
      &runtime_.stopping, std::bind_front(&ServiceLayer::RunInBackground, this),
      std::bind_front(&Runtime::CallAfter, &runtime_)});
}

void ServiceLayer::OpenReclaimer() {
  cluster::ReclaimerDeps d{runtime_.node,        copy.get(),      data_.store.get(),
                           data_.executor.get(), &runtime_.clock, runtime_.log};
  d.storages = data_.storages.get();
  d.has_swept_vectors = std::bind_front(&vectors::IndexFiles::HasSwept, data_.vector_files.get());
  d.erasure_delay_millis = int64_t{runtime_.config.cluster.erasure_delay_secs} * 1000;
  d.run_on_worker = std::bind_front(&ServiceLayer::RunInBackground, this);
  d.call_after = std::bind_front(&Runtime::CallAfter, &runtime_);
  reclaimer = std::make_unique<cluster::Reclaimer>(std::move(d));
}

Status ServiceLayer::OpenJobs() {
  KDB_ASSIGN_OR_RETURN(job_alarm, Alarm::Create());
  jobs::JobsDeps d;
  d.store = data_.store.get();
  d.executor = data_.executor.get();
  d.clock = &runtime_.clock;
  d.log = runtime_.log;
  d.node_id = runtime_.node_id();
  d.run_on_worker = [this](std::string_view what, std::function<void()> run) {
    workers::Job job;
    job.account = "system";
    job.what = what;
    job.run = std::move(run);
    return runtime_.workers->jobs.Submit(std::move(job)) == workers::WorkerPool::Admission::kTaken;
  };
  d.set_timer = [this](int64_t micros) { job_alarm->Set(micros); };
  if (reclaimer != nullptr)
    d.reclaim_on_replicas = std::bind_front(&cluster::Reclaimer::Order, reclaimer.get());
  late_reclaims = std::make_unique<jobs::LateReclaims>(data_.store.get(), &runtime_.clock);
  d.reclaim_later = [this](const storage::ReclaimRequest& request) {
    late_reclaim_->DueBy(late_reclaims->Add(request));
  };
  d.max_concurrent = runtime_.config.jobs.max_concurrent;
  d.max_retries = runtime_.config.jobs.max_retries;
  d.retry_backoff_ms = runtime_.config.jobs.retry_backoff_ms;
  KDB_ASSIGN_OR_RETURN(jobs, jobs::Jobs::Open(d));
  late_reclaim_ = jobs->Register(late_reclaims->Type());
  uploads = std::make_unique<cold::Uploads>(
      cold::UploadDeps{data_.store.get(), data_.catalog.get(), data_.storages.get(),
                       data_.executor.get(), data_.ids.get(), &runtime_.clock, StorageOfUser(),
                       runtime_.config.files.max_files_per_folder},
      jobs.get());
  const cold::RemovalDeps removal{data_.store.get(), data_.storages.get(), data_.executor.get(),
                                  uploads.get()};
  jobs->Register(
      jobs::CleanupType(data_.store.get(), std::bind_front(cold::RemoveFilesOfTables, removal)));
  // A later id may be that of a table which an open transaction creates.
  KDB_ASSIGN_OR_RETURN(
      const int64_t last_table,
      catalog::ReadCounter(*data_.store, catalog::CounterKey(catalog::kTableIdCounter)));
  jobs->Register(jobs::LostCleanupsType(jobs.get(), [this, last_table] {
    Result<std::vector<TableId>> tables = cold::DroppedTablesWithFiles(*data_.store);
    if (tables.ok()) std::erase_if(*tables, [&](TableId id) { return id > last_table; });
    return tables;
  }));
  purge_ =
      jobs->Register(jobs::PurgeType(data_.store.get(), data_.catalog.get(), data_.executor.get(),
                                     &runtime_.clock, data_.RetentionRules()));
  if (runtime_.config.stream.eviction_interval_seconds != 0) {
    eviction_ = jobs->Register(jobs::EvictionType(
        data_.store.get(), data_.catalog.get(), data_.executor.get(), &runtime_.clock,
        static_cast<int64_t>(runtime_.config.stream.eviction_interval_seconds) * 1000));
  }
  return {};
}

void ServiceLayer::OpenTopics() {
  topics::BrokerDeps d;
  d.store = data_.store.get();
  d.catalog = data_.catalog.get();
  d.executor = data_.executor.get();
  d.clock = &runtime_.clock;
  d.visibility_millis = static_cast<int64_t>(runtime_.config.topics.visibility_timeout_secs) * 1000;
  d.cursor_bytes = runtime_.config.memory.topic_cursor_bytes;
  d.run_on_worker = [this](std::function<void()> run) {
    return runtime_.workers->topics.TryRun("", std::move(run));
  };
  d.call_after = std::bind_front(&Runtime::CallAfter, &runtime_);
  broker = std::make_unique<topics::Broker>(std::move(d));
  data_.executor->AddMetaListener(broker.get());
  jobs->Register(topics::TopicCleanupType(data_.store.get()));
  topic_retention = jobs->Register(
      topics::RetentionType(data_.store.get(), data_.catalog.get(), data_.executor.get(),
                            &runtime_.clock, runtime_.config.topics.retention_check_millis()));
}

Status ServiceLayer::Open() {
  users = std::make_unique<auth::Users>(data_.store.get(), data_.executor.get(), &runtime_.clock,
                                        runtime_.config.memory.account_cache_bytes);
  audit =
      std::make_unique<auth::AuditLog>(data_.store.get(), data_.executor.get(), &runtime_.clock);
  if (runtime_.node != nullptr) {
    OpenCopySource();
    OpenReclaimer();
  }
  KDB_RETURN_IF_ERROR(OpenJobs());
  OpenTopics();
  if (runtime_.config.auth.jwt_secret.empty()) {
    KDB_ASSIGN_OR_RETURN(runtime_.config.auth.jwt_secret,
                         ReadOrCreateSecret(runtime_.data.Path(storage::part::kSigningKey)));
  }
  authenticator = std::make_unique<auth::Authenticator>(
      runtime_.config.auth, users.get(), &runtime_.clock,
      [this](std::function<void()> run) {
        return runtime_.workers->admin.TryRun("", std::move(run));
      },
      runtime_.config.rate_limit.max_auth_requests_per_ip_per_sec, runtime_.log);
  authenticator->set_audit(audit.get());
  KDB_ASSIGN_OR_RETURN(
      const int64_t oldest_token,
      catalog::ReadCounter(*data_.store, catalog::CounterKey(catalog::kOldestTokenCounter)));
  authenticator->set_oldest_token(oldest_token);
  authenticator->issuers().set_stopping(&runtime_.stopping);
  return {};
}

Status ServiceLayer::EnsureRecords() {
  const auto& settings = runtime_.config.auth;
  KDB_ASSIGN_OR_RETURN(const bool needs_setup, authenticator->NeedsSetup());
  if (needs_setup && !settings.root_password.empty()) {
    const Status strong =
        auth::CheckPassword(settings.root_password, settings.enforce_password_complexity);
    if (!strong.ok()) {
      runtime_.log->Warn("auth", "root gets a weak password; change it with ALTER USER: {}",
                         strong.message());
    }
  }
  KDB_RETURN_IF_ERROR(authenticator->EnsureRoot(settings.root_password));
  KDB_RETURN_IF_ERROR(users->LinkOldAccounts());
  if (data_.restored) {
    // The entry of the statement went away with the former data.
    catalog::MetaChange change;
    audit->AddTo(&change, {.actor = "system",
                           .action = "RESTORE_DATABASE",
                           .target = runtime_.data.root(),
                           .details = "The backup took effect"});
    KDB_RETURN_IF_ERROR(data_.executor->Execute(std::move(change)));
  }
  KDB_RETURN_IF_ERROR(system::EnsureDbaTables(data_.catalog.get(), data_.executor.get(),
                                              runtime_.clock.WallMillis()));
  if (runtime_.config.postgres.port == 0) return {};
  return system::EnsurePublicNamespace(data_.catalog.get(), data_.executor.get(),
                                       runtime_.clock.WallMillis());
}

void ServiceLayer::StartWork() {
  if (copy != nullptr) copy->Start();
  if (reclaimer != nullptr) reclaimer->Start();
  if (data_.restored) {
    // If this fails, the next start acts as after another restore, but keeps the data.
    const Status finished = backup::FinishRestore(runtime_.data);
    if (!finished.ok()) runtime_.log->Warn("storage", "{}", finished.message());
  }
  if (!runtime_.follows) jobs->Start(data_.restored, data_.restored_millis);
}

void ServiceLayer::OnDecided(const shard::DueWork& due,
                             std::span<const shard::TopicEvent> topic_events) {
  if (!topic_events.empty()) {
    broker->OnCommit(topic_events);
    topic_retention->DueBy(runtime_.clock.WallMillis() +
                           runtime_.config.topics.retention_check_millis());
  }
  const auto schedule = [](jobs::RecurringWork* work, int64_t millis) {
    if (work != nullptr && millis != shard::kNeverDue) work->DueBy(millis);
  };
  schedule(purge_, due.purge_millis);
  schedule(eviction_, due.eviction_millis);
  if (due.releases_files && uploads != nullptr) uploads->CollectSoon();
}

}  // namespace kalamdb::server

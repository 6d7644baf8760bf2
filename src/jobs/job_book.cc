#include "jobs/job_book.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "catalog/meta_keys.h"

namespace kalamdb::jobs {

namespace {

using storage::Family;

constexpr size_t kIdDigits = 12;
constexpr size_t kRemovedAtOnce = 1000;

std::string OpenKey(std::string_view id) { return catalog::OpenJobKey(JobBook::OrderOf(id)); }
std::string FinishedKey(std::string_view id) {
  return catalog::FinishedJobKey(JobBook::OrderOf(id));
}

std::string IdOf(std::string_view key) {
  const std::string_view order = key.substr(1);
  return fmt::format("{}-{}", order.substr(std::min(kIdDigits, order.size())),
                     order.substr(0, kIdDigits));
}

storage::Iterator Walk(const storage::HotStore& store, const std::string& prefix) {
  return store.NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
}

}  // namespace

std::string JobBook::MakeId(std::string_view prefix, int64_t number) {
  return fmt::format("{}-{:012x}", prefix, number);
}

std::string JobBook::OrderOf(std::string_view id) {
  const size_t dash = std::min(id.find('-'), id.size());
  std::string order(id.substr(std::min(dash + 1, id.size())));
  return order.append(id.substr(0, dash));
}

Result<int64_t> JobBook::LastNumber() const {
  int64_t last = 0;
  for (const std::string& prefix : {catalog::OpenJobKey(""), catalog::FinishedJobKey("")}) {
    storage::Iterator it = Walk(*store_, prefix);
    it.SeekToLast();
    KDB_RETURN_IF_ERROR(it.status());
    if (!it.Valid()) continue;
    const std::string_view digits = it.key().substr(prefix.size(), kIdDigits);
    int64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    last = std::max(last, number);
  }
  return last;
}

void JobBook::AddOpen(const JobRecord& job, storage::WriteBatch* batch) {
  batch->Put(Family::kMeta, OpenKey(job.id), EncodeJob(job));
}

void JobBook::RemoveOpen(std::string_view id, storage::WriteBatch* batch) {
  batch->Delete(Family::kMeta, OpenKey(id));
}

Status JobBook::SaveOpen(const JobRecord& job) {
  storage::WriteBatch batch;
  AddOpen(job, &batch);
  return Commit(std::move(batch));
}

Status JobBook::Finish(const JobRecord& job, std::string_view replaces) {
  storage::WriteBatch batch;
  RemoveOpen(job.id, &batch);
  batch.Put(Family::kMeta, FinishedKey(job.id), EncodeJob(job));
  if (!replaces.empty()) batch.Delete(Family::kMeta, FinishedKey(replaces));
  return Commit(std::move(batch));
}

Status JobBook::Commit(storage::WriteBatch batch) {
  catalog::MetaChange change;
  change.batch = std::move(batch);
  return executor_->Execute(std::move(change));
}

Result<bool> JobBook::IsOpen(std::string_view id) const {
  std::string ignored;
  return store_->Get(Family::kMeta, OpenKey(id), nullptr, &ignored);
}

Result<std::vector<JobRecord>> JobBook::ReadOpen(
    const std::function<void(const Status&)>& damaged) const {
  std::vector<JobRecord> jobs;
  storage::Iterator it = Walk(*store_, catalog::OpenJobKey(""));
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    Result<JobRecord> job = DecodeJob(IdOf(it.key()), it.value());
    if (job.ok()) {
      jobs.push_back(job.Take());
    } else {
      damaged(job.status());
    }
  }
  KDB_RETURN_IF_ERROR(it.status());
  return jobs;
}

Result<JobRecord> JobBook::FindFinished(std::string_view id) const {
  std::string record;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(Family::kMeta, FinishedKey(id), nullptr, &record));
  if (!found) return NotFound("");
  return DecodeJob(id, record);
}

Status JobBook::ForEachFinished(const std::function<bool(const JobRecord&)>& visit) const {
  storage::Iterator it = Walk(*store_, catalog::FinishedJobKey(""));
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    // One damaged record must not hide the others.
    const Result<JobRecord> job = DecodeJob(IdOf(it.key()), it.value());
    if (job.ok() && !visit(*job)) return {};
  }
  return it.status();
}

Status JobBook::CountFinished(JobCounts* counts) const {
  storage::Iterator it = Walk(*store_, catalog::FinishedJobKey(""));
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    ++counts->total;
    counts->failed += StatusOf(it.value()) == JobStatus::kFailed ? 1 : 0;
  }
  return it.status();
}

Result<JobBook::Removed> JobBook::RemoveFinished(int64_t before_millis, size_t most) {
  JobCounts counts;
  KDB_RETURN_IF_ERROR(CountFinished(&counts));
  size_t surplus = counts.total > most ? counts.total - most : 0;
  Removed removed;
  while (true) {
    storage::WriteBatch batch;
    size_t found = 0;
    removed.oldest_millis = 0;
    KDB_RETURN_IF_ERROR(ForEachFinished([&](const JobRecord& job) {
      const bool goes = surplus > 0 || job.finished_millis < before_millis;
      if (goes) {
        batch.Delete(Family::kMeta, FinishedKey(job.id));
        surplus -= surplus > 0 ? 1 : 0;
        return ++found < kRemovedAtOnce;
      }
      if (removed.oldest_millis == 0 || job.finished_millis < removed.oldest_millis) {
        removed.oldest_millis = job.finished_millis;
      }
      // Jobs that were created after that time cannot have finished before it.
      return job.created_millis < before_millis;
    }));
    if (found == 0) return removed;
    KDB_RETURN_IF_ERROR(Commit(std::move(batch)));
    removed.jobs += found;
    if (found < kRemovedAtOnce) return removed;
  }
}

}  // namespace kalamdb::jobs

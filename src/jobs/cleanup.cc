#include "jobs/cleanup.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "jobs/parameters.h"
#include "jobs/reclaim.h"
#include "jobs/reclaim_progress.h"

namespace kalamdb::jobs {

namespace {

using storage::Family;

constexpr std::string_view kCleanup = "cleanup";
// The retries last some hours, because the space is needed most when the disk is full.
constexpr int kMaxRetries = 50;

struct TableRange {
  TableId first, last;
};

// The tables of the parameters, neighbours together.
Result<std::vector<TableRange>> TablesOf(const boost::json::value& parameters) {
  std::vector<TableRange> ranges;
  const boost::json::value* ids =
      parameters.is_object() ? parameters.get_object().if_contains("ids") : nullptr;
  if (ids == nullptr || !ids->is_array()) return Corruption("a clean-up without tables");
  for (const boost::json::value& pair : ids->get_array()) {
    boost::system::error_code bad_first, bad_last;
    const auto first = pair.is_array() && pair.get_array().size() == 2
                           ? pair.get_array()[0].to_number<TableId>(bad_first)
                           : TableId{0};
    const auto last = first == 0 ? TableId{0} : pair.get_array()[1].to_number<TableId>(bad_last);
    if (bad_first || bad_last || first == 0 || last < first) {
      return Corruption("a clean-up job has an invalid range of table ids");
    }
    ranges.push_back({first, last});
  }
  return ranges;
}

// What TablesOf reads.
std::string RangesJson(std::vector<TableId> tables) {
  std::sort(tables.begin(), tables.end());
  std::string ids = "[";
  for (size_t i = 0; i < tables.size();) {
    const size_t first = i++;
    while (i < tables.size() && tables[i] == tables[i - 1] + 1) ++i;
    fmt::format_to(std::back_inserter(ids), "{}[{},{}]", first == 0 ? "" : ",", tables[first],
                   tables[i - 1]);
  }
  return ids + "]";
}

// Starts a clean-up for those of the dropped tables that have no open one.
Status CleanUpAgain(Jobs* jobs, std::vector<TableId> tables) {
  if (tables.empty()) return {};
  KDB_RETURN_IF_ERROR(jobs->ForEach([&](const JobRecord& job) {
    if (job.type != kCleanup || IsFinished(job.status)) return true;
    boost::system::error_code bad;
    const auto ranges = TablesOf(boost::json::parse(job.parameters, bad));
    if (!ranges.ok()) return true;
    for (const TableRange& r : *ranges) {
      std::erase_if(tables, [&](TableId id) { return r.first <= id && id <= r.last; });
    }
    return true;
  }));
  if (tables.empty()) return {};
  std::string parameters = Parameters()
                               .Text("operation", "left_over")
                               .Json("ids", RangesJson(std::move(tables)))
                               .Finish();
  return jobs->Submit({kCleanup, std::move(parameters)}).status();
}

Result<JobOutcome> CleanUp(storage::HotStore* store, const RemoveFiles& remove_files,
                           JobContext* context) {
  boost::system::error_code bad;
  const boost::json::value parameters = boost::json::parse(context->parameters, bad);
  storage::ReclaimRequest request;
  KDB_ASSIGN_OR_RETURN(const std::vector<TableRange> tables, TablesOf(parameters));
  for (const TableRange& range : tables) {
    for (const Family family : storage::kFamiliesOfTables) {
      request.ranges.push_back(
          {family, storage::TablePrefix(range.first), storage::TablePrefix(range.last + 1)});
    }
  }
  request.closed = true;
  // Once the store is done, the progress also holds the bytes that were freed there.
  ReclaimProgress progress = ReclaimProgress::Parse(context->progress);
  if (!progress.count) {
    KDB_ASSIGN_OR_RETURN(const auto bytes, ReclaimWhenUnread(store, std::move(request), context));
    if (!bytes) return AwaitReaders();
    progress = {ReclaimProgress::Parse(context->progress).deleted_by, bytes};
    context->progress = progress.Text();
  }
  if (!context->files->TryTake()) return JobOutcome::AwaitFiles();
  for (const TableRange& range : tables) {
    KDB_RETURN_IF_ERROR(context->stop.Check());
    KDB_ASSIGN_OR_RETURN(const bool done, remove_files(range.first, range.last, *context));
    if (!done) return JobOutcome::AwaitFiles();
  }
  const boost::json::value* target = parameters.get_object().if_contains("table_id");
  if (target == nullptr) target = parameters.get_object().if_contains("namespace_id");
  return JobOutcome::Completed(fmt::format(
      "Cleaned up {} successfully - {} bytes freed",
      target != nullptr && target->is_string() ? std::string_view(target->get_string()) : "tables",
      *progress.count));
}

}  // namespace

// Clean-ups have no idempotency key: several transactions may be about to drop one table, and only
// one of them can commit.
JobRequest CleanupOfTable(std::string_view operation, const catalog::TableInfo& table) {
  std::string parameters = Parameters()
                               .Text("operation", operation)
                               .Text("table_id", table.qualified())
                               .Text("table_type", TableKindTitle(table.kind))
                               .Json("ids", fmt::format("[[{0},{0}]]", table.id))
                               .Finish();
  return {kCleanup, std::move(parameters)};
}

JobRequest CleanupOfNamespace(std::string_view ns, std::vector<TableId> tables) {
  std::string parameters = Parameters()
                               .Text("operation", "drop_namespace")
                               .Text("namespace_id", ns)
                               .Json("ids", RangesJson(std::move(tables)))
                               .Finish();
  return {kCleanup, std::move(parameters)};
}

JobType CleanupType(storage::HotStore* store, RemoveFiles remove_files) {
  JobType type;
  type.name = kCleanup;
  type.prefix = "CL";
  type.run = [store, remove_files = std::move(remove_files)](JobContext& context) {
    return CleanUp(store, remove_files, &context);
  };
  type.max_retries = kMaxRetries;
  return type;
}

RecurringType LostCleanupsType(Jobs* jobs, std::function<Result<std::vector<TableId>>()> dropped) {
  RecurringType type;
  type.name = kCleanup;
  type.prefix = "CL";
  type.parameters = "{}";
  type.run = [jobs, dropped = std::move(dropped)](JobContext&) -> Result<RecurringOutcome> {
    KDB_ASSIGN_OR_RETURN(std::vector<TableId> tables, dropped());
    KDB_RETURN_IF_ERROR(CleanUpAgain(jobs, std::move(tables)));
    return RecurringOutcome();
  };
  return type;
}

}  // namespace kalamdb::jobs

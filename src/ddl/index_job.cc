#include "ddl/index_job.h"

#include <fmt/format.h>

#include <algorithm>

#include "ddl/existing_rows.h"
#include "ddl/table_change.h"
#include "jobs/parameters.h"

namespace kalamdb::ddl {
namespace {

constexpr std::string_view kIndexJob = "index";

Status IndexWasDropped() { return NotFound("The index was dropped"); }

// Marks an index as built, or removes it. Its name may belong to another index by now.
Status EndBuilding(const Deps& deps, TableId id, uint32_t number, bool built) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog.FindTableById(id));
  catalog::TableInfo wanted = *table;
  std::vector<catalog::IndexInfo>& indexes = wanted.indexes;
  const auto index = std::ranges::find(indexes, number, &catalog::IndexInfo::number);
  if (index == indexes.end()) return IndexWasDropped();
  if (!index->building) return built ? Status() : InvalidOperation("The index is complete already");
  if (built) {
    index->building = false;
    catalog.NoteIndexReady(id, index->number);
  } else {
    indexes.erase(index);
  }
  return ReplaceTable(deps, table, std::move(wanted));
}

// Null: it was dropped. Its name may belong to another index by now, which has a job of its own.
const catalog::IndexInfo* IndexOfJob(const catalog::TableInfo& table, std::string_view parameters) {
  const Result<std::string> name = jobs::TextParameter(parameters, "index");
  const catalog::IndexInfo* const index = name.ok() ? table.FindIndex(*name) : nullptr;
  // Earlier versions stored only the name.
  const Result<uint64_t> number = jobs::NumberParameter(parameters, "number");
  return index != nullptr && (!number.ok() || *number == index->number) ? index : nullptr;
}

Result<jobs::JobOutcome> BuildIndex(const Deps& deps, jobs::JobContext* context) {
  KDB_ASSIGN_OR_RETURN(const uint64_t number, jobs::NumberParameter(context->parameters, "id"));
  const auto id = static_cast<TableId>(number);
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableById(id));
  const catalog::IndexInfo* const index = IndexOfJob(*table, context->parameters);
  if (index == nullptr) return IndexWasDropped();
  if (!index->building) return jobs::JobOutcome::Skipped("The index is built");
  const auto renew = [&]() -> Result<catalog::TablePtr> {
    KDB_ASSIGN_OR_RETURN(catalog::TablePtr altered, deps.sources.catalog->FindTableById(id));
    const catalog::IndexInfo* const now = altered->FindIndex(index->name);
    if (now == nullptr || now->number != index->number) return IndexWasDropped();
    return altered;
  };
  const Result<size_t> rows = PresentInSteps(deps, table, index->number,
                                             /*proves_references=*/false, context->stop, renew);
  if (!rows.ok()) {
    // A job that was stopped begins again. If the rows are at fault, the index goes, because it
    // would refuse further rows.
    if (context->stop.Check().ok() && rows.code() != ErrorCode::kNotFound &&
        rows.code() != ErrorCode::kTableNotFound && IsFaultOfRows(rows.code())) {
      KDB_RETURN_IF_ERROR(EndBuilding(deps, id, index->number, /*built=*/false));
    }
    return rows.status();
  }
  KDB_RETURN_IF_ERROR(EndBuilding(deps, id, index->number, /*built=*/true));
  return jobs::JobOutcome::Completed(
      fmt::format("Index {} of {}: {} rows", index->name, table->qualified(), *rows));
}

Result<jobs::JobOutcome> RunIndexJob(const Deps& deps, jobs::JobContext* context) {
  Result<jobs::JobOutcome> outcome = BuildIndex(deps, context);
  if (outcome.code() != ErrorCode::kTableNotFound) return outcome;
  return jobs::JobOutcome::Skipped("The table was emptied or dropped");
}

Status RemoveNewIndex(const Deps& deps, std::string_view parameters) {
  if (!jobs::NumberParameter(parameters, "is_new").ok()) return {};
  KDB_ASSIGN_OR_RETURN(const uint64_t table, jobs::NumberParameter(parameters, "id"));
  KDB_ASSIGN_OR_RETURN(const uint64_t index, jobs::NumberParameter(parameters, "number"));
  const Status removed = EndBuilding(ForUndoing(deps), static_cast<TableId>(table),
                                     static_cast<uint32_t>(index), /*built=*/false);
  const bool is_gone =
      removed.code() == ErrorCode::kNotFound || removed.code() == ErrorCode::kTableNotFound;
  return is_gone ? Status() : removed;
}

}  // namespace

jobs::JobRequest JobFor(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                        bool is_new) {
  jobs::Parameters parameters;
  parameters.Text("table_id", table.qualified()).Text("index", index.name).Number("id", table.id);
  parameters.Number("number", index.number);
  if (is_new) parameters.Number("is_new", 1);
  return {kIndexJob, parameters.Finish(), fmt::format("index-{}-{}", table.id, index.number)};
}

Result<std::string> JobThatBuilds(const Deps& deps, const catalog::TableInfo& table,
                                  const catalog::IndexInfo& index) {
  // The transaction's copy of the table would never learn the outcome.
  if (deps.sources.catalog->IsStaged(table.id)) {
    return Status(ErrorCode::kConflict,
                  fmt::format("index {} is being built by somebody else; retry", index.name));
  }
  std::string id = deps.jobs->FindOpen([&](const jobs::JobRecord& job) {
    if (job.type != kIndexJob) return false;
    const Result<uint64_t> of_table = jobs::NumberParameter(job.parameters, "id");
    return of_table.ok() && *of_table == table.id && IndexOfJob(table, job.parameters) == &index;
  });
  if (!id.empty()) return id;
  return InvalidOperation(
      fmt::format("Index {0}.{1} was left unfinished; DROP INDEX {0}.{1}", table.ns, index.name));
}

jobs::JobType IndexType(const Deps& deps) {
  jobs::JobType type;
  type.name = kIndexJob;
  type.prefix = "IX";
  type.max_retries = kRetriesOfScans;
  type.run = [deps](jobs::JobContext& context) { return RunIndexJob(deps, &context); };
  type.before_kill = [deps](const jobs::JobRecord& job) {
    return RemoveNewIndex(deps, job.parameters);
  };
  return type;
}

}  // namespace kalamdb::ddl

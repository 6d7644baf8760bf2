#include "ddl/index_job.h"

#include <fmt/format.h>

#include <algorithm>

#include "ddl/existing_rows.h"
#include "ddl/table_access.h"
#include "jobs/parameters.h"

namespace kalamdb::ddl {
namespace {

constexpr std::string_view kIndexJob = "index";

// Marks an index as built, or removes it. Its name may belong to another index by now.
Status EndBuilding(const Deps& deps, TableId id, uint32_t number, bool built) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog.FindTableById(id));
  catalog::TableInfo wanted = *table;
  std::vector<catalog::IndexInfo>& indexes = wanted.indexes;
  const auto index = std::ranges::find(indexes, number, &catalog::IndexInfo::number);
  if (index == indexes.end()) return NotFound("The index was dropped");
  if (!index->building) return {};  // a kill came too late
  if (built) {
    index->building = false;
    catalog.NoteIndexReady(id, index->number);
  } else {
    indexes.erase(index);
  }
  return ReplaceTable(deps, table, std::move(wanted));
}

Result<jobs::JobOutcome> BuildIndex(const Deps& deps, jobs::JobContext* context) {
  KDB_ASSIGN_OR_RETURN(const uint64_t number, jobs::NumberParameter(context->parameters, "id"));
  KDB_ASSIGN_OR_RETURN(const std::string name, jobs::TextParameter(context->parameters, "index"));
  const auto id = static_cast<TableId>(number);
  const auto table = deps.sources.catalog->FindTableById(id);
  const catalog::IndexInfo* const index = table.ok() ? (*table)->FindIndex(name) : nullptr;
  if (table.code() == ErrorCode::kTableNotFound || (table.ok() && index == nullptr)) {
    return jobs::JobOutcome::Skipped("The index was dropped");
  }
  KDB_RETURN_IF_ERROR(table.status());
  if (!index->building) return jobs::JobOutcome::Skipped("The index is built");
  const auto renew = [&]() -> Result<catalog::TablePtr> {
    KDB_ASSIGN_OR_RETURN(catalog::TablePtr altered, deps.sources.catalog->FindTableById(id));
    const catalog::IndexInfo* const now = altered->FindIndex(name);
    if (now == nullptr || now->number != index->number) return NotFound("The index was dropped");
    return altered;
  };
  const Result<size_t> rows = PresentInSteps(deps, *table, index->number,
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
      fmt::format("Index {} of {}: {} rows", name, (*table)->qualified(), *rows));
}

Result<jobs::JobOutcome> RunIndexJob(const Deps& deps, jobs::JobContext* context) {
  Result<jobs::JobOutcome> outcome = BuildIndex(deps, context);
  if (outcome.code() != ErrorCode::kTableNotFound) return outcome;
  return jobs::JobOutcome::Skipped("The table was emptied or dropped");
}

}  // namespace

jobs::JobRequest JobFor(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                        bool is_new) {
  jobs::Parameters parameters;
  parameters.Text("table_id", table.qualified()).Text("index", index.name).Number("id", table.id);
  if (is_new) parameters.Number("new_index", index.number);
  return {kIndexJob, parameters.Finish(), fmt::format("index-{}-{}", table.id, index.number)};
}

Status RemoveNewIndex(const Deps& deps, std::string_view parameters) {
  const Result<uint64_t> index = jobs::NumberParameter(parameters, "new_index");
  if (!index.ok()) return {};
  KDB_ASSIGN_OR_RETURN(const uint64_t table, jobs::NumberParameter(parameters, "id"));
  const Status removed = EndBuilding(ForUndoing(deps), static_cast<TableId>(table),
                                     static_cast<uint32_t>(*index), /*built=*/false);
  const bool is_gone =
      removed.code() == ErrorCode::kNotFound || removed.code() == ErrorCode::kTableNotFound;
  return is_gone ? Status() : removed;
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
    const Result<std::string> name = jobs::TextParameter(job.parameters, "index");
    return of_table.ok() && *of_table == table.id && name.ok() && *name == index.name;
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
  type.after_kill = [deps](std::string_view parameters) {
    return RemoveNewIndex(deps, parameters);
  };
  return type;
}

}  // namespace kalamdb::ddl

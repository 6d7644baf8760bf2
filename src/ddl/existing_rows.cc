#include "ddl/existing_rows.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <utility>

#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "catalog/write_cost.h"
#include "scan/visibility.h"
#include "shard/shard_map.h"
#include "types/row_codec.h"

namespace kalamdb::ddl {

namespace {

Status HasNullRows(const Column& column) {
  return Status(ErrorCode::kConstraintViolation,
                fmt::format("column '{}' has rows that are NULL", column.name),
                Reason::kNotNullViolation)
      .About({.column = column.name});
}

}  // namespace

Status ScanUnexpired(const query::Sources& sources, const storage::ReadView& rows,
                     const catalog::TableInfo& table, const StopToken& stop,
                     const query::RowVisitor& visit) {
  query::RunContext context;
  context.now_micros = sources.clock->WallMicros();
  // Not Visibility::Sees: events from a clock that was ahead are hidden now, but appear later.
  const int64_t oldest = query::Visibility(table, context, /*include_deleted=*/false).oldest_seq();
  const auto unexpired = [&](std::string_view key, const query::StoredRow& row) -> Result<bool> {
    if (row.view().insert_seq() < oldest) return true;
    return visit(key, row);
  };
  return query::ScanAllOwners(rows, table, stop, unexpired);
}

Status CheckOneCheck(const query::Sources& sources, const storage::ReadView& rows,
                     const catalog::TableInfo& table, const std::string& name,
                     const StopToken& stop) {
  catalog::TableInfo with_it_alone = table;
  std::erase_if(with_it_alone.checks, [&](const auto& check) { return check.name != name; });
  return CheckExistingRows(sources, rows, with_it_alone, stop, /*tests_nulls=*/false);
}

Status CheckNoNulls(const query::Sources& sources, const storage::ReadView& rows,
                    const catalog::TableInfo& table, size_t ordinal, const StopToken& stop) {
  const auto check = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
    if (row.Column(ordinal).null) return HasNullRows(table.schema->column(ordinal));
    return true;
  };
  return ScanUnexpired(sources, rows, table, stop, check);
}

Status CheckExistingRows(const query::Sources& sources, const storage::ReadView& rows,
                         const catalog::TableInfo& table, const StopToken& stop, bool tests_nulls) {
  KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Of(sources, table));
  query::RunContext context;
  context.role = Role::kSystem;
  WorkMeter work(&stop);
  context.work = &work;
  Arena arena;
  expr::EvalFrame frame = query::MakeFrame(sources, context, &arena);
  const auto check = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
    if (arena.bytes() > 0) arena.Reset();
    for (const size_t ordinal : table.schema->stored()) {
      const Column& column = table.schema->column(ordinal);
      if (tests_nulls && !column.nullable && row.Column(ordinal).null) return HasNullRows(column);
    }
    if (rules != nullptr) KDB_RETURN_IF_ERROR(rules->Check(table, frame, row, /*is_stored=*/true));
    return true;
  };
  return ScanUnexpired(sources, rows, table, stop, check);
}

Status CheckSameNames(const catalog::Catalog& catalog, const storage::ReadView& before,
                      const catalog::TableInfo& table) {
  KDB_ASSIGN_OR_RETURN(const TableId named,
                       catalog.TableIdAt(table.ns, table.name, *before.snapshot()));
  const Result<catalog::TablePtr> then = catalog.TableAt(table.id, *before.snapshot());
  if (then.code() == ErrorCode::kTableNotFound) {
    if (named == 0) return {};  // it is new
  } else {
    KDB_RETURN_IF_ERROR(then.status());
    if (named == table.id && (*then)->schema->version() == table.schema->version()) return {};
  }
  return catalog::HappenedSinceBegin(fmt::format("{} was altered or replaced", table.qualified()));
}

Status CheckSameRows(const storage::ReadView& before, const storage::ReadView& after,
                     const catalog::TableInfo& table, const StopToken& stop) {
  storage::RowRange all = storage::RowsWithPrefix(storage::TablePrefix(table.id));
  WorkMeter work(&stop);
  storage::ViewWalk earlier(before, all, &work), later(after, all, &work);
  while (work.Spend(query::kUnitsPerRow)) {
    KDB_ASSIGN_OR_RETURN(const bool had, earlier.Next());
    KDB_ASSIGN_OR_RETURN(const bool has, later.Next());
    if (!had && !has) return {};
    bool same = had == has && earlier.key() == later.key();
    if (same) {
      // A flush changes the bytes of a row, but not its version.
      KDB_ASSIGN_OR_RETURN(const RowView then, RowView::Parse(earlier.row()));
      KDB_ASSIGN_OR_RETURN(const RowView now, RowView::Parse(later.row()));
      same = then.seq() == now.seq();
    }
    if (!same) {
      return catalog::HappenedSinceBegin(fmt::format("rows of {} were written", table.qualified()));
    }
  }
  return work.status();
}

namespace {

// Adds the write for one row to `parts`, and calls `added`.
Status PresentRow(const catalog::TablePtr& table, uint32_t index, std::string_view key,
                  const query::StoredRow& row, const StopToken& stop,
                  std::vector<shard::RowCommand>* parts,
                  const std::function<Status(const shard::RowWrite&)>& added) {
  std::string owner;
  if (!ReadEscaped(&key, &owner)) return Corruption("the key of a row is damaged");
  if (parts->empty() || parts->back().table != table || parts->back().owner != owner) {
    parts->push_back({table, std::move(owner), {}, false});
    parts->back().entered_index = index;
  }
  shard::RowWrite& enter = parts->back().writes.emplace_back();
  enter.op = shard::WriteOp::kEnterIndexes;
  enter.key = key;
  enter.row = row.view().bytes();
  enter.expected_seq = row.view().seq();
  enter.entry_bytes = catalog::MeasureBuildingEntries(*table, row, key.size(), index);
  // Some seconds. A job has no time limit.
  constexpr uint64_t kUnitsOfRow = 10'000'000'000;
  WorkMeter work(&stop, kUnitsOfRow, ErrorCode::kExecution,
                 "the words of a row take too long to find");
  KDB_RETURN_IF_ERROR(catalog::PrepareWords(*table, {nullptr, &row}, &work, &enter.words,
                                            {.building = true, .number = index}));
  return added(enter);
}

// As PresentRows, but with a new snapshot every few seconds: a build may take hours, and erasures
// and clean-ups wait for old snapshots. Rows that are written meanwhile enter the index by
// themselves.
Status PresentOnFreshSnapshots(const Deps& deps, uint32_t index, const StopToken& stop,
                               const std::function<Result<catalog::TablePtr>()>& renew,
                               std::vector<shard::RowCommand>* parts,
                               const std::function<Status(const shard::RowWrite&)>& added) {
  constexpr std::chrono::seconds kSnapshotTime(2);
  // Only rows up to this are presented, so the build ends however fast rows are added.
  KDB_ASSIGN_OR_RETURN(const int64_t newest, shard::NewestSeq(*deps.sources.store, nullptr));
  std::string after;
  for (bool more = true; std::exchange(more, false);) {
    // From the first row on, because a slow storage may take longer for the first batch.
    std::optional<std::chrono::steady_clock::time_point> until;
    const storage::ReadView rows = storage::ReadView(deps.sources.store).Fixed();
    // After the snapshot, so that it can read all rows of that.
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, renew());
    const auto present = [&](std::string_view key, const query::StoredRow& row) -> Result<bool> {
      if (!until) until = std::chrono::steady_clock::now() + kSnapshotTime;
      if (row.view().seq() <= newest) {
        KDB_RETURN_IF_ERROR(PresentRow(table, index, key, row, stop, parts, added));
      }
      more = std::chrono::steady_clock::now() >= *until;
      if (more) after = key;
      return !more;
    };
    KDB_RETURN_IF_ERROR(query::ScanAllOwners(rows, *table, stop, present, after));
  }
  return {};
}

}  // namespace

Status PresentRows(const storage::ReadView& rows, const catalog::TablePtr& table, uint32_t index,
                   const StopToken& stop, std::vector<shard::RowCommand>* parts,
                   const std::function<Status(const shard::RowWrite&)>& added) {
  const auto present = [&](std::string_view key, const query::StoredRow& row) -> Result<bool> {
    if (rows.Replaces(storage::TablePrefix(table->id).append(key))) return true;
    KDB_RETURN_IF_ERROR(PresentRow(table, index, key, row, stop, parts, added));
    return true;
  };
  return query::ScanAllOwners(rows, *table, stop, present);
}

Result<size_t> PresentInSteps(const Deps& deps, const catalog::TablePtr& table, uint32_t index,
                              bool proves_references, const StopToken& stop,
                              const std::function<Result<catalog::TablePtr>()>& renew) {
  catalog::TablePtr current = table;
  std::vector<shard::RowCommand> parts;
  const auto execute = [&](const std::vector<shard::RowCommand>& step) -> Status {
    while (true) {
      KDB_RETURN_IF_ERROR(stop.Check());
      shard::Command command;
      command.rows = step;
      for (shard::RowCommand& part : command.rows) {
        part.table = current;
        part.proves_references = proves_references;
      }
      Status status = deps.executor->Execute(std::move(command)).status;
      if (status.code() != ErrorCode::kRetry) return status;
      KDB_ASSIGN_OR_RETURN(current, renew());
    }
  };
  const auto submit = [&]() -> Status {
    const std::vector<shard::RowCommand> step = std::exchange(parts, {});
    Status status = step.empty() ? Status() : execute(step);
    if (!proves_references || status.code() != ErrorCode::kInvalidOperation) return status;
    // Together they refer to too many large rows (shard/read_allowance.h).
    for (const shard::RowCommand& part : step) {
      shard::RowCommand one = part;
      for (const shard::RowWrite& write : part.writes) {
        one.writes = {write};
        KDB_RETURN_IF_ERROR(execute({one}));
      }
    }
    return {};
  };
  size_t rows = 0, writes = 0;
  const auto added = [&](const shard::RowWrite& write) {
    ++rows;
    const catalog::WriteCost cost{.fixed = 1,
                                  .entry_bytes = write.entry_bytes,
                                  .computed_bytes = write.row.size(),
                                  .words = write.words};
    writes += cost.writes();
    // The table may have been dropped, which only a step notices.
    if (writes < shard::kBackgroundWrites && !current->IsStale()) return Status();
    writes = 0;
    return submit();
  };
  // A later version of a row may keep a wrong reference, so references need one snapshot.
  KDB_RETURN_IF_ERROR(
      proves_references
          ? PresentRows(storage::ReadView(deps.sources.store), table, index, stop, &parts, added)
          : PresentOnFreshSnapshots(deps, index, stop, renew, &parts, added));
  KDB_RETURN_IF_ERROR(submit());
  return rows;
}

}  // namespace kalamdb::ddl

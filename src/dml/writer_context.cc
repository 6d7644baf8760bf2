#include "dml/writer_context.h"

#include "scan/scan.h"

namespace kalamdb::query {

expr::EvalFrame WriterContext::Frame(Arena* arena) const {
  RunContext run{.user = user, .role = role, .params = params, .now_micros = now_micros};
  run.work = run_work != nullptr ? run_work : &writer_work;
  run.sequences = sequences;
  return MakeFrame(ids, memory, run, arena);
}

Status WriterContext::CountWrites(const StoredRow& old, std::string_view row) const {
  if (max_writes == 0) return {};
  // A single row is always allowed, so the first one is not measured.
  const bool first = writes == 0;
  writes += table->writes_per_row();
  if (first) return {};
  const std::optional<size_t> ordinal = table->schema->primary_key();
  const Datum key = ordinal ? old.Column(*ordinal) : Datum::Null();
  const size_t key_bytes = key.has_bytes() ? key.text().size() : 0;
  StoredRow fresh(*table);
  if (!row.empty()) KDB_RETURN_IF_ERROR(fresh.Set(row));
  const catalog::RowChangeSides change{&old, row.empty() ? nullptr : &fresh};
  const catalog::WriteCost cost{
      .entry_bytes = catalog::MeasureEntries(*table, change, key_bytes).bytes,
      .computed_bytes = table->ComputedBytes(old.view().bytes().size() + row.size())};
  writes += cost.writes();
  return writes <= max_writes ? Status() : Status(ErrorCode::kDecideOutside, "too many writes");
}

}  // namespace kalamdb::query

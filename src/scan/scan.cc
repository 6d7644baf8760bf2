// Pushing rows to a visitor: a lookup by one key is done right here, without an allocation of its
// own; everything else is a cursor's.
#include "scan/scan.h"

#include "scan/row_rules.h"
#include "scan/scan_cursor.h"
#include "scan/visibility.h"
#include "storage/keys.h"

namespace kalamdb::query {
namespace {

// A buffer that grew beyond this is given back after the lookup that needed it.
constexpr size_t kKeptBufferBytes = 64 << 10;

struct Buffers {
  std::string key, value;
  bool lent = false;
};

// Lends the thread's buffers to one lookup; a scan inside its visitor gets fresh ones.
class BorrowedBuffers {
 public:
  BorrowedBuffers()
      : fresh_(Kept().lent ? std::make_unique<Buffers>() : nullptr),
        buffers_(fresh_ ? fresh_.get() : &Kept()) {
    buffers_->lent = true;
    buffers_->key.clear();
  }
  ~BorrowedBuffers() {
    buffers_->lent = false;
    if (buffers_->value.capacity() > kKeptBufferBytes) std::string().swap(buffers_->value);
  }
  BorrowedBuffers(const BorrowedBuffers&) = delete;
  BorrowedBuffers& operator=(const BorrowedBuffers&) = delete;
  Buffers* operator->() { return buffers_; }

 private:
  static Buffers& Kept() {
    thread_local Buffers kept;
    return kept;
  }
  const std::unique_ptr<Buffers> fresh_;
  Buffers* const buffers_;
};

Status LookUp(const Sources& sources, const ScanSpec& spec, const RunContext& context,
              const RowVisitor& visit) {
  const catalog::TableInfo& table = *spec.table;
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources, context, &arena);
  const Datum value = spec.path.keys[0]->Eval(frame);
  if (!frame.error.ok()) return frame.error;
  if (value.null) return Status::Ok();

  BorrowedBuffers buffers;
  AppendVisiblePrefix(table, context, &buffers->key);
  const size_t prefix = buffers->key.size();
  // What cannot be a key (NaN, too long) equals no key.
  if (!AppendKey(value, &buffers->key).ok()) return Status::Ok();
  KDB_ASSIGN_OR_RETURN(const bool found, context.view.Get(buffers->key, &buffers->value, frame.work,
                                                          storage::Keep::kYes));
  if (!found) return Status::Ok();
  if (!frame.Spend(kUnitsPerRow)) return frame.error;
  StoredRow row(table);
  KDB_RETURN_IF_ERROR(row.Set(buffers->value));
  if (!Visibility(table, context, spec.include_deleted).Sees(row.view())) return Status::Ok();
  if (PoliciesApply(table, context)) {
    KDB_ASSIGN_OR_RETURN(const bool seen, RowGate(sources, table, context).Sees(spec.action, row));
    if (!seen) return Status::Ok();
  }
  if (spec.predicate != nullptr && !spec.path.exact) {
    frame.row = &row;
    const bool match = expr::EvalPredicate(*spec.predicate, frame);
    if (!frame.error.ok()) return frame.error;
    if (!match) return Status::Ok();
  }
  return visit(std::string_view(buffers->key).substr(prefix), row).status();
}

}  // namespace

expr::EvalFrame MakeFrame(IdSource* ids, MemoryBudget* memory, const RunContext& context,
                          Arena* arena) {
  expr::EvalFrame frame;
  frame.params = context.params;
  frame.user = context.user;
  frame.role = context.role;
  frame.now_micros = context.now_micros;
  frame.ids = ids;
  frame.sequences = context.sequences;
  frame.arena = arena;
  arena->set_budget(memory);
  frame.work = context.work;
  return frame;
}

Status Scan(const Sources& sources, const ScanSpec& spec, const RunContext& context,
            const RowVisitor& visit) {
  if (spec.path.kind == AccessPath::Kind::kPoint) return LookUp(sources, spec, context, visit);
  ScanCursor cursor(sources, spec, context);
  while (true) {
    KDB_ASSIGN_OR_RETURN(bool more, cursor.Next());
    if (!more) return Status::Ok();
    KDB_ASSIGN_OR_RETURN(bool wanted, visit(cursor.key(), cursor.row()));
    if (!wanted) return Status::Ok();
  }
}

void RecordDeadRange(const Sources& sources, const catalog::TablePtr& table,
                     const RunContext& context, size_t deleted) {
  if (deleted < storage::DeadRanges::kWorthKnowing) return;
  storage::RowRange all;
  AppendVisiblePrefix(*table, context, &all.prefix);
  all.lower = all.prefix;
  all.upper = storage::PrefixEnd(all.prefix);
  WorkMeter work(StopOf(sources, context));
  (void)storage::RowWalk(*sources.store, std::move(all), sources.store->GetSnapshot(), &work)
      .Next();
}

Status ScanAllOwners(const storage::ReadView& rows, const catalog::TableInfo& table,
                     const StopToken& stop, const RowVisitor& visit, std::string_view after) {
  storage::RowRange all = storage::RowsWithPrefix(storage::TablePrefix(table.id));
  if (!after.empty()) all.lower = all.prefix + std::string(after) + '\0';
  WorkMeter work(&stop);
  storage::ViewWalk walk(rows, std::move(all), &work);
  StoredRow row(table);
  while (true) {
    KDB_ASSIGN_OR_RETURN(const bool found, walk.Next());
    if (!found) return {};
    if (!work.Spend(kUnitsPerRow)) return work.status();
    KDB_ASSIGN_OR_RETURN(const RowView view, RowView::Parse(walk.row()));
    if (view.schema_version() > table.schema->version()) continue;
    KDB_RETURN_IF_ERROR(row.Set(walk.row()));
    KDB_ASSIGN_OR_RETURN(const bool wanted, visit(walk.key(), row));
    if (!wanted) return {};
  }
}

}  // namespace kalamdb::query

// See kept_groups.h.
#include "query/kept_groups.h"

#include "base/bytes.h"

namespace kalamdb::query {
namespace {

// Some 20 000 groups of one aggregate.
constexpr size_t kMaxKeptGroupBytes = 8 << 20;
// A node of the map.
constexpr size_t kBytesPerKeptGroup = 64;

Status EvalEach(const std::vector<expr::ExprPtr>& exprs, expr::EvalFrame& frame,
                std::vector<Datum>* values) {
  values->clear();
  for (const expr::ExprPtr& e : exprs) values->push_back(expr::EvalPaid(*e, frame));
  return frame.error;
}

}  // namespace

size_t GroupingPlan::memory_bytes() const {
  size_t bytes = expr::BytesOf(scan.predicate) + expr::BytesOf(having);
  for (const Aggregate& aggregate : aggregates) bytes += aggregate.memory_bytes();
  for (const auto* const list : {&keys, &outputs, &order}) {
    for (const expr::ExprPtr& e : *list) bytes += expr::BytesOf(e);
  }
  return bytes;
}

KeptGroups::Group::Group(const std::vector<Aggregate>& aggregates)
    : run(aggregates, nullptr, kMaxKeptGroupBytes) {}

Datum KeptGroups::Group::Column(size_t ordinal) const {
  return ordinal < GroupingPlan::kFirstKey ? run.Column(ordinal)
                                           : keys[ordinal - GroupingPlan::kFirstKey].datum();
}

KeptGroups::KeptGroups(const Sources& sources, GroupingPlanPtr plan)
    : sources_(sources), plan_(std::move(plan)) {
  // Without GROUP BY there is one group, also of no rows.
  if (plan_->keys.empty())
    bytes_ = groups_.try_emplace("", plan_->aggregates).first->second.bytes();
}

Result<KeptGroups::Groups::iterator> KeptGroups::GroupOf(expr::EvalFrame& frame, RowKey* key) {
  KDB_RETURN_IF_ERROR(EvalEach(plan_->keys, frame, &key->values));
  key->bytes.clear();
  for (Datum& value : key->values) {
    value = ShownKey(value);
    AppendVarint(&key->bytes, value.null ? 0 : value.has_bytes() ? value.text().size() + 1 : 1);
    if (!value.null) AppendDistinctKey(value, &key->bytes);
    // GROUP BY may name one long value a thousand times.
    if (key->bytes.size() > kMaxKeptGroupBytes) return NeedsAnalytics("so long a key of a group");
  }
  const auto [place, made] = groups_.try_emplace(key->bytes, plan_->aggregates);
  if (made) {
    Group& group = place->second;
    for (const Datum& value : key->values) group.keys.emplace_back(value);
    group.fixed_bytes = kBytesPerKeptGroup + sizeof group + 2 * key->bytes.size() +
                        key->values.size() * sizeof(Value);
    bytes_ += group.bytes();
  }
  return place;
}

Status KeptGroups::Add(expr::EvalFrame& frame, RowKey* key) {
  KDB_ASSIGN_OR_RETURN(const Groups::iterator place, GroupOf(frame, key));
  Group& group = place->second;
  bytes_ -= group.bytes();
  KDB_RETURN_IF_ERROR(group.run.Step(frame));
  bytes_ += group.bytes();
  ++group.rows;
  return bytes_ > kMaxKeptGroupBytes ? NeedsAnalytics("so many groups") : Status::Ok();
}

Result<bool> KeptGroups::Remove(expr::EvalFrame& frame, RowKey* key) {
  KDB_ASSIGN_OR_RETURN(const Groups::iterator place, GroupOf(frame, key));
  Group& group = place->second;
  if (group.rows == 0) return InternalError("a row leaves a group that it was not in");
  if (--group.rows > 0 || plan_->keys.empty()) return group.run.Retract(frame);
  bytes_ -= group.bytes();
  groups_.erase(place);
  return true;
}

Status KeptGroups::Load(const RunContext& context) {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  RowKey key;
  return Scan(sources_, plan_->scan, context,
              [&](std::string_view, const StoredRow& row) -> Result<bool> {
                frame.row = &row;
                KDB_RETURN_IF_ERROR(Add(frame, &key));
                arena.Reset();
                return true;
              });
}

Result<bool> KeptGroups::Apply(const shard::RowChange& change, const RunContext& context) {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  StoredRow row(*plan_->scan.table);
  frame.row = &row;
  const auto counts = [&](const std::string& encoded) -> Result<bool> {
    if (encoded.empty()) return false;
    if (!frame.Spend(kUnitsPerRow + encoded.size())) return frame.error;
    KDB_RETURN_IF_ERROR(row.Set(encoded));
    const expr::Expr* predicate = plan_->scan.predicate.get();
    const bool passes = !row.view().deleted() &&
                        (predicate == nullptr || expr::EvalPaidPredicate(*predicate, frame));
    if (!frame.error.ok()) return frame.error;
    return passes;
  };
  RowKey key;
  // The new version first: a minimum that the row keeps is then never gone.
  KDB_ASSIGN_OR_RETURN(const bool enters, counts(change.new_row));
  if (enters) KDB_RETURN_IF_ERROR(Add(frame, &key));
  KDB_ASSIGN_OR_RETURN(const bool leaves, counts(change.old_row));
  if (leaves) return Remove(frame, &key);
  return true;
}

Status KeptGroups::Emit(const RunContext& context, ResultSink& sink) {
  KDB_RETURN_IF_ERROR(sink.Begin(plan_->columns));
  if (plan_->limit.limit == 0) return {};
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  RowSorter sorter(plan_->sort_keys, plan_->limit.wanted(), sources_.memory);
  std::vector<Datum> order, cells;
  for (auto& [key, group] : groups_) {
    arena.Reset();
    KDB_RETURN_IF_ERROR(group.run.Finish());
    frame.row = &group;
    if (plan_->having != nullptr && !expr::EvalPaidPredicate(*plan_->having, frame)) {
      KDB_RETURN_IF_ERROR(frame.error);
      continue;
    }
    KDB_RETURN_IF_ERROR(EvalEach(plan_->order, frame, &order));
    if (!frame.Spend(RowSorter::BytesOf(order))) return frame.error;
    if (!sorter.Wants(order)) continue;
    KDB_RETURN_IF_ERROR(EvalEach(plan_->outputs, frame, &cells));
    if (!frame.Spend(RowSorter::BytesOf(cells))) return frame.error;
    KDB_RETURN_IF_ERROR(sorter.Add(order, cells));
  }
  sorter.Finish();
  for (size_t i = plan_->limit.offset; i < sorter.size(); ++i) {
    KDB_RETURN_IF_ERROR(sink.Row(sorter.cells(i)));
  }
  return {};
}

}  // namespace kalamdb::query

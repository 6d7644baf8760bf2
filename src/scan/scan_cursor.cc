// Walks rows of one owner by key, by key range or by _seq, on the snapshot of the run.
#include "scan/scan_cursor.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/snowflake.h"
#include "scan/index_range.h"
#include "scan/key_range.h"
#include "scan/matching_rows.h"
#include "types/row_codec.h"

namespace kalamdb::query {

// A scan narrows when it has looked at so many rows, which have cost more than that takes.
constexpr size_t kRowsForLowEffort = 128, kRowsForHighEffort = 4096;
// A scan that wants one row walks so many before its probes begin.
constexpr size_t kRowsForOne = 32;

ScanCursor::ScanCursor(const Sources& sources, const ScanSpec& spec, const RunContext& context)
    : sources_(&sources),
      spec_(&spec),
      own_work_(StopOf(sources, context)),
      context_(context),
      row_(*spec.table),
      frame_(MakeFrame(sources, context_, &arena_)),
      visibility_(*spec.table, context, spec.include_deleted) {
  if (context_.work == nullptr) frame_.work = context_.work = &own_work_;
  if (PoliciesApply(*spec.table, context)) {
    gate_ = std::make_unique<RowGate>(sources, *spec.table, context_);
  }
  AppendVisiblePrefix(*spec.table, context, &prefix_);
}

Result<bool> ScanCursor::Next() {
  if (!started_) {
    started_ = true;
    KDB_RETURN_IF_ERROR(Start());
  }
  if (nothing_) return false;
  if (ranked_ != nullptr) return NextRanked();
  return by_key_ ? NextKey() : NextInOrder();
}

Status ScanCursor::Start() {
  KDB_RETURN_IF_ERROR(FoldPredicate());
  if (nothing_) return Status::Ok();
  const AccessPath& path = spec_->path;
  if (path.awaits_prefix && !spec_->by_seq && predicate_ != nullptr)
    return StartRange(ChooseKeyRange(*spec_->table, predicate_));
  switch (path.kind) {
    case AccessPath::Kind::kPoint:
    case AccessPath::Kind::kKeys:
      return StartKeys(path.keys);
    case AccessPath::Kind::kKeyArray:
      return StartKeyArray();
    case AccessPath::Kind::kIndex:
      return StartIndex();
    case AccessPath::Kind::kKeyRange:
    case AccessPath::Kind::kSeqRange:
    case AccessPath::Kind::kWords:
    case AccessPath::Kind::kOwner:
      return StartRange(path);
  }
  return InternalError("unknown access path");
}

Status ScanCursor::FoldPredicate() {
  if (spec_->predicate == nullptr || (spec_->path.exact && spec_->ranking == nullptr)) return {};
  KDB_ASSIGN_OR_RETURN(predicate_, expr::Fold(spec_->predicate, frame_, false));
  units_per_row_ += predicate_->size() * expr::kUnitsPerNode;
  if (predicate_->node() == expr::Node::kConstant) {
    nothing_ = !expr::EvalPredicate(*predicate_, frame_);
    if (!frame_.error.ok()) return frame_.error;
    predicate_ = nullptr;
  }
  return Status::Ok();
}

Result<Datum> ScanCursor::Evaluate(const expr::Expr& key) {
  Datum d = key.Eval(frame_);
  if (!frame_.error.ok()) return frame_.error;
  return d;
}

// Folding has turned the array into a list of constants, unless it is too long or malformed. The
// walk that is left for these reports that, or gives rows in the same order.
Status ScanCursor::StartKeyArray() {
  const AccessPath known = ChooseAccessPath(*spec_->table, predicate_, spec_->include_deleted);
  if (known.keys.empty() || !known.NamesKeys()) return StartRange(spec_->path);
  if (known.exact) {
    predicate_ = nullptr;
    units_per_row_ = kUnitsPerRow;
  }
  return StartKeys(known.keys);
}

Status ScanCursor::StartKeys(const std::vector<expr::ExprPtr>& keys) {
  by_key_ = true;
  for (const expr::ExprPtr& expr : keys) {
    KDB_ASSIGN_OR_RETURN(Datum d, Evaluate(*expr));
    if (d.null) continue;
    std::string key = prefix_;
    // What cannot be a key (NaN, too long) equals no key.
    if (!AppendKey(d, &key).ok()) continue;
    keys_.push_back(std::move(key));
  }
  std::sort(keys_.begin(), keys_.end());
  keys_.erase(std::unique(keys_.begin(), keys_.end()), keys_.end());
  if (spec_->reverse) std::reverse(keys_.begin(), keys_.end());
  return Status::Ok();
}

Status ScanCursor::StartRange(const AccessPath& path) {
  KDB_ASSIGN_OR_RETURN(std::optional<storage::RowRange> range,
                       KeyRange(*spec_, path, context_, frame_));
  nothing_ = !range;
  return nothing_ ? Status() : StartWalk(std::move(*range));
}

Status ScanCursor::StartIndex() {
  KDB_ASSIGN_OR_RETURN(std::optional<storage::RowRange> range,
                       ListedIndexRange(*spec_->table, spec_->path, predicate_, context_, frame_));
  nothing_ = !range;
  if (nothing_) return {};
  if (NamesOneEntry(*spec_->table, spec_->path)) {
    by_key_ = true;
    context_.view = context_.view.Fixed();  // the entry and its row are of one moment
    KDB_ASSIGN_OR_RETURN(const bool found, context_.view.FindByEntry(range->lower, prefix_, &value_,
                                                                     storage::Keep::kYes));
    if (found) keys_.push_back(prefix_ + value_);
    return {};
  }
  range->reverse = spec_->reverse;
  return StartWalk(std::move(*range));
}

Status ScanCursor::StartWalk(storage::RowRange range) {
  const bool words = spec_->path.kind == AccessPath::Kind::kWords;
  if (spec_->ranking != nullptr || words) {
    context_.view = context_.view.Fixed();
    std::unique_ptr<RankedKeys> keys;
    KDB_ASSIGN_OR_RETURN(keys, words ? StartMatchingRows(*sources_, *spec_, context_)
                                     : StartRanking(*sources_, *spec_, range, context_));
    if (keys != nullptr) {
      ranked_ = std::make_unique<Ranked>(Ranked{std::move(keys), std::move(range)});
      return {};
    }
  }
  range.hot_only = spec_->hot_only;
  if (!spec_->hot_only) KDB_RETURN_IF_ERROR(StartRace(range));
  walk_.emplace(context_.view, std::move(range), frame_.work);
  return {};
}

Status ScanCursor::StartRace(const storage::RowRange& range) {
  // An index may serve the folded predicate, also if the plan did not choose it.
  const bool knows_more = gate_ != nullptr || spec_->narrowing ||
                          (predicate_ != nullptr && !spec_->table->indexes.empty());
  // Indexes have no deleted rows, and a transaction's own rows have no _seq yet.
  may_narrow_ = knows_more && spec_->table->kind != TableKind::kStream && !spec_->include_deleted &&
                !(range.by_seq && context_.view.of_transaction());
  if (spec_->path.has_probes || may_narrow_) {
    context_.view = context_.view.Fixed();  // the entries and the rows are of one moment
    race_.emplace(*spec_, context_, frame_, range);
  }
  if (spec_->path.has_probes) {
    bool walks_first = false;
    if (spec_->wants_one) {
      // The first cold row costs more than all probes.
      KDB_ASSIGN_OR_RETURN(const bool cold,
                           sources_->store->HasColdRows(context_.view.snapshot(), prefix_));
      walks_first = !cold;
    }
    race_->Search(predicate_, walks_first ? kRowsForOne : 0);
  }
  return {};
}

Result<expr::ExprPtr> ScanCursor::Narrowing(Effort effort) {
  expr::ExprPtr more;
  if (gate_ != nullptr) {
    KDB_ASSIGN_OR_RETURN(more, gate_->Narrowing(spec_->action, effort));
  }
  if (spec_->narrowing) {
    KDB_ASSIGN_OR_RETURN(expr::ExprPtr of_caller, spec_->narrowing(effort));
    KDB_ASSIGN_OR_RETURN(more, expr::Both(std::move(more), std::move(of_caller)));
  }
  std::vector<expr::ExprPtr> conjuncts;
  if (more != nullptr) expr::SplitConjuncts(more, &conjuncts);
  nothing_ = std::ranges::any_of(conjuncts, [](const expr::ExprPtr& c) { return IsNeverTrue(*c); });
  return more;
}

expr::ExprPtr ScanCursor::Narrowed(const expr::ExprPtr& narrowing) const {
  const Result<expr::ExprPtr> all = expr::Both(predicate_, narrowing);
  return all.ok() ? *all : predicate_;  // a predicate may be as deep as expressions get
}

Status ScanCursor::AdvanceRace() {
  // A second batch of cold rows would cost more than any narrowing.
  const bool high = walked_ == kRowsForHighEffort ||
                    (walked_ >= storage::kFirstColdBatch && race_->IsUrgent(*walk_));
  if (may_narrow_ && (high || walked_ == kRowsForLowEffort)) {
    may_narrow_ = !high;
    KDB_ASSIGN_OR_RETURN(const expr::ExprPtr more, Narrowing(high ? Effort::kHigh : Effort::kLow));
    if (nothing_) return {};
    if (more != nullptr || !race_->started()) race_->Search(Narrowed(more));
  }
  KDB_ASSIGN_OR_RETURN(const bool won, race_->Advance(walked_, *walk_));
  if (!won) return {};
  KDB_ASSIGN_OR_RETURN(auto keys, race_->Finish(*walk_, walked_ == 0 ? nullptr : &row_));
  if (!keys) return {};
  by_key_ = true;
  keys_ = std::move(*keys);
  walk_.reset();
  return {};
}

Status ScanCursor::FindCandidates() {
  std::unique_ptr<ProbedKeys>& probes = ranked_->probes;
  if (probes != nullptr) return {};
  KDB_ASSIGN_OR_RETURN(const expr::ExprPtr more, Narrowing(Effort::kHigh));
  probes =
      std::make_unique<ProbedKeys>(*spec_->table, Narrowed(more), AccessPath(), context_, frame_);
  KDB_ASSIGN_OR_RETURN(const ProbedKeys::Progress progress, probes->Advance(kFewRowsToFetch));
  if (nothing_) {
    ranked_->candidates.emplace();
  } else if (progress == ProbedKeys::Progress::kComplete) {
    ranked_->candidates = probes->Take();
  }
  return {};
}

Result<bool> ScanCursor::NextRanked() {
  using Step = RankedKeys::Step;
  Ranked& ranked = *ranked_;
  while (!ranked.gave_up) {
    KDB_ASSIGN_OR_RETURN(const bool found, NextKey());
    if (found) {
      --ranked.refused;
      KDB_RETURN_IF_ERROR(ranked.keys->Accept(row_));
      return true;
    }
    keys_.clear();
    next_key_ = 0;
    if (ranked.refused >= kRowsForLowEffort) KDB_RETURN_IF_ERROR(FindCandidates());
    if (nothing_) return false;
    // The postings of words are cheaper than stemming. A few distances are cheaper than a search.
    Step step = Step::kGaveUp;
    if (!ranked.candidates || spec_->path.kind == AccessPath::Kind::kWords) {
      KDB_ASSIGN_OR_RETURN(step, ranked.keys->Next(&keys_));
    }
    if (step == Step::kDone) return false;
    ranked.gave_up = step == Step::kGaveUp;
    if (ranked.gave_up) KDB_RETURN_IF_ERROR(FindCandidates());
    if (ranked.gave_up && ranked.candidates) {
      keys_ = std::move(*ranked.candidates);
    } else if (ranked.gave_up) {
      walk_.emplace(context_.view, std::move(ranked.range), frame_.work);
    } else if (ranked.candidates) {
      std::erase_if(keys_, [&](const std::string& key) {
        return !std::ranges::binary_search(*ranked.candidates, key);
      });
    }
    ranked.refused += keys_.size();
  }
  while (true) {
    KDB_ASSIGN_OR_RETURN(const bool found, walk_ ? NextInOrder() : NextKey());
    if (!found || !ranked.keys->HasReturned(prefix_ + std::string(key_), row_.view().seq()))
      return found;
  }
}

Result<bool> ScanCursor::Accept(std::string_view encoded) {
  if (!frame_.Spend(units_per_row_ + encoded.size())) return frame_.error;
  if (rows_left_-- == 0) return LimitExceeded("the scan looks at too many rows");
  KDB_RETURN_IF_ERROR(row_.Set(encoded));
  const RowView& view = row_.view();
  if (!visibility_.Sees(view)) return false;
  // Before anything that the client wrote looks at the row.
  if (gate_ != nullptr) {
    KDB_ASSIGN_OR_RETURN(const bool seen, gate_->Sees(spec_->action, row_));
    if (!seen) return false;
  }
  if (spec_->visible_rows_left != nullptr && (*spec_->visible_rows_left)-- == 0)
    return LimitExceeded("the scan sees too many rows");
  if (predicate_ == nullptr) return true;
  if (arena_.bytes() > 0) arena_.Reset();
  frame_.row = &row_;
  const bool matches = expr::EvalPredicate(*predicate_, frame_);
  if (!frame_.error.ok()) return frame_.error;
  return matches;
}

Result<bool> ScanCursor::NextKey() {
  while (true) {
    const std::string* key = nullptr;
    std::string_view row;
    if (!together_.empty()) {
      KDB_ASSIGN_OR_RETURN(const storage::ColdRow* read,
                           context_.view.Take(&together_, frame_.work));
      key = &read->key;
      row = read->row;
    } else {
      if (next_key_ == keys_.size()) return false;
      key = &keys_[next_key_++];
      const bool one_row = by_key_ && keys_.size() == 1;
      const storage::Keep keep = one_row ? storage::Keep::kYes : storage::Keep::kNo;
      // Accept pays for it.
      KDB_ASSIGN_OR_RETURN(const bool found, context_.view.GetHeader(*key, &value_, nullptr, keep));
      const bool probed = race_ || (ranked_ != nullptr && ranked_->probes != nullptr);
      if (!found && spec_->path.kind == AccessPath::Kind::kIndex && !probed) {
        return Corruption("a row named by an index is missing");
      }
      if (!found) continue;
      if (IsColdHeader(value_)) {
        KDB_RETURN_IF_ERROR(ReadTogether(*key));
        continue;
      }
      row = value_;
    }
    if (ranked_ != nullptr && !ranked_->gave_up && !ranked_->keys->StillNeeds(*key)) continue;
    KDB_ASSIGN_OR_RETURN(const bool seen, Accept(row));
    if (!seen) continue;
    key_ = std::string_view(*key).substr(prefix_.size());
    return true;
  }
}

Status ScanCursor::ReadTogether(const std::string& first) {
  together_ = storage::RowBatch(together_.NextSize());
  together_.Add(first, std::move(value_));
  while (!together_.full() && next_key_ < keys_.size()) {
    const std::string& key = keys_[next_key_++];
    KDB_ASSIGN_OR_RETURN(const bool found, context_.view.GetHeader(key, &value_, frame_.work));
    if (found) together_.Add(key, std::move(value_));
  }
  return {};
}

Result<bool> ScanCursor::NextInOrder() {
  while (true) {
    if (race_) {
      KDB_RETURN_IF_ERROR(AdvanceRace());
      if (nothing_) return false;
      if (by_key_) return NextKey();
    }
    KDB_ASSIGN_OR_RETURN(const bool found, walk_->Next());
    if (!found) return false;
    ++walked_;
    KDB_ASSIGN_OR_RETURN(const bool seen, Accept(walk_->row()));
    if (!seen) continue;
    key_ = walk_->key();
    return true;
  }
}

}  // namespace kalamdb::query

#include "scan/nearest_rows.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <deque>
#include <queue>
#include <unordered_set>
#include <utility>

#include "scan/visibility.h"
#include "vectors/index_files.h"

namespace kalamdb::query {
namespace {

// The first search asks for kFirstCandidates, or kCandidatesPerRow for each wanted row if that is
// more. Each further search asks for kWidening times as many as the one before.
constexpr size_t kFirstCandidates = 256, kCandidatesPerRow = 8, kWidening = 8;
constexpr size_t kMostCandidates = 32 << 10;
// Reading a candidate by its key costs about as much as scanning so many rows. Beyond the first
// candidates, a search gives up when it has cost as much as the scan would.
constexpr size_t kScannedPerCandidate = 16;
// Rows that are read together, which makes cold ones much cheaper.
constexpr size_t kMostTogether = 256;
// Index files are rebuilt when a search finds this many deleted or replaced rows, and more of them
// than live ones.
constexpr size_t kManyGone = 128;

class NearestRows final : public RankedKeys {
 public:
  NearestRows(const Sources& sources, const RunContext& context, std::string scope,
              vectors::IndexPart part, vectors::QueryVector query, expr::ExprPtr distance,
              size_t wanted)
      : sources_(sources),
        context_(context),
        scope_(std::move(scope)),
        part_(std::move(part)),
        query_(std::move(query)),
        distance_(std::move(distance)),
        wanted_(wanted),
        frame_(MakeFrame(sources, context, &arena_)) {}

  Result<Step> Next(std::vector<std::string>* keys) override {
    if (done_) return Step::kDone;
    given_.clear();
    if (asked_ == 0) {
      // The index knows nothing of what the transaction has written.
      context_.view.ForEachOwnKey(scope_, [&](std::string_view key) { keys->emplace_back(key); });
      KDB_RETURN_IF_ERROR(Ask(first_candidates()));
    }
    while (keys->empty()) {
      const bool full = distances_.size() == wanted_;
      if (next_ == candidates_.nearest.size()) {
        // Rows without a vector come last.
        if (candidates_.all) return full ? Step::kDone : Step::kGaveUp;
        if (asked_ * kWidening > kMostCandidates) return Step::kGaveUp;
        KDB_RETURN_IF_ERROR(Ask(asked_ * kWidening));
      } else if (full && candidates_.nearest[next_].key > distances_.top()) {
        return Step::kDone;
      } else if (seen_.size() - gone_ >=
                 std::max(first_candidates(), candidates_.entries / kScannedPerCandidate)) {
        return Step::kGaveUp;
      } else {
        KDB_RETURN_IF_ERROR(TakeSome(keys));
      }
    }
    return Step::kKeys;
  }

  bool StillNeeds(const std::string& key) override {
    // The scan skips keys whose row is gone. The transaction's own keys come alone, without a
    // bound.
    while (!given_.empty() && given_.front().key != key) given_.pop_front();
    if (!given_.empty() && distances_.size() == wanted_ &&
        given_.front().bound > distances_.top()) {
      done_ = true;
    }
    return !done_;
  }

  Status Accept(const StoredRow& row) override {
    frame_.row = &row;
    const Datum distance = distance_->Eval(frame_);
    if (!frame_.error.ok()) return frame_.error;
    if (distance.null) return {};
    distances_.push(distance.d);
    if (distances_.size() > wanted_) distances_.pop();
    return {};
  }

  // It remembers rows by _seq, because keys may be long.
  [[nodiscard]] bool HasReturned(const std::string& key, int64_t seq) const override {
    return seen_.contains(seq) || context_.view.Replaces(key);
  }

 private:
  [[nodiscard]] size_t first_candidates() const {
    return std::max(kFirstCandidates, kCandidatesPerRow * wanted_);
  }

  Status Ask(size_t most) {
    const bool thorough = std::exchange(asked_, most) != 0;
    next_ = 0;
    KDB_ASSIGN_OR_RETURN(candidates_,
                         sources_.vectors->Search(part_, *context_.view.snapshot(), query_, most,
                                                  thorough, context_.work));
    // The last places are filled by chance: better ones may have missed an earlier stage.
    if (!candidates_.all)
      candidates_.nearest.resize(std::min(candidates_.nearest.size(), most / 2));
    return {};
  }

  Status TakeSome(std::vector<std::string>* keys) {
    const bool full = distances_.size() == wanted_;
    const size_t most = std::min(kMostTogether, std::max(wanted_, seen_.size()));
    std::string entry, key;
    for (; next_ < candidates_.nearest.size() && keys->size() < most; ++next_) {
      const auto [bound, seq] = candidates_.nearest[next_];
      if (full && bound > distances_.top()) break;
      if (!seen_.insert(seq).second) continue;
      if (!context_.work->Spend(kUnitsPerRow)) return context_.work->status();
      entry = scope_;
      storage::AppendSeqKey(&entry, seq);
      KDB_ASSIGN_OR_RETURN(const bool found, sources_.store->Get(storage::Family::kSeqs, entry,
                                                                 context_.view.snapshot(), &key));
      if (found && !context_.view.Replaces(scope_ + key)) {
        keys->push_back(scope_ + key);
        given_.push_back({keys->back(), bound});
      }
      if (!found && ++gone_ % kManyGone == 0 && 2 * gone_ > seen_.size()) {
        sources_.vectors->Rebuild(part_);
      }
    }
    return {};
  }

  const Sources& sources_;
  const RunContext& context_;
  const std::string scope_;  // storage::OwnerPrefix
  const vectors::IndexPart part_;
  const vectors::QueryVector query_;
  const expr::ExprPtr distance_;
  const size_t wanted_;
  Arena arena_;
  expr::EvalFrame frame_;

  size_t asked_ = 0;  // candidates of the last search
  vectors::Candidates candidates_;
  size_t next_ = 0;
  std::unordered_set<int64_t> seen_;
  size_t gone_ = 0;
  struct Given {
    std::string key;
    double bound;  // its row is not nearer than this
  };
  std::deque<Given> given_;                // the keys of the last step that the scan has not passed
  bool done_ = false;                      // a key was needless, and so are all later ones
  std::priority_queue<double> distances_;  // the smallest of the rows that the scan gave out
};

// The operand of a distance that is the same for all rows; null: there is none.
const expr::ExprPtr* FixedOperand(const expr::Expr& distance) {
  for (const expr::ExprPtr& operand : distance.args()) {
    if (operand->same_for_all_rows()) return &operand;
  }
  return nullptr;
}

}  // namespace

bool IsDistanceOf(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                  const expr::Expr& order, const SortKey& key) {
  if (key.descending || key.nulls_first || order.node() != expr::Node::kCall ||
      order.name() != NamesOf(index.metric).function) {
    return false;
  }
  const bool of_column = std::ranges::any_of(order.args(), [&](const expr::ExprPtr& operand) {
    return operand->node() == expr::Node::kColumn &&
           table.schema->column(operand->index()).id == index.columns[0];
  });
  return of_column && FixedOperand(order) != nullptr;
}

Result<std::unique_ptr<RankedKeys>> StartNearestRows(const Sources& sources, const ScanSpec& scan,
                                                     const RunContext& context, size_t wanted) {
  const catalog::TableInfo& table = *scan.table;
  const catalog::IndexInfo& index = table.indexes[scan.ranking->index];
  const DataType type = table.schema->column(*table.schema->FindById(index.columns[0])).type;
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources, context, &arena);
  KDB_ASSIGN_OR_RETURN(expr::ExprPtr distance, expr::Fold(scan.ranking->order, frame, false));
  // If the vector is invalid, the first row reports the error.
  const expr::ExprPtr* const vector = FixedOperand(*distance);
  if (sources.vectors == nullptr || vector == nullptr || (*vector)->type() != type ||
      (*vector)->constant().null()) {
    return std::unique_ptr<RankedKeys>();
  }
  std::vector<float> components(type.dimension);
  std::memcpy(components.data(), (*vector)->constant().datum().text().data(),
              components.size() * sizeof(float));
  std::string scope;
  AppendVisiblePrefix(table, context, &scope);
  vectors::IndexPart part{{}, type.dimension, index.metric};
  AppendVisibleEntries(table, index, context, &part.prefix);
  return std::unique_ptr<RankedKeys>(std::make_unique<NearestRows>(
      sources, context, std::move(scope), std::move(part),
      vectors::QueryVector(components, index.metric), std::move(distance), wanted));
}

}  // namespace kalamdb::query

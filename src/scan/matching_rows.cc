#include "scan/matching_rows.h"

#include <algorithm>
#include <optional>

#include "expr/ts_language.h"
#include "scan/best_matches.h"
#include "scan/index_range.h"
#include "scan/row_rules.h"
#include "scan/visibility.h"
#include "types/type_marks.h"

namespace kalamdb::query {
namespace {

// Of a call of TS_RANK: 1 where it begins with weights.
size_t DocumentArg(const expr::Expr& rank) {
  return IsFullTextType(rank.args()[0]->type()) ? 0 : 1;
}

class MatchingRows final : public RankedKeys {
 public:
  MatchingRows(const Sources& sources, const RunContext& context)
      : sources_(sources), context_(context), frame_(MakeFrame(sources, context, &arena_)) {}

  // False: the index is of no use for this run.
  Result<bool> Start(const ScanSpec& scan) {
    const Datum text = expr::EvalPaid(*scan.path.keys[0], frame_);
    if (!frame_.error.ok()) return frame_.error;
    KDB_ASSIGN_OR_RETURN(query_, expr::ParseTsQuery(text.null ? "" : text.text()));
    if (query_.parts.empty()) return true;
    if (MatchesWithoutWords(query_)) return false;
    const catalog::TableInfo& table = *scan.table;
    AppendVisiblePrefix(table, context_, &scope_);
    const catalog::IndexInfo& index = table.indexes[scan.path.index];
    AppendVisibleEntries(table, index, context_, &entries_);
    context_.view.ForEachOwnKey(scope_, [this](const std::string& key) { own_.push_back(key); });
    if (!frame_.Spend(kUnitsPerRow * own_.size())) return frame_.error;
    // Ranking can fail, and an error must not reveal a row that a policy hides.
    ranked_ =
        scan.ranking != nullptr && (scan.ranking->by_key() || !PoliciesApply(table, context_));
    if (ranked_) {
      KDB_ASSIGN_OR_RETURN(ranked_, ReadRanking(*scan.ranking));
    }
    walk_.emplace(sources_, context_.view.snapshot(), entries_, index, query_, frame_);
    const bool fits = walk_->Open();
    if (!frame_.error.ok()) return frame_.error;
    if (ranked_) {
      const BestMatches::Order order{ranking_ ? &*ranking_ : nullptr, scan.ranking->keys_descend};
      best_.emplace(&*walk_, order, own_rows(), wanted_, sources_.memory);
    } else if (scan.by_key && walk_->numbered()) {
      best_.emplace(&*walk_, BestMatches::Order{}, own_rows(), kKeysOfFirstPass, sources_.memory);
    }
    return fits;
  }

  Result<Step> Next(std::vector<std::string>* keys) override {
    if (walk_) ranked_ ? NextBest(keys) : NextUnranked(keys);
    if (!frame_.error.ok()) return frame_.error;
    return keys->empty() ? Step::kDone : Step::kKeys;
  }
  bool StillNeeds(const std::string&) override {
    return !ranked_ || !ties_by_key_ || accepted_ < wanted_;
  }
  Status Accept(const StoredRow&) override {
    if (given_ > 0) ++accepted_;  // those before are the transaction's own, whose rank is not known
    return {};
  }
  [[nodiscard]] bool HasReturned(const std::string&, int64_t) const override { return false; }

 private:
  static constexpr uint64_t kMostKeysAtOnce = 256, kKeysOfFirstPass = 4096;

  [[nodiscard]] BestMatches::OwnRows own_rows() const {
    return {&context_.view, scope_, !own_.empty()};
  }

  // False: an argument is NULL or negative, and all matches are needed.
  Result<bool> ReadRanking(const Ranking& ranking) {
    const Datum limit = ranking.limit->Eval(frame_);
    const Datum offset =
        ranking.offset != nullptr ? ranking.offset->Eval(frame_) : Datum::BigInt(0);
    if (!frame_.error.ok()) return frame_.error;
    if (limit.null || offset.null || limit.i < 0 || offset.i < 0) return false;
    wanted_ = static_cast<uint64_t>(limit.i) + static_cast<uint64_t>(offset.i);
    ties_by_key_ = ranking.ties_by_key;
    if (ranking.by_key()) return true;
    std::vector<Datum> args;
    const size_t document = DocumentArg(*ranking.order);
    for (const expr::ExprPtr& arg : ranking.order->args()) {
      args.push_back(args.size() == document ? Datum::Text("") : expr::EvalPaid(*arg, frame_));
    }
    if (!frame_.error.ok()) return frame_.error;
    if (std::ranges::any_of(args, &Datum::null)) return false;
    KDB_ASSIGN_OR_RETURN(ranking_, expr::TsRanking::Of(ranking.order->name(), document == 1, args));
    return true;
  }

  // The next primary key part; nothing: there is none.
  std::optional<std::string_view> NextCommitted() {
    if (best_) {
      if (best_->Peek() == nullptr) return std::nullopt;
      return best_->Take().key;
    }
    while (walk_->Next()) {
      const std::optional<std::string_view> key = walk_->Key();
      if (key && !own_rows().Has(*key)) return key;
    }
    return std::nullopt;
  }

  void NextUnranked(std::vector<std::string>* keys) {
    // Few at first: a LIMIT may want no more.
    const uint64_t most = std::clamp<uint64_t>(given_, 8, kMostKeysAtOnce);
    while (keys->size() < most && !at_end_) {
      const std::optional<std::string_view> committed = NextCommitted();
      at_end_ = !committed;
      std::string key = at_end_ ? "" : std::string(scope_).append(*committed);
      while (next_own_ < own_.size() && (at_end_ || own_[next_own_] < key)) {
        keys->emplace_back(own_[next_own_++]);
      }
      if (!at_end_) keys->push_back(std::move(key));
    }
    given_ += keys->size();
  }

  void NextBest(std::vector<std::string>* keys) {
    if (next_own_ < own_.size()) {
      keys->assign(own_.begin(), own_.end());
      next_own_ = own_.size();
      return;
    }
    // With enough rows, only those of the same rank as the last can still get before it.
    const bool enough = accepted_ >= wanted_;
    if (enough && (ties_by_key_ || !best_->last())) return;
    // The more rows WHERE has refused, the more are offered at once.
    const uint64_t most =
        enough ? kMostKeysAtOnce
               : std::min(std::max(wanted_ - accepted_, (given_ - accepted_) / 2), kMostKeysAtOnce);
    while (keys->size() < most) {
      const BestMatches::Match* const next = best_->Peek();
      if (next == nullptr || (enough && next->rank != best_->last()->rank)) break;
      keys->push_back(scope_ + best_->Take().key);
    }
    given_ += keys->size();
  }

  const Sources& sources_;
  const RunContext& context_;
  Arena arena_;
  expr::EvalFrame frame_;
  expr::TsQuery query_;
  std::string scope_, entries_;        // prefixes of the owner's rows and postings
  std::optional<PostingWalk> walk_;    // nothing: no row matches
  std::vector<std::string_view> own_;  // keys that the transaction has written, ascending
  size_t next_own_ = 0;
  bool at_end_ = false;  // of the unranked keys
  uint64_t given_ = 0, accepted_ = 0;

  std::optional<expr::TsRanking> ranking_;  // nothing: no rank is needed
  bool ranked_ = false;                     // only the first `wanted_` rows of an order are needed
  uint64_t wanted_ = 0;
  bool ties_by_key_ = false;
  std::optional<BestMatches> best_;  // nothing: rows come in the order of the walk
};

// The text of which `document` is the to_tsvector in the default language, named or not; or null.
const expr::Expr* TextInDefaultLanguage(const expr::Expr& document) {
  if (document.node() != expr::Node::kCall || document.name() != "to_tsvector") return nullptr;
  const std::vector<expr::ExprPtr>& args = document.args();
  const bool is_default =
      args.size() == 1 ||
      (args[0]->node() == expr::Node::kConstant && !args[0]->constant().null() &&
       args[0]->constant().datum().text() == expr::kDefaultLanguage);
  return is_default ? args.back().get() : nullptr;
}

// Whether two expressions are the same, but for naming the default language.
bool IsSameDocument(const expr::Expr& a, const expr::Expr& b) {
  const expr::Expr* const text_a = TextInDefaultLanguage(a);
  const expr::Expr* const text_b = TextInDefaultLanguage(b);
  if (text_a != nullptr && text_b != nullptr)
    return FingerprintOf(*text_a) == FingerprintOf(*text_b);
  if (a.node() == expr::Node::kCall && b.node() == expr::Node::kCall && a.name() == b.name() &&
      (a.name() == "setweight" || a.name() == "||") && MarkOf(a.type()) == TypeMark::kTsVector) {
    return std::ranges::equal(
        a.args(), b.args(),
        [](const expr::ExprPtr& x, const expr::ExprPtr& y) { return IsSameDocument(*x, *y); });
  }
  return FingerprintOf(a) == FingerprintOf(b);
}

}  // namespace

expr::ExprPtr QueryToMatch(const catalog::IndexInfo& index, const expr::Expr& condition) {
  if (condition.node() != expr::Node::kCall || condition.name() != "@@") return nullptr;
  const size_t at = MarkOf(condition.args()[0]->type()) == TypeMark::kTsQuery ? 0 : 1;
  const expr::ExprPtr& query = condition.args()[at];
  if (!query->same_for_all_rows()) return nullptr;
  const expr::Expr& searched = *condition.args()[1 - at];
  const expr::Expr& indexed = *index.terms[0].expr;
  if (MarkOf(searched.type()) == TypeMark::kTsVector) {
    return IsSameDocument(searched, indexed) ? query : nullptr;
  }
  // A text on the left stands for its to_tsvector, and one on the right for its plainto_tsquery.
  const expr::Expr* const text = TextInDefaultLanguage(indexed);
  if (text == nullptr || FingerprintOf(*text) != FingerprintOf(searched)) return nullptr;
  if (MarkOf(query->type()) == TypeMark::kTsQuery) return query;
  Result<expr::ExprPtr> words = expr::MakeCall("plainto_tsquery", {query});
  return words.ok() ? words.Take() : nullptr;
}

bool IsRankOf(const ScanSpec& scan, const expr::Expr& order, const SortKey& key) {
  if (!key.descending || order.node() != expr::Node::kCall ||
      !order.name().starts_with("ts_rank")) {
    return false;
  }
  const std::vector<expr::ExprPtr>& args = order.args();
  const size_t document = DocumentArg(order);
  for (size_t i = 0; i < args.size(); ++i) {
    if (i != document && !args[i]->same_for_all_rows()) return false;
  }
  return IsSameDocument(*args[document], *scan.table->indexes[scan.path.index].terms[0].expr) &&
         FingerprintOf(*args[document + 1]) == FingerprintOf(*scan.path.keys[0]);
}

Result<std::unique_ptr<RankedKeys>> StartMatchingRows(const Sources& sources, const ScanSpec& scan,
                                                      const RunContext& context) {
  // Every match is ranked before the first row is known: a worker would too often begin again.
  if (scan.ranking != nullptr && context.must_be_short()) {
    return Status(ErrorCode::kNeedsWorker, "a search of an index");
  }
  std::unique_ptr<RankedKeys> none;
  if (!IsComplete(scan.table->indexes[scan.path.index], context.view)) return none;
  auto rows = std::make_unique<MatchingRows>(sources, context);
  KDB_ASSIGN_OR_RETURN(const bool useful, rows->Start(scan));
  return useful ? std::unique_ptr<RankedKeys>(std::move(rows)) : std::move(none);
}

}  // namespace kalamdb::query

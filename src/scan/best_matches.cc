#include "scan/best_matches.h"

#include <algorithm>
#include <functional>

namespace kalamdb::query {
namespace {

// The fewest matches that one pass keeps. The smaller number applies where ranks save key look-ups.
constexpr uint64_t kFewest = 512, kFewestLookedUp = 16;
constexpr size_t kMostBytes = 16 << 20;
constexpr size_t kNumberedAtOnce = 8192;

}  // namespace

const BestMatches::Match* BestMatches::Peek() {
  if (best_.empty() && !has_all_) FindNextBest();
  return best_.empty() ? nullptr : &best_.back();
}

const BestMatches::Match& BestMatches::Take() {
  ++taken_;
  last_ = std::move(best_.back());
  best_.pop_back();
  return *last_;
}

void BestMatches::FindNextBest() {
  const bool looks_up = walk_.numbered();
  room_ = std::max(
      {looks_up && before_.ranking != nullptr ? kFewestLookedUp : kFewest, wanted_, 16 * taken_});
  bytes_ = 0;
  is_full_ = false;
  for (walk_.Rewind(); walk_.Next();) {
    const float rank = before_.ranking != nullptr ? walk_.Rank(*before_.ranking) : 0;
    if ((last_ && rank > last_->rank) || (is_full_ && rank < best_.front().rank)) continue;
    if (!looks_up) {
      Offer(rank, *walk_.Key());
      continue;
    }
    numbered_.push_back({rank, walk_.number()});
    if (numbered_.size() == kNumberedAtOnce) OfferNumbered();
  }
  OfferNumbered();
  has_all_ = !is_full_;
  std::sort(best_.rbegin(), best_.rend(), before_);
}

void BestMatches::OfferNumbered() {
  std::ranges::stable_sort(numbered_, std::greater(), &Numbered::rank);
  for (const Numbered& match : numbered_) {
    if (is_full_ && match.rank < best_.front().rank) break;
    if (const auto key = walk_.KeyOf(match.number)) Offer(match.rank, *key);
  }
  numbered_.clear();
}

void BestMatches::Offer(float rank, std::string_view key) {
  if (last_ && (key == last_->key || before_(rank, key, *last_))) return;
  if (own_.Has(key)) return;
  is_full_ = is_full_ || best_.size() >= room_ || bytes_ >= kMostBytes ||
             !memory_.Hold(2 * bytes_);  // the vector grows by doubling
  if (is_full_) {
    if (!before_(rank, key, best_.front())) return;
    std::pop_heap(best_.begin(), best_.end(), before_);
    best_.pop_back();
  }
  bytes_ += sizeof(Match) + key.size();
  best_.push_back({rank, std::string(key)});
  std::push_heap(best_.begin(), best_.end(), before_);
}

}  // namespace kalamdb::query

// The committed documents of a PostingWalk by rank, and those of one rank by primary key. One pass
// over all matches finds the next few; each pass keeps more than the one before.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scan/posting_walk.h"
#include "storage/read_view.h"

namespace kalamdb::query {

// Its arguments must outlive it. After each call, check the frame of the walk for an error.
class BestMatches {
 public:
  struct Match {
    float rank;
    std::string key;  // primary key part
  };
  struct Order {
    const expr::TsRanking* ranking;  // null: all have one rank
    bool keys_descend;

    // Whether a match of this rank and key comes before `other`.
    bool operator()(float rank, std::string_view key, const Match& other) const {
      if (rank != other.rank) return rank > other.rank;
      return keys_descend ? key > other.key : key < other.key;
    }
    bool operator()(const Match& a, const Match& b) const { return (*this)(a.rank, a.key, b); }
  };
  // The rows that the transaction has written. The index does not know them, so they are left out.
  struct OwnRows {
    const storage::ReadView* view;
    std::string_view scope;  // storage::OwnerPrefix
    bool any;

    [[nodiscard]] bool Has(std::string_view key) const {
      return any && view->Replaces(std::string(scope).append(key));
    }
  };

  // `wanted`: how many are likely to be taken. If `memory` has no room for them, more passes run.
  BestMatches(PostingWalk* walk, Order order, OwnRows own, uint64_t wanted, MemoryBudget* memory)
      : walk_(*walk), before_(order), own_(own), wanted_(wanted), memory_(memory) {}

  // The best match that was not taken yet; null: there is none.
  const Match* Peek();
  // Takes what Peek has given.
  const Match& Take();
  // What was taken last.
  [[nodiscard]] const std::optional<Match>& last() const { return last_; }

 private:
  struct Numbered {
    float rank;
    uint64_t number;
  };

  void FindNextBest();
  // Looks up the keys of the matches in `numbered_` that can be among the best, and offers them.
  void OfferNumbered();
  void Offer(float rank, std::string_view key);

  PostingWalk& walk_;
  const Order before_;
  const OwnRows own_;
  const uint64_t wanted_;
  MemoryClaim memory_;
  uint64_t taken_ = 0;
  std::optional<Match> last_;
  // Not taken yet. During a pass a heap with the worst first; afterwards sorted, the best last.
  std::vector<Match> best_;
  bool has_all_ = false;  // no match lies behind `best_`

  // State of the current pass.
  uint64_t room_ = 0;               // in `best_`
  size_t bytes_ = 0;                // of all that went into `best_`
  bool is_full_ = false;            // a match has found no room
  std::vector<Numbered> numbered_;  // whose keys are not looked up yet
};

}  // namespace kalamdb::query

// ORDER BY with LIMIT, answered by an index: the scan returns a set of rows that includes the first
// rows of that order, and the caller sorts them as usual.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "scan/scan.h"
#include "scan/sort.h"

namespace kalamdb::query {

struct Ranking {
  size_t index = 0;             // of TableInfo::indexes
  expr::ExprPtr order;          // what the rows are ordered by first
  expr::ExprPtr limit, offset;  // BIGINT; `offset` may be null
  bool ties_by_key = false;     // rows that tie in `order` may come in the order of their keys
  bool keys_descend = false;    // `order` is the primary key, descending

  // For a full-text index: whether `order` is the primary key instead of a rank.
  [[nodiscard]] bool by_key() const { return order->node() == expr::Node::kColumn; }
};

// Whether the table has an index that ranks.
bool CanRank(const catalog::TableInfo& table);
// Null: no index knows this order, or the scan's path is better. `limit` may be null.
std::shared_ptr<const Ranking> ChooseRanking(const ScanSpec& scan, const expr::ExprPtr& order,
                                             const SortKey& key, const expr::ExprPtr& limit,
                                             const expr::ExprPtr& offset, bool ties_by_key);

// The keys of the rows that a ranked scan looks at, best first. For one run.
class RankedKeys {
 public:
  virtual ~RankedKeys() = default;

  enum class Step : uint8_t {
    kKeys,   // here are some more
    kDone,   // no other row comes before the last that is wanted
    kGaveUp  // the index cannot tell: the scan has to look at all rows that it was not given
  };
  // Appends keys of kRows. None comes twice.
  virtual Result<Step> Next(std::vector<std::string>* keys) = 0;
  // Asked before the row of a key is looked at, in the order of the keys. False: the rows before it
  // have made it needless. How many keys come together depends on hidden rows, so without this an
  // expression that fails on a needless row would tell of them.
  virtual bool StillNeeds(const std::string& key) = 0;
  // Called when the scan returns the row of one of the keys.
  virtual Status Accept(const StoredRow& row) = 0;
  // Whether Next has given the row with this key and _seq.
  [[nodiscard]] virtual bool HasReturned(const std::string& key, int64_t seq) const = 0;
};

// Null: this run is faster without the index. `sources`, `scan` and `context` must outlive the
// result; the context has a meter and a snapshot. `range`: the range of the scan's path.
Result<std::unique_ptr<RankedKeys>> StartRanking(const Sources& sources, const ScanSpec& scan,
                                                 const storage::RowRange& range,
                                                 const RunContext& context);

}  // namespace kalamdb::query

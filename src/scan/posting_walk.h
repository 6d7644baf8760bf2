// Walks the documents that match a query, by the postings of a full-text index alone
// (catalog/postings.h), in the order of their primary keys, or of their numbers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "binder/context.h"
#include "expr/full_text.h"
#include "scan/entry_window.h"

namespace kalamdb::query {

// Whether a document may match that has none of the query's words. Postings cannot find those.
bool MatchesWithoutWords(const expr::TsQuery& query);

// Its arguments must outlive it. `frame` is charged for the work, and receives errors.
class PostingWalk {
 public:
  // `entries`: storage::IndexPrefix of `index`. `query` is not empty, and not MatchesWithoutWords.
  PostingWalk(const Sources& sources, const storage::Snapshot* snapshot, std::string_view entries,
              const catalog::IndexInfo& index, const expr::TsQuery& query, expr::EvalFrame& frame);
  ~PostingWalk();

  // Call it first. False: the postings of the query's prefixes, or the first blocks of its words,
  // do not fit into memory.
  bool Open();
  // Back to before the first document.
  void Rewind();
  // False at the end, and when `frame` has failed.
  bool Next();
  [[nodiscard]] bool numbered() const { return index_.numbered; }
  // The primary key part of the current document; see KeyOf.
  std::optional<std::string_view> Key() {
    return numbered() ? KeyOf(number()) : std::string_view(key_);
  }
  // The number of the current document, in a numbered index.
  [[nodiscard]] uint64_t number() const { return LoadBigEndian64(key_.data()); }
  // The primary key part of a number, valid until the next call. Cheapest in ascending order.
  // Nothing: `frame` has failed, or the row is gone. A row leaves postings behind when the version
  // of the stemmer has changed since it was written.
  std::optional<std::string_view> KeyOf(uint64_t number);
  float Rank(const expr::TsRanking& ranking) { return matcher_.Rank(document_, ranking); }

 private:
  class List;

  // Moves the lists of a query part to `key_`. Returns the lowest key from there on that the part
  // may match; nothing: the part has no more matches.
  std::optional<std::string_view> Earliest(size_t part);
  void ReadDocument();
  // Asks whether the lists may hold this many more bytes. If not, Open returns false; after Open,
  // `frame_` fails.
  bool Hold(size_t bytes);
  [[nodiscard]] bool goes_on() const { return fits_ && frame_.error.ok(); }

  WindowSource source_;
  const std::string_view entries_;
  const catalog::IndexInfo& index_;
  const expr::TsQuery& query_;
  expr::EvalFrame& frame_;
  expr::TsMatcher matcher_;
  const std::vector<bool> wordless_;  // by part: MatchesWithoutWords
  std::vector<List> lists_;           // one for each different word, ascending
  std::vector<size_t> list_of_;       // by part
  EntryWindow keys_;                  // from numbers to primary keys
  uint64_t looked_up_ = 0;            // the number that `keys_` was moved to
  MemoryClaim memory_;
  size_t bytes_ = 0;         // that the lists hold
  size_t prefix_bytes_ = 0;  // of the postings of prefixes
  bool open_ = false, fits_ = true;
  std::string key_;
  bool on_document_ = false;
  expr::TsVector document_;  // with the query's lexemes alone
};

}  // namespace kalamdb::query

#include "query/posting_walk.h"

#include <algorithm>
#include <map>

#include "catalog/postings.h"
#include "storage/keys.h"

namespace kalamdb::query {
namespace {

// Of a WorkMeter.
constexpr uint64_t kUnitsPerPosting = 200, kUnitsPerSeek = 4000, kUnitsPerDocument = 200;
// Of the postings of all prefixes of a query.
constexpr size_t kPrefixBytes = 16 << 20;

std::vector<bool> WordlessParts(const expr::TsQuery& query) {
  using Op = expr::TsQuery::Op;
  std::vector<bool> wordless;
  for (const expr::TsQuery::Part& part : query.parts) {
    if (part.op == Op::kWord || part.op == Op::kNot) {
      wordless.push_back(part.op == Op::kNot);
      continue;
    }
    const bool left = wordless[part.left], right = wordless[part.right];
    wordless.push_back(part.op == Op::kOr ? left || right : left && right);
  }
  return wordless;
}

}  // namespace

bool MatchesWithoutWords(const expr::TsQuery& query) {
  return !query.parts.empty() && WordlessParts(query).back();
}

// The postings of one word of the query, by key. Those of a lexeme lie so in the store; those of a
// prefix are of many lexemes, and are sorted in memory.
class PostingWalk::List {
 public:
  List(std::string_view word, storage::Iterator postings, std::string begin)
      : word_(word),
        postings_(std::move(postings)),
        seek_(std::move(begin)),
        shared_(seek_.size()) {}

  // Of a prefix. Adds to `bytes` what it keeps; false when that has become too much.
  bool Load(expr::EvalFrame& frame, MemoryClaim* memory, size_t* bytes) {
    loaded_ = true;
    for (postings_.SeekToFirst(); postings_.Valid(); postings_.Next()) {
      const std::string_view entry = postings_.key().substr(shared_ - word_.size());
      const std::string_view value = postings_.value();
      *bytes += sizeof(Kept) + entry.size() + value.size();
      if (*bytes > kPrefixBytes || !memory->Hold(2 * *bytes)) return false;
      if (!frame.Spend(2 * kUnitsPerPosting)) return true;
      const size_t lexeme = std::min(entry.find(catalog::kLexemeEnd), entry.size() - 1);
      kept_.push_back({static_cast<uint32_t>(bytes_.size()), static_cast<uint16_t>(lexeme),
                       static_cast<uint16_t>(entry.size() - lexeme - 1),
                       static_cast<uint16_t>(value.size())});
      bytes_.append(entry).append(value);
    }
    frame.Fail(postings_.status());
    std::stable_sort(kept_.begin(), kept_.end(),
                     [this](const Kept& a, const Kept& b) { return KeyOf(a) < KeyOf(b); });
    return true;
  }

  void Rewind() {
    next_ = 0;
    placed_ = false;
  }

  // To the first posting at or behind `key`, never backwards. Its key; nothing: there is none.
  std::optional<std::string_view> MoveTo(std::string_view key, expr::EvalFrame& frame) {
    if (loaded_) {
      while (next_ < kept_.size() && KeyOf(kept_[next_]) < key) ++next_;
      return next_ < kept_.size() ? std::optional(KeyOf(kept_[next_])) : std::nullopt;
    }
    // A step costs a twentieth of a seek. Where steps did not get there, fewer are tried next time.
    constexpr int kManySteps = 24, kFewSteps = 3;
    int steps = 0;
    for (; placed_ && steps < patience_ && at_ && *at_ < key; ++steps) {
      postings_.Next();
      Look(frame);
    }
    if (!placed_ || (at_ && *at_ < key)) {
      seek_.resize(shared_);
      postings_.Seek(seek_.append(key));
      Look(frame);
      if (std::exchange(placed_, true)) patience_ = ++seeks_ % 8 == 0 ? kManySteps : kFewSteps;
      if (!frame.Spend(kUnitsPerSeek)) return std::nullopt;
    } else if (steps > 1) {
      patience_ = kManySteps;
    }
    return frame.Spend(kUnitsPerPosting * static_cast<uint64_t>(steps)) ? at_ : std::nullopt;
  }

  // Calls visit(lexeme, value) for the postings of `key`, to which it was moved.
  template <typename Visit>
  void ForEachOf(std::string_view key, const Visit& visit) const {
    if (!loaded_ && at_ == key) visit(word_, postings_.value());
    for (size_t i = next_; i < kept_.size() && KeyOf(kept_[i]) == key; ++i) {
      const Kept& k = kept_[i];
      const std::string_view bytes = std::string_view(bytes_).substr(k.begin);
      visit(bytes.substr(0, k.lexeme), bytes.substr(k.lexeme + 1U + k.key, k.value));
    }
  }

 private:
  struct Kept {
    uint32_t begin;               // in bytes_
    uint16_t lexeme, key, value;  // lengths
  };
  [[nodiscard]] std::string_view KeyOf(const Kept& k) const {
    return {bytes_.data() + k.begin + k.lexeme + 1, k.key};
  }
  void Look(expr::EvalFrame& frame) {
    if (postings_.Valid()) {
      at_ = postings_.key().substr(shared_);
    } else {
      at_.reset();
      frame.Fail(postings_.status());
    }
  }

  std::string_view word_;
  storage::Iterator postings_;
  std::string seek_;
  size_t shared_;  // bytes that all keys of `postings_` begin with
  bool placed_ = false;
  std::optional<std::string_view> at_;
  int patience_ = 8;
  unsigned seeks_ = 0;

  bool loaded_ = false;
  std::string bytes_;
  std::vector<Kept> kept_;
  size_t next_ = 0;
};

PostingWalk::PostingWalk(const Sources& sources, const storage::Snapshot* snapshot,
                         std::string_view entries, const expr::TsQuery& query,
                         expr::EvalFrame& frame)
    : sources_(sources),
      snapshot_(snapshot),
      entries_(entries),
      query_(query),
      frame_(frame),
      matcher_(query, frame),
      wordless_(WordlessParts(query)),
      list_of_(query.parts.size()),
      memory_(sources.memory) {}

PostingWalk::~PostingWalk() = default;

bool PostingWalk::Open() {
  std::map<std::pair<std::string_view, bool>, std::vector<size_t>> words;
  for (size_t i = 0; i < query_.parts.size(); ++i) {
    const expr::TsQuery::Part& part = query_.parts[i];
    if (part.op == expr::TsQuery::Op::kWord) words[{part.word, part.prefix}].push_back(i);
  }
  lists_.reserve(words.size());
  size_t bytes = 0;
  for (const auto& [word, parts] : words) {
    if (!frame_.error.ok() || !frame_.Spend(4 * kUnitsPerSeek)) break;
    const auto& [text, prefix] = word;
    std::string begin = std::string(entries_).append(text);
    if (!prefix) begin.push_back(catalog::kLexemeEnd);
    for (const size_t part : parts) list_of_[part] = lists_.size();
    lists_.emplace_back(text,
                        sources_.store->NewIterator(storage::Family::kSeqs, begin,
                                                    storage::PrefixEnd(begin), snapshot_),
                        begin);
    if (prefix && !lists_.back().Load(frame_, &memory_, &bytes)) return false;
  }
  return true;
}

void PostingWalk::Rewind() {
  for (List& list : lists_) list.Rewind();
  key_.clear();
  on_document_ = false;
}

std::optional<std::string_view> PostingWalk::Earliest(size_t index) {
  const expr::TsQuery::Part& part = query_.parts[index];
  if (wordless_[index]) return key_;
  if (part.op == expr::TsQuery::Op::kWord) return lists_[list_of_[index]].MoveTo(key_, frame_);
  const std::optional<std::string_view> left = Earliest(part.left), right = Earliest(part.right);
  if (part.op == expr::TsQuery::Op::kOr)
    return left && right ? std::min(left, right) : left ? left : right;
  return left && right ? std::max(left, right) : std::nullopt;
}

bool PostingWalk::Next() {
  while (frame_.error.ok() && frame_.Spend(expr::kUnitsPerNode * query_.parts.size())) {
    if (std::exchange(on_document_, false)) key_.push_back('\0');  // the first key behind it
    const std::optional<std::string_view> earliest = Earliest(query_.parts.size() - 1);
    if (!earliest) return false;
    if (*earliest != key_) {
      key_ = *earliest;
      continue;
    }
    on_document_ = true;
    ReadDocument();
    if (matcher_.Matches(document_)) return frame_.error.ok();
  }
  return false;
}

void PostingWalk::ReadDocument() {
  using Lexeme = expr::TsVector::Lexeme;
  std::vector<Lexeme>& lexemes = document_.lexemes;
  lexemes.clear();
  for (List& list : lists_) {
    list.MoveTo(key_, frame_);
    list.ForEachOf(key_, [&](std::string_view text, std::string_view value) {
      Lexeme& lexeme = lexemes.emplace_back();
      lexeme.text = text;
      if (!catalog::ReadPosting(value, &document_, &lexeme)) {
        frame_.Fail(Corruption("an entry of a full-text index is damaged"));
      }
    });
  }
  if (!frame_.Spend(kUnitsPerDocument * lexemes.size())) return;
  // A prefix may have the lexemes of other words.
  if (std::ranges::adjacent_find(lexemes, std::ranges::greater_equal(), &Lexeme::text) !=
      lexemes.end()) {
    std::ranges::sort(lexemes, {}, &Lexeme::text);
    const auto same = [](const Lexeme& a, const Lexeme& b) { return a.text == b.text; };
    lexemes.erase(std::unique(lexemes.begin(), lexemes.end(), same), lexemes.end());
  }
}

}  // namespace kalamdb::query

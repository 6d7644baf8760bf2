#include "scan/posting_walk.h"

#include <algorithm>
#include <map>
#include <memory>

#include "catalog/postings.h"
#include "storage/block.h"
#include "storage/keys.h"

namespace kalamdb::query {
namespace {

// In the units of a WorkMeter.
constexpr uint64_t kUnitsPerKept = 200, kUnitsPerDocument = 200;
// The windows of a query with so few words keep their iterators (entry_window.h).
constexpr size_t kFewWords = 4;
// How far one window reads ahead, and all windows of a query together. Reading ahead must never
// make the query run out of memory.
constexpr size_t kWindowBytes = 32 << 10, kBytesOfAllWindows = MemoryClaim::kFreeBytes / 2;
// Of the postings of all prefixes of a query.
constexpr size_t kPrefixBytes = 16 << 20;

Status DamagedEntry() { return Corruption("an entry of a full-text index is damaged"); }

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

// The postings of one word of the query, by key. The store has those of a lexeme in this order.
// Those of a prefix belong to many lexemes, and are sorted in memory.
class PostingWalk::List {
 public:
  // `scope`: what the keys begin with before their lexeme.
  List(PostingWalk* walk, std::string_view scope, std::string_view word, bool is_prefix,
       uint64_t keys_of_block)
      : walk_(*walk),
        frame_(walk->frame_),
        word_(word),
        keys_of_block_(keys_of_block),
        entries_(&walk->source_,
                 std::string(scope).append(word).append(is_prefix ? 0 : 1, catalog::kLexemeEnd)) {}

  // Of a prefix. False when what all lists keep has become too much.
  bool Load() {
    loaded_ = true;
    bool has_long_values = false;
    const auto keep = [&](std::string_view lexeme, std::string_view key, std::string_view value) {
      if (value != catalog::kLiesApart) return Keep(lexeme, key, value);
      has_long_values = true;
      return true;
    };
    if (!ForEachPosting(keep)) return false;
    if (has_long_values && !LongValues(/*is_prefix=*/true)->ForEachPosting(keep)) return false;
    std::stable_sort(kept_.begin(), kept_.end(),
                     [this](const Kept& a, const Kept& b) { return KeyOf(a) < KeyOf(b); });
    return true;
  }

  void Rewind() {
    next_ = 0;
    on_member_ = false;
    entries_.Rewind();
    if (long_values_ != nullptr) long_values_->Rewind();
  }

  // To the first posting at or behind `key`, never backwards. Its key; nothing: there is none.
  std::optional<std::string_view> MoveTo(std::string_view key) {
    if (!walk_.goes_on()) return std::nullopt;
    if (loaded_) {
      while (next_ < kept_.size() && KeyOf(kept_[next_]) < key) ++next_;
      return next_ < kept_.size() ? std::optional(KeyOf(kept_[next_])) : std::nullopt;
    }
    if (keys_of_block_ == 0) {
      return entries_.MoveTo(key) ? std::optional(entries_.key()) : std::nullopt;
    }
    return MoveToMember(key) ? std::optional(member_key()) : std::nullopt;
  }

  // Calls visit(lexeme, value) for the postings of `key`, to which it was moved.
  template <typename Visit>
  void ForEachOf(std::string_view key, const Visit& visit) {
    if (loaded_) {
      for (size_t i = next_; i < kept_.size() && KeyOf(kept_[i]) == key; ++i) {
        const Kept& k = kept_[i];
        const std::string_view bytes = std::string_view(bytes_).substr(k.begin);
        visit(bytes.substr(0, k.lexeme), bytes.substr(size_t{k.lexeme} + k.key, k.value));
      }
    } else if (keys_of_block_ != 0) {
      if (!on_member_ || member_key() != key) return;
      if (block_.value() != catalog::kLiesApart) return visit(word_, block_.value());
      if (long_values_ == nullptr) long_values_ = LongValues(/*is_prefix=*/false);
      if (long_values_->MoveTo(key) != key) return frame_.Fail(DamagedEntry());
      long_values_->ForEachOf(key, visit);
    } else if (entries_.on_entry() && entries_.key() == key) {
      visit(word_, entries_.value());
    }
  }

 private:
  struct Kept {
    uint32_t begin;               // in bytes_
    uint16_t lexeme, key, value;  // lengths
  };
  [[nodiscard]] std::string_view KeyOf(const Kept& k) const {
    return {bytes_.data() + k.begin + k.lexeme, k.key};
  }
  // The postings of the same word that lie apart from their blocks.
  std::unique_ptr<List> LongValues(bool is_prefix) {
    return std::make_unique<List>(&walk_, catalog::PrefixOfLongValues(walk_.entries_), word_,
                                  is_prefix, 0);
  }
  // Of a prefix: calls visit(lexeme, key, value). False as soon as that returns false.
  template <typename Visit>
  bool ForEachPosting(const Visit& visit) {
    std::string entry;
    for (bool more = entries_.MoveTo(""); more && walk_.goes_on(); more = entries_.Next()) {
      entry.assign(word_).append(entries_.key());
      const size_t end = std::min(entry.find(catalog::kLexemeEnd), entry.size() - 1);
      const std::string_view lexeme(entry.data(), end),
          key = std::string_view(entry).substr(end + 1);
      if (keys_of_block_ != 0) {
        for (EnterBlock(key); NextMember(0);) {
          if (!visit(lexeme, member_key(), block_.value())) return false;
        }
      } else if (!visit(lexeme, key, entries_.value())) {
        return false;
      }
    }
    return true;
  }
  bool Keep(std::string_view lexeme, std::string_view key, std::string_view value) {
    const size_t bytes = sizeof(Kept) + lexeme.size() + key.size() + value.size();
    walk_.prefix_bytes_ += bytes;
    // The containers grow by doubling.
    if (walk_.prefix_bytes_ > kPrefixBytes || !walk_.Hold(2 * bytes)) return false;
    kept_.push_back({static_cast<uint32_t>(bytes_.size()), static_cast<uint16_t>(lexeme.size()),
                     static_cast<uint16_t>(key.size()), static_cast<uint16_t>(value.size())});
    bytes_.append(lexeme).append(key).append(value);
    (void)frame_.Spend(kUnitsPerKept);  // Load sees a failure
    return true;
  }

  // `key` is empty, or the key of a row, or such a key and one byte more.
  bool MoveToMember(std::string_view key) {
    uint64_t wanted = key.size() < sizeof(uint64_t) ? 0 : LoadBigEndian64(key.data());
    const bool exists = key.size() <= sizeof(uint64_t) || ++wanted != 0;
    if (exists && on_member_) {
      if (first_ + block_.number() >= wanted) return true;
      if (wanted - first_ < keys_of_block_) return NextMember(wanted) || MoveToLaterBlock();
    }
    on_member_ = false;
    if (!exists || !entries_.MoveTo(key)) return false;
    EnterBlock(entries_.key());
    return NextMember(wanted) || MoveToLaterBlock();
  }
  bool MoveToLaterBlock() {
    while (walk_.goes_on() && entries_.Next()) {
      EnterBlock(entries_.key());
      if (NextMember(0)) return true;
    }
    return false;
  }
  // The current entry, which lies under `last`. It has no members when it is damaged.
  void EnterBlock(std::string_view last) {
    block_ = storage::BlockReader();
    if (last.size() != sizeof(uint64_t)) return frame_.Fail(DamagedEntry());
    first_ = LoadBigEndian64(last.data()) & ~(keys_of_block_ - 1);
    block_ = storage::BlockReader(entries_.value());
  }
  // Within the block, to the next member whose key is `wanted` or more.
  bool NextMember(uint64_t wanted) {
    do {
      on_member_ = block_.Next();
    } while (on_member_ && first_ + block_.number() < wanted);
    if (!on_member_ && block_.damaged()) frame_.Fail(DamagedEntry());
    StoreFixed(member_key_, std::byteswap(first_ + block_.number()));
    return on_member_;
  }
  [[nodiscard]] std::string_view member_key() const { return {member_key_, sizeof(member_key_)}; }

  PostingWalk& walk_;
  expr::EvalFrame& frame_;
  std::string_view word_;
  uint64_t keys_of_block_;  // 0: each posting is an entry
  EntryWindow entries_;

  storage::BlockReader block_;
  bool on_member_ = false;
  uint64_t first_ = 0;  // the lowest key that the block can have
  char member_key_[sizeof(uint64_t)] = {};
  std::unique_ptr<List> long_values_;  // made when the first long value is met

  bool loaded_ = false;
  std::string bytes_;
  std::vector<Kept> kept_;
  size_t next_ = 0;
};

PostingWalk::PostingWalk(const Sources& sources, const storage::Snapshot* snapshot,
                         std::string_view entries, const catalog::IndexInfo& index,
                         const expr::TsQuery& query, expr::EvalFrame& frame)
    : source_{sources.store, index.family, snapshot, &frame,
              [this](size_t bytes) { return Hold(bytes); }},
      entries_(entries),
      index_(index),
      query_(query),
      frame_(frame),
      matcher_(query, frame),
      wordless_(WordlessParts(query)),
      list_of_(query.parts.size()),
      keys_(&source_, catalog::KeyByNumberPrefix(entries)),
      memory_(sources.memory) {}

PostingWalk::~PostingWalk() = default;

bool PostingWalk::Open() {
  std::map<std::pair<std::string_view, bool>, std::vector<size_t>> words;
  for (size_t i = 0; i < query_.parts.size(); ++i) {
    const expr::TsQuery::Part& part = query_.parts[i];
    if (part.op == expr::TsQuery::Op::kWord) words[{part.word, part.prefix}].push_back(i);
  }
  source_.window_bytes = std::min(kWindowBytes, kBytesOfAllWindows / (words.size() + numbered()));
  source_.keeps_iterators = words.size() <= kFewWords;
  lists_.reserve(words.size());
  for (const auto& [word, parts] : words) {
    if (!frame_.error.ok()) break;
    const auto& [text, prefix] = word;
    for (const size_t part : parts) list_of_[part] = lists_.size();
    lists_.emplace_back(this, entries_, text, prefix, catalog::KeysOfBlock(index_));
    if (prefix && !lists_.back().Load()) return false;
    (void)lists_.back().MoveTo("");  // its first block tells whether the word fits
    if (!fits_) return false;
  }
  open_ = true;
  return true;
}

bool PostingWalk::Hold(size_t bytes) {
  fits_ = fits_ && memory_.Hold(bytes_ += bytes);
  if (!fits_ && open_) frame_.Fail(memory_.Refusal(bytes_));
  return fits_;
}

void PostingWalk::Rewind() {
  for (List& list : lists_) list.Rewind();
  key_.clear();
  on_document_ = false;
}

std::optional<std::string_view> PostingWalk::KeyOf(uint64_t number) {
  if (number < std::exchange(looked_up_, number)) keys_.Rewind();
  std::string wanted;
  AppendBigEndian64(&wanted, number);
  if (!keys_.MoveTo(wanted) || keys_.key() != wanted) return std::nullopt;
  return keys_.value();
}

std::optional<std::string_view> PostingWalk::Earliest(size_t index) {
  const expr::TsQuery::Part& part = query_.parts[index];
  if (wordless_[index]) return key_;
  if (part.op == expr::TsQuery::Op::kWord) return lists_[list_of_[index]].MoveTo(key_);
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
    list.MoveTo(key_);
    list.ForEachOf(key_, [&](std::string_view text, std::string_view value) {
      Lexeme& lexeme = lexemes.emplace_back();
      lexeme.text = text;
      if (!catalog::ReadPosting(value, &document_, &lexeme)) frame_.Fail(DamagedEntry());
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

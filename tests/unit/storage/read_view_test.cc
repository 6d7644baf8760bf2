// A view shows the rows of its snapshot and, in their place and order, those of its transaction.
#include "storage/read_view.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "temp_dir.h"
#include "types/row_codec.h"

namespace kalamdb::storage {
namespace {

constexpr TableId kTable = 7;

class ReadViewTest : public ::testing::Test {
 protected:
  struct Model {
    int64_t seq;
    std::string text;
    bool deleted;
  };

  ReadViewTest() : scope_(OwnerPrefix(kTable, "ann")) {
    StoreOptions options;
    options.sync_writes = false;
    store_ = HotStore::Open(dir_.path() + "/rocksdb", options).Take();
  }

  static std::string Row(const Schema& schema, const Model& m) {
    const Datum slots[] = {Datum::Text(m.text)};
    std::string row;
    EncodeRow(schema, slots, &row);
    PatchRowVersion(row.data(), m.seq, m.seq, m.deleted);
    return row;
  }
  static Schema OneText() {
    Column column;
    column.id = 1;
    column.name = "v";
    column.type = DataType::Of(TypeKind::kText);
    return Schema(1, {column});
  }

  void Commit(const std::string& key, const Model& m) {
    WriteBatch batch;
    if (const auto old = committed_.find(key); old != committed_.end()) {
      std::string seq_key = scope_;
      AppendSeqKey(&seq_key, old->second.seq);
      batch.Delete(Family::kSeqs, seq_key);
    }
    std::string seq_key = scope_;
    AppendSeqKey(&seq_key, m.seq);
    batch.Put(Family::kRows, scope_ + key, Row(schema_, m));
    batch.Put(Family::kSeqs, seq_key, key);
    ASSERT_TRUE(store_->Write(batch, false).ok());
    committed_[key] = m;
  }
  void Stage(const std::string& key, const Model& m) {
    auto row = std::make_shared<StagedRow>();
    row->key = scope_ + key;
    row->seq_key = scope_;
    AppendSeqKey(&row->seq_key, m.seq);
    row->scope_bytes = scope_.size();
    row->row = Row(schema_, m);
    staged_.Put(std::move(row));
    own_[key] = m;
  }

  std::vector<std::string> Walk(const ReadView& view, RowRange range) const {
    WorkMeter work(nullptr);
    ViewWalk walk(view, std::move(range), &work);
    std::vector<std::string> seen;
    while (true) {
      const Result<bool> more = walk.Next();
      EXPECT_TRUE(more.ok());
      if (!more.ok() || !*more) return seen;
      seen.push_back(fmt::format("{}={}", walk.key(), RowView::Parse(walk.row())->seq()));
    }
  }
  std::vector<std::string> Expected(const RowRange& range) const {
    std::map<std::string, Model> merged = committed_;
    for (const auto& [key, m] : own_) merged[key] = m;
    std::vector<std::pair<std::string, std::string>> rows;  // by storage key
    for (const auto& [key, m] : merged) {
      if (m.deleted && !range.with_tombstones) continue;
      std::string at = scope_;
      range.by_seq ? AppendSeqKey(&at, m.seq) : void(at += key);
      if (at >= range.lower && at < range.upper)
        rows.emplace_back(at, fmt::format("{}={}", key, m.seq));
    }
    std::sort(rows.begin(), rows.end());
    if (range.reverse) std::reverse(rows.begin(), rows.end());
    std::vector<std::string> seen;
    for (auto& row : rows) seen.push_back(std::move(row.second));
    return seen;
  }

  TempDir dir_;
  std::unique_ptr<HotStore> store_;
  const Schema schema_ = OneText();
  const std::string scope_;
  std::map<std::string, Model> committed_, own_;
  StagedRows staged_;
};

// Otherwise each look-up and each step of a rollback would walk all versions.
TEST(StagedRows, ListsTheEntriesOfTheNewestVersionsOnly) {
  StagedRows staged;
  const auto put = [&](const std::string& key, std::vector<std::string> entries) {
    auto row = std::make_shared<StagedRow>();
    row->key = key;
    row->seq_key = fmt::format("{}", staged.mark());
    row->entries = std::move(entries);
    staged.Put(row);
  };
  const auto listed = [&] {
    std::string text;
    for (const auto& [entry, row] : staged.by_entry())
      text += fmt::format("{}{} ", entry, row->seq_key);
    return text;
  };
  put("k", {"a", "b"});
  const size_t mark = staged.mark();
  put("k", {"a", "c"});
  put("other", {"a"});
  EXPECT_EQ(listed(), "a1 a2 c1 ");
  put("k", {});
  EXPECT_EQ(listed(), "a2 ");
  staged.Rollback(mark);
  EXPECT_EQ(listed(), "a0 b0 ");
  put("k", {"b"});
  staged.ForgetHistory();
  EXPECT_EQ(listed(), "b1 ");
}

TEST_F(ReadViewTest, EveryWalkShowsBothAsOne) {
  std::mt19937 random(11);
  const auto key = [&] { return fmt::format("k{:02}", random() % 40); };
  int64_t seq = 100;
  for (int i = 0; i < 60; ++i) Commit(key(), {++seq, "committed", random() % 4 == 0});
  const ReadView view(store_.get(), store_->GetSnapshot(), &staged_);
  for (int i = 0; i < 200; ++i) {
    Stage(key(), {++seq, "own", random() % 3 == 0});
    for (int kind = 0; kind < 8; ++kind) {
      RowRange range;
      range.prefix = scope_;
      range.by_seq = (kind & 1) != 0;
      range.reverse = (kind & 2) != 0;
      range.with_tombstones = (kind & 4) != 0;
      range.lower = scope_;
      range.upper = PrefixEnd(scope_);
      ASSERT_EQ(Walk(view, range), Expected(range)) << kind;
      if (range.by_seq) {
        AppendSeqKey(&range.lower, 130);
        (range.upper = scope_).append("\0\0\0\0\0\0\1", 7).push_back(static_cast<char>(0));
      } else {
        range.lower += "k10";
        range.upper = scope_ + "k30";
      }
      ASSERT_EQ(Walk(view, range), Expected(range)) << kind;
    }
  }
}

TEST_F(ReadViewTest, OthersSeeNothingOfIt) {
  Commit("a", {1, "committed", false});
  const ReadView own(store_.get(), store_->GetSnapshot(), &staged_);
  Stage("a", {2, "own", false});
  std::string row;
  ASSERT_TRUE(*own.Get(scope_ + "a", &row, nullptr));
  EXPECT_EQ(RowView::Parse(row)->seq(), 2);
  ASSERT_TRUE(*ReadView(store_.get()).Get(scope_ + "a", &row, nullptr));
  EXPECT_EQ(RowView::Parse(row)->seq(), 1);
}

TEST_F(ReadViewTest, RollbackBringsBackWhatWasStagedBefore) {
  const ReadView view(store_.get(), store_->GetSnapshot(), &staged_);
  Stage("a", {1, "first", false});
  const size_t bytes = staged_.bytes();
  const size_t mark = staged_.mark();
  Stage("a", {2, "second", false});
  Stage("b", {3, "second", false});
  staged_.Rollback(mark);
  EXPECT_EQ(staged_.bytes(), bytes);
  RowRange all;
  all.prefix = all.lower = scope_;
  all.upper = PrefixEnd(scope_);
  EXPECT_EQ(Walk(view, all), std::vector<std::string>{"a=1"});
  all.by_seq = true;
  EXPECT_EQ(Walk(view, all), std::vector<std::string>{"a=1"});
}

}  // namespace
}  // namespace kalamdb::storage

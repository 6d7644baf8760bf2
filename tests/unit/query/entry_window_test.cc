// A window over a real store gives what a map gives, and holds little.
#include "scan/entry_window.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "../storage/temp_dir.h"

namespace kalamdb::query {
namespace {

class EntryWindowTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    store_ = storage::HotStore::Open(dir_.path(), {}).Take();
    storage::WriteBatch batch;
    for (const char* outside : {"a", "c"}) batch.Put(kFamily, outside, "x");
    for (int i = 0; i < 5000; ++i) {
      const std::string key = std::to_string(chance_() % 100000);
      model_[key].assign(i % 500 == 0 ? kLargest : chance_() % 40, static_cast<char>(i));
      batch.Put(kFamily, "b" + key, model_[key]);
    }
    ASSERT_TRUE(store_->Write(batch, false).ok());
    source_ = {store_.get(),
               kFamily,
               nullptr,
               &frame_,
               [this](size_t bytes) { return (held_ += bytes) <= room_; },
               32 << 10,
               GetParam()};
  }

  static constexpr storage::Family kFamily = storage::Family::kPostings;
  static constexpr size_t kLargest = 100'000;
  TempDir dir_;
  std::unique_ptr<storage::HotStore> store_;
  std::mt19937 chance_{1};
  std::map<std::string, std::string> model_;
  expr::EvalFrame frame_;
  WindowSource source_ = {};
  size_t held_ = 0, room_ = kLargest + (33 << 10);
};

TEST_P(EntryWindowTest, StepsAndLeapsFollowAModel) {
  EntryWindow window(&source_, "b");
  for (const unsigned longest_leap : {1U, 5U, 50U, 1000U}) {
    window.Rewind();
    bool found = window.MoveTo("");
    for (auto at = model_.begin(); at != model_.end();) {
      ASSERT_TRUE(found);
      ASSERT_EQ(window.key(), at->first);
      ASSERT_EQ(window.value(), at->second);
      ASSERT_TRUE(window.MoveTo("") && window.key() == at->first) << "it never goes back";
      if (chance_() % 2 == 0) {
        found = window.Next();
        ++at;
        continue;
      }
      for (auto left = chance_() % longest_leap; left > 0 && std::next(at) != model_.end(); --left)
        ++at;
      const std::string key = at->first + std::string(chance_() % 2, '\0');
      found = window.MoveTo(key);
      at = model_.lower_bound(key);
    }
    EXPECT_FALSE(found);
    EXPECT_FALSE(window.MoveTo(""));
  }
  EXPECT_TRUE(frame_.error.ok());
}

TEST_P(EntryWindowTest, EndsWhereItMayHoldNoMore) {
  room_ = kLargest / 2;
  EntryWindow window(&source_, "b");
  for (bool found = window.MoveTo(""); found; found = window.Next()) {
    ASSERT_LT(window.value().size(), kLargest);
  }
  EXPECT_GT(held_, room_);
}

INSTANTIATE_TEST_SUITE_P(KeepsIterators, EntryWindowTest, testing::Bool());

}  // namespace
}  // namespace kalamdb::query

#include "base/small_heap.h"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <cstring>
#include <memory>
#include <random>
#include <thread>
#include <vector>

namespace kalamdb {
namespace {

class SmallHeapTest : public ::testing::Test {
 protected:
  void SetUp() override { heap_->Open(); }
  SmallHeap::Use AtRest() {
    heap_->Flush(&cache_);
    heap_->Trim();
    return heap_->use();
  }
  const std::unique_ptr<SmallHeap> heap_ = std::make_unique<SmallHeap>();
  SmallHeap::Cache cache_;
};

TEST_F(SmallHeapTest, DeclinesWhatIsNotSmall) {
  EXPECT_EQ(heap_->Allocate(0, &cache_), nullptr);
  EXPECT_EQ(heap_->Allocate(SmallHeap::kLargest + 1, &cache_), nullptr);
  EXPECT_FALSE(heap_->Owns(nullptr));
  EXPECT_FALSE(heap_->Owns(this));
  const auto closed = std::make_unique<SmallHeap>();
  EXPECT_EQ(closed->Allocate(8, &cache_), nullptr);
  EXPECT_FALSE(closed->Owns(nullptr));
}

TEST_F(SmallHeapTest, FillsEveryPageAndGivesThemAllBack) {
  std::vector<void*> all;
  while (void* p = heap_->Allocate(SmallHeap::kLargest, &cache_))
    all.push_back(std::memset(p, 1, 1));
  EXPECT_EQ(all.size() * SmallHeap::kLargest, SmallHeap::kPages * SmallHeap::kPageBytes);
  EXPECT_EQ(heap_->Allocate(8, &cache_), nullptr);
  for (void* p : all) heap_->Free(p, &cache_);
  EXPECT_LT(heap_->use().resident, 3u << 20);
  EXPECT_EQ(AtRest().resident, 0u);
  std::vector<unsigned char> resident(SmallHeap::kPages, 1);
  ASSERT_EQ(mincore(all[0], SmallHeap::kPages * SmallHeap::kPageBytes, resident.data()), 0);
  EXPECT_EQ(std::ranges::count(resident, 1), 0);
  EXPECT_EQ(heap_->Allocate(8, &cache_), all[0]);
}

TEST_F(SmallHeapTest, WhatIsMadeAfterABurstLiesTogether) {
  std::vector<void*> burst(20'000);
  for (void*& p : burst) p = heap_->Allocate(64, &cache_);
  std::shuffle(burst.begin(), burst.end(), std::mt19937(1));
  for (; burst.size() > 10'000; burst.pop_back()) heap_->Free(burst.back(), &cache_);
  for (int i = 0; i < 320; ++i) heap_->Allocate(64, &cache_);
  for (void* p : burst) heap_->Free(p, &cache_);
  EXPECT_EQ(AtRest().allocated, 320u * 64);
  EXPECT_LE(AtRest().resident, 30 * SmallHeap::kPageBytes);
}

TEST_F(SmallHeapTest, LastingObjectsThatAreMadeDuringABurstLieTogether) {
  std::vector<void*> burst;
  for (int i = 0; i < 64; ++i) {
    for (int k = 0; k < 100; ++k) burst.push_back(heap_->Allocate(64, &cache_));
    heap_->AllocateLasting(64);
  }
  for (void* p : burst) heap_->Free(p, &cache_);
  EXPECT_EQ(AtRest().resident, SmallHeap::kPageBytes);
  EXPECT_EQ(heap_->AllocateLasting(0), nullptr);
  EXPECT_EQ(heap_->AllocateLasting(SmallHeap::kLargestLasting + 1), nullptr);
}

TEST_F(SmallHeapTest, ThreadsFreeEachOthersObjectsAndNoneOverlap) {
  std::vector<std::atomic<char*>> shared(2000);
  const auto work = [&](unsigned seed) {
    std::mt19937 random(seed);
    SmallHeap::Cache cache;
    for (int i = 0; i < 20'000; ++i) {
      const bool lasting = i % 4 == 0;
      const size_t bytes =
          1 + random() % (lasting ? SmallHeap::kLargestLasting : SmallHeap::kLargest);
      char* p = static_cast<char*>(lasting ? heap_->AllocateLasting(bytes)
                                           : heap_->Allocate(bytes, &cache));
      ASSERT_EQ(reinterpret_cast<uintptr_t>(p) % 16, 0u);
      ASSERT_LT(heap_->BytesOf(p) - bytes, SmallHeap::kStep);
      const size_t slot = random() % shared.size();
      const auto mark = static_cast<char>(1 + slot % 255);
      std::memset(p, mark, heap_->BytesOf(p));
      p = shared[slot].exchange(p);
      if (i % 1000 == 0) heap_->Trim();
      if (p == nullptr) continue;
      ASSERT_EQ(std::string(p, heap_->BytesOf(p)), std::string(heap_->BytesOf(p), mark));
      heap_->Free(p, &cache);
    }
    heap_->Flush(&cache);
  };
  {
    const std::jthread a(work, 1), b(work, 2), c(work, 3);
  }
  for (char* p : shared) heap_->Free(p, &cache_);
  EXPECT_EQ(AtRest().allocated, 0u);
  EXPECT_EQ(AtRest().resident, 0u);
}

TEST_F(SmallHeapTest, NoticesAnObjectThatComesBackTwice) {
  void* const p = heap_->Allocate(8, &cache_);
  heap_->Free(p, &cache_);
  EXPECT_DEATH(heap_->Free(p, &cache_), "not allocated");
  heap_->Flush(&cache_);
  heap_->Free(p, &cache_);
  EXPECT_DEATH(heap_->Flush(&cache_), "not allocated");
}

}  // namespace
}  // namespace kalamdb

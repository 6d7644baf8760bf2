#include "cold/checked_files.h"

#include <gtest/gtest.h>

#include <string>

namespace kalamdb::cold {
namespace {

TEST(CheckedFiles, RemembersMostOfThemInBoundedMemory) {
  CheckedFiles files;
  EXPECT_FALSE(files.Has("a", 8));
  files.Remove("a");
  files.Add("a", 8);
  EXPECT_TRUE(files.Has("a", 8));
  EXPECT_FALSE(files.Has("b", 8));
  EXPECT_FALSE(files.Has("a", 16));
  files.Remove("a");
  EXPECT_FALSE(files.Has("a", 8));

  constexpr int kFiles = 10'000;
  for (int i = 0; i < kFiles; ++i) files.Add(std::to_string(i), 8);
  int known = 0;
  for (int i = 0; i < kFiles; ++i) known += static_cast<int>(files.Has(std::to_string(i), 8));
  EXPECT_GT(known, kFiles * 98 / 100);
  for (int i = 0; i < 500'000; ++i) files.Add(std::to_string(i), 8);
  EXPECT_LE(files.bytes(), 1U << 20);
}

}  // namespace
}  // namespace kalamdb::cold

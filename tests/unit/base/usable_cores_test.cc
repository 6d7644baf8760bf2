#include "base/usable_cores.h"

#include <gtest/gtest.h>

#include <fstream>

#include "../storage/temp_dir.h"

namespace kalamdb {
namespace {

TEST(UsableCores, TheLowestQuotaOfAGroupAndItsParentsCounts) {
  const TempDir root;
  const auto set = [&](const std::string& group, const char* quota) {
    std::filesystem::create_directories(root.path() + group);
    std::ofstream(root.path() + group + "/cpu.max") << quota;
  };
  EXPECT_EQ(CoresOfQuota(root.path(), "/slice/service"), std::nullopt);
  set("/slice/service", "max 100000\n");
  EXPECT_EQ(CoresOfQuota(root.path(), "/slice/service"), std::nullopt);
  set("/slice", "250000 100000\n");
  EXPECT_EQ(CoresOfQuota(root.path(), "/slice/service"), 3);
  set("/slice/service", "800000 100000\n");
  EXPECT_EQ(CoresOfQuota(root.path(), "/slice/service"), 3);
  set("", "1000 100000\n");  // as a container sees its own group
  EXPECT_EQ(CoresOfQuota(root.path(), "/"), 1);
}

}  // namespace
}  // namespace kalamdb

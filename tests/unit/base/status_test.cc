#include "base/status.h"

#include <gtest/gtest.h>

namespace kalamdb {
namespace {

TEST(Result, WithoutAValueIsAnErrorEvenIfItsStatusWasOk) {
  const Result<int> result = Status();
  EXPECT_FALSE(result.ok());
  EXPECT_EQ(result.status().code(), ErrorCode::kInternal);
}

}  // namespace
}  // namespace kalamdb

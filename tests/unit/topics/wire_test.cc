// What the clients of topics are told of a failure.
#include "topics/wire.h"

#include <gtest/gtest.h>

namespace kalamdb::topics {
namespace {

TEST(TopicErrors, OnlyAdministratorsLearnOfTheServersFiles) {
  const Status failure(ErrorCode::kStorage, "cannot read /data/000012.sst");
  EXPECT_EQ(WireErrorOf(failure, Role::kDba).message, failure.message());
  const WireError for_service = WireErrorOf(failure, Role::kService);
  EXPECT_EQ(for_service.http_status, 503);
  EXPECT_EQ(for_service.message.find("/data"), std::string_view::npos);

  const Status mistake = NotFound("no such topic");
  EXPECT_EQ(WireErrorOf(mistake, Role::kService).message, mistake.message());
}

}  // namespace
}  // namespace kalamdb::topics

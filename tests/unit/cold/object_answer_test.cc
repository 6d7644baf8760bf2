#include "cold/object_answer.h"

#include <gtest/gtest.h>

namespace kalamdb::cold {
namespace {

TEST(ObjectAnswer, Lists) {
  const auto list = ParseObjectAnswer(
      "<?xml version='1.0'?><ListBucketResult xmlns='http://s3.amazonaws.com/doc/2006-03-01/'>"
      "<Prefix>p/</Prefix><Contents><Key>p/a &amp; b.parquet</Key><Size>3</Size></Contents>"
      "<Contents><Key>p/\xc3\xa9</Key><Owner><ID>Key</ID></Owner></Contents>"
      "<NextContinuationToken>t+/=</NextContinuationToken></ListBucketResult>");
  ASSERT_TRUE(list.ok()) << list.status().message();
  EXPECT_EQ(list->keys, (std::vector<std::string>{"p/a & b.parquet", "p/\xc3\xa9"}));
  EXPECT_EQ(list->next, "t+/=");
  EXPECT_EQ(list->code, "");
}

TEST(ObjectAnswer, Errors) {
  const auto error =
      ParseObjectAnswer("<Error><Code>NoSuchKey</Code><Message>It is not there</Message></Error>");
  ASSERT_TRUE(error.ok()) << error.status().message();
  EXPECT_EQ(error->code, "NoSuchKey");
  EXPECT_EQ(error->text, "It is not there");
}

TEST(ObjectAnswer, OtherTexts) {
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "<a>";
  const std::string entities =
      "<!DOCTYPE l [<!ENTITY a 'aaaaaaaaaa'><!ENTITY b '&a;&a;&a;&a;&a;&a;&a;&a;&a;&a;'>"
      "<!ENTITY c '&b;&b;&b;&b;&b;&b;&b;&b;&b;&b;'><!ENTITY d '&c;&c;&c;&c;&c;&c;&c;&c;&c;&c;'>"
      "<!ENTITY e '&d;&d;&d;&d;&d;&d;&d;&d;&d;&d;'><!ENTITY f '&e;&e;&e;&e;&e;&e;&e;&e;&e;&e;'>"
      "<!ENTITY g '&f;&f;&f;&f;&f;&f;&f;&f;&f;&f;'><!ENTITY h '&g;&g;&g;&g;&g;&g;&g;&g;&g;&g;'>]>"
      "<Error><Message>&h;</Message></Error>";
  const std::string one_entity =
      "<!DOCTYPE l [<!ENTITY a 'aaaaaaaaaa'>]><Error><Message>&a;&a;</Message></Error>";
  for (const std::string& xml : {std::string(), std::string("x"), std::string("<Error>"),
                                 std::string("{\"a\": 1}"), deep, entities, one_entity}) {
    EXPECT_EQ(ParseObjectAnswer(xml).code(), ErrorCode::kCorruption) << xml.substr(0, 50);
  }
}

}  // namespace
}  // namespace kalamdb::cold

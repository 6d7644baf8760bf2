#include "cold/segment.h"

#include <gtest/gtest.h>

#include <set>

#include "catalog/meta_keys.h"
#include "cold/segment_paths.h"
#include "storage/keys.h"

namespace kalamdb::cold {
namespace {

TEST(SegmentRecord, ComesBackAsItWas) {
  const std::string scope = storage::OwnerPrefix(7, "ann");
  Segment s;
  s.after = 5;
  s.until = 900;
  s.file_until = 1000;
  s.number = 3;
  s.rows = 70;
  s.bytes = 4096;
  s.checksum = 0xfedcba98;
  s.schema_version = 2;
  s.created_millis = 1'767'225'600'000;
  s.storage_id = "local";
  s.path = "app/notes/ann/7/batch-3.parquet";
  const std::string key = catalog::SegmentKey(scope, s.after);
  const std::string record = EncodeSegment(s);
  const auto read = DecodeSegment(key, record);
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->after, s.after);
  EXPECT_EQ(EncodeSegment(*read), record);
  for (size_t size = 0; size < record.size(); ++size) {
    EXPECT_EQ(DecodeSegment(key, record.substr(0, size)).code(), ErrorCode::kCorruption) << size;
  }
  EXPECT_EQ(DecodeSegment(key.substr(0, 6), record).code(), ErrorCode::kCorruption);
}

TEST(PathName, NoDirectoryBeginsWithADot) {
  for (size_t length = 0; length < 410; ++length) {
    for (const char* end : {".", "..", ".a", "\xc3\xa9."}) {
      std::string path = "/";
      AppendPathName(std::string(length, 'a') + end, &path);
      EXPECT_EQ(path.find("/."), std::string::npos) << path;
    }
  }
}

TEST(SegmentDirectory, ATemplateAndAnOwnerTogetherSpellNoReservedName) {
  catalog::StorageInfo storage;
  catalog::TableInfo table;
  table.kind = TableKind::kUser;
  table.id = 12;
  storage.user_template = ".{userId}/restore";
  EXPECT_EQ(SegmentDirectory(storage, table, ".", 3), ".%2E/restore/@12-.");
  EXPECT_EQ(SegmentDirectory(storage, table, ".a", 3), "..a/restore/@12-.a");
  storage.user_template = "a/.{userId}";
  EXPECT_EQ(SegmentDirectory(storage, table, ".", 3), "a/.%2E/@12-.");
  EXPECT_TRUE(
      SegmentDirectory(storage, table, "kalamdb-owner", 3).starts_with("a/.kalamdb-owne%72/"));
  storage.user_template = "lost+{userId}";
  EXPECT_EQ(SegmentDirectory(storage, table, "found", 3), "lost+foun%64/@12-found");
}

TEST(SegmentDirectory, BelongsToOnePart) {
  catalog::StorageInfo storage;
  storage.shared_template = "{namespace}/{tableName}";
  storage.user_template = "{namespace}/{tableName}/{shard}/{userId}";
  catalog::TableInfo table;
  table.ns = "app";
  table.name = "notes";
  table.id = 12;
  EXPECT_EQ(SegmentDirectory(storage, table, "", 9), "app/notes/@12");
  table.kind = TableKind::kUser;
  EXPECT_EQ(SegmentDirectory(storage, table, "ann", 3), "app/notes/3/ann/@12");

  const std::string x(200, 'x');
  std::set<std::string> seen;
  size_t parts = 0;
  for (const std::string& owner :
       {std::string("a/b"), std::string("a%2Fb"), std::string(".."), std::string("."),
        std::string("12"), std::string("@12"), std::string("A"), std::string("a"), std::string("~"),
        std::string("\xc3\xa9"), std::string("a b"), x, x + "~", x + "y", x + "/y", x + x + x,
        std::string(1, '\0')}) {
    for (const TableId id : {1, 12}) {
      table.id = id;
      const std::string path = SegmentDirectory(storage, table, owner, 3);
      EXPECT_TRUE(seen.insert(path).second) << path;
      EXPECT_EQ(path.find("/../"), std::string::npos) << path;
      EXPECT_EQ(path.find("/./"), std::string::npos) << path;
      ++parts;
      for (size_t begin = 0; begin < path.size();) {
        const size_t end = std::min(path.find('/', begin), path.size());
        EXPECT_LE(end - begin, 255u);
        begin = end + 1;
      }
    }
  }
  EXPECT_EQ(seen.size(), parts);
  table.kind = TableKind::kShared;
  for (const TableId id : {1, 12}) {
    table.id = id;
    seen.insert(SegmentDirectory(storage, table, "", 3));
  }
  // What is deleted with one part is of no other.
  for (const std::string& one : seen) {
    for (const std::string& other : seen) EXPECT_FALSE(other.starts_with(one + "/")) << other;
  }
}

}  // namespace
}  // namespace kalamdb::cold

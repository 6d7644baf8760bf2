// Which writes a full-text index makes. Nodes of an earlier format have to understand those of an
// index that they made.
#include "catalog/postings.h"

#include "catalog/table_writes.h"
#include "catalog_fixture.h"
#include "types/row_codec.h"

namespace kalamdb::catalog {
namespace {

using storage::BatchedWrite;
using storage::Family;
using storage::WriteKind;

TableExtent TableWithIndexIn(TableId id, Family family) {
  auto table = std::make_shared<TableInfo>();
  table->id = id;
  table->indexes.emplace_back().family = family;
  return TableExtent(*table);
}

TEST(DeleteRows, NamesThePostingsFamilyOnlyForTablesThatUseIt) {
  storage::WriteBatch batch;
  DeleteRows({TableWithIndexIn(2, Family::kSeqs), TableWithIndexIn(1, Family::kPostings),
              TableWithIndexIn(5, Family::kSeqs)},
             &batch);
  std::vector<std::pair<std::string, std::string>> ranges;
  batch.ForEach([&](const BatchedWrite& w) {
    if (w.family == Family::kPostings) ranges.emplace_back(w.key, w.value);
  });
  ASSERT_EQ(ranges.size(), 1U);
  EXPECT_EQ(ranges[0], std::pair(storage::TablePrefix(1), storage::TablePrefix(3)));
}

class PostingsTest : public CatalogFixture {
 protected:
  // The writes for a new row with one word in so many places.
  std::vector<std::pair<WriteKind, Family>> Writes(Family family, int places) {
    TableInfo table = *table_;
    IndexInfo& index = table.indexes.emplace_back();
    index.number = 1;
    index.method = IndexMethod::kText;
    index.in_blocks = true;
    index.family = family;
    index.terms.push_back({"v", expr::MakeColumn(1, DataType::Of(TypeKind::kText))});
    std::string document = "word:1";
    for (int i = 2; i <= places; ++i) document += "," + std::to_string(i);
    const Datum slots[] = {Datum::BigInt(1), Datum::Text(document)};
    std::string encoded;
    EncodeRow(*table.schema, slots, &encoded);
    StoredRow row(table);
    EXPECT_TRUE(row.Set(encoded).ok());
    std::string words;
    WorkMeter work(nullptr);
    storage::WriteBatch batch;
    EXPECT_TRUE(PrepareWords(table, {nullptr, &row}, &work, &words).ok());
    EXPECT_TRUE(WritePostings(index, "", "12345678", {nullptr, &row}, words, {}, &batch).ok());
    std::vector<std::pair<WriteKind, Family>> writes;
    batch.ForEach([&](const BatchedWrite& w) { writes.emplace_back(w.kind, w.family); });
    return writes;
  }

  TablePtr table_;
};

TEST_F(PostingsTest, LongValuesLieApartOnlyInThePostingsFamily) {
  table_ = Create("default", "t");
  const std::pair amend(WriteKind::kAmend, Family::kPostings);
  EXPECT_EQ(Writes(Family::kPostings, 27), std::vector({amend}));
  EXPECT_EQ(Writes(Family::kPostings, 28),
            std::vector({std::pair(WriteKind::kPut, Family::kPostings), amend}));
  EXPECT_EQ(Writes(Family::kSeqs, 200), std::vector({std::pair(WriteKind::kAmend, Family::kSeqs)}));
}

}  // namespace
}  // namespace kalamdb::catalog

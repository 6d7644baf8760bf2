// A running commit pipeline with one table, and a listener that records its changes.
#pragma once

#include "shard_fixture.h"

namespace kalamdb::shard {

class PipelineTest : public ShardFixture {
 protected:
  void SetUp() override {
    listener_ = &recorder_;
    Open();
    table_ = Create("t");
  }
  void TearDown() override {
    table_.reset();
    Close();
  }
  // The text of a child names the text of a parent, which is unique.
  std::pair<TablePtr, TablePtr> CreateFamily() {
    const std::vector<uint32_t> text{table_->schema->column(1).id};
    auto parents = std::make_shared<catalog::TableInfo>(*Create("parents"));
    auto children = std::make_shared<catalog::TableInfo>(*Create("children"));
    parents->indexes.push_back({.number = 1, .name = "key", .columns = text, .unique = true});
    children->indexes.push_back({.number = 1, .name = "entries", .columns = text});
    children->references.push_back({"fk", text, parents->id, 1, 1});
    parents->referrers.push_back({"fk", children->id, 1, text});
    return {parents, children};
  }

  RecordingListener recorder_;
  TablePtr table_;
};

}  // namespace kalamdb::shard

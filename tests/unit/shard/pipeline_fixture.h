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
  RecordingListener recorder_;
  TablePtr table_;
};

}  // namespace kalamdb::shard

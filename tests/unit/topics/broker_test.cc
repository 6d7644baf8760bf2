// The broker beside the commit thread: neither waits for the other's disk, and nothing is missed.
#include "topics/broker.h"

#include <future>

#include "../shard/shard_fixture.h"
#include "catalog/changes.h"
#include "shard/topic_message.h"

namespace kalamdb::topics {
namespace {

using Op = shard::TopicWrite::Op;

// Calls `meanwhile` once after a record was read, as if the disk had been slow.
class SlowCatalog final : public catalog::Catalog {
 public:
  using Catalog::Catalog;
  Result<Record> ReadRecord(std::string_view key) const override {
    Result<Record> record = Catalog::ReadRecord(key);
    if (meanwhile) std::exchange(meanwhile, nullptr)();
    return record;
  }
  mutable std::function<void()> meanwhile;
};

class BrokerTest : public shard::ShardFixture {
 protected:
  void SetUp() override {
    Open();
    slow_.emplace(store_.get());
    Define(/*id=*/100, /*partitions=*/1);
    BrokerDeps deps;
    deps.store = store_.get();
    deps.catalog = &*slow_;
    deps.executor = executor_.get();
    deps.clock = clock_;
    deps.run_on_worker = [](const std::function<void()>&) { return false; };
    deps.call_after = [](int64_t, const std::function<void()>&) {};
    executor_->AddMetaListener(&broker_.emplace(std::move(deps)));
  }
  void OnDecided(const shard::DueWork&, std::span<const shard::TopicEvent> events) override {
    if (!events.empty()) broker_->OnCommit(events);
  }

  void Define(TableId id, uint32_t partitions) {
    topic_.name = "app.t";
    topic_.id = id;
    topic_.partitions = partitions;
    EXPECT_TRUE(executor_->Execute(catalog::PrepareTopic(topic_)).ok());
  }
  void Write(Op op, const std::string& group = {}, int64_t next = 0) {
    shard::Command command;
    command.topics.push_back({op, topic_.name, topic_.id, 0, group, 0, next, {}});
    shard::TopicMessage().AppendTo(&command.topics[0].message);
    EXPECT_TRUE(executor_->Execute(std::move(command)).status.ok());
  }
  static Fetch FetchOf(std::string group) {
    Fetch fetch;
    fetch.topic = "app.t";
    fetch.group = std::move(group);
    fetch.consumer = 1;
    fetch.start.kind = Start::Kind::kEarliest;
    return fetch;
  }
  // The broker's next read of the topic's record lasts until `commit` is done.
  void DuringNextRead(std::function<void()> commit) {
    slow_->meanwhile = [this, commit = std::move(commit)] {
      committed_ = std::async(std::launch::async, commit);
      EXPECT_EQ(committed_.wait_for(std::chrono::seconds(10)), std::future_status::ready)
          << "the commit waits for the read";
    };
  }
  void TearDown() override {
    if (committed_.valid()) committed_.wait();
    Close();
  }

  catalog::TopicInfo topic_;
  std::optional<SlowCatalog> slow_;
  std::optional<Broker> broker_;
  std::future<void> committed_;
};

TEST_F(BrokerTest, ACommitDoesNotWaitForAConsumerThatReads) {
  DuringNextRead([this] { Write(Op::kAppend); });
  const Result<Batch> batch = broker_->ConsumeNow(FetchOf("g"));
  ASSERT_TRUE(batch.ok()) << batch.status().message();
  EXPECT_EQ(batch->messages.size(), 1);
}

TEST_F(BrokerTest, ATopicThatIsReplacedDuringAReadIsReadAgain) {
  DuringNextRead([this] { Define(/*id=*/101, /*partitions=*/3); });
  const Result<Batch> batch = broker_->ConsumeNow(FetchOf(""));
  ASSERT_TRUE(batch.ok()) << batch.status().message();
  EXPECT_EQ(batch->partitions, 3);
}

TEST_F(BrokerTest, ARefusedFetchLeavesNoCursor) {
  Fetch fetch = FetchOf("g");
  fetch.start = {Start::Kind::kOffset, 5};
  for (const std::optional<uint32_t> partition : {std::optional<uint32_t>(), {1}}) {
    fetch.partition = partition;
    EXPECT_EQ(broker_->ConsumeNow(fetch).code(), ErrorCode::kInvalidInput);
  }
  EXPECT_TRUE(broker_->GroupsOf("app.t").empty());
}

TEST_F(BrokerTest, AConsumerGoesOnBehindWhatRetentionHasDeleted) {
  for (int i = 0; i < 3; ++i) Write(Op::kAppend);
  ASSERT_TRUE(broker_->ConsumeNow(FetchOf("")).ok());
  catalog::MetaChange retention;
  shard::TopicLog::DeleteMessages({topic_.id, 0}, 0, {.offset = 2}, &retention.batch);
  ASSERT_TRUE(executor_->Execute(std::move(retention)).ok());
  const Result<Batch> batch = broker_->ConsumeNow(FetchOf("g"));
  ASSERT_TRUE(batch.ok()) << batch.status().message();
  EXPECT_EQ(batch->first_offset(), 2);
  EXPECT_EQ(batch->next_offset, 3);
}

TEST_F(BrokerTest, AGroupGetsEachMessageOnceWhileItsStateIsDroppedAndReadAgain) {
  constexpr int64_t kMessages = 200;
  std::atomic<bool> published = false;
  committed_ = std::async(std::launch::async, [&] {
    for (int64_t i = 0; i < kMessages; ++i) Write(Op::kAppend);
    published = true;
  });
  int64_t next = 0;
  for (bool last = false; !last && !HasFailure();) {
    last = published;
    broker_->ReleaseMemory();
    const Result<Batch> batch = broker_->ConsumeNow(FetchOf("g"));
    EXPECT_TRUE(batch.ok()) << batch.status().message();
    if (!batch.ok() || batch->messages.empty()) continue;
    last = false;
    EXPECT_EQ(batch->first_offset(), next);
    next = batch->next_offset;
    auto ack = broker_->BeginAcknowledge({"app.t", "g", 1, 0, next - 1});
    EXPECT_TRUE(ack.ok() && executor_->Execute(ack.Take()).status.ok());
  }
  committed_.wait();
  EXPECT_EQ(next, kMessages);
}

}  // namespace
}  // namespace kalamdb::topics

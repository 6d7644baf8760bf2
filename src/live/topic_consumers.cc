#include "live/topic_consumers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/id_source.h"
#include "base/json_text.h"
#include "http/ws_frame.h"
#include "topics/broker.h"
#include "topics/wire.h"

namespace kalamdb::live {
namespace {

// A batch takes no more than this part of the SendMemory, unless it is a single message.
constexpr uint64_t kBatchShare = 64;

// Without its closing brace.
std::string ConsumerMessage(std::string_view type, std::string_view id) {
  std::string message = fmt::format(R"({{"type":"{}","subscription_id":)", type);
  AppendJsonString(&message, id);
  return message;
}

Result<std::string> BatchMessage(std::string_view id, std::string_view topic,
                                 const Result<topics::Batch>& batch) try {
  KDB_RETURN_IF_ERROR(batch.status());
  if (batch->messages.empty()) return std::string();
  std::string message = ConsumerMessage("topic_batch", id) + ',';
  KDB_RETURN_IF_ERROR(topics::AppendBatch(topic, *batch, &message));
  message.push_back('}');
  return message;
} catch (const std::bad_alloc&) {
  return NotEnoughMemory();
}

}  // namespace

TopicConsumers::~TopicConsumers() {
  while (!consumers_.empty()) End(consumers_.begin()->first);
}

void TopicConsumers::Refuse(std::string_view id, const Status& status) {
  // A change of the leader is no failure: the client connects again, and gets its open batches
  // again. The connection closes at once, because the next acknowledgement would find no consumer.
  const bool in_cluster = static_cast<bool>(deps_->when_all_applied);
  if (in_cluster &&
      (status.code() == ErrorCode::kUnavailable || status.code() == ErrorCode::kOutcomeUnknown)) {
    return frames_->outbox()->Close(ws::kTryAgainLater, "Try again");
  }
  const topics::WireError error = topics::WireErrorOf(status, role_);
  frames_->Error(id, {error.code, std::string(error.message)});
}

void TopicConsumers::Begin(const std::string& id, topics::Fetch fetch) {
  if (const Status bad = topics::CheckName("subscription_id", id); !bad.ok())
    return Refuse(id, bad);
  if (fetch.group.empty() || fetch.limit == 0) {
    return Refuse(id, {ErrorCode::kInvalidInput, "a consumer needs a group, and a limit above 0"});
  }
  if (deps_->topics == nullptr) {
    return frames_->Error(id, {"NOT_LEADER", "Only the leader of the cluster pushes messages"});
  }
  End(id);
  if (consumers_.size() >= kMaxConsumers) {
    return Refuse(id, {ErrorCode::kTooMany,
                       fmt::format("A connection may have {} consumers", kMaxConsumers)});
  }
  const auto consumer = std::make_shared<Consumer>();
  consumer->id = id;
  consumer->fetch = std::move(fetch);
  consumer->fetch.consumer = topics::ConsumerNamed(RandomHex32());
  consumer->fetch.ordered = consumer->fetch.one_at_a_time = true;
  consumers_[id] = consumer;
  FetchNext(consumer);
}

bool TopicConsumers::TakeExpectedAck(const std::string& id) {
  const auto found = consumers_.find(id);
  if (found == consumers_.end() || found->second->expected_acks == 0) return false;
  --found->second->expected_acks;
  return true;
}

bool TopicConsumers::End(const std::string& id) {
  const auto found = consumers_.find(id);
  if (found == consumers_.end()) return false;
  const ConsumerPtr consumer = std::move(found->second);
  consumers_.erase(found);
  consumer->ended = true;
  deps_->topics->Release(consumer->fetch);
  return true;
}

void TopicConsumers::FetchNext(const ConsumerPtr& consumer) {
  topics::Fetch fetch = consumer->fetch;
  // The first fetch tells at once whether there is such a topic, and fixes where the group begins.
  fetch.wait_millis = consumer->started ? topics::kNoTime : 0;
  // The batches of all consumers can arrive at one time, and then they are made already.
  const SendMemory& memory = *deps_->send_memory;
  fetch.max_bytes =
      memory.Allowance(std::min<uint64_t>(fetch.max_bytes, memory.limit() / kBatchShare));
  auto done = [this, consumer, loop = loop_,
               broker = deps_->topics](const Result<topics::Batch>& batch) {
    std::optional<SentBatch> one_of_several;
    if (batch.ok() && !consumer->fetch.partition && batch->partitions > 1)
      one_of_several = {batch->partition, batch->first_offset(), batch->next_offset};
    loop->Post([this, consumer, broker, one_of_several,
                count = batch.ok() ? batch->messages.size() : 0,
                message = BatchMessage(consumer->id, consumer->fetch.topic, batch)]() mutable {
      const bool has_messages = message.ok() && !message->empty();
      consumer->expected_acks = std::max(consumer->expected_acks, count);
      consumer->reads_several |= one_of_several.has_value();
      if (has_messages && one_of_several) NoteSent(consumer.get(), *one_of_several);
      // `this` lives for as long as the consumer has not ended.
      if (!consumer->ended) return OnFetched(consumer, std::move(message));
      if (has_messages) broker->Release(consumer->fetch);
    });
  };
  deps_->topics->Consume(
      std::move(fetch), [consumer] { return !consumer->ended; }, std::move(done));
}

void TopicConsumers::OnFetched(const ConsumerPtr& consumer, Result<std::string> message) {
  if (!message.ok()) {
    End(consumer->id);
    return Refuse(consumer->id, message.status());
  }
  if (!std::exchange(consumer->started, true)) {
    frames_->Text(ConsumerMessage("consume_ack", consumer->id) + '}');
  }
  if (message->empty()) return FetchNext(consumer);
  if (deps_->on_activity) deps_->on_activity();
  frames_->Text(message.Take());
  ++consumer->fetch.batch;
  consumer->awaits_drain = true;
  frames_->outbox()->NotifyWhenDrained();
}

void TopicConsumers::OnDrained() {
  for (const auto& [id, consumer] : consumers_) {
    if (std::exchange(consumer->awaits_drain, false)) FetchNext(consumer);
  }
}

void TopicConsumers::NoteSent(Consumer* consumer, SentBatch batch) {
  const auto former = std::ranges::find(consumer->sent, batch.partition, &SentBatch::partition);
  if (former == consumer->sent.end()) return consumer->sent.push_back(batch);
  // Batches are ordered, so this one repeats all that is open of its partition.
  if (batch.begin < former->end) batch.deliveries += former->deliveries;
  *former = batch;
}

std::optional<uint32_t> TopicConsumers::TakeSent(Consumer* consumer,
                                                 const topics::Acknowledgement& ack,
                                                 bool names_partition) {
  const auto may_be_meant = [&](const SentBatch& b) {
    return ack.upto >= b.begin && ack.upto < b.end &&
           (!names_partition || b.partition == ack.partition);
  };
  if (std::ranges::count_if(consumer->sent, may_be_meant) != 1) return std::nullopt;
  const auto batch = std::ranges::find_if(consumer->sent, may_be_meant);
  const uint32_t partition = batch->partition;
  if (ack.upto + 1 == batch->end && --batch->deliveries == 0) consumer->sent.erase(batch);
  return partition;
}

void TopicConsumers::Acknowledge(const std::string& id, topics::Acknowledgement ack,
                                 bool names_partition) {
  const auto found = consumers_.find(id);
  if (found == consumers_.end()) return Refuse(id, NotFound("There is no consumer with this id"));
  const ConsumerPtr consumer = found->second;
  const std::optional<uint32_t> sent = TakeSent(consumer.get(), ack, names_partition);
  if (!names_partition) {
    // In a guessed partition, the offset could skip messages that nobody has got.
    if (consumer->reads_several && !sent) {
      End(id);
      return Refuse(id, {ErrorCode::kInvalidInput,
                         "The offset does not tell which batch is meant; send partition_id"});
    }
    ack.partition = sent.value_or(consumer->fetch.partition.value_or(0));
  }
  ack.topic = consumer->fetch.topic;
  ack.group = consumer->fetch.group;
  ack.consumer = consumer->fetch.consumer;
  std::string answer =
      ConsumerMessage("topic_acked", id) +
      fmt::format(R"(,"partition_id":{},"acknowledged_offset":{}}})", ack.partition, ack.upto);
  deps_->topics->Acknowledge(
      ack, [this, consumer, loop = loop_, answer = std::move(answer)](const Status& status) {
        loop->Post([this, consumer, answer, status] {
          if (consumer->ended) return;
          if (status.ok()) return frames_->Text(answer);
          End(consumer->id);
          Refuse(consumer->id, status);
        });
      });
}

}  // namespace kalamdb::live

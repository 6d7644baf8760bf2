// The consumers of topics on one WebSocket: each gets a batch pushed, and the next one when it has
// acknowledged that (docs/topics.md).
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "live/hub.h"
#include "live_protocol/client_message.h"
#include "live_protocol/frame_writer.h"

namespace kalamdb::live {

// Belongs to the connection's loop. The destructor releases the claims of its consumers.
class TopicConsumers {
 public:
  static constexpr size_t kMaxConsumers = 100;

  // The pointers outlive it. `role` decides which errors the client may read.
  TopicConsumers(const HubDeps* deps, Loop* loop, FrameWriter* frames, Role role)
      : deps_(deps), loop_(loop), frames_(frames), role_(role) {}
  ~TopicConsumers();

  // Takes the place of a consumer with the same id.
  void Begin(const std::string& id, topics::Fetch fetch);
  void Acknowledge(const std::string& id, topics::Acknowledgement ack, bool names_partition);
  [[nodiscard]] bool Has(const std::string& id) const { return consumers_.contains(id); }
  // Counts an acknowledgement. False: there have been as many as the consumer has got messages.
  bool TakeExpectedAck(const std::string& id);
  bool End(const std::string& id);
  // The connection's queue is empty again.
  void OnDrained();

 private:
  struct SentBatch {
    uint32_t partition;
    int64_t begin, end;
    uint32_t deliveries = 1;  // that are not acknowledged; the client may answer each
  };
  struct Consumer {
    std::string id;
    topics::Fetch fetch;
    // If it reads several partitions: its last unacknowledged batch of each.
    std::vector<SentBatch> sent;
    size_t expected_acks = 0;
    bool reads_several = false;
    std::atomic<bool> ended{false};
    bool started = false;       // the client was told so
    bool awaits_drain = false;  // its next fetch waits for an empty queue
  };
  using ConsumerPtr = std::shared_ptr<Consumer>;

  static void NoteSent(Consumer* consumer, SentBatch batch);
  // The partition of the one batch that `ack` can mean, which is forgotten if `ack` ends it.
  static std::optional<uint32_t> TakeSent(Consumer* consumer, const topics::Acknowledgement& ack,
                                          bool names_partition);
  void FetchNext(const ConsumerPtr& consumer);
  // `message`: empty for an empty batch.
  void OnFetched(const ConsumerPtr& consumer, Result<std::string> message);
  void Refuse(std::string_view id, const Status& status);

  const HubDeps* const deps_;
  Loop* const loop_;
  FrameWriter* const frames_;
  const Role role_;
  std::map<std::string, ConsumerPtr> consumers_;
};

}  // namespace kalamdb::live

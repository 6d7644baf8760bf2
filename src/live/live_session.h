// One connection's live protocol.
#pragma once

#include <array>
#include <atomic>
#include <forward_list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "live/answer_delivery.h"
#include "live/delivery.h"
#include "live/frame_writer.h"
#include "live/loop_hub.h"
#include "live/topic_consumers.h"

namespace kalamdb::live {

class LiveSession final : public Session {
 public:
  LiveSession(LoopHub* loop, Outbox* outbox, SessionRequest request);
  ~LiveSession() override;

  void OnOpen() override;
  void OnText(std::string_view message) override;
  void OnBinary(std::string_view message) override;
  void Unsubscribe(std::string id) override;
  void OnTooLarge() override;
  void OnActivity() override;
  [[nodiscard]] bool auth_started() const override { return auth_started_; }
  void OnAuthTimeout() override;
  void OnDrained() override;
  void OnClosed() override;

  // --- With the loop's mutex held.
  [[nodiscard]] Delivery& delivery() { return delivery_; }
  [[nodiscard]] AnswerDelivery answers() { return AnswerDelivery(this); }
  // The subscription exists from here on, in place of the one that had its id.
  void Accept(const std::shared_ptr<Subscription>& s);
  // Ends a subscription, and tells the client unless a successor under its id is on its way.
  void RemoveWithError(Subscription& s, std::string_view code, std::string_view message);
  bool Remove(std::string_view id);
  // KILL LIVE QUERY: ends it now, and tells the client soon. Any thread that holds the loop's
  // mutex.
  void Kill(std::string_view id);
  // Lets the lagging subscriptions catch up.
  void CatchUp();
  // The same, as soon as the connection's queue is empty.
  void CatchUpSoon();
  // See LoopHub::AwaitMemory.
  void OnMemory();
  [[nodiscard]] bool closing() const { return closing_; }
  void EndForRights() { End(1008, "Authentication failed"); }
  // Drops all subscriptions and closes the connection with this WebSocket code.
  void End(int code, std::string_view reason);
  [[nodiscard]] const std::string& user() const override { return identity_.user; }
  [[nodiscard]] Role role() const override { return identity_.role; }
  [[nodiscard]] std::string connection_id() const;  // 32 hexadecimal digits
  [[nodiscard]] LiveInfo Info(const Subscription& s) const;
  [[nodiscard]] const std::vector<std::shared_ptr<Subscription>>& subscriptions() const {
    return subscriptions_;
  }

 private:
  using SubscriptionPtr = std::shared_ptr<Subscription>;
  using Subscriptions = std::vector<SubscriptionPtr>;  // a hundred at most: found one by one
  using Place = Subscriptions::iterator;

  // Charges a message to the rate limit. A long message counts as several.
  bool TakeMessageTokens(size_t bytes);
  void RefuseLargeMessage();
  void CloseImpatient();
  void Authenticate(std::string_view token, Serialization serialization, bool gzip);
  // Asks the issuer of the client's token. Messages that arrive meanwhile are queued.
  void AskIssuer(std::string_view token, Serialization serialization, bool gzip);
  void OnIssuerAnswer(const auth::TokenCheck& check);
  void FinishAuthentication(const auth::TokenCheck& check, Serialization serialization, bool gzip);
  void Handle(ClientMessage message);
  void Subscribe(ClientMessage message);
  [[nodiscard]] SubscriptionQueryPtr Bind(const ClientMessage& message, Refusal* refusal) const;
  void BindAndSubscribe(ClientMessage message);
  // Queues the messages that arrive until HandleWaiting.
  void QueueMessages();
  // A resume must see all that another node has shown the client (docs/decisions/057).
  void SubscribeWhenAllApplied(ClientMessage message);
  // Binds a long query on a worker. Messages that arrive meanwhile are queued.
  void BindElsewhere(ClientMessage message);
  // `query` null: refused for `why`, or a subscription to an answer (kNeedsAnswer).
  void FinishSubscribe(ClientMessage message, SubscriptionQueryPtr query, const Refusal& why);
  void NextBatch(const ClientMessage& message);
  void HandleConsumer(ClientMessage message);

  // The text bytes of all subscriptions except those with this id.
  [[nodiscard]] size_t TextBytesBeside(std::string_view id) const;
  Place PlaceOf(std::string_view id);
  [[nodiscard]] SubscriptionPtr SuccessorOf(std::string_view id) const;  // null: none
  void DropSuccessor(std::string_view id);
  void Detach(Subscription* s);
  [[nodiscard]] const HubDeps& deps() const;
  [[nodiscard]] Outbox* outbox() const { return frames_.outbox(); }

  // Messages that arrive while another thread works on an earlier message.
  struct Waiting {
    std::vector<ClientMessage> messages;
    size_t bytes = 0;  // of their texts
    size_t most = 16, most_bytes = 16 << 10;
    // The options of the authentication, if the session waits for one.
    Serialization serialization = Serialization::kJson;
    bool gzip = false;
  };
  void HandleWaiting(Waiting* waited);

  friend class AnswerDelivery;
  friend class Delivery;
  friend class PageScheduler;
  friend class LoopHub;

  // Every subscriber pays for these members: tests/blackbox/test_memory.py has the bound.
  LoopHub* const loop_;
  FrameWriter frames_;
  Delivery delivery_;
  auth::Identity identity_;
  std::array<char, 16> connection_id_;
  std::unique_ptr<SessionRequest> request_;  // until authenticated
  // Set while the session waits for the token's issuer, or for a worker that binds a long query.
  std::unique_ptr<Waiting> waiting_;
  std::unique_ptr<TopicConsumers> consumers_;  // null until the first
  bool authenticated_ = false;
  bool auth_started_ = false;
  bool compress_ = true;  // false: ?compress=false
  bool gzip_ = false;     // negotiated, whatever compress_ says
  bool closing_ = false;
  bool awaits_memory_ = false;  // in the loop's list
  uint16_t refusals_ = 0;
  uint32_t place_ = 0;  // among the loop's sessions
  float tokens_;
  int64_t tokens_micros_ = 0;
  std::atomic<int64_t> last_activity_millis_{0};  // read by threads that list
  int64_t ends_seconds_ = INT64_MAX;              // with the token, Unix time
  Subscriptions subscriptions_;
  // Subscriptions that read their first page while the old one with the same id is still active. At
  // most one per id.
  std::forward_list<SubscriptionPtr> successors_;
};

}  // namespace kalamdb::live

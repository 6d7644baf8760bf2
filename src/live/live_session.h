// One connection's live protocol: it authenticates the client, takes its requests in order, and
// owns its subscriptions. Delivery and AnswerDelivery send what those receive.
//
//   kAnonymous --token--> (kCheckingToken) --> kAuthenticated      any of them --End--> kClosing
//
// A session that is closing has no subscriptions.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/ws_frame.h"
#include "live/answer_delivery.h"
#include "live/delivery.h"
#include "live/loop_hub.h"
#include "live/message_rate.h"
#include "live/subscription_list.h"
#include "live/topic_consumers.h"
#include "live_protocol/client_message.h"
#include "live_protocol/frame_writer.h"

namespace kalamdb::live {

// The way back into a session from another thread or a later turn. It may outlive the session.
class SessionLink {
 public:
  SessionLink(Loop* loop, std::shared_ptr<LiveSession*> session)
      : loop_(loop), session_(std::move(session)) {}

  // Any thread. Runs `step` on the session's loop with the loop's mutex held, unless the session is
  // closing or gone by then.
  template <class Step>
  void Post(Step step) const;

 private:
  Loop* loop_;
  std::shared_ptr<LiveSession*> session_;  // holds null once it is gone
};

class LiveSession final : public Session {
 public:
  LiveSession(LoopHub* hub, Outbox* outbox, SessionRequest request);
  ~LiveSession() override;

  // --- Session. Calls that change the session take the loop's mutex.
  void OnOpen() override;
  void OnText(std::string_view message) override;
  void OnBinary(std::string_view message) override;
  void Subscribe(SubscribeRequest request) override;
  void Unsubscribe(std::string id) override;
  void OnTooLarge() override;
  void OnActivity() override;
  void OnSilence() override;
  void OnAuthTimeout() override;
  void OnDrained() override;
  void OnClosed() override;
  [[nodiscard]] bool auth_started() const override { return phase_ != Phase::kAnonymous; }
  [[nodiscard]] const std::string& user() const override { return identity_.user; }
  [[nodiscard]] Role role() const override { return identity_.role; }

  // --- For the hubs, with the loop's mutex held.
  [[nodiscard]] Delivery& delivery() { return delivery_; }
  [[nodiscard]] AnswerDelivery answers() { return AnswerDelivery(this); }
  [[nodiscard]] SessionPlace& place() { return place_; }
  // Ends a subscription, and tells the client unless a successor under its id is on its way.
  void RemoveWithError(Subscription& s, const Refusal& why);
  // KILL LIVE QUERY: ends it now, and tells the client soon. Any thread.
  void Kill(std::string_view id);
  // Lets the lagging subscriptions catch up as soon as the connection's queue is empty.
  void CatchUpSoon();
  // See MemoryQueue.
  void OnMemory();
  // Drops all subscriptions and closes the connection with this WebSocket code.
  void End(int code, std::string_view reason);
  void EndForRights() { End(ws::kPolicyViolation, "Authentication failed"); }
  [[nodiscard]] bool closing() const { return phase_ == Phase::kClosing; }
  // system.live shows the id of a subscription behind this.
  [[nodiscard]] std::string LiveIdPrefix() const;
  [[nodiscard]] std::string connection_id() const;  // 32 hexadecimal digits
  [[nodiscard]] LiveInfo Info(const Subscription& s) const;
  [[nodiscard]] const std::vector<SubscriptionPtr>& subscriptions() const {
    return subscriptions_.active();
  }
  [[nodiscard]] SubscriptionPtr Share(const Subscription& s) const {
    return subscriptions_.Share(s);
  }

  // --- What holds for rows and answers alike, with the loop's mutex held.
  // The subscription exists from here on, in place of the one that had its id.
  void Accept(const SubscriptionPtr& s);
  // Sends the change in any state of the subscription.
  void SendChange(Subscription& s, int64_t seq, const SharedBytes& body);
  // A page was sent that is not the last. A client that does not ask for the next one gets it after
  // a pause, and later pages at once.
  void PushPageLater(const SubscriptionPtr& s);
  // Whether so much waits for the socket that subscriptions must not queue more.
  [[nodiscard]] bool QueueFull() const;
  [[nodiscard]] SessionLink Link();
  [[nodiscard]] LoopHub* hub() const { return hub_; }
  [[nodiscard]] const HubDeps& deps() const { return hub_->deps(); }
  [[nodiscard]] FrameWriter& frames() { return frames_; }
  [[nodiscard]] Outbox* outbox() const { return frames_.outbox(); }

 private:
  // Takes the hub's mutex.
  void EndIfExpired(int64_t now_millis);

  enum class Phase : uint8_t { kAnonymous, kCheckingToken, kAuthenticated, kClosing };

  // Messages that arrive while another thread works on an earlier one.
  struct Waiting {
    std::vector<ClientMessage> messages;
    size_t bytes = 0;  // of their texts
  };

  // Charges a message to the rate limit. False: the session is
  // closing, or has refused the message under `id`.
  bool Admit(size_t bytes, std::string_view id = "rate_limit");
  // Admits an unsubscribe or an expected topic_ack without a charge. A refusal would leak the
  // subscription, or repeat the topic's messages. False: it is another message.
  bool AdmitForFree(Serialization serialization, std::string_view message);
  void RefuseLargeMessage();
  // Handles the message, or queues it while the session waits.
  void Take(ClientMessage message);
  void BeginWait() { waiting_ = std::make_unique<Waiting>(); }
  // Runs `step`, for which the session has waited, and then takes the queued messages.
  template <class Step>
  void EndWait(const Step& step);
  // In a cluster: runs `step` when this node has all that any node may have shown by now.
  void WaitUntilAllApplied(std::function<void()> step);
  void EndImpatient();
  void DropAll();

  void Handle(const PingRequest& request);
  void Handle(const AuthRequest& request);
  void Handle(SubscribeRequest request);
  void Handle(const NextBatchRequest& request);
  void Handle(const UnsubscribeRequest& request);
  void Handle(ConsumeRequest request);
  void Handle(TopicAckRequest request);
  // Null: the client may not consume, and was told so under `id`.
  TopicConsumers* ConsumersFor(std::string_view id);

  [[nodiscard]] bool authenticated() const { return phase_ == Phase::kAuthenticated; }
  void AskIssuer(const AuthRequest& request);
  void FinishAuthentication(const auth::TokenCheck& check, Encoding encoding);
  void AdmitOrRefuse(const auth::TokenCheck& check, Encoding encoding);
  void SayWhoThisIs();

  [[nodiscard]] Binding Bind(const SubscribeRequest& request) const;
  // Goes on when this node has all that another one may have shown the client (docs/decisions/057).
  // It binds the query then, unless `known` has the result.
  void SubscribeWhenAllApplied(SubscribeRequest request, std::optional<Binding> known);
  void BindOnWorker(SubscribeRequest request);
  void FinishSubscribe(SubscribeRequest request, Binding binding);
  // Returns nothing if the connection may have this subscription. `replaces`: one has its id.
  [[nodiscard]] std::optional<Refusal> Refuse(const SubscribeRequest& request,
                                              const Binding& binding, bool replaces) const;
  void DropSuccessor(std::string_view id);
  bool Remove(std::string_view id);
  void Detach(const SubscriptionPtr& s);
  // Calls `f` with the Delivery or the AnswerDelivery, and with `s` as the kind that it serves.
  template <class F>
  void WithDelivery(const SubscriptionPtr& s, const F& f);

  // Every subscriber pays for these members: tests/blackbox/test_memory.py has the bound.
  LoopHub* const hub_;
  FrameWriter frames_;
  Delivery delivery_;
  std::shared_ptr<LiveSession*> self_;             // for its links; null until the first
  [[no_unique_address]] auth::Identity identity_;  // ends_seconds_ fits into its padding
  uint32_t ends_seconds_ = UINT32_MAX;             // with the token, Unix time
  std::array<char, 16> connection_id_;
  std::unique_ptr<SessionRequest> request_;  // until authenticated
  // Set while the session waits for the token's issuer, the cluster, or a worker that binds.
  std::unique_ptr<Waiting> waiting_;
  std::unique_ptr<TopicConsumers> consumers_;  // null until the first
  SessionPlace place_;
  [[no_unique_address]] MessageRate rate_;  // phase_ fits into its padding
  Phase phase_ = Phase::kAnonymous;
  bool counted_ = false;                          // among the sessions of its account
  std::atomic<int64_t> last_activity_millis_{0};  // read by threads that list
  SubscriptionList subscriptions_;
};

template <class Step>
void SessionLink::Post(Step step) const {
  loop_->Post([link = session_, step = std::move(step)]() mutable {
    LiveSession* const session = *link;
    if (session == nullptr) return;
    const std::lock_guard lock(session->hub()->mutex);
    if (!session->closing()) step();
  });
}

template <class Step>
void LiveSession::EndWait(const Step& step) {
  const std::unique_ptr<Waiting> waited = std::move(waiting_);
  step();
  // The step, or one of these messages, may have begun a new wait.
  for (ClientMessage& message : waited->messages) {
    if (!closing()) Take(std::move(message));
  }
}

}  // namespace kalamdb::live

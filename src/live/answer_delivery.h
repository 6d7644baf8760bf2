// What reaches a subscriber of an answer (live_answers/answer_book.h): the whole answer in pages,
// then the differences of each run.
//
// Differences are held while pages are sent and while the connection's queue is full. When they are
// too many, or the answer gets other columns, the whole answer comes again. A client that has not
// said `replaces` is told to load anew instead.
//
// Everything runs on the connection's loop with the loop's lock held.
#pragma once

#include <memory>
#include <optional>

#include "live/answer_subscription.h"
#include "live_protocol/frame_writer.h"

namespace kalamdb::live {

class LoopHub;

// It holds no state: the session makes one for each call.
class AnswerDelivery {
 public:
  explicit AnswerDelivery(LiveSession* session);

  // --- LiveSession::WithDelivery calls these four, here or in Delivery.
  void Begin(const AnswerSubscriptionPtr& s);
  // On any thread.
  void End(const AnswerSubscriptionPtr& s);
  // The client asks for the next page. All pages of an answer have one _seq, so `last_seq` says
  // nothing.
  void OnRequest(const AnswerSubscriptionPtr& s, std::optional<int64_t> last_seq);
  // Sends the next page without a request.
  void PushPage(const AnswerSubscriptionPtr& s);

  void Take(AnswerSubscription& s, const AnswerNews& news);
  // Sends what is due, as far as the connection takes it. LiveSession::Accept is called before the
  // first acknowledgement.
  void ContinueDelivery(AnswerSubscription& s);

 private:
  // `user`: empty, or the session's when the answer is known to be personal.
  void Join(AnswerSubscription& s, std::string user);
  void Leave(AnswerSubscription& s);
  void NextPage(AnswerSubscription& s);
  void BeginWhole(AnswerSubscription& s, AnswerPtr answer);
  void SendPage(AnswerSubscription& s);
  void EndPages(AnswerSubscription& s);
  void ExpectRequest(AnswerSubscription& s);
  // Drops the differences that are held, and sends the whole answer later.
  void NeedWhole(AnswerSubscription& s);
  void RequestReload(const AnswerSubscription& s);
  // Whether a page is due that begins with a large row, while the SendMemory is full.
  [[nodiscard]] bool PageLacksMemory(const AnswerSubscription& s) const;

  LiveSession* const session_;
  LoopHub* const hub_;
  Outbox* const outbox_;
  FrameWriter* const frames_;
};

}  // namespace kalamdb::live

// What reaches a subscriber of an answer (answer_book.h): the whole answer in pages, then the
// differences of each run.
//
// Differences are held while pages are sent and while the connection's queue is full. When they are
// too many, or the answer gets other columns, the whole answer comes again. A client that has not
// said `replaces` is told to load anew instead.
//
// Everything runs on the connection's loop with the loop's lock held.
#pragma once

#include <memory>
#include <optional>

#include "live/subscription.h"
#include "live_answers/answer_book.h"
#include "live_protocol/frame_writer.h"

namespace kalamdb::live {

// The progress of one subscription.
struct AnswerPlace {
  std::weak_ptr<Subscription> subscription;  // the owner of this place
  std::string default_ns;
  bool replaces = false;  // the client drops its rows at every acknowledgement
  SharedAnswerPtr shared;
  catalog::TablePtr table;  // the first that the query reads; null until it is acknowledged
  uint64_t number = 0;  // of the newest answer that was sent or is held; 0: it needs a whole one
  AnswerPtr paged;      // the answer whose pages are being sent
  size_t next_row = 0;  // of `paged`
  size_t pinned_bytes = 0;  // charged to the account once `paged` is no longer the newest answer
  bool page_is_due = false;
};

// It holds no state: the session makes one for each call.
class AnswerDelivery {
 public:
  explicit AnswerDelivery(LiveSession* session);

  // `user`: empty, or the session's when the answer is known to be personal.
  void Join(Subscription& s, std::string user);
  // On any thread.
  void Leave(Subscription& s);
  void Take(Subscription& s, const AnswerNews& news);
  // The client asks for the next page.
  void NextPage(Subscription& s);
  // Sends the next page without a request.
  void PushPage(Subscription& s);
  // Sends what is due, as far as the connection takes it. LiveSession::Accept is called before the
  // first acknowledgement.
  void ContinueDelivery(Subscription& s);

 private:
  void BeginWhole(Subscription& s, AnswerPtr answer);
  void SendPage(Subscription& s);
  void EndPages(AnswerPlace& place);
  void ExpectRequest(Subscription& s);
  // Drops the differences that are held, and sends the whole answer later.
  void NeedWhole(Subscription& s);
  void RequestReload(const Subscription& s);
  // Whether a page is due that begins with a large row, while the SendMemory is full.
  [[nodiscard]] bool PageLacksMemory(const AnswerPlace& place) const;

  LiveSession* const session_;
  LoopHub* const hub_;
  Outbox* const outbox_;
  FrameWriter* const frames_;
};

}  // namespace kalamdb::live

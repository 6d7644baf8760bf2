// What reaches the subscriptions of one connection, in order: the pages of a snapshot, then changes
// as they are committed, and from storage what a connection that reads too slowly has missed.
//
//   kSnapshot --last page--> kRepeating --> kLive --queue full--> kLagging --caught up--> kLive
//
// An application may add the rows of a resume next to the older versions that it holds. So rows
// that existed before are sent again after the last page, as updates.
//
// Everything runs on the connection's loop with the loop's lock held.
#pragma once

#include <memory>
#include <optional>

#include "live/loop_hub.h"
#include "live/page_scheduler.h"
#include "live_protocol/frame_writer.h"

namespace kalamdb::live {

class Delivery {
 public:
  explicit Delivery(LiveSession* session) : session_(session), pages_(session) {}

  // --- LiveSession::WithDelivery calls these four, here or in AnswerDelivery.
  // Registers the subscription and acknowledges it, with the first page if it has a snapshot. Calls
  // LiveSession::Accept before the acknowledgement, or RemoveWithError on failure.
  void Begin(const RowSubscriptionPtr& s);
  // On any thread.
  void End(const RowSubscriptionPtr& s);
  // The client asks for the page behind `last_seq`; none: for the first page again. A request for
  // any page but the next is ignored: that page was sent without a request, or the request was
  // meant for an earlier subscription with the same id.
  void OnRequest(const RowSubscriptionPtr& s, std::optional<int64_t> last_seq);
  // Sends the next page without a request, unless one is under way or the last was sent.
  void PushPage(const RowSubscriptionPtr& s);

  void Deliver(RowSubscription& s, int64_t seq, const SharedBytes& body);
  // Changes for the subscription were dropped, so it catches up from storage. Changes up to
  // `offered` were processed, whether they concerned it or not.
  void FallBehind(RowSubscription& s, int64_t offered);
  // `s` must be lagging.
  void CatchUp(const RowSubscriptionPtr& s);
  // Tells the client that the rows it may hold are gone. The table was truncated, and the
  // subscription already follows the new one. `before` reads the old rows from `rows`; changes up
  // to `offered` were processed.
  void Empty(RowSubscription& s, SubscriptionQueryPtr before, storage::SnapshotPtr rows,
             int64_t offered);
  // Tells the client the new columns after the table was altered. While the client's queue is full,
  // the subscription lags and gets only its newest columns afterwards. `offered`: as in FallBehind.
  void SendColumns(RowSubscription& s, int64_t offered);
  // Tells the client to reload: no row has changed, but policies or altered columns may now show it
  // other rows. A full queue has the same effect here.
  void RequestReload(RowSubscription& s, int64_t offered);
  [[nodiscard]] PageScheduler& pages() { return pages_; }

  // --- What becomes of the pages that the PageScheduler was asked for.
  void FinishPage(const RowSubscriptionPtr& s, Result<Page> page, PagePurpose purpose);
  void FailPage(const RowSubscriptionPtr& s, const Status& status, PagePurpose purpose);
  // The page was not read, because the table was emptied.
  void PageBehindEmptied(const RowSubscriptionPtr& s, PagePurpose purpose);

 private:
  // Sends what a full queue has held back. No row may go before it.
  void SendOwed(RowSubscription& s);
  void SendOwedOrLag(RowSubscription& s, int64_t offered);
  // The page behind `last_seq`; none: from the beginning.
  void NextPage(const RowSubscriptionPtr& s, std::optional<int64_t> last_seq);
  // The rows up to the boundary that the client may hold in an older version, from `after` on.
  void Repeat(const RowSubscriptionPtr& s, int64_t after);
  void FinishRepeat(const RowSubscriptionPtr& s, const Page& page);
  void FinishCatchUp(RowSubscription& s, const Page& page);
  void ReadEmptied(const RowSubscriptionPtr& s);
  void FinishEmptied(RowSubscription& s, const Result<Page>& page);
  void SendPage(RowSubscription& s, const Page& page);
  void SendRow(RowSubscription& s, const PageRow& row);
  void GoLive(RowSubscription& s);
  void BeginLagging(RowSubscription& s);
  [[nodiscard]] Result<int64_t> Boundary(const RowSubscription& s,
                                         const storage::Snapshot& snapshot) const;
  [[nodiscard]] const HubDeps& deps() const { return hub()->deps(); }
  // The session's.
  [[nodiscard]] LoopHub* hub() const;
  [[nodiscard]] Outbox* outbox() const;
  [[nodiscard]] FrameWriter* frames() const;

  LiveSession* const session_;
  PageScheduler pages_;
};

}  // namespace kalamdb::live

// What reaches the subscriptions of one connection, in order: the pages of a snapshot, then changes
// as they are committed, and from storage what a connection that reads too slowly has missed.
//
//   kSnapshot --last page sent--> kLive --queue full--> kLagging --caught up--> kLive
//
// Applications may put the rows of a resume beside the older versions that they hold. So those that
// were there before are sent once more behind the last page, as updates.
//
// Everything runs on the connection's loop with the loop's lock held.
#pragma once

#include <list>
#include <memory>
#include <optional>

#include "live/frame_writer.h"
#include "live/loop_hub.h"
#include "live/page_reader.h"

namespace kalamdb::live {

// Clients that ask for pages do so within a round trip.
inline constexpr int64_t kRequestPauseMillis = 250;

class Delivery {
 public:
  using SubscriptionPtr = std::shared_ptr<Subscription>;

  explicit Delivery(LiveSession* session) : session_(session) {}
  ~Delivery();

  // Of a subscription that is registered already: acknowledges it, with the first page if it has a
  // snapshot. LiveSession::Accept is called before the acknowledgement; if there is none,
  // RemoveWithError.
  void Begin(const SubscriptionPtr& s);
  // The client asks for the page behind `last_seq`; none: for the first page again. A request for
  // any page but the next is ignored: that page was sent without a request, or the request was meant
  // for an earlier subscription with the same id.
  void OnRequest(const SubscriptionPtr& s, std::optional<int64_t> last_seq);
  void Deliver(Subscription& s, int64_t seq, const SharedBytes& body);
  // Changes of the subscription were lost on the way here: it catches up from storage. Those up to
  // `offered` were not, whether they concerned it or not.
  void FallBehind(Subscription& s, int64_t offered);
  // Of a lagging subscription.
  void CatchUp(const SubscriptionPtr& s);
  // The table was emptied, and the subscription follows it already: the client hears that the rows
  // are gone which it may hold. They are in `rows`, where `before` reads them; changes up to
  // `offered` were worked off.
  void Empty(Subscription& s, SubscriptionQueryPtr before, storage::SnapshotPtr rows,
             int64_t offered);
  // The table got other columns, and with them the subscription.
  void SendColumns(const Subscription& s);
  // What the subscriber may see has changed, with none of the rows.
  void TellOfSight(Subscription& s);
  // Starts the pages that wait, as far as the queue and the workers have room.
  void ReadWaitingPages();
  // Starts the first of the pages that wait for SendMemory.
  void OnMemory();
  // Whatever the state of the subscription is.
  void SendChange(Subscription& s, const SharedBytes& body);
  [[nodiscard]] bool QueueFull() const;

  // Whether the session is still there, for what is posted or runs on a worker.
  std::shared_ptr<bool> Alive();

 private:
  enum class Purpose : uint8_t { kFirst, kNext, kRepeat, kCatchUp, kEmptied };

  static bool CatchesUp(Purpose p) { return p == Purpose::kCatchUp || p == Purpose::kEmptied; }

  struct WaitingPage {
    SubscriptionPtr s;  // its `reading` is set
    PageRequest request;
    Purpose purpose;
  };

  struct Reads {
    size_t on_workers = 0;
    // For room in the queue or for one of the reads on workers to end; one a subscription.
    std::list<WaitingPage> waiting;
    std::list<WaitingPage> awaiting_memory;  // likewise one a subscription
  };

  // The page behind `last_seq`; none: from the beginning.
  void NextPage(const SubscriptionPtr& s, std::optional<int64_t> last_seq);
  // Reads a page here when it is short, on a worker otherwise, and goes on with FinishPage.
  void StartPage(const SubscriptionPtr& s, PageRequest request, storage::SnapshotPtr snapshot,
                 Purpose purpose);
  void ReadOnWorker(const SubscriptionPtr& s, PageRequest request, storage::SnapshotPtr snapshot,
                    Purpose purpose);
  void EndRead(Subscription& s);
  // ReadWaitingPages starts the page anew.
  void Wait(WaitingPage page);
  // Likewise for OnMemory.
  void AwaitMemory(WaitingPage page);
  void Park(WaitingPage page, std::list<WaitingPage>* list);
  void StartFirstOf(std::list<WaitingPage>* list);
  // Goes on with what was read for `request`.
  void OnPage(const SubscriptionPtr& s, PageRequest request, Result<Page> page, Purpose purpose);
  [[nodiscard]] bool WorkersFull() const;
  Reads& reads();
  void ReleaseIdleReads();
  // Like StartPage, once this turn of the loop is over; without a snapshot with a new one.
  void StartLater(const SubscriptionPtr& s, PageRequest request, storage::SnapshotPtr snapshot,
                  Purpose purpose);
  void StartAnew(const SubscriptionPtr& s, PageRequest request, Purpose purpose);
  void FinishPage(const SubscriptionPtr& s, Result<Page> page, Purpose purpose);
  void FailPage(const SubscriptionPtr& s, const Status& status, Purpose purpose);
  // A client that does not ask for the next page gets it after a pause, and those behind it
  // without.
  void ExpectRequest(const SubscriptionPtr& s);
  // The rows up to the boundary that the client may hold in an older version, from `after` on.
  void Repeat(const SubscriptionPtr& s, int64_t after);
  void FinishRepeat(const SubscriptionPtr& s, const Page& page);
  void FinishCatchUp(Subscription& s, const Page& page);
  void PageBehindEmptied(const SubscriptionPtr& s, Purpose purpose);
  void ReadEmptied(const SubscriptionPtr& s);
  void FinishEmptied(Subscription& s, const Result<Page>& page);
  void SendAck(const Subscription& s, const BatchControl& control);
  void SendPage(Subscription& s, const Page& page, bool last, Purpose purpose);
  void SendRow(Subscription& s, const PageRow& row);
  // The client holds rows that may be gone, and will not hear of it.
  void TellToReload(const Subscription& s, std::string_view why);
  void GoLive(Subscription& s);
  [[nodiscard]] Result<int64_t> Boundary(const Subscription& s,
                                         const storage::Snapshot& snapshot) const;
  // Whether the subscription is still one of an open connection.
  [[nodiscard]] bool Attached(const Subscription& s) const;
  [[nodiscard]] const HubDeps& deps() const { return hub()->deps(); }
  // The session's.
  [[nodiscard]] LoopHub* hub() const;
  [[nodiscard]] Outbox* outbox() const;
  [[nodiscard]] FrameWriter* frames() const;

  LiveSession* const session_;
  std::shared_ptr<bool> alive_;   // null until somebody asks
  std::unique_ptr<Reads> reads_;  // null: no page waits or is on a worker
};

}  // namespace kalamdb::live

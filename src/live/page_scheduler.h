// Decides where and when the pages of one connection are read: on the I/O thread if they are short,
// else on a worker, and later if the connection's queue, the workers or the memory are full, or if
// a DDL statement is on its way. Delivery asks for the pages and sends them.
//
// Everything runs on the connection's loop with the loop's lock held.
#pragma once

#include <list>
#include <memory>

#include "live/page_reader.h"
#include "live/row_subscription.h"

namespace kalamdb::live {

class LiveSession;

class PageScheduler {
 public:
  explicit PageScheduler(LiveSession* session) : session_(*session) {}

  // Reads the page, now or later, and hands it to Delivery::FinishPage. A subscription has at most
  // one page under way.
  void Start(const RowSubscriptionPtr& s, PageRequest request, storage::SnapshotPtr snapshot);
  // Like Start, but once the loop has worked off the commits that `snapshot` contains.
  void StartBehindBacklog(const RowSubscriptionPtr& s, PageRequest request,
                          storage::SnapshotPtr snapshot);
  // Starts the pages that wait, as far as the queue and the workers have room.
  void StartWaiting();
  // Starts the first of the pages that wait for SendMemory.
  void OnMemory();

 private:
  struct WaitingPage {
    RowSubscriptionPtr s;  // its `reading` is set
    PageRequest request;
  };

  struct Reads {
    size_t on_workers = 0;
    std::list<WaitingPage> waiting;  // for room in the queue, or for a worker's read to end
    std::list<WaitingPage> awaiting_memory;
  };

  void ReadOnWorker(const RowSubscriptionPtr& s, const PageRequest& request,
                    storage::SnapshotPtr snapshot);
  void EndRead(RowSubscription& s);
  // Goes on with what was read for `request`.
  void OnPage(const RowSubscriptionPtr& s, PageRequest request, Result<Page> page);
  // Marks the page as under way, and returns the function that starts it.
  std::function<void()> Postpone(const RowSubscriptionPtr& s, PageRequest request,
                                 storage::SnapshotPtr snapshot);
  // Like Start, but after the Rebinder has finished a change. Requires that the table is stale.
  void AwaitRebinder(const RowSubscriptionPtr& s, PageRequest request,
                     storage::SnapshotPtr snapshot);
  // Like StartAnew, but after this turn of the loop.
  void StartLater(const RowSubscriptionPtr& s, PageRequest request);
  void StartAnew(const RowSubscriptionPtr& s, PageRequest request);
  // StartWaiting starts the page anew.
  void Wait(WaitingPage page);
  // Likewise for OnMemory.
  void AwaitMemory(WaitingPage page);
  void Park(WaitingPage page, std::list<WaitingPage>* list);
  void StartFirstOf(std::list<WaitingPage>* list);
  [[nodiscard]] bool WorkersFull() const;
  Reads& reads();
  void ReleaseIdleReads();

  LiveSession& session_;
  std::unique_ptr<Reads> reads_;  // null: no page waits or is on a worker
};

}  // namespace kalamdb::live

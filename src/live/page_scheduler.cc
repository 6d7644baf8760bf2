#include "live/page_scheduler.h"

#include "base/exception_status.h"
#include "live/live_session.h"

namespace kalamdb::live {

namespace {

// What a page may cost on the I/O thread, some 500 rows; longer ones are read by a worker.
constexpr uint64_t kInlinePageUnits = 1 << 20;
// For one connection. The pages of these reads enter its queue even if that is full by then.
constexpr size_t kMaxReadsOnWorkers = 4;

// For worker threads, where no caller catches the exceptions of libraries.
Result<Page> ReadPageAnyway(const query::Sources& sources, const PageRequest& request,
                            const storage::SnapshotPtr& snapshot, int64_t now_micros,
                            const Clock* clock, uint64_t seconds, const Subscription& reader) {
  StopToken stop;
  stop.LimitTime(clock, seconds);
  stop.Join(sources.stop);
  stop.WatchClient(&reader.removed);
  KDB_RETURN_IF_ERROR(stop.Check());
  WorkMeter work(&stop);
  try {
    return ReadPage(sources, request, snapshot, now_micros, &work);
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
}

}  // namespace

void PageScheduler::Start(const RowSubscriptionPtr& s, PageRequest request,
                          storage::SnapshotPtr snapshot) {
  const PagePurpose purpose = request.purpose;
  if (s->emptied != nullptr && purpose != PagePurpose::kEmptied) {
    session_.delivery().PageBehindEmptied(s, purpose);
    return;
  }
  // A client that does not read its pages gets no further ones.
  if (session_.QueueFull()) {
    Wait({s, std::move(request)});
    session_.outbox()->NotifyWhenDrained();
    return;
  }
  // Checked after the snapshot was taken: the snapshot can hold a row of a newer table version only
  // if the flag is set.
  if (s->query->table->IsStale()) {
    return AwaitRebinder(s, std::move(request), std::move(snapshot));
  }
  request.query = purpose == PagePurpose::kEmptied ? s->emptied->query : s->query;
  request.serialization = s->serialization;
  request.deletes = s->pages.deletes;
  request.first_row = s->pages.first_row;
  request.told_horizon = s->told_horizon;
  request.memory = session_.deps().send_memory;
  if (!s->costly) {
    WorkMeter work(nullptr, kInlinePageUnits, ErrorCode::kNeedsWorker);
    auto page = ReadPage(session_.deps().sources, request, snapshot,
                         session_.deps().clock->WallMicros(), &work);
    if (page.code() != ErrorCode::kNeedsWorker) {
      return OnPage(s, std::move(request), std::move(page));
    }
  }
  if (WorkersFull()) return Wait({s, std::move(request)});
  ReadOnWorker(s, request, std::move(snapshot));
}

void PageScheduler::ReadOnWorker(const RowSubscriptionPtr& s, const PageRequest& request,
                                 storage::SnapshotPtr snapshot) {
  s->reading = true;
  ++reads().on_workers;
  // The worker knows the sources only; the session may be gone before it ends.
  const HubDeps& deps = session_.deps();
  const bool queued = deps.run_on_worker(
      session_.user(), [this, s, request, snapshot, link = session_.Link(),
                        now = deps.clock->WallMicros(), sources = deps.sources, clock = deps.clock,
                        seconds = deps.config->execution.handler_timeout_seconds] {
        auto result = std::make_shared<Result<Page>>(
            ReadPageAnyway(sources, request, snapshot, now, clock, seconds, *s));
        link.Post([this, s, request, result] {
          EndRead(*s);
          if (s->attached()) OnPage(s, request, std::move(*result));
        });
      });
  if (queued) return;
  EndRead(*s);
  // No client waits for the reply to a catch-up, so it restarts once a worker is free.
  if (request.catches_up() && session_.hub()->AwaitWorker()) return;
  session_.delivery().FailPage(
      s, Status(ErrorCode::kUnavailable, "too many reads are waiting; retry"), request.purpose);
}

void PageScheduler::OnPage(const RowSubscriptionPtr& s, PageRequest request, Result<Page> page) {
  // The columns may have changed while a worker read the page.
  const bool outdated = request.purpose != PagePurpose::kEmptied && request.query != s->query;
  if (outdated || page.code() == ErrorCode::kRetry) return StartLater(s, std::move(request));
  if (page.ok() && page->lacks_memory) return AwaitMemory({s, std::move(request)});
  session_.delivery().FinishPage(s, std::move(page), request.purpose);
}

std::function<void()> PageScheduler::Postpone(const RowSubscriptionPtr& s, PageRequest request,
                                              storage::SnapshotPtr snapshot) {
  s->reading = true;
  return [this, s, request = std::move(request), snapshot = std::move(snapshot)]() mutable {
    s->reading = false;
    // The session may be gone, but not while it has a subscription.
    if (s->attached()) Start(s, std::move(request), std::move(snapshot));
  };
}

void PageScheduler::StartBehindBacklog(const RowSubscriptionPtr& s, PageRequest request,
                                       storage::SnapshotPtr snapshot) {
  session_.hub()->Enqueue(Inbox::Turn{Postpone(s, std::move(request), std::move(snapshot))});
}

// What the DDL statement does to this subscription comes first. If another statement has followed,
// Start waits again.
void PageScheduler::AwaitRebinder(const RowSubscriptionPtr& s, PageRequest request,
                                  storage::SnapshotPtr snapshot) {
  session_.hub()->rebinder().AfterChange(Postpone(s, std::move(request), std::move(snapshot)));
}

// It does not wait for the Rebinder, which may have finished the change while the page was read.
void PageScheduler::StartLater(const RowSubscriptionPtr& s, PageRequest request) {
  s->reading = true;
  session_.Link().Post([this, s, request = std::move(request)]() mutable {
    s->reading = false;
    if (s->attached()) StartAnew(s, std::move(request));
  });
}

// Reads with a new snapshot. Rows may have left the filter since the former one; see
// Delivery::FinishPage.
void PageScheduler::StartAnew(const RowSubscriptionPtr& s, PageRequest request) {
  // Its boundary has to be that of its snapshot.
  if (request.catches_up()) return session_.delivery().CatchUp(s);
  if (request.purpose == PagePurpose::kFirst && s->options->from) {
    session_.delivery().FallBehind(*s, s->boundary);
  }
  Start(s, std::move(request), session_.deps().sources.store->GetSnapshot());
}

void PageScheduler::EndRead(RowSubscription& s) {
  s.reading = false;
  --reads_->on_workers;
  if (!reads_->waiting.empty()) session_.outbox()->NotifyWhenDrained();
  ReleaseIdleReads();
}

void PageScheduler::Park(WaitingPage page, std::list<WaitingPage>* list) {
  page.s->reading = true;
  std::erase_if(*list, [](const WaitingPage& w) { return !w.s->attached(); });
  list->push_back(std::move(page));
}

void PageScheduler::Wait(WaitingPage page) { Park(std::move(page), &reads().waiting); }

void PageScheduler::AwaitMemory(WaitingPage page) {
  // Its held changes could be what fills the memory, and then no subscription could ever continue.
  session_.delivery().FallBehind(*page.s, page.s->boundary);
  Park(std::move(page), &reads().awaiting_memory);
  session_.hub()->memory_queue().Add(&session_);
}

void PageScheduler::StartFirstOf(std::list<WaitingPage>* list) {
  WaitingPage page = std::move(list->front());
  list->pop_front();
  ReleaseIdleReads();
  page.s->reading = false;
  if (page.s->attached()) StartAnew(page.s, std::move(page.request));
}

void PageScheduler::OnMemory() {
  if (!reads_ || reads_->awaiting_memory.empty()) return;
  if (reads_->awaiting_memory.size() > 1) session_.hub()->memory_queue().Add(&session_);
  StartFirstOf(&reads_->awaiting_memory);
}

bool PageScheduler::WorkersFull() const {
  return reads_ && reads_->on_workers >= kMaxReadsOnWorkers;
}

PageScheduler::Reads& PageScheduler::reads() {
  if (!reads_) reads_ = std::make_unique<Reads>();
  return *reads_;
}

void PageScheduler::ReleaseIdleReads() {
  if (reads_->on_workers == 0 && reads_->waiting.empty() && reads_->awaiting_memory.empty()) {
    reads_.reset();
  }
}

void PageScheduler::StartWaiting() {
  while (reads_ && !reads_->waiting.empty() && !WorkersFull()) {
    if (session_.QueueFull()) return session_.outbox()->NotifyWhenDrained();
    StartFirstOf(&reads_->waiting);
  }
}

}  // namespace kalamdb::live

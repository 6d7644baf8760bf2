#include "live/delivery.h"

#include <fmt/format.h>

#include "base/id_source.h"
#include "base/snowflake.h"
#include "base/withheld_errors.h"
#include "live/live_session.h"
#include "live/resume_rules.h"
#include "live/sight.h"
#include "shard/shard_map.h"

namespace kalamdb::live {

namespace {

// Rows of one step of catching up: the queue is looked at between two of them.
constexpr uint64_t kCatchUpRows = 500;
constexpr std::string_view kMuchWasDeleted =
    "More was deleted since then than is remembered or reported row by row; reload";

}  // namespace

LoopHub* Delivery::hub() const { return session_->hub(); }
Outbox* Delivery::outbox() const { return session_->outbox(); }
FrameWriter* Delivery::frames() const { return &session_->frames(); }

Result<int64_t> Delivery::Boundary(const RowSubscription& s,
                                   const storage::Snapshot& snapshot) const {
  return shard::SnapshotBoundary(*deps().sources.store, snapshot, *s.query->table, s.query->owner);
}

// ---- pages

void Delivery::Begin(const RowSubscriptionPtr& s) {
  hub()->Register(s.get());
  s->pages.begun_seconds = static_cast<uint32_t>(deps().clock->WallMillis() / 1000);
  // The snapshot is taken after the interest is registered. A commit in between appears in both,
  // and its _seq identifies the duplicate.
  const storage::SnapshotPtr snapshot = deps().sources.store->GetSnapshot();
  const auto boundary = Boundary(*s, *snapshot);
  if (!boundary.ok()) {
    FailPage(s, boundary.status(), PagePurpose::kFirst);
    return;
  }
  s->boundary = s->delivered = *boundary;
  if (!s->options) {
    session_->Accept(s);
    frames()->Ack(s->id, {}, s->query->ShownColumns(), /*replaces=*/false);
    s->state = RowSubscription::State::kLive;
    return;
  }
  PageRequest page;
  page.boundary = s->boundary;
  page.limit = s->options->page_rows();
  if (s->options->from) {
    page.after = *s->options->from;
    page.known_until = s->options->from;
    // The client's position belongs to an earlier table of this name, or lies before a TRUNCATE:
    // none of those rows exist any more.
    if (page.after > 0 && IsTooOld(page.after, *s, deps(), *snapshot)) {
      page.after = 0;
      page.known_until.reset();
      // A row would give the client a position that is not too old, before it has the error.
      page.postponed = s->pages.too_old = true;
    } else {
      // Nothing at or below `from` is sent, also if that lies ahead of the store. No real _seq is
      // far ahead of the clock.
      const int64_t now = deps().clock->WallMillis() + IdSource::kMostAheadMillis;
      s->boundary = std::max(s->boundary, std::min(page.after, SnowflakeFloor(now)));
      page.boundary = s->boundary;
    }
  } else {
    page.last_rows = s->options->last_rows;
  }
  s->delivered = page.after;
  pages_.Start(s, std::move(page), snapshot);
}

void Delivery::End(const RowSubscriptionPtr& s) {
  hub()->Unregister(s.get());
  // The Rebinder or a page may keep the subscription for a while, and others need the SendMemory.
  s->held.Clear();
}

void Delivery::NextPage(const RowSubscriptionPtr& s, std::optional<int64_t> last_seq) {
  PageRequest page;
  page.boundary = s->boundary;
  page.limit = s->options->page_rows();
  page.after = last_seq.value_or(s->options->from.value_or(0));
  if (s->options->from) {
    page.after = std::max(page.after, *s->options->from);
    page.known_until = s->options->from;
  }
  page.purpose = PagePurpose::kNext;
  ++s->batch_num;
  pages_.Start(s, std::move(page), deps().sources.store->GetSnapshot());
}

void Delivery::OnRequest(const RowSubscriptionPtr& s, std::optional<int64_t> last_seq) {
  if (!s->options) {
    return frames()->Error(
        s->id,
        {kBatchFetchFailed,
         fmt::format("Invalid operation: Subscription {} was created without initial data loading",
                     s->id)});
  }
  if (s->ready() || s->reading || last_seq.value_or(s->delivered) != s->delivered) return;
  NextPage(s, last_seq);
}

void Delivery::PushPage(const RowSubscriptionPtr& s) {
  if (s->ready() || s->reading) return;
  s->unasked = true;
  NextPage(s, s->delivered);
}

void Delivery::FailPage(const RowSubscriptionPtr& s, const Status& status, PagePurpose purpose) {
  // The client may ask for the page again, or subscribe again after a temporary failure.
  const bool asked = purpose == PagePurpose::kNext && !s->unasked;
  const bool may_pass = asked || status.code() == ErrorCode::kUnavailable;
  const Refusal refusal = Refusal::Failed(MessageFor(status, session_->role()),
                                          may_pass ? kBatchFetchFailed : kSubscriptionFailed);
  asked ? frames()->Error(s->id, refusal) : session_->RemoveWithError(*s, refusal);
}

void Delivery::FinishPage(const RowSubscriptionPtr& s, Result<Page> page, PagePurpose purpose) {
  if (!s->attached()) return;  // removed or replaced meanwhile
  if (purpose == PagePurpose::kEmptied) {
    FinishEmptied(*s, page);
    return;
  }
  if (!page.ok()) {
    FailPage(s, page.status(), purpose);
    return;
  }
  if (purpose == PagePurpose::kCatchUp) {
    FinishCatchUp(*s, *page);
    return;
  }
  if (purpose == PagePurpose::kRepeat) {
    FinishRepeat(s, *page);
    return;
  }
  if (purpose == PagePurpose::kFirst) session_->Accept(s);
  // RESUME_TOO_OLD goes out before any row that would move the client's resume position.
  s->pages.too_old |= page->too_many_deletes || page->horizon != 0;
  s->told_horizon = std::max(s->told_horizon, page->horizon);
  if (!page->has_more || page->rest_one_by_one || s->pages.too_old) {
    s->state = RowSubscription::State::kRepeating;
  }
  s->pages.hold_known |= page->holds_known;
  s->pages.first_row = page->first_row;
  s->delivered = page->has_more ? page->last_seq.value_or(s->delivered) : s->boundary;
  SendPage(*s, *page);
  // A row that left the filter before the boundary and changes again before its page is read is in
  // no page, and that change is no event of this filter. Storage knows of it afterwards. Events do
  // not change.
  const bool may_leave = s->options->from && s->query->table->kind != TableKind::kStream;
  if (page->has_more && (s->ready() || may_leave)) FallBehind(*s, s->boundary);
  if (!s->ready()) {
    session_->PushPageLater(s);
  } else if (s->pages.hold_known) {
    Repeat(s, *s->options->from);
  } else {
    GoLive(*s);
  }
}

void Delivery::SendPage(RowSubscription& s, const Page& page) {
  SendOwed(s);
  BatchControl control;
  control.batch_num = s.batch_num;
  control.has_more = !s.ready();
  control.last_seq = page.last_seq;
  const bool too_old =
      s.ready() && page.last_seq &&
      (page.ends_below_horizon || SnowflakeMillis(*page.last_seq) < ResumableSince(s, deps()));
  if ((s.options->last_rows == 0u || too_old) && !s.options->from) {
    // The client has no row whose _seq it could resume from.
    control.last_seq = PositionAtBoundary(s, deps());
  }
  if (s.batch_num == 0) frames()->Ack(s.id, control, s.query->ShownColumns(), /*replaces=*/false);
  // Deletes of a resume stand before the batch: clients drop what comes for older rows once a
  // snapshot is ready.
  for (const PageRow& row : page.rows) {
    if (!row.is_delete) continue;
    ++s.pages.deletes;
    SendMemory& memory = *deps().send_memory;
    frames()->Change(s.id, row.seq,
                     memory.Share(ChangeBody(s.serialization, ChangeType::kDelete, row.encoded)),
                     memory);
  }
  frames()->Batch(s.id, page.rows, control);
  // Before the snapshot is ready, a client would take this error for the end of the subscription.
  if (s.pages.too_old && s.ready()) {
    s.pages.too_old = false;
    frames()->AskToReload(s.id, kMuchWasDeleted);
  }
}

void Delivery::RequestReload(RowSubscription& s, int64_t offered) {
  // Before the snapshot is ready, a client would take this error for the end of the subscription.
  if (!s.ready()) {
    s.pages.too_old = true;
    return;
  }
  s.owes_reload = true;
  SendOwedOrLag(s, offered);
}

// A client that does not read gets one message later, instead of one for each commit.
void Delivery::SendOwedOrLag(RowSubscription& s, int64_t offered) {
  session_->QueueFull() ? FallBehind(s, offered) : SendOwed(s);
}

void Delivery::SendOwed(RowSubscription& s) {
  if (s.owes_reload)
    frames()->AskToReload(s.id, "You may see other rows of the table than before; reload");
  if (s.owes_columns) frames()->Columns(s.id, s.query->ShownColumns());
  s.owes_reload = s.owes_columns = false;
}

void Delivery::SendRow(RowSubscription& s, const PageRow& row) {
  const ChangeType type = row.is_delete          ? ChangeType::kDelete
                          : row.replaced.empty() ? ChangeType::kInsert
                                                 : ChangeType::kUpdate;
  SendOwed(s);
  session_->SendChange(
      s, row.seq,
      deps().send_memory->Share(ChangeBody(s.serialization, type, row.encoded, row.replaced)));
}

void Delivery::Repeat(const RowSubscriptionPtr& s, int64_t after) {
  PageRequest page;
  page.after = after;
  page.boundary = s->delivered;
  page.limit = kCatchUpRows;
  page.known_until = s->options->from;
  page.purpose = PagePurpose::kRepeat;
  pages_.Start(s, std::move(page), deps().sources.store->GetSnapshot());
}

void Delivery::FinishRepeat(const RowSubscriptionPtr& s, const Page& page) {
  for (const PageRow& row : page.rows) SendRow(*s, row);
  if (page.has_more) {
    Repeat(s, page.last_seq.value_or(s->delivered));
  } else {
    GoLive(*s);
  }
}

void Delivery::SendColumns(RowSubscription& s, int64_t offered) {
  // One message for two changes would make a dropped and an added column look like a renamed one.
  const bool skips_one = s.owes_columns;
  s.owes_columns = true;
  if (skips_one) RequestReload(s, offered);
  SendOwedOrLag(s, offered);
}

void Delivery::GoLive(RowSubscription& s) {
  const std::vector<EncodedChange> held = s.held.Take();
  if (s.missed) return BeginLagging(s);
  s.state = RowSubscription::State::kLive;
  for (const EncodedChange& change : held) Deliver(s, change.seq, change.body);
}

// ---- changes

void Delivery::BeginLagging(RowSubscription& s) {
  s.state = RowSubscription::State::kLagging;
  hub()->CountFallBehind();
  outbox()->NotifyWhenDrained();
}

void Delivery::FallBehind(RowSubscription& s, int64_t offered) {
  s.missed = true;
  s.held.Clear();
  if (s.state != RowSubscription::State::kLive) return;
  // Changes that were processed and did not concern the subscription are not read again.
  s.delivered = std::max(s.delivered, offered);
  BeginLagging(s);
}

void Delivery::Deliver(RowSubscription& s, int64_t seq, const SharedBytes& body) {
  if (seq <= s.boundary) return;
  switch (s.state) {
    case RowSubscription::State::kSnapshot:
    case RowSubscription::State::kRepeating:
      if (s.missed) return;
      s.held.Add(seq, body);
      if (s.held.bytes() >
          deps().send_memory->Allowance(deps().config->websocket.max_snapshot_buffer_bytes)) {
        FallBehind(s, seq - 1);
      }
      return;
    case RowSubscription::State::kLagging:
      s.missed = true;
      return;
    case RowSubscription::State::kLive:
      if (session_->QueueFull()) {
        FallBehind(s, seq - 1);
        return;
      }
      outbox()->NoteCommit(hub()->current_commit_micros());
      session_->SendChange(s, seq, body);
      s.delivered = seq;
  }
}

// ---- catching up

void Delivery::CatchUp(const RowSubscriptionPtr& s) {
  if (session_->QueueFull()) {
    outbox()->NotifyWhenDrained();
    return;
  }
  SendOwed(*s);
  // Without a free worker, reading up to the point where one is needed would be wasted.
  if (hub()->awaits_worker()) return;
  if (s->emptied != nullptr) {
    ReadEmptied(s);
    return;
  }
  // Use one snapshot for both, or a change without an event could fall between them.
  const storage::SnapshotPtr snapshot = deps().sources.store->GetSnapshot();
  const auto boundary = Boundary(*s, *snapshot);
  if (!boundary.ok()) {
    FailPage(s, boundary.status(), PagePurpose::kCatchUp);
    return;
  }
  PageRequest page;
  page.after = s->delivered;
  page.known_until = s->delivered;
  page.boundary = *boundary;
  page.limit = kCatchUpRows;
  page.purpose = PagePurpose::kCatchUp;
  // The inbox may hold the change of a view, or of a table that the policies read.
  const bool overtakes =
      hub()->has_backlog() &&
      (s->query->ViewsChanged(deps().sources) ||
       LookUpsMayDiffer(*s->query, std::max(s->boundary, s->delivered), *snapshot));
  // What commits while a worker reads the page lies behind this boundary: it is missed, and caught
  // up by another round.
  s->boundary = *boundary;
  s->missed = false;
  // The client must be told of such a change before a row moves its position beyond it.
  if (overtakes) return pages_.StartBehindBacklog(s, std::move(page), snapshot);
  pages_.Start(s, std::move(page), snapshot);
}

void Delivery::FinishCatchUp(RowSubscription& s, const Page& page) {
  if (page.horizon > s.told_horizon) {
    s.told_horizon = page.horizon;
    frames()->AskToReload(s.id, kMuchWasDeleted);
  }
  for (const PageRow& row : page.rows) SendRow(s, row);
  s.delivered = page.has_more ? page.last_seq.value_or(s.delivered) : s.boundary;
  if (page.has_more || s.missed) {
    outbox()->NotifyWhenDrained();
    return;
  }
  s.state = RowSubscription::State::kLive;
}

}  // namespace kalamdb::live

#include "live/answer_delivery.h"

#include "live/live_session.h"

namespace kalamdb::live {

namespace {
// Pages are put together on the loop, from rows that are encoded already.
constexpr size_t kAnswerPageBytes = 128 << 10;

bool IsLargeRow(const Answer& answer, size_t row) {
  return row < answer.rows.size() && answer.rows[row].cells.size() > SendMemory::kSmallBytes;
}
}  // namespace

AnswerDelivery::AnswerDelivery(LiveSession* session)
    : session_(session),
      hub_(session->hub()),
      outbox_(session->outbox()),
      frames_(&session->frames()) {}

void AnswerDelivery::Begin(const AnswerSubscriptionPtr& s) {
  Join(*s, /*user=*/"");
  ContinueDelivery(*s);
}

void AnswerDelivery::End(const AnswerSubscriptionPtr& s) {
  EndPages(*s);
  if (s->shared != nullptr) Leave(*s);  // else Join ran out of memory
}

void AnswerDelivery::Join(AnswerSubscription& s, std::string user) {
  Question question{*s.sql, s.default_ns, session_->role(), s.serialization, std::move(user)};
  s.shared = hub_->answers().Join(std::move(question), hub_, session_->user());
  hub_->askers().Add(&s);
}

void AnswerDelivery::Leave(AnswerSubscription& s) {
  hub_->askers().Remove(&s);
  hub_->answers().Leave(std::exchange(s.shared, nullptr), hub_, session_->user());
}

void AnswerDelivery::Take(AnswerSubscription& s, const AnswerNews& news) {
  if (news.kind == AnswerNews::Kind::kFailed) {
    return session_->RemoveWithError(s, news.failure);
  }
  if (news.kind == AnswerNews::Kind::kPersonal) {
    Leave(s);
    Join(s, session_->user());
  } else if (news.number <= s.number) {
    return;  // the whole answer that was sent included these changes
  }
  // A subscriber that is still reading the pages of an older answer keeps that answer in memory, so
  // its account is charged for it.
  if (s.paged != nullptr && s.pinned_bytes == 0) {
    if (!hub_->answers().Take(session_->user(), s.paged->memory_bytes)) {
      return session_->RemoveWithError(
          s, Refusal::Failed("too many answers are being loaded; retry", kBatchFetchFailed));
    }
    s.pinned_bytes = s.paged->memory_bytes;
  }
  if (news.kind != AnswerNews::Kind::kDifferences || s.number == 0) return NeedWhole(s);
  s.number = news.number;
  for (const EncodedChange& change : news.changes) s.held.Add(change.seq, change.body);
  ContinueDelivery(s);
  if (s.held.bytes() > hub_->deps().send_memory->Allowance(
                           hub_->deps().config->websocket.max_snapshot_buffer_bytes)) {
    hub_->CountFallBehind();
    NeedWhole(s);
  }
}

void AnswerDelivery::NeedWhole(AnswerSubscription& s) {
  s.number = 0;
  s.held.Clear();
  // The answer is sent in a later turn of the loop, because all its subscribers may need it at
  // once.
  outbox_->NotifyWhenDrained();
}

void AnswerDelivery::ContinueDelivery(AnswerSubscription& s) {
  if (s.paged == nullptr && s.number != 0 && s.held.empty()) return;
  if (session_->QueueFull()) return outbox_->NotifyWhenDrained();
  if (s.paged == nullptr && s.number == 0) {
    AnswerPtr answer = hub_->answers().Current(*s.shared);
    if (answer == nullptr) return;
    BeginWhole(s, std::move(answer));
  }
  if (PageLacksMemory(s)) {
    // The differences that it holds could be what fills the memory.
    if (!s.held.empty()) NeedWhole(s);
    return hub_->memory_queue().Add(session_);
  }
  if (s.paged != nullptr && s.page_is_due) SendPage(s);
  if (s.paged != nullptr) return;
  if (s.number == 0) return outbox_->NotifyWhenDrained();
  for (const EncodedChange& change : s.held.Take()) {
    session_->SendChange(s, change.seq, change.body);
  }
}

bool AnswerDelivery::PageLacksMemory(const AnswerSubscription& s) const {
  return s.paged != nullptr && s.page_is_due && IsLargeRow(*s.paged, s.next_row) &&
         hub_->memory().full();
}

void AnswerDelivery::BeginWhole(AnswerSubscription& s, AnswerPtr answer) {
  s.number = answer->number;
  const bool acknowledged = std::exchange(s.table, answer->query->tables[0]) != nullptr;
  if (acknowledged && !s.replaces) return RequestReload(s);
  session_->Accept(s.shared_from_this());
  if (s.options == nullptr && !s.replaces) {
    return frames_->Ack(s.id, {}, answer->columns, /*replaces=*/true);
  }
  s.paged = std::move(answer);
  s.next_row = 0;
  s.page_is_due = true;
  s.batch_num = 0;
  s.unasked = false;
}

void AnswerDelivery::SendPage(AnswerSubscription& s) {
  const Answer& answer = *s.paged;
  const uint64_t most =
      std::max<uint64_t>(1, (s.options ? *s.options : SnapshotOptions()).page_rows());
  std::vector<PageRow> rows;
  for (size_t bytes = 0; s.next_row < answer.rows.size() && rows.size() < most &&
                         bytes < hub_->memory().Allowance(kAnswerPageBytes);) {
    if (bytes != 0 && IsLargeRow(answer, s.next_row) && hub_->memory().full()) break;
    const AnswerRow& row = answer.rows[s.next_row++];
    rows.push_back({.seq = row.seq, .encoded = answer.Encode(row, row.seq)});
    bytes += rows.back().encoded.size();
  }
  BatchControl control;
  control.batch_num = s.batch_num++;
  control.has_more = s.next_row < answer.rows.size();
  control.last_seq = answer.seq;
  if (control.batch_num == 0) {
    frames_->Ack(s.id, control, answer.columns, /*replaces=*/true);
  }
  frames_->Batch(s.id, rows, control);
  if (control.has_more) return ExpectRequest(s);
  EndPages(s);
  // A client that resumes without `replaces` would add these rows to its old ones.
  if (!s.replaces && s.options->from.value_or(0) > 0) RequestReload(s);
}

void AnswerDelivery::EndPages(AnswerSubscription& s) {
  s.paged = nullptr;
  if (s.pinned_bytes != 0) {
    hub_->answers().Give(session_->user(), std::exchange(s.pinned_bytes, 0));
  }
}

void AnswerDelivery::ExpectRequest(AnswerSubscription& s) {
  s.page_is_due = s.unasked;
  if (s.unasked) return outbox_->NotifyWhenDrained();
  session_->PushPageLater(s.shared_from_this());
}

void AnswerDelivery::OnRequest(const AnswerSubscriptionPtr& s, std::optional<int64_t>) {
  NextPage(*s);
}

void AnswerDelivery::PushPage(const AnswerSubscriptionPtr& s) {
  s->unasked = true;
  NextPage(*s);
}

void AnswerDelivery::NextPage(AnswerSubscription& s) {
  if (s.paged == nullptr) return;  // the last page was sent before the client asked
  s.page_is_due = true;
  ContinueDelivery(s);
}

void AnswerDelivery::RequestReload(const AnswerSubscription& s) {
  frames_->AskToReload(s.id, "The answer cannot be continued from the rows that you hold; reload");
}

}  // namespace kalamdb::live

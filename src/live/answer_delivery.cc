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

void AnswerDelivery::Join(Subscription& s, std::string user) {
  Question question{*s.sql, s.answer->default_ns, session_->role(), s.serialization,
                    std::move(user)};
  s.answer->shared = hub_->answers().Join(std::move(question), hub_, session_->user());
  hub_->AddAsker(&s);
}

void AnswerDelivery::Leave(Subscription& s) {
  if (s.answer->shared == nullptr) return;  // Join ran out of memory
  EndPages(*s.answer);
  hub_->RemoveAsker(&s);
  hub_->answers().Leave(std::exchange(s.answer->shared, nullptr), hub_, session_->user());
}

void AnswerDelivery::Take(Subscription& s, const AnswerNews& news) {
  AnswerPlace& place = *s.answer;
  if (news.kind == AnswerNews::Kind::kFailed) {
    return session_->RemoveWithError(s, news.failure);
  }
  if (news.kind == AnswerNews::Kind::kPersonal) {
    hub_->RemoveAsker(&s);
    hub_->answers().Leave(std::exchange(place.shared, nullptr), hub_, session_->user());
    Join(s, session_->user());
  } else if (news.number <= place.number) {
    return;  // the whole answer that was sent included these changes
  }
  // A subscriber that is still reading the pages of an older answer keeps that answer in memory, so
  // its account is charged for it.
  if (place.paged != nullptr && place.pinned_bytes == 0) {
    if (!hub_->answers().Take(session_->user(), place.paged->memory_bytes)) {
      return session_->RemoveWithError(
          s, Refusal::Failed("too many answers are being loaded; retry", kBatchFetchFailed));
    }
    place.pinned_bytes = place.paged->memory_bytes;
  }
  if (news.kind != AnswerNews::Kind::kDifferences || place.number == 0) return NeedWhole(s);
  place.number = news.number;
  for (const EncodedChange& change : news.changes) s.held.Add(change.seq, change.body);
  ContinueDelivery(s);
  if (s.held.bytes() > hub_->deps().config->websocket.max_snapshot_buffer_bytes) {
    hub_->CountFallBehind();
    NeedWhole(s);
  }
}

void AnswerDelivery::NeedWhole(Subscription& s) {
  s.answer->number = 0;
  s.held.Clear();
  // The answer is sent in a later turn of the loop, because all its subscribers may need it at
  // once.
  outbox_->NotifyWhenDrained();
}

void AnswerDelivery::ContinueDelivery(Subscription& s) {
  AnswerPlace& place = *s.answer;
  if (place.paged == nullptr && place.number != 0 && s.held.empty()) return;
  if (session_->QueueFull()) return outbox_->NotifyWhenDrained();
  if (place.paged == nullptr && place.number == 0) {
    AnswerPtr answer = hub_->answers().Current(*place.shared);
    if (answer == nullptr) return;
    BeginWhole(s, std::move(answer));
  }
  if (PageLacksMemory(place)) {
    // The differences that it holds could be what fills the memory.
    if (!s.held.empty()) NeedWhole(s);
    return hub_->AwaitMemory(session_);
  }
  if (place.paged != nullptr && place.page_is_due) SendPage(s);
  if (place.paged != nullptr) return;
  if (place.number == 0) return outbox_->NotifyWhenDrained();
  for (const EncodedChange& change : s.held.Take()) {
    session_->SendChange(s, change.seq, change.body);
  }
}

bool AnswerDelivery::PageLacksMemory(const AnswerPlace& place) const {
  return place.paged != nullptr && place.page_is_due && IsLargeRow(*place.paged, place.next_row) &&
         hub_->memory().full();
}

void AnswerDelivery::BeginWhole(Subscription& s, AnswerPtr answer) {
  AnswerPlace& place = *s.answer;
  place.number = answer->number;
  const bool acknowledged = std::exchange(place.table, answer->query->tables[0]) != nullptr;
  if (acknowledged && !place.replaces) return RequestReload(s);
  session_->Accept(place.subscription.lock());
  if (s.options == nullptr && !place.replaces) {
    return frames_->Ack(s.id, {}, answer->columns, /*replaces=*/true);
  }
  place.paged = std::move(answer);
  place.next_row = 0;
  place.page_is_due = true;
  s.batch_num = 0;
  s.unasked = false;
}

void AnswerDelivery::SendPage(Subscription& s) {
  AnswerPlace& place = *s.answer;
  const Answer& answer = *place.paged;
  const uint64_t most =
      std::max<uint64_t>(1, (s.options ? *s.options : SnapshotOptions()).page_rows());
  std::vector<PageRow> rows;
  for (size_t bytes = 0; place.next_row < answer.rows.size() && rows.size() < most &&
                         bytes < hub_->memory().Allowance(kAnswerPageBytes);) {
    if (bytes != 0 && IsLargeRow(answer, place.next_row) && hub_->memory().full()) break;
    const AnswerRow& row = answer.rows[place.next_row++];
    rows.push_back({.seq = row.seq, .encoded = answer.Encode(row, row.seq)});
    bytes += rows.back().encoded.size();
  }
  BatchControl control;
  control.batch_num = s.batch_num++;
  control.has_more = place.next_row < answer.rows.size();
  control.last_seq = answer.seq;
  if (control.batch_num == 0) {
    frames_->Ack(s.id, control, answer.columns, /*replaces=*/true);
  }
  frames_->Batch(s.id, rows, control);
  if (control.has_more) return ExpectRequest(s);
  EndPages(place);
  // A client that resumes without `replaces` would add these rows to its old ones.
  if (!place.replaces && s.options->from.value_or(0) > 0) RequestReload(s);
}

void AnswerDelivery::EndPages(AnswerPlace& place) {
  place.paged = nullptr;
  if (place.pinned_bytes != 0) {
    hub_->answers().Give(session_->user(), std::exchange(place.pinned_bytes, 0));
  }
}

void AnswerDelivery::ExpectRequest(Subscription& s) {
  s.answer->page_is_due = s.unasked;
  if (s.unasked) return outbox_->NotifyWhenDrained();
  session_->PushPageLater(s.answer->subscription.lock());
}

void AnswerDelivery::PushPage(Subscription& s) {
  s.unasked = true;
  NextPage(s);
}

void AnswerDelivery::NextPage(Subscription& s) {
  if (s.answer->paged == nullptr) return;  // the last page was sent before the client asked
  s.answer->page_is_due = true;
  ContinueDelivery(s);
}

void AnswerDelivery::RequestReload(const Subscription& s) {
  frames_->AskToReload(s.id, "The answer cannot be continued from the rows that you hold; reload");
}

}  // namespace kalamdb::live

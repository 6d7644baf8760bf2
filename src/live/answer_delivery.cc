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
      loop_(session->loop_),
      outbox_(session->outbox()),
      frames_(&session->frames_) {}

bool AnswerDelivery::QueueFull() const { return session_->delivery().QueueFull(); }

void AnswerDelivery::Join(Subscription& s, std::string user) {
  Question question{*s.sql, s.answer->default_ns, session_->role(), s.serialization,
                    std::move(user)};
  s.answer->shared = loop_->answers().Join(std::move(question), loop_, session_->user());
  loop_->AddAsker(&s);
}

void AnswerDelivery::Leave(Subscription& s) {
  if (s.answer->shared == nullptr) return;  // Join ran out of memory
  EndPages(*s.answer);
  loop_->RemoveAsker(&s);
  loop_->answers().Leave(std::exchange(s.answer->shared, nullptr), loop_, session_->user());
}

void AnswerDelivery::Take(Subscription& s, const AnswerNews& news) {
  AnswerPlace& place = *s.answer;
  if (news.kind == AnswerNews::Kind::kFailed) {
    return session_->RemoveWithError(s, news.code, news.message);
  }
  if (news.kind == AnswerNews::Kind::kPersonal) {
    loop_->RemoveAsker(&s);
    loop_->answers().Leave(std::exchange(place.shared, nullptr), loop_, session_->user());
    Join(s, session_->user());
  } else if (news.number <= place.number) {
    return;  // the whole answer that was sent included these changes
  }
  // A subscriber that is still reading the pages of an older answer keeps that answer in memory, so
  // its account is charged for it.
  if (place.paged != nullptr && place.pinned_bytes == 0) {
    if (!loop_->answers().Take(session_->user(), place.paged->memory_bytes)) {
      return session_->RemoveWithError(s, "BATCH_FETCH_FAILED",
                                       "Execution error: too many answers are being loaded; retry");
    }
    place.pinned_bytes = place.paged->memory_bytes;
  }
  if (news.kind != AnswerNews::Kind::kDifferences || place.number == 0) return NeedWhole(s);
  place.number = news.number;
  for (const SharedBytes& body : news.bodies) s.held.Add(0, body);
  ContinueDelivery(s);
  if (s.held.bytes() > loop_->deps().config->websocket.max_snapshot_buffer_bytes) {
    loop_->CountFallBehind();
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
  if (session_->closing()) return;
  if (place.paged == nullptr && place.number != 0 && s.held.empty()) return;
  if (QueueFull()) return outbox_->NotifyWhenDrained();
  if (place.paged == nullptr && place.number == 0) {
    AnswerPtr answer = loop_->answers().Current(*place.shared);
    if (answer == nullptr) return;
    BeginWhole(s, std::move(answer));
  }
  if (PageLacksMemory(place)) {
    // The differences that it holds could be what fills the memory.
    if (!s.held.empty()) NeedWhole(s);
    return loop_->AwaitMemory(session_);
  }
  if (place.paged != nullptr && place.page_is_due) SendPage(s);
  if (place.paged != nullptr) return;
  if (place.number == 0) return outbox_->NotifyWhenDrained();
  SendHeld(s);
}

bool AnswerDelivery::PageLacksMemory(const AnswerPlace& place) const {
  return place.paged != nullptr && place.page_is_due && IsLargeRow(*place.paged, place.next_row) &&
         loop_->memory().full();
}

void AnswerDelivery::BeginWhole(Subscription& s, AnswerPtr answer) {
  AnswerPlace& place = *s.answer;
  place.number = answer->number;
  const bool acknowledged = std::exchange(place.table, answer->query->tables[0]) != nullptr;
  if (acknowledged && !place.replaces) return RequestReload(s);
  session_->Accept(place.subscription.lock());
  if (s.options == nullptr && !place.replaces) {
    return frames_->Message(AnswerAckMessage(s.serialization, s.id, {}, answer->columns));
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
  Page page;
  for (size_t bytes = 0; place.next_row < answer.rows.size() && page.rows.size() < most &&
                         bytes < loop_->memory().Allowance(kAnswerPageBytes);) {
    if (bytes != 0 && IsLargeRow(answer, place.next_row) && loop_->memory().full()) break;
    const AnswerRow& row = answer.rows[place.next_row++];
    bytes += (page.rows.emplace_back().encoded = answer.Encode(row, row.seq)).size();
  }
  BatchControl control;
  control.batch_num = s.batch_num++;
  control.has_more = place.next_row < answer.rows.size();
  control.last_seq = answer.seq;
  if (control.batch_num == 0) {
    frames_->Message(AnswerAckMessage(s.serialization, s.id, control, answer.columns));
  }
  frames_->Message(BatchMessage(s.serialization, s.id, page, control));
  if (control.has_more) return ExpectRequest(s);
  EndPages(place);
  // A client that resumes without `replaces` would add these rows to its old ones.
  if (!place.replaces && s.options->from.value_or(0) > 0) RequestReload(s);
}

void AnswerDelivery::EndPages(AnswerPlace& place) {
  place.paged = nullptr;
  if (place.pinned_bytes != 0) {
    loop_->answers().Give(session_->user(), std::exchange(place.pinned_bytes, 0));
  }
}

void AnswerDelivery::ExpectRequest(Subscription& s) {
  s.answer->page_is_due = s.unasked;
  if (s.unasked) return outbox_->NotifyWhenDrained();
  loop_->loop()->PostAfter(
      kRequestPauseMillis, [weak = s.answer->subscription, sent = s.batch_num, loop = loop_] {
        const std::lock_guard lock(loop->mutex);
        const std::shared_ptr<Subscription> waiting = weak.lock();
        if (waiting == nullptr || waiting->session == nullptr || waiting->batch_num != sent) return;
        waiting->unasked = true;
        waiting->session->answers().NextPage(*waiting);
      });
}

void AnswerDelivery::NextPage(Subscription& s) {
  if (s.answer->paged == nullptr) return;  // the last page was sent before the client asked
  s.answer->page_is_due = true;
  ContinueDelivery(s);
}

void AnswerDelivery::SendHeld(Subscription& s) {
  for (const HeldChanges::Change& change : s.held.Take()) {
    session_->delivery().SendChange(s, change.body);
  }
}

void AnswerDelivery::RequestReload(const Subscription& s) {
  frames_->AskToReload(s.id, "The answer cannot be continued from the rows that you hold; reload");
}

}  // namespace kalamdb::live

// Each attempt has a connection of its own, so nothing of an earlier one can come late. The rules
// for resuming are those of docs/websocket.md.
#include "client/live_query.h"

#include <algorithm>
#include <utility>

#include "client/retry.h"

namespace kalamdb::client {
namespace {

// After the server has skipped a message for its rate.
constexpr std::chrono::milliseconds kPingAgainAfter{200};

Status Stopped() { return InvalidOperation("Cancelled."); }

}  // namespace

Status LiveQuery::Start() {
  Status status = attempt_ ? Status() : Connect();
  while (status.ok() && attempt_->steps.empty()) status = Receive(kNoDeadline);
  if (status.ok() || status.code() == ErrorCode::kInvalidOperation) return status;
  attempt_.reset();
  return status.code() == ErrorCode::kRetry ? Status() : status;
}

Result<std::optional<LiveStep>> LiveQuery::Next(Deadline deadline) {
  for (;;) {
    Status status;
    if (!attempt_) {
      if (!SleepUntil(std::min(deadline, connect_at_), options_.stop)) return Stopped();
      if (!outage_.ok() && Clock::now() >= deadline) return std::optional<LiveStep>();
      status = Connect();
    } else if (attempt_->steps.empty() || attempt_->phase == Phase::kUnsure) {
      const bool live = attempt_->phase == Phase::kLive;
      // A read times out only in silence, and a busy query is never silent.
      if (live && Clock::now() >= deadline) return std::optional<LiveStep>();
      status = Receive(deadline);
      if (live && status.code() == ErrorCode::kTimeout) return std::optional<LiveStep>();
      if (status.code() == ErrorCode::kInvalidOperation) return status;
    } else {
      std::optional<LiveStep> step = std::move(attempt_->steps.front());
      attempt_->steps.pop_front();
      step->reload |= std::exchange(reload_, false);
      position_ = step->position;
      has_rows_ = true;
      return step;
    }
    if (!status.ok()) KDB_RETURN_IF_ERROR(Recover(status));
  }
}

void LiveQuery::Unsubscribe() {
  // A dead connection needs no goodbye.
  if (attempt_) static_cast<void>(attempt_->live->Unsubscribe(options_.id).ok());
  attempt_.reset();
}

Status LiveQuery::Connect() {
  server_code_.clear();
  SubscribeOptions subscribe = options_.subscribe;
  subscribe.from = position_;
  // A resume needs all that was missed. With 0 the caller has only asked for a position.
  if (position_ && (has_rows_ || subscribe.last_rows == 0)) subscribe.last_rows.reset();
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<LiveConnection> live, options_.open());
  KDB_RETURN_IF_ERROR(live->Subscribe(options_.id, options_.sql, subscribe));
  outage_ = {};
  attempt_ = Attempt();
  attempt_->live = std::move(live);
  attempt_->resumes = position_.has_value();
  attempt_->received = position_.value_or(0);
  return {};
}

Status LiveQuery::Recover(const Status& why) {
  attempt_.reset();
  if (why.code() == ErrorCode::kRetry) return {};
  outage_ = why;
  pause_ = std::min(std::max(2 * pause_, options_.first_pause), options_.longest_pause);
  connect_at_ = In(pause_);
  ++failures_;
  if (!IsTemporary(why.code()) || failures_ > options_.most_attempts.value_or(failures_))
    return why;
  if (options_.on_break) options_.on_break(why, failures_);
  return {};
}

Status LiveQuery::Receive(Deadline deadline) {
  using Kind = LiveEvent::Kind;
  Attempt& attempt = *attempt_;
  const bool asked = attempt.phase == Phase::kAsked;
  if (attempt.phase != Phase::kLive) {
    const auto most = asked ? options_.timeouts.subscribe : options_.timeouts.initial_data;
    deadline =
        !asked && most.count() == 0 ? attempt.ping_again : std::min(attempt.ping_again, In(most));
  }
  KDB_ASSIGN_OR_RETURN(LiveEvent event, attempt.live->Next(deadline, options_.stop));
  switch (event.kind) {
    case Kind::kAck:
      attempt.phase = Phase::kPages;
      attempt.is_answer = event.replaces && options_.subscribe.replaces;
      attempt.page = {};
      attempt.page.reload = attempt.is_answer && has_rows_;
      attempt.page.events.push_back(std::move(event));
      return {};
    case Kind::kBatch:
      return OnPage(std::move(event));
    case Kind::kPong:
      if (attempt.phase == Phase::kUnsure) GoLive();
      return {};
    case Kind::kColumns:
    case Kind::kInsert:
    case Kind::kUpdate:
    case Kind::kDelete:
      OnChange(std::move(event));
      return {};
    case Kind::kError:
      return OnError(event);
    case Kind::kClosed:
      // Also 1008: the next attempt renews the token, or learns that this is not possible.
      server_code_ = event.code;
      return {ErrorCode::kUnavailable, "the connection to the server ended: " + event.code +
                                           (event.code.empty() ? "" : " ") + event.message};
    case Kind::kTimeout:
      if (attempt.phase == Phase::kLive) return {ErrorCode::kTimeout, "no change in time"};
      if (std::exchange(attempt.ping_again, kNoDeadline) != kNoDeadline)
        return attempt.live->Ping();
      return {was_live_ || attempt.resumes ? ErrorCode::kUnavailable : ErrorCode::kExecution,
              asked ? "the server did not answer in time" : "no initial data in time"};
    case Kind::kInterrupted:
      break;
  }
  return Stopped();
}

Status LiveQuery::OnError(const LiveEvent& event) {
  if (event.code == "RATE_LIMIT_EXCEEDED") {
    if (attempt_->phase == Phase::kAsked) return {ErrorCode::kUnavailable, event.message};
    // The server sends pages without being asked, but no pong.
    if (attempt_->phase == Phase::kUnsure) attempt_->ping_again = In(kPingAgainAfter);
    return {};
  }
  // The server may still count the subscriptions of the connection that broke.
  if (event.code == "SUBSCRIPTION_LIMIT_EXCEEDED" && (was_live_ || attempt_->resumes))
    return {ErrorCode::kUnavailable, event.message};
  server_code_ = event.code;
  if (event.code != "RESUME_TOO_OLD") return ExecutionError(event.message);
  // The same request would get the same answer, so it is repeated only after a pause.
  if (!attempt_->resumes && attempt_->phase == Phase::kAsked)
    return {ErrorCode::kUnavailable, event.message};
  position_.reset();
  reload_ = true;
  return {ErrorCode::kRetry, event.message};
}

Status LiveQuery::OnPage(LiveEvent event) {
  Attempt& attempt = *attempt_;
  const bool last = !event.has_more;
  attempt.received = std::max(attempt.received, event.last_seq);
  attempt.page.events.push_back(std::move(event));
  Queue(std::exchange(attempt.page, {}));
  if (!last) return {};
  if (attempt.is_answer || !attempt.resumes) {
    GoLive();
    return {};
  }
  attempt.phase = Phase::kUnsure;
  return attempt.live->Ping();
}

void LiveQuery::OnChange(LiveEvent event) {
  Attempt& attempt = *attempt_;
  // The _seq of the deletes before a page is made up: only their page has a position.
  if (attempt.phase == Phase::kPages) return attempt.page.events.push_back(std::move(event));
  const auto queue = [this](LiveEvent one) {
    LiveStep step;
    step.events.push_back(std::move(one));
    Queue(std::move(step));
  };
  if (attempt.is_answer || event.kind == LiveEvent::Kind::kColumns) return queue(std::move(event));
  boost::json::array rows = std::exchange(event.rows, boost::json::array());
  boost::json::array old_values = std::exchange(event.old_values, boost::json::array());
  for (size_t i = 0; i < std::max(rows.size(), old_values.size()); ++i) {
    const bool written = i < rows.size();
    const int64_t seq = SeqOf(written ? rows[i] : old_values[i]);
    // A resume sends a changed row in its page, and once more as an update.
    if (written && seq != 0 && seq <= attempt.received) continue;
    attempt.received = std::max(attempt.received, seq);
    LiveEvent one = event;
    if (written) one.rows.push_back(std::move(rows[i]));
    if (i < old_values.size()) one.old_values.push_back(std::move(old_values[i]));
    queue(std::move(one));
  }
}

void LiveQuery::Queue(LiveStep step) {
  if (!attempt_->is_answer) step.position = attempt_->received;
  attempt_->steps.push_back(std::move(step));
}

void LiveQuery::GoLive() {
  attempt_->phase = Phase::kLive;
  attempt_->ping_again = kNoDeadline;
  was_live_ = true;
  failures_ = 0;
  pause_ = {};
}

}  // namespace kalamdb::client

// A follower has its own WebSocket, and resumes from the last position after every break
// (docs/websocket.md).
#include "mcp/follower.h"

#include <algorithm>

#include "base/error_words.h"
#include "client/cell_text.h"
#include "client/json.h"
#include "client/system_columns.h"
#include "mcp/signal.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

// A page of a resume is one step, which has to fit into one result.
constexpr int64_t kPageRows = 20;
constexpr std::chrono::milliseconds kFirstPause{100};
constexpr std::chrono::milliseconds kLongestPause{2000};
constexpr std::string_view kWhatIsFollowed =
    "Only the rows of one table can be followed: SELECT columns FROM namespace.table [WHERE ...], "
    "without joins, aggregates, GROUP BY, ORDER BY or LIMIT. Follow the table, and run this query "
    "again when it has changed.";

}  // namespace

Status Follower::Start() {
  Status status = Connect();
  if (!status.ok()) live_ = nullptr;
  return status;
}

Status Follower::Connect() {
  phase_ = Phase::kAsked;
  page_.clear();
  steps_.clear();
  received_ = position();
  KDB_ASSIGN_OR_RETURN(live_, account_.OpenLive());
  client::SubscribeOptions options;
  options.batch_size = kPageRows;
  options.from = position_;
  if (!position_) options.last_rows = 0;  // no rows, but a position
  KDB_RETURN_IF_ERROR(live_->Subscribe("changes", sql_, options));
  const client::Deadline deadline = client::In(account_.settings().timeouts.subscribe);
  while (phase_ == Phase::kAsked || !position_) {
    const Status status = Receive(deadline);
    if (status.code() == ErrorCode::kTimeout) {
      return {ErrorCode::kUnavailable, "The database did not answer the subscription in time."};
    }
    KDB_RETURN_IF_ERROR(status);
  }
  return {};
}

Result<std::optional<Step>> Follower::Next(client::Deadline deadline) {
  for (;;) {
    if (live_ != nullptr && phase_ != Phase::kUnsure && !steps_.empty()) {
      std::optional<Step> step = std::move(steps_.front());
      steps_.pop_front();
      position_ = step->position;
      reload_ = false;
      if (step->reload || !step->changes.empty()) return step;
      continue;
    }
    Status status;
    if (live_ != nullptr) {
      // What was missed is on its way, and is waited for even when the caller has no time.
      const bool loading = phase_ != Phase::kLive;
      status = Receive(loading ? client::In(account_.settings().timeouts.initial_data) : deadline);
      if (status.code() == ErrorCode::kTimeout && !loading) return std::optional<Step>();
    } else {
      if (!PauseUntil(std::min(deadline, client::In(pause_)), stop_)) {
        return InvalidOperation("Cancelled.");
      }
      if (!outage_.ok() && client::Clock::now() >= deadline) return std::optional<Step>();
      pause_ = std::clamp(2 * pause_, kFirstPause, kLongestPause);
      if (reload_) position_.reset();
      outage_ = status = Connect();
    }
    if (status.ok()) continue;
    live_ = nullptr;
    if (status.code() == ErrorCode::kRetry) continue;
    if (status.code() != ErrorCode::kUnavailable && status.code() != ErrorCode::kTimeout) {
      return status;
    }
    outage_ = status;
  }
}

Status Follower::Receive(client::Deadline deadline) {
  using Kind = client::LiveEvent::Kind;
  KDB_ASSIGN_OR_RETURN(client::LiveEvent event, live_->Next(deadline, stop_));
  switch (event.kind) {
    case Kind::kAck:
      columns_ = std::move(event.columns);
      phase_ = Phase::kPages;
      return {};
    case Kind::kColumns:
      columns_ = std::move(event.columns);
      return {};
    case Kind::kBatch:
      return OnPage(event);
    case Kind::kPong:
      phase_ = Phase::kLive;
      pause_ = {};
      return {};
    case Kind::kInsert:
    case Kind::kUpdate:
    case Kind::kDelete:
      OnChange(event);
      return {};
    case Kind::kError:
      // The server refuses this option, which the caller never gave, for a query that it runs anew.
      if (event.code == "UNSUPPORTED" &&
          event.message.find(error_words::kLastRowsOfAnswer) != std::string::npos) {
        return ExecutionError(kWhatIsFollowed);
      }
      if (event.code != "RESUME_TOO_OLD") return ExecutionError(event.message);
      reload_ = true;
      return {ErrorCode::kRetry, event.message};
    case Kind::kClosed:
      return {ErrorCode::kUnavailable, "The connection to the database ended: " + event.message};
    case Kind::kTimeout:
      return {ErrorCode::kTimeout, "The database does not answer."};
    case Kind::kInterrupted:
      break;
  }
  return InvalidOperation("Cancelled.");
}

Status Follower::OnPage(const client::LiveEvent& event) {
  for (const json::value& row : event.rows) {
    if (row.is_object()) page_.push_back(Change(false, row.get_object()));
  }
  received_ = std::max(received_, event.last_seq);
  const bool fresh = !position_;
  if (fresh) position_ = received_;
  steps_.push_back({std::move(page_), fresh && reload_, received_});
  page_.clear();
  if (event.has_more) return {};
  phase_ = Phase::kUnsure;
  return live_->Ping();
}

void Follower::OnChange(const client::LiveEvent& event) {
  const bool deleted = event.kind == client::LiveEvent::Kind::kDelete;
  for (const json::value& value : deleted ? event.old_values : event.rows) {
    const json::object* row = value.if_object();
    if (row == nullptr) continue;
    if (phase_ == Phase::kPages) {
      // The _seq of these deletes is made up: only their page has a position.
      page_.push_back(Change(deleted, *row));
    } else if (deleted || client::SeqOf(value) > received_) {  // a resume sends some rows twice
      received_ = std::max(received_, client::SeqOf(value));
      Step& step = steps_.emplace_back();
      step.changes.push_back(Change(deleted, *row));
      step.position = received_;
    }
  }
}

json::object Follower::Change(bool deleted, const json::object& row) const {
  json::object shown;
  for (const auto& cell : row) {
    if (!client::IsSystemColumn(cell.key())) shown[cell.key()] = cell.value();
  }
  for (const client::ReplyColumn& column : columns_) {
    if (client::IsSystemColumn(column.name) || (deleted && !shown.contains(column.name))) continue;
    // An update leaves out what is NULL.
    json::value& cell = shown[column.name];
    cell = client::ReadableCell(cell, column.data_type, client::TimestampFormat::kIso8601);
  }
  return {{"type", deleted ? "deleted" : "written"}, {"row", std::move(shown)}};
}

}  // namespace kalamdb::mcp

#include "routes/json_answer.h"

#include <utility>

#include "base/json_text.h"
#include "routes/result_json.h"
#include "server/error_reply.h"

namespace kalamdb::server {

namespace {

using engine::Pace;

constexpr size_t kStreamChunkBytes = 64 << 10;
constexpr size_t kMemoryBytes = 8 << 20;

// Answers of one result usually fit into these without growing.
constexpr size_t kRowAnswerBytes = 512;
constexpr size_t kMessageAnswerBytes = 192;

constexpr std::string_view kBodyStart = "{\"results\":[";

void AppendEnding(std::string* body, const engine::Ending& ending) {
  body->append(",\"took\":");
  AppendTook(body, ending.took_millis);
  if (!ending.transaction.empty()) {
    body->append(",\"transaction\":");
    AppendJsonString(body, ending.transaction);
  }
}

std::string_view PastTense(query::DmlKind kind) {
  switch (kind) {
    case query::DmlKind::kInsert:
      return "Inserted";
    case query::DmlKind::kUpdate:
      return "Updated";
    case query::DmlKind::kDelete:
      break;
  }
  return "Deleted";
}

}  // namespace

void JsonAnswer::Start(Pace pace, StopToken* stop) {
  pace_ = pace;
  stop_ = stop;
  first_result_ = true;
  body_.clear();
  buffer_ =
      pace == Pace::kTogether ? std::make_unique<BodyBuffer>(*directory_, kMemoryBytes) : nullptr;
  body().append(kBodyStart);
}

void JsonAnswer::BeginResult(size_t usual_bytes) {
  if (std::exchange(first_result_, false)) {
    body().reserve(usual_bytes);
  } else {
    body().push_back(',');
  }
}

Status JsonAnswer::Begin(const std::vector<query::ResultColumn>& columns) {
  BeginResult(kRowAnswerBytes);
  rows_ = 0;
  closable_ = false;
  BeginRows(&body(), columns);
  return {};
}

Status JsonAnswer::BeginCached(engine::EncodedColumns* cached) {
  BeginResult(kRowAnswerBytes);
  rows_ = 0;
  closable_ = false;
  body().append(cached->Text(BeginRows));
  return {};
}

Status JsonAnswer::Row(std::span<const Datum> cells) {
  std::string& body = this->body();
  AppendRow(&body, rows_++ == 0, cells);
  switch (pace_) {
    case Pace::kAtOnce:
      return body.size() > engine::kAtOnceBytes ? Status(ErrorCode::kNeedsWorker, "") : Status();
    case Pace::kCommitted:
      return {};
    case Pace::kStreamed:
      return body.size() < kStreamChunkBytes ? Status() : SendChunk();
    case Pace::kTogether:
      break;
  }
  return buffer_->SpillIfFull();
}

Status JsonAnswer::SendChunk() {
  const Status gone(ErrorCode::kUnavailable, "client gone");
  if (!std::exchange(streaming_, true) && !reply_.Begin(200)) return gone;
  std::string chunk = std::exchange(body_, {});
  body_.reserve(kStreamChunkBytes + 4096);
  const bool taken = stop_ != nullptr ? reply_.WriteUntil(std::move(chunk), stop_)
                                      : reply_.Write(std::move(chunk));
  if (!taken) return gone;
  return stop_ != nullptr ? stop_->Check() : Status();
}

void JsonAnswer::EndRows(std::string_view as_user, bool truncated) {
  server::EndRows(&body(), rows_, as_user, truncated);
  closable_ = true;
}

void JsonAnswer::Changed(query::DmlKind kind, uint64_t rows, std::string_view as_user) {
  BeginResult(kMessageAnswerBytes);
  AppendChangedResult(&body(), PastTense(kind), rows, as_user);
}

void JsonAnswer::Message(const query::Report& report, std::string_view as_user) {
  BeginResult(kMessageAnswerBytes);
  AppendMessageResult(&body(), report, as_user);
}

void JsonAnswer::End(const engine::Ending& ending) {
  closable_ = false;
  memory_ = {};  // the client's next request may come before this object is destroyed
  std::string& body = this->body();
  body.append("],\"status\":\"success\"");
  AppendEnding(&body, ending);
  body.push_back('}');
  if (buffer_ != nullptr) {
    buffer_->SendTo(200, reply_);
  } else if (!streaming_) {
    reply_.Complete(200, std::move(body_));
  } else if (reply_.WriteUntil(std::move(body_), stop_)) {
    reply_.End();
  }
}

void JsonAnswer::Fail(const engine::Failure& failure, const engine::Ending& ending) {
  memory_ = {};
  // An exception has left a part of a row or of the ending, so the destructor cuts the answer off.
  if (streaming_ && !std::exchange(closable_, false)) return;
  const ErrorReply error = MakeErrorReply(failure, reader_);
  std::string body;
  if (streaming_) {
    // The status line was already sent, so the error follows the rows in the body.
    body = std::exchange(body_, {}) + "],\"status\":\"error\"";
  } else {
    body = "{\"status\":\"error\",\"results\":[]";
  }
  AppendEnding(&body, ending);
  body.push_back(',');
  AppendErrorObject(&body, error);
  body.push_back('}');
  if (!streaming_) {
    reply_.Complete(error.http_status, std::move(body));
  } else if (reply_.WriteUntil(std::move(body), stop_)) {
    reply_.End();
  }
}

}  // namespace kalamdb::server

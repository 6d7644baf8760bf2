#include "postgres/result_writer.h"

#include <fmt/format.h>

#include <utility>

#include "postgres/errors.h"
#include "postgres/messages.h"
#include "postgres/statement.h"
#include "postgres/values.h"

namespace kalamdb::postgres {

namespace {

using engine::Pace;

constexpr size_t kStreamChunkBytes = 64 << 10;
constexpr size_t kUsualBytes = 256;

// asyncpg asks the catalog about array types, and requires two types in the answer that we lack.
bool AnswersAsyncpg(const std::vector<query::ResultColumn>& columns) {
  const auto has = [&](std::string_view name) {
    return std::ranges::contains(columns, name, &query::ResultColumn::name);
  };
  return has("attrtypoids") && has("elemdelim");
}

WireType TypeForAsyncpg(const query::ResultColumn& column) {
  if (column.type.kind == TypeKind::kList && column.name == "attrtypoids") return {kOidArrayOid};
  if (column.type.kind == TypeKind::kText && column.name == "elemdelim") return {kCharOid, 1};
  return WireTypeOf(column.type);
}

}  // namespace

void AppendRowDescription(std::string* out, const std::vector<query::ResultColumn>& columns,
                          const std::vector<int16_t>& formats) {
  const bool for_asyncpg = AnswersAsyncpg(columns);
  MessageWriter message(out, 'T');
  message.Int16(static_cast<int>(columns.size()));
  for (size_t i = 0; i < columns.size(); ++i) {
    const WireType type = for_asyncpg ? TypeForAsyncpg(columns[i]) : WireTypeOf(columns[i].type);
    message.Text(columns[i].name).Int32(0).Int16(0);  // of no table with an id
    message.Int32(type.oid).Int16(type.size).Int32(type.modifier);
    message.Int16(IsBinary(formats, i) ? 1 : 0);
  }
}

void AppendComplete(std::string* out, std::string_view tag) { MessageWriter(out, 'C').Text(tag); }

void RowMessages::Begin(std::string* out, const std::vector<query::ResultColumn>& columns) {
  types_.clear();
  for (const query::ResultColumn& column : columns) types_.push_back(column.type);
  if (describes_) AppendRowDescription(out, columns, formats_);
}

Status RowMessages::Row(std::string* out, std::span<const Datum> cells) {
  MessageWriter message(out, 'D');
  message.Int16(static_cast<int>(cells.size()));
  for (size_t i = 0; i < cells.size(); ++i) {
    KDB_RETURN_IF_ERROR(AppendCell(out, cells[i], types_[i], IsBinary(formats_, i)));
  }
  return {};
}

Signature SignatureOf(const std::vector<query::ResultColumn>& columns) {
  Signature signature;
  signature.reserve(2 * columns.size());
  for (const query::ResultColumn& column : columns) {
    signature.push_back(WireTypeOf(column.type).oid);
    signature.push_back(static_cast<int32_t>(std::hash<std::string>()(column.name)));
  }
  return signature;
}

size_t BytesOf(const std::vector<query::ResultColumn>& columns) {
  size_t bytes = 0;
  for (const query::ResultColumn& column : columns) bytes += sizeof column + column.name.size();
  return bytes;
}

// The engine drops a request unanswered when it ends. It takes no ROLLBACK then. A request
// without an outlet has not reached the engine.
ResultWriter::~ResultWriter() {
  if (outlet_ != nullptr && options_.keeper.use_count() == 1) options_.keeper->id.clear();
}

void ResultWriter::Start(Pace pace, StopToken* stop) {
  pace_ = pace;
  stop_ = stop;
  body_.clear();
  outcome_ = {};
}

Status ResultWriter::Accepts(const std::vector<query::ResultColumn>& columns) const {
  if (options_.promised.empty() || options_.promised == SignatureOf(columns)) return {};
  return {ErrorCode::kNotImplemented, "cached plan must not change result type",
          Reason::kStalePlan};
}

Status ResultWriter::Begin(const std::vector<query::ResultColumn>& columns) {
  if (options_.format == nullptr) {
    outcome_.columns = columns;
    return {};
  }
  if (options_.notes_signature) outcome_.signature = SignatureOf(columns);
  KDB_RETURN_IF_ERROR(Accepts(columns));
  body_.reserve(kUsualBytes);
  options_.format->Begin(&body_, columns);
  if (options_.keeps_in == nullptr) return {};
  outcome_.kept = std::make_unique<KeptRows>(KeptRows{columns});
  column_bytes_ = BytesOf(columns);
  return Keep();
}

std::string ResultWriter::TakeBody() {
  if (std::exchange(options_.owes_bind_complete, false)) {
    std::string bind_complete;
    MessageWriter(&bind_complete, '2');
    body_.insert(0, bind_complete);
  }
  return std::exchange(body_, {});
}

Status ResultWriter::Keep() {
  return outcome_.kept->memory.Resize(options_.keeps_in, column_bytes_ + body_.capacity())
             ? Status()
             : SessionsHoldTooMuch();
}

Status ResultWriter::Row(std::span<const Datum> cells) {
  ++outcome_.rows;
  KDB_RETURN_IF_ERROR(options_.format->Row(&body_, cells));
  if (pace_ == Pace::kAtOnce && body_.size() > engine::kAtOnceBytes)
    return {ErrorCode::kNeedsWorker, ""};
  if (outcome_.kept != nullptr) return Keep();
  if (pace_ != Pace::kStreamed || body_.size() < kStreamChunkBytes) return {};
  streaming_ = true;
  std::string chunk = TakeBody();
  body_.reserve(kStreamChunkBytes + 4096);
  if (!outlet_->Write(std::move(chunk), stop_)) return {ErrorCode::kUnavailable, "client gone"};
  return stop_ != nullptr ? stop_->Check() : Status();
}

void ResultWriter::EndRows(std::string_view /*as_user*/, bool truncated) {
  if (options_.format == nullptr) return;
  if (outcome_.kept != nullptr) outcome_.kept->messages = std::exchange(body_, {});
  if (truncated && options_.format->is_export()) {
    outcome_.failed = true;
    return AppendError(&body_,
                       LimitExceeded("[limits] of the server have cut the rows of this COPY"),
                       options_.reader, {}, 0);
  }
  if (truncated)
    AppendError(&body_, {.severity = "WARNING",
                         .state = kWarning,
                         .message = "[limits] of the server have cut the result"});
  options_.format->End(&body_);
  if (outcome_.kept == nullptr) SendTag(TagOfRows(options_.tag, outcome_.rows));
}

void ResultWriter::Complete(std::string_view tag) {
  if (options_.tag.empty()) return;
  if (options_.tells_no_data) MessageWriter(&body_, 'n');
  SendTag(tag);
}

void ResultWriter::SendTag(std::string_view tag) {
  if (options_.keeps_tag) {
    outcome_.tag = tag;
  } else {
    AppendComplete(&body_, tag);
  }
}

void ResultWriter::Changed(query::DmlKind kind, uint64_t rows, std::string_view /*as_user*/) {
  outcome_.rows = rows;
  Complete(TagOfRows(kind == query::DmlKind::kInsert   ? "INSERT"
                     : kind == query::DmlKind::kUpdate ? "UPDATE"
                                                       : "DELETE",
                     rows));
}

void ResultWriter::Message(const query::Report& report, std::string_view /*as_user*/) {
  if (options_.tells_message || report.warns) {
    AppendError(&body_, {.severity = "NOTICE", .state = kSuccess, .message = report.message});
  }
  Complete(options_.tag);
}

void ResultWriter::Takes(std::vector<DataType> parameters) {
  outcome_.parameters = std::move(parameters);
}

void ResultWriter::End(const engine::Ending& ending) {
  if (options_.keeper != nullptr && options_.keeper->id.empty())
    options_.keeper->id = ending.transaction;
  options_.keeper = nullptr;
  if (options_.on_success && !outcome_.failed) std::exchange(options_.on_success, nullptr)();
  streaming_ ? outlet_->End(TakeBody()) : outlet_->Complete(TakeBody());
}

void ResultWriter::Fail(const engine::Failure& failure, const engine::Ending& ending) {
  outcome_.failed = true;
  body_.clear();  // it may say that the rows are complete
  if (failure.status.reason() == Reason::kStalePlan) options_.owes_bind_complete = false;
  if (failure.status.code() == ErrorCode::kUnavailable && gone()->load(std::memory_order_relaxed)) {
    AppendError(&body_, {.state = kCancelled, .message = kCancelledByUser});
  } else {
    AppendError(&body_, failure.status, options_.reader,
                options_.before ? failure.request : std::string_view(),
                options_.before.value_or(0));
  }
  End(ending);
}

}  // namespace kalamdb::postgres

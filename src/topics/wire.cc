#include "topics/wire.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/json_text.h"
#include "base/withheld_errors.h"
#include "shard/topic_message.h"
#include "types/json_member.h"

namespace kalamdb::topics {
namespace {

constexpr std::string_view kBatchStart = R"("messages":[)";

namespace json = boost::json;

constexpr int64_t kMaxVisibilitySeconds = 12 * 3600;
// Far beyond any real offset, and far from overflow.
constexpr int64_t kMaxNumber = int64_t{1} << 62;

Status BadRequest(std::string_view message) { return {ErrorCode::kInvalidInput, message}; }

Result<json::object> ParseObject(std::string_view body) {
  boost::system::error_code error;
  json::value document = json::parse(body, error);
  if (error) return BadRequest(fmt::format("the body is no JSON: {}", error.message()));
  if (!document.is_object()) return BadRequest("the body must be a JSON object");
  return std::move(document.get_object());
}

Result<std::string> RequiredName(const json::object& o, std::string_view key) {
  const std::string_view name = TextMember(o, key);
  KDB_RETURN_IF_ERROR(CheckName(key, name));
  return std::string(name);
}

// Larger numbers count as kMaxNumber.
Result<int64_t> Unsigned(const json::value& v, std::string_view key) {
  if (v.is_uint64()) return kMaxNumber;
  if (v.is_int64() && v.get_int64() >= 0) return std::min(v.get_int64(), kMaxNumber);
  return BadRequest(fmt::format("{} must be a non-negative integer", key));
}

Result<int64_t> UnsignedOr(const json::object& o, std::string_view key, int64_t absent) {
  const json::value* v = o.if_contains(key);
  return v == nullptr ? Result<int64_t>(absent) : Unsigned(*v, key);
}

// Milliseconds of a member that gives seconds; 0 when it is absent or null.
Result<int64_t> Duration(const json::object& o, std::string_view key, int64_t most_seconds) {
  const json::value* v = o.if_contains(key);
  if (v == nullptr || v->is_null()) return int64_t{0};
  KDB_ASSIGN_OR_RETURN(const int64_t seconds, Unsigned(*v, key));
  return std::min(seconds, most_seconds) * 1000;
}

Result<bool> Flag(const json::object& o, std::string_view key) {
  const json::value* v = o.if_contains(key);
  if (v != nullptr && !v->is_bool()) return BadRequest(fmt::format("{} must be a boolean", key));
  return v != nullptr && v->get_bool();
}

Result<uint32_t> Partition(const json::object& o) {
  KDB_ASSIGN_OR_RETURN(const int64_t partition, UnsignedOr(o, "partition_id", 0));
  return static_cast<uint32_t>(std::min<int64_t>(partition, UINT32_MAX));
}

Result<ConsumerId> Consumer(const json::object& o) {
  if (!o.contains("consumer_id")) return ConsumerId{0};
  KDB_ASSIGN_OR_RETURN(const std::string name, RequiredName(o, "consumer_id"));
  return ConsumerNamed(name);
}

Result<Start> ParseStart(const json::object& o) {
  const json::value* v = o.if_contains("start");
  const std::string word = AsciiLower(TextMember(o, "start"));
  if (v == nullptr || word == "latest") return Start();
  if (word == "earliest") return Start{Start::Kind::kEarliest};
  for (const char* key : {"Offset", "offset"}) {
    const json::value* offset = v->is_object() ? v->get_object().if_contains(key) : nullptr;
    if (offset == nullptr) continue;
    KDB_ASSIGN_OR_RETURN(const int64_t number, Unsigned(*offset, "the offset of start"));
    return Start{Start::Kind::kOffset, number};
  }
  return BadRequest(R"(start must be "Latest", "Earliest" or {"Offset": n})");
}

WireError ClassOf(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidInput:
      return {400, "INVALID_INPUT"};
    case ErrorCode::kPermissionDenied:
      return {403, "FORBIDDEN"};
    case ErrorCode::kNotFound:
      return {404, "NOT_FOUND"};
    case ErrorCode::kTooMany:
      return {429, "RATE_LIMIT_EXCEEDED"};
    case ErrorCode::kUnavailable:
    case ErrorCode::kStorage:
      return {503, "INTERNAL_ERROR"};
    case ErrorCode::kOutcomeUnknown:
      return {500, "OUTCOME_UNKNOWN"};
    default:
      return {500, "INTERNAL_ERROR"};
  }
}

}  // namespace

Result<Fetch> ParseFetch(const json::object& request) {
  Fetch fetch;
  KDB_ASSIGN_OR_RETURN(fetch.topic, RequiredName(request, "topic_id"));
  KDB_ASSIGN_OR_RETURN(const bool peeks, Flag(request, "peek"));
  if (!peeks) {
    KDB_ASSIGN_OR_RETURN(fetch.group, RequiredName(request, "group_id"));
  }
  KDB_ASSIGN_OR_RETURN(fetch.consumer, Consumer(request));
  if (TextMember(request, "partition_id") == "any") {
    fetch.partition.reset();
  } else {
    KDB_ASSIGN_OR_RETURN(fetch.partition, Partition(request));
  }
  KDB_ASSIGN_OR_RETURN(fetch.start, ParseStart(request));
  KDB_ASSIGN_OR_RETURN(fetch.limit, UnsignedOr(request, "limit", fetch.limit));
  KDB_ASSIGN_OR_RETURN(fetch.ordered, Flag(request, "ordered"));
  KDB_ASSIGN_OR_RETURN(fetch.wait_millis, Duration(request, "timeout_seconds", kMaxWaitSeconds));
  KDB_ASSIGN_OR_RETURN(fetch.visibility_millis,
                       Duration(request, "visibility_timeout_seconds", kMaxVisibilitySeconds));
  return fetch;
}

Result<Fetch> ParseFetch(std::string_view body) {
  KDB_ASSIGN_OR_RETURN(const json::object request, ParseObject(body));
  return ParseFetch(request);
}

Status ParseAcknowledgedOffset(const json::object& request, bool with_partition,
                               Acknowledgement* ack) {
  if (with_partition) {
    KDB_ASSIGN_OR_RETURN(ack->partition, Partition(request));
  }
  const json::value* upto = request.if_contains("upto_offset");
  if (upto == nullptr) return BadRequest("upto_offset is missing");
  KDB_ASSIGN_OR_RETURN(ack->upto, Unsigned(*upto, "upto_offset"));
  return {};
}

Result<Acknowledgement> ParseAcknowledgement(std::string_view body) {
  KDB_ASSIGN_OR_RETURN(const json::object request, ParseObject(body));
  Acknowledgement ack;
  KDB_ASSIGN_OR_RETURN(ack.topic, RequiredName(request, "topic_id"));
  KDB_ASSIGN_OR_RETURN(ack.group, RequiredName(request, "group_id"));
  KDB_ASSIGN_OR_RETURN(ack.consumer, Consumer(request));
  KDB_RETURN_IF_ERROR(ParseAcknowledgedOffset(request, /*with_partition=*/true, &ack));
  return ack;
}

bool IsEmptyBatch(std::string_view json) {
  return json.starts_with(fmt::format("{{{}]", kBatchStart));
}

Status AppendBatch(std::string_view topic, const Batch& batch, std::string* json) {
  std::string head = R"({"topic_id":)";
  AppendJsonString(&head, topic);
  head += fmt::format(R"(,"partition_id":{},"offset":)", batch.partition);
  *json += kBatchStart;
  std::string payload;
  int64_t offset = batch.first_offset();
  for (const std::string& stored : batch.messages) {
    KDB_ASSIGN_OR_RETURN(const shard::TopicMessage message, shard::TopicMessage::Parse(stored));
    payload.clear();
    KDB_RETURN_IF_ERROR(message.AppendPayload(&payload));
    if (offset != batch.first_offset()) json->push_back(',');
    *json += head;
    AppendInteger(json, offset++);
    json->append(R"(,"payload":")").append(Base64Encode(payload)).append(R"(","key":)");
    message.key ? AppendJsonString(json, *message.key) : void(*json += "null");
    *json += R"(,"timestamp_ms":)";
    AppendInteger(json, message.millis);
    if (!message.user.empty()) {
      *json += R"(,"user":)";
      AppendJsonString(json, message.user);
    }
    json->append(R"(,"op":")").append(catalog::OperationTitle(message.operation)).append("\"}");
  }
  *json += fmt::format(R"(],"next_offset":{},"has_more":{})", batch.next_offset, batch.has_more);
  if (batch.partitions > 1) *json += fmt::format(R"(,"partitions":{})", batch.partitions);
  if (batch.delivery != 0) *json += fmt::format(R"(,"delivery":{})", batch.delivery);
  return {};
}

WireError WireErrorOf(const Status& status, Role reader) {
  WireError error = ClassOf(status.code());
  error.message = MessageFor(status, reader);
  return error;
}

}  // namespace kalamdb::topics

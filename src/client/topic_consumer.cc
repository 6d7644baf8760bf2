// Payloads travel as base64. Offsets are accepted as numbers and as text.
#include "client/topic_consumer.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <random>
#include <utility>

#include "base/bytes.h"
#include "base/json_text.h"
#include "base/whole_number.h"
#include "client/json.h"
#include "client/server_error.h"
#include "client/text.h"

namespace kalamdb::client {
namespace json = boost::json;
namespace {

// False when the member is missing or no whole number.
bool ReadNumber(const json::object& object, std::string_view name, int64_t* number) {
  const json::value* member = object.if_contains(json::string_view(name.data(), name.size()));
  if (member == nullptr) return false;
  if (member->is_int64()) {
    *number = member->get_int64();
    return true;
  }
  const std::optional<int64_t> written = ParseWhole<int64_t>(StringMember(object, name));
  *number = written.value_or(*number);
  return written.has_value();
}

Status Malformed(std::string_view what) {
  return {ErrorCode::kInvalidInput, fmt::format("the server's answer is no batch: {}", what)};
}

Result<TopicMessage> ReadMessage(const json::object& object) {
  TopicMessage message;
  if (!ReadNumber(object, "partition_id", &message.partition)) return Malformed("no partition_id");
  if (!ReadNumber(object, "offset", &message.offset)) return Malformed("no offset");
  message.op = StringMember(object, "op");
  message.user = StringMember(object, "user");
  static_cast<void>(ReadNumber(object, "timestamp_ms", &message.timestamp_millis));
  const json::value* key = object.if_contains("key");
  if (key != nullptr && key->is_string()) message.key = StringMember(object, "key");
  const json::value* payload = object.if_contains("payload");
  if (payload != nullptr && payload->is_string()) {
    std::optional<std::string> bytes = Base64Decode(StringMember(object, "payload"));
    if (!bytes) return Malformed("a payload is no base64");
    message.payload = std::move(*bytes);
  } else if (payload != nullptr && !payload->is_null()) {
    message.payload = CompactJson(*payload);
  }
  return message;
}

std::string NewConsumerId() {
  std::random_device random;
  return fmt::format("{:x}-{:x}", random(), random());
}

}  // namespace

TopicConsumer::TopicConsumer(Session* session, std::string topic, std::string group, bool peeks)
    : session_(session),
      topic_(std::move(topic)),
      group_(std::move(group)),
      peeks_(peeks),
      id_(NewConsumerId()) {}

Result<TopicStart> TopicStart::Parse(std::string_view text) {
  TopicStart start;
  const std::string lower = AsciiLower(text);
  if (lower == "latest") return start;
  start.kind = Kind::kEarliest;
  if (lower == "earliest") return start;
  start.kind = Kind::kOffset;
  start.offset = ParseWhole<int64_t>(text).value_or(-1);
  if (start.offset < 0) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("'{}' is neither earliest, latest nor an offset", text));
  }
  return start;
}

Result<TopicBatch> ParseTopicBatch(std::string_view body) {
  TopicBatch batch;
  if (Trim(body).empty()) return batch;
  const Result<json::value> document = ParseJson(body);
  if (!document.ok()) return document.status();
  if (!document->is_object()) return Malformed("no object");
  const json::object& root = document->get_object();
  static_cast<void>(ReadNumber(root, "next_offset", &batch.next_offset));
  static_cast<void>(ReadNumber(root, "partitions", &batch.partitions));
  batch.has_more = BoolMember(root, "has_more");
  const json::array* messages = ArrayMember(root, "messages");
  if (messages == nullptr) return Malformed("no messages");
  batch.messages.reserve(messages->size());
  for (const json::value& entry : *messages) {
    if (!entry.is_object()) return Malformed("a message is no object");
    KDB_ASSIGN_OR_RETURN(TopicMessage message, ReadMessage(entry.get_object()));
    batch.messages.push_back(std::move(message));
  }
  return batch;
}

Status TopicConsumer::Failure(const HttpResponse& response) const {
  const auto as = [&](ErrorCode code) { return ServerError(code, response.status, response.body); };
  switch (response.status) {
    case 400:
      return as(ErrorCode::kInvalidInput);
    case 401:
      return as(ErrorCode::kUnauthorized);
    case 403:
      return as(ErrorCode::kPermissionDenied);
    case 404:
      return {ErrorCode::kNotFound,
              fmt::format("Topic '{}' not found ({})", topic_, ErrorText(response.body))};
    case 429:
      return as(ErrorCode::kTooMany);
    case 501:
      return as(ErrorCode::kNotImplemented);
    default:
      return as(ErrorCode::kExecution);
  }
}

Result<TopicBatch> TopicConsumer::Poll(const TopicStart& start, uint32_t limit,
                                       std::chrono::seconds wait, int64_t partition) {
  const std::string from = start.kind == TopicStart::Kind::kOffset
                               ? fmt::format("{{\"Offset\":{}}}", start.offset)
                           : start.kind == TopicStart::Kind::kEarliest ? "\"Earliest\""
                                                                       : "\"Latest\"";
  const std::string where = partition == kAnyPartition ? "\"any\"" : std::to_string(partition);
  if (std::exchange(poll_failed_, true)) id_ = NewConsumerId();
  KDB_ASSIGN_OR_RETURN(
      const HttpResponse response,
      session_->Post(
          "/v1/api/topics/consume",
          fmt::format(R"({{"topic_id":{},"group_id":{},"start":{},"limit":{},"partition_id":{},)"
                      R"("consumer_id":"{}","timeout_seconds":{}{}}})",
                      JsonText(topic_), JsonText(group_), from, limit, where, id_, wait.count(),
                      peeks_ ? R"(,"peek":true)" : ""),
          wait));
  if (response.status != 200) return Failure(response);
  Result<TopicBatch> batch = ParseTopicBatch(response.body);
  poll_failed_ = !batch.ok();
  return batch;
}

Status TopicConsumer::Acknowledge(int64_t offset, int64_t partition) {
  KDB_ASSIGN_OR_RETURN(
      const HttpResponse response,
      session_->Post("/v1/api/topics/ack",
                     fmt::format(R"({{"topic_id":{},"group_id":{},"partition_id":{},)"
                                 R"("consumer_id":"{}","upto_offset":{}}})",
                                 JsonText(topic_), JsonText(group_), partition, id_, offset)));
  return response.status == 200 ? Status::Ok() : Failure(response);
}

}  // namespace kalamdb::client

#include "live_protocol/client_message.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_text.h"
#include "base/msgpack.h"
#include "base/whole_number.h"
#include "topics/wire.h"
#include "types/json_member.h"
#include "types/json_tree.h"

namespace kalamdb::live {

namespace {

namespace json = boost::json;

// Messages nest three deep; the rest is room for fields that are ignored.
constexpr int kMaxDepth = 16;
// Without this limit, one message could hold a million values.
constexpr size_t kMaxValues = 1000;

Status Malformed(std::string text) { return {ErrorCode::kInvalidInput, std::move(text)}; }

Result<std::string> RequiredText(const json::object& o, std::string_view key) {
  const json::value* v = o.if_contains(key);
  if (v == nullptr) return Malformed(fmt::format("missing field `{}`", key));
  if (!v->is_string()) return Malformed(fmt::format("field `{}` must be a string", key));
  return std::string(v->as_string());
}

// A sequence id: an integer, or its decimal text. None when absent or null.
Result<std::optional<int64_t>> Sequence(const json::object& o, std::string_view key) {
  const json::value* v = o.if_contains(key);
  if (v == nullptr || v->is_null()) return std::optional<int64_t>();
  if (v->is_int64()) return std::optional<int64_t>(v->as_int64());
  if (v->is_string()) {
    if (const auto value = ParseWhole<int64_t>(v->as_string())) return value;
  }
  return Malformed(fmt::format("field `{}` must be a 64-bit integer", key));
}

Result<std::optional<uint64_t>> Count(const json::object& o, std::string_view key, uint64_t max) {
  const json::value* v = o.if_contains(key);
  if (v == nullptr || v->is_null()) return std::optional<uint64_t>();
  uint64_t value = 0;
  if (v->is_int64() && v->as_int64() >= 0) {
    value = static_cast<uint64_t>(v->as_int64());
  } else if (v->is_uint64()) {
    value = v->as_uint64();
  } else {
    return Malformed(fmt::format("field `{}` must be an unsigned integer", key));
  }
  if (value > max) return Malformed(fmt::format("field `{}` is out of range", key));
  return std::optional<uint64_t>(value);
}

Result<std::optional<SnapshotOptions>> ParseOptions(const json::object& subscription) {
  const json::value* v = subscription.if_contains("options");
  if (v == nullptr || v->is_null()) return std::optional<SnapshotOptions>();
  if (!v->is_object()) return Malformed("field `options` must be an object");
  const json::object& o = v->as_object();
  SnapshotOptions out;
  KDB_ASSIGN_OR_RETURN(const auto batch, Count(o, "batch_size", UINT64_MAX));
  if (batch) out.SetBatchSize(*batch);
  KDB_ASSIGN_OR_RETURN(const auto last, Count(o, "last_rows", UINT32_MAX));
  if (last) out.last_rows = static_cast<uint32_t>(*last);
  KDB_ASSIGN_OR_RETURN(out.from, Sequence(o, "from"));
  if (!out.from) {
    KDB_ASSIGN_OR_RETURN(out.from, Sequence(o, "from_seq_id"));
  }
  return std::optional<SnapshotOptions>(out);
}

// False if it is missing.
Result<bool> Flag(const json::object& o, std::string_view name) {
  const json::value* v = o.if_contains(name);
  if (v == nullptr || v->is_null()) return false;
  if (!v->is_bool()) return Malformed(fmt::format("field `{}` must be true or false", name));
  return v->get_bool();
}

Result<ClientMessage> ParseSubscribe(const json::object& message) {
  const json::value* v = message.if_contains("subscription");
  if (v == nullptr || !v->is_object()) return Malformed("missing field `subscription`");
  const json::object& o = v->as_object();
  SubscribeRequest out;
  KDB_ASSIGN_OR_RETURN(out.id, RequiredText(o, "id"));
  KDB_ASSIGN_OR_RETURN(out.sql, RequiredText(o, "sql"));
  KDB_ASSIGN_OR_RETURN(out.options, ParseOptions(o));
  const json::value* ns = o.if_contains("namespace");
  if (ns != nullptr && !ns->is_null() && !(ns->is_string() && out.SetNamespace(ns->get_string()))) {
    return Malformed("field `namespace` must be the name of a namespace");
  }
  KDB_ASSIGN_OR_RETURN(out.replaces, Flag(o, "replaces"));
  return ClientMessage(std::move(out));
}

Status ParseProtocol(const json::object& o, Encoding* out) {
  const json::value* v = o.if_contains("protocol");
  if (v == nullptr || v->is_null()) return {};
  if (!v->is_object()) return Malformed("field `protocol` must be an object");
  const json::object& p = v->as_object();
  if (const json::value* s = p.if_contains("serialization")) {
    if (!s->is_string() || (s->as_string() != "json" && s->as_string() != "msgpack")) {
      return Malformed("unknown variant of `serialization`, expected `json` or `msgpack`");
    }
    if (s->as_string() == "msgpack") out->serialization = Serialization::kMsgpack;
  }
  if (const json::value* c = p.if_contains("compression")) {
    if (!c->is_string() || (c->as_string() != "none" && c->as_string() != "gzip")) {
      return Malformed("unknown variant of `compression`, expected `none` or `gzip`");
    }
    out->gzip = c->as_string() == "gzip";
  }
  return {};
}

Result<ClientMessage> ParseAuthenticate(const json::object& o) {
  KDB_ASSIGN_OR_RETURN(const std::string method, RequiredText(o, "method"));
  if (method != "jwt")
    return Malformed(fmt::format("unknown variant `{}`, expected `jwt`", method));
  AuthRequest out;
  KDB_ASSIGN_OR_RETURN(out.token, RequiredText(o, "token"));
  KDB_RETURN_IF_ERROR(ParseProtocol(o, &out.encoding));
  return ClientMessage(std::move(out));
}

Status ParseFields(const json::object&, UnsubscribeRequest*) { return {}; }

Status ParseFields(const json::object& o, NextBatchRequest* out) {
  KDB_ASSIGN_OR_RETURN(out->last_seq, Sequence(o, "last_seq_id"));
  return {};
}

Status ParseFields(const json::object& o, ConsumeRequest* out) {
  KDB_ASSIGN_OR_RETURN(out->fetch, topics::ParseFetch(o));
  if (!o.contains("partition_id")) out->fetch.partition.reset();
  return {};
}

Status ParseFields(const json::object& o, TopicAckRequest* out) {
  out->names_partition = GivenMember(o, "partition_id") != nullptr;
  return topics::ParseAcknowledgedOffset(o, out->names_partition, &out->ack);
}

// A message that names a subscription or a consumer.
template <class Request>
Result<ClientMessage> ParseWithId(const json::object& o) {
  Request out;
  KDB_ASSIGN_OR_RETURN(out.id, RequiredText(o, "subscription_id"));
  KDB_RETURN_IF_ERROR(ParseFields(o, &out));
  return ClientMessage(std::move(out));
}

// Counts commas and brackets outside of texts: at least as many as there are values.
bool HasTooManyValues(std::string_view text) {
  size_t values = 0;
  bool in_text = false;
  for (size_t i = 0; i < text.size() && values <= kMaxValues; ++i) {
    if (in_text) {
      i = text.find_first_of("\"\\", i);
      if (i == std::string_view::npos) break;
      text[i] == '"' ? in_text = false : ++i;
    } else if (text[i] == '"') {
      in_text = true;
    } else {
      values += text[i] == ',' || text[i] == '[' || text[i] == '{' ? 1 : 0;
    }
  }
  return values > kMaxValues;
}

Result<json::value> ReadJson(std::string_view text) {
  if (HasTooManyValues(text)) return Malformed("too many values");
  Result<json::value> v = ParseJsonTree(text, kMaxDepth);
  if (!v.ok()) return Malformed(std::string(v.status().message()));
  return v;
}

// A MessagePack value as the JSON value of the same content. What JSON does not have is an empty
// array, which no field takes; entries under keys that are no text are passed over, as unknown
// fields are.
class MsgpackValues {
 public:
  explicit MsgpackValues(std::string_view bytes) : reader_(bytes) {}

  Result<json::value> Only() {
    KDB_ASSIGN_OR_RETURN(json::value v, Next(kMaxDepth));
    if (!reader_.AtEnd()) return Malformed("bytes behind the message");
    return v;
  }

 private:
  Result<json::value> Next(int depth) {
    KDB_ASSIGN_OR_RETURN(const msgpack::Token token, reader_.Next());
    if (++values_ > kMaxValues) return Malformed("too many values");
    using Kind = msgpack::Token::Kind;
    switch (token.kind) {
      case Kind::kNil:
        return json::value();
      case Kind::kBool:
        return json::value(token.boolean);
      case Kind::kInteger:
        return json::value(token.integer);
      case Kind::kUnsigned:
        return json::value(token.unsigned_integer);
      case Kind::kDouble:
        return json::value(token.real);
      case Kind::kText:
        if (!IsValidUtf8(token.bytes)) return Malformed("text is not UTF-8");
        return json::value(json::string_view(token.bytes.data(), token.bytes.size()));
      case Kind::kBytes:
      case Kind::kExtension:
        break;
      case Kind::kArray:
        for (uint32_t i = 0; i < token.members; ++i) KDB_RETURN_IF_ERROR(reader_.Skip());
        break;
      case Kind::kMap:
        return Map(token.members, depth - 1);
    }
    return json::value(json::array());
  }

  Result<json::value> Map(uint32_t members, int depth) {
    if (depth == 0) return Malformed("nested too deep");
    json::object out;
    for (uint32_t i = 0; i < members; ++i) {
      KDB_ASSIGN_OR_RETURN(const json::value key, Next(depth));
      if (!key.is_string()) {
        KDB_RETURN_IF_ERROR(reader_.Skip());
        continue;
      }
      KDB_ASSIGN_OR_RETURN(out[key.get_string()], Next(depth));
    }
    return json::value(std::move(out));
  }

  msgpack::Reader reader_;
  size_t values_ = 0;
};

}  // namespace

Result<ClientMessage> ParseClientMessage(Serialization serialization, std::string_view bytes) {
  KDB_ASSIGN_OR_RETURN(const json::value v, serialization == Serialization::kMsgpack
                                                ? MsgpackValues(bytes).Only()
                                                : ReadJson(bytes));
  if (!v.is_object()) return Malformed("expected an object");
  const json::object& o = v.as_object();
  KDB_ASSIGN_OR_RETURN(const std::string type, RequiredText(o, "type"));
  if (type == "ping") {
    KDB_ASSIGN_OR_RETURN(const bool reply, Flag(o, "reply"));
    return ClientMessage(PingRequest{reply});
  }
  if (type == "authenticate") return ParseAuthenticate(o);
  if (type == "subscribe") return ParseSubscribe(o);
  if (type == "next_batch") return ParseWithId<NextBatchRequest>(o);
  if (type == "unsubscribe") return ParseWithId<UnsubscribeRequest>(o);
  if (type == "consume") return ParseWithId<ConsumeRequest>(o);
  if (type == "topic_ack") return ParseWithId<TopicAckRequest>(o);
  return Malformed("unknown `type`");
}

size_t TextBytes(const ClientMessage& message) {
  return std::visit(
      [](const auto& request) {
        size_t bytes = 0;
        if constexpr (requires { request.token; }) bytes += request.token.size();
        if constexpr (requires { request.id; }) bytes += request.id.size();
        if constexpr (requires { request.sql; }) bytes += request.sql.size();
        return bytes;
      },
      message);
}

std::string OptionsJson(const SnapshotOptions& options) {
  std::string out = "{";
  const auto add = [&](std::string_view key, auto value) {
    fmt::format_to(std::back_inserter(out), "{}\"{}\":{}", out.size() > 1 ? "," : "", key, value);
  };
  if (options.batch_size) add("batch_size", *options.batch_size);
  if (options.from) add("from", *options.from);
  if (options.last_rows) add("last_rows", *options.last_rows);
  out.push_back('}');
  return out;
}

}  // namespace kalamdb::live

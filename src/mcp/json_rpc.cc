// Reading and writing messages; what they mean is in peer.cc.
#include "mcp/json_rpc.h"

#include <fmt/format.h>

#include "client/json.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

constexpr size_t kMaxIdBytes = 256;

}  // namespace

Message ParseMessage(std::string_view text) {
  Message message;
  const auto invalid = [&](RpcCode code, std::string_view why) {
    message.refusal = ErrorReply(message.id, code, why);
    return std::move(message);
  };
  Result<json::value> document = client::ParseJson(text);
  if (!document.ok()) return invalid(RpcCode::kParseError, document.status().message());
  json::object* root = document->if_object();
  if (root == nullptr) {
    return invalid(RpcCode::kInvalidRequest, "A message is one object; batches are not supported.");
  }
  if (!root->contains("method") && (root->contains("result") || root->contains("error"))) {
    message.kind = Message::Kind::kResponse;
    return message;
  }
  if (const json::value* id = root->if_contains("id")) {
    if (!id->is_int64() && !(id->is_string() && id->get_string().size() <= kMaxIdBytes)) {
      return invalid(RpcCode::kInvalidRequest, "'id' must be an integer or a short string.");
    }
    message.id = *id;
  }
  message.method = client::StringMember(*root, "method");
  if (client::StringMember(*root, "jsonrpc") != "2.0" || message.method.empty()) {
    return invalid(RpcCode::kInvalidRequest, "A request needs \"jsonrpc\": \"2.0\" and a method.");
  }
  if (json::value* params = root->if_contains("params"); params != nullptr && !params->is_null()) {
    if (!params->is_object())
      return invalid(RpcCode::kInvalidRequest, "'params' must be an object.");
    message.params = std::move(params->get_object());
  }
  if (const json::object* meta = client::ObjectMember(message.params, "_meta")) {
    message.version = client::StringMember(*meta, "io.modelcontextprotocol/protocolVersion");
  }
  message.kind = message.id.is_null() ? Message::Kind::kNotification : Message::Kind::kRequest;
  return message;
}

Reply ResultReply(const json::value& id, const json::object& result) {
  return {fmt::format(R"({{"jsonrpc":"2.0","id":{},"result":{}}})", client::CompactJson(id),
                      client::CompactJson(result))};
}

Reply ErrorReply(const json::value& id, RpcCode code, std::string_view message, json::object data) {
  json::object error{{"code", static_cast<int>(code)}, {"message", message}};
  if (!data.empty()) error["data"] = std::move(data);
  return {fmt::format(R"({{"jsonrpc":"2.0","id":{},"error":{}}})", client::CompactJson(id),
                      client::CompactJson(error)),
          code};
}

std::string Notification(std::string_view method, json::object params,
                         const json::value& listen_id) {
  if (!listen_id.is_null()) params["_meta"].emplace_object()[kSubscriptionIdKey] = listen_id;
  return fmt::format(R"({{"jsonrpc":"2.0","method":"{}","params":{}}})", method,
                     client::CompactJson(params));
}

}  // namespace kalamdb::mcp

// JSON-RPC 2.0 as the Model Context Protocol uses it: one object a message, with named parameters.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

namespace kalamdb::mcp {

inline constexpr size_t kMaxMessageBytes = 1u << 20;

enum class RpcCode {
  kNone = 0,
  kParseError = -32700,
  kInvalidRequest = -32600,
  kMethodNotFound = -32601,
  kInvalidParams = -32602,
  kInternalError = -32603,
  kResourceNotFound = -32002,
  kHeaderMismatch = -32020,
  kUnsupportedVersion = -32022,
};

struct Reply {
  std::string text;  // a whole message
  RpcCode code = RpcCode::kNone;
};

struct Message {
  enum class Kind { kRequest, kNotification, kResponse, kInvalid };
  Kind kind = Kind::kInvalid;
  boost::json::value id;  // a string or an integer; null: none
  std::string method;
  boost::json::object params;
  // The revision of the protocol that the message names itself, as those without a session do.
  std::string version;
  Reply refusal;  // of kInvalid
};

Message ParseMessage(std::string_view text);

Reply ResultReply(const boost::json::value& id, const boost::json::object& result);
Reply ErrorReply(const boost::json::value& id, RpcCode code, std::string_view message,
                 boost::json::object data = {});
// `listen_id`: of the subscriptions/listen request that it belongs to, or null.
std::string Notification(std::string_view method, boost::json::object params,
                         const boost::json::value& listen_id);

inline constexpr std::string_view kSubscriptionIdKey = "io.modelcontextprotocol/subscriptionId";

}  // namespace kalamdb::mcp

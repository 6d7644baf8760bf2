// What reaches `kalam mcp` from outside: HTTP requests in pieces, JSON-RPC messages, URIs, and the
// beginning of a SQL answer.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "client/json.h"
#include "mcp/account.h"
#include "mcp/callers.h"
#include "mcp/http_request.h"
#include "mcp/json_rpc.h"
#include "mcp/resources.h"

namespace {

void ReadMessage(std::string_view text) {
  using namespace kalamdb;
  const mcp::Message message = mcp::ParseMessage(text);
  const bool invalid = message.kind == mcp::Message::Kind::kInvalid;
  const std::string answer = invalid ? message.refusal.text : mcp::ResultReply(message.id, {}).text;
  // Both transports end a message with its line.
  if (!client::ParseJson(answer).ok() || answer.contains('\n')) std::abort();
  static_cast<void>(mcp::QueryOfResource(client::StringMember(message.params, "uri")).ok());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using kalamdb::mcp::RequestReader;
  constexpr size_t kMaxBody = 512;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  ReadMessage(bytes);
  const kalamdb::IpAddress caller =
      kalamdb::mcp::CallerBehind(*kalamdb::IpAddress::Parse("::1"), bytes);
  if (caller.ToString().find_first_of("\r\n") != std::string::npos) std::abort();
  static_cast<void>(
      kalamdb::client::ParseSqlReply(200, kalamdb::mcp::CloseAfterLastRow(bytes)).ok());
  RequestReader reader(kMaxBody);
  std::string input;
  const size_t piece = 1 + size % 61;
  for (size_t at = 0; at < size; at += piece) {
    input += bytes.substr(at, piece);
    const RequestReader::State state = reader.Feed(&input);
    if (state == RequestReader::State::kIncomplete) continue;
    const std::string body = reader.Take().body;
    if (body.size() > kMaxBody) std::abort();
    if (state == RequestReader::State::kComplete) ReadMessage(body);
    break;
  }
  return 0;
}

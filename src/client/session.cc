// The auth routes and POST /v1/api/sql.
#include "client/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json_text.h"
#include "client/json.h"
#include "client/retry.h"
#include "client/server_error.h"
#include "client/statement_split.h"
#include "client/text.h"

namespace kalamdb::client {
namespace {

std::string Member(std::string_view name, std::string_view value) {
  std::string out;
  AppendJsonString(&out, name);
  out += ':';
  AppendJsonString(&out, value);
  return out;
}

// The URL behind "Leader:", also in the form Some("http://..."); empty when there is none.
std::string LeaderUrl(std::string_view text) {
  const size_t at = text.find("Leader:");
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at);
  const size_t url = std::min(text.find("http://"), text.find("https://"));
  if (url == std::string_view::npos) return {};
  text.remove_prefix(url);
  return std::string(text.substr(0, text.find_first_of(" \t\r\n\"'),;")));
}

Result<HttpResponse> SendSql(HttpClient* http, const HttpRequest& request) {
  return NoteLostWrite(*http, request, SendWithinRate(http, request));
}

bool RefusesToken(const Result<HttpResponse>& response) {
  return response.ok() && response->status == 401;
}

bool RefusesToken(const Result<std::unique_ptr<LiveConnection>>& live) {
  return live.code() == ErrorCode::kUnauthorized;
}

// A server that is busy or has no leader has not judged the credentials.
ErrorCode CodeOfFailedLogin(int http_status) {
  if (http_status == 429) return ErrorCode::kTooMany;
  return http_status >= 500 ? ErrorCode::kUnavailable : ErrorCode::kUnauthorized;
}

}  // namespace

template <typename Attempt>
auto Session::WithToken(Attempt attempt, Status* not_renewed) -> decltype(attempt()) {
  auto result = attempt();
  if (!RefusesToken(result)) return result;
  const Status renewed = renew_ ? renew_() : Refresh();
  if (renewed.ok()) return attempt();
  if (not_renewed != nullptr) {
    *not_renewed = renewed;
  } else if (renewed.code() != ErrorCode::kUnauthorized) {
    return renewed;  // it may pass, and the refusal would be final
  }
  return result;
}

Result<HttpResponse> Session::PostJson(std::string_view path, std::string body) {
  HttpRequest request;
  request.method = "POST";
  request.path = path;
  request.body = std::move(body);
  return SendWithinRate(&http_, request);
}

Status Session::ReadTokens(const HttpResponse& response) {
  const Result<boost::json::value> document = ParseJson(response.body);
  if (!document.ok() || !document->is_object()) {
    return {ErrorCode::kUnavailable, "the server's answer to the login is no JSON object"};
  }
  const boost::json::object& root = document->get_object();
  Tokens tokens;
  tokens.access_token = StringMember(root, "access_token");
  tokens.expires_at = StringMember(root, "expires_at");
  tokens.refresh_token = StringMember(root, "refresh_token");
  tokens.refresh_expires_at = StringMember(root, "refresh_expires_at");
  if (const boost::json::object* user = ObjectMember(root, "user")) {
    tokens.user = StringMember(*user, "id");
    tokens.role = StringMember(*user, "role");
  }
  if (tokens.access_token.empty()) {
    return {ErrorCode::kUnavailable, "the server's answer to the login holds no token"};
  }
  tokens_ = std::move(tokens);
  return Status::Ok();
}

Status Session::Login(std::string_view user, std::string_view password) {
  login_status_ = 0;
  KDB_ASSIGN_OR_RETURN(const HttpResponse response,
                       PostJson("/v1/api/auth/login", "{" + Member("user", user) + "," +
                                                          Member("password", password) + "}"));
  login_status_ = response.status;
  if (response.status == 200) return ReadTokens(response);
  const std::string text = ErrorText(response.body);
  const bool invalid = text.contains("Invalid credentials");
  return {CodeOfFailedLogin(response.status),
          fmt::format("Login failed: {}", invalid ? "invalid credentials" : text),
          ReasonOf(response.body)};
}

Status Session::Refresh() {
  if (tokens_.refresh_token.empty()) {
    return {ErrorCode::kUnauthorized, "there is no refresh token"};
  }
  HttpRequest request;
  request.method = "POST";
  request.path = "/v1/api/auth/refresh";
  request.bearer = tokens_.refresh_token;
  KDB_ASSIGN_OR_RETURN(const HttpResponse response, SendWithinRate(&http_, request));
  if (response.status != 200) {
    return {CodeOfFailedLogin(response.status),
            fmt::format("Refresh failed: {}", ErrorText(response.body)), ReasonOf(response.body)};
  }
  return ReadTokens(response);
}

Status Session::SetUp(std::string_view user, std::string_view password,
                      std::string_view root_password, std::string_view email) {
  std::string body = "{" + Member("user", user) + "," + Member("password", password) + "," +
                     Member("root_password", root_password);
  if (!email.empty()) body += "," + Member("email", email);
  KDB_ASSIGN_OR_RETURN(const HttpResponse response, PostJson("/v1/api/auth/setup", body + "}"));
  if (response.status == 200) return Status::Ok();
  if (response.status == 409)
    return {ErrorCode::kAlreadyExists, "the server is already configured"};
  return ServerError(ErrorCode::kInvalidInput, response.status, response.body);
}

Result<bool> Session::NeedsSetup() {
  KDB_ASSIGN_OR_RETURN(const HttpResponse response, Get("/v1/api/auth/status"));
  const Result<boost::json::value> document = ParseJson(response.body);
  if (response.status != 200 || !document.ok() || !document->is_object()) {
    return ServerError(ErrorCode::kUnavailable, response.status, response.body);
  }
  return BoolMember(document->get_object(), "needs_setup");
}

Result<SqlReply> Session::Execute(std::string_view sql, const boost::json::array& params,
                                  std::string_view namespace_id, std::string_view transaction,
                                  bool read_only) {
  const auto is_valid = [](const boost::json::value& v) {
    return !v.is_string() || IsValidUtf8(v.get_string());
  };
  // JSON cannot carry other bytes, and replacing them would change the data.
  if (!IsValidUtf8(sql) || !std::ranges::all_of(params, is_valid)) {
    return Status(ErrorCode::kInvalidInput,
                  "the text is not valid UTF-8: convert it, as with iconv");
  }
  HttpRequest request;
  request.body = "{" + Member("sql", sql);
  if (!params.empty()) {
    request.body += ",\"params\":";
    AppendCompactJson(&request.body, params);
  }
  if (!namespace_id.empty()) request.body += "," + Member("namespace_id", namespace_id);
  if (!transaction.empty()) request.body += "," + Member("transaction", transaction);
  if (read_only) request.body += R"(,"read_only":true)";
  request.body += '}';
  request.idempotent = read_only || IsReadOnlyText(sql);
  return PostSql(&request);
}

Result<SqlReply> Session::PostSql(HttpRequest* request) {
  request->method = "POST";
  request->path = "/v1/api/sql";
  const auto send = [&] {
    request->bearer = tokens_.access_token;
    return SendSql(&http_, *request);
  };
  // The refusal stays the answer: a network error would leave open whether the statement has run.
  Status not_renewed;
  KDB_ASSIGN_OR_RETURN(const HttpResponse response, WithToken(send, &not_renewed));
  Result<SqlReply> reply = ParseSqlReply(response.status, response.body);
  if (not_renewed.ok() || !reply.ok() || reply->ok()) return reply;
  if (IsTemporary(not_renewed.code()) || !tokens_.refresh_token.empty())
    reply->error->message += fmt::format(" (no new token: {})", not_renewed.message());
  return reply;
}

Result<SqlReply> Session::ExecuteForm(Form form, std::function<void(size_t)> progress) {
  HttpRequest request;
  request.content_type = std::move(form.content_type);
  request.body = std::move(form.body);
  request.progress = std::move(progress);
  Result<SqlReply> reply = PostSql(&request);
  // Other errors quote statements and values, by which anybody could name a server for the token.
  if (!reply.ok() || reply->ok() || reply->error->code != "NOT_LEADER") return reply;
  std::string leader = LeaderUrl(reply->error->message);
  if (leader.empty()) leader = LeaderUrl(reply->error->details);
  if (leader.empty()) return reply;
  Result<Endpoint> endpoint = ParseServerUrl(leader);
  // Never send a token from a TLS connection on to a server without TLS.
  if (!endpoint.ok() || (http_.endpoint().tls && !endpoint->tls)) return reply;
  HttpClient elsewhere(endpoint.Take(), http_.timeouts());
  elsewhere.SetInterrupt(http_.interrupt());
  KDB_ASSIGN_OR_RETURN(const HttpResponse response, SendSql(&elsewhere, request));
  return ParseSqlReply(response.status, response.body);
}

Result<SqlReply> Session::Query(std::string_view sql, const boost::json::array& params) {
  Result<SqlReply> reply = Execute(sql, params);
  if (reply.ok() && !reply->ok()) return reply->ToStatus();
  return reply;
}

Result<HttpResponse> Session::Post(std::string_view path, std::string body,
                                   std::chrono::milliseconds wait) {
  HttpRequest request;
  request.method = "POST";
  request.path = path;
  request.body = std::move(body);
  request.extra_wait = wait;
  return WithToken([&] {
    request.bearer = tokens_.access_token;
    return SendWithinRate(&http_, request);
  });
}

Result<std::unique_ptr<LiveConnection>> Session::OpenLive() {
  return WithToken([this] {
    return LiveConnection::Open(http_.endpoint(), tokens_.access_token, http_.timeouts(),
                                !http_.endpoint().IsLoopback());
  });
}

Result<HttpResponse> Session::Get(std::string_view path) {
  HttpRequest request;
  request.path = path;
  request.idempotent = true;
  return SendWithinRate(&http_, request);
}

}  // namespace kalamdb::client

// One user's session with a server over HTTP: tokens and SQL.
#pragma once

#include <boost/json/array.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "client/file_calls.h"
#include "client/http_client.h"
#include "client/live_connection.h"
#include "client/sql_reply.h"

namespace kalamdb::client {

struct Tokens {
  std::string user;
  std::string role;
  std::string access_token;
  std::string expires_at;  // RFC 3339, as the server wrote it
  std::string refresh_token;
  std::string refresh_expires_at;
};

// Not for two threads at once.
class Session {
 public:
  Session(Endpoint endpoint, Timeouts timeouts) : http_(std::move(endpoint), timeouts) {}

  // kUnauthorized "Login failed: ..." when the server refuses; setup_required() tells 428 apart.
  Status Login(std::string_view user, std::string_view password);
  // Trades the refresh token for new tokens. A refresh token works only once, so a caller that
  // stores tokens must store the new ones.
  Status Refresh();
  // Creates the first account of a fresh server; log in afterwards.
  Status SetUp(std::string_view user, std::string_view password, std::string_view root_password,
               std::string_view email);
  Result<bool> NeedsSetup();
  // The last Login() was answered with 428: the server has no root password yet.
  [[nodiscard]] bool setup_required() const { return login_status_ == 428; }
  // The last Login() was answered with 401: the server has checked the password, and refused it.
  [[nodiscard]] bool password_refused() const { return login_status_ == 401; }

  void SetTokens(Tokens tokens) { tokens_ = std::move(tokens); }
  [[nodiscard]] const Tokens& tokens() const { return tokens_; }
  // The session calls `renew` in the place of Refresh() when the server refuses its token. A caller
  // that stores tokens, or knows the password, gets the new ones there.
  void RenewWith(std::function<Status()> renew) { renew_ = std::move(renew); }

  // Runs one or more statements. A refusal of the server is a reply with `error`; only the network
  // and answers that are no SQL reply are errors here. An expired token is renewed once.
  // Statements that only read are sent again when a kept connection turns out
  // to be closed. `transaction`: "begin", or the id of an open one. `read_only`: the server refuses
  // whatever would change something.
  Result<SqlReply> Execute(std::string_view sql, const boost::json::array& params = {},
                           std::string_view namespace_id = {}, std::string_view transaction = {},
                           bool read_only = false);
  // Runs one statement whose FILE("...") placeholders are the parts of `form`. An answer that names
  // another server as the leader is followed once. `progress` as in HttpRequest.
  Result<SqlReply> ExecuteForm(Form form, std::function<void(size_t)> progress = {});
  // Like Execute, but a refusal of the server is an error too.
  Result<SqlReply> Query(std::string_view sql, const boost::json::array& params = {});

  // POST with the token to another route; the token is renewed once. The server may take `wait`
  // longer than a request otherwise. Returns any complete answer, even one with an error status.
  Result<HttpResponse> Post(std::string_view path, std::string body,
                            std::chrono::milliseconds wait = {});
  // A connection for live queries; the token is renewed once. It is compressed unless the server is
  // on this machine.
  Result<std::unique_ptr<LiveConnection>> OpenLive();
  // GET without credentials: the health probes.
  Result<HttpResponse> Get(std::string_view path);

  // Requests give up waiting for their answers once `fd` is readable; -1: never.
  void SetInterrupt(int fd) { http_.SetInterrupt(fd); }

  [[nodiscard]] const HttpClient& http() const { return http_; }

 private:
  Result<HttpResponse> PostJson(std::string_view path, std::string body);
  // Gives `request` the route of SQL and the token, and sends it; renews the token once.
  Result<SqlReply> PostSql(HttpRequest* request);
  // Calls `attempt`, and once more with a new token if the server refuses the present one. When no
  // new token can be had, the refusal is returned and `not_renewed` says why. Without `not_renewed`,
  // a reason that may pass is returned instead.
  template <typename Attempt>
  auto WithToken(Attempt attempt, Status* not_renewed = nullptr) -> decltype(attempt());
  Status ReadTokens(const HttpResponse& response);

  HttpClient http_;
  Tokens tokens_;
  std::function<Status()> renew_;
  int login_status_ = 0;  // of HTTP; 0: no answer
};

}  // namespace kalamdb::client

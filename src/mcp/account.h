// The database as one user sees it. Everything that a client asks goes through here with that
// user's token, and the server decides what is allowed.
#pragma once

#include <boost/json/array.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "client/live_connection.h"
#include "client/sql_reply.h"
#include "mcp/service.h"

namespace kalamdb::mcp {

struct Statement {
  std::string sql;
  boost::json::array params = {};
  bool writes = false;  // false: the server refuses whatever would change something
  bool atomic = false;
  size_t most_bytes = 4u << 20;  // approximate limit on the answer that is read
};

struct Answer {
  client::SqlReply reply;  // without an error
  bool cut = false;        // it was longer than `most_bytes`, and these are its first rows
};

// Turns the beginning of a SQL answer into a valid JSON document with the rows that are complete.
// Returns an empty text when no row is complete.
std::string CloseAfterLastRow(std::string_view beginning);

// Thread-safe.
class Account {
 public:
  // Gets a new access token. One thread at a time calls it.
  using Renewal = std::function<Result<std::string>()>;

  // `service` outlives it. Without `renewal` only SetToken() brings a new token.
  Account(Service* service, std::string user, std::string token, Renewal renewal = {})
      : service_(*service),
        user_(std::move(user)),
        renewal_(std::move(renewal)),
        token_(std::move(token)) {}

  [[nodiscard]] Service& service() const { return service_; }
  [[nodiscard]] const Settings& settings() const { return service_.settings(); }
  [[nodiscard]] const std::string& user() const { return user_; }
  [[nodiscard]] std::string token() const;
  void SetToken(std::string token);
  // Further header lines for its statements, each with its CRLF.
  void SetHeaders(std::string headers);

  // A refusal of the server is an error with its words: kTableNotFound, kUnauthorized or
  // kExecution. kUnavailable: no answer came.
  Result<Answer> Run(const Statement& statement, int stop);
  Result<std::unique_ptr<client::LiveConnection>> OpenLive();
  // The table from the settings, or else a table named after the account.
  Result<std::string> MemoryTable(int stop);

 private:
  Result<Answer> RunWith(const std::string& token, const Statement& statement, int stop);
  // Calls `attempt(token)`, and once more with a new token when the server refuses the first.
  template <typename Attempt>
  auto WithToken(Attempt attempt) -> decltype(attempt(std::string()));

  Service& service_;
  const std::string user_;
  const Renewal renewal_;
  std::mutex renewing_;
  mutable std::mutex mutex_;
  std::string token_;
  std::string headers_;
};

}  // namespace kalamdb::mcp

// The changes of one live query, in order, whatever happens to the connection or the token.
#pragma once

#include <boost/json/array.hpp>
#include <deque>
#include <optional>
#include <string>

#include "mcp/account.h"

namespace kalamdb::mcp {

// Changes that belong together: a follower can be resumed behind a step, but not within one.
struct Step {
  // {"type": "written" or "deleted", "row": {...}}
  boost::json::array changes;
  // The server cannot tell what has changed. Whoever keeps rows has to read them again.
  bool reload = false;
  int64_t position = 0;  // a _seq
};

// Not for two threads at once.
class Follower {
 public:
  // Without `from` it begins with what is committed after Start(). Everything that waits gives up
  // once `stop` is readable.
  Follower(Account* account, std::string sql, std::optional<int64_t> from, int stop)
      : account_(*account), sql_(std::move(sql)), stop_(stop), position_(from) {}

  // Returns when the server has accepted the query, or says why it has not.
  Status Start();
  // Returns nothing when the deadline has passed. Keeps reconnecting while the server is
  // unreachable. Fails when the server refuses the query or the token, or when `stop` is readable;
  // another call tries again.
  Result<std::optional<Step>> Next(client::Deadline deadline);

  // The position after the last step that Next() has returned. Known after Start().
  [[nodiscard]] int64_t position() const { return position_.value_or(0); }
  // Why there is no connection at the moment; ok when there is one.
  [[nodiscard]] const Status& outage() const { return outage_; }
  [[nodiscard]] const std::vector<client::ReplyColumn>& columns() const { return columns_; }

 private:
  Status Connect();
  // Takes in the next event. kTimeout at the deadline.
  Status Receive(client::Deadline deadline);
  Status OnPage(const client::LiveEvent& event);
  void OnChange(const client::LiveEvent& event);
  [[nodiscard]] boost::json::object Change(bool deleted, const boost::json::object& row) const;

  Account& account_;
  const std::string sql_;
  const int stop_;
  std::optional<int64_t> position_;
  bool reload_ = false;  // the position was too old, and the next connection takes a new one
  Status outage_;
  std::chrono::milliseconds pause_{0};  // before the next attempt to connect

  // Of the connection.
  std::unique_ptr<client::LiveConnection> live_;
  std::vector<client::ReplyColumn> columns_;
  enum class Phase {
    kAsked,
    kPages,
    kUnsure,  // the last page has come, but an error behind it may say that it is worthless
    kLive
  } phase_ = Phase::kAsked;
  boost::json::array page_;  // its deletes come before it
  std::deque<Step> steps_;
  int64_t received_ = 0;  // the position behind `steps_`
};

}  // namespace kalamdb::mcp

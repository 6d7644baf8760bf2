// One live query whose changes come in order and once, whatever happens to the connection.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/live_connection.h"

namespace kalamdb::client {

// Events that belong together: a query can be resumed behind a step, but not within one. It is a
// page with the acknowledgement and the deletes before it, or a change, or new columns.
struct LiveStep {
  std::vector<LiveEvent> events;
  // The server cannot tell what has changed. Drop all rows: those that there are come anew.
  bool reload = false;
  // The _seq to resume from. A query that joins, groups or orders has none.
  std::optional<int64_t> position;
};

// Not for two threads at once.
class LiveQuery {
 public:
  struct Options {
    // Opens a connection, and renews a token that is refused; see Session::OpenLive().
    std::function<Result<std::unique_ptr<LiveConnection>>()> open;
    std::string id = "query";
    std::string sql;
    SubscribeOptions subscribe;  // with `snapshot`; a reload uses them without `from`
    Timeouts timeouts;
    // Between attempts to connect; each pause is twice as long as the one before.
    std::chrono::milliseconds first_pause{100};
    std::chrono::milliseconds longest_pause{2000};
    std::optional<int64_t> most_attempts;  // after a break; nothing: without end
    std::function<void(const Status& why, int64_t attempt)> on_break;  // may be empty
    int stop = -1;  // all waiting ends with kInvalidOperation while it is readable
  };

  explicit LiveQuery(Options options)
      : options_(std::move(options)), position_(options_.subscribe.from) {}

  // One attempt. Returns when the server has accepted the query, or says why it has not.
  Status Start();
  // Returns nothing when the deadline has passed, but waits beyond it for pages that are on their
  // way. Fails with kExecution when the server refuses the query or stops within its first rows (a
  // resume is tried again), with kUnauthorized when it refuses the token, and with the last outage
  // when no attempt is left. Another call tries again.
  Result<std::optional<LiveStep>> Next(Deadline deadline);
  // Says goodbye to the server.
  void Unsubscribe();

  // Behind the last step that Next() has returned.
  [[nodiscard]] std::optional<int64_t> position() const { return position_; }
  // Why there is no connection at the moment; ok when there is one.
  [[nodiscard]] const Status& outage() const { return outage_; }
  // The code of the error, or of the Close frame, with which the server ended the last attempt.
  [[nodiscard]] const std::string& server_code() const { return server_code_; }

 private:
  enum class Phase {
    kAsked,
    kPages,
    kUnsure,  // the last page of a resume has come, but an error behind it may make it worthless
    kLive,
  };
  // All that ends with a connection.
  struct Attempt {
    std::unique_ptr<LiveConnection> live;
    Phase phase = Phase::kAsked;
    bool resumes = false;
    bool is_answer = false;  // of a query that joins, groups or orders
    LiveStep page;           // until its rows have come
    std::deque<LiveStep> steps;
    int64_t received = 0;  // the position behind `steps`
    Deadline ping_again = kNoDeadline;
  };

  Status Connect();
  // Ends the attempt and plans the next one. Ok if Next() should go on.
  Status Recover(const Status& why);
  // Takes in one event. kTimeout when the deadline passes while the query is live.
  Status Receive(Deadline deadline);
  Status OnError(const LiveEvent& event);
  Status OnPage(LiveEvent event);
  void OnChange(LiveEvent event);
  void Queue(LiveStep step);
  void GoLive();

  const Options options_;
  std::optional<int64_t> position_;
  bool reload_ = false;    // the caller has not been told yet
  bool has_rows_ = false;  // the caller has got a step
  bool was_live_ = false;
  Status outage_;
  std::string server_code_;
  int64_t failures_ = 0;  // since the query was live
  std::chrono::milliseconds pause_{0};
  Deadline connect_at_;
  std::optional<Attempt> attempt_;
};

}  // namespace kalamdb::client

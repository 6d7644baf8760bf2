// What one session of PostgreSQL's wire listens to: channels of NOTIFY, and live queries. The
// messages of those (docs/websocket.md) become notifications whose channel is the query.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/memory_share.h"
#include "live_api/session.h"
#include "postgres/session.h"
#include "server/stream.h"

namespace kalamdb::server {

class PostgresChannels final : private live::Outbox {
 public:
  // All outlive it. It writes to `queue`, and asks the loop for a FlushTurn of `stream` when there
  // is news.
  PostgresChannels(IoLoop* loop, Stream* stream, net::OutputQueue* queue,
                   const postgres::Account* account, std::string client_ip)
      : loop_(loop),
        stream_(stream),
        queue_(*queue),
        account_(*account),
        client_ip_(std::move(client_ip)) {}
  ~PostgresChannels() override;

  // TakeOutcome returns the result, in a later FlushTurn.
  void Listen(const std::string& channel);
  std::optional<Status> TakeOutcome() { return std::exchange(outcome_, std::nullopt); }
  void Unlisten(const std::string& channel);
  [[nodiscard]] bool has_names() const { return !names_.empty(); }

  // Queues the message of a NOTIFY, if the session listens to its channel.
  void Offer(const std::string& channel, std::shared_ptr<const std::string> message);
  // A streamed result may be queued in pieces that end within a message. So notifications wait from
  // its beginning to its end.
  void OnResultBegin() { holds_back_ = true; }
  void OnResultEnd();
  // The socket has taken all that was queued.
  void OnDrained(bool was_blocked);
  // Why the connection has to end; empty: it need not.
  [[nodiscard]] const std::string& end_reason() const { return end_reason_; }

 private:
  // --- live::Outbox
  void Send(live::ServerMessage&& message) override;
  void Close(int code, std::string_view reason) override;
  [[nodiscard]] size_t queued_bytes() const override { return queue_.bytes() + held_.bytes(); }
  void NotifyWhenDrained() override;

  net::OutputQueue& out() { return holds_back_ ? held_ : queue_; }
  void Follow(const std::string& query, MemoryShare memory);
  // `error`: null if the query of the LISTEN is followed now.
  void FinishListen(const live::Refusal* error);
  void QueueNotification(const live::SharedBytes& channel, live::ServerMessage&& message);

  struct Followed {
    std::shared_ptr<const std::string> query;
    MemoryShare memory;
  };
  using Queries = std::map<std::string, Followed, std::less<>>;  // by the id of their subscription
  Queries::iterator Find(const std::string& query);

  IoLoop* const loop_;
  Stream* const stream_;
  net::OutputQueue& queue_;
  const postgres::Account& account_;
  const std::string client_ip_;
  std::map<std::string, MemoryShare> names_;
  Queries queries_;
  uint64_t last_id_ = 0;
  std::string asked_;  // the id whose acknowledgement has not come
  std::optional<Status> outcome_;
  std::unique_ptr<live::Session> live_;
  net::OutputQueue held_;    // while holds_back_
  size_t result_bytes_ = 0;  // of a result in queue_; they do not count as unread notifications
  bool holds_back_ = false;
  bool drain_wanted_ = false;
  std::string end_reason_;
};

}  // namespace kalamdb::server

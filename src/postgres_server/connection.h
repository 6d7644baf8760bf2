// A connection that speaks PostgreSQL's protocol: encryption, login, messages, and the statement
// whose results are on their way. What the messages mean is for postgres::Session.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "auth/authenticator.h"
#include "base/memory_share.h"
#include "postgres/session.h"
#include "postgres_server/channels.h"
#include "postgres_server/leader_link.h"
#include "postgres_server/sessions.h"
#include "server/answered_stream.h"
#include "workers/worker_pool.h"

namespace kalamdb::server {

class PostgresConnection final : public AnsweredStream, public postgres::Host {
 public:
  // See SessionPort::Begin.
  static void Begin(PostgresSessions* sessions, IoLoop* loop, net::Transport transport,
                    const IpAddress& peer, bool crowded);
  static void BeginRelayed(PostgresSessions* sessions, IoLoop* loop, net::Transport transport,
                           const RelayedClient& client);
  // Ends the statement that runs, unless the writer has it already.
  void CancelStatement();
  // Tries the statement again that waits for the account's rate.
  void Resume();
  // Ends the session if its account no longer admits it. A running statement is answered first.
  void CheckAccount();
  // A session of its account has sent `message`, an 'A'.
  void OnNotification(const std::string& channel, std::shared_ptr<const std::string> message);

  // --- AnsweredStream
  void OnAnswer(Response&& response) override;
  void OnStreamBegin(const Response& head) override;
  void OnStreamChunks(std::vector<std::string> chunks, bool end, bool broken) override;

 private:
  enum class Phase : uint8_t {
    kGreeting,   // the start-up message has not come
    kChallenge,  // the client's first message of SCRAM
    kProof,      // its last
    kPassword,   // a password in plain text
    kChecking,   // a worker compares or connects to the leader, or the login waits for its turn
    kOpen,
    kEnding  // what is queued leaves, and then the connection ends
  };
  // How the client reaches this server.
  enum class Line : uint8_t { kDirect, kRelayed, kRelayedPrivately };
  // What is needed until the client is known.
  struct Login {
    postgres::StartUp start;
    std::optional<auth::ScramExchange> scram;
    auth::LoginAttempt attempt;
    auth::LoginResult result;
    int waits = 0;                                  // so far; see WaitForTurn
    void (PostgresConnection::*retry)() = nullptr;  // the step that waits
    // At a follower of a cluster.
    std::string greeting;  // the client's whole start-up message
    std::optional<Result<LeaderLink>> link;
  };

  struct Throttled {
    engine::SqlRequest request;
    std::shared_ptr<postgres::ResultWriter> writer;
    bool cancelled = false;
  };

  PostgresConnection(PostgresSessions* sessions, IoLoop* loop, net::Transport transport,
                     const IpAddress& peer);
  ~PostgresConnection() override;

  // --- Stream
  void OnReadable() override;
  void OnPeerEnded() override;
  void OnResume() override { Drive({}); }
  void OnDrained() override;
  void OnReadDeadline(DeadlineClass which) override;
  void OnSendStalled() override { CloseUnlessReading(); }
  void OnClose() override;
  void OnShutdown() override;
  [[nodiscard]] bool IsStranger() const override { return session_ == nullptr; }
  void FlushTurn() override;

  // --- postgres::Host, which its session alone calls
  std::string& out() override { return loop_->answers(); }
  void Run(engine::SqlRequest request, std::shared_ptr<postgres::ResultWriter> writer) override;
  void End() override { phase_ = Phase::kEnding; }
  void Compute(size_t bytes, std::function<void()> work) override;
  void Listen(const std::string& channel) override;
  void Unlisten(const std::string& channel) override;
  // Ends the connection if the account has changed.
  Status Admit(size_t statements) override;
  Status AdmitDelivery(size_t notifications) override;
  Publisher publisher() override;

  // One pass: handles the messages that are complete, sends the answers, keeps the rest.
  void Drive(std::string_view in);
  std::string_view Consume(std::string_view in);
  // The bytes of `in` that it used; nothing: the message is not complete.
  std::optional<size_t> ReadMessage(std::string_view in);
  void ChooseWait() override;

  // --- login.cc
  void OnGreeting(std::string_view body);
  void BeginLogin(postgres::StartUp start);
  // Has a worker connect to the leader, which then reads the greeting in this node's place.
  void FindLeader();
  void Relay(Login* login);
  void AskForPassword();
  // Calls `step` again a little later, or refuses a login that has waited for some seconds.
  void WaitForTurn(void (PostgresConnection::*step)());
  void OnLoginMessage(std::string_view body);
  // Has a worker check the client's password or proof.
  void Compare();
  void FinishLogin();
  void OpenSession(Login* login);

  // Whether a password may travel in plain text.
  [[nodiscard]] bool has_private_line() const {
    return line_ == Line::kDirect ? encrypted() || peer_.loopback()
                                  : line_ == Line::kRelayedPrivately;
  }
  [[nodiscard]] bool AccountChanged() const;
  // The reason why the account may not continue; empty: it may.
  [[nodiscard]] std::string_view ReasonToDisconnect() const;
  void Refuse(std::string_view state, std::string_view message, std::string_view hint = {});
  std::shared_ptr<ReplyChannel> Defer();
  // Runs `job` on `pool`, and then OnFinished here. False: the pool is full.
  bool RunOn(workers::WorkerPool* pool, workers::Job job);
  // What was computed has gone to the client.
  void OnFinished();
  // The session no longer counts among those of the server and of its account.
  void LeavePlace();

  PostgresSessions* const sessions_;  // of the server, which outlives its connections
  Phase phase_ = Phase::kGreeting;
  Line line_ = Line::kDirect;
  bool follower_is_full_ = false;  // see RelayedClient
  bool in_result_ = false;         // a streamed result has begun, and its end is not queued
  bool revoked_ = false;           // its account has changed: it ends when it is idle
  uint32_t access_ = 0;            // auth::User::oldest_access at the login
  uint32_t process_ = 0;           // in sessions_; 0: not there
  int64_t arrived_micros_ = 0;     // for the next SqlRequest, if a worker reads its message
  std::string kept_;               // bytes that wait
  MemoryShare memory_;             // of them
  std::shared_ptr<Login> login_;   // a worker has it during kChecking
  std::unique_ptr<postgres::Session> session_;
  std::unique_ptr<PostgresChannels> channels_;  // null: it listens to nothing
  std::unique_ptr<Throttled> throttled_;
};

}  // namespace kalamdb::server

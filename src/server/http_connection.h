// An HTTP/1.1 connection: heads, bodies and answers in order, one request at a time.
//
//   recv -> scratch -> Drive: [head] -> Admit -> [body] -> Handle -> answers -> send
//
// A request that arrives whole is handled where it lies in the loop's scratch buffer; `pending_`
// exists only while bytes must wait: an incomplete head or body, or pipelined requests behind one
// that is being computed. The body of an upload is not kept: it goes on to a BodyStream.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/chunked_body.h"
#include "live_api/protocol.h"
#include "net/request_parser.h"
#include "server/answered_stream.h"
#include "server/body_stream.h"
#include "server/response.h"
#include "server/route.h"
#include "server/session_port.h"

namespace kalamdb::server {

class HttpConnection final : public AnsweredStream {
 public:
  static void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer);
  // When all connections are taken: it serves another node of the cluster, and refuses anybody else.
  static void BeginIfNode(IoLoop* loop, net::Transport transport, const IpAddress& peer);
  static void Resume(IoLoop* loop, ParkedConnection parked);
  // Answers any request with `refusal` and closes. A TLS client is disconnected without an answer.
  static void TurnAway(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                       Response refusal);

  // --- the answer to the current request; the loop's thread
  void OnAnswer(Response&& response) override;
  void OnRestart(Restart&& restart) override;
  void OnStreamBegin(const Response& head) override;
  void OnStreamChunks(std::vector<std::string> chunks, bool end, bool broken) override;
  std::shared_ptr<ReplyChannel> Defer();
  // Instead of an answer, for a route that takes the socket.
  void BecomeWebSocket(const Exchange& exchange);
  void BecomeEventStream(const Exchange& exchange, const live::SubscribeRequest& subscription);
  void BecomeRelayedSession(const RelayedClient& client);

 private:
  // kReading -> kAnswering [-> kAskingIssuer] -> kReading, until an answer leads to kEnding.
  enum class State : uint8_t {
    kReading,       // waits for a request, or for the rest of its head or body
    kAnswering,     // a route has the request
    kAskingIssuer,  // the request lies unread, and begins anew with the answer of its token's issuer
    kEnding,        // nothing more is read; it closes once the queue is empty
  };

  struct Pending {
    ~Pending() {
      if (exchange.stream != nullptr) exchange.stream->Cancel();
    }
    std::string bytes;   // not parsed yet
    size_t scanned = 0;  // of them looked at for the end of a head
    // A request whose head is complete and whose body is not.
    std::string head_bytes;  // behind exchange.head
    Exchange exchange;
    AnswerContext answer;
    std::string body;
    uint64_t body_missing = 0;
    size_t body_limit = 0;
    std::optional<ChunkedBody> chunked;
    int64_t body_begun_millis = 0;  // CheckArrival moves it to give or take time
    uint64_t body_received = 0;     // bytes as they came
    int64_t full_since_millis = 0;  // of the stream; 0: it has room
    MemoryShare memory;
    [[nodiscard]] size_t held() const {
      return sizeof *this + bytes.capacity() + head_bytes.capacity() + body.capacity();
    }
    [[nodiscard]] bool reading_body() const { return exchange.route != nullptr; }
  };

  HttpConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer);
  ~HttpConnection() override;
  // Null: it was turned away.
  static HttpConnection* Accept(IoLoop* loop, net::Transport transport, const IpAddress& peer);

  void OnReadable() override;
  void OnPeerEnded() override;
  void OnResume() override { DrivePending(); }
  void OnReadDeadline(DeadlineClass which) override;
  void OnSendStalled() override { CloseUnlessReading(); }
  void OnClose() override;
  void OnShutdown() override;
  [[nodiscard]] bool OutlivesServer() const override { return true; }
  [[nodiscard]] bool IsStranger() const override {
    return account_.empty() && !from_node_ &&
           (!pending_ || pending_->exchange.identity.user.empty());
  }

  // One pass: parses and handles what can be, sends the answers, keeps the rest.
  // `owner`: the string that `in` views, if it may be kept instead of a copy.
  void Drive(std::string_view in, std::string* owner = nullptr);
  void DrivePending();
  // The part of `in` that has to wait.
  std::string_view Consume(std::string_view in);
  // One request whose head ends at `head_size`; the bytes of `in` that it used.
  size_t BeginRequest(std::string_view in, size_t head_size);
  // Replaces a route that forwards by the leader's own, if this node may answer as the leader. The
  // cluster then counts the request until EndRequest.
  void AnswerAsLeader(Exchange* exchange);
  [[nodiscard]] bool has_request() const {
    return state_ == State::kAnswering || state_ == State::kAskingIssuer;
  }
  void EndRequest(State next = State::kReading);
  // The answer is queued completely.
  void EndAnswer() { EndRequest(answer_.keep_alive ? State::kReading : State::kEnding); }
  // The current request is no longer deferred.
  void TakeBack();
  // Suspends the current request until the issuer of its token has answered, then restarts it.
  void AskIssuer(const Exchange& exchange);
  void KeepForBody(Exchange exchange, std::string_view head_bytes, size_t body_limit);
  size_t ContinueBody(std::string_view in);
  void HandleWithBody(Exchange* exchange, std::string_view body);
  // Whether the body's stream has no room: the socket is left alone until it has.
  bool WaitsForStream();
  // The socket goes on to another kind of connection.
  net::Transport HandOver();
  void Park();
  void Fail(int status) { Fail(Response::Empty(status)); }
  void Fail(Response response);
  // Abandons the request that is being received, and answers it with `response`.
  void GiveUp(Response response);
  // The refusal of the request that is being received, or nothing if it may go on.
  std::optional<Response> CheckArrival();
  // For the metrics and the trace; once for each request.
  void RecordStatus(int status);
  void WriteHead(std::string* out, int status, std::string_view content_type,
                 std::string_view headers, size_t content_length, bool streaming);
  void Write(Response&& response);
  void ChooseWait() override;

  std::unique_ptr<Pending> pending_;
  // The issuer's answer for the next request's token; null: no issuer was asked.
  std::shared_ptr<const IssuerAnswer> issuer_answer_;
  std::string account_;   // of the last request that was handled; empty: none
  AnswerContext answer_;  // of the current request, while it is not deferred
  State state_ = State::kReading;
  bool handled_before_ = false;  // a route gave the next request back; its nonce is known
  bool unread_ = false;          // bytes of the client may lie unread, so it lingers when it ends
  bool sends_chunks_ = false;    // the current answer
  bool node_only_ = false;       // by BeginIfNode
  bool from_node_ = false;       // the last request
};

}  // namespace kalamdb::server

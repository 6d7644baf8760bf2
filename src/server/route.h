// One route: it admits or refuses a request by its head, and answers the whole request.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "auth/authenticator.h"
#include "base/memory_share.h"
#include "cluster/ticket.h"
#include "net/client_address.h"
#include "net/request.h"
#include "server/response.h"
#include "workers/worker_pool.h"

namespace kalamdb::server {

class BodyStream;
class HttpConnection;
class ReplyChannel;
class Route;
struct ServerContext;

// What a worker does for a request. `run` answers through the channel, or passes it on.
struct Work {
  std::string account;  // whose share of the pool it takes
  std::function<void(const std::shared_ptr<ReplyChannel>&)> run;
  size_t bytes = 0;            // of memory that it holds while it waits
  std::string_view what = {};  // static text, for the log of a shutdown
};

// A request being answered. The views end with the call that shows it.
struct Exchange {
  ServerContext* context = nullptr;
  HttpConnection* connection = nullptr;
  const Route* route = nullptr;  // null: there is none for its path
  net::RequestHead head;
  std::string_view head_bytes;
  IpAddress client;        // after the proxy rules
  bool local = false;      // a process of this machine, as far as anybody can tell
  bool from_node = false;  // another node of the cluster has sent it
  // Set if another node has forwarded it for a client.
  std::optional<cluster::Ticket> forwarded;
  auth::Identity identity;                    // set by Authenticate
  int64_t token_expires_seconds = INT64_MAX;  // Unix time; set with `identity`
  std::string_view body;       // not chunked; compressed for routes that unpack it themselves
  int64_t started_micros = 0;  // monotonic
  MemoryShare memory;          // what the request holds; moves on with Defer
  // Instead of `body`: it went here while it arrived (Route::OpenStream).
  std::shared_ptr<BodyStream> stream;
  // Set with a refusal by Route::Admit: the issuer of the request's token or live ticket has to be
  // asked first. It runs on a worker, and the request is then restarted with its answer.
  std::function<IssuerAnswer()> ask_issuer;
  std::shared_ptr<const IssuerAnswer> issuer_answer;

  // All addresses of one network count as one client.
  [[nodiscard]] std::string network() const { return client.Network().ToString(); }
  // The queue of that network in a pool that also serves accounts. No account's name has a slash.
  [[nodiscard]] std::string network_queue() const { return "/" + network(); }
  [[nodiscard]] bool encrypted() const;
  [[nodiscard]] double took_millis() const;
  // Checks an access token, and sets `identity` if it is good. Call it only from Route::Admit, and
  // refuse the request if it fails: see ask_issuer.
  [[nodiscard]] auth::AuthFailure Authenticate(std::string_view token);
  // The answer may take hours, so a hand-over of the cluster's lead does not wait for it.
  void ExpectLongAnswer();

  // Call exactly one of these, once.
  void Answer(Response response);
  [[nodiscard]] std::shared_ptr<ReplyChannel> Defer();
  // For what takes long or has to wait. If `work` throws, the answer is 500. If the pool is full,
  // the answer is the route's RefuseWork. If the account of `identity` loses its rights before the
  // work begins, the answer is 401.
  void DeferTo(workers::WorkerPool* pool, Work work);
  // The same for an answer in one piece.
  void AnswerFrom(workers::WorkerPool* pool, std::string account, std::function<Response()> make);
};

enum class BodyFault : uint8_t {
  kTooLarge,     // above body_limit, compressed or not
  kBadEncoding,  // Content-Encoding that is not understood, or not what it says
  kNoMemory,     // the bodies of all requests together are too large at the moment: 503
};

// The message for a fault. `limit`: bytes that the body may have.
std::string DescribeBodyFault(BodyFault fault, size_t limit);
// A refusal that is only a status, for clients that read no envelope.
Response BareRefusal(BodyFault fault);

// How a connection treats the requests of a route.
struct RouteTraits {
  // Handle takes a compressed body as it is.
  bool unpacks = false;
  // A form may carry files; see MayUpload.
  bool takes_files = false;
  // A request whose X-Request-Nonce was seen before is refused (seen_nonces.h).
  bool runs_once = false;
  // It stands in for the routes of a cluster's leader.
  bool forwards = false;
  // The nodes of a cluster call it. With the cluster's key, the limits for clients do not apply.
  bool for_nodes = false;
  // Handle takes the socket for a live connection, and gets the bytes behind the head as `body`.
  // The limits for live connections apply instead of those for requests. With `for_nodes`, Handle
  // takes it for a relayed session, under the limits for requests.
  bool takes_socket = false;
};

// Immutable; called on every I/O thread.
class Route {
 public:
  explicit Route(RouteTraits t = {}) : traits(t) {}
  virtual ~Route() = default;
  // The head is there, the body need not be: an answer refuses the request before its body is read.
  virtual std::optional<Response> Admit(Exchange*) const { return std::nullopt; }
  // After that: where the body goes while it arrives, whatever its length. Null: the connection
  // collects it, up to body_limit.
  virtual std::shared_ptr<BodyStream> OpenStream(Exchange*) const { return nullptr; }
  // The default is for routes that ignore a body.
  [[nodiscard]] virtual size_t body_limit(const net::RequestHead&) const { return 4096; }
  // By default the body is the envelope of SQL.
  [[nodiscard]] virtual Response RefuseBody(const Exchange& exchange, BodyFault fault) const;
  // Whether it is served even to an account with too many unread answers, who may need it to
  // revoke a stolen token.
  [[nodiscard]] virtual bool HasShortAnswer(const Exchange&) const { return false; }
  virtual void Handle(Exchange* exchange) const = 0;
  // No worker takes the request. `status` is 429 if the client itself has too much waiting, else
  // 503. By default the body is the envelope of SQL.
  [[nodiscard]] virtual Response RefuseWork(const Exchange& exchange, int status) const;
  // For a route that takes the socket: what its client gets in the place of a refusal.
  [[nodiscard]] virtual Response RefuseSocket(Response refusal) const { return refusal; }

  const RouteTraits traits;
};

}  // namespace kalamdb::server

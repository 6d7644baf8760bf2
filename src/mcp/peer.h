// One client of the Model Context Protocol, whatever carries its messages.
//
// The protocol has two forms. Up to revision 2025-11-25 a client opens a session with `initialize`
// and subscribes with `resources/subscribe`. From 2026-07-28 on every request names its revision
// and stands alone, and `subscriptions/listen` is a request that lasts.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "mcp/account.h"
#include "mcp/json_rpc.h"
#include "mcp/resources.h"
#include "mcp/signal.h"

namespace kalamdb::mcp {

// Whether a session can have this revision.
bool IsSessionVersion(std::string_view version);

// Thread-safe.
class Peer {
 public:
  // A request that is being worked on. It can be cancelled for as long as it exists.
  using Running = std::shared_ptr<const Signal>;

  // A stream of notifications gets a keep-alive after it has been idle for `silence`.
  static Result<std::unique_ptr<Peer>> Make(std::unique_ptr<Account> account,
                                            std::chrono::seconds silence);

  Account* account() { return account_.get(); }

  // Call it in the order in which messages arrive, so that a cancellation finds its request.
  Result<Running> Admit(const Message& request);
  // Works on the request until it is done or `running` is raised. `send` takes the notifications
  // that belong to it.
  Reply Respond(const Message& request, const Running& running, const Sender& send);
  void OnNotification(const Message& notification);
  // Sends the notifications of resources/subscribe until `stop` is readable or the client is gone.
  void Deliver(const Sender& send, int stop) { subscriptions_->Deliver(send, stop, silence_); }

 private:
  Peer(std::unique_ptr<Account> account, std::unique_ptr<Subscriptions> subscriptions,
       std::chrono::seconds silence)
      : account_(std::move(account)), subscriptions_(std::move(subscriptions)), silence_(silence) {}

  // kNotImplemented: there is no such method.
  Result<boost::json::object> Dispatch(const Message& request, int stop, const Sender& send);
  Result<boost::json::object> Call(const boost::json::object& params, int stop);
  Result<boost::json::object> Listen(const Message& request, int stop, const Sender& send);

  const std::unique_ptr<Account> account_;
  const std::unique_ptr<Subscriptions> subscriptions_;
  const std::chrono::seconds silence_;
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<const Signal>> running_;  // by the JSON of their ids
};

}  // namespace kalamdb::mcp

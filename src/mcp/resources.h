// Resources are queries with a name:
//
//   kalam://table/app.notes                           SELECT * FROM app.notes
//   kalam://query/SELECT%20id%20FROM%20app.notes      any query, percent-encoded
//
// A client that subscribes to one is told when it has changed, and reads it again.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "mcp/account.h"
#include "mcp/signal.h"

namespace kalamdb::mcp {

// kNotFound when the URI is none of ours.
Result<std::string> QueryOfResource(std::string_view uri);

// The results of resources/list, resources/templates/list and resources/read. `cursor` is the first
// name of a page, or empty.
Result<boost::json::object> ListResources(Account* account, const std::string& cursor, int stop);
boost::json::object ListResourceTemplates();
Result<boost::json::object> ReadResource(Account* account, std::string_view uri, int stop);

// Sends one JSON-RPC message, or a keep-alive when `message` is empty. False: the client is gone.
using Sender = std::function<bool(std::string_view message)>;

// The resources that one client has subscribed to. Pending notifications are kept as a set of URIs,
// so a client that does not read costs no more than one that does. Thread-safe.
class Subscriptions {
 public:
  // `account` outlives it. `listen_id`: the id of the subscriptions/listen request that they belong
  // to. Null: they belong to a session, whose client may bring a new token when the old one ends.
  static Result<std::unique_ptr<Subscriptions>> Make(Account* account,
                                                     boost::json::value listen_id);
  ~Subscriptions();

  // The client is notified of every change that happens after this call returns.
  Status Add(const std::string& uri);
  void Remove(const std::string& uri);

  // Sends notifications until `stop` is readable, the client is gone or, for subscriptions/listen,
  // one of the resources cannot be followed any more. Sends a keep-alive after being idle for
  // `silence`.
  void Deliver(const Sender& send, int stop, std::chrono::seconds silence);

 private:
  struct Watch;

  Subscriptions(Account* account, boost::json::value listen_id, std::unique_ptr<Signal> news);
  // Frees the places of subscriptions that an error has ended.
  void RemoveEnded();
  void Follow(const std::string& uri, Watch* watch);
  void Note(const std::string& uri, bool ended);

  Account& account_;
  const boost::json::value listen_id_;
  const std::unique_ptr<Signal> news_;
  std::mutex mutex_;
  std::map<std::string, std::unique_ptr<Watch>> watches_;
  std::set<std::string> changed_;
  bool ended_ = false;
};

}  // namespace kalamdb::mcp

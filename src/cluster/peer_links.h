// The links of one node to the others: at most two to each.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/peer_link.h"

namespace kalamdb::cluster {

// Not thread-safe. Destroying a link waits for its thread, and that thread may be the caller. So
// links that are no longer needed are handed to the owner, who destroys them where it may wait.
class PeerLinks {
 public:
  using Open = std::function<std::unique_ptr<PeerLink>(uint64_t id, client::Endpoint endpoint)>;
  using Unused = std::vector<std::unique_ptr<PeerLink>>;

  explicit PeerLinks(Open open) : open_(std::move(open)) {}

  struct Addresses {
    std::string usual;
    std::string other;    // may be empty. A link that reaches the node there stays
    bool search = false;  // `other` may be tried while `usual` fails
  };
  // Opens a link if there is none to one of the addresses. Null: the address is no URL.
  PeerLink* To(uint64_t id, const Addresses& addresses, int64_t now);
  // Null: no link is open.
  [[nodiscard]] PeerLink* Find(uint64_t id) const;
  // Sends a heartbeat over a second link to each node whose first link a large request has held up
  // for `pause`, at most one in each `pause` (docs/decisions/056). `now` is in milliseconds.
  void Overtake(const std::function<std::string()>& heartbeat, std::chrono::milliseconds pause,
                int64_t now);

  void Close(uint64_t id);
  void CloseBypasses();
  void CloseAll();
  // Destroys the closed links whose threads have ended. It never waits.
  void DropEnded();
  [[nodiscard]] Unused TakeClosed() { return std::exchange(closed_, {}); }

 private:
  struct Route {
    std::string address;
    client::Endpoint endpoint;
    std::unique_ptr<PeerLink> link;
    std::unique_ptr<PeerLink> bypass;  // null until a heartbeat has to overtake
    int64_t bypassed_at = 0;
    int64_t opened_at = 0;
  };

  void Retire(std::unique_ptr<PeerLink> link);  // may be null

  const Open open_;
  std::map<uint64_t, Route> routes_;
  Unused closed_;
};

}  // namespace kalamdb::cluster

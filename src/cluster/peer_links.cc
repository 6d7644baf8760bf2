#include "cluster/peer_links.h"

namespace kalamdb::cluster {

PeerLink* PeerLinks::To(uint64_t id, const Addresses& addresses, int64_t now) {
  constexpr int64_t kTryMillis = 1'000;
  std::string address = addresses.usual;
  if (const auto known = routes_.find(id); known != routes_.end()) {
    const Route& route = known->second;
    const auto fails = [&] {
      return now >= route.opened_at + kTryMillis && route.link->IsUnreached();
    };
    if (route.address == addresses.usual) {
      if (!addresses.search || addresses.other.empty() || !fails()) return route.link.get();
      address = addresses.other;
    } else if (route.address == addresses.other && !fails()) {
      return route.link.get();
    }
  }
  const Result<client::Endpoint> endpoint = client::ParseServerUrl(address);
  if (address.empty() || !endpoint.ok()) return nullptr;
  Close(id);
  return routes_.emplace(id, Route{address, *endpoint, open_(id, *endpoint), nullptr, 0, now})
      .first->second.link.get();
}

PeerLink* PeerLinks::Find(uint64_t id) const {
  const auto known = routes_.find(id);
  return known == routes_.end() ? nullptr : known->second.link.get();
}

void PeerLinks::Overtake(const std::function<std::string()>& heartbeat,
                         std::chrono::milliseconds pause, int64_t now) {
  for (auto& [id, route] : routes_) {
    if (now <= route.bypassed_at + pause.count() || !route.link->IsHeldUp(pause)) continue;
    if (!route.bypass) route.bypass = open_(id, route.endpoint);
    route.bypass->Send(heartbeat());
    route.bypassed_at = now;
  }
}

void PeerLinks::Retire(std::unique_ptr<PeerLink> link) {
  if (link == nullptr) return;
  link->Stop();
  closed_.push_back(std::move(link));
}

void PeerLinks::DropEnded() {
  std::erase_if(closed_, [](const auto& link) { return link->HasEnded(); });
}

void PeerLinks::Close(uint64_t id) {
  if (auto route = routes_.extract(id)) {
    Retire(std::move(route.mapped().link));
    Retire(std::move(route.mapped().bypass));
  }
}

void PeerLinks::CloseBypasses() {
  for (auto& [id, route] : routes_) Retire(std::move(route.bypass));
}

void PeerLinks::CloseAll() {
  while (!routes_.empty()) Close(routes_.begin()->first);
}

}  // namespace kalamdb::cluster

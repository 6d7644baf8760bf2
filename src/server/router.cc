// Finding routes.
#include "server/router.h"

namespace kalamdb::server {

void Router::Add(net::Method method, std::string path, std::unique_ptr<Route> route) {
  entries_.push_back({method, false, std::move(path), std::move(route)});
}

void Router::AddPrefix(net::Method method, std::string prefix, std::unique_ptr<Route> route) {
  entries_.push_back({method, true, std::move(prefix), std::move(route)});
}

const Router::Entry* Router::FindEntry(net::Method method, std::string_view path) const {
  for (const Entry& e : entries_) {
    if (e.method != method) continue;
    if (e.prefix ? path.starts_with(e.path) : path == e.path) return &e;
  }
  return nullptr;
}

const Route* Router::Find(net::Method method, std::string_view path) const {
  const Entry* const entry = FindEntry(method, path);
  return entry == nullptr ? nullptr : entry->route.get();
}

std::string_view Router::PatternOf(net::Method method, std::string_view path) const {
  const Entry* const entry = FindEntry(method, path);
  return entry == nullptr ? std::string_view() : entry->path;
}

}  // namespace kalamdb::server

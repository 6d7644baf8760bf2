// Paths to routes.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/route.h"

namespace kalamdb::server {

// Immutable once the server runs.
class Router {
 public:
  void Add(net::Method method, std::string path, std::unique_ptr<Route> route);
  // Every path that starts with `prefix`.
  void AddPrefix(net::Method method, std::string prefix, std::unique_ptr<Route> route);
  // Null: 404. A known path with another method is unknown too.
  [[nodiscard]] const Route* Find(net::Method method, std::string_view path) const;
  // The path or prefix with which that route was added; empty: 404.
  [[nodiscard]] std::string_view PatternOf(net::Method method, std::string_view path) const;

 private:
  struct Entry {
    net::Method method;
    bool prefix;
    std::string path;
    std::unique_ptr<Route> route;
  };
  [[nodiscard]] const Entry* FindEntry(net::Method method, std::string_view path) const;

  std::vector<Entry> entries_;  // some forty: walking them beats hashing
};

}  // namespace kalamdb::server

// The top layer of a server: the I/O threads with their routes, and what they send to other hosts.
#pragma once

#include <memory>

#include "assembly/process_parts.h"
#include "assembly/sql_layer.h"
#include "routes/forwarder.h"
#include "routes/route_deps.h"
#include "server/http_server.h"

namespace kalamdb::server {

class NetworkLayer {
 public:
  NetworkLayer(Runtime* runtime, DataLayer* data, ServiceLayer* services, SqlLayer* sql)
      : runtime_(*runtime), data_(*data), services_(*services), sql_(*sql) {}

  // Serves from now on. `sockets`: those that the node's previous server has left open.
  Status Open(ProcessParts* process, OpenSockets* sockets);
  // `kept` gets the sockets for the node's next server; null: there is none.
  void Stop(OpenSockets* kept);

  std::unique_ptr<Forwarder> forwarder;  // null: this server is alone
  std::unique_ptr<HttpServer> http;

 private:
  // Why the server cannot write; empty while it can. The question also starts an attempt to
  // recover, because no client may be sending writes.
  [[nodiscard]] std::string WriteProblem() const;
  [[nodiscard]] RouteDeps MakeRouteDeps() const;

  Runtime& runtime_;
  DataLayer& data_;
  ServiceLayer& services_;
  SqlLayer& sql_;
};

}  // namespace kalamdb::server

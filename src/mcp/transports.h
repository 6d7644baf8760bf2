// The two ways in which clients reach `kalam mcp`.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "mcp/account.h"

namespace kalamdb::mcp {

// Serves the program that started this one: a message a line on standard input and output. Returns
// when the input ends.
Status ServeStdio(std::unique_ptr<Account> account);

struct HttpOptions {
  client::Endpoint address;
  std::vector<std::string> origins;  // of the pages that browsers may call it for
  std::function<void()> on_listening;
};

// Serves Streamable HTTP under /mcp, each caller with the token that it sends. Returns once `stop`
// is readable.
Status ServeHttp(Service* service, const HttpOptions& options, int stop);

}  // namespace kalamdb::mcp

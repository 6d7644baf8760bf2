#include "server/foreign_page.h"

#include "base/ascii.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

// host:port of "https://host:port"; empty when it is none.
std::string_view AuthorityOf(std::string_view origin) {
  const size_t scheme = origin.find("://");
  if (scheme == std::string_view::npos) return {};
  origin.remove_prefix(scheme + 3);
  const std::string_view authority = origin.substr(0, origin.find('/'));
  // In "localhost:1@example.org" the host is example.org. No browser sends such an origin.
  return authority.contains('@') ? std::string_view() : authority;
}

std::string_view WithoutPort(std::string_view authority) {
  if (authority.starts_with('[')) {
    const size_t end = authority.find(']');
    const std::string_view rest = end == authority.npos ? "?" : authority.substr(end + 1);
    return rest.empty() || rest[0] == ':' ? authority.substr(1, end - 1) : authority;
  }
  return authority.substr(0, authority.find(':'));
}

bool NamesLoopback(std::string_view host) {
  if (EqualsIgnoreCase(host, "localhost")) return true;
  const auto address = IpAddress::Parse(host);
  return address && address->loopback();
}

// A name that nobody else can point at this server.
bool IsOwnName(const ServerConfig& config, std::string_view host) {
  return NamesLoopback(host) || IpAddress::Parse(host) ||
         EqualsIgnoreCase(host, config.server.host) ||
         EqualsIgnoreCase(host, WithoutPort(AuthorityOf(config.server.public_origin)));
}

}  // namespace

bool IsOwnOrListedOrigin(const ServerContext& context, const net::RequestHead& head) {
  const std::string_view origin = net::TrimBlanks(head.value(net::Header::kOrigin));
  if (!context.cors.any_origin() && context.cors.OriginAllowed(origin)) return true;
  const std::string_view page = AuthorityOf(origin);
  return !page.empty() &&
         (EqualsIgnoreCase(page, net::TrimBlanks(head.value(net::Header::kHost))) ||
          EqualsIgnoreCase(page, AuthorityOf(context.config.server.public_origin)));
}

bool IsFromForeignPage(const Exchange& exchange, bool any_host) {
  const ServerContext& context = *exchange.context;
  const net::RequestHead& head = exchange.head;
  const std::string_view host = net::TrimBlanks(head.value(net::Header::kHost));
  const bool own_name = host.empty() || IsOwnName(context.config, WithoutPort(host));
  if (!head.has(net::Header::kOrigin)) return !own_name && !any_host;
  const std::string_view origin = net::TrimBlanks(head.value(net::Header::kOrigin));
  const std::string_view page = AuthorityOf(origin);
  if (page.empty()) return true;  // "null": a page that hides where it is from
  const bool same_origin = own_name && EqualsIgnoreCase(page, host);
  const bool listed = !context.cors.any_origin() && context.cors.OriginAllowed(origin);
  return !same_origin && !listed && !NamesLoopback(WithoutPort(page)) &&
         !EqualsIgnoreCase(page, AuthorityOf(context.config.server.public_origin));
}

}  // namespace kalamdb::server

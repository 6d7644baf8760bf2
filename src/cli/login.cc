// Other programs change the stored profile at any time, so it is compared before each use.
#include "cli/login.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "cli/output.h"

namespace kalamdb::cli {

bool MaySendToken(std::string_view server_url, const client::Endpoint& to) {
  const Result<client::Endpoint> from = client::ParseServerUrl(server_url);
  if (server_url.empty()) return to.IsLoopback();
  if (!from.ok()) return false;
  const auto host = [](const client::Endpoint& endpoint) {
    const std::string name = AsciiLower(endpoint.host);
    return name == "127.0.0.1" || name == "::1" ? "localhost" : name;
  };
  return host(*from) == host(to) && from->port == to.port && from->prefix == to.prefix &&
         (to.tls || !from->tls);
}

Login::Login(client::Session* session, std::string user, client::Tokens tokens, Password password)
    : session_(*session), user_(std::move(user)), password_(std::move(password)) {
  session_.SetTokens(std::move(tokens));
  session_.RenewWith([this] { return Renew(); });
}

std::string Login::name() const {
  if (!user_.empty()) return user_;
  return session_.tokens().access_token.empty() ? "anonymous" : "jwt-user";
}

void Login::Share(CredentialStore* store, std::string instance) {
  store_ = store;
  instance_ = std::move(instance);
}

Status Login::Save() {
  return store_->Put(instance_,
                     CredentialFrom(session_.tokens(), session_.http().endpoint().Url()));
}

std::optional<Credential> Login::OwnProfile() const {
  const Result<CredentialStore> store = CredentialStore::Load(store_->path());
  const Credential* stored = store.ok() ? store->Find(instance_) : nullptr;
  if (stored == nullptr || !MaySendToken(stored->server_url, session_.http().endpoint())) return {};
  const client::Tokens& own = session_.tokens();
  const bool same_user =
      own.user.empty() ? stored->jwt_token == own.access_token : stored->user == own.user;
  return same_user ? std::optional(*stored) : std::nullopt;
}

Status Login::LogInWithPassword() {
  // Longer than the server takes to forgive one wrong password (docs/http.md).
  constexpr std::chrono::minutes kPause{3};
  KDB_ASSIGN_OR_RETURN(const std::string password, password_());
  if (refused_ && refused_->password == password && client::Clock::now() < refused_->until)
    return refused_->status;
  Status status = session_.Login(user_, password);
  if (session_.password_refused()) refused_ = {password, status, client::In(kPause)};
  return status;
}

Status Login::Renew() {
  // There are no tokens yet if the server was away at the start.
  const bool first = session_.tokens().access_token.empty();
  const std::optional<Credential> stored = shared() && !first ? OwnProfile() : std::nullopt;
  const bool saves = shared() && (first || stored);
  if (stored && stored->CanRefresh() && stored->refresh_token != spent_refresh_token_)
    session_.SetTokens(TokensFrom(*stored));
  Status status = session_.Refresh();
  if (status.code() == ErrorCode::kUnauthorized) {
    if (!password_) {
      // Whoever keeps a profile without a refresh token replaces its access token instead.
      if (stored && !stored->IsExpired() && !stored->jwt_token.empty() &&
          stored->jwt_token != session_.tokens().access_token) {
        session_.SetTokens(TokensFrom(*stored));
        return {};
      }
      return {status.code(), fmt::format("The credentials of '{}' have ended ({}). Log in again.",
                                         name(), status.message())};
    }
    status = LogInWithPassword();
  }
  KDB_RETURN_IF_ERROR(status);
  if (stored) spent_refresh_token_ = stored->refresh_token;
  if (const Status saved = saves ? Save() : Status(); !saved.ok()) PrintDiagnostic(saved.message());
  return {};
}

}  // namespace kalamdb::cli

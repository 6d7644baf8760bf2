// Who the program is to its server, for as long as it runs.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "cli/credential_store.h"
#include "client/session.h"

namespace kalamdb::cli {

// Whether a token that was kept for `server_url` may go to `to`: only to the same host, port and
// path, and not without TLS if it had TLS. A token that names no server stays on this machine.
bool MaySendToken(std::string_view server_url, const client::Endpoint& to);

// One user at the server of one session. Every renewal of the session's tokens comes here, and
// brings tokens of that user or fails. Not for two threads at once.
class Login {
 public:
  // Reads the user's password again, without asking anybody.
  using Password = std::function<Result<std::string>()>;

  // Gives the session `tokens`, which may be empty. `user` is empty if only the server knows it.
  Login(client::Session* session, std::string user, client::Tokens tokens, Password password = {});
  Login(const Login&) = delete;
  Login& operator=(const Login&) = delete;

  // The user; "jwt-user" for a token without a name, and "anonymous" without a token.
  [[nodiscard]] std::string name() const;
  [[nodiscard]] bool shared() const { return store_ != nullptr; }

  // Shares renewals with other shells, while the profile `instance` is this user's at this server.
  // They must not send a refresh token that one of them has used: the server takes it for stolen.
  void Share(CredentialStore* store, std::string instance);
  // After Share(): writes the tokens into the profile, whoever had it before.
  Status Save();
  // Gets new tokens for the refresh token, or else for the password. Without both it takes
  // another access token that the profile has got meanwhile.
  Status Renew();

 private:
  struct Refusal {
    std::string password;
    Status status;
    client::Deadline until;
  };

  // It does not send a password that was refused a short time ago. The server counts wrong
  // passwords, and would soon refuse the right one from this machine too.
  Status LogInWithPassword();
  // The profile as it is stored now; nothing if it is another user's or another server's.
  [[nodiscard]] std::optional<Credential> OwnProfile() const;

  client::Session& session_;
  const std::string user_;
  const Password password_;
  CredentialStore* store_ = nullptr;
  std::string instance_;
  // The one that the profile had at the last renewal. It stays there if the file cannot be written.
  std::string spent_refresh_token_;
  std::optional<Refusal> refused_;
};

}  // namespace kalamdb::cli

#include "server/login_reports.h"

#include <fmt/format.h>

namespace kalamdb::server {

void AuditLogin(const ServerDeps& deps, std::string action, std::string_view actor,
                std::string_view user, std::string ip, std::string details) {
  auth::AuditEntry entry = auth::AccountAuditEntry(std::move(action), actor, user, std::move(ip));
  entry.details = std::move(details);
  deps.audit->RecordAsync(std::move(entry), [log = deps.log](const Status& status) {
    if (!status.ok())
      log->Repeated(LogLevel::kWarn, "auth", "an audit entry is lost: {}", status.message());
  });
}

void ReportWrongPassword(const ServerDeps& deps, const auth::LoginResult& login,
                         const std::string& ip) {
  if (login.user == nullptr) {
    // The name is not logged, because people type passwords into the field for the name.
    return deps.log->Warn("auth", "login from {} refused: there is no such account", ip);
  }
  const auth::User& user = *login.user;
  deps.log->Warn("auth", "login of '{}' from {} refused: wrong password", user.id, ip);
  AuditLogin(deps, "LOGIN_FAILED", kNobody, user.id, ip);
  if (login.wait_seconds == 0) return;
  deps.log->Warn("auth", "logins of '{}' from {} wait for {} s after too many wrong passwords",
                 user.id, ip, login.wait_seconds);
  AuditLogin(deps, "LOGIN_LOCKED", kNobody, user.id, ip,
             fmt::format(R"({{"seconds":{}}})", login.wait_seconds));
}

}  // namespace kalamdb::server

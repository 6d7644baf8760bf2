#include "auth/login_reporter.h"

#include <fmt/format.h>

namespace kalamdb::auth {

void LoginReporter::Record(std::string action, std::string_view actor, std::string_view user,
                           std::string ip, std::string details) const {
  AuditEntry entry = AccountAuditEntry(std::move(action), actor, user, std::move(ip));
  entry.details = std::move(details);
  audit_->RecordAsync(std::move(entry), [log = log_](const Status& status) {
    if (!status.ok())
      log->Repeated(LogLevel::kWarn, "auth", "an audit entry is lost: {}", status.message());
  });
}

void LoginReporter::Success(const User& user, const std::string& ip) const {
  if (IsAdmin(user.role)) Record("LOGIN", user.id, user.id, ip);
}

void LoginReporter::Outcome(const LoginResult& login, const std::string& ip) const {
  if (login.failure == AuthFailure::kNone) Success(*login.user, ip);
  if (login.failure == AuthFailure::kInvalid && !login.is_probe) WrongPassword(login, ip);
}

void LoginReporter::WrongPassword(const LoginResult& login, const std::string& ip) const {
  if (login.user == nullptr) {
    // The name is not logged, because people type passwords into the field for the name.
    return log_->Warn("auth", "login from {} refused: there is no such account", ip);
  }
  const User& user = *login.user;
  log_->Warn("auth", "login of '{}' from {} refused: wrong password", user.id, ip);
  Record("LOGIN_FAILED", kNobody, user.id, ip);
  if (login.wait_seconds == 0) return;
  log_->Warn("auth", "logins of '{}' from {} wait for {} s after too many wrong passwords", user.id,
             ip, login.wait_seconds);
  Record("LOGIN_LOCKED", kNobody, user.id, ip,
         fmt::format(R"({{"seconds":{}}})", login.wait_seconds));
}

}  // namespace kalamdb::auth

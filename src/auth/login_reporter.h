// What the log and system.audit_log say of logins and tickets, over every protocol.
#pragma once

#include <string>
#include <string_view>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "base/logging.h"

namespace kalamdb::auth {

// The actor of an entry is known only if the password was right.
inline constexpr std::string_view kNobody = "anonymous";

class LoginReporter {
 public:
  // Both outlive it, and `log` also the commit of its entries.
  LoginReporter(AuditLog* audit, Logger* log) : audit_(audit), log_(log) {}

  // Writes to system.audit_log without waiting.
  void Record(std::string action, std::string_view actor, std::string_view user, std::string ip,
              std::string details = {}) const;
  // Records that an administrator has logged in. Other accounts do so too often for the audit log.
  void Success(const User& user, const std::string& ip) const;
  // Call it once for each checked password, so that the cost of a check limits the rate of reports.
  void WrongPassword(const LoginResult& login, const std::string& ip) const;
  // One of these two, or nothing, for a result of Authenticator::Login.
  void Outcome(const LoginResult& login, const std::string& ip) const;

 private:
  AuditLog* const audit_;
  Logger* const log_;
};

}  // namespace kalamdb::auth

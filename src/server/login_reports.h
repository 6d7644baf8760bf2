// What the log and system.audit_log say of logins and tickets, over every protocol.
#pragma once

#include <string>
#include <string_view>

#include "auth/authenticator.h"
#include "server/http_server.h"

namespace kalamdb::server {

// Writes to system.audit_log without waiting. The actor is known only if the password was right.
void AuditLogin(const ServerDeps& deps, std::string action, std::string_view actor,
                std::string_view user, std::string ip, std::string details = {});
// Reports once per checked password, so the cost of a check limits the rate of reports.
void ReportWrongPassword(const ServerDeps& deps, const auth::LoginResult& login,
                         const std::string& ip);

inline constexpr std::string_view kNobody = "anonymous";

}  // namespace kalamdb::server

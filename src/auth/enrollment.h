// How people get an account or a new password without an administrator: the first setup, sign-up,
// and a reset with a ticket.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/users.h"

namespace kalamdb::auth {

struct Applicant {
  std::string user, password;
  std::optional<std::string> email;
  std::string ip;       // for the audit log
  std::string network;  // becomes a known one of the account (Authenticator::NoteNetwork)
};

struct IssuedTicket {
  std::string text;
  int64_t expires_seconds = 0;  // Unix time
};

// Why this name cannot be chosen without an invitation, given that other users see and trust it.
// Empty: anybody may choose it.
std::string_view BadChoiceReason(std::string_view user);

// Each change is one commit together with its audit entry, and returns the account as committed.
// The caller has checked the form of the name and the strength of the password. The changes hash
// and wait for the disk: worker threads only.
class Enrollment {
 public:
  Enrollment(Users* users, Authenticator* authenticator, AuditLog* audit)
      : users_(users), authenticator_(authenticator), audit_(audit) {}

  // Gives root its password and creates the first administrator. kConflict: root has a password
  // already. kAlreadyExists: the name is taken.
  Result<User> SetUp(const Applicant& admin, std::string_view root_password) const;
  // `invitation`: the ticket, where one is needed. kUnauthorized: it is not valid at the commit.
  // kAlreadyExists: the name is taken.
  Result<User> SignUp(const Applicant& applicant, std::optional<std::string_view> invitation) const;
  // kUnauthorized: the ticket is not valid for `applicant.user` at the commit.
  Result<User> ResetPassword(const Applicant& applicant, std::string_view ticket) const;

  // A ticket for the account `user`, which `actor` delivers. kPermissionDenied: the actor may not have
  // it. kNotFound: there is no account to reset. Cheap: any thread.
  Result<IssuedTicket> IssueTicket(TicketPurpose purpose, const std::string& user,
                                   const Identity& actor, int64_t now_seconds) const;
  // Whether the ticket is valid now, and made out to `user`. Cheap: any thread.
  [[nodiscard]] bool Invites(std::string_view ticket, std::string_view user) const;

 private:
  [[nodiscard]] Result<User> NewAccount(const Applicant& applicant, Role role) const;
  [[nodiscard]] catalog::MetaChange Audited(std::string action, const Applicant& applicant) const;

  Users* users_;
  Authenticator* authenticator_;
  AuditLog* audit_;
};

}  // namespace kalamdb::auth

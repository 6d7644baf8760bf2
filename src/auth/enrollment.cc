#include "auth/enrollment.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/password.h"
#include "base/ascii.h"
#include "catalog/table.h"

namespace kalamdb::auth {

std::string_view BadChoiceReason(std::string_view user) {
  const auto plain = [](char c) {
    return IsDigit(c) || (c >= 'a' && c <= 'z') || std::string_view("._-+@").contains(c);
  };
  if (!std::all_of(user.begin(), user.end(), plain)) {
    return "Choose a name of small letters a to z, digits, and . _ - + @";
  }
  return IsOperatorsName(user) ? "This name is reserved" : "";
}

Result<User> Enrollment::NewAccount(const Applicant& applicant, Role role) const {
  User user;
  user.id = applicant.user;
  KDB_ASSIGN_OR_RETURN(user.password_hash, authenticator_->HashPassword(applicant.password));
  user.role = role;
  user.email = applicant.email;
  return user;
}

catalog::MetaChange Enrollment::Audited(std::string action, const Applicant& applicant) const {
  catalog::MetaChange change;
  audit_->AddTo(&change,
                AccountAuditEntry(std::move(action), applicant.user, applicant.user, applicant.ip));
  return change;
}

Result<IssuedTicket> Enrollment::IssueTicket(TicketPurpose purpose, const std::string& user,
                                             const Identity& actor, int64_t now_seconds) const {
  constexpr int64_t kInvitationSeconds = 7 * 86400, kResetSeconds = 3600;
  if (!IsTrusted(actor.role))
    return PermissionDenied("Tickets need the role service, dba or system");
  const bool reset = purpose == TicketPurpose::kReset;
  Ticket ticket{user, 0, {}};
  if (reset) {
    KDB_ASSIGN_OR_RETURN(const UserPtr account, users_->Find(user));
    if (account == nullptr || account->deleted())
      return NotFound(fmt::format("User '{}' not found", user));
    // The ticket gives control of the account.
    if (account->role >= actor.role) return PermissionDenied("Only for accounts of a lower role");
    if (account->auth_type != AuthType::kPassword)
      return PermissionDenied("The account does not log in with a password");
    ticket.generation = account->generation;
    ticket.role = RoleName(account->role);
  }
  const int64_t expires = now_seconds + (reset ? kResetSeconds : kInvitationSeconds);
  return IssuedTicket{authenticator_->IssueTicket(purpose, ticket, actor, expires), expires};
}

bool Enrollment::Invites(std::string_view ticket, std::string_view user) const {
  const std::optional<Ticket> read = authenticator_->ReadTicket(TicketPurpose::kSignup, ticket);
  return read && read->user == user;
}

Result<User> Enrollment::SetUp(const Applicant& admin, std::string_view root_password) const {
  KDB_ASSIGN_OR_RETURN(const std::string root_hash, authenticator_->HashPassword(root_password));
  KDB_ASSIGN_OR_RETURN(User user, NewAccount(admin, Role::kDba));
  user.storage_id = catalog::kLocalStorage;
  catalog::MetaChange with = Audited("SETUP", admin);
  const auto set_up = [&](User* root) -> Status {
    if (!root->password_hash.empty()) return {ErrorCode::kConflict, "the server is set up"};
    root->password_hash = root_hash;
    root->auth_data.clear();
    return users_->AddCreation(&user, &with);
  };
  KDB_RETURN_IF_ERROR(users_->Change(kRootUser, set_up, &with));
  return user;
}

Result<User> Enrollment::SignUp(const Applicant& applicant,
                                std::optional<std::string_view> invitation) const {
  KDB_ASSIGN_OR_RETURN(User user, NewAccount(applicant, Role::kUser));
  const auto invited = [&] {
    return !invitation || Invites(*invitation, applicant.user) ? Status()
                                                               : Unauthorized("no invitation");
  };
  KDB_RETURN_IF_ERROR(users_->Create(user, invited, Audited("SIGN_UP", applicant), &user));
  authenticator_->NoteNetwork(user, applicant.network);
  return user;
}

Result<User> Enrollment::ResetPassword(const Applicant& applicant, std::string_view ticket) const {
  KDB_ASSIGN_OR_RETURN(const std::string hash, authenticator_->HashPassword(applicant.password));
  const auto reset = [&](User* user) -> Status {
    const std::optional<Ticket> read = authenticator_->ReadTicket(TicketPurpose::kReset, ticket);
    if (!read || read->user != user->id || read->generation != user->generation ||
        read->role != RoleName(user->role)) {
      return Unauthorized("the ticket is spent");
    }
    user->SetPassword(hash);
    return {};
  };
  catalog::MetaChange with = Audited("PASSWORD_RESET", applicant);
  User user;
  const Status changed = users_->Change(applicant.user, reset, &with, &user);
  if (changed.code() == ErrorCode::kNotFound) return Unauthorized("the account is gone");
  KDB_RETURN_IF_ERROR(changed);
  authenticator_->NoteNetwork(user, applicant.network);
  return user;
}

}  // namespace kalamdb::auth

// The first setup, sign-up and the reset of a password.
#include "auth/enrollment.h"

#include "accounts_fixture.h"

namespace kalamdb::auth {
namespace {

class Enrolling : public Accounts {
 protected:
  void SetUp() override {
    Accounts::SetUp();
    audit_.emplace(store_.get(), disk_.get(), &clock_);
    enrollment_.emplace(users_.get(), auth_.get(), &*audit_);
    Add("backend", Role::kService);
  }
  std::string TicketFor(TicketPurpose purpose, const Ticket& ticket) {
    return auth_->IssueTicket(purpose, ticket, {"backend", Role::kService, 0},
                              kNow / 1'000'000 + 60);
  }
  std::string AuditedActions() {
    std::string actions;
    const auto add = [&](const AuditEntry& entry) {
      actions += entry.action + ";";
      return true;
    };
    EXPECT_TRUE(audit_->ForEach(add).ok());
    return actions;
  }

  std::optional<AuditLog> audit_;
  std::optional<Enrollment> enrollment_;
};

TEST_F(Enrolling, ASetupWhoseNameIsTakenChangesNothing) {
  ASSERT_TRUE(auth_->EnsureRoot("").ok());
  EXPECT_EQ(enrollment_->SetUp({"backend", "pw"}, "secret").code(), ErrorCode::kAlreadyExists);
  EXPECT_TRUE(*auth_->NeedsSetup());
  ASSERT_TRUE(enrollment_->SetUp({"boss", "pw"}, "secret").ok());
  EXPECT_FALSE(*auth_->NeedsSetup());
  for (const char* id : {"root", "boss"})
    EXPECT_TRUE((*users_->Find(id))->password_hash.starts_with("$2b$04$")) << id;
  EXPECT_EQ((*users_->Find("boss"))->role, Role::kDba);
  EXPECT_EQ(enrollment_->SetUp({"other", "pw"}, "secret").code(), ErrorCode::kConflict);
  EXPECT_EQ(AuditedActions(), "SETUP;");
}

TEST_F(Enrolling, TicketsEndWithTheRightsOfWhoAskedForThem) {
  Add("ann", Role::kUser);
  const std::string invitation = TicketFor(TicketPurpose::kSignup, {"bob"});
  const std::string reset = TicketFor(TicketPurpose::kReset, {"ann", 0, "user"});
  ASSERT_TRUE(enrollment_->Invites(invitation, "bob"));
  Set("backend", [](User* user) { user->LogOutEverywhere(); });
  EXPECT_EQ(enrollment_->SignUp({"bob", "pw"}, invitation).code(), ErrorCode::kUnauthorized);
  EXPECT_EQ(enrollment_->ResetPassword({"ann", "new"}, reset).code(), ErrorCode::kUnauthorized);
  EXPECT_EQ(AuditedActions(), "");
}

TEST_F(Enrolling, AResetWorksOnceAndForOneAccount) {
  Add("ann", Role::kUser);
  Add("bob", Role::kUser);
  const std::string ticket = TicketFor(TicketPurpose::kReset, {"ann", 0, "user"});
  EXPECT_EQ(enrollment_->ResetPassword({"bob", "new"}, ticket).code(), ErrorCode::kUnauthorized);
  const Result<User> ann = enrollment_->ResetPassword({"ann", "new"}, ticket);
  ASSERT_TRUE(ann.ok());
  EXPECT_EQ(ann->generation, 1U);
  EXPECT_EQ(Login("ann", "new"), AuthFailure::kNone);
  EXPECT_EQ(enrollment_->ResetPassword({"ann", "x"}, ticket).code(), ErrorCode::kUnauthorized);
  EXPECT_EQ(AuditedActions(), "PASSWORD_RESET;");
}

}  // namespace
}  // namespace kalamdb::auth

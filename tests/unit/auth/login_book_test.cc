// What the records of logins keep while they cannot be written.
#include "auth/login_book.h"

#include "accounts_fixture.h"

namespace kalamdb::auth {
namespace {

TEST_F(Accounts, AnUnsavedLogoutOutlastsAFloodOfOtherLogins) {
  LoginBook book(users_.get(), &clock_, [](std::function<void()>) { return false; });
  TokenFamily token;
  token.id = "family";
  token.expires_seconds = kNow / 1'000'000 + 3600;
  const auto named = [](std::string id) {
    User user;
    user.id = std::move(id);
    return user;
  };
  constexpr int kLogouts = 4000;  // nearly all that the book holds
  for (int i = 0; i < kLogouts; ++i) book.EndFamily(named("left" + std::to_string(i)), token);
  for (int i = 0; i < 1000; ++i) book.NoteSuccess(named("came" + std::to_string(i)), "network");
  for (int i = 0; i < kLogouts; ++i) {
    ASSERT_EQ(book.TradeToken(named("left" + std::to_string(i)), &token), LoginBook::Trade::kEnded);
  }
}

}  // namespace
}  // namespace kalamdb::auth

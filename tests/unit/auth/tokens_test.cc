// What an access token is good for, and for how long.
#include "accounts_fixture.h"

namespace kalamdb::auth {
namespace {

TEST_F(Accounts, TokensTellWhoTheyWereIssuedTo) {
  Add("alice", Role::kService);
  const Tokens tokens = auth_->Issue(**users_->Find("alice"));
  EXPECT_EQ(tokens.access_expires_seconds, kNow / 1'000'000 + 24 * 3600);
  EXPECT_EQ(tokens.refresh_expires_seconds, kNow / 1'000'000 + 7 * 24 * 3600);
  for (int i = 0; i < 3; ++i) {
    const TokenCheck check = auth_->CheckAccessToken(tokens.access);
    ASSERT_TRUE(check.ok());
    EXPECT_EQ(check.identity.user, "alice");
    EXPECT_EQ(check.identity.role, Role::kService);
  }
  EXPECT_EQ(auth_->CheckAccessToken(tokens.refresh).failure, AuthFailure::kInvalid);
  EXPECT_EQ(auth_->Refresh(tokens.access).failure, AuthFailure::kNotRefresh);
  EXPECT_EQ(auth_->Refresh(tokens.refresh).failure, AuthFailure::kNone);
  EXPECT_EQ(auth_->CheckAccessToken("").failure, AuthFailure::kMissing);
  EXPECT_EQ(auth_->CheckAccessToken("x").failure, AuthFailure::kMalformed);
  EXPECT_EQ(auth_->CheckAccessToken(std::string(100000, 'x')).failure, AuthFailure::kMalformed);
}

TEST_F(Accounts, ATokenEndsWhenItsTimeIsOverAlsoWhenItIsCached) {
  Add("alice", Role::kUser);
  const Tokens tokens = auth_->Issue(**users_->Find("alice"));
  ASSERT_TRUE(auth_->CheckAccessToken(tokens.access).ok());
  clock_.Advance(24 * 60 * kMinute + 59'000'000);
  EXPECT_TRUE(auth_->CheckAccessToken(tokens.access).ok()) << "60 s leeway";
  clock_.Advance(2'000'000);
  EXPECT_EQ(auth_->CheckAccessToken(tokens.access).failure, AuthFailure::kExpired);
  EXPECT_EQ(auth_->CheckAccessToken(tokens.access).failure, AuthFailure::kExpired);
  EXPECT_EQ(auth_->Refresh(tokens.refresh).failure, AuthFailure::kNone);
  clock_.SetWall(kNow - 2 * kMinute);
  EXPECT_EQ(auth_->CheckAccessToken(tokens.access).failure, AuthFailure::kInvalid)
      << "from the future";
}

TEST_F(Accounts, ARoleChangeOrADropCountsFromTheNextRequestOn) {
  Add("alice", Role::kUser);
  const Tokens tokens = auth_->Issue(**users_->Find("alice"));
  ASSERT_TRUE(auth_->CheckAccessToken(tokens.access).ok());
  Set("alice", [](User* u) { u->role = Role::kService; });
  EXPECT_EQ(auth_->CheckAccessToken(tokens.access).failure, AuthFailure::kRoleChanged);
  EXPECT_EQ(auth_->Refresh(tokens.refresh).failure, AuthFailure::kRoleChanged);
  const Tokens fresh = auth_->Issue(**users_->Find("alice"));
  ASSERT_TRUE(auth_->CheckAccessToken(fresh.access).ok());
  Set("alice", [](User* u) { u->deleted_millis = 1; });
  EXPECT_EQ(auth_->CheckAccessToken(fresh.access).failure, AuthFailure::kUserGone);
  EXPECT_EQ(auth_->Refresh(fresh.refresh).failure, AuthFailure::kUserGone);
}

TEST_F(Accounts, ATokenWithoutRoleClaimHasTheStoredRole) {
  Add("alice", Role::kUser);
  const std::string token = Signed(Good("alice"));
  EXPECT_EQ(auth_->CheckAccessToken(token).identity.role, Role::kUser);
  Set("alice", [](User* u) { u->role = Role::kDba; });
  EXPECT_EQ(auth_->CheckAccessToken(token).identity.role, Role::kDba);
}

TEST_F(Accounts, ForeignAndIncompleteTokensAreRefused) {
  Add("alice", Role::kUser);
  const auto failure = [&](const std::function<void(Claims*)>& change) {
    Claims claims = Good("alice");
    change(&claims);
    return auth_->CheckAccessToken(Signed(claims)).failure;
  };
  EXPECT_EQ(failure([](Claims*) {}), AuthFailure::kNone);
  EXPECT_EQ(failure([](Claims* c) { c->issuer = "https://id.example"; }), AuthFailure::kInvalid);
  EXPECT_EQ(failure([](Claims* c) { c->subject = ""; }), AuthFailure::kEmptySubject);
  EXPECT_EQ(failure([](Claims* c) { c->subject = "bob"; }), AuthFailure::kUserGone);
  EXPECT_EQ(failure([](Claims* c) { c->token_type.reset(); }), AuthFailure::kInvalid);
  EXPECT_EQ(failure([](Claims* c) { c->role = "anonymous"; }), AuthFailure::kInvalid);
  EXPECT_EQ(failure([](Claims* c) { c->role = "dba"; }), AuthFailure::kRoleChanged);
  EXPECT_EQ(failure([](Claims* c) { c->issued_at += 120; }), AuthFailure::kInvalid);
  EXPECT_EQ(failure([](Claims* c) { c->not_before = c->issued_at + 120; }), AuthFailure::kInvalid);
  EXPECT_EQ(failure([](Claims* c) { c->expires = c->issued_at - 120; }), AuthFailure::kExpired);
  EXPECT_EQ(auth_->CheckAccessToken(SignHs256(Good("alice"), "another secret")).failure,
            AuthFailure::kInvalid);
}

TEST_F(Accounts, TheTokenCacheStaysWithinItsBound) {
  Add("alice", Role::kUser);
  Claims claims = Good("alice");
  claims.role = "user";
  for (int i = 0; i < 20000; ++i) {
    ++claims.expires;
    ASSERT_TRUE(auth_->CheckAccessToken(Signed(claims)).ok());
  }
  EXPECT_LE(auth_->memory_bytes(), size_t{1} << 20);
  EXPECT_GT(auth_->memory_bytes(), 0U);
  auth_->TrimCache();
  EXPECT_EQ(auth_->memory_bytes(), 0U);
}

TEST_F(Accounts, TheStateOfAnAccountFollowsEachChangeAndIsForgottenAtRest) {
  EXPECT_FALSE(users_->FindState("alice")->exists);
  Add("alice", Role::kUser);
  EXPECT_TRUE(users_->FindState("alice")->StillAdmits(Role::kUser, 0));
  Set("alice", [](User* u) { u->LogOutEverywhere(); });
  EXPECT_FALSE(users_->FindState("alice")->StillAdmits(Role::kUser, 0));
  Set("alice", [](User* u) { u->deleted_millis = 1; });
  EXPECT_TRUE(users_->FindState("alice")->exists);
  EXPECT_FALSE(users_->FindState("alice")->active);
  users_->TrimCache();
  EXPECT_EQ(users_->memory_bytes(), 0U);
}

TEST_F(Accounts, ManyThreadsCheckTokensWhileAccountsChange) {
  Add("alice", Role::kUser);
  Add("bob", Role::kUser);
  const Tokens alice = auth_->Issue(**users_->Find("alice"));
  const Tokens bob = auth_->Issue(**users_->Find("bob"));
  std::atomic<bool> dropped{false};
  std::atomic<int> wrong{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < 3; ++t) {
    threads.emplace_back([&] {
      for (int i = 0; i < 20000; ++i) {
        const bool must_fail = dropped;
        if (must_fail && auth_->CheckAccessToken(bob.access).ok()) ++wrong;
        if (!auth_->CheckAccessToken(alice.access).ok()) ++wrong;
      }
    });
  }
  for (int i = 0; i < 50; ++i) Set("alice", [&](User* u) { u->failed_logins = i; });
  Set("bob", [](User* u) { u->deleted_millis = 1; });
  dropped = true;
  for (std::thread& t : threads) t.join();
  EXPECT_EQ(wrong, 0);
}

TEST_F(Accounts, TheLastTokenOfAThreadStandsForNoOtherAndIsCheckedEachTime) {
  Add("alice", Role::kUser);
  const std::string token = auth_->Issue(**users_->Find("alice")).access;
  LastDigest last;
  for (size_t i = 0; i < token.size(); ++i) {
    ASSERT_EQ(last.Of(token), Sha256(token));
    std::string other = token;
    other[i] ^= 1;
    ASSERT_EQ(last.Of(other), Sha256(other)) << i;
  }
  EXPECT_TRUE(auth_->CheckAccessToken(token, &last).ok());
  ASSERT_TRUE(auth_->LogOutEverywhere("alice").ok());
  EXPECT_EQ(auth_->CheckAccessToken(token, &last).failure, AuthFailure::kInvalid);
}

}  // namespace
}  // namespace kalamdb::auth

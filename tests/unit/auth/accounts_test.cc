// Accounts, logins and the audit log.
#include "accounts_fixture.h"
#include "auth/password.h"

namespace kalamdb::auth {
namespace {

TEST_F(Accounts, AreThereAgainAfterARestart) {
  Add("alice", Role::kService);
  Close();
  Open();
  auto user = users_->Find("alice");
  ASSERT_TRUE(user.ok());
  ASSERT_NE(*user, nullptr);
  EXPECT_EQ((*user)->role, Role::kService);
  EXPECT_EQ((*user)->created_millis, kNow / 1000);
  EXPECT_EQ(*users_->Find("bob"), nullptr);
  EXPECT_EQ(*users_->Count(), 1U);
}

TEST_F(Accounts, AreCreatedOnceAlsoWhenDropped) {
  Add("alice", Role::kUser);
  User again;
  again.id = "alice";
  EXPECT_EQ(users_->Create(again).code(), ErrorCode::kAlreadyExists);
  Set("alice", [](User* u) { u->deleted_millis = 1; });
  EXPECT_EQ(users_->Create(again).code(), ErrorCode::kAlreadyExists);
  ASSERT_NE(*users_->Find("alice"), nullptr) << "a dropped account stays listed";
  EXPECT_EQ(users_->Change("alice", [](User*) { return Status::Ok(); }).code(),
            ErrorCode::kNotFound);
  for (const char* bad : {"", "a/b", "..", "a\\b"}) {
    again.id = bad;
    EXPECT_FALSE(users_->Create(again).ok()) << bad;
  }
}

TEST_F(Accounts, AChangeThatFailsWritesNothing) {
  Add("alice", Role::kUser);
  const uint64_t version = users_->version();
  const Status s = users_->Change("alice", [](User* u) {
    u->role = Role::kDba;
    return InvalidOperation("no");
  });
  EXPECT_EQ(s.code(), ErrorCode::kInvalidOperation);
  EXPECT_EQ((*users_->Find("alice"))->role, Role::kUser);
  EXPECT_EQ(users_->version(), version);
}

TEST_F(Accounts, ChangesAreSeenAtOnceAndEndSessionsOnlyWhenRightsChange) {
  Add("alice", Role::kUser);
  ASSERT_EQ((*users_->Find("alice"))->role, Role::kUser);
  clock_.Advance(kMinute);
  Set("alice", [](User* u) { u->email = "a@x"; });
  EXPECT_EQ((*users_->Find("alice"))->email, "a@x");
  EXPECT_EQ((*users_->Find("alice"))->updated_millis, (kNow + kMinute) / 1000);
  EXPECT_EQ(ended_, "");
  Set("alice", [](User* u) { u->role = Role::kDba; });
  EXPECT_EQ(ended_, "alice;");
  Set("alice", [](User* u) { u->deleted_millis = 1; });
  EXPECT_EQ(ended_, "alice;alice;");
}

TEST_F(Accounts, ConcurrentChangesLoseNothing) {
  Add("alice", Role::kUser);
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&] {
      for (int i = 0; i < 25; ++i) Set("alice", [](User* u) { ++u->failed_logins; });
    });
  }
  for (std::thread& t : threads) t.join();
  EXPECT_EQ((*users_->Find("alice"))->failed_logins, 100);
}

TEST_F(Accounts, ReadersNeverKeepAStaleRecord) {
  Add("alice", Role::kUser);
  std::atomic<bool> stop{false};
  std::thread reader([&] {
    while (!stop) {
      users_->TrimCache();
      (void)users_->Find("alice");
    }
  });
  for (int i = 1; i <= 300; ++i) {
    Set("alice", [&](User* u) { u->failed_logins = i; });
    ASSERT_EQ((*users_->Find("alice"))->failed_logins, i);
  }
  stop = true;
  reader.join();
}

TEST_F(Accounts, LoginTakesTheRightPasswordOnly) {
  Add("alice", Role::kUser, "secret");
  EXPECT_EQ(Login("alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ(Login("alice", "Secret"), AuthFailure::kInvalid);
  EXPECT_EQ(Login("Alice", "secret"), AuthFailure::kInvalid);
  EXPECT_EQ(Login("alice", ""), AuthFailure::kInvalid);
  EXPECT_EQ(Login("", ""), AuthFailure::kMalformed);
  EXPECT_EQ(Login("  ", "x"), AuthFailure::kMalformed);
  EXPECT_EQ(Login("../x", "x"), AuthFailure::kMalformed);
  EXPECT_EQ(Login("nobody", "x"), AuthFailure::kInvalid);
  Set("alice", [](User* u) { u->deleted_millis = 1; });
  EXPECT_EQ(Login("alice", "secret"), AuthFailure::kInvalid);
}

TEST_F(Accounts, ASuccessfulLoginIsNotedAndForgivesFailures) {
  Add("alice", Role::kUser, "secret");
  EXPECT_EQ(Login("alice", "x"), AuthFailure::kInvalid);
  EXPECT_EQ((*users_->Find("alice"))->failed_logins, 1);
  clock_.Advance(kMinute);
  LoginResult r = auth_->Login({"alice", "secret", "203.0.113.1", false});
  ASSERT_EQ(r.failure, AuthFailure::kNone);
  EXPECT_EQ(r.user->id, "alice");
  auto user = *users_->Find("alice");
  EXPECT_EQ(user->failed_logins, 0);
  EXPECT_EQ(user->last_login_millis, (kNow + kMinute) / 1000);
  EXPECT_EQ(user->updated_millis, kNow / 1000) << "a login is no change of the account";
}

TEST_F(Accounts, WrongPasswordsAreComparedLessAndLessOften) {
  Add("alice", Role::kUser, "secret");
  const auto compared = [&](const std::function<std::string(int)>& network) {
    int count = 0;
    for (int i = 0; i < 100; ++i)
      count += LoginFrom(network(i), "alice", "x") == AuthFailure::kInvalid;
    return count;
  };
  const auto everywhere = [](int i) { return "203.0.113." + std::to_string(i); };
  const auto one = [](int) { return std::string("198.51.100.1"); };
  EXPECT_EQ(compared(one), 6) << "an address leaves something to others";
  EXPECT_EQ(compared(everywhere), 2);
  int in_a_minute = 8;
  for (int i = 0; i < 60; ++i) {
    clock_.Advance(1'000'000);
    in_a_minute += compared(everywhere);
  }
  EXPECT_EQ(in_a_minute, 10);
  const LoginResult r = auth_->Login({"alice", "secret", "192.0.2.1", false});
  EXPECT_EQ(r.failure, AuthFailure::kTooMany);
  EXPECT_GT(r.wait_seconds, 0);
  EXPECT_LE(r.wait_seconds, 30);
  EXPECT_GT((*users_->Find("alice"))->locked_until_millis, clock_.WallMillis());
  clock_.Advance(r.wait_seconds * 1'000'000);
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ((*users_->Find("alice"))->locked_until_millis, 0);
}

TEST_F(Accounts, GuessesFromElsewhereDoNotReachWhereAnAccountLoggedInBefore) {
  Add("alice", Role::kUser, "secret");
  ASSERT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  const auto attack = [&] {
    for (int i = 0; i < 100; ++i) {
      (void)LoginFrom("203.0.113." + std::to_string(i), "alice", "x");
    }
  };
  attack();
  EXPECT_EQ(LoginFrom("192.0.2.2", "alice", "secret"), AuthFailure::kTooMany);
  for (int i = 0; i < 50; ++i)
    EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  // Also after a restart, and with another password.
  Close();
  Open();
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_);
  const std::string hash = *auth_->HashPassword("new");
  Set("alice", [&](User* u) { u->password_hash = hash; });
  attack();
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "new"), AuthFailure::kNone);
  EXPECT_EQ(auth_->LookAhead({"alice", "", "192.0.2.1", false}).wait_seconds, 0);
  EXPECT_TRUE(auth_->LookAhead({"alice", "", "192.0.2.1", false}).known);
  EXPECT_GT(auth_->LookAhead({"alice", "", "192.0.2.2", false}).wait_seconds, 0);
}

TEST_F(Accounts, ANewPasswordEndsTheWaiting) {
  Add("alice", Role::kUser, "old");
  while (Login("alice", "x") != AuthFailure::kTooMany) {
  }
  for (int i = 0; i < 20; ++i) (void)LoginFrom("203.0.113." + std::to_string(i), "alice", "x");
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "old"), AuthFailure::kTooMany);
  const std::string hash = *auth_->HashPassword("new");
  Set("alice", [&](User* u) { u->password_hash = hash; });
  EXPECT_EQ(Login("alice", "new"), AuthFailure::kNone);
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "new"), AuthFailure::kNone);
}

TEST_F(Accounts, AnAddressThatTriesManyNamesIsSlowedDownForNewOnes) {
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_, nullptr, 2);
  Add("alice", Role::kUser, "secret");
  Add("bob", Role::kUser, "secret");
  ASSERT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  int compared = 0;
  for (int i = 0; i < 50; ++i) {
    compared += LoginFrom("192.0.2.1", "name" + std::to_string(i), "x") == AuthFailure::kInvalid;
  }
  EXPECT_EQ(compared, 6);
  EXPECT_EQ(LoginFrom("192.0.2.1", "bob", "secret"), AuthFailure::kTooMany);
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ(LoginFrom("192.0.2.2", "bob", "secret"), AuthFailure::kNone);
}

TEST_F(Accounts, ManyCorrectLoginsAtOnceAreAllLetIn) {
  Add("alice", Role::kUser, "secret");
  std::atomic<int> refused{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < 32; ++t) {
    threads.emplace_back([&, t] {
      const std::string network = "192.0.2." + std::to_string(t);
      for (int i = 0; i < 10; ++i)
        refused += LoginFrom(network, "alice", "secret") != AuthFailure::kNone;
    });
  }
  for (std::thread& t : threads) t.join();
  EXPECT_EQ(refused, 0);
}

int64_t ThreadMicros() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return now.tv_sec * 1'000'000 + now.tv_nsec / 1000;
}

class Refusals : public Accounts {
 protected:
  // Of this thread's computing, so that it does not matter what else the machine does.
  int64_t MicrosOf(const std::string& id, const std::string& password = "x") {
    const int64_t begun = ThreadMicros();
    EXPECT_EQ(Login(id, password), AuthFailure::kInvalid);
    return ThreadMicros() - begun;
  }
};

TEST_F(Refusals, TakeTheSameTimeForEveryName) {
  Add("dear", Role::kUser, "");
  Add("cheap", Role::kUser, "secret");
  Add("inside", Role::kSystem, "");
  const std::string dear = *HashBcrypt("secret", 11);
  Set("dear", [&](User* u) { u->password_hash = dear; });
  // The first look at it tells how long.
  EXPECT_EQ(Login("dear", "x"), AuthFailure::kInvalid);
  const int64_t expected = MicrosOf("dear");
  for (const char* id : {"cheap", "inside", "nobody"}) {
    for (const char* password : {"x", ""}) {
      const int64_t measured = MicrosOf(id, password);
      EXPECT_GT(measured, expected / 3) << id;
      EXPECT_LT(measured, expected * 3) << id;
    }
  }
}

TEST_F(Refusals, LearnTheirTimeFromRootAndFromLoginsThatSucceed) {
  const std::string dear = *HashBcrypt("secret", 11);
  Add("dear", Role::kUser, "");
  Set("dear", [&](User* u) { u->password_hash = dear; });
  ASSERT_EQ(Login("dear", "secret"), AuthFailure::kNone);
  const int64_t after_login = MicrosOf("nobody");
  const int64_t expected = MicrosOf("dear");
  EXPECT_GT(after_login, expected / 3);

  ASSERT_TRUE(auth_->EnsureRoot("secret").ok());
  Set("root", [&](User* u) { u->password_hash = dear; });
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_);
  ASSERT_TRUE(auth_->EnsureRoot("").ok());
  EXPECT_GT(MicrosOf("nobody"), expected / 3);
}

TEST_F(Accounts, ALoginWhoseHashIsReplacedMeanwhileIsDecidedByThePassword) {
  Add("alice", Role::kUser, "secret");
  std::atomic<bool> stop{false};
  std::thread setter([&] {
    while (!stop) {
      const std::string hash = *auth_->HashPassword("secret");
      Set("alice", [&](User* u) { u->password_hash = hash; });
    }
  });
  for (int i = 0; i < 200; ++i) EXPECT_EQ(Login("alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ(Login("alice", "other"), AuthFailure::kInvalid);
  stop = true;
  setter.join();
}

TEST_F(Accounts, AFullDiskKeepsNobodyOut) {
  Add("alice", Role::kUser, "secret");
  Add("bob", Role::kUser, "secret");
  disk_->full = true;
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "x"), AuthFailure::kInvalid);
  for (int i = 0; i < 20; ++i) (void)LoginFrom("203.0.113.1", "alice", "x");
  EXPECT_EQ(LoginFrom("192.0.2.1", "alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ((*users_->Find("alice"))->last_login_millis, 0);
  // The first login that can be written takes the others with it.
  disk_->full = false;
  EXPECT_EQ(Login("bob", "secret"), AuthFailure::kNone);
  EXPECT_EQ((*users_->Find("alice"))->last_login_millis, kNow / 1000);
}

TEST_F(Accounts, LoginsAreWrittenAgainOnceThereIsMemoryForIt) {
  bool throws = true;
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_,
                                          [&](const std::function<void()>& job) {
                                            if (throws) throw std::bad_alloc();
                                            job();
                                            return true;
                                          });
  Add("alice", Role::kUser, "secret");
  EXPECT_EQ(Login("alice", "x"), AuthFailure::kInvalid);
  throws = false;
  disk_->no_memory = true;
  EXPECT_EQ(Login("alice", "x"), AuthFailure::kInvalid);
  EXPECT_EQ((*users_->Find("alice"))->failed_logins, 0);
  disk_->no_memory = false;
  EXPECT_EQ(Login("alice", "x"), AuthFailure::kInvalid);
  EXPECT_EQ((*users_->Find("alice"))->failed_logins, 3);
}

TEST_F(Accounts, ALoginWritesNothingThatItWaitsFor) {
  std::vector<std::function<void()>> later;
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_,
                                          [&](std::function<void()> job) {
                                            later.push_back(std::move(job));
                                            return true;
                                          });
  Add("alice", Role::kUser, "secret");
  const uint64_t version = users_->version();
  EXPECT_EQ(Login("alice", "x"), AuthFailure::kInvalid);
  EXPECT_EQ(Login("alice", "secret"), AuthFailure::kNone);
  EXPECT_EQ(users_->version(), version);
  ASSERT_EQ(later.size(), 1U);
  later[0]();
  EXPECT_EQ((*users_->Find("alice"))->last_login_millis, kNow / 1000);
  EXPECT_EQ((*users_->Find("alice"))->failed_logins, 0);
}

TEST_F(Accounts, ANewPasswordCountsFromTheNextLoginOnAndEndsRefreshTokens) {
  Add("alice", Role::kUser, "old");
  const Tokens tokens = auth_->Issue(**users_->Find("alice"));
  const Tokens next = auth_->Refresh(tokens.refresh).tokens;
  const std::string hash = *auth_->HashPassword("new");
  Set("alice", [&](User* u) { u->password_hash = hash; });
  EXPECT_EQ(Login("alice", "old"), AuthFailure::kInvalid);
  EXPECT_EQ(Login("alice", "new"), AuthFailure::kNone);
  EXPECT_TRUE(auth_->CheckAccessToken(tokens.access).ok());
  EXPECT_EQ(auth_->Refresh(tokens.refresh).failure, AuthFailure::kInvalid);
  EXPECT_EQ(auth_->Refresh(next.refresh).failure, AuthFailure::kInvalid);
  EXPECT_EQ(ended_, "") << "sockets stay, as access tokens do";
}

TEST_F(Accounts, LoggingOutEverywhereEndsEveryTokenThatIsOut) {
  Add("alice", Role::kUser);
  const Tokens tokens = auth_->Issue(**users_->Find("alice"));
  ASSERT_TRUE(auth_->CheckAccessToken(tokens.access).ok());
  ASSERT_TRUE(auth_->LogOutEverywhere("alice").ok());
  EXPECT_EQ(ended_, "alice;");
  EXPECT_EQ(auth_->CheckAccessToken(tokens.access).failure, AuthFailure::kInvalid);
  EXPECT_EQ(auth_->Refresh(tokens.refresh).failure, AuthFailure::kInvalid);
  const Tokens fresh = auth_->Issue(**users_->Find("alice"));
  EXPECT_TRUE(auth_->CheckAccessToken(fresh.access).ok());
  EXPECT_EQ(auth_->Refresh(fresh.refresh).failure, AuthFailure::kNone);
  // A token without a generation is of the first one.
  EXPECT_EQ(auth_->CheckAccessToken(Signed(Good("alice"))).failure, AuthFailure::kInvalid);
}

TEST_F(Accounts, ATradedRefreshTokenIsSharedForAMinuteAndThenStolen) {
  Add("alice", Role::kUser);
  const User alice = **users_->Find("alice");
  const std::string first = auth_->Issue(alice).refresh;
  const std::string other_login = auth_->Issue(alice).refresh;
  const std::string second = auth_->Refresh(first).tokens.refresh;
  clock_.Advance(59'000'000);
  const std::string shared = auth_->Refresh(first).tokens.refresh;
  ASSERT_FALSE(shared.empty());
  clock_.Advance(2'000'000);
  // Both tabs go on, each with its own copy.
  const std::string third = auth_->Refresh(second).tokens.refresh;
  ASSERT_FALSE(third.empty());
  EXPECT_EQ(auth_->Refresh(shared).failure, AuthFailure::kNone);
  // What was traded is remembered across a restart.
  Close();
  Open();
  auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_);
  clock_.Advance(kMinute);
  EXPECT_EQ(auth_->Refresh(second).failure, AuthFailure::kStolen);
  EXPECT_EQ(auth_->Refresh(third).failure, AuthFailure::kInvalid) << "its login is over";
  EXPECT_EQ(auth_->Refresh(other_login).failure, AuthFailure::kNone);
}

TEST_F(Accounts, LogoutEndsOneLoginAndMuchUseForgetsNone) {
  Add("alice", Role::kUser);
  const User alice = **users_->Find("alice");
  const std::string gone = auth_->Issue(alice).refresh;
  ASSERT_TRUE(auth_->EndLogin(gone).ok());
  ASSERT_TRUE(auth_->EndLogin("nonsense").ok());
  for (int i = 0; i < 200; ++i) {
    clock_.Advance(1'000'000);
    ASSERT_EQ(auth_->Refresh(auth_->Issue(alice).refresh).failure, AuthFailure::kNone);
  }
  EXPECT_LE((*users_->Find("alice"))->families.size(), 32U);
  EXPECT_EQ(auth_->Refresh(gone).failure, AuthFailure::kInvalid);
}

TEST_F(Accounts, RootIsMadeOnceAndNeedsSetupWithoutAPassword) {
  ASSERT_TRUE(auth_->EnsureRoot("").ok());
  auto root = *users_->Find("root");
  ASSERT_NE(root, nullptr);
  EXPECT_EQ(root->role, Role::kSystem);
  EXPECT_EQ(root->auth_type, AuthType::kInternal);
  EXPECT_EQ(root->email, "root@localhost");
  EXPECT_EQ(root->storage_id, "local");
  EXPECT_EQ(root->password_hash, "");
  EXPECT_TRUE(*auth_->NeedsSetup());
  EXPECT_EQ(Login("root", "", true), AuthFailure::kSetupRequired);
  EXPECT_EQ(Login("root", "", false), AuthFailure::kSetupRequired);
  EXPECT_EQ(Login("root", "x", false), AuthFailure::kRemoteDenied);
  EXPECT_EQ(Login("root", "x", true), AuthFailure::kInvalid);
  ASSERT_TRUE(auth_->EnsureRoot("").ok());
  EXPECT_TRUE(*auth_->NeedsSetup());
}

TEST_F(Accounts, RootTakesTheFirstPasswordThatALaterStartGives) {
  for (const char* password : {"", "first", "second", ""}) {
    ASSERT_TRUE(auth_->EnsureRoot(password).ok());
  }
  EXPECT_FALSE(*auth_->NeedsSetup());
  EXPECT_EQ(Login("root", "first"), AuthFailure::kNone);
  EXPECT_EQ(Login("root", "second"), AuthFailure::kInvalid);
}

TEST_F(Accounts, RootTakesThePasswordOfTheFirstStart) {
  ASSERT_TRUE(auth_->EnsureRoot("rootpw").ok());
  EXPECT_FALSE(*auth_->NeedsSetup());
  EXPECT_TRUE((*users_->Find("root"))->password_hash.starts_with("$2b$04$"));
  EXPECT_EQ(Login("root", "rootpw", false), AuthFailure::kNone);
}

TEST_F(Accounts, OauthAccountsHaveNoPasswordLogin) {
  User user;
  user.id = "sub";
  user.auth_type = AuthType::kOauth;
  user.password_hash = *auth_->HashPassword("pw");
  ASSERT_TRUE(users_->Create(user).ok());
  EXPECT_EQ(Login("sub", "pw"), AuthFailure::kInvalid);
}

TEST_F(Accounts, AuditEntriesComeBackInTheirOrder) {
  AuditLog audit(store_.get(), executor_.get(), &clock_);
  for (int i = 0; i < 3; ++i) {
    shard::Command command;
    AuditEntry entry;
    entry.actor = "root";
    entry.action = "CREATE_TABLE";
    entry.target = "app.t" + std::to_string(i);
    if (i == 1) entry.details = "Type: user";
    audit.AddTo(&command.meta.emplace(), entry);
    ASSERT_TRUE(executor_->Execute(std::move(command)).status.ok());
    clock_.Advance(1000);
  }
  std::vector<AuditEntry> entries;
  ASSERT_TRUE(audit
                  .ForEach([&](const AuditEntry& e) {
                    entries.push_back(e);
                    return true;
                  })
                  .ok());
  ASSERT_EQ(entries.size(), 3U);
  EXPECT_EQ(entries[1].target, "app.t1");
  EXPECT_EQ(entries[1].details, "Type: user");
  EXPECT_EQ(entries[1].millis, kNow / 1000 + 1);
  EXPECT_TRUE(entries[0].audit_id.starts_with("audit_1800000000000_"));
  EXPECT_EQ(entries[0].audit_id.size(), 6U + 13 + 1 + 32);
}

TEST_F(Accounts, AnAuditEntryThatIsNotWaitedForTellsItsFate) {
  AuditLog audit(store_.get(), executor_.get(), &clock_);
  std::atomic<int> written{0};
  AuditEntry entry;
  entry.action = "LOGIN";
  audit.RecordAsync(entry, [&](const Status& s) { written = s.ok() ? 1 : -1; });
  audit.RecordAsync(entry, nullptr);
  executor_.reset();  // finishes what was submitted
  EXPECT_EQ(written, 1);
}

}  // namespace
}  // namespace kalamdb::auth

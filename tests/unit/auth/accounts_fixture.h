// The parts of auth on a real store and commit pipeline.
#pragma once

#include <gtest/gtest.h>

#include <ctime>
#include <filesystem>
#include <thread>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/jwt.h"
#include "auth/users.h"
#include "base/logging.h"
#include "shard/local_executor.h"

namespace kalamdb::auth {

inline constexpr int64_t kNow = 1'800'000'000'000'000;  // microseconds
inline constexpr int64_t kMinute = 60'000'000;

// The commit pipeline with a disk that can be full, or without memory for a command.
class Disk final : public shard::CommandExecutor {
 public:
  explicit Disk(shard::CommandExecutor* behind) : behind_(behind) {}
  void Submit(shard::Command command) override {
    if (no_memory) throw std::bad_alloc();
    if (!full) return behind_->Submit(std::move(command));
    shard::CommandOutcome outcome;
    outcome.status = StorageError("no space left");
    command.done(outcome);
  }
  void AddMetaListener(catalog::MetaListener* listener) override {
    behind_->AddMetaListener(listener);
  }
  std::atomic<bool> full{false}, no_memory{false};

 private:
  shard::CommandExecutor* const behind_;
};

class Accounts : public testing::Test {
 protected:
  void SetUp() override {
    const auto* info = testing::UnitTest::GetInstance()->current_test_info();
    directory_ = std::filesystem::path(testing::TempDir()) /
                 ("accounts_" + std::string(info->name()) + std::to_string(getpid()));
    std::filesystem::remove_all(directory_);
    Open();
    config_.jwt_secret = "0123456789abcdef0123456789abcdef";
    config_.bcrypt_cost = 4;
    auth_ = std::make_unique<Authenticator>(config_, users_.get(), &clock_);
  }
  void TearDown() override {
    Close();
    std::filesystem::remove_all(directory_);
  }
  void Open() {
    auto store = storage::HotStore::Open(directory_.string(), {});
    ASSERT_TRUE(store.ok()) << store.status().message();
    store_ = std::move(*store);
    auto executor = shard::LocalExecutor::Open(store_.get(), &clock_, log_.get(), {});
    ASSERT_TRUE(executor.ok()) << executor.status().message();
    executor_ = std::move(*executor);
    disk_ = std::make_unique<Disk>(executor_.get());
    users_ = std::make_unique<Users>(store_.get(), disk_.get(), &clock_);
    users_->set_on_rights_changed(
        [this](std::string_view user) { ended_ += std::string(user) + ";"; });
  }
  void Close() {
    auth_.reset();
    executor_.reset();
    users_.reset();
    store_.reset();
  }
  void Add(const std::string& id, Role role, const std::string& password = "pw") {
    User user;
    user.id = id;
    user.role = role;
    if (!password.empty()) user.password_hash = *auth_->HashPassword(password);
    const Status s = users_->Create(std::move(user));
    ASSERT_TRUE(s.ok()) << s.message();
  }
  void Set(const std::string& id, const std::function<void(User*)>& f) {
    const Status s = users_->Change(id, [&](User* user) {
      f(user);
      return Status::Ok();
    });
    ASSERT_TRUE(s.ok()) << s.message();
  }
  AuthFailure Login(const std::string& id, const std::string& password, bool local = true) {
    return auth_->Login({id, password, "127.0.0.1", local}).failure;
  }
  AuthFailure LoginFrom(const std::string& network, const std::string& id,
                        const std::string& password) {
    return auth_->Login({id, password, network, false}).failure;
  }
  std::string Signed(Claims claims) { return SignHs256(claims, config_.jwt_secret); }
  Claims Good(const std::string& user) {
    Claims claims;
    claims.issuer = "kalamdb";
    claims.subject = user;
    claims.issued_at = clock_.WallMicros() / 1'000'000;
    claims.expires = claims.issued_at + 3600;
    claims.token_type = "access";
    return claims;
  }

  ManualClock clock_{kNow};
  std::unique_ptr<Logger> log_ = Logger::Null();
  std::filesystem::path directory_;
  std::unique_ptr<storage::HotStore> store_;
  std::unique_ptr<Users> users_;
  std::unique_ptr<shard::LocalExecutor> executor_;
  std::unique_ptr<Disk> disk_;
  AuthConfig config_;
  std::unique_ptr<Authenticator> auth_;
  std::string ended_;
};

}  // namespace kalamdb::auth

#include "base/secret_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <latch>
#include <thread>

namespace kalamdb {
namespace {

TEST(SecretFile, GivesAllFirstCallersTheSameSecret) {
  const std::string path = testing::TempDir() + "secret-" + std::to_string(getpid());
  for (int round = 0; round < 20; ++round) {
    std::array<std::string, 4> secrets;
    std::latch ready(secrets.size());
    {
      std::array<std::jthread, secrets.size()> callers;
      for (size_t i = 0; i < callers.size(); ++i) {
        callers[i] = std::jthread([&, i] {
          ready.arrive_and_wait();
          const Result<std::string> secret = ReadOrCreateSecret(path);
          secrets[i] = secret.ok() ? *secret : std::string(secret.status().message());
        });
      }
    }
    const Result<std::string> stored = ReadOrCreateSecret(path);
    std::filesystem::remove(path);
    ASSERT_TRUE(stored.ok());
    for (const std::string& secret : secrets) ASSERT_EQ(secret, *stored);
  }
}

}  // namespace
}  // namespace kalamdb

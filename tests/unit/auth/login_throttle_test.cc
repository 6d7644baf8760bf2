// The allowances for wrong passwords when there are more than the throttle keeps.
#include "auth/login_throttle.h"

#include <gtest/gtest.h>

namespace kalamdb::auth {
namespace {

TEST(LoginThrottle, AFloodOfInventedNamesGivesNoFurtherGuesses) {
  ManualClock clock(0);
  LoginThrottle throttle(&clock, 100);
  int attempts = 0;
  const auto guess = [&](std::string account) {
    const std::string network = std::to_string(++attempts);
    return throttle.Begin({std::move(account), network}).has_value();
  };
  for (int i = 0; i < 25'000; ++i) guess("invented " + std::to_string(i));
  for (int victim = 0; victim < 50; ++victim) {
    int guesses = 0;
    for (int i = 0; i < 200; ++i) {
      guesses += guess("victim " + std::to_string(victim)) ? 1 : 0;
      guess("invented later " + std::to_string(attempts));
    }
    EXPECT_EQ(guesses, 8) << victim;
  }
}

}  // namespace
}  // namespace kalamdb::auth

#include "base/round_trips.h"

#include <gtest/gtest.h>

namespace kalamdb {
namespace {

RoundTrips TripsOf(int first_micros, int later_micros) {
  RoundTrips trips;
  trips.Note(RoundTrips::Micros(first_micros));
  for (int i = 0; i < 100; ++i) trips.Note(RoundTrips::Micros(later_micros));
  return trips;
}

TEST(RoundTrips, ASlowDiskNearbyIsNotFar) {
  EXPECT_FALSE(RoundTrips().is_far());
  EXPECT_FALSE(TripsOf(200, 20'000).is_far());
  EXPECT_TRUE(TripsOf(20'000, 20'000).is_far());
}

TEST(RoundTrips, PiecesShareALongWayButDoNotQueueForASlowDisk) {
  EXPECT_EQ(TripsOf(80'000, 80'000).serial_spacing().count(), 5'000);
  EXPECT_EQ(TripsOf(2'000, 2'000).serial_spacing(), RoundTrips::kLeastSpacing);
  const RoundTrips slow_disk = TripsOf(20'000, 30'000);
  EXPECT_NEAR(static_cast<double>(slow_disk.serial_spacing().count()), 10'000, 100);
  EXPECT_LT(slow_disk.spacing().count(), 2'000);
}

}  // namespace
}  // namespace kalamdb

// The process-wide source of generated ids: SNOWFLAKE_ID(), UUID_V7(), ULID() and random ids.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/snowflake.h"

namespace kalamdb {

// Thread-safe. SNOWFLAKE_ID() must never repeat after a restart, also when the wall clock went
// back: ids stay below a high-water mark that is durable before any row that holds a higher one.
class IdSource {
 public:
  // Ids are ahead of the clock by less than this, however often the process was killed.
  static constexpr int64_t kMostAheadMillis = 180'000;
  // `reserve(mark)` submits `mark`, so that it is committed before any later command, and does not
  // wait. It is called with the source locked and reports a failure through ReserveFailed.
  // `last_mark` is the last mark that the previous run committed; this run starts there.
  using Reserve = std::function<void(int64_t mark)>;
  IdSource(const Clock* clock, int worker, int64_t last_mark, Reserve reserve);

  int64_t Snowflake();
  // The next id then calls `reserve` again. Thread-safe, also from within `reserve`.
  void ReserveFailed() { reserve_failed_.store(true, std::memory_order_relaxed); }
  // Call it at shutdown, so that the next run begins after the last id and not at the mark.
  void ReturnReserve();
  // 16 bytes, RFC 9562 version 7; ids of one process rise.
  std::array<unsigned char, 16> UuidV7();
  std::array<unsigned char, 16> UuidV4();
  std::string Ulid();

 private:
  const Clock* clock_;
  std::mutex mutex_;
  SnowflakeGenerator snowflake_;
  int64_t mark_;
  Reserve reserve_;
  std::atomic<bool> reserve_failed_{false};
  int64_t last_uuid_millis_ = 0;
  uint32_t uuid_counter_ = 0;
};

void RandomBytes(void* out, size_t n);
// Hyphenated lower-case text of 16 bytes.
void AppendUuidText(std::string* out, std::string_view uuid);
std::string FormatUuid(const unsigned char* bytes);
// Hyphenated, plain 32 digits, braced or urn:uuid: form, any case. False if it is none.
bool ParseUuid(std::string_view text, unsigned char* out);
// 32 lower-case hex digits from 16 random bytes.
std::string RandomHex32();

}  // namespace kalamdb

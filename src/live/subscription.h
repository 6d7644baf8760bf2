// What every subscription of a connection has. It is a RowSubscription or an AnswerSubscription,
// and LiveSession::WithDelivery tells them apart. Belongs to its loop; guarded by the loop's lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "live/held_changes.h"
#include "live_api/protocol.h"

namespace kalamdb::live {

class LiveSession;

// Many clients send `"options": {}`. Their subscriptions share one object.
inline constexpr SnapshotOptions kEmptyOptions;
struct FreeOptions {
  void operator()(const SnapshotOptions* options) const {
    if (options != &kEmptyOptions) delete options;
  }
};
using KeptOptions = std::unique_ptr<const SnapshotOptions, FreeOptions>;
inline KeptOptions KeepOptions(const SnapshotOptions& options) {
  return KeptOptions(options == kEmptyOptions ? &kEmptyOptions : new SnapshotOptions(options));
}

struct Subscription {
  enum class Kind : uint8_t { kRows, kAnswer };

  // False once it was removed or replaced, or its session has closed.
  [[nodiscard]] bool attached() const { return session != nullptr; }

  std::string id;                  // the client's, verbatim
  SharedBytes sql;                 // as received; equal ones of a shape are one
  KeptOptions options;             // null: none were given
  LiveSession* session = nullptr;  // null once removed
  HeldChanges held;                // while they may not be sent

  // For system.live.
  int64_t created_millis = 0;
  int64_t last_update_millis = 0;
  int64_t changes = 0;

  uint32_t batch_num = 0;
  const Kind kind;
  Serialization serialization = Serialization::kJson;  // the connection's
  bool predecessor_failed : 1 = false;  // the one that it replaces; cleared when it is acknowledged
  bool unasked : 1 = false;             // a page was sent that the client had not asked for
  std::atomic<bool> removed = false;    // tells a worker that reads a page for it

 protected:
  // No function is virtual, because every subscriber would pay for the pointer.
  explicit Subscription(Kind its_kind) : kind(its_kind) {}
  ~Subscription() = default;
};
using SubscriptionPtr = std::shared_ptr<Subscription>;

}  // namespace kalamdb::live

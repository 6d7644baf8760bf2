// Bytes that wait for a socket. Small pieces are joined, large and shared ones are sent from where
// they lie.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/send_memory.h"
#include "net/transport.h"

namespace kalamdb::net {

// Holds no memory while empty.
class OutputQueue {
  struct State;

 public:
  // The memory of a few short queues that have drained. One thread lends it to its queues in turn.
  class Spares {
   public:
    Spares();
    ~Spares();
    void Clear();

   private:
    friend class OutputQueue;
    std::array<std::unique_ptr<State>, 16> states_;
    size_t count_ = 0;
  };

  OutputQueue();
  ~OutputQueue();
  OutputQueue(OutputQueue&& other) noexcept;
  OutputQueue& operator=(OutputQueue&& other) noexcept;

  void Append(std::string_view bytes, Spares* spares = nullptr);
  void AppendOwned(std::string bytes);
  void AppendShared(std::shared_ptr<const std::string> bytes);
  // Takes all bytes of `other`, which has sent none of them.
  void AppendQueue(OutputQueue other);
  [[nodiscard]] bool empty() const { return state_ == nullptr; }
  [[nodiscard]] size_t bytes() const;
  // With the sent part of the first piece, which stays in memory until all of it is sent.
  [[nodiscard]] size_t held_bytes() const;
  // Counts what the queue holds now in `memory`, until it is sent. Call it after appending. Shared
  // pieces are left to their makers. `memory` may be null.
  void ChargeTo(SendMemory* memory);
  [[nodiscard]] bool charged() const;

  enum class Outcome : uint8_t { kDrained, kBlocked, kFailed };
  // Writes until all is taken or the transport is full. `sent`: bytes taken by this call.
  Outcome Flush(Transport* transport, size_t* sent, Spares* spares = nullptr);
  void Clear();

 private:
  // Gives up the state, whose bytes are all sent.
  void Recycle(Spares* spares);

  std::unique_ptr<State> state_;
};

}  // namespace kalamdb::net

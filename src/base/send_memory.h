// Counts the bytes that live queries have made for their clients and that no socket has taken yet:
// pages, encoded changes and the queues of connections
// (docs/decisions/048-one-bound-for-unsent-bytes.md).
//
// This class refuses nothing, because the size of a message is known only when the message exists.
// Code that makes messages checks full() first, so each thread exceeds the limit by at most one
// message.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace kalamdb {

// Thread-safe. It outlives its charges.
class SendMemory {
 public:
  // A connection may still get so much when the memory is full: slow readers then do not stop the
  // ordinary changes of others.
  static constexpr size_t kSmallBytes = 4 << 10;

  // The bytes of one holder; the destructor gives them back. One thread at a time.
  class Charge {
   public:
    Charge() = default;  // counts nowhere
    explicit Charge(SendMemory* memory) : memory_(memory) {}
    Charge(Charge&& other) noexcept
        : memory_(std::exchange(other.memory_, nullptr)), bytes_(std::exchange(other.bytes_, 0)) {}
    Charge& operator=(Charge&& other) noexcept {
      std::swap(memory_, other.memory_);
      std::swap(bytes_, other.bytes_);
      return *this;
    }
    ~Charge() { Set(0); }

    [[nodiscard]] bool counts() const { return memory_ != nullptr; }
    void Set(uint64_t bytes) {
      if (memory_ == nullptr || bytes == bytes_) return;
      memory_->used_.fetch_add(bytes - std::exchange(bytes_, bytes), std::memory_order_relaxed);
    }
    [[nodiscard]] bool MemoryFull() const { return counts() && memory_->full(); }
    // Whether the memory would be full without this holder too.
    [[nodiscard]] bool OthersFillMemory() const {
      return counts() && memory_->used() - bytes_ >= memory_->limit_;
    }

   private:
    SendMemory* memory_ = nullptr;
    uint64_t bytes_ = 0;
  };

  explicit SendMemory(uint64_t limit) : limit_(limit) {}

  [[nodiscard]] uint64_t limit() const { return limit_; }
  [[nodiscard]] uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool full() const { return used() >= limit_; }
  // What a connection or a subscription may hold now, when it may hold `usual` bytes otherwise.
  [[nodiscard]] uint64_t Allowance(uint64_t usual) const {
    return usual > kSmallBytes && full() ? kSmallBytes : usual;
  }

  // Bytes that count once, however many queues hold them.
  std::shared_ptr<const std::string> Share(std::string bytes);

 private:
  const uint64_t limit_;
  std::atomic<uint64_t> used_{0};
};

}  // namespace kalamdb

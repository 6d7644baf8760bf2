// The body of a request on its way from the I/O thread to workers, while it arrives. No worker
// waits for the client: one comes when there are bytes, and goes when it has read them.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory_share.h"
#include "server/reply_channel.h"
#include "workers/worker_pool.h"

namespace kalamdb::server {

// Workers call it, one at a time. A worker also destroys it, unless no worker is available.
class BodyReader {
 public:
  virtual ~BodyReader() = default;
  // An answer refuses the request; nothing more is read then.
  virtual std::optional<Response> Read(std::string_view bytes) = 0;
  // The body has ended. The reader must make sure that `channel` gets an answer.
  virtual void Finish(const std::shared_ptr<ReplyChannel>& channel) = 0;
};

// All calls are for the loop's thread.
class BodyStream final : public std::enable_shared_from_this<BodyStream> {
 public:
  // The connection stops reading while this many bytes wait for a worker, or this part of the memory
  // for requests. The worker holds as much again.
  static constexpr size_t kWaitingBytes = 256 << 10, kPartOfMemory = 16;

  // `workers` outlives the loop. `memory`: an empty share. `busy`: the answer when no memory or
  // no worker is to be had.
  BodyStream(std::unique_ptr<BodyReader> reader, workers::WorkerPool* workers, std::string account,
             MemoryShare memory, Response busy);
  ~BodyStream();

  // Before the first byte. `wake` is called on `loop` when there is room again, or a refusal.
  void Open(std::shared_ptr<IoLoop> loop, std::function<void()> wake);
  void Append(std::string bytes);
  // If it returns true, `wake` is called once there is room.
  bool IsFull();
  std::optional<Response> TakeRefusal();
  // Call Finish when the body is complete, or else Cancel. Cancel does nothing after Finish.
  void Finish(std::shared_ptr<ReplyChannel> channel);
  void Cancel() noexcept;

 private:
  // False: no worker takes it.
  bool Submit();
  // Submits a job unless one is queued or running. False: no worker takes it.
  bool Schedule();
  void Work();
  // False: there is nothing left to do.
  bool Step();
  void Wake();

  std::unique_ptr<BodyReader> reader_;  // of the worker; null once it is done
  workers::WorkerPool* const workers_;
  const std::string account_;
  const Response busy_;
  std::shared_ptr<IoLoop> loop_;
  std::function<void()> wake_;  // of the loop's thread

  std::mutex mutex_;
  // --- under mutex_
  std::vector<std::string> pieces_;
  MemoryShare memory_;  // of pieces_
  std::optional<Response> refusal_;
  std::shared_ptr<ReplyChannel> channel_;  // from Finish until a worker takes it
  bool working_ = false;
  bool waits_for_room_ = false;
  bool dropped_ = false;  // refused or cancelled: the reader gets nothing more
  bool finished_ = false;
};

}  // namespace kalamdb::server

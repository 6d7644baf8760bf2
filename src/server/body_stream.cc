#include "server/body_stream.h"

#include <algorithm>
#include <utility>

namespace kalamdb::server {

BodyStream::BodyStream(std::unique_ptr<BodyReader> reader, workers::WorkerPool* workers,
                       std::string account, MemoryShare memory, Response busy)
    : reader_(std::move(reader)),
      workers_(workers),
      account_(std::move(account)),
      busy_(std::move(busy)),
      memory_(std::move(memory)) {}

BodyStream::~BodyStream() {
  if (channel_ != nullptr) channel_->Abandon();  // the pool has ended
}

void BodyStream::Open(std::shared_ptr<IoLoop> loop, std::function<void()> wake) {
  loop_ = std::move(loop);
  wake_ = std::move(wake);
}

void BodyStream::Append(std::string bytes) {
  if (bytes.empty()) return;
  std::unique_lock lock(mutex_);
  if (dropped_) return;
  if (memory_.Resize(memory_.bytes() + bytes.capacity() + sizeof bytes)) {
    pieces_.push_back(std::move(bytes));
    lock.unlock();
    if (Schedule()) return;
    lock.lock();
  }
  if (!std::exchange(dropped_, true)) refusal_ = busy_;
}

bool BodyStream::IsFull() {
  const std::lock_guard lock(mutex_);
  return waits_for_room_ =
             memory_.bytes() >= std::min<uint64_t>(kWaitingBytes, memory_.limit() / kPartOfMemory);
}

std::optional<Response> BodyStream::TakeRefusal() {
  const std::lock_guard lock(mutex_);
  return std::exchange(refusal_, std::nullopt);
}

void BodyStream::Finish(std::shared_ptr<ReplyChannel> channel) {
  wake_ = nullptr;
  std::unique_lock lock(mutex_);
  finished_ = true;
  channel_ = channel;
  lock.unlock();
  if (Schedule()) return;
  channel_ = nullptr;  // no worker looks at it
  channel->Complete(Response(busy_));
}

void BodyStream::Cancel() noexcept {
  wake_ = nullptr;
  std::unique_lock lock(mutex_);
  if (finished_) return;
  finished_ = dropped_ = true;
  lock.unlock();
  try {
    Schedule();
  } catch (const std::exception&) {
    // The reader ends with this object.
  }
}

bool BodyStream::Submit() {
  workers::Job job;
  job.account = account_;
  job.what = "reading a request";
  job.run = [self = shared_from_this()] { self->Work(); };
  return workers_->Submit(std::move(job)) == workers::WorkerPool::Admission::kTaken;
}

bool BodyStream::Schedule() {
  std::unique_lock lock(mutex_);
  if (std::exchange(working_, true)) return true;
  lock.unlock();
  if (Submit()) return true;
  lock.lock();
  return working_ = false;
}

// After each step the job queues again, so that the account's other uploads get a turn. If the
// queue is full, it goes on.
void BodyStream::Work() {
  while (Step() && !Submit()) {
  }
}

bool BodyStream::Step() {
  std::unique_lock lock(mutex_);
  const std::vector<std::string> pieces = std::exchange(pieces_, {});
  const MemoryShare memory = memory_.Take();
  const std::shared_ptr<ReplyChannel> channel = std::move(channel_);
  const bool dropped = dropped_, wakes = std::exchange(waits_for_room_, false);
  std::optional<Response> refusal;
  if (channel != nullptr) refusal = std::exchange(refusal_, std::nullopt);
  lock.unlock();
  try {
    if (wakes) Wake();
    for (const std::string& piece : pieces) {
      if (!dropped && !refusal) refusal = reader_->Read(piece);
    }
    if (channel != nullptr && !dropped && !refusal) reader_->Finish(channel);
  } catch (const std::exception&) {
    refusal = busy_;
  }
  // The reader deletes its temporary files before the client gets the answer.
  if (dropped || refusal || channel != nullptr) reader_.reset();
  if (channel != nullptr) {
    if (dropped || refusal) channel->Complete(refusal.value_or(busy_));
    return false;
  }
  const bool refuses = refusal.has_value();
  lock.lock();
  if (refuses) {
    dropped_ = true;
    refusal_ = std::move(refusal);
  }
  const bool more = working_ =
      !pieces_.empty() || channel_ != nullptr || (dropped_ && reader_ != nullptr);
  lock.unlock();
  if (refuses) Wake();
  return more;
}

void BodyStream::Wake() {
  loop_->Post([self = shared_from_this()] {
    // A copy, for the call may end the stream.
    if (const std::function<void()> wake = self->wake_) wake();
  });
}

}  // namespace kalamdb::server

// Waiting, reading, writing and ending of one socket.
#include "server/stream.h"

#include <linux/sockios.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

#include "server/server_context.h"

namespace kalamdb::server {

namespace {
// Of the buffer for answers, when it is empty.
constexpr size_t kKeepAnswersCapacity = 131072;
// Longer answers are not worth the copy that holding them takes.
constexpr size_t kMostHeldBytes = 4096;
// How long a client may read nothing while other clients wait for the memory of its queue.
constexpr int64_t kStalledMillis = 2000;
// What a client has to read within one send deadline, if that does not free its socket.
constexpr int kLeastReadBytes = 64 << 10;

// The bytes in the kernel's buffer that the client has not confirmed. They show whether it reads:
// the socket takes more only when a third of its buffer is free, which may be some MiB.
int UnconfirmedBytes(int fd) {
  int bytes = 0;
  return ioctl(fd, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}
}  // namespace

struct Stream::SendDeadline final : Deadline {
  explicit SendDeadline(Stream* s) : stream(s) {}
  void OnDeadline(DeadlineClass) override {
    Stream* s = stream;
    s->Guard([s] { s->OnSendStalled(); });
  }
  Stream* const stream;
  const int64_t blocked_millis = IoLoop::NowMillis();  // since when the socket is full
  int64_t progress_millis = blocked_millis;            // when the client was last seen to read
  int unconfirmed = 0;                                 // bytes in the kernel's buffer then
  int unconfirmed_when_armed = 0;
};

Stream::Stream(IoLoop* loop, net::Transport transport, const IpAddress& peer)
    : loop_(loop), peer_(peer), transport_(std::move(transport)) {
  loop_->Add(this);
}

Stream::~Stream() = default;

bool Stream::Open(bool handed_over) {
  net::Poller& poller = loop_->poller();
  if (handed_over ? poller.Hand(fd(), this) : poller.Add(fd(), this)) return true;
  Close();
  return false;
}

void Stream::Close() {
  if (closed_) return;
  closed_ = true;
  DisarmRead();
  if (send_deadline_) loop_->Disarm(send_deadline_.get());
  send_deadline_.reset();
  queue_.Clear();
  OnClose();
  transport_.Close();
  loop_->Remove(this);
}

net::Transport Stream::Release() {
  closed_ = true;
  DisarmRead();
  if (send_deadline_) loop_->Disarm(send_deadline_.get());
  net::Transport transport = std::move(transport_);
  loop_->Remove(this);
  return transport;
}

ssize_t Stream::Receive(char* buffer, size_t size) {
  bool more = false;
  const ssize_t n = transport_.Receive(buffer, size, &more);
  // The end of the stream may have come with the last bytes.
  if (n == 0 || (n > 0 && !more && !peer_ended_)) readable_ = false;
  return n;
}

void Stream::WaitReadable() {
  if (wants_read_ || closed_) return;
  wants_read_ = true;
  if (readable_ && !in_read_list_) {
    loop_->ReadSoon(this);
  }
}

void Stream::Yield() {
  if (!in_read_list_) loop_->ReadSoon(this);
  yielded_ = true;
}

void Stream::OnEvents(uint32_t events) {
  if (closed_) return;
  constexpr uint32_t kEnded = EPOLLRDHUP | EPOLLHUP | EPOLLERR;
  if (events & kEnded) peer_ended_ = true;
  // Either direction of an encrypted connection can wait for the other.
  if (encrypted()) events |= EPOLLIN | EPOLLOUT;
  if (events & (EPOLLIN | kEnded)) readable_ = true;
  Guard([&] {
    if (blocked_ && (events & (EPOLLOUT | EPOLLHUP | EPOLLERR))) Flush();
    if ((events & kEnded) && !closed_) OnPeerEnded();
    if (!in_read_list_) ContinueReading();  // a queued stream keeps its place
  });
  loop_->SendHeldIfDue();
}

void Stream::ContinueReading() {
  if (std::exchange(yielded_, false) && !closed_) {
    if (std::exchange(drain_unreported_, false) && !blocked_) OnDrained();
    if (!closed_) OnResume();
    if (in_read_list_) return;
  }
  if (closed_ || !wants_read_ || !readable_) return;
  if (transport_.shaking_hands()) return loop_->QueueHandshake(this);
  Read();
}

void Stream::Read() {
  wants_read_ = false;
  loop_->WatchStranger(this);
  if (!lingering_) return OnReadable();
  // Whatever still comes is dropped, a bounded amount per turn.
  const ssize_t n = Receive(loop_->scratch(), IoLoop::kScratchBytes);
  if (n < 0) return Close();
  WaitReadable();
}

bool Stream::Flush() {
  if (closed_) return false;
  size_t sent = 0;
  const net::OutputQueue::Outcome outcome = queue_.Flush(&transport_, &sent, loop_->spare_queues());
  if (outcome == net::OutputQueue::Outcome::kFailed) {
    Close();
    return false;
  }
  if (outcome == net::OutputQueue::Outcome::kBlocked) {
    if (!send_deadline_) send_deadline_ = std::make_unique<SendDeadline>(this);
    if (sent > 0) send_deadline_->progress_millis = IoLoop::NowMillis();
    if (!blocked_ || sent > 0) ArmSend();
    blocked_ = true;  // an edge tells when the socket takes more
  } else if (blocked_) {
    blocked_ = false;
    if (send_deadline_) loop_->Disarm(send_deadline_.get());
    send_deadline_.reset();
    // The caller may be in the middle of other work, and no further EPOLLOUT will resume this
    // stream. So the loop calls OnDrained and OnResume later.
    drain_unreported_ = true;
    Yield();
  }
  if (sent > 0) OnProgress();
  return !closed_;
}

void Stream::ArmSend() {
  send_deadline_->unconfirmed_when_armed = UnconfirmedBytes(fd());
  loop_->Arm(send_deadline_.get(), send_class_);
}

void Stream::CloseUnlessReading() {
  const int read = send_deadline_->unconfirmed_when_armed - UnconfirmedBytes(fd());
  read >= kLeastReadBytes ? ArmSend() : Close();
}

bool Stream::FlushAnswers() {
  std::string& out = loop_->answers();
  if (out.empty()) return !closed();
  size_t sent = 0;
  bool broken = closed();
  if (!broken && queue_.empty()) {
    const ssize_t n = SendNow(out);
    broken = n < 0;
    if (!broken) sent = static_cast<size_t>(n);
  }
  if (!broken && sent < out.size()) queue_.Append(std::string_view(out).substr(sent));
  out.clear();
  if (out.capacity() > kKeepAnswersCapacity) std::string().swap(out);
  if (broken) {
    Close();
    return false;
  }
  return queue_.empty() || Flush();
}

void Stream::SendAnswers() {
  std::string& out = loop_->answers();
  const bool may_hold = !out.empty() && out.size() <= kMostHeldBytes && !closed_ &&
                        queue_.empty() && loop_->holds_answers();
  if (!may_hold && !held_) {
    if (FlushAnswers()) ChooseWait();
    return;
  }
  queue_.Append(out, loop_->spare_queues());
  out.clear();
  wants_read_ = false;  // what comes next may close the socket or hand it over
  if (!std::exchange(held_, true)) loop_->HoldAnswers(this);
}

void Stream::SendHeld() {
  held_ = false;
  if (Flush()) ChooseWait();
}

bool Stream::IsSlowReader(int64_t now_millis) {
  if (!send_deadline_ || !queue_.charged()) return false;
  const int unconfirmed = UnconfirmedBytes(fd());
  if (std::exchange(send_deadline_->unconfirmed, unconfirmed) != unconfirmed) {
    send_deadline_->progress_millis = now_millis;
  }
  const auto seconds = static_cast<uint64_t>(now_millis - send_deadline_->blocked_millis) / 1000;
  return now_millis - send_deadline_->progress_millis >= kStalledMillis ||
         seconds >= loop_->context()->config.websocket.slow_client_secs;
}

void Stream::Expired(DeadlineClass which) {
  // A client cannot read an explanation before its handshake is complete.
  if (which == DeadlineClass::kLinger || transport_.shaking_hands()) return Close();
  Guard([&] { OnReadDeadline(which); });
}

void Stream::Linger() {
  if (lingering_ || closed_) return;
  if (loop_->context()->changes_role()) return Close();
  lingering_ = true;
  transport_.EndSending();
  ArmRead(DeadlineClass::kLinger);
  WaitReadable();
}

}  // namespace kalamdb::server

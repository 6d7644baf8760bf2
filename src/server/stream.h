// What every connection has: a socket on its loop, a queue of unsent bytes, one deadline for
// reading and one for writing.
//
// A stream lives on its loop's thread only. It is counted by references: the loop holds one until
// the end of the turn in which it was closed, each place in the loop's lists another.
#pragma once

#include "net/client_address.h"
#include "net/output_queue.h"
#include "net/poller.h"
#include "net/transport.h"
#include "server/deadlines.h"
#include "server/io_loop.h"

namespace kalamdb::server {

class Stream : private Deadline, private net::Pollable {
 public:
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void Ref() { ++references_; }
  void Unref() {
    if (--references_ == 0) delete this;
  }
  // End of the loop turn in which FlushSoon was called.
  virtual void FlushTurn() {}
  // The server ends: finish soon.
  virtual void OnShutdown() = 0;
  // Whether the next server of a cluster's node can take the connection over.
  [[nodiscard]] virtual bool OutlivesServer() const { return false; }
  // Whether neither an account nor a node of the cluster is known to use it.
  [[nodiscard]] virtual bool IsStranger() const { return false; }
  // Ends the connection now. Safe to call again.
  void Close();
  [[nodiscard]] IoLoop* loop() const { return loop_; }
  [[nodiscard]] bool closed() const { return closed_; }
  [[nodiscard]] bool encrypted() const { return transport_.encrypted(); }
  // Runs a step of this stream. An exception (out of memory) closes only this connection. A stream
  // that is closed meanwhile stays alive until the end of the loop's turn.
  template <typename Step>
  void Guard(const Step& step) {
    try {
      step();
    } catch (const std::exception& e) {
      loop_->ReportFailure(e.what());
      Close();
    }
  }

 protected:
  // Keeps the stream for the time of a block.
  class Hold {
   public:
    explicit Hold(Stream* stream) : stream_(stream) { stream->Ref(); }
    ~Hold() { stream_->Unref(); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    Stream* const stream_;
  };

  Stream(IoLoop* loop, net::Transport transport, const IpAddress& peer);
  virtual ~Stream();
  // Registers with the loop; false: it cannot be watched, and is closed.
  bool Open(bool handed_over = false);

  // For OnSendStalled: a client that reads slowly gets another period.
  void CloseUnlessReading();

  // --- events
  virtual void OnReadable() = 0;
  // When peer_ended() becomes true, also if the stream does not read at that time.
  virtual void OnPeerEnded() {}
  // Others had their turn after Yield, or the queue has drained.
  virtual void OnResume() {}
  // The queue was blocked and is empty now, whoever flushed it. OnResume follows.
  virtual void OnDrained() {}
  virtual void OnReadDeadline(DeadlineClass which) = 0;
  // The socket took nothing for the duration of `send_class_`.
  virtual void OnSendStalled() = 0;
  // The kernel took bytes; the queue holds `queue_.bytes()` now.
  virtual void OnProgress() {}
  // Decides what the connection waits for next. It may be called twice, and after Close.
  virtual void ChooseWait() {}
  // Once, from Close.
  virtual void OnClose() = 0;

  // --- for derived classes
  [[nodiscard]] int fd() const { return transport_.fd(); }
  // As Transport::Send; nothing may be queued.
  ssize_t SendNow(std::string_view bytes) {
    const iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
    return transport_.Send(&piece, 1);
  }
  // Bytes read, 0 when nothing is there now, -1 at the end of the stream, -2 on errors.
  ssize_t Receive(char* buffer, size_t size);
  void WaitReadable();
  // Nothing is read until OnResume, which comes when the loop has time for backlogs.
  void Yield();
  // The peer has closed its side. Bytes that it sent before may still be unread.
  [[nodiscard]] bool peer_ended() const { return peer_ended_; }
  [[nodiscard]] bool yielded() const { return yielded_; }
  // It was a stranger at a time when memory was short.
  [[nodiscard]] bool watched() const { return watched_; }
  // False when the connection broke; it is closed then.
  bool Flush();
  // Sends what this pass has written into the loop's buffer for answers; likewise.
  bool FlushAnswers();
  // The same, and then ChooseWait. Both may come a moment later, when the loop has served some more
  // connections that are ready (IoLoop::HoldAnswers). For the end of a pass over input.
  void SendAnswers();
  // A pass sends its answers together, up to this.
  static constexpr size_t kFlushAnswersAt = 65536;
  [[nodiscard]] bool blocked() const { return blocked_; }
  void ArmRead(DeadlineClass which) { loop_->Arm(this, which); }
  void DisarmRead() { loop_->Disarm(this); }
  [[nodiscard]] DeadlineClass read_deadline() const { return armed_for(); }
  // Sends FIN and reads until the peer ends too or the time for it is over, so that the peer gets
  // to read the last answer.
  void Linger();
  [[nodiscard]] bool lingering() const { return lingering_; }
  // What follows is encrypted. Nothing may be queued.
  void Encrypt(std::unique_ptr<net::TlsSession> tls) { transport_.Encrypt(std::move(tls)); }
  // Takes the socket out; the stream counts as closed and OnClose is not called.
  net::Transport Release();

  IoLoop* const loop_;
  const IpAddress peer_;
  DeadlineClass send_class_ = DeadlineClass::kSend;
  net::OutputQueue queue_;

 private:
  friend class IoLoop;
  // Exists only while the socket is full.
  struct SendDeadline;
  void ArmSend();

  void OnDeadline(DeadlineClass which) final { Expired(which); }
  void OnEvents(uint32_t events) final;
  void Expired(DeadlineClass which);
  // Goes on reading if it is wanted and there may be something.
  void ContinueReading();
  void Read();
  void SendHeld();
  // Whether it holds memory that live queries wait for, and gives it back too slowly.
  bool IsSlowReader(int64_t now_millis);

  net::Transport transport_;
  Stream* prev_ = nullptr;  // of the loop's list
  Stream* next_ = nullptr;
  std::unique_ptr<SendDeadline> send_deadline_;
  uint32_t references_ = 1;
  bool closed_ = false;
  bool wants_read_ = false;
  bool yielded_ = false;
  bool readable_ = false;  // recv has not said yet that nothing is there
  bool peer_ended_ = false;
  bool blocked_ = false;
  bool drain_unreported_ = false;  // OnDrained is due
  bool lingering_ = false;
  bool held_ = false;     // the queue has answers that the loop sends in a moment
  bool watched_ = false;  // see IoLoop::WatchStranger
  bool in_flush_list_ = false;
  bool in_read_list_ = false;  // or in the loop's queue of handshakes
};

}  // namespace kalamdb::server

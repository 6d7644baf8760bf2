// One I/O thread: the connections that live on it, their deadlines, and the way in for other
// threads.
//
// A turn: wait -> events -> streams that had more to read, for a slice of time
//         -> what other threads posted -> deadlines
//         -> unless requests go first: what was posted for later, flush what was queued, for a
//            slice of time -> let go of what was closed
//
// HTTP answers are written where they arise; what waits for the slices are WebSocket messages, so
// that a burst of them to thousands of subscribers keeps nobody else waiting (fan_out_share.h).
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/latency_histogram.h"
#include "base/sha256.h"
#include "live_api/loop.h"
#include "net/client_address.h"
#include "net/known_heads.h"
#include "net/output_queue.h"
#include "net/poller.h"
#include "server/deadlines.h"
#include "server/fan_out_share.h"
#include "server/open_sockets.h"

namespace kalamdb::server {

struct ServerContext;
class ReplyChannel;
class Stream;

// The protocol of a port.
enum class Wire : uint8_t { kHttp, kPostgres };

class IoLoop final : public live::Loop, public std::enable_shared_from_this<IoLoop> {
 public:
  IoLoop(int index, ServerContext* context);
  ~IoLoop() override;
  IoLoop(const IoLoop&) = delete;
  IoLoop& operator=(const IoLoop&) = delete;

  void Start();
  // Ends the thread; connections still there are dropped. Not from the loop's own thread.
  void StopAndJoin();
  // After that: the connections that wait for the next server.
  std::vector<ParkedConnection> TakeParked() { return std::move(parked_); }

  // --- any thread
  [[nodiscard]] int index() const override { return index_; }
  void Post(std::function<void()> f) override;
  void PostLater(std::function<void()> f) override;
  void PostAfter(int64_t millis, std::function<void()> f) override;  // the loop's thread only
  // The channel has something to deliver on this loop.
  bool PostReply(std::shared_ptr<ReplyChannel> channel);  // false: the loop has stopped
  [[nodiscard]] bool InThread() const { return std::this_thread::get_id() == thread_id_; }
  [[nodiscard]] size_t connections() const { return connections_.load(std::memory_order_relaxed); }
  [[nodiscard]] uint64_t requests() const { return requests_.load(std::memory_order_relaxed); }
  // Returns once no connection is left or `millis` passed.
  bool WaitUntilEmpty(int64_t millis);

  // --- the loop's thread
  [[nodiscard]] ServerContext* context() const { return context_; }
  [[nodiscard]] net::Poller& poller() { return poller_; }
  void CountRequest();
  void DropSlowReaders() override;
  void PostFlushed(std::function<void()> f) override { after_dirty_.push_back(std::move(f)); }
  // The delays from a commit to the return of the write() that sent its changes. The loop's thread
  // records them.
  LatencyHistogram& live_delays() { return live_delays_; }
  // Takes over a connection that was accepted for `wire`. `open`: how many others the server has.
  void Adopt(int fd, const IpAddress& peer, Wire wire, size_t open);
  void Park(ParkedConnection connection);
  void Add(Stream* stream);
  // Its reference ends with the turn: events of this turn may still name it.
  void Remove(Stream* stream);
  // Tells every connection that the server ends, or only those that cannot outlive it.
  void BeginShutdown(bool sessions_only = false);
  void Arm(Deadline* d, DeadlineClass which);
  void Disarm(Deadline* d) { deadlines_.Disarm(d); }
  Deadlines& deadlines() { return deadlines_; }
  // Calls stream->FlushTurn() at the end of the turn, or of one of the next when many wait.
  void FlushSoon(Stream* stream);
  // Lets the stream take the next step of its TLS handshake after those that asked before it. A
  // step can take a millisecond, so a turn has one, and the requests of others come between two
  // steps.
  void QueueHandshake(Stream* stream);
  // Call it when the stream may have taken more memory. A stranger can hold some 100 KiB with a TLS
  // handshake, half a request or unread answers, and no account pays for that. So while memory is
  // short, only the last few strangers that were active stay connected.
  void WatchStranger(Stream* stream);
  // Resumes reading in one of the next turns. A stream must not be in this list twice.
  void ReadSoon(Stream* stream);
  [[nodiscard]] static int64_t NowMillis();
  // The read buffer that all connections of the loop share. Only its pages that were used take
  // memory.
  static constexpr size_t kScratchBytes = 65536;
  [[nodiscard]] char* scratch() const { return scratch_; }
  net::KnownHeads& heads() { return heads_; }
  net::OutputQueue::Spares* spare_queues() { return &spare_queues_; }
  LastDigest* last_token() { return &last_token_; }
  // Answers on their way out of one pass over a connection's requests. `driver` is the stream that
  // uses it.
  std::string& answers() { return answers_; }
  Stream* driver = nullptr;
  // While the loop hands out events or replies, streams leave short answers in their queues, and
  // the loop sends those of several in a row. A client that sleeps is then woken once for all of
  // its connections.
  [[nodiscard]] bool holds_answers() const { return holding_ && held_count_ < held_.size(); }
  void HoldAnswers(Stream* stream);
  // Between two events or replies.
  void SendHeldIfDue();
  // Something threw while a connection was served: what it left in the loop's buffer is dropped.
  void ReportFailure(std::string_view what);
  // "date: ...\r\n", of this second.
  const std::string& date_header();
  // Gives pages back that idle connections do not need.
  void ReleaseMemory();

 private:
  // Closes the oldest connection of the first of these classes that has one. False: none has.
  bool CloseOldest(std::initializer_list<DeadlineClass> classes);
  void Run();
  void Turn();
  void GatherAnswers();
  // Runs a posted call and catches its exceptions.
  template <typename Step>
  void Guard(const Step& step);
  // Likewise, and sends the answers that streams have held meanwhile.
  template <typename Step>
  void HoldingAnswers(const Step& step);
  std::shared_ptr<ReplyChannel> TakeReplies();  // the caller holds mutex_
  void DeliverAll(std::shared_ptr<ReplyChannel> first);
  [[nodiscard]] int MillisToWait() const;
  // Of the next deadline or delayed call.
  [[nodiscard]] int64_t NextTime() const;
  void Wake();
  void Drain();
  void RunLater();
  void RunDelayed(int64_t now);
  // Whether WebSocket work is waiting for its time slice.
  [[nodiscard]] bool FanOutWaits() const;
  void NoteRequest();
  void SendHeld();
  void ContinueReading();
  void ContinueHandshake();
  // Those that took their memory before it became short.
  void CloseSilentStrangers();
  void FlushDirty();
  void ReleaseClosed();

  const int index_;
  ServerContext* const context_;
  net::Poller poller_;
  std::thread thread_;
  std::thread::id thread_id_;

  std::mutex mutex_;
  std::condition_variable emptied_;
  std::vector<std::function<void()>> posted_;  // under mutex_
  std::vector<std::function<void()>> later_;   // under mutex_
  // Replies to deliver, in order, linked so that handing one over takes no memory.
  std::shared_ptr<ReplyChannel> first_reply_;  // under mutex_
  ReplyChannel* last_reply_ = nullptr;         // under mutex_
  bool stopped_ = false;                       // under mutex_
  std::atomic<bool> woken_{false};             // set under mutex_
  std::atomic<bool> has_later_{false};         // set under mutex_

  std::vector<ParkedConnection> parked_;
  Deadlines deadlines_;
  std::multimap<int64_t, std::function<void()>> delayed_;  // by their time
  Stream* first_stream_ = nullptr;
  std::atomic<size_t> connections_{0};
  std::atomic<uint64_t> requests_{0};
  // Each place holds a reference.
  std::vector<Stream*> unread_;
  std::list<Stream*> handshakes_;
  std::vector<Stream*> strangers_;  // of WatchStranger, the oldest first; all are open
  int64_t swept_millis_ = 0;        // by CloseSilentStrangers
  // Since that sweep, some strangers have been read while memory was not short.
  bool has_unwatched_strangers_ = false;
  Stream* first_closed_ = nullptr;
  // Streams whose answers wait. They need no reference: they are sent before the turn frees any.
  std::array<Stream*, 16> held_{};
  size_t held_count_ = 0;
  int64_t held_since_micros_ = 0;
  bool holding_ = false;
  // To be flushed: those whose round goes on, from `next_to_flush_` on, and those of the next one.
  std::vector<Stream*> flushing_, dirty_;
  size_t next_to_flush_ = 0;
  std::vector<std::function<void()>> after_flushing_, after_dirty_;
  FanOutShare share_;
  bool running_ = true;
  LatencyHistogram live_delays_;
  char* scratch_ = nullptr;
  net::KnownHeads heads_;
  net::OutputQueue::Spares spare_queues_;
  LastDigest last_token_;
  std::string answers_;
  std::string date_header_;
  int64_t date_second_ = -1;
  int64_t next_report_millis_ = 0;
};

}  // namespace kalamdb::server

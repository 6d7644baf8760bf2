// The loop of an I/O thread.
#include "server/io_loop.h"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>

#include "base/process_memory.h"
#include "server/file_budget.h"
#include "server/http_connection.h"
#include "server/protection.h"
#include "server/reply_channel.h"
#include "server/response.h"
#include "server/server_context.h"
#include "server/stream.h"

namespace kalamdb::server {

namespace {

// How long a turn serves streams that have more input than one read or one InputTurn takes.
constexpr int64_t kBacklogSliceMicros = 1000;
// Deadlines are met late by up to this, so that one wake-up serves many.
constexpr int64_t kTimerGridMillis = 32;
// Lists are reused in the next turn unless a burst has grown them beyond this size.
constexpr size_t kKeptEntries = 256;
// WebSockets are written for so long before the loop looks at its other work.
constexpr int64_t kFlushSliceMicros = 200;
constexpr size_t kFlushesBetweenLooks = 8;
// An answer that has waited so long is sent as soon as the loop is done with the current stream.
constexpr int64_t kHoldMicros = 200;
// Between two log lines about exceptions.
constexpr int64_t kReportPauseMillis = 1000;

template <typename T>
void GiveBack(std::vector<T>* used, std::vector<T>* list) {
  used->clear();
  if (list->empty() && used->capacity() <= kKeptEntries) list->swap(*used);
}

}  // namespace

IoLoop::IoLoop(int index, ServerContext* context) : index_(index), context_(context) {
  const ServerConfig& c = context->config;
  auto seconds = [&](DeadlineClass which, uint64_t n) {
    deadlines_.set_duration(which, static_cast<int64_t>(std::min<uint64_t>(n, 1U << 30)) * 1000);
  };
  seconds(DeadlineClass::kFirstByte, c.performance.client_request_timeout);
  seconds(DeadlineClass::kRequest, c.performance.client_request_timeout);
  seconds(DeadlineClass::kStrangerRequest, c.performance.client_request_timeout);
  seconds(DeadlineClass::kKeepAlive, c.performance.keepalive_timeout);
  seconds(DeadlineClass::kNodeIdle, c.performance.keepalive_timeout);
  seconds(DeadlineClass::kNodeProof, 1);
  seconds(DeadlineClass::kSend, 10);
  seconds(DeadlineClass::kLinger, c.performance.client_disconnect_timeout);
  seconds(DeadlineClass::kSocketAuth, c.websocket.auth_timeout_secs);
  seconds(DeadlineClass::kSocketIdle, c.websocket.client_timeout_secs);
  seconds(DeadlineClass::kSocketPong, c.websocket.heartbeat_interval_secs);
  seconds(DeadlineClass::kSocketSlow, c.websocket.slow_client_secs);
  seconds(DeadlineClass::kSocketClose, 5);
  deadlines_.set_duration(DeadlineClass::kRelayCheck, 500);
  deadlines_.set_duration(DeadlineClass::kAcceptPause, 200);
  void* pages =
      mmap(nullptr, kScratchBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (pages == MAP_FAILED) throw std::bad_alloc();  // as for any other memory of the start
  scratch_ = static_cast<char*>(pages);
}

IoLoop::~IoLoop() { munmap(scratch_, kScratchBytes); }

void IoLoop::Start() {
  // The id is known before the thread runs anything, so that InThread needs no lock.
  std::lock_guard lock(mutex_);
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), fmt::format("io-{}", index_).c_str());
    {
      std::lock_guard started(mutex_);
    }
    Run();
  });
  thread_id_ = thread_.get_id();
}

void IoLoop::StopAndJoin() {
  if (!thread_.joinable()) return;
  Post([this] {
    Guard([this] {
      while (first_stream_) first_stream_->Close();
    });
    std::lock_guard lock(mutex_);
    stopped_ = true;
    running_ = false;
  });
  thread_.join();
  // Destroyed outside the lock: what they own may post.
  std::vector<std::function<void()>> posted, later;
  std::shared_ptr<ReplyChannel> replies;
  {
    std::lock_guard lock(mutex_);
    posted.swap(posted_);
    later.swap(later_);
    replies = TakeReplies();
  }
  // Their connections are gone. Workers that wait for room in one must be woken.
  DeliverAll(std::move(replies));
}

std::shared_ptr<ReplyChannel> IoLoop::TakeReplies() {
  last_reply_ = nullptr;
  return std::exchange(first_reply_, nullptr);
}

void IoLoop::DeliverAll(std::shared_ptr<ReplyChannel> first) {
  while (first) {
    const std::shared_ptr<ReplyChannel> reply = std::move(first);
    first = std::move(reply->next_in_loop_);
    Guard([&] { reply->Deliver(); });
    SendHeldIfDue();
  }
}

template <typename Step>
void IoLoop::Guard(const Step& step) {
  try {
    step();
  } catch (const std::exception& e) {
    ReportFailure(e.what());
  }
}

template <typename Step>
void IoLoop::HoldingAnswers(const Step& step) {
  holding_ = true;
  Guard(step);
  holding_ = false;
  SendHeld();
}

void IoLoop::ReportFailure(std::string_view what) {
  driver = nullptr;
  answers_.clear();
  const int64_t now = NowMillis();
  if (now < next_report_millis_) return;
  next_report_millis_ = now + kReportPauseMillis;
  context_->deps.log->Error("server", "a request was given up: {}", what);
}

void IoLoop::Run() {
  Logger::NeverBlockThisThread();
  while (running_) Guard([this] { Turn(); });
  // What is left in the lists is closed.
  while (!unread_.empty()) ContinueReading();
  while (!handshakes_.empty()) ContinueHandshake();
  while (!dirty_.empty() || !flushing_.empty()) FlushDirty();
  after_dirty_.clear();
  delayed_.clear();
  ReleaseClosed();
}

void IoLoop::Turn() {
  poller_.AnnounceWait();
  HoldingAnswers([this] {
    poller_.Wait(MillisToWait());
    GatherAnswers();
  });
  ContinueReading();
  ContinueHandshake();
  if (woken_.load()) Drain();
  if (const int64_t now = NowMillis(); NextTime() <= now) {
    deadlines_.Expire(now);
    RunDelayed(now);
  }
  if (!FanOutWaits()) {
    share_.Idle();
  } else if (!share_.Yields(context_->deps.clock->MonotonicMicros())) {
    RunLater();
    FlushDirty();
  }
  ReleaseClosed();
}

// Each burst of answers may have to wake a client. So under load the loop also serves the requests
// that have arrived meanwhile. It does not wait for any, and a lone answer leaves at once.
void IoLoop::GatherAnswers() {
  constexpr int kMostLooks = 4;
  size_t held = 1;
  for (int looks = 0; looks < kMostLooks && held_count_ > held; ++looks) {
    held = held_count_;
    poller_.Wait(0);
  }
}

void IoLoop::HoldAnswers(Stream* stream) {
  if (held_count_ == 0) held_since_micros_ = context_->deps.clock->MonotonicMicros();
  held_[held_count_++] = stream;
}

void IoLoop::SendHeldIfDue() {
  if (held_count_ == held_.size() ||
      (held_count_ != 0 &&
       context_->deps.clock->MonotonicMicros() - held_since_micros_ >= kHoldMicros)) {
    SendHeld();
  }
}

void IoLoop::SendHeld() {
  for (size_t i = 0; i < held_count_; ++i) held_[i]->Guard([s = held_[i]] { s->SendHeld(); });
  held_count_ = 0;
}

int IoLoop::MillisToWait() const {
  if (woken_.load() || !unread_.empty() || !handshakes_.empty()) return 0;
  // While requests have priority, the loop sleeps: the workers that answer them may need the core.
  if (FanOutWaits()) return share_.yielding() ? 1 : 0;
  const int64_t next = NextTime();
  if (next == INT64_MAX) return -1;
  const int64_t at = (next / kTimerGridMillis + 1) * kTimerGridMillis;
  return static_cast<int>(std::clamp<int64_t>(at - NowMillis(), 1, INT32_MAX));
}

int64_t IoLoop::NextTime() const {
  const int64_t next = deadlines_.Next();
  return delayed_.empty() ? next : std::min(next, delayed_.begin()->first);
}

void IoLoop::PostAfter(int64_t millis, std::function<void()> f) {
  delayed_.emplace(NowMillis() + millis, std::move(f));
}

void IoLoop::RunDelayed(int64_t now) {
  while (!delayed_.empty() && delayed_.begin()->first <= now) {
    const auto f = delayed_.extract(delayed_.begin());
    Guard(f.mapped());
  }
}

void IoLoop::Wake() {
  if (!woken_.exchange(true)) poller_.Wake();
}

bool IoLoop::FanOutWaits() const {
  return has_later_.load() || !dirty_.empty() || !flushing_.empty() || !after_dirty_.empty();
}

void IoLoop::NoteRequest() {
  if (share_.bursting()) share_.NoteRequest(context_->deps.clock->MonotonicMicros());
}

void IoLoop::PostLater(std::function<void()> f) {
  std::lock_guard lock(mutex_);
  if (stopped_) return;
  later_.push_back(std::move(f));
  if (!has_later_.exchange(true)) poller_.Wake();
}

void IoLoop::RunLater() {
  if (!has_later_.load()) return;
  std::vector<std::function<void()>> later;
  {
    std::lock_guard lock(mutex_);
    later.swap(later_);
    has_later_.store(false);
  }
  for (const auto& f : later) Guard(f);
  later.clear();
  std::lock_guard lock(mutex_);
  GiveBack(&later, &later_);
}

void IoLoop::Post(std::function<void()> f) {
  std::lock_guard lock(mutex_);
  if (stopped_) return;
  posted_.push_back(std::move(f));
  Wake();
}

bool IoLoop::PostReply(std::shared_ptr<ReplyChannel> channel) {
  std::unique_lock lock(mutex_);
  if (stopped_) return false;
  ReplyChannel* const posted = channel.get();
  (last_reply_ ? last_reply_->next_in_loop_ : first_reply_) = std::move(channel);
  last_reply_ = posted;
  if (woken_.load()) return true;
  // The loop would wake up only to wait for the lock. Once that is free, the loop may drop the
  // channel, which may be its last owner.
  const std::shared_ptr<IoLoop> self = posted->loop_;
  lock.unlock();
  Wake();
  return true;
}

void IoLoop::Drain() {
  std::vector<std::function<void()>> posted;
  std::shared_ptr<ReplyChannel> replies;
  {
    std::lock_guard lock(mutex_);
    posted.swap(posted_);
    replies = TakeReplies();
    woken_.store(false);
  }
  if (replies) NoteRequest();
  HoldingAnswers([&] { DeliverAll(std::move(replies)); });
  for (const auto& f : posted) Guard(f);
  // Destroyed outside the lock: what they own may post.
  posted.clear();
  std::lock_guard lock(mutex_);
  GiveBack(&posted, &posted_);
}

bool IoLoop::WaitUntilEmpty(int64_t millis) {
  std::unique_lock lock(mutex_);
  return emptied_.wait_for(lock, std::chrono::milliseconds(millis),
                           [this] { return connections_.load() == 0; });
}

void IoLoop::CountRequest() {
  requests_.store(requests_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  NoteRequest();
  if (context_->deps.activity) context_->deps.activity->Touch();
}

void IoLoop::Adopt(int fd, const IpAddress& peer, Wire wire, size_t open) {
  net::Socket socket(fd);
  if (wire == Wire::kPostgres ? !context_->serves() : context_->ends()) return;
  const bool crowded = open >= context_->max_sockets && !context_->changes_role() &&
                       !CloseOldest({DeadlineClass::kFirstByte, DeadlineClass::kKeepAlive,
                                     DeadlineClass::kStrangerRequest});
  // Clients that hold on to their refusals must not keep another node of the cluster out.
  if (crowded && open >= context_->max_sockets + kSocketsForRefusals / 2)
    CloseOldest({DeadlineClass::kLinger, DeadlineClass::kNodeProof});
  if (wire == Wire::kPostgres)
    return context_->deps.postgres->Begin(this, net::Transport(std::move(socket)), peer, crowded);
  std::unique_ptr<net::TlsSession> tls;
  if (context_->deps.tls && !(tls = context_->deps.tls->Accept(fd))) return;
  net::Transport transport(std::move(socket), std::move(tls));
  if (context_->changes_role()) return Park({std::move(transport), peer});
  if (crowded) {
    if (context_->deps.cluster != nullptr)
      return HttpConnection::BeginIfNode(this, std::move(transport), peer);
    return HttpConnection::TurnAway(this, std::move(transport), peer, NoFreeConnection());
  }
  HttpConnection::Begin(this, std::move(transport), peer);
}

void IoLoop::Park(ParkedConnection connection) {
  poller_.Remove(connection.transport.fd());
  parked_.push_back(std::move(connection));
}

bool IoLoop::CloseOldest(std::initializer_list<DeadlineClass> classes) {
  SendHeld();  // these streams still look as idle as they were before their requests
  for (const DeadlineClass which : classes) {
    if (Deadline* d = deadlines_.First(which)) {
      deadlines_.Disarm(d);
      d->OnDeadline(DeadlineClass::kLinger);  // which closes a stream without a word
      return true;
    }
  }
  return false;
}

void IoLoop::WatchStranger(Stream* stream) {
  constexpr size_t kSpared = 32;  // so that an administrator gets in when others hold the memory
  constexpr int64_t kSweepMillis = 1000, kSoonestSweepMillis = 10;
  if (stream->watched_ || stream->closed() || !stream->IsStranger()) return;
  if (!context_->MemoryIsShort()) {
    has_unwatched_strangers_ = true;
    return;
  }
  strangers_.push_back(stream);
  stream->watched_ = true;
  // A flood can use up the memory that a sweep has freed several times in a second.
  const int64_t pause = has_unwatched_strangers_ ? kSoonestSweepMillis : kSweepMillis;
  if (const int64_t now = NowMillis(); now >= swept_millis_ + pause) {
    swept_millis_ = now;
    has_unwatched_strangers_ = false;
    CloseSilentStrangers();
  }
  if (strangers_.size() <= kSpared) return;
  Stream* const oldest = strangers_.front();
  strangers_.erase(strangers_.begin());
  oldest->watched_ = false;
  if (oldest->IsStranger()) oldest->Guard([oldest] { oldest->Close(); });
}

void IoLoop::CloseSilentStrangers() {
  std::vector<Stream*> silent;  // closing takes a stream out of the list
  for (Stream* s = first_stream_; s; s = s->next_) {
    if (!s->watched_ && (s->encrypted() || s->blocked_) && s->IsStranger()) silent.push_back(s);
  }
  for (Stream* s : silent) s->Guard([s] { s->Close(); });
}

void IoLoop::DropSlowReaders() {
  const int64_t now = NowMillis();
  std::vector<Stream*> slow;  // closing takes a stream out of the list
  for (Stream* s = first_stream_; s; s = s->next_) {
    if (s->IsSlowReader(now)) slow.push_back(s);
  }
  if (slow.empty()) return;
  // A close frame would wait behind the bytes that have to go.
  for (Stream* s : slow) s->Guard([s] { s->Close(); });
  context_->slow_clients_closed += slow.size();
  context_->deps.log->Repeated(
      LogLevel::kWarn, "live",
      "closed {} slow readers, the first at {}: other clients wait for the memory "
      "that they hold (websocket.max_unsent_bytes)",
      slow.size(), slow.front()->peer_.ToString());
}

void IoLoop::Add(Stream* stream) {
  stream->next_ = first_stream_;
  if (first_stream_) first_stream_->prev_ = stream;
  first_stream_ = stream;
  connections_.fetch_add(1, std::memory_order_relaxed);
}

void IoLoop::Remove(Stream* stream) {
  if (std::exchange(stream->watched_, false)) std::erase(strangers_, stream);
  (stream->prev_ ? stream->prev_->next_ : first_stream_) = stream->next_;
  if (stream->next_) stream->next_->prev_ = stream->prev_;
  stream->prev_ = nullptr;
  stream->next_ = std::exchange(first_closed_, stream);
  if (connections_.fetch_sub(1) == 1 && !context_->serves()) {
    std::lock_guard lock(mutex_);
    emptied_.notify_all();
  }
}

void IoLoop::BeginShutdown(bool sessions_only) {
  std::vector<Stream*> all;
  for (Stream* s = first_stream_; s; s = s->next_) {
    if (sessions_only && s->OutlivesServer()) continue;
    s->Ref();
    all.push_back(s);
  }
  for (Stream* s : all) {
    if (!s->closed()) s->Guard([s] { s->OnShutdown(); });
    if (context_->changes_role() && (s->lingering() || s->blocked())) s->Guard([s] { s->Close(); });
    s->Unref();
  }
}

int64_t IoLoop::NowMillis() {
  timespec now;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return static_cast<int64_t>(now.tv_sec) * 1000 + now.tv_nsec / 1'000'000;
}

void IoLoop::Arm(Deadline* d, DeadlineClass which) { deadlines_.Arm(d, which, NowMillis()); }

void IoLoop::FlushSoon(Stream* stream) {
  if (stream->in_flush_list_) return;
  dirty_.push_back(stream);
  stream->in_flush_list_ = true;
  stream->Ref();
}

void IoLoop::ReadSoon(Stream* stream) {
  unread_.push_back(stream);
  stream->in_read_list_ = true;
  stream->Ref();
}

void IoLoop::ContinueReading() {
  if (unread_.empty()) return;
  const Clock& clock = *context_->deps.clock;
  const int64_t until = clock.MonotonicMicros() + kBacklogSliceMicros;
  size_t done = 0;
  for (const size_t waiting = unread_.size();
       done < waiting && (done == 0 || clock.MonotonicMicros() < until); ++done) {
    Stream* const s = unread_[done];
    s->in_read_list_ = false;
    s->Guard([s] { s->ContinueReading(); });
    s->Unref();
  }
  unread_.erase(unread_.begin(), unread_.begin() + static_cast<std::ptrdiff_t>(done));
  if (unread_.empty() && unread_.capacity() > kKeptEntries) std::vector<Stream*>().swap(unread_);
}

void IoLoop::QueueHandshake(Stream* stream) {
  handshakes_.push_back(stream);
  stream->in_read_list_ = true;
  stream->Ref();
}

void IoLoop::ContinueHandshake() {
  if (handshakes_.empty()) return;
  Stream* const s = handshakes_.front();
  handshakes_.pop_front();
  s->in_read_list_ = false;
  if (!s->closed()) s->Guard([s] { s->Read(); });
  s->Unref();
}

void IoLoop::FlushDirty() {
  if (flushing_.empty()) {
    flushing_.swap(dirty_);
    after_flushing_.swap(after_dirty_);
  }
  if (!flushing_.empty()) {
    const int64_t until = context_->deps.clock->MonotonicMicros() + kFlushSliceMicros;
    while (next_to_flush_ < flushing_.size()) {
      Stream* s = flushing_[next_to_flush_++];
      s->in_flush_list_ = false;
      if (!s->closed()) s->Guard([s] { s->FlushTurn(); });
      s->Unref();
      if (next_to_flush_ % kFlushesBetweenLooks == 0 && next_to_flush_ < flushing_.size() &&
          context_->deps.clock->MonotonicMicros() >= until) {
        return;
      }
    }
    next_to_flush_ = 0;
    flushing_.clear();
    if (flushing_.capacity() > kKeptEntries) std::vector<Stream*>().swap(flushing_);
  }
  std::vector<std::function<void()>> flushed;
  flushed.swap(after_flushing_);
  for (auto& f : flushed) PostLater(std::move(f));
}

void IoLoop::ReleaseClosed() {
  Stream* closed = std::exchange(first_closed_, nullptr);
  while (closed != nullptr) {
    Stream* const s = closed;
    closed = std::exchange(s->next_, nullptr);
    s->Unref();
  }
}

const std::string& IoLoop::date_header() {
  timespec now;
  clock_gettime(CLOCK_REALTIME_COARSE, &now);
  if (now.tv_sec != date_second_) {
    date_second_ = now.tv_sec;
    date_header_ = "date: " + HttpDate(now.tv_sec) + "\r\n";
  }
  return date_header_;
}

void IoLoop::ReleaseMemory() {
  std::string().swap(answers_);
  heads_.Clear();
  spare_queues_.Clear();
  std::exchange(last_token_, {});
  madvise(scratch_, kScratchBytes, MADV_DONTNEED);
  ReleaseThreadMemory();
}

}  // namespace kalamdb::server

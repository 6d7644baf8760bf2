#include "cluster/peer_link.h"

#include <pthread.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/characters.h"

namespace kalamdb::cluster {
namespace {

using std::chrono::milliseconds;

// Of the entries that wait or are not answered.
constexpr size_t kWindowBytes = RoundTrips::kMostBytesInFlight;
// Beyond the window only short messages come. More of them than this are dropped.
constexpr size_t kMaxWaitingMessages = 4096;
// A request gets a millisecond more for so many bytes, which allows for a link of 4 Mbit/s.
constexpr size_t kBytesPerMilli = 500;
// A smaller request that takes long shows a broken connection, not a slow one.
constexpr size_t kLargeBytes = 32 << 10;
// One failure is usual: the other node has restarted.
constexpr int kMostLargeFailures = 2;
// After a failure nothing is tried for this long.
constexpr milliseconds kPause{100};
// A request with so many messages, or half a window, gains nothing by waiting for more.
constexpr size_t kFullRequestMessages = 32;

client::Timeouts LinkTimeouts() {
  client::Timeouts t;
  t.connect = milliseconds(1000);
  t.request = milliseconds(5000);
  t.delivery = milliseconds(1500);
  return t;
}

}  // namespace

// Logs why a node is not reached. A later reason may be the one that lasts: a node that starts
// first refuses connections, and then shows a certificate that is not trusted.
class PeerLink::ProblemLog {
 public:
  ProblemLog(std::string url, Logger* log) : url_(std::move(url)), log_(log) {}

  void Note(const Result<client::HttpResponse>& response) {
    if (response.ok() && response->status == 200) {
      if (!logged_.empty()) log_->Info("cluster", "{} is reached again", url_);
      return logged_.clear();
    }
    const std::string problem = response.ok()
                                    ? fmt::format("it answers {} {}", response->status,
                                                  CutAtCharacter(response->body, kMostLoggedBytes))
                                    : std::string(response.status().message());
    if (logged_.size() == kMostReasons || !logged_.insert(problem).second) return;
    log_->Warn("cluster", "{} is not reached: {}", url_, problem);
  }

 private:
  static constexpr size_t kMostReasons = 8, kMostLoggedBytes = 512;

  const std::string url_;
  Logger* const log_;
  std::set<std::string> logged_;  // since the node was last reached
};

std::string WithHistory(std::string_view path, uint64_t history) {
  const char separator = path.contains('?') ? '&' : '?';
  return fmt::format("{}{}{}={}", path, separator, kHistoryParameter, history);
}

PeerLink::PeerLink(client::Endpoint endpoint, std::string key, uint64_t history, Wrap wrap,
                   OnAnswer on_answer, Logger* log)
    : endpoint_(std::move(endpoint)),
      key_(std::move(key)),
      path_(WithHistory(kMessagesPath, history)),
      wrap_(std::move(wrap)),
      on_answer_(std::move(on_answer)),
      log_(log),
      interrupt_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      pace_(kWindowBytes),
      thread_([this] {
        Run();
        ended_ = true;
      }) {}

PeerLink::~PeerLink() {
  Stop();
  thread_.join();
}

void PeerLink::Stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  (void)eventfd_write(interrupt_.fd(), 1);
}

bool PeerLink::Gathers() const {
  return gathers_for_.count() != 0 && waiting_.size() < kFullRequestMessages &&
         waiting_bytes_ < kWindowBytes / 2;
}

void PeerLink::Send(std::string message) {
  {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() >= kMaxWaitingMessages) return;
    const bool gathered = Gathers();
    waiting_bytes_ += message.size();
    waiting_.push_back(std::move(message));
    if (!std::exchange(idle_, false) && gathered == Gathers()) return;
  }
  wake_.notify_one();
}

size_t PeerLink::Room() {
  const std::lock_guard lock(mutex_);
  const size_t window = pace_.piece_bytes();
  return reachable_ ? window - std::min(window, waiting_bytes_ + sent_bytes_) : 0;
}

bool PeerLink::IsUnreached() {
  const std::lock_guard lock(mutex_);
  return !reachable_;
}

bool PeerLink::IsHeldUp(milliseconds time) {
  const std::lock_guard lock(mutex_);
  const auto large =
      std::ranges::find_if(sent_, [](const Sent& s) { return s.bytes >= kLargeBytes; });
  return large_failures_ < kMostLargeFailures && large != sent_.end() &&
         client::Clock::now() >= large->at + time;
}

void PeerLink::SetPause(milliseconds pause) {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(gathers_for_, pause).count() == 0 || pause.count() != 0) return;
  }
  wake_.notify_one();
}

void PeerLink::SetCatchUpRate(uint64_t bytes_per_second, uint64_t proposed) {
  const std::lock_guard lock(mutex_);
  pace_.Allow(proposed - std::exchange(proposed_, proposed));
  pace_.SetRate(bytes_per_second);
}

void PeerLink::Run() {
  pthread_setname_np(pthread_self(), "kdb-peer");
  client::HttpPipeline http(endpoint_, LinkTimeouts(), interrupt_.fd());
  ProblemLog problems(endpoint_.Url(), log_);
  while (http.unanswered() != 0 || AwaitMessages()) {
    SendWaiting(&http);
    const client::Deadline next =
        trips_.is_far() ? client::Clock::now() + trips_.serial_spacing() : client::kNoDeadline;
    while (http.unanswered() != 0) {
      Result<std::optional<client::HttpResponse>> received = http.Receive(next);
      if (!received.ok()) {
        OnResponse(received.status(), &problems);
      } else if (received->has_value()) {
        OnResponse(std::move(**received), &problems);
      } else {
        break;
      }
    }
  }
}

bool PeerLink::AwaitMessages() {
  std::unique_lock lock(mutex_);
  if (!reachable_) pause_ = kPause;
  if (pause_.count() != 0) wake_.wait_for(lock, pause_, [this] { return stopping_; });
  wake_.wait_for(lock, gathers_for_, [this] { return stopping_ || !Gathers(); });
  idle_ = waiting_.empty();
  wake_.wait(lock, [this] { return stopping_ || !idle_; });
  return !stopping_;
}

bool PeerLink::MaySendAhead() const {
  return !waiting_.empty() && reachable_ && !pace_.limits() && gathers_for_.count() == 0 &&
         sent_.size() < RoundTrips::kMostInFlight;
}

void PeerLink::SendWaiting(client::HttpPipeline* http) {
  std::vector<std::string> messages;
  {
    const std::lock_guard lock(mutex_);
    if (!sent_.empty() && !MaySendAhead()) return;
    messages.swap(waiting_);
    sent_bytes_ += waiting_bytes_;
    sent_.push_back({std::exchange(waiting_bytes_, 0), client::Clock::now()});
  }
  client::HttpRequest request;
  request.method = "POST";
  request.path = path_;
  request.bearer = key_;
  request.content_type = "application/octet-stream";
  request.body = wrap_(std::move(messages));
  request.extra_wait = milliseconds(request.body.size() / kBytesPerMilli);
  http->Send(std::move(request));
}

void PeerLink::OnResponse(const Result<client::HttpResponse>& response, ProblemLog* problems) {
  const bool arrived = response.ok() && response->status == 200;
  const client::Deadline now = client::Clock::now();
  {
    const std::lock_guard lock(mutex_);
    if (arrived) {
      trips_.Note(std::chrono::duration_cast<RoundTrips::Micros>(now - sent_.front().at));
    } else {
      trips_ = {};       // the next connection may take another way
      pace_.SetRate(0);  // or all that is written during its absence would pass freely
    }
    // An error of the connection ends all requests.
    for (size_t ended = response.ok() ? 1 : sent_.size(); ended != 0; --ended) {
      const size_t bytes = sent_.front().bytes;
      sent_.pop_front();
      sent_bytes_ -= bytes;
      pause_ = pace_.Spend(bytes, now);
      if (bytes >= kLargeBytes) {
        large_failures_ = arrived ? 0 : std::min(large_failures_ + 1, kMostLargeFailures);
      }
    }
    reachable_ = arrived;
  }
  if (arrived) {
    const std::string* const traits = response->Header(kTraitsHeader);
    on_answer_(traits == nullptr ? "" : *traits, response->body);
  }
  problems->Note(response);
}

}  // namespace kalamdb::cluster

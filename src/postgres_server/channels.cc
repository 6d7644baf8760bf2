#include "postgres_server/channels.h"

#include "base/ascii.h"
#include "base/sql_scanner.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

constexpr size_t kMostChannels = 1024;
constexpr size_t kChannelBesideName = 128;  // bytes
// Unlike changes, notifications cannot be read from storage later, so a client this far behind is
// disconnected.
constexpr size_t kMostUnreadBytes = 2 << 20;

// Names such as "select", "table changes" and "with love" are plain channels.
bool IsQuery(std::string_view channel) {
  if (postgres::TagOfStatement(channel) != "SELECT") return false;
  bool selects = false;
  for (SqlScanner scanner(channel); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (selects && token.kind == SqlTokenKind::kBlank) return true;
    selects |= EqualsIgnoreCase(token.In(channel), "select");
  }
  return false;
}

}  // namespace

PostgresChannels::~PostgresChannels() {
  if (live_ != nullptr) live_->OnClosed();
}

void PostgresChannels::Listen(const std::string& channel) {
  loop_->FlushSoon(stream_);
  outcome_ = Status();
  if (names_.contains(channel) || Find(channel) != queries_.end()) return;
  MemoryShare memory;
  if (names_.size() + queries_.size() >= kMostChannels) {
    outcome_ = LimitExceeded(fmt::format("a session may listen to {} channels", kMostChannels));
  } else if (!memory.Resize(account_.memory, channel.size() + kChannelBesideName)) {
    outcome_ = postgres::SessionsHoldTooMuch();
  } else if (IsQuery(channel)) {
    Follow(channel, std::move(memory));
  } else {
    names_.emplace(channel, std::move(memory));
  }
}

void PostgresChannels::Follow(const std::string& query, MemoryShare memory) {
  live::SessionFactory* const sessions = loop_->context()->deps.sessions;
  if (sessions == nullptr) {
    outcome_ = NotImplemented("this build has no live queries");
    return;
  }
  if (live_ == nullptr) {
    live_ = sessions->NewSession(
        loop_, this,
        {.client_ip = client_ip_, .identity = {account_.user, account_.role}, .is_limited = false});
    live_->OnOpen();
  }
  outcome_.reset();
  asked_ = std::to_string(++last_id_);
  queries_.emplace(asked_, Followed{std::make_shared<const std::string>(query), std::move(memory)});
  live_->Subscribe({.id = asked_, .sql = query});
}

PostgresChannels::Queries::iterator PostgresChannels::Find(const std::string& query) {
  return std::ranges::find_if(
      queries_, [&](const auto& followed) { return *followed.second.query == query; });
}

void PostgresChannels::Unlisten(const std::string& channel) {
  names_.erase(channel);
  const auto found = Find(channel);
  if (found == queries_.end()) return;
  std::string id = found->first;
  queries_.erase(found);
  live_->Unsubscribe(std::move(id));
}

void PostgresChannels::Offer(const std::string& channel,
                             std::shared_ptr<const std::string> message) {
  if (!names_.contains(channel) || !end_reason_.empty()) return;
  if (out().bytes() > kMostUnreadBytes + (holds_back_ ? 0 : result_bytes_))
    return Close(0, "the client does not read its notifications");
  out().AppendShared(std::move(message));
  out().ChargeTo(loop_->context()->deps.send_memory);
  loop_->FlushSoon(stream_);
}

void PostgresChannels::Send(live::ServerMessage&& message) {
  using Kind = live::ServerMessage::Kind;
  const auto found = queries_.find(message.subscription_id);
  if (found == queries_.end() || message.kind == Kind::kPage || !end_reason_.empty()) return;
  loop_->FlushSoon(stream_);
  const bool ended = message.kind == Kind::kError;
  if (found->first == asked_) {
    FinishListen(message.error);
  } else {
    QueueNotification(found->second.query, std::move(message));
  }
  if (ended) queries_.erase(found);
}

void PostgresChannels::FinishListen(const live::Refusal* error) {
  asked_.clear();
  outcome_ = error == nullptr                     ? Status()
             : error->code == live::kUnauthorized ? PermissionDenied(error->message)
                                                  : InvalidOperation(error->message);
}

// 'A' | length | process (none) | channel, 0 | payload, 0
void PostgresChannels::QueueNotification(const live::SharedBytes& channel,
                                         live::ServerMessage&& message) {
  message.head.insert(message.head.begin(), '\0');
  message.tail += '\0';
  const size_t payload =
      message.head.size() + (message.body ? message.body->size() : 0) + message.tail.size();
  std::string front = "A";
  AppendBigEndian32(&front, static_cast<uint32_t>(8 + channel->size() + payload));
  AppendBigEndian32(&front, 0);
  out().Append(front);
  out().AppendShared(channel);
  out().AppendOwned(std::move(message.head));
  if (message.body) out().AppendShared(std::move(message.body));
  out().Append(message.tail);
  out().ChargeTo(loop_->context()->deps.send_memory);
}

void PostgresChannels::Close(int /*code*/, std::string_view reason) {
  end_reason_ = reason;
  loop_->FlushSoon(stream_);
}

void PostgresChannels::NotifyWhenDrained() {
  drain_wanted_ = true;
  loop_->FlushSoon(stream_);
}

void PostgresChannels::OnResultEnd() {
  holds_back_ = false;
  result_bytes_ = queue_.bytes();
  const bool charged = held_.charged();
  queue_.AppendQueue(std::exchange(held_, {}));
  if (charged) queue_.ChargeTo(loop_->context()->deps.send_memory);
  NotifyWhenDrained();
}

void PostgresChannels::OnDrained(bool was_blocked) {
  if (holds_back_) return;
  result_bytes_ = 0;
  if ((std::exchange(drain_wanted_, false) || was_blocked) && live_ != nullptr) live_->OnDrained();
}

}  // namespace kalamdb::server

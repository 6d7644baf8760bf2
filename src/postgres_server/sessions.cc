#include "postgres_server/sessions.h"

#include "base/id_source.h"
#include "postgres_server/connection.h"
#include "server/file_budget.h"
#include "server/io_loop.h"
#include "server/server_context.h"

namespace kalamdb::server {

void PostgresSessions::Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                             bool crowded) {
  PostgresConnection::Begin(this, loop, std::move(transport), peer, crowded);
}

void PostgresSessions::BeginRelayed(IoLoop* loop, net::Transport transport,
                                    const RelayedClient& client) {
  PostgresConnection::BeginRelayed(this, loop, std::move(transport), client);
}

std::optional<CancelKey> PostgresSessions::Add(IoLoop* loop, PostgresConnection* connection,
                                               size_t most, bool relayed,
                                               postgres::Account* account) {
  // An ordinary account gets 1/parts of the sessions and of their memory.
  const size_t parts = !IsTrusted(account->role) ? 4 : 1;
  const uint32_t weight = relayed && parts != 1 ? kSocketsOfRelay : 1;
  CancelKey key;
  RandomBytes(&key.secret, sizeof key.secret);
  const std::lock_guard lock(mutex_);
  if (places_.size() >= most) return std::nullopt;
  const auto [at, first] = accounts_.try_emplace(account->user);
  Shared& shared = at->second;
  if (!first && shared.sessions + weight > most / parts) return std::nullopt;
  if (shared.memory == nullptr) {
    const uint64_t for_trusted = IsTrusted(account->role) ? 0 : memory_->limit() / 8;
    // Statements hold this budget and may outlive the server, so it keeps its parent alive.
    shared.memory.reset(new MemoryBudget(memory_->limit() / parts, memory_.get(), for_trusted),
                        [all = memory_](MemoryBudget* part) { delete part; });
  }
  // Clients read the number as signed and expect it not to be 0.
  do {
    last_ = last_ % INT32_MAX + 1;
  } while (places_.contains(last_));
  key.process = last_;
  places_.emplace(key.process, Place{key.secret, weight, loop, connection, at});
  size_ = places_.size();
  shared.sessions += weight;
  account->memory = shared.memory;
  return key;
}

void PostgresSessions::Remove(uint32_t process) {
  const std::lock_guard lock(mutex_);
  const Accounts::iterator account = places_.at(process).account;
  account->second.sessions -= places_.at(process).weight;
  places_.erase(process);
  size_ = places_.size();
  account->second.listeners.erase(process);
  if (account->second.sessions == 0) accounts_.erase(account);
}

PostgresSessions::Room PostgresSessions::RoomForRelay(const ServerContext& context) const {
  const size_t taken = context.websockets + size() + kSocketsOfRelay;
  if (taken > context.max_websockets + kSocketsOfRelay * kSocketsForAdmins) return Room::kNobody;
  return taken > context.max_websockets || context.MemoryIsShort() ? Room::kAdministrators
                                                                   : Room::kAnybody;
}

void PostgresSessions::Visit(uint32_t process, std::function<void(PostgresConnection*)> visit) {
  places_.at(process).loop->Post([this, process, visit = std::move(visit)] {
    std::unique_lock lock(mutex_);
    const auto found = places_.find(process);
    if (found == places_.end()) return;
    PostgresConnection* const connection = found->second.connection;
    lock.unlock();
    connection->Guard([&] { visit(connection); });
  });
}

void PostgresSessions::ResumeLater(uint32_t process) {
  const std::lock_guard lock(mutex_);
  const Place& place = places_.at(process);
  // A millisecond for each session: an account asks again a thousand times a second at most.
  constexpr int64_t kLeastMillis = 10;
  place.loop->PostAfter(kLeastMillis + static_cast<int64_t>(place.account->second.sessions),
                        [this, process] {
                          const std::lock_guard later(mutex_);
                          if (places_.contains(process))
                            Visit(process, &PostgresConnection::Resume);
                        });
}

void PostgresSessions::Cancel(const CancelKey& key) {
  const std::lock_guard lock(mutex_);
  const auto found = places_.find(key.process);
  if (found == places_.end() || found->second.secret != key.secret) return;
  Visit(key.process, &PostgresConnection::CancelStatement);
}

void PostgresSessions::OnRightsChanged(std::string_view user) {
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(user);
  if (account == accounts_.end()) return;
  for (const auto& [process, place] : places_) {
    if (place.account == account) Visit(process, &PostgresConnection::CheckAccount);
  }
}

void PostgresSessions::SetListening(uint32_t process, bool listens) {
  const std::lock_guard lock(mutex_);
  std::set<uint32_t>& listeners = places_.at(process).account->second.listeners;
  listeners.erase(process);
  if (listens) listeners.insert(process);
}

size_t PostgresSessions::Listeners(uint32_t process) {
  const std::lock_guard lock(mutex_);
  return places_.at(process).account->second.listeners.size();
}

postgres::Host::Publisher PostgresSessions::PublisherOf(uint32_t process) {
  const std::lock_guard lock(mutex_);
  return std::bind_front(&PostgresSessions::Publish, shared_from_this(),
                         places_.at(process).account->first, process);
}

void PostgresSessions::Publish(const std::string& user, uint32_t sender,
                               const std::vector<postgres::Notify>& notifications) {
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(user);
  if (account == accounts_.end() || account->second.listeners.empty()) return;
  const std::set<uint32_t>& listeners = account->second.listeners;
  SendMemory* const memory = places_.at(*listeners.begin()).loop->context()->deps.send_memory;
  // One list for all listeners, so that the tasks grow with their sum and not with their product.
  using Message = std::pair<std::string, std::shared_ptr<const std::string>>;  // channel, bytes
  const auto messages = std::make_shared<std::vector<Message>>();
  for (const postgres::Notify& notification : notifications) {
    std::string bytes;
    postgres::MessageWriter(&bytes, 'A')
        .Int32(sender)
        .Text(notification.channel)
        .Text(notification.payload);
    messages->emplace_back(notification.channel,
                           memory != nullptr
                               ? memory->Share(std::move(bytes))
                               : std::make_shared<const std::string>(std::move(bytes)));
  }
  for (const uint32_t listener : listeners) {
    Visit(listener, [messages](PostgresConnection* connection) {
      for (const auto& [channel, message] : *messages) connection->OnNotification(channel, message);
    });
  }
}

}  // namespace kalamdb::server

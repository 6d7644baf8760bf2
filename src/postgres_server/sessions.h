// The sessions of PostgreSQL's wire on all I/O threads: how they find each other, to cancel a
// statement or to notify, and what those of one account share.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "base/memory_budget.h"
#include "postgres/session.h"
#include "server/session_port.h"

namespace kalamdb::server {

class PostgresConnection;
struct ServerContext;

// That a relayed session takes at its follower.
inline constexpr size_t kSocketsOfRelay = 2;
inline constexpr std::string_view kNodeIsFull =
    "this node of the cluster has no room for another session";

struct CancelKey {
  uint32_t process = 0, secret = 0;
};

// Thread-safe. Commits that notify share it, because they may outlive the server.
class PostgresSessions final : public SessionPort,
                               public std::enable_shared_from_this<PostgresSessions> {
 public:
  // `memory_bytes`: that all sessions may keep.
  explicit PostgresSessions(uint64_t memory_bytes)
      : memory_(std::make_shared<MemoryBudget>(memory_bytes)) {}

  // --- SessionPort
  void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer, bool crowded) override;
  void BeginRelayed(IoLoop* loop, net::Transport transport, const RelayedClient& client) override;
  [[nodiscard]] size_t size() const override { return size_ + kSocketsOfRelay * relays_; }
  [[nodiscard]] uint64_t memory_bytes() const override { return memory_->taken(); }
  void OnRightsChanged(std::string_view user) override;

  // Sets account->memory. Nothing: there are `most` sessions, or the account has its part of them.
  // A `relayed` session takes more of that part, so that the account gets no more of a follower.
  std::optional<CancelKey> Add(IoLoop* loop, PostgresConnection* connection, size_t most,
                               bool relayed, postgres::Account* account);
  void Remove(uint32_t process);
  // For whom this node can relay one more session.
  enum class Room : uint8_t { kAnybody, kAdministrators, kNobody };
  [[nodiscard]] Room RoomForRelay(const ServerContext& context) const;
  // For a session that this node relays, from its login on.
  void OnRelayBegun() { ++relays_; }
  void OnRelayEnded() { --relays_; }

  // Calls Resume of the session after a pause; on its thread.
  void ResumeLater(uint32_t process);
  void Cancel(const CancelKey& key);
  // From now on the session is offered the notifications of its account, or no longer.
  void SetListening(uint32_t process, bool listens);
  // Of the account of this session.
  size_t Listeners(uint32_t process);
  postgres::Host::Publisher PublisherOf(uint32_t process);

 private:
  struct Shared {
    size_t sessions = 0;
    std::shared_ptr<MemoryBudget> memory;
    std::set<uint32_t> listeners;
  };
  using Accounts = std::map<std::string, Shared, std::less<>>;
  struct Place {
    uint32_t secret;
    uint32_t weight;  // in Shared::sessions
    IoLoop* loop;
    PostgresConnection* connection;
    Accounts::iterator account;
  };
  void Publish(const std::string& user, uint32_t sender,
               const std::vector<postgres::Notify>& notifications);
  // Calls `visit` on the session's thread, if it is still there then. The caller holds mutex_.
  void Visit(uint32_t process, std::function<void(PostgresConnection*)> visit);

  const std::shared_ptr<MemoryBudget> memory_;
  std::atomic<size_t> size_{0}, relays_{0};
  std::mutex mutex_;
  Accounts accounts_;
  std::map<uint32_t, Place> places_;  // by process
  uint32_t last_ = 0;
};

}  // namespace kalamdb::server

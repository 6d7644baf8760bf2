// A session is destroyed outside the lock, because that waits for the threads of its subscriptions.
#include "mcp/http_sessions.h"

#include "base/id_source.h"

namespace kalamdb::mcp {

Result<std::string> HttpSessions::Add(std::shared_ptr<HttpSession> session) {
  std::string id = RandomHex32();
  decltype(entries_)::node_type evicted;
  const std::lock_guard lock(mutex_);
  // One that has a request or a stream is in use now.
  const auto last_use = [](const Entry& entry) {
    return std::pair(entry.session.use_count() > 1, entry.used);
  };
  size_t own = 0;
  auto oldest = entries_.end();
  for (auto it = entries_.begin(); it != entries_.end(); ++it) {
    if (it->second.session->peer->account()->user() != session->peer->account()->user()) continue;
    if (own++ == 0 || last_use(it->second) < last_use(oldest->second)) oldest = it;
  }
  if (own >= kOfUser || entries_.size() >= kOfAll) {
    if (own == 0) return LimitExceeded("Too many sessions.");
    evicted = entries_.extract(oldest);
    evicted.mapped().session->ended->Raise();
  }
  entries_[id] = {std::move(session), client::Clock::now()};
  return id;
}

std::shared_ptr<HttpSession> HttpSessions::Find(const std::string& id, const std::string& user) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end() || found->second.session->peer->account()->user() != user) {
    return nullptr;
  }
  found->second.used = client::Clock::now();
  return found->second.session;
}

void HttpSessions::End(const std::string& id) {
  decltype(entries_)::node_type ended;
  const std::lock_guard lock(mutex_);
  ended = entries_.extract(id);
  if (ended) ended.mapped().session->ended->Raise();
}

void HttpSessions::EndIdle() {
  decltype(entries_) idle;
  const client::Deadline now = client::Clock::now();
  const std::lock_guard lock(mutex_);
  for (auto it = entries_.begin(); it != entries_.end();) {
    if (it->second.session.use_count() > 1) it->second.used = now;
    const auto current = it++;
    if (now - current->second.used >= kIdle) idle.insert(entries_.extract(current));
  }
}

}  // namespace kalamdb::mcp

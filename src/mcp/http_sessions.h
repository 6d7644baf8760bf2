// The sessions that clients have opened over HTTP. Each belongs to the account that opened it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "mcp/peer.h"

namespace kalamdb::mcp {

struct HttpSession {
  std::unique_ptr<Peer> peer;
  std::unique_ptr<Signal> ended;

  // Its stream of notifications; a new one ends the one before.
  std::mutex mutex;
  std::weak_ptr<const Signal> stream;
};

// Thread-safe.
class HttpSessions {
 public:
  static constexpr size_t kOfUser = 16;
  static constexpr size_t kOfAll = 256;
  static constexpr std::chrono::minutes kIdle{30};

  // Returns the id. Many clients never end their sessions, so a new session evicts the least
  // recently used one of the same user. kLimit when other users hold all sessions.
  Result<std::string> Add(std::shared_ptr<HttpSession> session);
  // Null when there is none, or it is another user's.
  std::shared_ptr<HttpSession> Find(const std::string& id, const std::string& user);
  void End(const std::string& id);
  // Ends those that have had no request and no stream for kIdle.
  void EndIdle();

 private:
  struct Entry {
    std::shared_ptr<HttpSession> session;
    client::Deadline used;
  };

  std::mutex mutex_;
  std::map<std::string, Entry> entries_;
};

}  // namespace kalamdb::mcp

// The records of logins: consecutive failures, the time and the networks of successes, and the
// state of each login's refresh tokens.
//
// They are kept in memory and written to the accounts later. So no login waits for the disk, and a
// full disk locks nobody out. Records that are unwritten when the process is killed are lost.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "auth/users.h"
#include "base/background.h"

namespace kalamdb::auth {

// Thread-safe.
class LoginBook {
 public:
  // `run_later` empty: accounts are written before the calls return.
  LoginBook(Users* users, const Clock* clock, WorkerRunner run_later)
      : users_(users), clock_(clock), run_later_(std::move(run_later)) {}

  // Whether the account logged in from `network` lately.
  [[nodiscard]] bool Knows(const User& user, std::string_view network);
  [[nodiscard]] size_t CountNetworks(const User& user);
  // `locked_until`: Unix ms until which logins from new networks are refused; 0: they are not.
  void NoteFailure(const User& user, int64_t locked_until);
  // Resets the count of failures.
  void NoteSuccess(const User& user, std::string_view network);

  enum class Trade : uint8_t {
    kDone,
    kEnded,  // the login was ended
    kStolen  // the token was traded before, by somebody else: that ends the login
  };
  // Trades the refresh token `token->turn` of the login `token->id` for the next one, and writes
  // the new turn to `token`. The new token expires at `token->expires_seconds`. A traded token
  // stays valid for one minute and gives the same successor, because the tabs of a browser share
  // it.
  [[nodiscard]] Trade TradeToken(const User& user, TokenFamily* token);
  // Revokes all refresh tokens of that login.
  void EndFamily(const User& user, TokenFamily token);
  // Writes what the account does not hold yet, and waits for the disk.
  Status SaveNow(const std::string& id);
  // The same for all accounts, up to the first failure.
  Status SaveAllNow();

 private:
  struct Entry {
    uint32_t generation = 0;  // the entry is void once the account has a newer one
    int32_t failures = 0;
    int64_t locked_until = 0, last_login = 0;
    std::vector<std::string> networks;
    std::vector<TokenFamily> families;
    uint64_t version = 0;  // rises with every change
    bool queued = false;   // in `unsaved_`
    bool revokes = false;  // it has ended a family
  };

  // The caller holds mutex_.
  Entry Current(const User& user) const;
  void Set(const std::string& id, Entry entry);

  void SaveSoon();
  void SaveAll();
  void SaveUnsaved(std::unique_lock<std::mutex>* lock);  // the lock is held on entry and return
  Status Save(const std::string& id, const Entry& entry);

  Users* const users_;
  const Clock* const clock_;
  const WorkerRunner run_later_;
  std::mutex writing_;  // taken before mutex_: no older entry is written after a newer one
  std::mutex mutex_;    // guards all below
  std::unordered_map<std::string, Entry> entries_;  // what accounts do not hold yet
  std::vector<std::string> unsaved_;
  uint64_t versions_ = 0;
  bool saving_ = false;
};

}  // namespace kalamdb::auth

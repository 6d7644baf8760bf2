#include "auth/login_book.h"

#include <algorithm>
#include <cstdlib>

namespace kalamdb::auth {

namespace {

// The limit of accounts with unwritten login records. About 4 MiB at worst.
constexpr size_t kMaxEntries = 4096;
// Of one account.
constexpr size_t kMaxNetworks = 32;
constexpr size_t kMaxFamilies = 32;
// How long a refresh token that was traded is still good.
constexpr int64_t kSharedMillis = 60'000;
// A family is forgotten once its last token has surely expired: clocks and leeway count.
constexpr int64_t kForgetAfterSeconds = 300;

auto FindFamily(std::vector<TokenFamily>* families, std::string_view id) {
  return std::find_if(families->begin(), families->end(),
                      [&](const TokenFamily& family) { return family.id == id; });
}

// Makes room for one more family. A forgotten family counts as never traded, so ended logins are
// evicted last, and of them the one that has ended first.
void MakeRoom(std::vector<TokenFamily>* families, int64_t now_seconds) {
  std::erase_if(*families, [&](const TokenFamily& family) {
    return family.expires_seconds + kForgetAfterSeconds < now_seconds;
  });
  if (families->size() < kMaxFamilies) return;
  families->erase(std::ranges::min_element(*families, {}, [](const TokenFamily& family) {
    return std::pair(family.ended, family.turned_millis);
  }));
}

}  // namespace

LoginBook::Entry LoginBook::Current(const User& user) const {
  const auto found = entries_.find(user.id);
  if (found != entries_.end() && found->second.generation == user.generation) return found->second;
  // An entry is removed once its account is written, so the stored account may be newer than
  // `user`.
  const Result<UserPtr> newest = users_->Find(user.id);
  const User& account = newest.ok() && *newest != nullptr ? **newest : user;
  Entry entry;
  entry.generation = user.generation;
  entry.failures = account.failed_logins;
  entry.locked_until = account.locked_until_millis;
  entry.last_login = account.last_login_millis;
  entry.networks = account.networks;
  entry.families = account.families;
  return entry;
}

void LoginBook::Set(const std::string& id, Entry entry) {
  const auto found = entries_.find(id);
  if (found != entries_.end() && found->second.generation > entry.generation) return;
  if (found == entries_.end() && entries_.size() >= kMaxEntries) {
    // A forgotten logout would make its tokens valid again, so other entries go first.
    const auto harmless =
        std::ranges::find_if(entries_, [](const auto& e) { return !e.second.revokes; });
    entries_.erase(harmless != entries_.end() ? harmless : entries_.begin());
  }
  entry.version = ++versions_;
  if (!entry.queued) unsaved_.push_back(id);
  entry.queued = true;
  entries_[id] = std::move(entry);
}

bool LoginBook::Knows(const User& user, std::string_view network) {
  const std::lock_guard lock(mutex_);
  const std::vector<std::string> networks = Current(user).networks;
  return std::ranges::contains(networks, network);
}

size_t LoginBook::CountNetworks(const User& user) {
  const std::lock_guard lock(mutex_);
  return Current(user).networks.size();
}

void LoginBook::NoteFailure(const User& user, int64_t locked_until) {
  {
    const std::lock_guard lock(mutex_);
    Entry entry = Current(user);
    ++entry.failures;
    entry.locked_until = locked_until;
    Set(user.id, std::move(entry));
  }
  SaveSoon();
}

void LoginBook::NoteSuccess(const User& user, std::string_view network) {
  {
    const std::lock_guard lock(mutex_);
    Entry entry = Current(user);
    entry.failures = 0;
    entry.locked_until = 0;
    entry.last_login = clock_->WallMillis();
    if (!std::ranges::contains(entry.networks, network)) {
      // The first half stays, so that a thief of the password cannot push these out.
      if (entry.networks.size() >= kMaxNetworks)
        entry.networks.erase(entry.networks.begin() + kMaxNetworks / 2);
      entry.networks.emplace_back(network);
    }
    Set(user.id, std::move(entry));
  }
  SaveSoon();
}

LoginBook::Trade LoginBook::TradeToken(const User& user, TokenFamily* token) {
  Trade trade = Trade::kDone;
  {
    const std::lock_guard lock(mutex_);
    const int64_t now = clock_->WallMillis();
    Entry entry = Current(user);
    auto family = FindFamily(&entry.families, token->id);
    if (family == entry.families.end()) {
      MakeRoom(&entry.families, now / 1000);
      family = entry.families.insert(entry.families.end(), *token);
    } else {
      if (family->ended) return Trade::kEnded;
      const bool shared = std::abs(now - family->turned_millis) < kSharedMillis;
      const bool newest = token->turn >= family->turn;
      if (shared && (token->turn == family->turn || token->turn + 1 == family->turn)) {
        token->turn = family->turn;
        return Trade::kDone;
      }
      if (!newest) {
        family->ended = entry.revokes = true;
        trade = Trade::kStolen;
      }
    }
    if (trade == Trade::kDone) {
      family->turn = ++token->turn;
      family->turned_millis = now;
      family->expires_seconds = token->expires_seconds;
    }
    Set(user.id, std::move(entry));
  }
  SaveSoon();
  return trade;
}

void LoginBook::EndFamily(const User& user, TokenFamily token) {
  {
    const std::lock_guard lock(mutex_);
    Entry entry = Current(user);
    entry.revokes = true;
    token.turned_millis = clock_->WallMillis();
    const auto family = FindFamily(&entry.families, token.id);
    if (family != entry.families.end()) {
      if (std::exchange(family->ended, true)) return;  // a repeated logout writes nothing
      family->turned_millis = token.turned_millis;
    } else {
      MakeRoom(&entry.families, clock_->WallMillis() / 1000);
      token.ended = true;
      entry.families.push_back(std::move(token));
    }
    Set(user.id, std::move(entry));
  }
  SaveSoon();
}

Status LoginBook::SaveNow(const std::string& id) {
  const std::lock_guard writing(writing_);
  std::unique_lock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return {};
  const Entry entry = found->second;
  lock.unlock();
  KDB_RETURN_IF_ERROR(Save(id, entry));
  lock.lock();
  const auto now = entries_.find(id);
  if (now == entries_.end() || now->second.version != entry.version) return {};
  if (now->second.queued) std::erase(unsaved_, id);
  entries_.erase(now);
  return {};
}

Status LoginBook::SaveAllNow() {
  std::vector<std::string> ids;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, entry] : entries_) ids.push_back(id);
  }
  for (const std::string& id : ids) KDB_RETURN_IF_ERROR(SaveNow(id));
  return {};
}

void LoginBook::SaveSoon() {
  {
    const std::lock_guard lock(mutex_);
    if (saving_) return;
    saving_ = true;
  }
  if (!run_later_) return SaveAll();
  bool taken = false;
  try {
    taken = run_later_([this] { SaveAll(); });
  } catch (const std::exception&) {
    // Out of memory is treated like a full queue.
  }
  if (taken) return;
  const std::lock_guard lock(mutex_);
  saving_ = false;  // the next login tries again
}

// One thread at a time: more would only wait for the same disk.
void LoginBook::SaveAll() {
  std::unique_lock lock(mutex_);
  try {
    SaveUnsaved(&lock);
  } catch (const std::exception&) {
    // No memory: what is left is saved with the next login.
    if (!lock.owns_lock()) lock.lock();
  }
  saving_ = false;
}

void LoginBook::SaveUnsaved(std::unique_lock<std::mutex>* lock) {
  while (!unsaved_.empty()) {
    const std::string id = std::move(unsaved_.back());
    unsaved_.pop_back();
    const auto found = entries_.find(id);
    if (found == entries_.end()) continue;
    found->second.queued = false;
    lock->unlock();
    const Status saved = SaveNow(id);
    lock->lock();
    if (!saved.ok()) continue;  // kept, and tried again with the next login that can be written
    if (entries_.size() == unsaved_.size()) continue;
    for (auto& [other, left] : entries_) {
      if (!left.queued) unsaved_.push_back(other);
      left.queued = true;
    }
  }
}

Status LoginBook::Save(const std::string& id, const Entry& entry) {
  bool is_void = false;
  const Status changed = users_->Change(id, [&](User* user) {
    is_void = user->generation != entry.generation;
    if (is_void) return InvalidOperation("the account has a new generation");
    user->failed_logins = entry.failures;
    user->locked_until_millis = entry.locked_until;
    user->last_login_millis = entry.last_login;
    user->networks = entry.networks;
    user->families = entry.families;
    return Status::Ok();
  });
  return is_void || changed.code() == ErrorCode::kNotFound ? Status::Ok() : changed;
}

}  // namespace kalamdb::auth

#include "auth/users.h"

#include <fmt/format.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <shared_mutex>

#include "auth/generation_cache.h"
#include "auth/user_record.h"
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/sha256.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::auth {

namespace {

using storage::Family;

// Some 300 KiB when full of usual accounts.
constexpr size_t kMaxCached = 1024;
constexpr size_t kMaxCachedBytes = 512 << 10;

struct TextHash {
  using is_transparent = void;
  size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};

size_t BytesOf(const User& user) {
  // The key, the shared record and its control block.
  size_t bytes = user.id.size() * 2 + sizeof(User) + 32 + user.password_hash.size() +
                 (user.email ? user.email->size() : 0) + user.auth_data.size() +
                 user.storage_id.size() + user.families.capacity() * (sizeof(TokenFamily) + 32);
  for (const std::string& network : user.networks) bytes += sizeof(network) + network.size();
  return bytes;
}

// Whether more than the bookkeeping of logins differs.
bool IsEdited(const User& a, const User& b) {
  return a.role != b.role || a.password_hash != b.password_hash || a.email != b.email ||
         a.auth_type != b.auth_type || a.auth_data != b.auth_data || a.storage_id != b.storage_id ||
         a.deleted_millis != b.deleted_millis;
}

// Whether the account may have lost rights. `after` null: it was removed.
bool RightsChanged(const User& before, const User* after) {
  return after == nullptr || !after->state().StillAdmits(before.role, before.oldest_access);
}

std::string LinkKey(const ExternalLink& link) {
  return catalog::ExternalKey(AsBytes(Sha256(link.issuer + '\0' + link.subject)));
}

Status NotFoundUser(std::string_view id) {
  return NotFound(fmt::format("User '{}' not found", id));
}

}  // namespace

Status CheckEmail(const std::optional<std::string>& email) {
  if (!email) return {};
  // A back end may put the address into the header of a mail.
  if (std::ranges::any_of(*email, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return InvalidOperation("An e-mail address must not contain control characters");
  if (email->size() <= kMaxEmailBytes) return {};
  return InvalidOperation(fmt::format("An e-mail address may have {} bytes", kMaxEmailBytes));
}

std::string_view BadNewNameReason(std::string_view id) {
  const std::string_view reason = BadIdReason(id);
  return reason.empty() && IsBlank(id) ? "must not be blank" : reason;
}

bool IsOperatorsName(std::string_view id) {
  constexpr std::string_view kNames[] = {"root",      "system", "admin",   "administrator",
                                         "anonymous", "dba",    "service", "kalamdb"};
  return std::ranges::contains(kNames, AsciiLower(id));
}

struct Users::Impl {
  explicit Impl(size_t state_cache_bytes) : states(SIZE_MAX, state_cache_bytes) {}

  storage::HotStore* store;
  shard::CommandExecutor* executor;
  const Clock* clock;

  std::mutex change_mutex;  // one change is read, decided and committed at a time

  std::atomic<uint64_t> version{1};
  std::shared_mutex mutex;              // guards both caches, and `version` against their filling
  std::condition_variable_any changed;  // `version`
  GenerationCache<std::string, UserPtr, TextHash, std::equal_to<>> cache{kMaxCached,
                                                                         kMaxCachedBytes};
  GenerationCache<std::string, AccountState, TextHash, std::equal_to<>> states;
  std::function<void(std::string_view)> on_rights_changed;

  Result<UserPtr> Read(std::string_view id) {
    std::string record;
    KDB_ASSIGN_OR_RETURN(const bool found,
                         store->Get(Family::kMeta, catalog::UserKey(id), nullptr, &record));
    if (!found) return UserPtr();
    KDB_ASSIGN_OR_RETURN(User user, DecodeUser(id, record));
    return UserPtr(std::make_shared<const User>(std::move(user)));
  }

  Status Commit(const User& user, catalog::MetaChange* with = nullptr) {
    catalog::MetaChange change;
    if (with != nullptr) change = std::move(*with);
    change.batch.Put(Family::kMeta, catalog::UserKey(user.id), EncodeUser(user));
    return executor->Execute(std::move(change));
  }
};

Users::Users(storage::HotStore* store, shard::CommandExecutor* executor, const Clock* clock,
             size_t state_cache_bytes)
    : impl_(std::make_unique<Impl>(state_cache_bytes)) {
  impl_->store = store;
  impl_->executor = executor;
  impl_->clock = clock;
  executor->AddMetaListener(this);
}

Users::~Users() = default;

bool Users::Keeps(std::string_view key) const { return catalog::IsUserKey(key); }

void Users::OnRecordChanged(const catalog::MetaRecordChange& change) {
  const std::string_view id = catalog::UserOfKey(change.key);
  UserPtr before, after;
  if (change.before) {
    if (auto user = DecodeUser(id, *change.before); user.ok()) {
      before = std::make_shared<const User>(user.Take());
    }
  }
  if (change.after) {
    if (auto user = DecodeUser(id, *change.after); user.ok()) {
      after = std::make_shared<const User>(user.Take());
    }
  }
  {
    const std::unique_lock lock(impl_->mutex);
    impl_->cache.Erase(id);
    impl_->states.Erase(id);
    if (after != nullptr) impl_->cache.Add(after->id, after, BytesOf(*after));
    impl_->version.fetch_add(1, std::memory_order_release);
  }
  impl_->changed.notify_all();
  if (before != nullptr && RightsChanged(*before, after.get()) && impl_->on_rights_changed) {
    impl_->on_rights_changed(id);
  }
}

Result<UserPtr> Users::Find(std::string_view id) {
  uint64_t seen = 0;
  UserPtr user;
  {
    const std::shared_lock lock(impl_->mutex);
    bool old = false;
    if (const UserPtr* cached = impl_->cache.Find(id, &old)) {
      user = *cached;
      if (!old) return user;
    }
    seen = impl_->version.load(std::memory_order_acquire);
  }
  if (user == nullptr) {
    KDB_ASSIGN_OR_RETURN(user, impl_->Read(id));
    if (user == nullptr) return user;
  }
  const std::unique_lock lock(impl_->mutex);
  // Do not cache the record if a change was committed since it was read.
  if (impl_->version.load(std::memory_order_acquire) == seen) {
    impl_->cache.Add(user->id, user, BytesOf(*user));
  }
  return user;
}

Result<AccountState> Users::FindState(std::string_view id) {
  uint64_t seen = 0;
  AccountState state;
  {
    const std::shared_lock lock(impl_->mutex);
    bool old = false;
    if (const AccountState* cached = impl_->states.Find(id, &old)) {
      if (!old) return *cached;
      state = *cached;
    }
    seen = version();
  }
  if (!state.exists) {
    KDB_ASSIGN_OR_RETURN(const UserPtr user, impl_->Read(id));
    if (user == nullptr) return state;
    state = user->state();
  }
  const std::unique_lock lock(impl_->mutex);
  if (version() == seen) impl_->states.Add(std::string(id), state, HeapBytesOf(id));  // as in Find
  return state;
}

Result<UserPtr> Users::FindLinked(const ExternalLink& link) {
  std::string id;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       impl_->store->Get(Family::kMeta, LinkKey(link), nullptr, &id));
  if (!found) return UserPtr();
  return Find(id);
}

Status Users::LinkOldAccounts() {
  const std::string done = catalog::CounterKey(catalog::kLinkedAccountsMark);
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool linked, impl_->store->Get(Family::kMeta, done, nullptr, &value));
  if (linked) return {};
  catalog::MetaChange change;
  KDB_RETURN_IF_ERROR(ForEach([&change](const User& user) {
    if (const auto link = ExternalLink::Parse(user.auth_data)) {
      change.batch.Put(Family::kMeta, LinkKey(*link), user.id);
    }
    return true;
  }));
  value = catalog::EncodeCounter(1);
  change.batch.Put(Family::kMeta, done, value);
  return impl_->executor->Execute(std::move(change));
}

Status Users::ForEach(const std::function<bool(const User&)>& visit) {
  const std::string prefix = catalog::UserKey("");
  storage::Iterator it =
      impl_->store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_ASSIGN_OR_RETURN(const User user, DecodeUser(it.key().substr(prefix.size()), it.value()));
    if (!visit(user)) return {};
  }
  return it.status();
}

Result<size_t> Users::Count() {
  size_t n = 0;
  KDB_RETURN_IF_ERROR(ForEach([&](const User& user) {
    if (!user.deleted()) ++n;
    return true;
  }));
  return n;
}

uint64_t Users::version() const { return impl_->version.load(std::memory_order_acquire); }

bool Users::WaitForChange(uint64_t seen, std::chrono::steady_clock::time_point deadline) {
  std::shared_lock lock(impl_->mutex);
  return impl_->changed.wait_until(lock, deadline, [&] { return version() != seen; });
}

Status Users::CheckStillAdmits(std::string_view id, Role role,
                               std::optional<uint32_t> oldest_access) {
  KDB_ASSIGN_OR_RETURN(const AccountState account, FindState(id));
  if (!account.exists || account.StillAdmits(role, oldest_access.value_or(account.oldest_access)))
    return {};
  return {ErrorCode::kUnauthorized, "the account was changed while the request ran",
          Reason::kAccountChanged};
}

Status Users::AddCreation(User* user, catalog::MetaChange* with) {
  if (const std::string_view reason = BadIdReason(user->id); !reason.empty()) {
    return InvalidOperation(fmt::format("User id {}", reason));
  }
  KDB_RETURN_IF_ERROR(CheckEmail(user->email));
  KDB_ASSIGN_OR_RETURN(const UserPtr existing, impl_->Read(user->id));
  if (existing != nullptr) return AlreadyExists(fmt::format("User '{}' already exists", user->id));
  user->created_millis = user->updated_millis = impl_->clock->WallMillis();
  if (const auto link = ExternalLink::Parse(user->auth_data)) {
    KDB_ASSIGN_OR_RETURN(const UserPtr other, FindLinked(*link));
    if (other != nullptr && !other->deleted()) {
      return AlreadyExists(fmt::format("User '{}' already has this identity", other->id));
    }
    with->batch.Put(Family::kMeta, LinkKey(*link), user->id);
  }
  with->batch.Put(Family::kMeta, catalog::UserKey(user->id), EncodeUser(*user));
  return {};
}

Status Users::Create(User user, const std::function<Status()>& allowed, catalog::MetaChange with,
                     User* stored) {
  const std::lock_guard lock(impl_->change_mutex);
  if (allowed) KDB_RETURN_IF_ERROR(allowed());
  KDB_RETURN_IF_ERROR(AddCreation(&user, &with));
  if (stored != nullptr) *stored = std::move(user);
  return impl_->executor->Execute(std::move(with));
}

Status Users::Change(std::string_view id, const std::function<Status(User*)>& change,
                     catalog::MetaChange* with, User* stored) {
  const std::lock_guard lock(impl_->change_mutex);
  KDB_ASSIGN_OR_RETURN(const UserPtr existing, impl_->Read(id));
  if (existing == nullptr || existing->deleted()) return NotFoundUser(id);
  User user = *existing;
  KDB_RETURN_IF_ERROR(change(&user));
  user.id = existing->id;
  if (user.email != existing->email) KDB_RETURN_IF_ERROR(CheckEmail(user.email));
  // Refresh tokens of a former role must not be good again when the account gets that role back.
  if (user.password_hash != existing->password_hash || user.role != existing->role) {
    ++user.generation;
  }
  if (user.generation != existing->generation) user.families.clear();
  if (user.role != existing->role) user.had_other_role = true;
  if (IsEdited(user, *existing)) user.updated_millis = impl_->clock->WallMillis();
  if (stored != nullptr) *stored = user;
  return impl_->Commit(user, with);
}

Status Users::EraseDetails(std::string_view id) {
  const std::lock_guard lock(impl_->change_mutex);
  KDB_ASSIGN_OR_RETURN(const UserPtr existing, impl_->Read(id));
  if (existing == nullptr) return {};
  if (!existing->deleted()) return InvalidOperation("an account in use keeps its details");
  User bare;
  bare.id = existing->id;
  bare.role = existing->role;
  bare.generation = existing->generation;
  bare.oldest_access = existing->oldest_access;
  bare.created_millis = existing->created_millis;
  bare.updated_millis = bare.deleted_millis = existing->deleted_millis;
  return impl_->Commit(bare);
}

void Users::set_on_rights_changed(std::function<void(std::string_view user)> f) {
  impl_->on_rights_changed = std::move(f);
}

size_t Users::memory_bytes() const {
  const std::shared_lock lock(impl_->mutex);
  return impl_->cache.bytes() + impl_->states.bytes();
}

void Users::TrimCache() {
  const std::unique_lock lock(impl_->mutex);
  impl_->cache.Clear();
  impl_->states.Clear();
}

}  // namespace kalamdb::auth

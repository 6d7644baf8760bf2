#include "auth/user_record.h"

#include <fmt/format.h>

#include "base/bytes.h"

namespace kalamdb::auth {

namespace {
constexpr uint8_t kRecordVersion = 1;
constexpr uint8_t kHasEmail = 1;
constexpr uint8_t kHasLogins = 2;
constexpr uint8_t kHadOtherRole = 4;  // earlier versions ignore it

bool HasLogins(const User& user) {
  return user.generation != 0 || user.oldest_access != 0 || !user.networks.empty() ||
         !user.families.empty();
}

void AppendLogins(std::string* out, const User& user) {
  AppendVarint(out, user.generation);
  AppendVarint(out, user.oldest_access);
  AppendVarint(out, user.networks.size());
  for (const std::string& network : user.networks) AppendLengthPrefixed(out, network);
  AppendVarint(out, user.families.size());
  for (const TokenFamily& family : user.families) {
    AppendLengthPrefixed(out, family.id);
    AppendVarint(out, family.turn);
    AppendFixed(out, family.turned_millis);
    AppendFixed(out, family.expires_seconds);
    out->push_back(static_cast<char>(family.ended ? 1 : 0));
  }
}

void ReadLogins(ByteReader* in, User* user) {
  user->generation = static_cast<uint32_t>(in->Varint());
  user->oldest_access = static_cast<uint32_t>(in->Varint());
  for (uint64_t n = in->Varint(); n > 0 && in->ok(); --n) {
    user->networks.emplace_back(in->LengthPrefixed());
  }
  for (uint64_t n = in->Varint(); n > 0 && in->ok(); --n) {
    TokenFamily& family = user->families.emplace_back();
    family.id = std::string(in->LengthPrefixed());
    family.turn = static_cast<uint32_t>(in->Varint());
    family.turned_millis = in->Fixed<int64_t>();
    family.expires_seconds = in->Fixed<int64_t>();
    family.ended = in->Byte() != 0;
  }
}

}  // namespace

std::string EncodeUser(const User& user) {
  std::string out;
  out.push_back(static_cast<char>(kRecordVersion));
  out.push_back(static_cast<char>(user.role));
  out.push_back(static_cast<char>(user.auth_type));
  out.push_back(static_cast<char>((user.email ? kHasEmail : 0) |
                                  (HasLogins(user) ? kHasLogins : 0) |
                                  (user.had_other_role ? kHadOtherRole : 0)));
  AppendVarint(&out, static_cast<uint32_t>(user.failed_logins));
  for (const int64_t millis : {user.locked_until_millis, user.last_login_millis,
                               user.created_millis, user.updated_millis, user.deleted_millis}) {
    AppendFixed(&out, millis);
  }
  AppendLengthPrefixed(&out, user.password_hash);
  if (user.email) AppendLengthPrefixed(&out, *user.email);
  AppendLengthPrefixed(&out, user.auth_data);
  AppendLengthPrefixed(&out, user.storage_id);
  if (HasLogins(user)) AppendLogins(&out, user);
  return out;
}

Result<User> DecodeUser(std::string_view id, std::string_view record) {
  const auto damaged = [&](std::string_view what) {
    return Corruption(fmt::format("account '{}': {}", id, what));
  };
  ByteReader in(record);
  User user;
  user.id = std::string(id);
  if (const uint8_t version = in.Byte(); version != kRecordVersion) {
    return damaged(fmt::format("unknown record version {}", version));
  }
  const uint8_t role = in.Byte();
  const uint8_t type = in.Byte();
  const uint8_t flags = in.Byte();
  if (role > static_cast<uint8_t>(Role::kSystem) || type < 1 || type > 3) {
    return damaged("unknown role or kind");
  }
  user.role = static_cast<Role>(role);
  user.had_other_role = (flags & kHadOtherRole) != 0;
  user.auth_type = static_cast<AuthType>(type);
  user.failed_logins = static_cast<int32_t>(in.Varint());
  user.locked_until_millis = in.Fixed<int64_t>();
  user.last_login_millis = in.Fixed<int64_t>();
  user.created_millis = in.Fixed<int64_t>();
  user.updated_millis = in.Fixed<int64_t>();
  user.deleted_millis = in.Fixed<int64_t>();
  user.password_hash = std::string(in.LengthPrefixed());
  if ((flags & kHasEmail) != 0) user.email = std::string(in.LengthPrefixed());
  user.auth_data = std::string(in.LengthPrefixed());
  user.storage_id = std::string(in.LengthPrefixed());
  if ((flags & kHasLogins) != 0) ReadLogins(&in, &user);
  if (!in.ok() || !in.empty()) return damaged("record damaged");
  return user;
}

}  // namespace kalamdb::auth

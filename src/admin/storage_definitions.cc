#include "admin/storage_definitions.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <utility>

#include "admin/handmade_columns.h"
#include "catalog/changes.h"
#include "cold/segment.h"
#include "cold/storage_health.h"
#include "cold/storage_presence.h"
#include "cold/storages.h"
#include "cold/upload_record.h"
#include "config/storage_template.h"
#include "storage/data_directory.h"
#include "storage/keys.h"
#include "types/json_tree.h"

namespace kalamdb::admin {
namespace {

namespace fs = std::filesystem;
namespace part = storage::part;
using catalog::StorageInfo;

Status NoSuchStorage(std::string_view id) {
  return NotFound(fmt::format("Storage '{}' not found", id));
}

// An empty text is no value.
Status TakeJson(const std::optional<std::string>& given, std::string_view what,
                std::string* stored) {
  if (!given) return {};
  boost::system::error_code bad;
  const boost::json::value value = boost::json::parse(*given, bad);
  if (bad && !given->empty()) {
    return InvalidSql(fmt::format("Invalid {} JSON: {}", what, bad.message()));
  }
  if (!given->empty() && !value.is_object()) {
    return InvalidSql(fmt::format("{} must be a JSON object", what));
  }
  KDB_ASSIGN_OR_RETURN(*stored, given->empty() ? Result<std::string>(*given) : StorableJson(value));
  return {};
}

Status TakeTemplate(const std::optional<std::string>& given, const std::string& usual,
                    Result<std::string> (*normalize)(std::string_view), std::string* stored) {
  if (!given && !stored->empty()) return {};
  Result<std::string> normal = normalize(given && !given->empty() ? *given : usual);
  if (!normal.ok()) return InvalidOperation(std::string(normal.status().message()));
  *stored = normal.Take();
  return {};
}

Status TakeSettings(const Deps& deps, const sql::StorageSettings& s, StorageInfo* storage) {
  if (s.name) storage->name = *s.name;
  if (s.description) storage->description = *s.description;
  KDB_RETURN_IF_ERROR(TakeTemplate(s.shared_template, deps.config->storage.shared_tables_template,
                                   config::NormalizeSharedTemplate, &storage->shared_template));
  KDB_RETURN_IF_ERROR(TakeTemplate(s.user_template, deps.config->storage.user_tables_template,
                                   config::NormalizeUserTemplate, &storage->user_template));
  KDB_RETURN_IF_ERROR(TakeJson(s.credentials_json, "Credentials", &storage->credentials_json));
  return TakeJson(s.config_json, "CONFIG", &storage->config_json);
}

boost::json::object ConfigOf(const StorageInfo& storage) {
  boost::system::error_code bad;
  boost::json::value settings = boost::json::parse(storage.config_json, bad);
  return !bad && settings.is_object() ? std::move(settings.get_object()) : boost::json::object();
}

void SetRegion(const boost::json::value& region, StorageInfo* storage) {
  boost::json::object settings = ConfigOf(*storage);
  settings["region"] = region;
  storage->config_json = boost::json::serialize(settings);
}

// Whether one of the server's storages may lie where `dropped` was, and so needs the owner's mark.
Result<bool> IsPlaceInUse(const Deps& deps, const StorageInfo& dropped) {
  KDB_ASSIGN_OR_RETURN(const std::vector<StorageInfo> others, deps.sources.catalog->ListStorages());
  const auto place = [](const StorageInfo& storage) {
    std::error_code ignored;
    std::string path = cold::InDirectory(storage)
                           ? fs::weakly_canonical(storage.base_directory, ignored).native()
                           : storage.base_directory;
    while (path.ends_with('/')) path.pop_back();
    return path;
  };
  return std::ranges::any_of(
      others, [&](const StorageInfo& other) { return place(other) == place(dropped); });
}

// Makes the directory absolute. The server's own directories are refused: they would mix files that
// get deleted with files that must stay.
Status TakeDirectory(const Deps& deps, StorageInfo* storage) {
  if (!cold::InDirectory(*storage)) return {};
  const std::string& given = storage->base_directory;
  if (given.contains('\0') || given.contains("..")) {
    return InvalidOperation("the directory of a storage must not contain '..' or NUL");
  }
  const fs::path directory = (fs::absolute(given) / "").lexically_normal();
  if (deps.data.Overlaps(directory)) {
    return InvalidOperation(
        fmt::format("'{}' and the server's data directory must not contain each other", given));
  }
  std::error_code error;
  for (fs::path above = directory; above.has_relative_path(); above = above.parent_path()) {
    if (fs::exists(above / part::kFormat.name, error) &&
        fs::exists(above / part::kStore.name, error)) {
      return InvalidOperation(
          fmt::format("'{}' is in the data directory of another server", given));
    }
  }
  storage->base_directory = directory.native();
  while (storage->base_directory.size() > 1 && storage->base_directory.back() == '/') {
    storage->base_directory.pop_back();
  }
  return {};
}

std::string ScratchFile(const Deps& deps, std::string_view storage_id) {
  return deps.data.Path(part::kTemporary,
                        fmt::format("storage-{}-{}", storage_id, deps.clock->MonotonicMicros()));
}

Status TryOut(const Deps& deps, const StorageInfo& storage, const StopToken& stop) {
  const auto files = deps.sources.storages->Open(storage);
  KDB_RETURN_IF_ERROR(files.status());
  const cold::StorageHealth health =
      cold::CheckHealth(files->get(), ScratchFile(deps, storage.id), *deps.clock, &stop);
  KDB_RETURN_IF_ERROR(stop.Check());
  if (health.healthy()) return {};
  if (health.status() == "unreachable") {
    return InvalidOperation(fmt::format("Storage connectivity check failed (latency {} ms): {}",
                                        health.latency_millis, health.error));
  }
  return InvalidOperation(
      fmt::format("Storage health check failed (status {}, readable={}, writable={}, listable={}, "
                  "deletable={}, "
                  "latency {} ms): {}",
                  health.status(), health.readable, health.writable, health.listable,
                  health.deletable, health.latency_millis, health.error));
}

// It will hold the rows of all users. A directory that exists keeps the rights that somebody gave
// it. If this fails, the check of the storage says why.
void MakeNewDirectoryPrivate(const StorageInfo& storage) {
  std::error_code error;
  if (cold::InDirectory(storage) && fs::create_directories(storage.base_directory, error)) {
    fs::permissions(storage.base_directory, fs::perms::others_all, fs::perm_options::remove, error);
  }
}

Status StillInUse(const std::string& id, std::string_view how) {
  return InvalidOperation(fmt::format("Cannot drop storage '{}': {}", id, how));
}

// Fails if a table names the storage. Else: whether any table follows the storages of its owners.
Result<bool> CheckNoTableUses(const Deps& deps, const std::string& id, const StopToken& stop) {
  StopProbe probe(&stop);
  size_t tables = 0;
  bool follows_users = false;
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachOutline(
      "", [&](const catalog::TableOutline& table) -> Result<bool> {
        KDB_RETURN_IF_ERROR(probe.Step());
        tables += table.needs_storage() && table.options.storage_id == id ? 1 : 0;
        follows_users = follows_users || table.options.use_user_storage;
        return true;
      }));
  if (tables != 0) return StillInUse(id, fmt::format("{} table(s) still using it", tables));
  return follows_users;
}

// Fails unless the storage holds nothing, and nothing will be written to it. It reads the records
// of all accounts and files.
Status CheckUnused(const Deps& deps, const std::string& id, const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const bool follows_users, CheckNoTableUses(deps, id, stop));
  StopProbe probe(&stop);
  Status stopped;
  size_t users = 0, dropped = 0;
  KDB_RETURN_IF_ERROR(deps.users->ForEach([&](const auth::User& user) {
    (user.deleted() ? dropped : users) += user.storage_id == id ? 1 : 0;
    stopped = probe.Step();
    return stopped.ok();
  }));
  KDB_RETURN_IF_ERROR(stopped);
  if (users != 0) return StillInUse(id, fmt::format("{} user(s) still using it", users));
  if (dropped != 0 && follows_users) {
    return StillInUse(
        id,
        fmt::format("rows of {} dropped user(s) go there until DROP USER ... CASCADE erases them",
                    dropped));
  }
  size_t files = 0;
  KDB_RETURN_IF_ERROR(
      cold::ForEachSegment(*deps.sources.store, nullptr, "",
                           [&](std::string_view, const cold::Segment& segment) -> Result<bool> {
                             KDB_RETURN_IF_ERROR(probe.Step());
                             files += segment.storage_id == id ? 1 : 0;
                             return true;
                           }));
  if (files != 0) return StillInUse(id, fmt::format("{} file(s) with rows are still in it", files));
  KDB_RETURN_IF_ERROR(
      cold::ForEachUpload(*deps.sources.store, nullptr, "", [&](const cold::Upload& upload) {
        files += upload.storage_id == id ? 1 : 0;
        return probe.Step();
      }));
  if (files != 0) return StillInUse(id, fmt::format("{} uploaded file(s) are still in it", files));
  KDB_ASSIGN_OR_RETURN(files, cold::CountLeftoverFiles(*deps.sources.store, id, &stop));
  if (files == 0) return {};
  return StillInUse(
      id,
      fmt::format("{} old file(s) are still in it; they go when nobody reads them and it answers",
                  files));
}

}  // namespace

Result<Report> CreateStorage(const Deps& deps, const Scope& scope, const sql::CreateStorage& s,
                             const StopToken& stop) {
  StorageInfo storage;
  storage.id = storage.name = s.id;
  storage.type = s.type;
  storage.base_directory = s.base_directory;
  KDB_RETURN_IF_ERROR(TakeDirectory(deps, &storage));
  KDB_RETURN_IF_ERROR(TakeSettings(deps, s.settings, &storage));
  if (!s.region.empty()) SetRegion(boost::json::string(s.region), &storage);
  const auto check_new = [&]() -> Status {
    KDB_ASSIGN_OR_RETURN(const auto known, deps.sources.catalog->FindStorage(s.id));
    return known ? AlreadyExists(fmt::format("Storage '{}' already exists", s.id)) : Status();
  };
  KDB_RETURN_IF_ERROR(check_new());
  MakeNewDirectoryPrivate(storage);
  KDB_RETURN_IF_ERROR(TryOut(deps, storage, stop));
  KDB_RETURN_IF_ERROR(deps.sources.storages->Claim(storage, &stop));
  std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_RETURN_IF_ERROR(check_new());
  storage.created_millis = storage.updated_millis = deps.clock->WallMillis();
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, catalog::PrepareStorage(storage), "CREATE_STORAGE", s.id));
  return Report{fmt::format("Storage '{}' created successfully", s.id)};
}

Result<Report> AlterStorage(const Deps& deps, const Scope& scope, const sql::AlterStorage& s,
                            const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(auto storage, deps.sources.catalog->FindStorage(s.id));
  if (!storage) return NoSuchStorage(s.id);
  const int64_t seen_millis = storage->updated_millis;
  const boost::json::object former = ConfigOf(*storage);
  KDB_RETURN_IF_ERROR(TakeSettings(deps, s.settings, &*storage));
  // CREATE's REGION is kept in the configuration, and ALTER has no such clause.
  if (former.contains("region") && !ConfigOf(*storage).contains("region"))
    SetRegion(former.at("region"), &*storage);
  KDB_RETURN_IF_ERROR(TryOut(deps, *storage, stop));
  std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto now, deps.sources.catalog->FindStorage(s.id));
  if (!now) return NoSuchStorage(s.id);
  if (now->updated_millis != seen_millis) {
    return Status(ErrorCode::kConflict,
                  fmt::format("Storage '{}' was altered by somebody else; retry", s.id));
  }
  storage->updated_millis = std::max(deps.clock->WallMillis(), seen_millis + 1);
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, catalog::PrepareStorage(*storage), "ALTER_STORAGE", s.id));
  return Report{fmt::format("Storage '{}' altered successfully", s.id)};
}

Result<Report> DropStorage(const Deps& deps, const Scope& scope, const sql::DropStorage& s,
                           const StopToken& stop) {
  if (s.id == catalog::kLocalStorage) return InvalidOperation("Storage 'local' cannot be dropped");
  // A running flush may be writing to this storage. The lease also keeps out new segments during
  // the search, and other drops.
  KDB_ASSIGN_OR_RETURN(auto lease, deps.jobs->WaitForFiles(stop));
  std::unique_lock lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(auto storage, deps.sources.catalog->FindStorage(s.id));
  if (!storage && s.if_exists)
    return Report{fmt::format("Storage '{}' does not exist (skipped)", s.id)};
  if (!storage) return NoSuchStorage(s.id);
  const uint64_t uses = deps.sources.storages->NewUsesOf(s.id);
  lock.unlock();
  KDB_RETURN_IF_ERROR(CheckUnused(deps, s.id, stop));
  lock.lock();
  if (deps.sources.storages->NewUsesOf(s.id) != uses)
    return StillInUse(s.id, "a user or an upload may just have begun to use it; retry");
  // Tables are few beside accounts and files, so they are searched again and not counted.
  KDB_RETURN_IF_ERROR(CheckNoTableUses(deps, s.id, stop).status());
  KDB_ASSIGN_OR_RETURN(storage, deps.sources.storages->Find(s.id));  // it may have been altered
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, catalog::PrepareDropStorage(s.id), "DROP_STORAGE", s.id));
  deps.sources.storages->Forget(*storage);
  // The storage may not answer.
  lock.unlock();
  lease.reset();
  if (const Result<bool> in_use = IsPlaceInUse(deps, *storage); in_use.ok() && !*in_use) {
    deps.sources.storages->Release(*storage, &stop);
  }
  return Report{fmt::format("Storage '{}' dropped successfully", s.id)};
}
std::vector<query::ResultColumn> StorageCheckColumns() {
  static constexpr HandmadeColumn kColumns[] = {
      {"storage_id", TypeKind::kText},    {"status", TypeKind::kText},
      {"readable", TypeKind::kBoolean},   {"writable", TypeKind::kBoolean},
      {"listable", TypeKind::kBoolean},   {"deletable", TypeKind::kBoolean},
      {"latency_ms", TypeKind::kBigInt},  {"total_bytes", TypeKind::kBigInt},
      {"used_bytes", TypeKind::kBigInt},  {"error", TypeKind::kText},
      {"tested_at", TypeKind::kTimestamp}};
  return HandmadeColumns(kColumns);
}

Status CheckStorage(const Deps& deps, const sql::CheckStorage& s, const StopToken& stop,
                    query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(const auto storage, deps.sources.catalog->FindStorage(s.id));
  if (!storage) return NoSuchStorage(s.id);
  cold::StorageHealth health;
  const auto files = deps.sources.storages->Open(*storage);
  if (const Status mounted = deps.sources.storages->CheckMounted(*storage); !mounted.ok()) {
    health.error = mounted.message();
  } else if (files.ok()) {
    health = cold::CheckHealth(files->get(), ScratchFile(deps, s.id), *deps.clock, &stop);
    KDB_RETURN_IF_ERROR(stop.Check());
    if (const Status own =
            health.healthy() ? deps.sources.storages->CheckOwner(*storage, &stop) : Status();
        !own.ok()) {
      health.writable = health.deletable = false;
      health.error = own.message();
    }
  } else {
    health.error = files.status().message();
  }
  std::error_code unknown;
  fs::space_info space{};
  const bool sized = s.extended && cold::InDirectory(*storage);
  if (sized) space = fs::space(storage->base_directory, unknown);
  const auto size = [&](uint64_t bytes) {
    return sized && !unknown ? Datum::BigInt(static_cast<int64_t>(bytes))
                             : Datum::Null(TypeKind::kBigInt);
  };
  KDB_RETURN_IF_ERROR(rows.Begin(StorageCheckColumns()));
  const std::vector<Datum> row = {
      Datum::Text(s.id),
      Datum::Text(health.status()),
      Datum::Bool(health.readable),
      Datum::Bool(health.writable),
      Datum::Bool(health.listable),
      Datum::Bool(health.deletable),
      Datum::BigInt(health.latency_millis),
      size(space.capacity),
      size(space.capacity - space.free),
      health.error.empty() ? Datum::Null(TypeKind::kText) : Datum::Text(health.error),
      Datum::Int(TypeKind::kTimestamp, deps.clock->WallMicros())};
  return rows.Row(row);
}

}  // namespace kalamdb::admin

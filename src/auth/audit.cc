// Stored under AuditKey(audit_id); ids begin with their millisecond, so that key order is time
// order.
//
//   1 byte    version: 1
//   8 bytes   Unix ms
//   texts     actor, action, target, details, ip address, subject; each a varint length and bytes
#include "auth/audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/id_source.h"
#include "catalog/meta_keys.h"

namespace kalamdb::auth {

namespace {

using storage::Family;

constexpr uint8_t kEntryVersion = 1;
constexpr size_t kRemovedAtOnce = 1000;

// 13 digits order as numbers do until the year 2286.
std::string IdPrefix(int64_t millis) { return fmt::format("audit_{:013}_", millis); }

std::string Encode(const AuditEntry& entry) {
  std::string out;
  out.push_back(static_cast<char>(kEntryVersion));
  AppendFixed(&out, entry.millis);
  for (const std::string* text : {&entry.actor, &entry.action, &entry.target, &entry.details,
                                  &entry.ip_address, &entry.subject_user}) {
    AppendLengthPrefixed(&out, *text);
  }
  return out;
}

Result<AuditEntry> Decode(std::string_view id, std::string_view record) {
  ByteReader in(record);
  AuditEntry entry;
  entry.audit_id = std::string(id);
  const uint8_t version = in.Byte();
  entry.millis = in.Fixed<int64_t>();
  for (std::string* text : {&entry.actor, &entry.action, &entry.target, &entry.details,
                            &entry.ip_address, &entry.subject_user}) {
    *text = std::string(in.LengthPrefixed());
  }
  if (version != kEntryVersion || !in.ok() || !in.empty()) {
    return Corruption(fmt::format("audit entry '{}' is damaged", id));
  }
  return entry;
}

}  // namespace

AuditEntry AccountAuditEntry(std::string action, std::string_view actor, std::string_view user,
                             std::string ip) {
  return {.actor = std::string(actor),
          .action = std::move(action),
          .target = "user:" + std::string(user),
          .ip_address = std::move(ip)};
}

AuditLog::AuditLog(storage::HotStore* store, shard::CommandExecutor* executor, const Clock* clock)
    : store_(store), executor_(executor), clock_(clock) {}

void AuditLog::AddTo(catalog::MetaChange* change, AuditEntry entry) {
  entry.millis = clock_->WallMillis();
  entry.audit_id = IdPrefix(entry.millis) + RandomHex32();
  change->batch.Put(Family::kMeta, catalog::AuditKey(entry.audit_id), Encode(entry));
}

void AuditLog::RecordAsync(AuditEntry entry, std::function<void(const Status&)> done) {
  shard::Command command;
  AddTo(&command.meta.emplace(), std::move(entry));
  command.done = [done = std::move(done)](const shard::CommandOutcome& outcome) {
    if (done) done(outcome.status);
  };
  executor_->Submit(std::move(command));
}

Status AuditLog::ForEach(const std::function<bool(const AuditEntry&)>& visit) {
  const std::string prefix = catalog::AuditKey("");
  storage::Iterator it =
      store_->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_ASSIGN_OR_RETURN(const AuditEntry entry,
                         Decode(it.key().substr(prefix.size()), it.value()));
    if (!visit(entry)) return {};
  }
  return it.status();
}

Result<size_t> AuditLog::RemoveBefore(int64_t millis, const StopToken& stop) {
  const std::string begin = catalog::AuditKey("");
  const std::string end = catalog::AuditKey(IdPrefix(std::max<int64_t>(0, millis)));
  for (size_t removed = 0;;) {
    KDB_RETURN_IF_ERROR(stop.Check());
    catalog::MetaChange change;
    size_t found = 0;
    {
      storage::Iterator it = store_->NewIterator(Family::kMeta, begin, end, nullptr);
      for (it.SeekToFirst(); it.Valid() && found < kRemovedAtOnce; it.Next(), ++found) {
        change.batch.Delete(Family::kMeta, it.key());
      }
      KDB_RETURN_IF_ERROR(it.status());
    }
    if (found == 0) return removed;
    KDB_RETURN_IF_ERROR(executor_->Execute(std::move(change)));
    removed += found;
  }
}

}  // namespace kalamdb::auth

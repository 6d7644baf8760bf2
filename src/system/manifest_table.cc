// system.manifest: what segments each owner's part of a table has.
#include "binder/relations.h"
#include "catalog/meta_keys.h"
#include "cold/manifest.h"
#include "scan/row_rules.h"
#include "storage/keys.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kManifest[] = {
    {"cache_key", T, kKey}, {"namespace_id", T},    {"table_name", T},     {"scope", T},
    {"etag", T, kNullable}, {"last_refreshed", Ts}, {"last_accessed", Ts}, {"in_memory", Flag},
    {"sync_state", T},      {"manifest_json", J}};

class ManifestRows {
 public:
  ManifestRows(const ScanContext& context, RowWriter& rows)
      : context_(context), rows_(rows), snapshot_(context.sources.store->GetSnapshot()) {}

  // An administrator sees all parts. Others pay only for their own: rows that they do not get
  // would give their statement no chance to stop.
  Status Fill() {
    if (IsAdmin(context_.role)) return AddParts("").status();
    Result<bool> more = true;
    KDB_RETURN_IF_ERROR(context_.sources.catalog->ForEachTable(
        "",
        [&](const catalog::TableOutline& table) { return query::MayRead(table, context_.role); },
        [&](const catalog::TableInfo& table) {
          if (!table.owned() && query::PoliciesApply(table, context_.role)) return true;
          more = AddParts(storage::OwnerPrefix(table.id, table.owned() ? context_.user : ""));
          return more.ok() && *more;
        }));
    return more.status();
  }

 private:
  // The parts whose keys begin with `prefix`. False: the reader wants no more.
  Result<bool> AddParts(std::string_view prefix) {
    bool more = true;
    KDB_RETURN_IF_ERROR(cold::ForEachSegment(
        *context_.sources.store, snapshot_.get(), prefix,
        [&](std::string_view scope, const cold::Segment& segment) -> Result<bool> {
          if (scope != scope_) {
            KDB_ASSIGN_OR_RETURN(more, EndPart());
            if (!more) return false;
            scope_ = scope;
          }
          segments_.push_back(segment);
          return true;
        }));
    if (!more) return false;
    return EndPart();
  }

  // False: the reader wants no more.
  Result<bool> EndPart() {
    if (segments_.empty()) return true;
    const std::vector<cold::Segment> segments = std::exchange(segments_, {});
    storage::OwnedKey part;
    if (!part.Read(scope_)) return Corruption("the key of a segment is damaged");
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                         context_.sources.catalog->FindTableOrNull(part.table));
    if (table == nullptr) return true;  // dropped; its files go soon
    std::string behind = scope_;
    storage::AppendSeqKey(&behind, segments.back().until + 1);
    storage::Iterator newer = context_.sources.store->NewIterator(
        storage::Family::kSeqs, behind, storage::PrefixEnd(scope_), snapshot_.get());
    newer.SeekToFirst();
    KDB_RETURN_IF_ERROR(newer.status());
    const std::string owner = table->owned() ? part.owner : "shared";
    rows_.Owned(fmt::format("{}:{}:{}", table->ns, table->name, owner))
        .Text(table->ns)
        .Text(table->name)
        .Text(owner)
        .Null()
        .Millis(segments.back().created_millis)
        .Millis(segments.back().created_millis)
        .Bool(false)
        .Text(newer.Valid() ? "pending_write" : "in_sync")
        .Owned(cold::ManifestJson(*table, part.owner, segments));
    return rows_.Emit();
  }

  const ScanContext& context_;
  RowWriter& rows_;
  const storage::SnapshotPtr snapshot_;
  std::string scope_;  // storage::OwnerPrefix of the current part
  std::vector<cold::Segment> segments_;
};

Status FillManifest(const ScanContext& context, RowWriter& rows) {
  return context.sources.store == nullptr ? Status() : ManifestRows(context, rows).Fill();
}

constexpr TableSpec kManifestTables[] = {{"system", "manifest", true, kManifest, FillManifest}};

}  // namespace

std::span<const TableSpec> ManifestTables() { return kManifestTables; }

}  // namespace kalamdb::system

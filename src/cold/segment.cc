#include "cold/segment.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "catalog/meta_keys.h"

namespace kalamdb::cold {
namespace {

using storage::Family;

constexpr char kRecordVersion = 1;
constexpr size_t kKindBytes = 1;

// The part of a key of kMeta that names table and owner, and the _seq behind it.
Status SplitKey(std::string_view key, std::string_view* scope, int64_t* seq) {
  if (key.size() < kKindBytes + sizeof(TableId) + sizeof(int64_t)) {
    return Corruption("the key of a segment is damaged");
  }
  const size_t scope_end = key.size() - sizeof(int64_t);
  *scope = key.substr(kKindBytes, scope_end - kKindBytes);
  *seq = static_cast<int64_t>(LoadBigEndian64(key.data() + scope_end));
  return {};
}

storage::Iterator Walk(const storage::HotStore& store, const storage::Snapshot* snapshot,
                       const std::string& prefix) {
  return store.NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), snapshot);
}

}  // namespace

std::string EncodeSegment(const Segment& s) {
  std::string out(1, kRecordVersion);
  for (const uint64_t n : {static_cast<uint64_t>(s.until), static_cast<uint64_t>(s.file_until),
                           s.number, s.rows, s.bytes, uint64_t{s.checksum},
                           uint64_t{s.schema_version}, static_cast<uint64_t>(s.created_millis)}) {
    AppendVarint(&out, n);
  }
  AppendLengthPrefixed(&out, s.storage_id);
  AppendLengthPrefixed(&out, s.path);
  return out;
}

Result<Segment> DecodeSegment(std::string_view key, std::string_view record) {
  Segment s;
  std::string_view scope;
  KDB_RETURN_IF_ERROR(SplitKey(key, &scope, &s.after));
  ByteReader in(record);
  const bool known = in.Byte() == kRecordVersion;
  s.until = static_cast<int64_t>(in.Varint());
  s.file_until = static_cast<int64_t>(in.Varint());
  s.number = in.Varint();
  s.rows = in.Varint();
  s.bytes = in.Varint();
  s.checksum = static_cast<uint32_t>(in.Varint());
  s.schema_version = static_cast<uint32_t>(in.Varint());
  s.created_millis = static_cast<int64_t>(in.Varint());
  s.storage_id = in.LengthPrefixed();
  s.path = in.LengthPrefixed();
  if (!known || !in.ok()) return Corruption("the record of a segment is damaged");
  return s;
}

Result<Segment> FindSegment(const storage::HotStore& store, const storage::Snapshot* snapshot,
                            std::string_view scope, int64_t seq) {
  storage::Iterator it = Walk(store, snapshot, catalog::SegmentPrefix(scope));
  it.SeekForPrev(catalog::SegmentKey(scope, seq - 1));
  KDB_RETURN_IF_ERROR(it.status());
  if (it.Valid()) {
    KDB_ASSIGN_OR_RETURN(Segment segment, DecodeSegment(it.key(), it.value()));
    if (seq <= segment.until) return segment;
  }
  return Corruption(fmt::format("no segment has the row with the _seq {}", seq));
}

Result<bool> HasSegment(const storage::HotStore& store, const storage::Snapshot* snapshot,
                        std::string_view scope) {
  storage::Iterator it = Walk(store, snapshot, catalog::SegmentPrefix(scope));
  it.SeekToLast();
  KDB_RETURN_IF_ERROR(it.status());
  return it.Valid();
}

Result<std::optional<Segment>> LastSegment(const storage::HotStore& store,
                                           const storage::Snapshot* snapshot,
                                           std::string_view scope) {
  storage::Iterator it = Walk(store, snapshot, catalog::SegmentPrefix(scope));
  it.SeekToLast();
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return std::optional<Segment>();
  KDB_ASSIGN_OR_RETURN(Segment segment, DecodeSegment(it.key(), it.value()));
  return std::optional<Segment>(std::move(segment));
}

Status ForEachSegment(
    const storage::HotStore& store, const storage::Snapshot* snapshot, std::string_view scope,
    const std::function<Result<bool>(std::string_view scope, const Segment&)>& visit) {
  storage::Iterator it = Walk(store, snapshot, catalog::SegmentPrefix(scope));
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    std::string_view of;
    int64_t after = 0;
    KDB_RETURN_IF_ERROR(SplitKey(it.key(), &of, &after));
    KDB_ASSIGN_OR_RETURN(const Segment segment, DecodeSegment(it.key(), it.value()));
    KDB_ASSIGN_OR_RETURN(const bool more, visit(of, segment));
    if (!more) return {};
  }
  return it.status();
}

Status ForEachSuperseded(const storage::HotStore& store, const storage::Snapshot* snapshot,
                         std::string_view scope, int64_t after, int64_t until,
                         const std::function<Status(int64_t seq)>& visit) {
  storage::Iterator it = store.NewIterator(Family::kMeta, catalog::SupersededKey(scope, after + 1),
                                           catalog::SupersededKey(scope, until + 1), snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    std::string_view of;
    int64_t seq = 0;
    KDB_RETURN_IF_ERROR(SplitKey(it.key(), &of, &seq));
    KDB_RETURN_IF_ERROR(visit(seq));
  }
  return it.status();
}

}  // namespace kalamdb::cold

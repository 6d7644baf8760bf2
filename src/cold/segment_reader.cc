#include "cold/segment_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::cold {

SegmentReader::SegmentReader(const storage::HotStore* store, catalog::Catalog* catalog,
                             Storages* storages, SegmentFiles* files)
    : store_(store), catalog_(catalog), storages_(storages), files_(files) {
  const std::string all = catalog::SegmentPrefix("");
  storage::Iterator it =
      store->NewIterator(storage::Family::kMeta, all, storage::PrefixEnd(all), nullptr);
  it.SeekToFirst();
  any_ = it.Valid() || !it.status().ok();
}

Result<bool> SegmentReader::Has(const storage::Snapshot* snapshot, std::string_view scope) const {
  if (!any_.load(std::memory_order_acquire)) return false;
  return HasSegment(*store_, snapshot, scope);
}

Result<size_t> SegmentReader::Fill(const storage::Snapshot* snapshot,
                                   std::span<storage::ColdRow* const> rows, size_t most_bytes,
                                   const StopToken* stop) {
  // Files that a merge has replaced stay for as long as somebody holds a snapshot that names them.
  storage::SnapshotPtr own;
  if (snapshot == nullptr) snapshot = (own = store_->GetSnapshot()).get();
  std::vector<Wanted> wanted;
  wanted.reserve(rows.size());
  storage::OwnedKey key;
  for (storage::ColdRow* row : rows) {
    if (!key.Read(row->key)) return Corruption("the key of a row is damaged");
    KDB_ASSIGN_OR_RETURN(const RowView header, RowView::Parse(row->row));
    wanted.push_back({key.scope, header.seq(), row});
  }
  std::sort(wanted.begin(), wanted.end(), [](const Wanted& a, const Wanted& b) {
    return std::tie(a.scope, a.seq) < std::tie(b.scope, b.seq);
  });
  Tally tally{most_bytes};
  for (size_t begin = 0; begin < wanted.size();) {
    const Wanted& first = wanted[begin];
    KDB_ASSIGN_OR_RETURN(const Segment segment,
                         FindSegment(*store_, snapshot, first.scope, first.seq));
    size_t end = begin + 1;
    while (end < wanted.size() && wanted[end].scope == first.scope &&
           wanted[end].seq <= segment.until) {
      ++end;
    }
    const Status read =
        FillFrom(segment, std::span(wanted).subspan(begin, end - begin), &tally, stop);
    if (tally.exceeded()) return tally.rows;
    KDB_RETURN_IF_ERROR(read);
    begin = end;
  }
  for (Wanted& row : wanted) row.row->row = std::move(row.whole);
  return rows.size();
}

Status SegmentReader::FillFrom(const Segment& segment, std::span<Wanted> rows, Tally* tally,
                               const StopToken* stop) {
  const auto table = catalog_->FindTableById(LoadBigEndian32(rows[0].scope.data()));
  if (table.code() == ErrorCode::kTableNotFound) return {ErrorCode::kRetry, "a table was dropped"};
  KDB_RETURN_IF_ERROR(table.status());
  const Schema* schema = (*table)->version(segment.schema_version);
  if (schema == nullptr) return Corruption("a segment names a schema version that does not exist");
  KDB_ASSIGN_OR_RETURN(const LocalFile file, storages_->Fetch(segment, stop));
  std::vector<int64_t> seqs;
  seqs.reserve(rows.size());
  for (const Wanted& row : rows) seqs.push_back(row.seq);
  size_t filled = 0;
  std::string encoded;
  const auto fill = [&](size_t index, std::span<const Datum> slots) -> Status {
    KDB_ASSIGN_OR_RETURN(const RowView header, RowView::Parse(rows[index].row->row));
    encoded.clear();
    EncodeRow(*schema, slots, &encoded);
    PatchColdRow(encoded.data(), header);
    tally->bytes += encoded.size();
    if (tally->exceeded()) return LimitExceeded("the rows are too long together");
    rows[index].whole = encoded;
    ++tally->rows;
    ++filled;
    return {};
  };
  KDB_RETURN_IF_ERROR(files_->Read(*file, *schema, seqs, stop, fill));
  if (filled == rows.size()) return {};
  return Corruption(fmt::format("segment {} lacks {} of its rows", *file, rows.size() - filled));
}

}  // namespace kalamdb::cold

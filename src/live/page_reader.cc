#include "live/page_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "live/row_encoding.h"
#include "live/row_filter.h"
#include "live/sight.h"
#include "scan/scan.h"
#include "shard/shard_map.h"
#include "storage/keys.h"

namespace kalamdb::live {

namespace {
// Deletes that one resume reports in its pages; beyond it the application had better reload.
constexpr uint32_t kMaxResumeDeletes = 10000;
// Rows that are looked at for those that went with a TRUNCATE.
constexpr uint32_t kMaxEmptiedRows = 200'000;
constexpr size_t kMaxPageBytes = 512 << 10;
// A page of the newest rows has no successor: beyond this it is refused.
constexpr size_t kMaxLastRowsBytes = 4 << 20;

bool MustWait(const Page& page, size_t bytes) {
  return bytes > SendMemory::kSmallBytes && page.charge.OthersFillMemory();
}

Page LacksMemory() {
  Page page;
  page.lacks_memory = true;
  return page;
}

// Calls `visit` for the rows with a _seq in (after, boundary], in that order or in reverse. Every
// row of a page comes from here, and here the policies are applied: a page tells nothing of a
// hidden row, not even that it was deleted.
Status ScanPart(const query::Sources& sources, const PageRequest& request, bool reverse,
                bool include_deleted, const storage::SnapshotPtr& snapshot, int64_t now_micros,
                WorkMeter* work, const query::RowVisitor& visit) {
  const SubscriptionQuery& q = *request.query;
  query::ScanSpec spec;
  spec.table = q.table;
  spec.by_seq = true;
  spec.reverse = reverse;
  spec.include_deleted = include_deleted;
  spec.path.kind = query::AccessPath::Kind::kSeqRange;
  const DataType seq_type = DataType::Of(TypeKind::kBigInt);
  spec.path.lower = expr::MakeConstant(Value(Datum::BigInt(request.after)), seq_type);
  spec.path.lower_inclusive = false;
  spec.path.upper = expr::MakeConstant(Value(Datum::BigInt(request.boundary)), seq_type);

  query::RunContext context;
  context.user = q.owner;
  context.role = Role::kSystem;  // rights were checked when the subscription was made
  context.now_micros = now_micros;
  context.view = storage::ReadView(sources.store, snapshot);
  context.work = work;
  WorkMeter unlimited(nullptr);
  if (work == nullptr) work = &unlimited;
  // A page with deletes also reports rows that have left the filter.
  if (!include_deleted) {
    spec.narrowing = [&](query::Effort effort) { return NarrowingOf(q, effort, work, snapshot); };
  }
  if (q.guard == nullptr) return query::Scan(sources, spec, context, visit);
  const auto visit_seen = [&](std::string_view key, const query::StoredRow& row) -> Result<bool> {
    KDB_ASSIGN_OR_RETURN(const bool seen, MaySee(q, row, work, snapshot));
    return seen ? visit(key, row) : Result<bool>(true);
  };
  return query::Scan(sources, spec, context, visit_seen);
}

Result<int64_t> HorizonOf(const query::Sources& sources, const SubscriptionQuery& q,
                          const storage::SnapshotPtr& snapshot) {
  return shard::Horizon(*sources.store, snapshot.get(), storage::OwnerPrefix(q.table->id, q.owner));
}

// Page::horizon for a request that has `known_until`.
Result<int64_t> UnreportedHorizon(const query::Sources& sources, const PageRequest& request,
                                  const storage::SnapshotPtr& snapshot) {
  if (*request.known_until <= 0) return int64_t{0};
  KDB_ASSIGN_OR_RETURN(const int64_t horizon, HorizonOf(sources, *request.query, snapshot));
  // Nobody misses an evicted event that an earlier page has brought.
  const bool stream = request.query->table->kind == TableKind::kStream;
  const int64_t has = std::max(*request.known_until, stream ? request.after : 0);
  return horizon > std::max(has, request.told_horizon) ? horizon : 0;
}

Result<Page> ReadEmptied(const query::Sources& sources, PageRequest request,
                         const storage::SnapshotPtr& snapshot, int64_t now_micros,
                         WorkMeter* work) {
  const SubscriptionQuery& q = *request.query;
  const bool stream = q.table->kind == TableKind::kStream;
  const int64_t known_until = *request.known_until;
  request.after = 0;
  request.boundary = std::numeric_limits<int64_t>::max();
  Page page;
  KDB_ASSIGN_OR_RETURN(page.horizon, UnreportedHorizon(sources, request, snapshot));
  if (q.guard != nullptr) {
    // Otherwise the policies could show keys that were hidden while their rows existed.
    KDB_ASSIGN_OR_RETURN(page.too_many_deletes,
                         SightChangedSince(*q.guard, known_until, *snapshot));
    if (page.too_many_deletes) return page;
  }
  Arena arena;
  uint32_t looked_at = 0;
  const auto visit = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
    const int64_t seq = row.view().seq();
    if ((stream ? seq : row.view().insert_seq()) > known_until) return true;  // never seen
    page.too_many_deletes = page.rows.size() == kMaxResumeDeletes || ++looked_at > kMaxEmptiedRows;
    if (page.too_many_deletes) return false;
    // The client may hold an older, matching version of a row that has changed since.
    if (seq <= known_until) {
      if (row.view().deleted()) return true;
      KDB_ASSIGN_OR_RETURN(const bool matches, PassesOwnFilter(q, row, &arena, work));
      if (!matches) return true;
    }
    PageRow& out = page.rows.emplace_back();
    out.is_delete = true;
    // Clients ignore what is older than the last that they saw.
    out.seq =
        stream ? seq : known_until + kMaxResumeDeletes + 1 - static_cast<int64_t>(page.rows.size());
    AppendKeyAndSeq(&out.encoded, request.serialization, q, row, out.seq);
    return true;
  };
  const Status scanned =
      ScanPart(sources, request, true, !stream, snapshot, now_micros, work, visit);
  // Nobody can read the segments of a table that is in no catalog. Another try would find no rows
  // at all, and the client would keep its own.
  page.too_many_deletes |= scanned.code() == ErrorCode::kRetry;
  if (scanned.code() != ErrorCode::kRetry) KDB_RETURN_IF_ERROR(scanned);
  std::reverse(page.rows.begin(), page.rows.end());
  size_t bytes = 0;
  for (const PageRow& row : page.rows) bytes += row.encoded.size();
  page.charge = SendMemory::Charge(request.memory);
  if (MustWait(page, bytes)) return LacksMemory();
  page.charge.Set(bytes);
  return page;
}

}  // namespace

Result<Page> ReadPage(const query::Sources& sources, const PageRequest& request,
                      const storage::SnapshotPtr& snapshot, int64_t now_micros, WorkMeter* work) {
  if (request.purpose == PagePurpose::kEmptied) {
    return ReadEmptied(sources, request, snapshot, now_micros, work);
  }
  Page page;
  page.charge = SendMemory::Charge(request.memory);
  page.has_more = page.rest_one_by_one = request.postponed;
  if (request.postponed) return page;
  const SubscriptionQuery& q = *request.query;
  const bool known_only = request.purpose == PagePurpose::kRepeat;
  const bool reports_deletes =
      request.known_until.has_value() && !known_only && q.table->kind != TableKind::kStream;
  const uint64_t limit = request.last_rows ? *request.last_rows : request.limit;
  if (limit == 0 || request.after >= request.boundary) return page;

  if (request.known_until && !known_only) {
    KDB_ASSIGN_OR_RETURN(page.horizon, UnreportedHorizon(sources, request, snapshot));
    if (page.horizon != 0 && !request.one_by_one()) {
      page.last_seq = request.after;
      page.has_more = page.rest_one_by_one = true;
      return page;
    }
  }

  Arena arena;
  size_t bytes = 0;
  page.first_row = request.first_row;
  uint32_t deletes = request.deletes;
  const auto visit = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
    const int64_t seq = row.view().seq();
    // Events never change, so a client never holds an outdated version.
    const bool known = request.known_until && q.table->kind != TableKind::kStream &&
                       row.view().insert_seq() <= *request.known_until;
    if (known_only && !known) return true;
    bool matches = !row.view().deleted();
    if (matches) {
      KDB_ASSIGN_OR_RETURN(matches, PassesOwnFilter(q, row, &arena, work));
    }
    if (!matches && !reports_deletes) return true;
    if (request.last_rows) {
      if (page.rows.size() >= limit) return false;
      if (bytes >= kMaxLastRowsBytes) {
        return InvalidOperation(
            fmt::format("the newest {} rows are larger than {} MiB; ask for fewer", limit,
                        kMaxLastRowsBytes >> 20));
      }
    } else if (page.rows.size() >= limit || bytes >= kMaxPageBytes ||
               (bytes >= SendMemory::kSmallBytes && page.charge.MemoryFull())) {
      page.has_more = true;
      return false;
    }
    if (!matches && !known) {
      page.last_seq = seq;  // the client cannot have seen it
      return true;
    }
    PageRow out;
    out.seq = seq;
    if (!matches) {
      if (!request.one_by_one()) {
        out.seq = *request.known_until + deletes + 1;
        page.too_many_deletes = deletes == kMaxResumeDeletes;
        if (page.too_many_deletes || (page.first_row != 0 && out.seq >= page.first_row)) {
          page.has_more = page.rest_one_by_one = true;
          return false;
        }
        ++deletes;
      }
      out.is_delete = true;
      AppendKeyAndSeq(&out.encoded, request.serialization, q, row, out.seq);
    } else {
      if (page.first_row == 0) page.first_row = seq;
      page.holds_known |= known;
      if (known && request.one_by_one()) {
        AppendUpdatedRow(&out.encoded, request.serialization, q, row);
        AppendReplacedValues(&out.replaced, request.serialization, q, row, row);
      } else {
        AppendRow(&out.encoded, request.serialization, q, row, seq, false);
      }
    }
    // Neither a row nor a page of the newest rows can be split.
    const size_t row_bytes = out.encoded.size() + out.replaced.size();
    if (MustWait(page, request.last_rows ? bytes + row_bytes : row_bytes)) {
      page.has_more = true;
      page.lacks_memory = request.last_rows || page.rows.empty();
      return false;
    }
    page.last_seq = std::max(seq, page.last_seq.value_or(0));
    bytes += row_bytes;
    page.charge.Set(bytes);
    page.rows.push_back(std::move(out));
    return true;
  };
  KDB_RETURN_IF_ERROR(ScanPart(sources, request, request.last_rows.has_value(), reports_deletes,
                               snapshot, now_micros, work, visit));
  if (page.lacks_memory) return LacksMemory();
  if (request.last_rows) std::reverse(page.rows.begin(), page.rows.end());
  if (!request.known_until && !page.has_more && page.last_seq) {
    KDB_ASSIGN_OR_RETURN(const int64_t horizon, HorizonOf(sources, q, snapshot));
    page.ends_below_horizon = *page.last_seq < horizon;
  }
  return page;
}

}  // namespace kalamdb::live

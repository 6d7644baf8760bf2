#include "shard/evictor.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/snowflake.h"
#include "shard/background_pace.h"
#include "shard/retention_rules.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

// How much smaller rows may be in files than by themselves.
constexpr uint64_t kMostCompressed = 16;
// Bytes by which an estimate for files may be too low, because it counts whole blocks.
constexpr uint64_t kFilesError = 64 << 10;
// An event that is dated further ahead was not inserted during this run of the evictor.
constexpr int64_t kAheadMillis = 60'000;

// `key`: of a row of a STREAM table, as `event` has it then.
Result<int64_t> ReadEventKey(std::string_view key, storage::OwnedKey* event) {
  if (!event->Read(key) || event->rest.size() != sizeof(int64_t)) {
    return Corruption("the key of an event is damaged");
  }
  return static_cast<int64_t>(LoadBigEndian64(event->rest.data()));
}

// The bytes of events by their _seq, in buckets of equal width. Buckets are merged in pairs when
// there are too many.
struct SizeHistogram {
  static constexpr size_t kMostBuckets = 4096;

  void Add(int64_t seq, uint64_t size) {
    total += size;
    bytes[seq >> shift] += size;
    while (bytes.size() > kMostBuckets) {
      std::map<int64_t, uint64_t> merged;
      for (const auto& [bucket, sum] : bytes) merged[bucket >> 1] += sum;
      bytes = std::move(merged);
      ++shift;
    }
  }

  int shift = 0;  // a bucket's number is _seq >> shift
  std::map<int64_t, uint64_t> bytes;
  uint64_t total = 0;
};

// Measures the table's events with from <= _seq < to. The result is empty if `stopped`.
Result<SizeHistogram> MeasureEvents(const storage::HotStore& store, TableId table, int64_t from,
                                    int64_t to, const std::atomic<bool>& stopped) {
  SizeHistogram sizes;
  storage::OwnedKey event;
  storage::Iterator it = store.NewIterator(Family::kRows, storage::TablePrefix(table),
                                           storage::TablePrefix(table + 1), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    if (stopped) return SizeHistogram();
    KDB_ASSIGN_OR_RETURN(const int64_t seq, ReadEventKey(it.key(), &event));
    if (seq >= from && seq < to) sizes.Add(seq, it.key().size() + it.value().size());
  }
  KDB_RETURN_IF_ERROR(it.status());
  return sizes;
}

}  // namespace

Result<int64_t> Evictor::SizeLimit(const catalog::TableInfo& stream,
                                   const std::atomic<bool>& stopped) const {
  const uint64_t limit = stream.options.max_stream_size_bytes;
  if (limit == 0) return int64_t{0};
  const std::string begin = storage::TablePrefix(stream.id);
  const std::string end = storage::TablePrefix(stream.id + 1);
  // Measure the events only if the table may exceed its limit. RocksDB's estimate for a range of a
  // memtable can be wrong by the size of the whole memtable.
  const uint64_t files = store_->ApproximateBytes(Family::kRows, begin, end).files + kFilesError;
  if (files * kMostCompressed + store_->MemtableBytes() <= limit) return int64_t{0};

  KDB_ASSIGN_OR_RETURN(SizeHistogram sizes,
                       MeasureEvents(*store_, stream.id, 0, INT64_MAX, stopped));
  if (sizes.total <= limit) return int64_t{0};
  uint64_t room = limit / 10 * 9;  // for the events that stay
  while (true) {
    auto cut = sizes.bytes.rbegin();  // the newest bucket that does not fit
    for (; cut != sizes.bytes.rend() && cut->second <= room; ++cut) room -= cut->second;
    if (cut == sizes.bytes.rend()) {
      return sizes.bytes.empty() ? 0 : sizes.bytes.begin()->first << sizes.shift;
    }
    const int64_t from = cut->first << sizes.shift, to = (cut->first + 1) << sizes.shift;
    if (sizes.shift == 0 || cut->second <= limit / 100) return to;
    // A burst lies in that bucket. Its own histogram has narrower buckets.
    KDB_ASSIGN_OR_RETURN(sizes, MeasureEvents(*store_, stream.id, from, to, stopped));
  }
}

Result<Evicted> Evictor::Evict(const catalog::TablePtr& stream, int64_t now_millis,
                               const std::atomic<bool>& stopped) {
  KDB_ASSIGN_OR_RETURN(const int64_t too_much_below, SizeLimit(*stream, stopped));
  const int64_t expired_below = ExpiredBelow(*stream, now_millis);
  Evicted evicted;
  BackgroundPace pace(executor_);
  Command command;
  size_t events = 0, bytes = 0;  // of the command
  const auto commit = [&]() -> Status {
    if (events == 0) return {};
    evicted.events += std::exchange(events, 0);
    bytes = 0;
    return pace.Execute(std::exchange(command, {}));
  };
  storage::OwnedKey event;
  const std::string end = storage::TablePrefix(stream->id + 1);
  storage::Iterator it =
      store_->NewIterator(Family::kRows, storage::TablePrefix(stream->id), end, nullptr);
  for (it.SeekToFirst(); it.Valid() && !stopped;) {
    KDB_ASSIGN_OR_RETURN(const int64_t seq, ReadEventKey(it.key(), &event));
    KDB_ASSIGN_OR_RETURN(const RowView row, RowView::Parse(it.value()));
    if (seq >= too_much_below && row.insert_seq() >= expired_below) {
      const int64_t millis = SnowflakeMillis(row.insert_seq());
      evicted.oldest_millis = std::min(millis, evicted.oldest_millis.value_or(millis));
      // The owner's later events are younger, unless the clock was ahead when this one came.
      millis > now_millis + kAheadMillis ? it.Next() : it.Seek(storage::PrefixEnd(event.scope));
      continue;
    }
    if (command.rows.empty() || command.rows.back().owner != event.owner) {
      command.rows.push_back({stream, event.owner, {}, false});
    }
    RowWrite& write = command.rows.back().writes.emplace_back();
    write.op = WriteOp::kStreamEvict;
    write.expected_seq = seq;
    evicted.bytes += it.key().size() + it.value().size();
    bytes += it.value().size();
    if (++events >= pace.writes() || bytes >= kBackgroundBytes) KDB_RETURN_IF_ERROR(commit());
    it.Next();
  }
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(commit());
  return evicted;
}

}  // namespace kalamdb::shard

#include "shard/evictor.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/snowflake.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

// How much smaller rows may be in files than by themselves.
constexpr uint64_t kMostCompressed = 16;
// The number of time spans in which the sizes of a table's events are added up.
constexpr int64_t kSpans = 4096;

// `key`: of a row of a STREAM table, as `event` has it then.
Result<int64_t> ReadEventKey(std::string_view key, storage::OwnedKey* event) {
  if (!event->Read(key) || event->rest.size() != sizeof(int64_t)) {
    return Corruption("the key of an event is damaged");
  }
  return static_cast<int64_t>(LoadBigEndian64(event->rest.data()));
}

}  // namespace

Result<int64_t> Evictor::SizeLimit(const catalog::TableInfo& stream, int64_t now_millis,
                                   const std::atomic<bool>& stopped) const {
  const uint64_t limit = stream.options.max_stream_size_bytes;
  if (limit == 0) return int64_t{0};
  const std::string begin = storage::TablePrefix(stream.id);
  const std::string end = storage::TablePrefix(stream.id + 1);
  // Measure the events only if the table may exceed its limit.
  const storage::HotStore::RangeBytes stored = store_->ApproximateBytes(Family::kRows, begin, end);
  if ((stored.files + stored.memtables) * kMostCompressed <= limit) return int64_t{0};

  const int64_t oldest = std::max(stream.created_millis,
                                  now_millis - stream.options.ttl_millis().value_or(now_millis));
  const int64_t span = std::max<int64_t>((now_millis - oldest) / kSpans, 1);
  std::map<int64_t, uint64_t> bytes_of_span;
  uint64_t all = 0;
  storage::OwnedKey event;
  storage::Iterator it = store_->NewIterator(Family::kRows, begin, end, nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    if (stopped) return int64_t{0};
    KDB_ASSIGN_OR_RETURN(const int64_t seq, ReadEventKey(it.key(), &event));
    const uint64_t bytes = it.key().size() + it.value().size();
    bytes_of_span[SnowflakeMillis(seq) / span] += bytes;
    all += bytes;
  }
  KDB_RETURN_IF_ERROR(it.status());
  if (all <= limit) return int64_t{0};
  const uint64_t left = limit / 10 * 9;
  for (const auto& [number, bytes] : bytes_of_span) {
    if (all <= left) return SnowflakeFloor(number * span);
    all -= bytes;
  }
  return SnowflakeFloor(now_millis);
}

Result<Evicted> Evictor::Evict(const catalog::TablePtr& stream, int64_t now_millis,
                               const std::atomic<bool>& stopped) {
  KDB_ASSIGN_OR_RETURN(int64_t horizon, SizeLimit(*stream, now_millis, stopped));
  if (const std::optional<int64_t> ttl_millis = stream->options.ttl_millis()) {
    horizon = std::max(horizon, SnowflakeFloor(now_millis - *ttl_millis));
  }
  Evicted evicted;
  Command command;
  size_t events = 0, bytes = 0;  // of the command
  const auto commit = [&]() -> Status {
    if (events == 0) return {};
    evicted.events += std::exchange(events, 0);
    bytes = 0;
    return executor_->Execute(std::exchange(command, {})).status;
  };
  storage::OwnedKey event;
  const std::string end = storage::TablePrefix(stream->id + 1);
  storage::Iterator it =
      store_->NewIterator(Family::kRows, storage::TablePrefix(stream->id), end, nullptr);
  for (it.SeekToFirst(); it.Valid() && !stopped;) {
    KDB_ASSIGN_OR_RETURN(const int64_t seq, ReadEventKey(it.key(), &event));
    if (seq >= horizon) {
      const int64_t millis = SnowflakeMillis(seq);
      evicted.oldest_millis = std::min(millis, evicted.oldest_millis.value_or(millis));
      it.Seek(storage::PrefixEnd(event.scope));  // the next owner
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
    if (++events == kBackgroundWrites || bytes >= kBackgroundBytes) KDB_RETURN_IF_ERROR(commit());
    it.Next();
  }
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(commit());
  return evicted;
}

}  // namespace kalamdb::shard

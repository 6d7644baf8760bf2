#include "live/feed.h"

#include <algorithm>

#include "live/row_encoding.h"
#include "live/row_filter.h"
#include "live_protocol/server_messages.h"
#include "scan/scan.h"
#include "types/row_codec.h"

namespace kalamdb::live {

namespace {

// What an I/O thread encodes of one large change. Subscriptions that need it in yet another
// projection read it from storage. Small bodies do not count.
constexpr size_t kEncodedBytesOfChange = 16 << 20;

// A row that shows more is always read from storage: a byte can take 40 ns to encode.
// Catching up on a STREAM table misses deletes, so its bound is above what a request can carry.
constexpr size_t kMostInlineRowBytes = 4 << 20, kMostInlineEventBytes = 16 << 20;

enum class Event : uint8_t { kNone, kInsert, kUpdate, kLeft, kDelete, kCount };

struct DecodedChange {
  const shard::RowChange& change;
  const query::StoredRow* old_row;  // null for an insert
  const query::StoredRow* new_row;  // null for a delete
  uint64_t* shared_units;           // see PassesFilterInline
};

// A version on whose values the filter fails was never shown, so its removal is not reported.
Result<bool> Matched(const SubscriptionQuery& query, const DecodedChange& row, Arena* arena) {
  const Result<bool> matched = PassesFilterInline(query, *row.old_row, row.shared_units, arena);
  const ErrorCode code = matched.code();
  if (code == ErrorCode::kNeedsWorker || IsTransient(code) || IsOurFault(code)) return matched;
  return matched.ok() && *matched;
}

// Fails when the filter cannot tell whether the new row matches.
Result<Event> EventOf(const SubscriptionQuery& query, const DecodedChange& row, Arena* arena) {
  if (row.new_row == nullptr) {
    KDB_ASSIGN_OR_RETURN(const bool matched, Matched(query, row, arena));
    return matched ? Event::kDelete : Event::kNone;
  }
  KDB_ASSIGN_OR_RETURN(const bool matches,
                       PassesFilterInline(query, *row.new_row, row.shared_units, arena));
  if (row.old_row == nullptr) return matches ? Event::kInsert : Event::kNone;
  // For a subscriber who could not see the old row, this one is an insert.
  if (matches && query.guard == nullptr) return Event::kUpdate;
  KDB_ASSIGN_OR_RETURN(const bool matched, Matched(query, row, arena));
  if (matches) return matched ? Event::kUpdate : Event::kInsert;
  return matched ? Event::kLeft : Event::kNone;
}

// The stored bytes of the columns that the query shows. `version` may be null.
size_t ShownBytes(const SubscriptionQuery& query, const query::StoredRow* version) {
  if (version == nullptr) return 0;
  size_t bytes = 0;
  for (const uint16_t column : query.columns) {
    const Datum cell = version->Column(column);
    bytes += cell.has_bytes() ? cell.text().size() : sizeof(int64_t);
  }
  return bytes;
}

// Whether a version of the row shows more than `most` bytes.
bool ShowsMore(const SubscriptionQuery& query, const DecodedChange& row, size_t most) {
  return ShownBytes(query, row.old_row) > most || ShownBytes(query, row.new_row) > most;
}

std::string Encode(const SubscriptionQuery& query, const DecodedChange& row, Event event,
                   Serialization serialization) {
  std::string body;
  std::string* const out = &body;
  switch (event) {
    case Event::kInsert:
      BeginChangeBody(out, serialization, ChangeType::kInsert);
      AppendRow(out, serialization, query, *row.new_row, row.change.seq, false);
      break;
    case Event::kUpdate:
      BeginChangeBody(out, serialization, ChangeType::kUpdate);
      AppendUpdatedRow(out, serialization, query, *row.new_row);
      ContinueChangeBody(out, serialization);
      if (query.hides_old_values()) {
        AppendKeyAndSeq(out, serialization, query, *row.old_row, row.old_row->view().seq());
      } else {
        AppendReplacedValues(out, serialization, query, *row.old_row, *row.new_row);
      }
      break;
    default:
      BeginChangeBody(out, serialization, ChangeType::kDelete);
      if (query.hides_old_values()) {
        AppendKeyAndSeq(out, serialization, query, *row.old_row, row.change.seq);
        break;
      }
      // An event's _seq is its identity, and several may have one key.
      const bool is_stream = query.table->kind == TableKind::kStream;
      AppendRow(out, serialization, query, *row.old_row,
                is_stream ? row.old_row->view().seq() : row.change.seq, true);
  }
  EndChangeBody(out, serialization);
  return body;
}

}  // namespace

void Feed::Shape::Add(RowSubscription* s) {
  s->place = static_cast<uint32_t>(subscribers.size());
  subscribers.push_back(s);
}

// Constant time, because thousands may leave at once: the last subscriber moves into the free
// place.
void Feed::Shape::Remove(RowSubscription* s) {
  RowSubscription* const last = subscribers.back();
  subscribers[s->place] = last;
  last->place = s->place;
  subscribers.pop_back();
}

bool Feed::Shape::Has(const RowSubscription* s) const {
  return s->place < subscribers.size() && subscribers[s->place] == s;
}

bool Feed::Shape::IsBehind() const {
  return std::all_of(subscribers.begin(), subscribers.end(), [](const RowSubscription* s) {
    return s->state == RowSubscription::State::kLagging;
  });
}

std::vector<Feed::Shape*>* Feed::IndexSlot(const SubscriptionQuery& query) {
  if (!query.equality) return &unindexed_;
  const auto& [column, key] = *query.equality;
  for (EqualityIndex& index : indexes_) {
    if (index.column == column) return &index.by_value[key];
  }
  indexes_.push_back({column, {}});
  return &indexes_.back().by_value[key];
}

size_t Feed::UseProjection(const SubscriptionQuery& query) {
  size_t free = projections_.size();
  for (size_t i = 0; i < projections_.size(); ++i) {
    Projection& p = projections_[i];
    if (p.shapes == 0) {
      free = i;
    } else if (p.all_columns == query.all_columns && p.masks_secrets == query.masks_secrets &&
               p.hides_old_values == query.hides_old_values() && p.columns == query.columns) {
      ++p.shapes;
      return i;
    }
  }
  if (free == projections_.size()) projections_.emplace_back();
  projections_[free] = {query.all_columns, query.masks_secrets, query.hides_old_values(),
                        query.columns, 1};
  return free;
}

void Feed::Add(RowSubscription* subscription) {
  const SubscriptionQuery& query = *subscription->query;
  const auto [first, last] = shapes_.equal_range(query.fingerprint);
  const auto found = std::find_if(
      first, last, [&](const auto& entry) { return entry.second->query->table == query.table; });
  if (found != last) {
    Shape* const shape = found->second.get();
    if (query.guard == nullptr) subscription->query = shape->query;  // equal queries share one copy
    if (*shape->sql == *subscription->sql) subscription->sql = shape->sql;
    shape->Add(subscription);
    return;
  }
  auto shape = std::make_unique<Shape>();
  shape->query = subscription->query;
  shape->sql = subscription->sql;
  shape->projection = UseProjection(query);
  shape->Add(subscription);
  IndexSlot(query)->push_back(shape.get());
  shapes_.emplace(shape->query->fingerprint, std::move(shape));
}

void Feed::Remove(RowSubscription* subscription) {
  const auto [first, last] = shapes_.equal_range(subscription->query->fingerprint);
  const auto found =
      std::find_if(first, last, [&](const auto& entry) { return entry.second->Has(subscription); });
  if (found == last) return;
  Shape* const shape = found->second.get();
  shape->Remove(subscription);
  if (!shape->subscribers.empty()) return;
  std::vector<Shape*>* slot = IndexSlot(*shape->query);
  std::erase(*slot, shape);
  if (slot != &unindexed_ && slot->empty()) {
    for (EqualityIndex& index : indexes_) {
      if (index.column == shape->query->equality->column) {
        index.by_value.erase(shape->query->equality->key);
      }
    }
    std::erase_if(indexes_, [](const EqualityIndex& index) { return index.by_value.empty(); });
  }
  --projections_[shape->projection].shapes;
  const std::unique_ptr<Shape> dying = std::move(found->second);  // outlives its key in the map
  shapes_.erase(found);
}

void Feed::Rebind(const catalog::TablePtr& table) {
  Shapes rebound;
  rebound.reserve(shapes_.size());
  for (auto& [fingerprint, shape] : shapes_) {
    // The keys are views of the queries that go: no look-up in shapes_ until the swap.
    if (!shape->query->Precedes(*table)) {
      const std::string_view key = fingerprint;
      rebound.emplace(key, std::move(shape));
      continue;
    }
    const auto with_table = [&](const SubscriptionQuery& query) {
      auto copy = std::make_shared<SubscriptionQuery>(query);
      copy->table = table;
      return copy;
    };
    auto moved = with_table(*shape->query);
    for (RowSubscription* s : shape->subscribers) {
      // A subscription keeps its own guard, because the SightIndex lists it under the tables of
      // that guard. The guard of the shape may name others.
      s->query = s->query->guard == moved->guard ? moved : with_table(*s->query);
    }
    shape->query = std::move(moved);
    const std::string_view key = shape->query->fingerprint;
    rebound.emplace(key, std::move(shape));
  }
  shapes_ = std::move(rebound);
}

// Offers the changes of one call of Distribute, one after the other.
class Feed::Distribution {
 public:
  Distribution(const catalog::TableInfo& table, size_t projections, ChangeSink* sink)
      : sink_(*sink),
        memory_(sink->memory()),
        version_(table.schema->version()),
        most_inline_(table.kind == TableKind::kStream ? kMostInlineEventBytes
                                                      : kMostInlineRowBytes),
        encodings_(projections) {}

  // Call it before a change is offered.
  void BeginChange() {
    std::ranges::fill(encodings_, Encodings());
    encoded_bytes_ = 0;
  }

  void Offer(const DecodedChange& row, const std::vector<Shape*>& shapes) {
    const shard::RowChange& change = row.change;
    const bool is_long = std::max(change.old_row.size(), change.new_row.size()) > most_inline_;
    for (Shape* shape : shapes) {
      // Bound to columns that these rows may not have. Its snapshots hold these changes.
      if (shape->query->table->schema->version() > version_) continue;
      const Result<Event> event = shape->costly && shape->IsBehind()
                                      ? Status(ErrorCode::kNeedsWorker, "read from storage")
                                      : EventOf(*shape->query, row, &arena_);
      shape->costly = event.code() == ErrorCode::kNeedsWorker;
      if (shape->costly) {
        LeaveToWorker(*shape, change);
      } else if (!event.ok()) {
        failing_[shape] = {change.seq, event.status()};
      } else if (*event == Event::kNone) {
        continue;
      } else if (is_long && ShowsMore(*shape->query, row, most_inline_)) {
        LeaveToWorker(*shape, change);
      } else {
        Deliver(*shape, row, *event);
      }
    }
  }

  void ReportFailures(std::vector<FilterFailure>* failures) const {
    for (const auto& [shape, failure] : failing_) {
      for (RowSubscription* s : shape->subscribers) {
        // A change that is in the subscriber's snapshot does not count as a failure.
        if (failure.seq > s->boundary) failures->push_back({s, failure.why});
      }
    }
  }

 private:
  // What a change looks like to one projection: for each event and serialization.
  struct Encodings {
    SharedBytes bodies[static_cast<size_t>(Event::kCount)][kSerializations];
  };
  // The last change on which a filter has failed.
  struct Failure {
    int64_t seq;
    Status why;
  };

  void LeaveToWorker(const Shape& shape, const shard::RowChange& change) {
    for (RowSubscription* s : shape.subscribers) sink_.LeaveToWorker(*s, change.seq - 1);
  }

  void Deliver(const Shape& shape, const DecodedChange& row, Event event) {
    const int64_t seq = row.change.seq;
    auto& bodies = encodings_[shape.projection].bodies[static_cast<size_t>(event)];
    const bool waits = memory_.full() && ShowsMore(*shape.query, row, SendMemory::kSmallBytes);
    const auto failed = failing_.find(&shape);
    for (RowSubscription* s : shape.subscribers) {
      // It gets an error next, and a resume has to begin before the change that it has missed.
      if (failed != failing_.end() && failed->second.seq > s->boundary) continue;
      SharedBytes& body = bodies[static_cast<size_t>(s->serialization)];
      if (body == nullptr && encoded_bytes_ < kEncodedBytesOfChange && !waits) {
        body = memory_.Share(Encode(*shape.query, row, event, s->serialization));
        if (body->size() > SendMemory::kSmallBytes) encoded_bytes_ += body->size();
      }
      if (body != nullptr) {
        sink_.Deliver(*s, seq, body);
      } else if (encoded_bytes_ < kEncodedBytesOfChange) {
        sink_.LeaveForLater(*s, seq - 1);
      } else {
        sink_.LeaveToWorker(*s, seq - 1);
      }
    }
  }

  ChangeSink& sink_;
  SendMemory& memory_;
  const uint32_t version_;  // of the table's columns
  const size_t most_inline_;
  Arena arena_;
  std::unordered_map<const Shape*, Failure> failing_;
  // Of the current change.
  std::vector<Encodings> encodings_;  // by projection
  size_t encoded_bytes_ = 0;
};

Status Feed::Distribute(const shard::ChangeSet& changes, size_t* next, ChangeSink& sink,
                        std::vector<FilterFailure>* failures) {
  Status unreadable;
  const bool late = sink.IsLate();
  Distribution distribution(*changes.table, projections_.size(), &sink);
  query::StoredRow old_row(*changes.table), new_row(*changes.table);
  for (size_t& i = *next; i < changes.changes.size();) {
    const shard::RowChange& change = changes.changes[i++];
    const bool has_old = change.kind != shard::RowChange::Kind::kInsert;
    const bool has_new = change.kind != shard::RowChange::Kind::kDelete;
    if (has_old) unreadable = old_row.Set(change.old_row);
    if (unreadable.ok() && has_new) unreadable = new_row.Set(change.new_row);
    if (!unreadable.ok()) break;
    uint64_t shared_units = kLateChangeUnits;
    const DecodedChange row{change, has_old ? &old_row : nullptr, has_new ? &new_row : nullptr,
                            late ? &shared_units : nullptr};
    distribution.BeginChange();
    distribution.Offer(row, unindexed_);
    for (EqualityIndex& index : indexes_) {
      if (index.column >= changes.table->schema->size()) continue;  // of later versions only
      const auto offer = [&](const std::string& key) {
        const auto shapes = key.empty() ? index.by_value.end() : index.by_value.find(key);
        if (shapes != index.by_value.end()) distribution.Offer(row, shapes->second);
      };
      std::string new_key, old_key;
      if (has_new) new_key = expr::EqualityKey(new_row.Column(index.column));
      if (has_old) old_key = expr::EqualityKey(old_row.Column(index.column));
      offer(new_key);
      if (old_key != new_key) offer(old_key);
    }
    offered_ = change.seq;
    if (sink.SliceOver()) break;
  }
  distribution.ReportFailures(failures);
  return unreadable;
}

std::vector<RowSubscription*> Feed::Subscribers() const {
  std::vector<RowSubscription*> all;
  for (const auto& [fingerprint, shape] : shapes_) {
    all.insert(all.end(), shape->subscribers.begin(), shape->subscribers.end());
  }
  return all;
}

}  // namespace kalamdb::live

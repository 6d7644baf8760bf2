#include "shard/counters.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <vector>

#include "base/bytes.h"
#include "base/int128.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {
namespace {

constexpr char kCounterVersion = 1;
// A counter reserves as many values as it has given, within these bounds. A crash loses them.
constexpr int64_t kLeastReserve = 32, kMostReserve = 4096;
// A further counter displaces the counter that was used least, whose reserve becomes a gap.
constexpr size_t kMaxCountersInMemory = 4096;

void PutCounter(int64_t id, int64_t value, bool given, catalog::MetaChange* change) {
  std::string record(1, kCounterVersion);
  AppendFixed<int64_t>(&record, value);
  record.push_back(given ? 1 : 0);
  change->batch.Put(storage::Family::kMeta, catalog::SequenceCounterKey(id), record);
}

}  // namespace

class Counters::Turn {
 public:
  Turn(Counters* counters, int64_t id) : counters_(*counters), id_(id) {
    std::unique_lock lock(counters_.mutex_);
    counters_.turn_ended_.wait(lock, [this] { return !counters_.turns_.contains(id_); });
    counters_.turns_.insert(id_);
  }
  ~Turn() {
    const std::lock_guard lock(counters_.mutex_);
    counters_.turns_.erase(id_);
    counters_.turn_ended_.notify_all();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  Counters& counters_;
  const int64_t id_;
};

std::optional<int64_t> Counters::TakeReserved(const catalog::SequenceInfo& sequence) {
  const std::lock_guard lock(mutex_);
  const auto found = counters_.find(sequence.counter);
  if (found == counters_.end()) return std::nullopt;
  Counter& counter = found->second;
  const Int128 next = Int128{counter.value} + sequence.increment;
  const int64_t low = std::max(std::min(counter.value, counter.mark), sequence.min);
  const int64_t high = std::min(std::max(counter.value, counter.mark), sequence.max);
  if (next < low || next > high) return std::nullopt;
  ++counter.uses;
  counter.value = static_cast<int64_t>(next);
  return counter.value;
}

std::optional<Counters::Counter> Counters::Extract(int64_t id) {
  const std::lock_guard lock(mutex_);
  const auto node = counters_.extract(id);
  return node ? std::optional(node.mapped()) : std::nullopt;
}

Result<Counters::Counter> Counters::Withdraw(const catalog::SequenceInfo& sequence) {
  if (const auto counter = Extract(sequence.counter)) return *counter;
  std::string record;
  KDB_ASSIGN_OR_RETURN(const bool found, store_->Get(storage::Family::kMeta,
                                                     catalog::SequenceCounterKey(sequence.counter),
                                                     nullptr, &record));
  if (!found) return Counter{sequence.first};
  ByteReader in(record);
  const bool known = in.Byte() == kCounterVersion;
  const Counter counter{in.Fixed<int64_t>(), in.Byte() != 0};
  if (!known || !in.ok()) return Corruption("the counter of a sequence is damaged");
  return counter;
}

Result<int64_t> Counters::Next(const catalog::SequenceInfo& sequence, bool may_wait) {
  if (const auto value = TakeReserved(sequence)) return *value;
  if (!may_wait) return Status(ErrorCode::kNeedsWorker, "a sequence has to reserve values");
  const Turn turn(this, sequence.counter);
  if (const auto value = TakeReserved(sequence)) return *value;
  KDB_ASSIGN_OR_RETURN(const Counter before, Withdraw(sequence));
  const Int128 next = Int128{before.value} + (before.given ? sequence.increment : 0);
  if (next < sequence.min || next > sequence.max) {
    // ALTER SEQUENCE may move the bound again, and the stored mark can lie beyond it.
    if (before.uses > 0) Keep(sequence.counter, before);
    const bool above = next > sequence.max;
    return ExecutionError(fmt::format("nextval: reached {} value of sequence \"{}\" ({})",
                                      above ? "maximum" : "minimum", sequence.name,
                                      above ? sequence.max : sequence.min),
                          Reason::kSequenceExhausted);
  }
  const Int128 reserve = std::clamp(before.uses, kLeastReserve, kMostReserve);
  const Int128 mark =
      std::clamp<Int128>(next + reserve * sequence.increment, sequence.min, sequence.max);
  const Counter counter{static_cast<int64_t>(next), true, static_cast<int64_t>(mark),
                        before.uses + 1};
  catalog::MetaChange change;
  PutCounter(sequence.counter, counter.mark, true, &change);
  KDB_RETURN_IF_ERROR(executor_->Execute(std::move(change)));
  Keep(sequence.counter, counter);
  return counter.value;
}

void Counters::Keep(int64_t id, const Counter& counter) {
  const std::lock_guard lock(mutex_);
  if (counters_.size() == kMaxCountersInMemory) {
    const auto used_less = [](const auto& a, const auto& b) {
      return a.second.uses < b.second.uses;
    };
    counters_.erase(std::min_element(counters_.begin(), counters_.end(), used_less));
  }
  counters_.emplace(id, counter);
}

Status Counters::Set(const catalog::SequenceInfo& sequence, int64_t value, bool given) {
  if (value < sequence.min || value > sequence.max) {
    return ExecutionError(
        fmt::format("setval: value {} is out of bounds for sequence \"{}\" ({}..{})", value,
                    sequence.name, sequence.min, sequence.max));
  }
  const Turn turn(this, sequence.counter);
  KDB_RETURN_IF_ERROR(Withdraw(sequence).status());
  catalog::MetaChange change;
  PutCounter(sequence.counter, value, given, &change);
  return executor_->Execute(std::move(change));
}

void Counters::Discard(std::span<const int64_t> counters) {
  Command command;
  command.meta.emplace().durable = false;
  for (const int64_t id : counters) {
    command.meta->batch.Delete(storage::Family::kMeta, catalog::SequenceCounterKey(id));
    Extract(id);
  }
  executor_->Submit(std::move(command));
}

Status Counters::ReturnReserves() {
  std::vector<int64_t> ids;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, counter] : counters_) ids.push_back(id);
  }
  std::deque<Turn> turns;
  catalog::MetaChange change;
  std::string record;
  for (const int64_t id : ids) {
    turns.emplace_back(this, id);
    const std::optional<Counter> counter = Extract(id);
    if (!counter) continue;
    // The sequence may have been dropped.
    KDB_ASSIGN_OR_RETURN(
        const bool is_there,
        store_->Get(storage::Family::kMeta, catalog::SequenceCounterKey(id), nullptr, &record));
    if (is_there) PutCounter(id, counter->value, counter->given, &change);
  }
  return change.batch.empty() ? Status() : executor_->Execute(std::move(change));
}

}  // namespace kalamdb::shard

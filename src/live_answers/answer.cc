#include "live_answers/answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "base/bytes.h"
#include "query/aggregate.h"
#include "types/masking.h"

namespace kalamdb::live {
namespace {

constexpr std::string_view kOrderColumn = "_order", kMadeKeyColumn = "_key";
// Between neighbours that are numbered anew: 24 rows can come between the same two.
constexpr int64_t kOrderGap = 1 << 24;
// JavaScript's numbers are exact up to twice as much.
constexpr int64_t kMaxOrder = int64_t{1} << 52;
// A message of differences ends with the row that reaches this size.
constexpr size_t kDifferenceBytes = 64 << 10;

Status AnswerTooLarge() {
  return LimitExceeded(
      fmt::format("the answer of a live query that joins, groups or orders may have {} rows and {} "
                  "MiB; use LIMIT",
                  kMaxAnswerRows, kMaxAnswerBytes >> 20));
}

void NumberInOrder(std::vector<AnswerRow>* rows) {
  int64_t order = 0;
  for (AnswerRow& row : *rows) row.order = order += kOrderGap;
}

// The most rows that are in the same order as before, by their places. `former`: of each row, null
// for a new one.
std::vector<size_t> RowsThatStay(const std::vector<const AnswerRow*>& former) {
  constexpr size_t kNone = SIZE_MAX;
  std::vector<size_t> ends;  // ends[n]: the lowest last row of a rising sequence of n + 1
  std::vector<size_t> before(former.size(), kNone);
  for (size_t i = 0; i < former.size(); ++i) {
    if (former[i] == nullptr) continue;
    const auto end = std::partition_point(
        ends.begin(), ends.end(), [&](size_t k) { return former[k]->order < former[i]->order; });
    if (end != ends.begin()) before[i] = *(end - 1);
    if (end == ends.end()) {
      ends.push_back(i);
    } else {
      *end = i;
    }
  }
  std::vector<size_t> staying;
  for (size_t i = ends.empty() ? kNone : ends.back(); i != kNone; i = before[i]) {
    staying.push_back(i);
  }
  std::reverse(staying.begin(), staying.end());
  return staying;
}

// As many rows as possible keep their numbers, and the others get numbers between those. False:
// there is no room.
bool FitInOrder(const std::vector<const AnswerRow*>& former, std::vector<AnswerRow>* rows) {
  std::vector<size_t> staying = RowsThatStay(former);
  if (staying.empty()) return false;
  staying.push_back(rows->size());
  size_t begin = 0;
  for (const size_t end : staying) {
    const auto steps = static_cast<int64_t>(end - begin + 1);
    const int64_t low =
        begin > 0 ? (*rows)[begin - 1].order : former[end]->order - steps * kOrderGap;
    const int64_t high = end < rows->size() ? former[end]->order : low + steps * kOrderGap;
    const int64_t step = (high - low) / steps;
    if (step == 0 || low < -kMaxOrder || high > kMaxOrder) return false;
    int64_t order = low;
    for (size_t i = begin; i < end; ++i) (*rows)[i].order = order += step;
    if (end < rows->size()) (*rows)[end].order = high;
    begin = end + 1;
  }
  return true;
}

struct Difference {
  ChangeType type;
  const AnswerRow* before;  // null for an insert
  AnswerRow* after;         // null for a delete
};

// Each message has a _seq of its own, because clients drop what is not above the last one.
std::vector<DifferenceBody> DifferenceBodies(const std::vector<Difference>& differences,
                                             int64_t snapshot_seq, Answer* next) {
  std::vector<DifferenceBody> bodies;
  for (auto d = differences.begin(); d != differences.end();) {
    const ChangeType type = d->type;
    next->seq = std::max(snapshot_seq, next->seq + 1);
    std::vector<std::string> rows, old_values;
    for (size_t bytes = 0; d != differences.end() && d->type == type && bytes < kDifferenceBytes;
         ++d) {
      if (d->after != nullptr) {
        d->after->seq = next->seq;
        bytes += rows.emplace_back(next->Encode(*d->after, next->seq)).size();
      }
      if (d->before != nullptr) {
        const int64_t seq = d->after != nullptr ? d->before->seq : next->seq;
        bytes += old_values.emplace_back(next->Encode(*d->before, seq)).size();
      }
    }
    bodies.push_back({next->seq, ChangeBodyOfRows(next->serialization, type, rows, old_values,
                                                  d != differences.end())});
  }
  return bodies;
}

}  // namespace

std::string Answer::Encode(const AnswerRow& row, int64_t row_seq) const {
  std::string out;
  WriteWith(serialization, &out, [&](auto writer) {
    writer.BeginMap(columns.size() + 1);
    writer.Encoded(row.cells);
    if (query->ordered) {
      writer.Key(kOrderColumn);
      writer.Integer(row.order);
    }
    writer.Key(kSeqColumn);
    writer.Cell(Datum::BigInt(row_seq));
    writer.EndMap();
  });
  return out;
}

AnswerBuilder::AnswerBuilder(AnswerQueryPtr query, const Question& question)
    : masks_(!IsAdmin(question.role)), answer_(std::make_shared<Answer>()) {
  answer_->query = std::move(query);
  answer_->serialization = question.serialization;
}

Status AnswerBuilder::Begin(const std::vector<query::ResultColumn>& columns) {
  const AnswerKeys& keys = answer_->query->keys;
  std::unordered_map<std::string, int> names;  // and how often each was asked for
  for (const query::ResultColumn& c : columns) {
    if (c.name == kSeqColumn || c.name == kDeletedColumn || c.name == kOrderColumn ||
        c.name == kMadeKeyColumn) {
      return InvalidSql(
          fmt::format("Subscription query cannot project '{}'; give it another name.", c.name));
    }
    // A row is a map, so no two columns can have one name.
    int& asked = names[c.name];
    std::string name = c.name;
    if (++asked > 1) {
      for (name = fmt::format("{}_{}", c.name, asked); !names.try_emplace(name, 1).second;) {
        name = fmt::format("{}_{}", c.name, ++asked);
      }
    }
    const bool key = keys.kind == AnswerKeys::Kind::kDistinct ||
                     answer_->columns.size() + keys.added >= columns.size();
    const bool masked = masks_ && c.secret();
    answer_->columns.push_back({std::move(name), masked ? kMaskType : c.type, key});
    masked_.push_back(masked);
  }
  for (const size_t output : keys.outputs) answer_->columns.at(output).key = true;
  return {};
}

Status AnswerBuilder::Row(std::span<const Datum> cells) {
  if (answer_->rows.size() == kMaxAnswerRows) return AnswerTooLarge();
  AnswerRow& row = answer_->rows.emplace_back();
  for (size_t i = 0; i < cells.size(); ++i) {
    Datum cell = masked_[i] ? MaskOf(cells[i]) : cells[i];
    if (answer_->columns[i].key) cell = query::ShownKey(cell);
    if (bytes_ + row.cells.size() + (cell.has_bytes() ? cell.text().size() : 0) > kMaxAnswerBytes) {
      return AnswerTooLarge();
    }
    WriteWith(answer_->serialization, &row.cells, [&](auto writer) {
      writer.Key(answer_->columns[i].name);
      const size_t begin = row.cells.size();
      writer.Cell(cell);
      if (answer_->columns[i].key) {
        AppendLengthPrefixed(&row.key, std::string_view(row.cells).substr(begin));
      }
    });
  }
  bytes_ += row.cells.size();
  return bytes_ > kMaxAnswerBytes ? AnswerTooLarge() : Status::Ok();
}

bool AnswerBuilder::KeysDiffer() const {
  std::unordered_set<std::string_view> keys(answer_->rows.size());
  return std::all_of(answer_->rows.begin(), answer_->rows.end(),
                     [&](const AnswerRow& row) { return keys.insert(row.key).second; });
}

void AnswerBuilder::MakeKeys() {
  const bool one_row = answer_->query->keys.kind == AnswerKeys::Kind::kOneRow;
  std::unordered_map<uint64_t, size_t> earlier;  // rows with that hash
  for (AnswerRow& row : answer_->rows) {
    const uint64_t hash = one_row ? 0 : Fnv1a64(row.cells);
    row.key = fmt::format("{:x}-{}", hash, earlier[hash]++);
    WriteWith(answer_->serialization, &row.cells, [&](auto writer) {
      writer.Key(kMadeKeyColumn);
      writer.Text(row.key);
    });
  }
  for (ShownColumn& column : answer_->columns) column.key = false;
  answer_->columns.push_back({std::string(kMadeKeyColumn), DataType::Of(TypeKind::kText), true});
}

std::shared_ptr<Answer> AnswerBuilder::Finish(const Answer* previous) {
  const auto has_keys = [](const Answer& answer) {
    return std::any_of(answer.columns.begin(), answer.columns.end(),
                       [](const ShownColumn& c) { return c.key && c.name != kMadeKeyColumn; });
  };
  const bool failed_before =
      previous != nullptr && previous->query == answer_->query && !has_keys(*previous);
  if (!has_keys(*answer_) || failed_before || !KeysDiffer()) MakeKeys();
  if (answer_->query->ordered) {
    answer_->columns.push_back({std::string(kOrderColumn), DataType::Of(TypeKind::kDouble), false});
  }
  answer_->rows.shrink_to_fit();
  for (AnswerRow& row : answer_->rows) {
    row.cells.shrink_to_fit();
    answer_->memory_bytes += sizeof row + row.key.size() + row.cells.size();
  }
  if (previous != nullptr) answer_->number = previous->number + 1;
  return std::move(answer_);
}

void BeginAnswer(int64_t snapshot_seq, int64_t last_seq, Answer* next) {
  next->seq = std::max(snapshot_seq, last_seq + 1);
  for (AnswerRow& row : next->rows) row.seq = next->seq;
  if (next->query->ordered) NumberInOrder(&next->rows);
}

std::vector<DifferenceBody> ContinueAnswer(const Answer& previous, int64_t snapshot_seq,
                                           Answer* next) {
  std::unordered_map<std::string_view, const AnswerRow*> left(previous.rows.size());
  for (const AnswerRow& row : previous.rows) left.emplace(row.key, &row);
  std::vector<const AnswerRow*> former;
  for (const AnswerRow& row : next->rows) {
    const auto node = left.extract(row.key);
    former.push_back(node.empty() ? nullptr : node.mapped());
  }
  if (next->query->ordered && !FitInOrder(former, &next->rows)) NumberInOrder(&next->rows);

  std::vector<Difference> differences, inserts;
  for (const AnswerRow& row : previous.rows) {
    if (left.contains(row.key)) differences.push_back({ChangeType::kDelete, &row, nullptr});
  }
  for (size_t i = 0; i < former.size(); ++i) {
    AnswerRow& row = next->rows[i];
    if (former[i] == nullptr) {
      inserts.push_back({ChangeType::kInsert, nullptr, &row});
    } else if (former[i]->cells != row.cells || former[i]->order != row.order) {
      differences.push_back({ChangeType::kUpdate, former[i], &row});
    } else {
      row.seq = former[i]->seq;
    }
  }
  differences.insert(differences.end(), inserts.begin(), inserts.end());
  next->seq = previous.seq;
  return DifferenceBodies(differences, snapshot_seq, next);
}

}  // namespace kalamdb::live

#include "catalog/index_key.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace kalamdb::catalog {

std::vector<std::string_view> ColumnNames(const TableInfo& table,
                                          const std::vector<uint32_t>& ids) {
  std::vector<std::string_view> names;
  for (const uint32_t id : ids) {
    names.push_back(table.schema->column(*table.schema->FindById(id)).name);
  }
  return names;
}

bool IsIndexable(const DataType& type) {
  switch (type.kind) {
    case TypeKind::kNull:
    case TypeKind::kJson:
    case TypeKind::kFile:
    case TypeKind::kEmbedding:
    case TypeKind::kList:
      return false;
    default:
      return true;
  }
}

Status AppendIndexValue(const Datum& d, std::string* out) {
  if (d.null) {
    out->push_back(kIndexedNull);
    return {};
  }
  out->push_back(kIndexedValue);
  if (IsFloating(d.kind) && std::isnan(d.d)) {
    out->append(8, '\xff');
    return {};
  }
  const Status bad = AppendKey(d, out);
  if (!bad.ok()) out->pop_back();
  return bad;
}

RowTerms::RowTerms(const StoredRow& row, const char* too_long)
    : work_(nullptr, kUnits + kUnitsPerComputedByte * row.view().bytes().size(),
            ErrorCode::kExecution, too_long) {
  frame_.row = &row;
  frame_.arena = &arena_;
  frame_.work = &work_;
}

Result<Datum> RowTerms::Eval(const StoredExpr& term) {
  if (term.expr == nullptr) {
    KDB_RETURN_IF_ERROR(term.CheckBound());
    return InternalError("an expression of a table was not bound");
  }
  const Datum d = expr::EvalPaid(*term.expr, frame_);
  if (frame_.error.ok()) return d;
  if (work_.status().code() == ErrorCode::kExecution)
    return Status(ErrorCode::kExecution, work_.status().message(), Reason::kRowTooExpensive);
  return std::move(frame_.error);
}

Result<bool> RowTerms::Holds(const StoredExpr& condition) {
  if (condition.text.empty()) return true;
  KDB_ASSIGN_OR_RETURN(const Datum d, Eval(condition));
  return !d.null && d.b;
}

namespace {

constexpr char kIndexTooSlow[] =
    "An index is over an expression that takes too long to compute for this row";

// Calls visit(value, what it is the value of) for each part of the index.
template <typename Visit>
Status ForEachValue(const TableInfo& table, const IndexInfo& index, const StoredRow& row,
                    RowTerms* terms, Visit&& visit) {
  size_t next_term = 0;
  for (const uint32_t id : index.columns) {
    if (id == 0) {
      const StoredExpr& term = index.terms[next_term++];
      KDB_ASSIGN_OR_RETURN(const Datum value, terms->Eval(term));
      KDB_RETURN_IF_ERROR(visit(value, term.text));
      continue;
    }
    const std::optional<size_t> ordinal = table.schema->FindById(id);
    if (!ordinal) return InternalError("an index of a column that is not there");
    KDB_RETURN_IF_ERROR(visit(row.Column(*ordinal), table.schema->column(*ordinal).name));
  }
  return {};
}

}  // namespace

std::vector<std::string> IndexParts(const TableInfo& table, const IndexInfo& index) {
  std::vector<std::string> parts;
  for (size_t i = 0; i < index.columns.size(); ++i) {
    const StoredExpr* const term = index.TermAt(i);
    parts.push_back(term != nullptr
                        ? "(" + term->text + ")"
                        : table.schema->column(*table.schema->FindById(index.columns[i])).name);
  }
  return parts;
}

bool IndexReads(const TableInfo& table, const IndexInfo& index, const Column& column) {
  return std::ranges::contains(index.columns, column.id) || IndexComputesFrom(table, index, column);
}

bool IndexComputesFrom(const TableInfo& table, const IndexInfo& index, const Column& column) {
  const std::optional<size_t> ordinal = table.schema->FindById(column.id);
  const auto reads = [&](const StoredExpr& term) {
    return term.expr != nullptr && std::ranges::contains(term.ordinals, ordinal);
  };
  return reads(index.condition) || std::any_of(index.terms.begin(), index.terms.end(), reads);
}

Result<std::vector<Value>> IndexedValues(const TableInfo& table, const IndexInfo& index,
                                         const StoredRow& row) {
  std::vector<Value> values;
  RowTerms terms(row, kIndexTooSlow);
  KDB_RETURN_IF_ERROR(
      ForEachValue(table, index, row, &terms, [&](const Datum& value, std::string_view) -> Status {
        values.emplace_back(value);
        return {};
      }));
  return values;
}

Datum IndexedVector(const TableInfo& table, const IndexInfo& index, const StoredRow& row) {
  return row.Column(*table.schema->FindById(index.columns[0]));
}

namespace {}  // namespace

Result<size_t> IndexEntryBytes(const TableInfo& table, const IndexInfo& index,
                               const StoredRow& row) {
  constexpr size_t kPrefixBytes = 48;                // and what the store keeps of a key beside it
  if (index.method == IndexMethod::kText) return 0;  // postings.h counts those
  if (index.method == IndexMethod::kVector) {
    const Datum vector = IndexedVector(table, index, row);
    return vector.null ? 0 : kPrefixBytes + vector.text().size() / sizeof(float);
  }
  RowTerms terms(row, kIndexTooSlow);
  KDB_ASSIGN_OR_RETURN(const bool has_entry, terms.Holds(index.condition));
  if (!has_entry) return 0;
  size_t bytes = kPrefixBytes;
  KDB_RETURN_IF_ERROR(
      ForEachValue(table, index, row, &terms, [&](const Datum& value, std::string_view) -> Status {
        bytes += value.null || !value.has_bytes() ? 9 : 1 + value.text().size();
        return {};
      }));
  return bytes;
}

Result<std::optional<IndexEntry>> IndexEntryOf(const TableInfo& table, const IndexInfo& index,
                                               std::string_view prefix, const StoredRow& row,
                                               std::string_view key) {
  RowTerms terms(row, kIndexTooSlow);
  KDB_ASSIGN_OR_RETURN(const bool has, terms.Holds(index.condition));
  if (!has) return std::optional<IndexEntry>();
  IndexEntry entry{std::string(prefix), index.unique};
  KDB_RETURN_IF_ERROR(ForEachValue(
      table, index, row, &terms, [&](const Datum& value, std::string_view what) -> Status {
        if (!AppendIndexValue(value, &entry.key).ok()) {
          return ExecutionError(
              fmt::format("{} '{}' has an index, which takes values of {} bytes at most",
                          index.terms.empty() ? "Column" : "Expression", what, kMaxKeyBytes),
              Reason::kIndexValueTooLong);
        }
        entry.unique = entry.unique && !value.null;
        return {};
      }));
  if (!entry.unique) entry.key += key;
  return std::optional(std::move(entry));
}

Status CheckEntryLength(const IndexInfo& index, size_t bytes) {
  // Clearly less than a block of the store, or each block of data and index would hold one key.
  constexpr size_t kMostEntryBytes = 3072;
  if (bytes <= kMostEntryBytes) return {};
  return ExecutionError(
      fmt::format("Index '{}' takes {} bytes of a row at most", index.name, kMostEntryBytes),
      Reason::kIndexValueTooLong);
}

}  // namespace kalamdb::catalog

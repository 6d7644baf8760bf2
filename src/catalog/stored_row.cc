#include "catalog/stored_row.h"

#include "types/convert.h"

namespace kalamdb::catalog {
namespace {

// The index of the first of the table's versions, from `begin` on, for which `still` does not hold.
// A table may have thousands, and every cell of an old row asks.
template <typename Predicate>
size_t FirstVersionWithout(const TableInfo& table, size_t begin, const Predicate& still) {
  size_t end = table.versions.size();
  while (begin < end) {
    const size_t middle = begin + (end - begin) / 2;
    if (still(*table.versions[middle])) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin;
}

}  // namespace

Status StoredRow::Set(std::string_view encoded) {
  Result<RowView> view = RowView::Parse(encoded);
  if (!view.ok()) return view.status();
  if (IsColdHeader(encoded)) return InternalError("a cold row was not completed");
  view_ = *view;
  const uint32_t version = view_.schema_version();
  if (version == table_->schema->version()) {
    written_ = table_->schema.get();
  } else {
    written_ = table_->version(version);
    if (written_ == nullptr) {
      return Corruption(fmt::format("row of {} names schema version {}, which does not exist",
                                    table_->qualified(), version));
    }
  }
  if (arena_.bytes() > 0) arena_.Reset();
  converted_.clear();
  return Status::Ok();
}

Datum StoredRow::Column(size_t ordinal) const {
  const Schema& current = *table_->schema;
  const int slot = current.slot(ordinal);
  if (slot < 0) {
    if (ordinal == current.seq_ordinal()) return Datum::BigInt(view_.seq());
    return Datum::Bool(view_.deleted());
  }
  if (written_ != &current) return TranslatedColumn(ordinal);
  const DataType& type = current.column(ordinal).type;
  if (static_cast<size_t>(slot) >= view_.slots()) return Datum::Null(type.kind);
  return view_.Slot(static_cast<size_t>(slot), type);
}

Datum StoredRow::TranslatedColumn(size_t ordinal) const {
  const kalamdb::Column& current = table_->schema->column(ordinal);
  const std::optional<size_t> then = written_->FindById(current.id);
  if (!then) return AddedDefault(current.id, current);
  const DataType& type = written_->column(*then).type;
  const int slot = written_->slot(*then);
  if (slot < 0 || static_cast<size_t>(slot) >= view_.slots()) return Datum::Null(current.type.kind);
  return Convert(view_.Slot(static_cast<size_t>(slot), type), type, written_->version(), current);
}

// A value of `type`, as the column had it in `version`, in today's type. It goes through every type
// between them, as a value does that is written anew after each change.
Datum StoredRow::Convert(Datum value, DataType type, uint32_t version,
                         const kalamdb::Column& current) const {
  if (type == current.type) return value.null ? Datum::Null(type.kind) : value;
  for (const auto& [id, known] : converted_) {
    if (id == current.id) return known;
  }
  const auto has_type = [&](const Schema& schema) {
    const std::optional<size_t> ordinal = schema.FindById(current.id);
    return !ordinal || schema.column(*ordinal).type == type;
  };
  for (size_t v = version; type != current.type; ++v) {
    v = FirstVersionWithout(*table_, v, has_type);
    if (v >= table_->versions.size()) break;
    const Schema& schema = *table_->versions[v];
    type = schema.column(*schema.FindById(current.id)).type;
    if (value.null) continue;
    // ALTER allows lossless changes only, so that a failure means a value that fits nowhere.
    Result<Datum> converted = CastDatum(value, type, &arena_);
    value = converted.ok() ? *converted : Datum::Null(type.kind);
  }
  return converted_.emplace_back(current.id, value.null ? Datum::Null(current.type.kind) : value)
      .second;
}

// Old rows show the default that the column had when it was added, whatever it is now.
Datum StoredRow::AddedDefault(uint32_t column_id, const kalamdb::Column& current) const {
  const Datum null = Datum::Null(current.type.kind);
  const size_t v = FirstVersionWithout(*table_, written_->version(), [&](const Schema& schema) {
    return !schema.FindById(column_id);
  });
  if (v >= table_->versions.size()) return null;
  const Schema& schema = *table_->versions[v];
  const std::optional<size_t> ordinal = schema.FindById(column_id);
  const ColumnDefault& added = schema.column(*ordinal).default_value;
  Datum value = null;
  if (added.kind == ColumnDefault::Kind::kLiteral) {
    value = added.literal.datum();
  } else if (added.kind == ColumnDefault::Kind::kFunction &&
             added.function == ColumnDefault::Function::kNow && v < table_->version_millis.size()) {
    value = Datum::Int(TypeKind::kTimestamp, table_->version_millis[v] * 1000);
  }
  if (value.null) return null;
  const DataType& type = schema.column(*ordinal).type;
  if (value.kind != type.kind) {  // NOW() of another type than TIMESTAMP
    Result<Datum> converted = CastDatum(value, type, &arena_);
    if (!converted.ok()) return null;
    value = *converted;
  }
  return Convert(value, type, static_cast<uint32_t>(v) + 1, current);
}

}  // namespace kalamdb::catalog

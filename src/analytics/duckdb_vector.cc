// Values between Datums and DuckDB's vectors.
#include "analytics/duckdb_vector.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/id_source.h"
#include "base/json_text.h"
#include "base/whole_number.h"
#include "duckdb_sql/own_functions.h"
#include "types/convert.h"
#include "types/json_cell.h"

namespace kalamdb::analytics {
namespace {

constexpr int kMaxNesting = 64;
constexpr Int128 kDecimalBound = Int128{10'000'000'000'000'000'000U} * 10'000'000'000'000'000'000U;
constexpr uint64_t kSignBit = uint64_t{1} << 63;

Int128 ToInt128(const duckdb_hugeint& h) {
  return static_cast<Int128>((static_cast<UInt128>(static_cast<uint64_t>(h.upper)) << 64) |
                             h.lower);
}

// What DuckDB calls infinity is the highest or lowest number, and stays that: a row may hold it.
Datum Timestamp(int64_t value, int64_t micros_per_unit) {
  int64_t micros = 0;
  if (__builtin_mul_overflow(value, micros_per_unit, &micros))
    return Datum::Null(TypeKind::kTimestamp);
  return Datum::Int(TypeKind::kTimestamp, micros);
}

// As PostgreSQL: only 1 is singular, and what is positive behind something negative has a sign.
void AppendUnits(std::string* out, int64_t n, std::string_view unit, bool* before) {
  if (n == 0) return;
  if (!out->empty()) out->push_back(' ');
  *out += fmt::format("{}{} {}{}", *before && n > 0 ? "+" : "", n, unit, n == 1 ? "" : "s");
  *before = n < 0;
}

}  // namespace

duckdb_type PlainDuckDbType(TypeKind kind) {
  switch (kind) {
    case TypeKind::kBoolean:
      return DUCKDB_TYPE_BOOLEAN;
    case TypeKind::kSmallInt:
      return DUCKDB_TYPE_SMALLINT;
    case TypeKind::kInt:
      return DUCKDB_TYPE_INTEGER;
    case TypeKind::kBigInt:
      return DUCKDB_TYPE_BIGINT;
    case TypeKind::kDouble:
      return DUCKDB_TYPE_DOUBLE;
    case TypeKind::kFloat:
      return DUCKDB_TYPE_FLOAT;
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
      return DUCKDB_TYPE_TIMESTAMP;
    case TypeKind::kDate:
      return DUCKDB_TYPE_DATE;
    case TypeKind::kTime:
      return DUCKDB_TYPE_TIME;
    case TypeKind::kBytes:
      return DUCKDB_TYPE_BLOB;
    case TypeKind::kUuid:
      return DUCKDB_TYPE_UUID;
    default:
      return DUCKDB_TYPE_VARCHAR;
  }
}

duckdb_logical_type MakeDuckDbType(const DuckDbApi& api, const DataType& type) {
  if (type.kind == TypeKind::kDecimal) return api.create_decimal_type(type.precision, type.scale);
  if (type.kind == TypeKind::kEmbedding) {
    DuckDbType element(api.destroy_logical_type, api.create_logical_type(DUCKDB_TYPE_FLOAT));
    return api.create_list_type(element.get());
  }
  return api.create_logical_type(PlainDuckDbType(type.kind));
}

static bool IsListOfFloats(const VectorType& type) {
  return type.id == DUCKDB_TYPE_LIST && type.children[0].id == DUCKDB_TYPE_FLOAT;
}

Result<VectorType> DescribeType(const DuckDbApi& api, duckdb_logical_type type,
                                const DataType& known) {
  VectorType t;
  t.id = api.get_type_id(type);
  auto add_child = [&](duckdb_logical_type child) -> Status {
    DuckDbType owned(api.destroy_logical_type, child);
    KDB_ASSIGN_OR_RETURN(VectorType described, DescribeType(api, owned.get()));
    t.children.push_back(std::move(described));
    return Status::Ok();
  };
  switch (t.id) {
    case DUCKDB_TYPE_DECIMAL:
      t.internal = api.decimal_internal_type(type);
      t.width = api.decimal_width(type);
      t.scale = api.decimal_scale(type);
      return t;
    case DUCKDB_TYPE_ENUM: {
      t.internal = api.enum_internal_type(type);
      const uint32_t size = api.enum_dictionary_size(type);
      for (uint32_t i = 0; i < size; ++i) {
        char* name = api.enum_dictionary_value(type, i);
        t.names.emplace_back(name);
        api.free(name);
      }
      return t;
    }
    case DUCKDB_TYPE_LIST:
      KDB_RETURN_IF_ERROR(add_child(api.list_type_child_type(type)));
      if (known.kind == TypeKind::kEmbedding && IsListOfFloats(t)) t.dimension = known.dimension;
      return t;
    case DUCKDB_TYPE_MAP:
      KDB_RETURN_IF_ERROR(add_child(api.map_type_key_type(type)));
      KDB_RETURN_IF_ERROR(add_child(api.map_type_value_type(type)));
      return t;
    case DUCKDB_TYPE_STRUCT:
      for (idx_t i = 0; i < api.struct_type_child_count(type); ++i) {
        char* name = api.struct_type_child_name(type, i);
        t.names.emplace_back(name);
        api.free(name);
        KDB_RETURN_IF_ERROR(add_child(api.struct_type_child_type(type, i)));
      }
      if (t.names.size() == 1 && t.names[0].starts_with(kEmbeddingField) &&
          IsListOfFloats(t.children[0])) {
        t.dimension = ParseWhole<uint16_t>(t.names[0].substr(kEmbeddingField.size())).value_or(0);
      }
      return t;
    case DUCKDB_TYPE_BIT:
    case DUCKDB_TYPE_ARRAY:
    case DUCKDB_TYPE_UNION:
    case DUCKDB_TYPE_BIGNUM:
    case DUCKDB_TYPE_ANY:
    case DUCKDB_TYPE_INVALID:
      return NotImplemented("The result has a column of a type that cannot be answered; cast it");
    default:
      return t;
  }
}

DataType ReadType(const VectorType& type) {
  if (type.dimension != 0) return DataType::Embedding(type.dimension);
  switch (type.id) {
    case DUCKDB_TYPE_BOOLEAN:
      return DataType::Of(TypeKind::kBoolean);
    case DUCKDB_TYPE_SMALLINT:
      return DataType::Of(TypeKind::kSmallInt);
    case DUCKDB_TYPE_TINYINT:
    case DUCKDB_TYPE_UTINYINT:
    case DUCKDB_TYPE_USMALLINT:
    case DUCKDB_TYPE_UINTEGER:
    case DUCKDB_TYPE_INTEGER:
      return DataType::Of(TypeKind::kInt);
    case DUCKDB_TYPE_HUGEINT:
    case DUCKDB_TYPE_BIGINT:
      return DataType::Of(TypeKind::kBigInt);
    case DUCKDB_TYPE_FLOAT:
      return DataType::Of(TypeKind::kFloat);
    case DUCKDB_TYPE_DOUBLE:
      return DataType::Of(TypeKind::kDouble);
    case DUCKDB_TYPE_TIMESTAMP:
    case DUCKDB_TYPE_TIMESTAMP_S:
    case DUCKDB_TYPE_TIMESTAMP_MS:
    case DUCKDB_TYPE_TIMESTAMP_NS:
    case DUCKDB_TYPE_TIMESTAMP_TZ:
      return DataType::Of(TypeKind::kTimestamp);
    case DUCKDB_TYPE_DATE:
      return DataType::Of(TypeKind::kDate);
    case DUCKDB_TYPE_TIME:
    case DUCKDB_TYPE_TIME_NS:
    case DUCKDB_TYPE_TIME_TZ:
      return DataType::Of(TypeKind::kTime);
    case DUCKDB_TYPE_BLOB:
      return DataType::Of(TypeKind::kBytes);
    case DUCKDB_TYPE_UUID:
      return DataType::Of(TypeKind::kUuid);
    case DUCKDB_TYPE_DECIMAL:
      return DataType::Decimal(type.width, type.scale);
    case DUCKDB_TYPE_LIST:
      return DataType::ListOf(ReadType(type.children[0]));
    default:
      return DataType::Of(TypeKind::kText);
  }
}

std::string ReadWireType(const VectorType& type) {
  switch (type.id) {
    case DUCKDB_TYPE_TINYINT:
    case DUCKDB_TYPE_UTINYINT:
    case DUCKDB_TYPE_USMALLINT:
    case DUCKDB_TYPE_UINTEGER:
      return "\"Text\"";
    default:
      return "";
  }
}

VectorReader::VectorReader(const DuckDbApi& api, const VectorType& type, duckdb_vector vector,
                           ElementForm form)
    : api_(&api),
      type_(&type),
      data_(api.vector_get_data(vector)),
      validity_(api.vector_get_validity(vector)),
      form_(form) {
  switch (type.id) {
    case DUCKDB_TYPE_LIST:
      children_.emplace_back(api, type.children[0], api.list_vector_get_child(vector), form);
      break;
    case DUCKDB_TYPE_MAP: {
      // A map is a list of structs of key and value.
      duckdb_vector entries = api.list_vector_get_child(vector);
      for (idx_t i = 0; i < 2; ++i) {
        children_.emplace_back(api, type.children[i], api.struct_vector_get_child(entries, i),
                               form);
      }
      break;
    }
    case DUCKDB_TYPE_STRUCT:
      for (idx_t i = 0; i < type.children.size(); ++i) {
        children_.emplace_back(api, type.children[i], api.struct_vector_get_child(vector, i), form);
      }
      break;
    default:
      break;
  }
}

Result<Datum> VectorReader::ReadEmbedding(uint64_t row, uint64_t dimension) const {
  if (IsNull(row)) return Datum::Null(TypeKind::kEmbedding);
  if (type_->id == DUCKDB_TYPE_STRUCT) return children_[0].ReadEmbedding(row, dimension);
  const auto [begin, size] = At<duckdb_list_entry>(row);
  if (size != dimension) {
    return ExecutionError(fmt::format("An EMBEDDING({}) cannot hold {} numbers", dimension, size));
  }
  const VectorReader& elements = children_[0];
  // The place of a NULL element holds whatever an earlier query left in that memory.
  for (uint64_t i = 0; elements.validity_ != nullptr && i < size; ++i) {
    if (elements.IsNull(begin + i)) return ExecutionError("An EMBEDDING cannot hold NULL");
  }
  const std::span numbers(static_cast<const float*>(elements.data_) + begin, size);
  // DuckDB's cast of a list lets them in.
  if (!std::ranges::all_of(numbers, [](float number) { return std::isfinite(number); }))
    return ExecutionError("The numbers of an EMBEDDING must be finite");
  return Datum::Bytes(TypeKind::kEmbedding,
                      {reinterpret_cast<const char*>(numbers.data()), numbers.size_bytes()});
}

Result<Datum> VectorReader::Read(uint64_t row, Arena* arena) const {
  if (type_->dimension != 0) return ReadEmbedding(row, type_->dimension);
  if (IsNull(row) || type_->id == DUCKDB_TYPE_SQLNULL) return Datum::Null(ReadType(*type_).kind);
  switch (type_->id) {
    case DUCKDB_TYPE_BOOLEAN:
      return Datum::Bool(At<bool>(row));
    case DUCKDB_TYPE_TINYINT:
      return Datum::Int(TypeKind::kInt, At<int8_t>(row));
    case DUCKDB_TYPE_UTINYINT:
      return Datum::Int(TypeKind::kInt, At<uint8_t>(row));
    case DUCKDB_TYPE_USMALLINT:
      return Datum::Int(TypeKind::kInt, At<uint16_t>(row));
    case DUCKDB_TYPE_UINTEGER:
      return Datum::Int(TypeKind::kInt, At<uint32_t>(row));
    case DUCKDB_TYPE_SMALLINT:
      return Datum::Int(TypeKind::kSmallInt, At<int16_t>(row));
    case DUCKDB_TYPE_INTEGER:
      return Datum::Int(TypeKind::kInt, At<int32_t>(row));
    case DUCKDB_TYPE_BIGINT:
      return Datum::BigInt(At<int64_t>(row));
    case DUCKDB_TYPE_HUGEINT: {
      const Int128 v = ToInt128(At<duckdb_hugeint>(row));
      if (v > std::numeric_limits<int64_t>::max() || v < std::numeric_limits<int64_t>::min()) {
        return ExecutionError("bigint out of range", Reason::kOutOfRange);
      }
      return Datum::BigInt(static_cast<int64_t>(v));
    }
    case DUCKDB_TYPE_UBIGINT:
      return Datum::Text(arena->Copy(fmt::to_string(At<uint64_t>(row))));
    case DUCKDB_TYPE_UHUGEINT: {
      const auto h = At<duckdb_uhugeint>(row);
      if (h.upper > 0) return ExecutionError("bigint out of range", Reason::kOutOfRange);
      return Datum::Text(arena->Copy(fmt::to_string(h.lower)));
    }
    case DUCKDB_TYPE_FLOAT:
      return Datum::Real(TypeKind::kFloat, At<float>(row));
    case DUCKDB_TYPE_DOUBLE:
      return Datum::Real(TypeKind::kDouble, At<double>(row));
    case DUCKDB_TYPE_TIMESTAMP:
    case DUCKDB_TYPE_TIMESTAMP_TZ:
      return Timestamp(At<int64_t>(row), 1);
    case DUCKDB_TYPE_TIMESTAMP_S:
      return Timestamp(At<int64_t>(row), 1'000'000);
    case DUCKDB_TYPE_TIMESTAMP_MS:
      return Timestamp(At<int64_t>(row), 1'000);
    case DUCKDB_TYPE_TIMESTAMP_NS: {
      const auto nanos = At<int64_t>(row);
      const int64_t micros = nanos / 1000 - (nanos % 1000 < 0 ? 1 : 0);
      return Datum::Int(TypeKind::kTimestamp, micros);
    }
    case DUCKDB_TYPE_DATE: {
      const auto days = At<int32_t>(row);
      if (days == std::numeric_limits<int32_t>::max() ||
          days == -std::numeric_limits<int32_t>::max()) {
        return Datum::Null(TypeKind::kDate);
      }
      return Datum::Int(TypeKind::kDate, days);
    }
    case DUCKDB_TYPE_TIME:
      return Datum::Int(TypeKind::kTime, At<int64_t>(row));
    case DUCKDB_TYPE_TIME_NS:
      return Datum::Int(TypeKind::kTime, At<int64_t>(row) / 1000);
    case DUCKDB_TYPE_TIME_TZ:
      return Datum::Int(TypeKind::kTime, static_cast<int64_t>(At<uint64_t>(row) >> 24));
    case DUCKDB_TYPE_DECIMAL: {
      Int128 unscaled = 0;
      switch (type_->internal) {
        case DUCKDB_TYPE_SMALLINT:
          unscaled = At<int16_t>(row);
          break;
        case DUCKDB_TYPE_INTEGER:
          unscaled = At<int32_t>(row);
          break;
        case DUCKDB_TYPE_BIGINT:
          unscaled = At<int64_t>(row);
          break;
        default:
          unscaled = ToInt128(At<duckdb_hugeint>(row));
          // Sums of the widest numbers are not checked there.
          if (unscaled >= kDecimalBound || unscaled <= -kDecimalBound) {
            return ExecutionError("numeric field overflow", Reason::kNumericOverflow);
          }
          break;
      }
      return Datum::Decimal(unscaled, type_->scale);
    }
    case DUCKDB_TYPE_VARCHAR:
    case DUCKDB_TYPE_BLOB: {
      auto* s = const_cast<duckdb_string_t*>(static_cast<const duckdb_string_t*>(data_)) + row;
      const std::string_view bytes(api_->string_t_data(s), api_->string_t_length(*s));
      return Datum::Bytes(type_->id == DUCKDB_TYPE_BLOB ? TypeKind::kBytes : TypeKind::kText,
                          bytes);
    }
    case DUCKDB_TYPE_UUID: {
      const auto h = At<duckdb_hugeint>(row);
      char bytes[16];
      StoreFixed(bytes, std::byteswap(static_cast<uint64_t>(h.upper) ^ kSignBit));
      StoreFixed(bytes + 8, std::byteswap(h.lower));
      return Datum::Bytes(TypeKind::kUuid, arena->Copy({bytes, 16}));
    }
    case DUCKDB_TYPE_ENUM: {
      uint64_t index = 0;
      switch (type_->internal) {
        case DUCKDB_TYPE_UTINYINT:
          index = At<uint8_t>(row);
          break;
        case DUCKDB_TYPE_USMALLINT:
          index = At<uint16_t>(row);
          break;
        default:
          index = At<uint32_t>(row);
          break;
      }
      if (index >= type_->names.size()) return InternalError("enum value out of range");
      return Datum::Text(type_->names[index]);
    }
    case DUCKDB_TYPE_INTERVAL: {
      std::string text;
      AppendInterval(&text, At<duckdb_interval>(row));
      return Datum::Text(arena->Copy(text));
    }
    case DUCKDB_TYPE_LIST:
    case DUCKDB_TYPE_MAP:
    case DUCKDB_TYPE_STRUCT: {
      std::string json;
      KDB_RETURN_IF_ERROR(AppendJson(row, 0, arena, &json));
      return Datum::Bytes(ReadType(*type_).kind, arena->Copy(json));
    }
    default:
      return NotImplemented("The result has a column of a type that cannot be answered; cast it");
  }
}

Status VectorReader::AppendElements(uint64_t begin, uint64_t size, int depth, Arena* arena,
                                    std::string* out) const {
  out->push_back('[');
  for (uint64_t i = 0; i < size; ++i) {
    if (i > 0) out->push_back(',');
    KDB_RETURN_IF_ERROR(AppendJson(begin + i, depth, arena, out));
  }
  out->push_back(']');
  return Status::Ok();
}

Status VectorReader::AppendJson(uint64_t row, int depth, Arena* arena, std::string* out) const {
  if (depth > kMaxNesting) return ExecutionError("A value is nested too deeply");
  if (IsNull(row)) {
    *out += "null";
    return Status::Ok();
  }
  switch (type_->id) {
    case DUCKDB_TYPE_LIST: {
      const auto entry = At<duckdb_list_entry>(row);
      return children_[0].AppendElements(entry.offset, entry.length, depth + 1, arena, out);
    }
    case DUCKDB_TYPE_MAP: {
      const auto entry = At<duckdb_list_entry>(row);
      out->push_back('{');
      for (uint64_t i = 0; i < entry.length; ++i) {
        if (i > 0) out->push_back(',');
        KDB_ASSIGN_OR_RETURN(Datum key, children_[0].Read(entry.offset + i, arena));
        std::string name;
        AppendText(&name, key);
        AppendJsonString(out, name);
        out->push_back(':');
        KDB_RETURN_IF_ERROR(children_[1].AppendJson(entry.offset + i, depth + 1, arena, out));
      }
      out->push_back('}');
      return Status::Ok();
    }
    case DUCKDB_TYPE_STRUCT: {
      out->push_back('{');
      for (size_t i = 0; i < children_.size(); ++i) {
        if (i > 0) out->push_back(',');
        // PostgreSQL's names for the fields of ROW(...).
        AppendJsonString(out,
                         type_->names[i].empty() ? fmt::format("f{}", i + 1) : type_->names[i]);
        out->push_back(':');
        KDB_RETURN_IF_ERROR(children_[i].AppendJson(row, depth + 1, arena, out));
      }
      out->push_back('}');
      return Status::Ok();
    }
    default: {
      KDB_ASSIGN_OR_RETURN(Datum value, Read(row, arena));
      const bool has_other_cell = IsDateTimeKind(value.kind) || value.kind == TypeKind::kDate ||
                                  value.kind == TypeKind::kTime || value.kind == TypeKind::kBytes ||
                                  (IsFloating(value.kind) && !std::isfinite(value.d));
      const bool exact_number = value.kind == TypeKind::kBigInt || value.kind == TypeKind::kDecimal;
      if (form_ == ElementForm::kOfJson) {
        KDB_ASSIGN_OR_RETURN(value, CastDatum(value, DataType::Of(TypeKind::kJson), arena));
        out->append(value.text());
      } else if (form_ == ElementForm::kJson && exact_number) {
        AppendText(out, value);
      } else if (form_ != ElementForm::kCell && has_other_cell) {
        std::string text;
        AppendText(&text, value);
        AppendJsonString(out, text);
      } else {
        AppendCell(out, value);
      }
      return Status::Ok();
    }
  }
}

VectorWriter::VectorWriter(const DuckDbApi& api, const DataType& type, duckdb_vector vector)
    : api_(&api), type_(type), vector_(vector), data_(api.vector_get_data(vector)) {}

void VectorWriter::WriteNull(uint64_t row) {
  if (validity_ == nullptr) {
    api_->vector_ensure_validity_writable(vector_);
    validity_ = api_->vector_get_validity(vector_);
  }
  validity_[row >> 6] &= ~(uint64_t{1} << (row & 63));
  if (type_.kind == TypeKind::kEmbedding) AppendList(row, {});
}

void VectorWriter::AppendList(uint64_t row, std::string_view floats) {
  const duckdb_list_entry entry{elements_, floats.size() / sizeof(float)};
  elements_ += entry.length;
  if (api_->list_vector_reserve(vector_, elements_) != DuckDBSuccess ||
      api_->list_vector_set_size(vector_, elements_) != DuckDBSuccess) {
    throw DuckDbFailure(kQueryMemoryExceeded);
  }
  static_cast<duckdb_list_entry*>(data_)[row] = entry;
  auto* const elements =
      static_cast<char*>(api_->vector_get_data(api_->list_vector_get_child(vector_)));
  std::ranges::copy(floats, elements + entry.offset * sizeof(float));
}

void VectorWriter::Write(uint64_t row, const Datum& value) {
  if (value.null) {
    WriteNull(row);
    return;
  }
  switch (type_.kind) {
    case TypeKind::kBoolean:
      static_cast<bool*>(data_)[row] = value.b;
      return;
    case TypeKind::kSmallInt:
      static_cast<int16_t*>(data_)[row] = static_cast<int16_t>(value.i);
      return;
    case TypeKind::kInt:
    case TypeKind::kDate:
      static_cast<int32_t*>(data_)[row] = static_cast<int32_t>(value.i);
      return;
    case TypeKind::kBigInt:
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
    case TypeKind::kTime:
      static_cast<int64_t*>(data_)[row] = value.i;
      return;
    case TypeKind::kFloat:
      static_cast<float*>(data_)[row] = static_cast<float>(value.d);
      return;
    case TypeKind::kDouble:
      static_cast<double*>(data_)[row] = value.d;
      return;
    case TypeKind::kDecimal: {
      const Int128 unscaled = value.decimal();
      if (type_.precision <= 4) {
        static_cast<int16_t*>(data_)[row] = static_cast<int16_t>(unscaled);
      } else if (type_.precision <= 9) {
        static_cast<int32_t*>(data_)[row] = static_cast<int32_t>(unscaled);
      } else if (type_.precision <= 18) {
        static_cast<int64_t*>(data_)[row] = static_cast<int64_t>(unscaled);
      } else {
        static_cast<duckdb_hugeint*>(data_)[row] = {static_cast<uint64_t>(unscaled),
                                                    static_cast<int64_t>(unscaled >> 64)};
      }
      return;
    }
    case TypeKind::kUuid: {
      if (!value.has_bytes() || value.text().size() != 16) return WriteNull(row);
      const char* bytes = value.text().data();
      const uint64_t high = LoadBigEndian64(bytes);
      static_cast<duckdb_hugeint*>(data_)[row] = {LoadBigEndian64(bytes + 8),
                                                  static_cast<int64_t>(high ^ kSignBit)};
      return;
    }
    case TypeKind::kEmbedding: {
      const std::string_view bytes = value.has_bytes() ? value.text() : std::string_view();
      if (bytes.size() != type_.dimension * sizeof(float)) return WriteNull(row);
      return AppendList(row, bytes);
    }
    default: {
      std::string text;  // a number or date where text is due
      if (!value.has_bytes()) AppendText(&text, value);
      const std::string_view bytes = value.has_bytes() ? value.text() : std::string_view(text);
      api_->unsafe_vector_assign_string_element_len(vector_, row, bytes.data(), bytes.size());
      return;
    }
  }
}

void AppendInterval(std::string* out, const duckdb_interval& interval) {
  std::string text;
  bool before = false;  // the last part was negative
  AppendUnits(&text, interval.months / 12, "year", &before);
  AppendUnits(&text, interval.months % 12, "mon", &before);
  AppendUnits(&text, interval.days, "day", &before);
  if (interval.micros != 0 || text.empty()) {
    const bool negative = interval.micros < 0;
    uint64_t micros = negative ? 0 - static_cast<uint64_t>(interval.micros)
                               : static_cast<uint64_t>(interval.micros);
    if (!text.empty()) text.push_back(' ');
    if (negative || before) text.push_back(negative ? '-' : '+');
    const uint64_t seconds = micros / 1'000'000;
    micros %= 1'000'000;
    text += fmt::format("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    if (micros != 0) {
      std::string fraction = fmt::format(".{:06}", micros);
      fraction.erase(fraction.find_last_not_of('0') + 1);
      text += fraction;
    }
  }
  *out += text;
}

}  // namespace kalamdb::analytics

#include "postgres/values.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/bytes.h"
#include "base/int128.h"
#include "postgres/messages.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

// PostgreSQL counts from 2000-01-01.
constexpr int64_t kEpochDays = 10957;
constexpr int64_t kEpochMicros = kEpochDays * kMicrosPerDay;

void AppendInt16(std::string* out, int value) {
  AppendFixed(out, __builtin_bswap16(static_cast<uint16_t>(value)));
}
void AppendInt32(std::string* out, int64_t value) {
  AppendBigEndian32(out, static_cast<uint32_t>(value));
}
void AppendInt64(std::string* out, int64_t value) {
  AppendBigEndian64(out, static_cast<uint64_t>(value));
}

// Digits of base 10 000, of which `weight` + 1 stand before the point.
void AppendNumeric(std::string* out, Int128 unscaled, int scale) {
  constexpr int kDigitsPerGroup = 4;
  constexpr unsigned kBase = 10'000;
  const bool negative = unscaled < 0;
  UInt128 rest = negative ? -static_cast<UInt128>(unscaled) : static_cast<UInt128>(unscaled);
  // So many places that whole groups stand behind the point.
  int fraction_groups = (scale + kDigitsPerGroup - 1) / kDigitsPerGroup;
  int missing = fraction_groups * kDigitsPerGroup - scale;
  uint16_t groups[16];
  int count = 0;
  // The last group is filled with zeros, which must not overflow the number.
  unsigned factor = 1;
  for (int i = 0; i < missing; ++i) factor *= 10;
  if (missing != 0) {
    const unsigned part = kBase / factor;
    groups[count++] = static_cast<uint16_t>(static_cast<unsigned>(rest % part) * factor);
    rest /= part;
  }
  while (rest != 0) {
    groups[count++] = static_cast<uint16_t>(rest % kBase);
    rest /= kBase;
  }
  int first = 0;  // trailing zeros are left out
  while (first < count && groups[first] == 0) ++first;
  while (count > first && groups[count - 1] == 0) --count;
  AppendInt16(out, count - first);
  AppendInt16(out, count > first ? count - fraction_groups - 1 : 0);
  AppendInt16(out, negative && count > first ? 0x4000 : 0);
  AppendInt16(out, scale);
  for (int i = count - 1; i >= first; --i) AppendInt16(out, groups[i]);
}

Result<std::string> NumericText(std::string_view bytes) {
  MessageReader in(bytes);
  const int count = in.Int16();
  const int weight = in.Int16();
  const auto sign = static_cast<uint16_t>(in.Int16());
  const int scale = in.Int16();
  if (!in.ok() || count < 0 || scale < 0 || std::abs(weight) > 64 || scale > 256 ||
      (sign != 0 && sign != 0x4000)) {
    return Status(ErrorCode::kInvalidParameter, "this number cannot be a NUMERIC here");
  }
  std::string whole, fraction;
  for (int i = 0; i < std::max(count, weight + 1); ++i) {
    const int digit = i < count ? in.Int16() : 0;
    if (digit < 0 || digit > 9999) return Status(ErrorCode::kInvalidParameter, "malformed NUMERIC");
    (i <= weight ? whole : fraction) += fmt::format("{:04}", digit);
  }
  if (!in.ok()) return Status(ErrorCode::kInvalidParameter, "malformed NUMERIC");
  if (weight < -1) fraction.insert(0, static_cast<size_t>(-1 - weight) * 4, '0');
  fraction.resize(static_cast<size_t>(scale), '0');
  return fmt::format("{}{}{}{}", sign == 0 ? "" : "-", whole.empty() ? "0" : whole,
                     fraction.empty() ? "" : ".", fraction);
}

// A member of a list, whose JSON is what other clients get.
Datum ListElement(const boost::json::value& v, const DataType& type, std::string* text,
                  Arena* arena) {
  if (v.is_null()) return Datum::Null(type.kind);
  if (v.is_string()) {
    text->assign(v.get_string().data(), v.get_string().size());
  } else {
    *text = boost::json::serialize(v);
  }
  const Result<Datum> cast = CastDatum(Datum::Text(*text), type, arena);
  return cast.ok() ? *cast : Datum::Text(*text);
}

void AppendQuotedElement(std::string* out, std::string_view text) {
  out->push_back('"');
  for (const char c : text) {
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

void AppendList(std::string* out, const Datum& list, const DataType& type, bool binary) {
  DataType element = type.element();
  if (element.kind == TypeKind::kNull) element = DataType::Of(TypeKind::kText);
  boost::json::error_code error;
  const std::string_view json = list.text();
  const boost::json::value parsed =
      boost::json::parse(boost::json::string_view(json.data(), json.size()), error);
  const boost::json::array* members = error ? nullptr : parsed.if_array();
  const size_t count = members == nullptr ? 0 : members->size();
  std::string text;
  Arena arena;
  if (binary) {
    AppendInt32(out, count == 0 ? 0 : 1);
    AppendInt32(out, 1);  // there may be NULLs
    AppendInt32(out, WireTypeOf(element).oid);
    if (count == 0) return;
    AppendInt32(out, static_cast<int64_t>(count));
    AppendInt32(out, 1);
    for (const boost::json::value& v : *members) {
      AppendCell(out, ListElement(v, element, &text, &arena), element, true);
    }
    return;
  }
  out->push_back('{');
  for (size_t i = 0; i < count; ++i) {
    if (i != 0) out->push_back(',');
    const Datum d = ListElement((*members)[i], element, &text, &arena);
    if (d.null) {
      out->append("NULL");
      continue;
    }
    std::string cell;
    AppendCellText(&cell, d, element);
    const bool plain = !cell.empty() && cell != "NULL" &&
                       cell.find_first_of(" \t\n\r{},\"\\") == std::string::npos;
    plain ? void(out->append(cell)) : AppendQuotedElement(out, cell);
  }
  out->push_back('}');
}

void AppendBinary(std::string* out, const Datum& d, const DataType& type) {
  switch (d.kind) {
    case TypeKind::kBoolean:
      out->push_back(d.b ? '\1' : '\0');
      return;
    case TypeKind::kSmallInt:
      return AppendInt16(out, static_cast<int>(d.i));
    case TypeKind::kInt:
      return AppendInt32(out, d.i);
    case TypeKind::kBigInt:
      return AppendInt64(out, d.i);
    case TypeKind::kFloat:
      return AppendBigEndian32(out, std::bit_cast<uint32_t>(static_cast<float>(d.d)));
    case TypeKind::kDouble:
      return AppendBigEndian64(out, std::bit_cast<uint64_t>(d.d));
    case TypeKind::kDecimal:
      return AppendNumeric(out, d.decimal(), d.scale);
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
      return AppendInt64(out, d.i - kEpochMicros);
    case TypeKind::kDate:
      return AppendInt32(out, d.i - kEpochDays);
    case TypeKind::kTime:
      return AppendInt64(out, d.i);
    case TypeKind::kUuid:
    case TypeKind::kBytes:
      out->append(d.text());
      return;
    case TypeKind::kList:
      return AppendList(out, d, type, true);
    default:
      AppendText(out, d);
  }
}

// A literal like {1,"two",NULL} as JSON; false when it is none, or has more than one dimension.
bool ArrayTextToJson(std::string_view text, const DataType& element, boost::json::array* out) {
  text = TrimBlanks(text);
  if (!text.starts_with('{') || !text.ends_with('}')) return false;
  text = text.substr(1, text.size() - 2);
  const bool number = IsNumeric(element.kind);
  while (!text.empty()) {
    std::string member;
    const bool quoted = text.front() == '"';
    size_t i = quoted ? 1 : 0;
    for (; i < text.size() && text[i] != (quoted ? '"' : ','); ++i) {
      if (!quoted && (text[i] == '{' || text[i] == '}')) return false;
      if (text[i] == '\\' && ++i == text.size()) return false;
      member += text[i];
    }
    if (quoted && i++ == text.size()) return false;
    boost::json::error_code error;
    if (!quoted && member == "NULL") {
      out->emplace_back(nullptr);
    } else if (number) {
      out->emplace_back(boost::json::parse(member, error));
      if (error) return false;
    } else {
      out->emplace_back(member);
    }
    if (i == text.size()) break;
    if (text[i] != ',') return false;
    text.remove_prefix(i + 1);
  }
  return true;
}

Status BadParameter(std::string_view why) {
  return {ErrorCode::kInvalidParameter, std::string(why)};
}

// See ReadParameter.
Value AsSent(const Datum& d) {
  if (IsInteger(d.kind)) return Value(Datum::BigInt(d.i));
  if (IsFloating(d.kind)) return Value(Datum::Real(TypeKind::kDouble, d.d));
  if (KindIn(d.kind,
             KindSet(TypeKind::kBoolean, TypeKind::kBytes, TypeKind::kText, TypeKind::kList))) {
    return Value(d);
  }
  std::string text;
  AppendCellText(&text, d, DataType::Of(d.kind));
  return Value(Datum::Text(text));
}

Value ListValue(const boost::json::array& members) {
  const std::string json = boost::json::serialize(members);
  return Value(Datum::Bytes(TypeKind::kList, json));
}

Result<Value> ReadBinaryArray(std::string_view bytes) {
  MessageReader in(bytes);
  const int32_t dimensions = in.Int32();
  in.Int32();
  const int32_t element = in.Int32();
  boost::json::array members;
  if (dimensions > 1) return BadParameter("arrays of more than one dimension are not supported");
  if (dimensions == 1) {
    const int32_t count = in.Int32();
    in.Int32();
    for (int32_t i = 0; i < count && in.ok(); ++i) {
      const int32_t size = in.Int32();
      if (size == -1) {
        members.emplace_back(nullptr);
        continue;
      }
      const std::string_view cell = in.Bytes(static_cast<uint32_t>(size));
      if (!in.ok()) break;
      KDB_ASSIGN_OR_RETURN(const Value value, ReadParameter(cell, true, element));
      const Datum& d = value.datum();
      if (IsInteger(d.kind)) {
        members.emplace_back(d.i);
      } else if (IsFloating(d.kind)) {
        members.emplace_back(d.d);
      } else if (d.kind == TypeKind::kBoolean) {
        members.emplace_back(d.b);
      } else {
        std::string text;
        AppendText(&text, d);
        members.emplace_back(text);
      }
    }
  }
  if (!in.ok() || !in.empty()) return BadParameter("malformed array");
  return ListValue(members);
}

Result<Value> ReadBinary(std::string_view bytes, int32_t oid) {
  MessageReader in(bytes);
  Value value;
  switch (oid) {
    case kBoolOid:
      value = Datum::Bool(in.Byte() != 0);
      break;
    case kInt2Oid:
      value = Datum::Int(TypeKind::kSmallInt, in.Int16());
      break;
    case kInt4Oid:
      value = Datum::Int(TypeKind::kInt, in.Int32());
      break;
    case kOidOid:
      value = Datum::BigInt(static_cast<uint32_t>(in.Int32()));
      break;
    case kFloat4Oid:
      value =
          Datum::Real(TypeKind::kFloat, std::bit_cast<float>(static_cast<uint32_t>(in.Int32())));
      break;
    case kDateOid:
      value = Datum::Int(TypeKind::kDate, in.Int32() + kEpochDays);
      break;
    case kInt8Oid:
    case kFloat8Oid:
    case kTimeOid:
    case kTimestampOid:
    case kTimestampTzOid: {
      const std::string_view eight = in.Bytes(8);
      if (!in.ok()) break;
      const auto n = static_cast<int64_t>(LoadBigEndian64(eight.data()));
      if (oid == kInt8Oid) value = Datum::BigInt(n);
      if (oid == kFloat8Oid) value = Datum::Real(TypeKind::kDouble, std::bit_cast<double>(n));
      if (oid == kTimeOid) value = Datum::Int(TypeKind::kTime, n);
      if (oid == kTimestampOid || oid == kTimestampTzOid) {
        int64_t micros = 0;
        if (__builtin_add_overflow(n, kEpochMicros, &micros)) {
          return BadParameter("an infinite time is not supported");
        }
        value =
            Datum::Int(oid == kTimestampOid ? TypeKind::kTimestamp : TypeKind::kDateTime, micros);
      }
      break;
    }
    case kByteaOid:
      return Value(Datum::Bytes(TypeKind::kBytes, bytes));
    case kUuidOid:
      value = Datum::Bytes(TypeKind::kUuid, in.Bytes(16));
      break;
    case kNumericOid: {
      KDB_ASSIGN_OR_RETURN(const std::string text, NumericText(bytes));
      return ReadParameter(text, false, kNumericOid);
    }
    case kJsonbOid:
      if (in.Byte() != 1) return BadParameter("malformed jsonb");
      return ReadParameter(in.rest(), false, kJsonOid);
    case 0:
    case kTextOid:
    case kVarcharOid:
    case kBpcharOid:
    case kNameOid:
    case kCharOid:
    case kUnknownOid:
    case kJsonOid:
      return ReadParameter(bytes, false, oid);
    default:
      if (ElementOid(oid) != 0) return ReadBinaryArray(bytes);
      return BadParameter(fmt::format("binary values of type {} are not understood", oid));
  }
  if (!in.ok() || !in.empty()) return BadParameter(fmt::format("malformed value of type {}", oid));
  return value;
}

}  // namespace

void AppendCellText(std::string* out, const Datum& cell, const DataType& type) {
  if (cell.kind == TypeKind::kBoolean) {
    out->push_back(cell.b ? 't' : 'f');
  } else if (cell.kind == TypeKind::kList) {
    AppendList(out, cell, type, false);
  } else if (cell.kind == TypeKind::kDateTime) {
    AppendText(out, cell);
    const bool before_christ = out->ends_with(" BC");
    out->insert(out->size() - (before_christ ? 3 : 0), "+00");
  } else {
    AppendText(out, cell);
  }
}

void AppendCell(std::string* out, const Datum& cell, const DataType& type, bool binary) {
  const size_t begin = out->size();
  AppendInt32(out, -1);
  if (cell.null) return;
  if (!binary) {
    AppendCellText(out, cell, type);
  } else if (cell.kind == type.kind) {
    AppendBinary(out, cell, type);
  } else {
    // The column was announced with another type, which is what the client reads.
    Arena arena;
    const Result<Datum> cast = CastDatum(cell, type, &arena);
    if (!cast.ok()) return;
    AppendBinary(out, *cast, type);
  }
  StoreFixed(out->data() + begin,
             __builtin_bswap32(static_cast<uint32_t>(out->size() - begin - sizeof(int32_t))));
}

Result<Value> ReadParameter(std::string_view bytes, bool binary, int32_t oid) {
  if (binary) {
    KDB_ASSIGN_OR_RETURN(const Value value, ReadBinary(bytes, oid));
    return AsSent(value.datum());
  }
  const std::optional<DataType> type = TypeOfOid(oid);
  if (!type) return Value(Datum::Text(bytes));
  if (type->kind == TypeKind::kText) return Value(Datum::Text(bytes));
  if (type->kind == TypeKind::kList) {
    boost::json::array members;
    if (!ArrayTextToJson(bytes, type->element(), &members)) {
      return BadParameter(fmt::format("malformed array literal: \"{}\"", bytes));
    }
    return ListValue(members);
  }
  if (type->kind == TypeKind::kBytes) {
    std::string plain;
    if (!ParseBytes(bytes, &plain)) return BadParameter("malformed bytea");
    return Value(Datum::Bytes(TypeKind::kBytes, plain));
  }
  const bool plain =
      type->kind == TypeKind::kBoolean || IsInteger(type->kind) || IsFloating(type->kind);
  if (!plain) return Value(Datum::Text(bytes));
  Arena arena;
  KDB_ASSIGN_OR_RETURN(const Datum cast, CastDatum(Datum::Text(bytes), *type, &arena));
  return AsSent(cast);
}

}  // namespace kalamdb::postgres

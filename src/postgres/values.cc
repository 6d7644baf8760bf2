#include "postgres/values.h"

#include <fmt/format.h>

#include <cmath>

#include "base/bytes.h"
#include "base/int128.h"
#include "base/json_text.h"
#include "engine/sql_service.h"
#include "expr/json_scan.h"
#include "postgres/messages.h"
#include "sql/lexer.h"
#include "types/array_text.h"
#include "types/convert.h"
#include "types/json_syntax.h"
#include "types/type_marks.h"

namespace kalamdb::postgres {

namespace {

// PostgreSQL counts from 2000-01-01.
constexpr int64_t kEpochDays = 10957;
constexpr int64_t kEpochMicros = kEpochDays * kMicrosPerDay;

void AppendInt16(std::string* out, int value) {
  AppendFixed(out, std::byteswap(static_cast<uint16_t>(value)));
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
  // The exact digits of a double, which some drivers send, have many places: 69 for 0.00001.
  constexpr int kMostPlaces = 256, kMostGroups = kMostPlaces / 4;
  if (!in.ok() || count < 0 || count > 2 * kMostGroups || scale < 0 || weight > 16 ||
      weight < -kMostGroups || scale > kMostPlaces || (sign != 0 && sign != 0x4000)) {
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
Datum ListElement(std::string_view json, const DataType& type, std::string* text, Arena* arena) {
  if (json == "null") return Datum::Null(type.kind);
  int64_t number = 0;
  if (KindIn(type.kind, kInt64Kinds) && ParseInt64(json, &number))
    return Datum::Int(type.kind, number);
  text->clear();
  if (json.starts_with('[') && type.kind == TypeKind::kBytes) {
    expr::JsonForEach(json, [&](std::string_view, std::string_view byte) {
      if (ParseInt64(byte, &number)) *text += static_cast<char>(number);
      return true;
    });
    return Datum::Bytes(type.kind, *text);
  }
  if (json.starts_with('"')) {
    expr::AppendJsonUnescaped(text, json);
    json = *text;
  }
  const Result<Datum> cast = CastDatum(Datum::Text(json), type, arena);
  return cast.ok() ? *cast : Datum::Text(json);
}

// The JSON of a list cell. It is read in place: a tree would take twenty times its size.
std::string_view JsonOfList(const Datum& list) {
  std::string_view json;
  return ParseJson(list.text(), &json) && json.starts_with('[') ? json : "[]";
}

DataType ElementOf(const DataType& list) {
  return list.element().kind == TypeKind::kNull ? DataType::Of(TypeKind::kText) : list.element();
}

bool IsInnerList(std::string_view member, const DataType& list) {
  return list.element().kind == TypeKind::kNull && member.starts_with('[');
}

Status AppendBinaryList(std::string* out, std::string_view list, const DataType& type) {
  const DataType element = ElementOf(type);
  const int64_t size = expr::JsonCount(list);
  AppendInt32(out, size == 0 ? 0 : 1);
  AppendInt32(out, 1);  // there may be NULLs
  AppendInt32(out, WireTypeOf(element).oid);
  if (size == 0) return {};
  AppendInt32(out, size);
  AppendInt32(out, 1);
  Status appended;
  std::string text;
  Arena arena;
  expr::JsonForEach(list, [&](std::string_view, std::string_view member) {
    if (arena.bytes() > 0) arena.Reset();
    appended = IsInnerList(member, type)
                   ? NotImplemented("an array of several dimensions has no binary form here")
                   : AppendCell(out, ListElement(member, element, &text, &arena), element, true);
    return appended.ok();
  });
  return appended;
}

void AppendListText(std::string* out, std::string_view list, const DataType& type) {
  const DataType element = ElementOf(type);
  std::string text, cell;
  Arena arena;
  out->push_back('{');
  const size_t first = out->size();
  expr::JsonForEach(list, [&](std::string_view, std::string_view member) {
    if (out->size() != first) out->push_back(',');
    if (IsInnerList(member, type)) {
      AppendListText(out, member, type);
    } else if (const Datum d = ListElement(member, element, &text, &arena); d.null) {
      out->append("NULL");
    } else {
      cell.clear();
      AppendCellText(&cell, d, element);
      AppendArrayElement(out, cell);
    }
    if (arena.bytes() > 0) arena.Reset();
    return true;
  });
  out->push_back('}');
}

// A FILE column is announced as jsonb, but holds any text that a client has written.
void AppendTextOf(std::string* out, const Datum& d, const DataType& type) {
  std::string_view value;
  const bool no_json =
      type.kind == TypeKind::kFile && d.has_bytes() && !ParseJson(d.text(), &value);
  no_json ? AppendJsonString(out, d.text()) : AppendText(out, d);
}

void AppendBinaryScalar(std::string* out, const Datum& d, const DataType& type) {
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
      // The least number means -infinity, which also stands for instants that are too early.
      return AppendInt64(out, std::max(d.i, INT64_MIN + kEpochMicros) - kEpochMicros);
    case TypeKind::kDate:
      return AppendInt32(out, d.i - kEpochDays);
    case TypeKind::kTime:
      return AppendInt64(out, d.i);
    case TypeKind::kUuid:
    case TypeKind::kBytes:
      out->append(d.text());
      return;
    default:
      if (WireTypeOf(type).oid == kJsonbOid) out->push_back('\1');  // the version of its format
      AppendTextOf(out, d, type);
  }
}

Status AppendBinary(std::string* out, const Datum& d, const DataType& type) {
  if (d.kind == TypeKind::kList) return AppendBinaryList(out, JsonOfList(d), type);
  AppendBinaryScalar(out, d, type);
  return {};
}

Status BadParameter(std::string_view why) {
  return {ErrorCode::kInvalidParameter, std::string(why)};
}

Result<std::string> ArrayText(std::string_view bytes, int32_t element) {
  constexpr size_t kMostBytes = 1 << 20;
  MessageReader in(bytes);
  const int32_t dimensions = in.Int32();
  in.Int32();  // whether it has NULLs
  // Its bytes are of the type that it names, which need not be the one that was expected.
  const int32_t named = in.Int32();
  if (ElementOid(named) == 0 && TypeOfOid(named).kind != TypeKind::kNull) element = named;
  if (dimensions > 1) return NotImplemented("arrays have one dimension here");
  const int32_t count = dimensions == 1 ? in.Int32() : 0;
  if (dimensions == 1) in.Int32();  // the first subscript; some drivers send 0 for any array
  std::string text = "{";
  for (int32_t i = 0; i < count && in.ok(); ++i) {
    if (text.size() > kMostBytes) return LimitExceeded("the array is too long");
    if (i != 0) text += ',';
    if (const std::optional<std::string_view> field = in.Field()) {
      KDB_ASSIGN_OR_RETURN(const std::string member, TextOfBinary(*field, element));
      AppendArrayElement(&text, member);
    } else {
      text += "NULL";
    }
  }
  if (!in.ok() || !in.empty()) return BadParameter("malformed array");
  return text + "}";
}

int64_t ReadInt64(MessageReader* in) {
  const std::string_view eight = in->Bytes(8);
  return in->ok() ? static_cast<int64_t>(LoadBigEndian64(eight.data())) : 0;
}

// Decodes the binary values that map directly to a Datum.
Result<Datum> ReadBinaryDatum(MessageReader* in, int32_t oid) {
  const auto within = [&](int64_t n, int64_t epoch, int64_t first, int64_t last) -> Result<Datum> {
    if (n < first - epoch || n > last - epoch) return BadParameter("date or time out of range");
    return Datum::Int(TypeOfOid(oid).kind, n + epoch);
  };
  switch (oid) {
    case kBoolOid:
      return Datum::Bool(in->Byte() != 0);
    case kInt2Oid:
      return Datum::BigInt(in->Int16());
    case kInt4Oid:
      return Datum::BigInt(in->Int32());
    case kOidOid:
      return Datum::BigInt(static_cast<uint32_t>(in->Int32()));
    case kInt8Oid:
      return Datum::BigInt(ReadInt64(in));
    case kFloat4Oid:
      return Datum::Real(TypeKind::kFloat, std::bit_cast<float>(in->Int32()));
    case kFloat8Oid:
      return Datum::Real(TypeKind::kDouble, std::bit_cast<double>(ReadInt64(in)));
    case kDateOid:
      return within(in->Int32(), kEpochDays, kFirstDay, kLastDay);
    case kTimeOid:
      return within(ReadInt64(in), 0, 0, kMicrosPerDay - 1);
    case kTimestampOid:
    case kTimestampTzOid:
      return within(ReadInt64(in), kEpochMicros, kFirstDay * kMicrosPerDay, INT64_MAX);
    case kByteaOid:
      return Datum::Bytes(TypeKind::kBytes, in->Bytes(in->rest().size()));
    case kUuidOid:
      return Datum::Bytes(TypeKind::kUuid, in->Bytes(16));
    case kJsonbOid:
      if (in->Byte() != 1) return BadParameter("malformed jsonb");
      break;
    default:
      if (!IsTextual(TypeOfOid(oid).kind))
        return NotImplemented(fmt::format("binary values of type {} are not supported", oid));
  }
  return Datum::Text(in->Bytes(in->rest().size()));
}

// Widens a DECIMAL until it holds the number. False: it has too few places.
bool FitDecimal(std::string_view number, DataType* type) {
  constexpr int64_t kLeastDigits = 18, kMost = kMaxDecimalPrecision;
  int64_t exponent = 0;
  if (const size_t e = number.find_first_of("eE"); e != std::string_view::npos) {
    exponent =
        ParseInt64(number.substr(e + 1), &exponent) ? std::clamp(exponent, -2 * kMost, kMost) : 0;
    number = number.substr(0, e);
  }
  number.remove_prefix(std::min(number.find_first_not_of("+-0"), number.size()));
  const auto size = static_cast<int64_t>(number.size());
  const auto point = static_cast<int64_t>(std::min(number.find('.'), number.size()));
  const int64_t whole = std::clamp<int64_t>(point + exponent, type->precision - type->scale, kMost);
  const int64_t places = std::max<int64_t>(size - point - 1, 0) - exponent;
  const int64_t scale = std::min(std::max<int64_t>(places, type->scale), kMost - whole);
  *type = DataType::Decimal(static_cast<uint8_t>(std::max(whole + scale, kLeastDigits)),
                            static_cast<uint8_t>(scale));
  return places <= scale;
}

constexpr auto kZonelessKinds = KindSet(TypeKind::kDate, TypeKind::kTime, TypeKind::kTimestamp);

// Where the +05:30 behind a date or a time begins; npos: it has none.
size_t OffsetAt(std::string_view text) {
  constexpr size_t kLongest = 64;
  RemoveEra(&text);
  if (text.size() > kLongest || text.find_first_not_of("0123456789+-:. Tt") != text.npos)
    return text.npos;
  const size_t sign = text.find_first_of("+-", text.find_first_of(" :"));
  return sign != text.npos && IsUtcOffset(text.substr(sign)) ? sign : text.npos;
}

Result<Value> ValueOfText(std::string_view text, const DataType& type) {
  std::string buffer;
  text = WithoutOffset(text, type.kind, &buffer);
  const TypeKind kind = engine::NullParameter(type).datum().kind;
  if (kind == TypeKind::kText) return Value(Datum::Text(text));
  Arena arena;
  const Result<Datum> cast = CastDatum(Datum::Text(text), type, &arena);
  if (!cast.ok()) return BadParameter(cast.status().message());
  Datum widened = *cast;
  widened.kind = kind;
  return Value(widened);
}

}  // namespace

void AppendCellText(std::string* out, const Datum& cell, const DataType& type) {
  if (cell.kind == TypeKind::kBoolean) {
    out->push_back(cell.b ? 't' : 'f');
  } else if (cell.kind == TypeKind::kList) {
    AppendListText(out, JsonOfList(cell), type);
  } else if (cell.kind == TypeKind::kDateTime || MarkOf(type) == TypeMark::kZoned) {
    AppendText(out, cell);
    const bool before_christ = out->ends_with(" BC");
    out->insert(out->size() - (before_christ ? 3 : 0), "+00");
  } else {
    AppendTextOf(out, cell, type);
  }
}

Status AppendCell(std::string* out, const Datum& cell, const DataType& type, bool binary) {
  const size_t begin = out->size();
  AppendInt32(out, -1);
  if (cell.null) return {};
  if (!binary) {
    AppendCellText(out, cell, type);
  } else if (cell.kind == type.kind) {
    KDB_RETURN_IF_ERROR(AppendBinary(out, cell, type));
  } else {
    // The column was announced with another type, which is what the client reads.
    Arena arena;
    KDB_ASSIGN_OR_RETURN(const Datum cast, CastDatum(cell, type, &arena));
    KDB_RETURN_IF_ERROR(AppendBinary(out, cast, type));
  }
  StoreFixed(out->data() + begin,
             std::byteswap(static_cast<uint32_t>(out->size() - begin - sizeof(int32_t))));
  return {};
}

Result<std::string> TextOfBinary(std::string_view bytes, int32_t oid) {
  if (oid == kNumericOid) return NumericText(bytes);
  if (const int32_t element = ElementOid(oid); element != 0) return ArrayText(bytes, element);
  MessageReader in(bytes);
  std::string text;
  if (oid == kIntervalOid) {
    const int64_t micros = ReadInt64(&in);
    const int32_t days = in.Int32();
    text = fmt::format("{} months {} days {} microseconds", in.Int32(), days, micros);
  } else {
    KDB_ASSIGN_OR_RETURN(const Datum value, ReadBinaryDatum(&in, oid));
    if (in.ok()) AppendCellText(&text, value, DataType::Of(value.kind));
  }
  if (!in.ok() || !in.empty()) return BadParameter(fmt::format("malformed value of type {}", oid));
  return text;
}

Result<Parameter> ReadParameter(std::optional<std::string_view> bytes, bool binary, int32_t oid) {
  DataType type = TypeOfOid(oid);
  if (!bytes)
    return Parameter{type.kind == TypeKind::kNull ? Value() : engine::NullParameter(type), type};
  if (binary && oid == kByteaOid)
    return Parameter{Value(Datum::Bytes(TypeKind::kBytes, *bytes)), type};
  std::string converted;
  if (binary) {
    KDB_ASSIGN_OR_RETURN(converted, TextOfBinary(*bytes, oid));
    bytes = converted;
  }
  if (!IsValidText(*bytes)) return BadParameter(kInvalidText);
  if (type.kind == TypeKind::kDecimal) {
    // Below this, a DOUBLE holds more digits than 38 places do.
    constexpr double kTiny = 1e-23;
    double number = 0;
    const bool holds_all = FitDecimal(*bytes, &type);
    if (!holds_all && ParseDouble(*bytes, &number) && number != 0 && std::fabs(number) < kTiny) {
      type = DataType::Of(TypeKind::kDouble);
    }
  }
  KDB_ASSIGN_OR_RETURN(Value value, ValueOfText(*bytes, type));
  return Parameter{std::move(value), type};
}

std::string_view WithoutOffset(std::string_view text, TypeKind kind, std::string* buffer) {
  if (!KindIn(kind, kZonelessKinds)) return text;
  text = Trim(text);
  const std::string_view local = Trim(text.substr(0, OffsetAt(text)));
  if (local.size() == text.size() || !RemoveEra(&text)) return local;
  return buffer->assign(local).append(" BC");
}

bool IsZoneless(const DataType& type) {
  return KindIn(type.kind, kZonelessKinds) && MarkOf(type) != TypeMark::kZoned;
}

bool HasOffset(const Value& untyped) {
  if (untyped.null()) return false;
  std::string_view text = untyped.datum().text();
  if (text.starts_with('{')) {
    // Its elements are not parsed here, because an I/O thread asks.
    constexpr size_t kLookedAt = 4096;
    const bool cut = text.size() > kLookedAt;
    text = text.substr(0, kLookedAt);
    // If it is cut, any date is enough: the offset may follow.
    const size_t time = cut ? 0 : text.find_first_of(" :");
    return text.find_first_not_of("0123456789+-:. Tt{}\",NULBC") == text.npos &&
           text.find_first_of("+-", time) != text.npos;
  }
  const size_t at = OffsetAt(text);
  int64_t micros = 0;
  return at != text.npos &&
         (text.find_first_of("123456789", at) != text.npos || !ParseTimestampMicros(text, &micros));
}

Result<std::vector<Value>> ReadArray(std::string_view text, DataType* element) {
  ArrayElements members;
  if (!ParseArrayText(text, &members)) {
    return BadParameter("malformed array literal, or one of several dimensions");
  }
  const bool fits = element->kind == TypeKind::kDecimal && element->precision == 0;
  for (const std::optional<std::string>& member : members) {
    if (fits && member) FitDecimal(*member, element);
  }
  // Large elements leave the others few places. Rounding to so many does no harm.
  constexpr int kEnoughPlaces = 10;
  std::vector<Value> values;
  for (const std::optional<std::string>& member : members) {
    values.emplace_back();
    if (!member) continue;
    if (fits && element->scale < kEnoughPlaces && !FitDecimal(*member, element))
      return BadParameter("the numbers of this array need more than 38 digits together");
    KDB_ASSIGN_OR_RETURN(values.back(), ValueOfText(*member, *element));
  }
  return values;
}

}  // namespace kalamdb::postgres

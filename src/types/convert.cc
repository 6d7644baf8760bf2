// Casts and assignments: one function for each target type, which both share.
#include "types/convert.h"

#include <cmath>
#include <cstring>
#include <limits>

#include "base/ascii.h"
#include "base/characters.h"
#include "base/id_source.h"
#include "types/decimal.h"
#include "types/file_ref.h"
#include "types/float_text.h"
#include "types/json_syntax.h"

namespace kalamdb {

namespace {

constexpr size_t kPreviewBytes = 64;

// One conversion: what is asked for, and the words to refuse it with.
struct Conversion {
  const Datum& from;
  const DataType& to;
  Arena* arena;
  bool assignment;          // into `column`; otherwise a CAST
  std::string_view column;  // of an assignment

  [[nodiscard]] Status Wrap(const std::string& message,
                            Reason reason = Reason::kInvalidText) const {
    if (assignment) return InvalidOperation("Schema coercion failed: " + message, reason);
    return ExecutionError(message, reason);
  }
  [[nodiscard]] std::string ForColumn() const {
    return assignment ? fmt::format(" for column '{}'", column) : std::string();
  }
  // The value as a message may show it.
  [[nodiscard]] std::string Preview() const {
    if (IsTextual(from.kind) && from.s.size > kPreviewBytes) return Cut(from.text());
    if (from.kind == TypeKind::kBytes || from.kind == TypeKind::kEmbedding ||
        from.kind == TypeKind::kList) {
      return fmt::format("of {} bytes", from.s.size);
    }
    std::string text;
    AppendText(&text, from);
    return text;
  }
  static std::string Cut(std::string_view text) {
    const size_t n = CutAtCharacter(text, kPreviewBytes).size();
    return std::string(text.substr(0, n)) + (n < text.size() ? "..." : "");
  }
  [[nodiscard]] Status Refuse(std::string_view why, Reason reason = Reason::kInvalidText) const {
    return Wrap(fmt::format("Unable to cast value {} to {}{}: {}", FromName(), SqlTypeName(to),
                            ForColumn(), why),
                reason);
  }
  [[nodiscard]] std::string FromName() const {
    // A value knows neither its precision nor, as text, its dimension.
    if (from.kind == TypeKind::kDecimal) return "DECIMAL";
    if (from.kind == TypeKind::kEmbedding) return "EMBEDDING";
    return SqlTypeName(DataType::Of(from.kind));
  }
  [[nodiscard]] Status NoSuchCast() const { return Refuse("there is no such conversion"); }
  [[nodiscard]] Status Malformed() const {
    return Refuse(fmt::format("'{}' is not a valid {}", Preview(), SqlTypeName(to)));
  }
  [[nodiscard]] Status OutOfRange() const {
    return Refuse(fmt::format("value {} is out of range", Preview()), Reason::kOutOfRange);
  }
  [[nodiscard]] Status NotWhole() const {
    return Wrap(fmt::format("value {} is not a whole number{}", Preview(), ForColumn()));
  }
};

Result<Datum> ToBoolean(const Conversion& c) {
  if (IsTextual(c.from.kind)) {
    bool v = false;
    if (!ParseBool(c.from.text(), &v)) return c.Malformed();
    return Datum::Bool(v);
  }
  if (!IsInteger(c.from.kind)) return c.NoSuchCast();
  if (c.assignment && c.from.i != 0 && c.from.i != 1) return c.OutOfRange();
  return Datum::Bool(c.from.i != 0);
}

// A number as a 64-bit integer.
Result<int64_t> WholeNumber(const Conversion& c) {
  const Datum& d = c.from;
  if (IsInteger(d.kind)) return d.i;
  if (IsFloating(d.kind)) {
    const double rounded = std::nearbyint(d.d);  // half to even, the rounding mode of the process
    if (!(rounded >= -0x1p63 && rounded < 0x1p63)) return c.OutOfRange();
    if (c.assignment && rounded != d.d) return c.NotWhole();
    return static_cast<int64_t>(rounded);
  }
  Int128 rounded = 0;
  if (!RescaleDecimal(d.decimal(), d.scale, 0, &rounded)) return c.OutOfRange();
  if (c.assignment && d.decimal() % kPowersOfTen[d.scale] != 0) return c.NotWhole();
  if (rounded < std::numeric_limits<int64_t>::min() ||
      rounded > std::numeric_limits<int64_t>::max()) {
    return c.OutOfRange();
  }
  return static_cast<int64_t>(rounded);
}

Result<Datum> ToInteger(const Conversion& c) {
  int64_t v = 0;
  if (IsNumeric(c.from.kind)) {
    KDB_ASSIGN_OR_RETURN(v, WholeNumber(c));
  } else if (IsTextual(c.from.kind)) {
    if (!ParseInt64(c.from.text(), &v)) return c.Malformed();
  } else if (c.from.kind == TypeKind::kBoolean) {
    v = c.from.b ? 1 : 0;
  } else if (KindIn(c.from.kind, kInt64Kinds)) {
    v = c.from.i;  // dates and times as they are counted
  } else {
    return c.NoSuchCast();
  }
  if (c.to.kind == TypeKind::kInt && v != static_cast<int32_t>(v)) return c.OutOfRange();
  if (c.to.kind == TypeKind::kSmallInt && v != static_cast<int16_t>(v)) return c.OutOfRange();
  return Datum::Int(c.to.kind, v);
}

Result<Datum> ToFloating(const Conversion& c) {
  const bool single = c.to.kind == TypeKind::kFloat;
  double v = 0;
  if (IsInteger(c.from.kind)) {
    v = single ? static_cast<double>(static_cast<float>(c.from.i)) : static_cast<double>(c.from.i);
  } else if (IsFloating(c.from.kind)) {
    v = c.from.d;
  } else if (c.from.kind == TypeKind::kDecimal) {
    v = DecimalToDouble(c.from.decimal(), c.from.scale);
  } else if (IsTextual(c.from.kind)) {
    float narrow = 0;
    if (single ? !ParseFloat(c.from.text(), &narrow) : !ParseDouble(c.from.text(), &v)) {
      return c.Malformed();
    }
    if (single) v = static_cast<double>(narrow);
  } else {
    return c.NoSuchCast();
  }
  if (single && std::isfinite(v)) {
    // Check the range first: a double outside it has no float to convert to.
    constexpr double kBound = 0x1.ffffffp127;  // halfway to what would be the next float
    const double narrow = std::fabs(v) < kBound ? static_cast<double>(static_cast<float>(v)) : 0;
    if (narrow == 0 && v != 0) return c.OutOfRange();
    v = narrow;
  }
  return Datum::Real(c.to.kind, v);
}

Result<Datum> ToDecimal(const Conversion& c) {
  Int128 v = 0;
  bool fits = false;
  if (IsInteger(c.from.kind)) {
    fits = RescaleDecimal(c.from.i, 0, c.to.scale, &v);
  } else if (c.from.kind == TypeKind::kDecimal) {
    fits = RescaleDecimal(c.from.decimal(), c.from.scale, c.to.scale, &v);
  } else if (IsFloating(c.from.kind)) {
    // 0.1 + 0.2 is 0.3, as in PostgreSQL.
    if (!std::isfinite(c.from.d)) return c.OutOfRange();
    const bool single = c.from.kind == TypeKind::kFloat;
    fits =
        ParseDecimal(single ? DecimalDigits(static_cast<float>(c.from.d)) : DecimalDigits(c.from.d),
                     c.to.scale, &v);
  } else if (IsTextual(c.from.kind)) {
    if (double number = 0; !ParseDecimal(c.from.text(), c.to.scale, &v)) {
      // Too large a number, or none at all.
      return ParseDouble(c.from.text(), &number) ? c.OutOfRange() : c.Malformed();
    }
    fits = true;
  } else {
    return c.NoSuchCast();
  }
  if (!fits || !FitsPrecision(v, c.to.precision)) return c.OutOfRange();
  return Datum::Decimal(v, c.to.scale);
}

// Any value converts to TEXT. JSON is made only from values whose text is valid JSON, and FILE only
// from textual values.
Result<Datum> ToTextual(const Conversion& c) {
  if (IsTextual(c.from.kind)) {
    std::string_view value;
    if (c.to.kind == TypeKind::kJson && !ParseJson(c.from.text(), &value)) return c.Malformed();
    if (c.to.kind == TypeKind::kFile && IsUnreadableFileRef(c.from.text())) {
      return c.Refuse(
          fmt::format("it would not keep its file, unless it is a JSON object of at most {} "
                      "bytes and 32 levels, with the texts id and sha256 of the upload",
                      kMaxFileRefBytes));
    }
    return Datum::Bytes(c.to.kind, c.from.text());
  }
  if (c.to.kind == TypeKind::kFile) return c.NoSuchCast();
  if (c.to.kind == TypeKind::kJson) {
    const bool json = IsNumeric(c.from.kind) || c.from.kind == TypeKind::kBoolean ||
                      c.from.kind == TypeKind::kList || c.from.kind == TypeKind::kEmbedding;
    if (!json) return c.NoSuchCast();
    if (IsFloating(c.from.kind) && !std::isfinite(c.from.d)) return c.OutOfRange();
  }
  if (c.from.kind == TypeKind::kList) return Datum::Bytes(c.to.kind, c.from.text());
  std::string text;
  AppendText(&text, c.from);
  return Datum::Bytes(c.to.kind, c.arena->Copy(text));
}

Result<Datum> ToTimestamp(const Conversion& c) {
  int64_t v = 0;
  if (IsDateTimeKind(c.from.kind)) {
    v = c.from.i;
  } else if (IsTextual(c.from.kind)) {
    if (!ParseTimestampMicros(c.from.text(), &v)) return c.Malformed();
  } else if (c.from.kind == TypeKind::kDate) {
    if (__builtin_mul_overflow(c.from.i, kMicrosPerDay, &v)) return c.OutOfRange();
  } else if (IsNumeric(c.from.kind)) {
    KDB_ASSIGN_OR_RETURN(v, WholeNumber(c));
  } else {
    return c.NoSuchCast();
  }
  return Datum::Int(c.to.kind, v);
}

Result<Datum> ToDate(const Conversion& c) {
  int64_t v = 0;
  if (IsTextual(c.from.kind)) {
    int32_t days = 0;
    if (!ParseDateDays(c.from.text(), &days)) return c.Malformed();
    v = days;
  } else if (IsDateTimeKind(c.from.kind)) {
    v = c.from.i / kMicrosPerDay - (c.from.i % kMicrosPerDay < 0 ? 1 : 0);
  } else if (IsNumeric(c.from.kind)) {
    KDB_ASSIGN_OR_RETURN(v, WholeNumber(c));
  } else {
    return c.NoSuchCast();
  }
  if (v < kFirstDay || v > kLastDay) return c.OutOfRange();
  return Datum::Int(c.to.kind, v);
}

Result<Datum> ToTime(const Conversion& c) {
  int64_t v = 0;
  if (IsTextual(c.from.kind)) {
    if (!ParseTimeMicros(c.from.text(), &v) && !ParseTimeOfTimestamp(c.from.text(), &v))
      return c.Malformed();
  } else if (IsDateTimeKind(c.from.kind)) {
    v = c.from.i % kMicrosPerDay;
    if (v < 0) v += kMicrosPerDay;
  } else if (IsNumeric(c.from.kind)) {
    KDB_ASSIGN_OR_RETURN(v, WholeNumber(c));
    if (v < 0 || v >= kMicrosPerDay) return c.OutOfRange();
  } else {
    return c.NoSuchCast();
  }
  return Datum::Int(c.to.kind, v);
}

Result<Datum> ToBytes(const Conversion& c) {
  if (c.from.kind == TypeKind::kUuid) return Datum::Bytes(c.to.kind, c.from.text());
  if (!IsTextual(c.from.kind)) return c.NoSuchCast();
  if (!c.from.text().contains('\\')) {
    return Datum::Bytes(c.to.kind, c.from.text());
  }
  std::string bytes;
  if (!ParseBytes(c.from.text(), &bytes)) return c.Malformed();
  return Datum::Bytes(c.to.kind, c.arena->Copy(bytes));
}

Result<Datum> ToUuid(const Conversion& c) {
  const auto bad = [&](std::string_view reason) {
    return c.Wrap(
        fmt::format("Invalid UUID literal '{}'{}: {}", c.Preview(), c.ForColumn(), reason));
  };
  if (c.from.kind == TypeKind::kBytes) {
    if (c.from.s.size != 16) return bad("a UUID has 16 bytes");
    return Datum::Bytes(c.to.kind, c.from.text());
  }
  if (!IsTextual(c.from.kind)) return c.NoSuchCast();
  unsigned char bytes[16];
  if (!ParseUuid(Trim(c.from.text()), bytes)) {
    return bad("expected 32 hexadecimal digits, with or without hyphens");
  }
  return Datum::Bytes(c.to.kind,
                      c.arena->Copy({reinterpret_cast<const char*>(bytes), sizeof bytes}));
}

// A target without a dimension takes any.
Result<Datum> ToEmbedding(const Conversion& c) {
  std::string parsed;
  std::string_view floats;
  if (c.from.kind == TypeKind::kEmbedding) {
    floats = c.from.text();
    // The analytical engine casts 'NaN' to a float without complaint.
    for (size_t at = 0; c.assignment && at < floats.size(); at += sizeof(float)) {
      float element = 0;
      std::memcpy(&element, floats.data() + at, sizeof element);
      if (!std::isfinite(element)) return c.Refuse("its numbers must be finite");
    }
  } else if (IsTextual(c.from.kind) || c.from.kind == TypeKind::kList) {
    if (!ParseEmbedding(c.from.text(), &parsed)) {
      return c.Wrap(fmt::format("Invalid embedding JSON{}: expected an array of finite numbers",
                                c.ForColumn()));
    }
    floats = parsed;
  } else {
    return c.NoSuchCast();
  }
  const size_t n = floats.size() / sizeof(float);
  if (c.to.dimension != 0 && n != c.to.dimension) {
    return c.Wrap(fmt::format("Embedding dimension mismatch{}: expected {}, got {}", c.ForColumn(),
                              c.to.dimension, n),
                  Reason::kVectorDimensions);
  }
  if (c.from.kind != TypeKind::kEmbedding) floats = c.arena->Copy(floats);
  return Datum::Bytes(c.to.kind, floats);
}

Result<Datum> Convert(const Conversion& c) {
  if (c.from.null) return Datum::Null(c.to.kind);
  if (c.from.kind == c.to.kind && c.to.kind != TypeKind::kDecimal &&
      c.to.kind != TypeKind::kEmbedding) {
    return c.from;
  }
  switch (c.to.kind) {
    case TypeKind::kBoolean:
      return ToBoolean(c);
    case TypeKind::kSmallInt:
    case TypeKind::kInt:
    case TypeKind::kBigInt:
      return ToInteger(c);
    case TypeKind::kFloat:
    case TypeKind::kDouble:
      return ToFloating(c);
    case TypeKind::kDecimal:
      return ToDecimal(c);
    case TypeKind::kText:
    case TypeKind::kJson:
    case TypeKind::kFile:
      return ToTextual(c);
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
      return ToTimestamp(c);
    case TypeKind::kDate:
      return ToDate(c);
    case TypeKind::kTime:
      return ToTime(c);
    case TypeKind::kBytes:
      return ToBytes(c);
    case TypeKind::kUuid:
      return ToUuid(c);
    case TypeKind::kEmbedding:
      return ToEmbedding(c);
    case TypeKind::kNull:
    case TypeKind::kList:
      break;
  }
  return c.NoSuchCast();
}

}  // namespace

Result<Datum> CoerceForColumn(const Datum& d, const DataType& to, std::string_view column,
                              Arena* arena) {
  const Conversion c{d, to, arena, true, column};
  // Functions that build JSON do not count its levels, and readers take a deeper value for NULL.
  std::string_view value;
  if (!d.null && d.kind == TypeKind::kJson && to.kind == d.kind && !ParseJson(d.text(), &value)) {
    return c.Refuse(fmt::format("it has more than {} levels", kMaxJsonDepth));
  }
  return Convert(c);
}

uint8_t DecimalPlaces(std::string_view text) {
  // Only the beginning of a longer text is read, so assume that the rest has decimal places too.
  constexpr size_t kMostRead = 400;
  constexpr uint8_t kPlacesOfLongTexts = 10;
  if (text.size() > kMostRead) {
    return std::max(DecimalPlaces(text.substr(0, kMostRead)), kPlacesOfLongTexts);
  }
  if (text.empty() || IsLetter(text.front())) return 0;  // as most texts
  text = Trim(text);
  const size_t end = std::min(text.find_first_not_of("+-.0123456789"), text.size());
  int64_t exponent = 0;
  const bool has_exponent = end < text.size() && (text[end] == 'e' || text[end] == 'E') &&
                            ParseInt64(text.substr(end + 1), &exponent);
  const std::string_view digits = text.substr(0, end);
  const size_t first = digits.find_first_of("123456789");
  if ((end < text.size() && !has_exponent) || first == std::string_view::npos) return 0;
  const size_t point = std::min(digits.find('.'), end);
  const auto power_of_ten = [&](size_t at) {
    return static_cast<int64_t>(point) - static_cast<int64_t>(at) - (at < point ? 1 : 0) +
           std::clamp<int64_t>(exponent, INT32_MIN, INT32_MAX);
  };
  const int64_t whole = std::clamp<int64_t>(power_of_ten(first) + 1, 0, kMaxDecimalPrecision);
  return static_cast<uint8_t>(std::clamp<int64_t>(-power_of_ten(digits.find_last_of("123456789")),
                                                  0, kMaxDecimalPrecision - whole));
}

Result<Datum> CastDatum(const Datum& d, const DataType& to, Arena* arena) {
  return Convert({d, to, arena, false, {}});
}

bool IsWidening(const DataType& from, const DataType& to) {
  if (from == to) return true;
  switch (to.kind) {
    case TypeKind::kInt:
      return from.kind == TypeKind::kSmallInt;
    case TypeKind::kBigInt:
      return from.kind == TypeKind::kSmallInt || from.kind == TypeKind::kInt;
    case TypeKind::kFloat:
      return from.kind == TypeKind::kSmallInt;
    case TypeKind::kDouble:
      return from.kind == TypeKind::kFloat || from.kind == TypeKind::kSmallInt ||
             from.kind == TypeKind::kInt;
    case TypeKind::kDecimal:
      if (IsInteger(from.kind)) return to.precision - to.scale >= IntegerDigits(from.kind);
      return from.kind == TypeKind::kDecimal && to.scale >= from.scale &&
             to.precision - to.scale >= from.precision - from.scale;
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
      return IsDateTimeKind(from.kind);  // there are dates beyond what they can express
    case TypeKind::kText:
      return from.kind != TypeKind::kNull && from.kind != TypeKind::kBytes &&
             from.kind != TypeKind::kEmbedding && from.kind != TypeKind::kFile;
    default:
      return false;
  }
}

std::string QuoteText(std::string_view text) { return Quoted(text, '\''); }

}  // namespace kalamdb

// Conversion between types: what INSERT and UPDATE coerce, what CAST does, how values turn to text.
//
// Meaning is PostgreSQL's unless the dialect says otherwise (docs/sql.md, "Types": offsets convert
// to UTC, DECIMAL rounds half away from zero, integers for timestamps are microseconds).
#pragma once

#include "base/ascii.h"
#include "types/datum.h"
#include "types/type_marks.h"

namespace kalamdb {

// Text of a value as CAST(x AS TEXT) gives it: numbers plain, true/false, `2025-01-31 12:00:00.5`,
// `2025-01-31`, `12:00:00`, hyphenated UUID, `[0.1,0.2]`, BYTES as \x hex. Appends.
void AppendText(std::string* out, const Datum& d);

// Assigning a value to a column of type `to`: like CAST, but a number with a fraction is refused
// for an integer column ("value 1.7 is not a whole number for column 'n'"), numbers and booleans
// turn to text. Errors are complete messages of the dialect, naming `column`, e.g. "Schema coercion
// failed: Unable to cast value <T> to <U> for column 'c': ..." with code kInvalidOperation. Bytes
// of the result live in `arena` or in `d`.
Result<Datum> CoerceForColumn(const Datum& d, const DataType& to, std::string_view column,
                              Arena* arena);

// CAST(d AS to): rounds numbers half away from zero for DECIMAL -> integer, half to even for
// floating -> integer as PostgreSQL; out of range is an error; the caller implements TRY_CAST.
Result<Datum> CastDatum(const Datum& d, const DataType& to, Arena* arena);

// Whether CastDatum brings every value of `from` to `to` without loss, so that a column's type may
// change while its rows stay as they are.
bool IsWidening(const DataType& from, const DataType& to);

// These parsers ignore surrounding blanks, and return false when the text is not such a value.
bool ParseInt64(std::string_view text, int64_t* out);
bool ParseDouble(std::string_view text, double* out);
bool ParseFloat(std::string_view text, float* out);  // rounds once, not by way of a double
bool ParseBool(std::string_view text,
               bool* out);  // true/t/yes/y/on/1 and their opposites, any case
bool ParseTimestampMicros(std::string_view text, int64_t* out);
bool ParseDateDays(std::string_view text, int32_t* out);
bool ParseTimeMicros(std::string_view text, int64_t* out);
// The time of day as a timestamp writes it, whatever its offset.
bool ParseTimeOfTimestamp(std::string_view text, int64_t* out);
// Whether it can end a timestamp, as +05:30 does.
bool IsUtcOffset(std::string_view text);
// Removes a trailing " BC", which marks dates before the year 1. False: there is none.
bool RemoveEra(std::string_view* text);
// Rounds half away from zero to `scale`; false when it is no number or exceeds precision 38.
bool ParseDecimal(std::string_view text, uint8_t scale, Int128* out);
// The scale that a DECIMAL needs for this number, within its 38 digits: 2 for 1.250 and 125e-2.
// Returns 0 for a short text that is not a number.
uint8_t DecimalPlaces(std::string_view text);
// PostgreSQL's two forms: \x6162 in hexadecimal digits, or text where \\ is a backslash and \001 an
// octal byte. Appends.
bool ParseBytes(std::string_view text, std::string* out);
// '[0.1, 2]' -> little-endian floats appended to `out`; false when malformed or a number is not
// finite as float.
bool ParseEmbedding(std::string_view text, std::string* out);

// What a DATE may be, in days since the epoch: from 24 November 4714 BC up to the year 5874897, as
// in PostgreSQL.
inline constexpr int64_t kFirstDay = -2'440'588, kLastDay = 2'145'042'905;
// Calendar: days since the epoch <-> proleptic Gregorian date.
int64_t DaysFromCivil(int64_t year, int month, int day);
struct CivilTime {
  int64_t year;
  int month, day, hour, minute, second, micros;
};
// Sets year, month and day only.
void CivilDateFromDays(int64_t days, CivilTime* t);
CivilTime CivilFromMicros(int64_t micros);

// A text as a literal of SQL.
std::string QuoteText(std::string_view text);

inline bool InOneFamily(const DataType& from, const DataType& to) {
  const auto both = [&](auto is) { return is(from.kind) && is(to.kind); };
  return from.kind == to.kind || both(IsInteger) || both(IsDateTimeKind);
}
// Whether expressions give the same results when a column's type is widened like this. From INT to
// DECIMAL they do not: 3 / 2 is 1 only for integers. Nor do they with another mark: AT TIME ZONE
// converts a zoned time the other way.
inline bool ComputesAlike(const DataType& from, const DataType& to) {
  return InOneFamily(from, to) && MarkOf(from) == MarkOf(to);
}
// The same, and the values also keep their text: 1.5 does not become 1.50.
inline bool ReadsAlike(const DataType& from, const DataType& to) {
  return ComputesAlike(from, to) && (to.kind != TypeKind::kDecimal || from.scale == to.scale);
}

}  // namespace kalamdb

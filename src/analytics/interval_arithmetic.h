// What PostgreSQL computes with intervals: where parts of a month become days, what is rounded, and
// what is out of range. Internal to the analytical engine.
#pragma once

#include <duckdb.h>

#include <cstdint>

namespace kalamdb::analytics {

// Each sets `out` and returns null, or returns an error message. Timestamps are microseconds since
// 1970; dates are days since 1970.
const char* MultiplyInterval(duckdb_interval span, double factor, duckdb_interval* out);
const char* DivideInterval(duckdb_interval span, double divisor, duckdb_interval* out);
const char* MoveLater(int64_t timestamp, duckdb_interval span, int64_t* out);
const char* MoveEarlier(int64_t timestamp, duckdb_interval span, int64_t* out);
const char* MoveDateLater(int32_t date, duckdb_interval span, int64_t* out);
const char* MoveDateEarlier(int32_t date, duckdb_interval span, int64_t* out);

}  // namespace kalamdb::analytics

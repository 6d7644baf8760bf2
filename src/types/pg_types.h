// The types of PostgreSQL's catalog. PostgreSQL clients identify types by these numbers (OIDs).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "types/data_type.h"

namespace kalamdb {

enum PgOid : int32_t {
  kBoolOid = 16,
  kByteaOid = 17,
  kCharOid = 18,
  kNameOid = 19,
  kInt8Oid = 20,
  kInt2Oid = 21,
  kInt4Oid = 23,
  kTextOid = 25,
  kOidOid = 26,
  kJsonOid = 114,
  kFloat4Oid = 700,
  kFloat8Oid = 701,
  kUnknownOid = 705,
  kOidArrayOid = 1028,
  kBpcharOid = 1042,
  kVarcharOid = 1043,
  kDateOid = 1082,
  kTimeOid = 1083,
  kTimestampOid = 1114,
  kTimestampTzOid = 1184,
  kIntervalOid = 1186,
  kNumericOid = 1700,
  kUuidOid = 2950,
  kJsonbOid = 3802
};

struct PgType {
  int32_t oid, array;         // `array`: of arrays of it
  std::string_view name;      // int4
  std::string_view sql_name;  // integer
  int16_t size;               // bytes; -1: it varies
  char category;              // as pg_type.typcategory
  TypeKind kind;              // what its values are here
};
std::span<const PgType> PgTypes();

struct WireType {
  int32_t oid = kTextOid;
  int16_t size = -1;
  int32_t modifier = -1;  // of NUMERIC: precision and scale
};
// `max_length`: as Column has it.
WireType WireTypeOf(const DataType& type, uint32_t max_length = 0);
// kNull: there is no such type here.
DataType TypeOfOid(int32_t oid);
// The element type of an array type; 0 when `oid` is not an array type.
int32_t ElementOid(int32_t oid);

}  // namespace kalamdb

#include "types/pg_types.h"

#include <algorithm>

#include "types/type_marks.h"

namespace kalamdb {

namespace {

using K = TypeKind;

// Columns use the first entry of their kind. Django reads JSON only as jsonb.
constexpr PgType kTypes[] = {
    {kBoolOid, 1000, "bool", "boolean", 1, 'B', K::kBoolean},
    {kByteaOid, 1001, "bytea", "bytea", -1, 'U', K::kBytes},
    {kInt8Oid, 1016, "int8", "bigint", 8, 'N', K::kBigInt},
    {kInt2Oid, 1005, "int2", "smallint", 2, 'N', K::kSmallInt},
    {kInt4Oid, 1007, "int4", "integer", 4, 'N', K::kInt},
    {kTextOid, 1009, "text", "text", -1, 'S', K::kText},
    {kJsonbOid, 3807, "jsonb", "jsonb", -1, 'U', K::kJson},
    {kFloat4Oid, 1021, "float4", "real", 4, 'N', K::kFloat},
    {kFloat8Oid, 1022, "float8", "double precision", 8, 'N', K::kDouble},
    {kDateOid, 1182, "date", "date", 4, 'D', K::kDate},
    {kTimeOid, 1183, "time", "time without time zone", 8, 'D', K::kTime},
    {kTimestampOid, 1115, "timestamp", "timestamp without time zone", 8, 'D', K::kTimestamp},
    {kTimestampTzOid, 1185, "timestamptz", "timestamp with time zone", 8, 'D', K::kDateTime},
    {kNumericOid, 1231, "numeric", "numeric", -1, 'N', K::kDecimal},
    {kUuidOid, 2951, "uuid", "uuid", 16, 'U', K::kUuid},
    {kCharOid, 1002, "char", "\"char\"", 1, 'S', K::kText},
    {kNameOid, 1003, "name", "name", 64, 'S', K::kText},
    {kOidOid, 1028, "oid", "oid", 4, 'N', K::kBigInt},
    {kUnknownOid, 0, "unknown", "unknown", -2, 'X', K::kText},
    {kBpcharOid, 1014, "bpchar", "character", -1, 'S', K::kText},
    {kVarcharOid, 1015, "varchar", "character varying", -1, 'S', K::kText},
    {kJsonOid, 199, "json", "json", -1, 'U', K::kJson}};

const PgType* Find(int32_t oid) {
  const auto* found = std::ranges::find(kTypes, oid, &PgType::oid);
  return found == std::end(kTypes) ? nullptr : found;
}

// FILE maps to JSON; other kinds that PostgreSQL does not have map to text.
const PgType& OfKind(TypeKind kind) {
  if (kind == K::kFile) kind = K::kJson;
  const auto* found = std::ranges::find(kTypes, kind, &PgType::kind);
  return found == std::end(kTypes) ? *Find(kTextOid) : *found;
}

}  // namespace

std::span<const PgType> PgTypes() { return kTypes; }

WireType WireTypeOf(const DataType& type, uint32_t max_length) {
  constexpr int32_t kModifierBase = 4;
  if (max_length != 0) return {kVarcharOid, -1, static_cast<int32_t>(max_length) + kModifierBase};
  if (type.kind == K::kList) return {OfKind(type.element().kind).array, -1, -1};
  const PgType& pg = OfKind(MarkOf(type) == TypeMark::kZoned ? K::kDateTime : type.kind);
  const bool sized = type.kind == K::kDecimal && type.precision != 0;
  return {pg.oid, pg.size, sized ? (type.precision << 16 | type.scale) + kModifierBase : -1};
}

DataType TypeOfOid(int32_t oid) {
  if (oid == 0) return {};
  if (oid == kIntervalOid) return MarkedType(TypeMark::kInterval);
  if (const PgType* type = Find(oid)) return DataType::Of(type->kind);
  const PgType* element = Find(ElementOid(oid));
  return element == nullptr ? DataType() : DataType::ListOf(DataType::Of(element->kind));
}

int32_t ElementOid(int32_t oid) {
  const auto* found = std::ranges::find(kTypes, oid, &PgType::array);
  return oid == 0 || found == std::end(kTypes) ? 0 : found->oid;
}

}  // namespace kalamdb

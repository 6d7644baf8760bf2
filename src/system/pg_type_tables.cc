// The tables of pg_catalog about types: those of the server, enums and domains.
#include "system/pg_relations.h"
#include "system/table_families.h"
#include "types/pg_types.h"

namespace kalamdb::system {
namespace {

// The OIDs of types have 32 bits, because node-postgres gives a BIGINT as a string, and Sequelize
// then finds none of its parsers.
constexpr ColumnSpec kPgTypeColumns[] = {{"oid", I},
                                         {"typname", T},
                                         {"typnamespace", B},
                                         {"typlen", I},
                                         {"typtype", T},
                                         {"typcategory", T},
                                         {"typelem", I},
                                         {"typarray", I},
                                         {"typinput", T},
                                         {"typowner", B},
                                         {"typisdefined", Flag},
                                         {"typdelim", T},
                                         {"typtypmod", I},
                                         {"typformat", T},
                                         {"typbyval", Flag},
                                         {"typispreferred", Flag},
                                         {"typnotnull", Flag},
                                         {"typrelid", B},
                                         {"typbasetype", I},
                                         {"typndims", I},
                                         {"typcollation", B},
                                         {"typoutput", T},
                                         {"typreceive", T},
                                         {"typsend", T},
                                         {"typmodin", T},
                                         {"typmodout", T},
                                         {"typanalyze", T},
                                         {"typsubscript", T},
                                         {"typalign", T},
                                         {"typstorage", T},
                                         {"typdefaultbin", T, kNullable},
                                         {"typdefault", T, kNullable},
                                         {"typacl", T, kNullable}};

// What PostgreSQL's functions for a type begin with, as in int4recv and date_recv. Drivers choose
// their decoders by these names.
std::string FunctionPrefix(const PgType& type) {
  const bool apart =
      type.category == 'D' ||
      KindIn(type.kind, KindSet(TypeKind::kDecimal, TypeKind::kUuid, TypeKind::kJson));
  return std::string(type.name) + (apart ? "_" : "");
}

// From typoutput on.
bool EmitFunctions(const std::string& prefix, RowWriter& rows) {
  return rows.Owned(prefix + "out").Owned(prefix + "recv").Owned(prefix + "send").Rest().Emit();
}

Status FillPgTypes(const ScanContext& context, RowWriter& rows) {
  const auto emit = [&](int64_t oid, std::string name, int64_t size, char category, int64_t element,
                        int64_t array, std::string format, const std::string& prefix) {
    rows.Number(oid)
        .Owned(std::move(name))
        .Number(PgNamespaceOid(kPgNs))
        .Number(size)
        .Text(category == 'X' ? "p" : "b")
        .Owned(std::string(1, category))
        .Number(element)
        .Number(array)
        .Owned(prefix + "in")
        .Number(kRootOid)
        .Bool(true)
        .Text(",")
        .Number(-1)
        .Owned(std::move(format));
    rows.Bool(false).Bool(false).Bool(false).Number(0).Number(0).Number(0).Number(0);
    return EmitFunctions(prefix, rows);
  };
  for (const PgType& type : PgTypes()) {
    const std::string name(type.name), format(type.sql_name);
    if (!emit(type.oid, name, type.size, type.category, 0, type.array, format,
              FunctionPrefix(type)))
      return {};
    if (type.array != 0 &&
        !emit(type.array, "_" + name, -1, 'A', type.oid, 0, format + "[]", "array_"))
      return {};
  }
  return ForEachPgType(context, [&](const catalog::TypeInfo& type, const sql::NamedType& parsed) {
    const bool is_enum = !parsed.labels.empty();
    const WireType base = WireTypeOf(parsed.column.type);
    rows.Number(PgTypeOid(type)).Text(type.name).Number(PgNamespaceOid(type.ns)).Number(base.size);
    rows.Text(is_enum ? "e" : "d").Text(is_enum ? "E" : "U").Number(0).Number(0);
    rows.Text(is_enum ? "enum_in" : "domain_in")
        .Number(PgRoleOid(PgOwnerShown(context, type.created_by)));
    rows.Bool(true).Text(",").Number(base.modifier).Text(type.name).Bool(false).Bool(false);
    rows.Bool(parsed.column.not_null).Number(0).Number(is_enum ? 0 : base.oid).Number(0).Number(0);
    return EmitFunctions(is_enum ? "enum_" : "domain_", rows);
  });
}

constexpr ColumnSpec kPgEnumColumns[] = {
    {"oid", B}, {"enumtypid", B}, {"enumsortorder", F}, {"enumlabel", T}};

Status FillPgEnums(const ScanContext& context, RowWriter& rows) {
  return ForEachPgType(context, [&](const catalog::TypeInfo& type, const sql::NamedType& parsed) {
    const int64_t oid = PgTypeOid(type);
    int place = 0;
    for (const std::string& label : parsed.labels) {
      ++place;
      if (!rows.Number(oid + place).Number(oid).Real(place).Text(label).Emit()) return false;
    }
    return true;
  });
}

constexpr TableSpec kPgTypeTables[] = {{kPgNs, "pg_type", false, kPgTypeColumns, FillPgTypes},
                                       {kPgNs, "pg_enum", false, kPgEnumColumns, FillPgEnums}};

}  // namespace

std::span<const TableSpec> PgTypeTables() { return kPgTypeTables; }

}  // namespace kalamdb::system

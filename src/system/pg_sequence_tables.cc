// The tables of pg_catalog about sequences. pg_depend tells which columns own them, and no more.
#include "system/pg_relations.h"
#include "system/table_families.h"
#include "types/pg_types.h"

namespace kalamdb::system {
namespace {

constexpr ColumnSpec kPgDependColumns[] = {{"classid", B},    {"objid", B},    {"objsubid", I},
                                           {"refclassid", B}, {"refobjid", B}, {"refobjsubid", I},
                                           {"deptype", T}};

Status FillPgDepends(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    for (const catalog::ColumnSequence& its : r.table->sequences) {
      if (!its.owned) continue;
      rows.Number(kClassOid).Number(PgNamedOid(its.sequence.ns, its.sequence.name)).Number(0);
      rows.Number(kClassOid).Number(r.oid);
      rows.Number(static_cast<int64_t>(PgColumnNumber(*r.schema, its.column)));
      if (!rows.Text(its.identity == Identity::kNone ? "a" : "i").Emit()) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kPgSequenceColumns[] = {
    {"seqrelid", B}, {"seqtypid", B}, {"seqstart", B}, {"seqincrement", B},
    {"seqmax", B},   {"seqmin", B},   {"seqcache", B}, {"seqcycle", Flag}};

Status FillPgSequence(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.sequence == nullptr) return true;
    const catalog::SequenceInfo& s = *r.sequence;
    rows.Number(r.oid).Number(WireTypeOf(DataType::Of(s.type)).oid).Number(s.start);
    return rows.Number(s.increment).Number(s.max).Number(s.min).Number(1).Bool(false).Emit();
  });
}

// last_value is NULL, as PostgreSQL has it for readers who may not know it.
constexpr ColumnSpec kPgSequencesColumns[] = {
    {"schemaname", T}, {"sequencename", T},         {"sequenceowner", T},
    {"data_type", B},  {"start_value", B},          {"min_value", B},
    {"max_value", B},  {"increment_by", B},         {"cycle", Flag},
    {"cache_size", B}, {"last_value", B, kNullable}};

Status FillPgSequences(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.sequence == nullptr) return true;
    const catalog::SequenceInfo& s = *r.sequence;
    rows.Text(r.ns).Text(r.name).Text(r.owner).Number(WireTypeOf(DataType::Of(s.type)).oid);
    rows.Number(s.start).Number(s.min).Number(s.max).Number(s.increment);
    return rows.Bool(false).Number(1).Null().Emit();
  });
}

constexpr TableSpec kPgSequenceTables[] = {
    {kPgNs, "pg_depend", false, kPgDependColumns, FillPgDepends},
    {kPgNs, "pg_sequence", false, kPgSequenceColumns, FillPgSequence},
    {kPgNs, "pg_sequences", false, kPgSequencesColumns, FillPgSequences}};

}  // namespace

std::span<const TableSpec> PgSequenceTables() { return kPgSequenceTables; }

}  // namespace kalamdb::system

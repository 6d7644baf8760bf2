#include "catalog/table_record.h"

#include <algorithm>
#include <bit>
#include <functional>

#include "base/bytes.h"
#include "catalog/topic.h"
#include "types/datum_codec.h"
#include "types/type_marks.h"

namespace kalamdb::catalog {
namespace {

constexpr uint8_t kTableRecordVersion = 12;
constexpr uint8_t kNullable = 1, kPrimaryKey = 2, kHasComment = 4, kIsSeq = 8, kIsDeleted = 16,
                  kHasLength = 32, kIsZoned = 64;
// A record that claims more is damaged; nothing is allocated for it.
constexpr uint64_t kMaxColumns = 65535;
constexpr uint64_t kMaxVersions = 1 << 20;
constexpr uint64_t kMaxIndexes = 1 << 16;
constexpr uint8_t kUnique = 1, kBuilding = 2, kPrimary = 4, kHasTerms = 8, kHasMethod = 16,
                  kInBlocks = 32, kInPostings = 64, kNumbered = 128;
constexpr uint8_t kForUsers = 1, kForServices = 2;

void AppendByte(std::string* out, uint8_t b) { out->push_back(static_cast<char>(b)); }

void EncodeColumn(std::string* out, const Column& c) {
  AppendVarint(out, c.id);
  uint8_t flags = (c.nullable ? kNullable : 0) | (c.primary_key ? kPrimaryKey : 0);
  if (c.name == kSeqColumn || c.name == kDeletedColumn) {
    AppendByte(out, flags | (c.name == kSeqColumn ? kIsSeq : kIsDeleted));
    return;
  }
  if (!c.comment.empty()) flags |= kHasComment;
  if (c.max_length != 0) flags |= kHasLength;
  if (c.type == MarkedType(TypeMark::kZoned)) flags |= kIsZoned;
  AppendByte(out, flags);
  AppendLengthPrefixed(out, c.name);
  AppendByte(out, static_cast<uint8_t>(c.type.kind));
  if (c.type.kind == TypeKind::kDecimal) {
    AppendByte(out, c.type.precision);
    AppendByte(out, c.type.scale);
  } else if (c.type.kind == TypeKind::kEmbedding) {
    AppendVarint(out, c.type.dimension);
  }
  AppendByte(out, static_cast<uint8_t>(c.default_value.kind));
  if (c.default_value.kind == ColumnDefault::Kind::kLiteral) {
    AppendDatum(out, c.default_value.literal.datum());
  } else if (c.default_value.kind == ColumnDefault::Kind::kFunction) {
    AppendByte(out, static_cast<uint8_t>(c.default_value.function));
    if (c.default_value.counts()) AppendLengthPrefixed(out, c.default_value.literal.datum().text());
  }
  if (!c.comment.empty()) AppendLengthPrefixed(out, c.comment);
  if (c.max_length != 0) AppendVarint(out, c.max_length);
}

Column DecodeColumn(ByteReader* in) {
  const auto id = static_cast<uint32_t>(in->Varint());
  const uint8_t flags = in->Byte();
  if ((flags & kIsSeq) != 0) return SeqColumn(id);
  if ((flags & kIsDeleted) != 0) return DeletedColumn(id);
  Column c;
  c.id = id;
  c.nullable = (flags & kNullable) != 0;
  c.primary_key = (flags & kPrimaryKey) != 0;
  c.name = in->LengthPrefixed();
  c.type.kind = static_cast<TypeKind>(in->Byte());
  if (c.type.kind == TypeKind::kDecimal) {
    c.type.precision = in->Byte();
    c.type.scale = in->Byte();
  } else if (c.type.kind == TypeKind::kEmbedding) {
    c.type.dimension = static_cast<uint16_t>(in->Varint());
  } else if (c.type.kind == TypeKind::kTimestamp && (flags & kIsZoned) != 0) {
    c.type = MarkedType(TypeMark::kZoned);
  }
  c.default_value.kind = static_cast<ColumnDefault::Kind>(in->Byte());
  if (c.default_value.kind == ColumnDefault::Kind::kLiteral) {
    c.default_value.literal = ReadDatum(in);
  } else if (c.default_value.kind == ColumnDefault::Kind::kFunction) {
    c.default_value.function = static_cast<ColumnDefault::Function>(in->Byte());
    if (c.default_value.counts()) {
      c.default_value.literal = Value(Datum::Text(in->LengthPrefixed()));
    }
  }
  if ((flags & kHasComment) != 0) c.comment = in->LengthPrefixed();
  if ((flags & kHasLength) != 0) c.max_length = static_cast<uint32_t>(in->Varint());
  return c;
}

void EncodeOptions(std::string* out, const TableOptions& o) {
  AppendLengthPrefixed(out, o.storage_id);
  AppendByte(out, o.use_user_storage ? 1 : 0);
  AppendVarint(out, o.flush_rows);
  AppendVarint(out, o.flush_interval_seconds);
  AppendLengthPrefixed(out, o.compression);
  AppendByte(out, static_cast<uint8_t>(o.access_level));
  AppendVarint(out, o.ttl_seconds);
  AppendLengthPrefixed(out, o.eviction_strategy);
  AppendVarint(out, o.max_stream_size_bytes);
  AppendVarint(out, o.deleted_retention_hours ? uint64_t{*o.deleted_retention_hours} + 1 : 0);
}

TableOptions DecodeOptions(uint8_t version, ByteReader* in) {
  TableOptions o;
  o.storage_id = in->LengthPrefixed();
  o.use_user_storage = in->Byte() != 0;
  o.flush_rows = static_cast<uint32_t>(in->Varint());
  o.flush_interval_seconds = static_cast<uint32_t>(in->Varint());
  o.compression = in->LengthPrefixed();
  o.access_level = static_cast<AccessLevel>(in->Byte());
  o.ttl_seconds = in->Varint();
  o.eviction_strategy = in->LengthPrefixed();
  o.max_stream_size_bytes = in->Varint();
  if (version >= 2) {
    if (const uint64_t hours = in->Varint(); hours != 0) {
      o.deleted_retention_hours = static_cast<uint32_t>(hours - 1);
    }
  }
  return o;
}

void EncodeIds(std::string* out, const std::vector<uint32_t>& ids) {
  AppendVarint(out, ids.size());
  for (const uint32_t id : ids) AppendVarint(out, id);
}

std::vector<uint32_t> DecodeIds(ByteReader* in) {
  std::vector<uint32_t> ids;
  for (uint64_t left = std::min(in->Varint(), kMaxColumns); left > 0 && in->ok(); --left) {
    ids.push_back(static_cast<uint32_t>(in->Varint()));
  }
  return ids;
}

void EncodeIndexes(std::string* out, const TableInfo& table) {
  AppendVarint(out, table.last_index);
  AppendVarint(out, table.indexes.size());
  for (const IndexInfo& index : table.indexes) {
    AppendVarint(out, index.number);
    AppendLengthPrefixed(out, index.name);
    AppendByte(out, (index.unique ? kUnique : 0) | (index.building ? kBuilding : 0) |
                        (index.primary ? kPrimary : 0) | (index.plain() ? 0 : kHasTerms) |
                        (index.method == IndexMethod::kOrdered ? 0 : kHasMethod) |
                        (index.in_blocks ? kInBlocks : 0) | (index.numbered ? kNumbered : 0) |
                        (index.family == storage::Family::kPostings ? kInPostings : 0));
    if (index.method != IndexMethod::kOrdered) {
      AppendByte(out, static_cast<uint8_t>(index.method));
      AppendByte(out, static_cast<uint8_t>(index.metric));
    }
    EncodeIds(out, index.columns);
    AppendVarint(out, index.standalone ? 1 : 0);
    if (index.plain()) continue;
    for (const StoredExpr& term : index.terms) AppendLengthPrefixed(out, term.text);
    AppendLengthPrefixed(out, index.condition.text);
  }
}

void DecodeIndexes(uint8_t version, ByteReader* in, TableOutline* table) {
  table->last_index = static_cast<uint32_t>(in->Varint());
  const uint64_t indexes = in->Varint();
  for (uint64_t i = 0; i < std::min(indexes, kMaxIndexes) && in->ok(); ++i) {
    IndexInfo& index = table->indexes.emplace_back();
    index.number = static_cast<uint32_t>(in->Varint());
    index.name = in->LengthPrefixed();
    const uint8_t flags = in->Byte();
    index.unique = (flags & kUnique) != 0;
    index.building = (flags & kBuilding) != 0;
    index.primary = (flags & kPrimary) != 0;
    index.in_blocks = (flags & kInBlocks) != 0;
    index.numbered = (flags & kNumbered) != 0;
    if ((flags & kInPostings) != 0) index.family = storage::Family::kPostings;
    if ((flags & kHasMethod) != 0) {
      index.method = static_cast<IndexMethod>(in->Byte());
      index.metric = static_cast<VectorMetric>(in->Byte() % kVectorMetrics.size());
    }
    index.columns = DecodeIds(in);
    if (version >= 6) index.standalone = in->Varint() == 1;  // earlier versions kept a time here
    if ((flags & kHasTerms) == 0) continue;
    for (const uint32_t id : index.columns) {
      if (id == 0) index.terms.push_back({std::string(in->LengthPrefixed()), nullptr});
    }
    index.condition.text = in->LengthPrefixed();
  }
}

void EncodeConditions(std::string* out, const TableInfo& table) {
  AppendVarint(out, table.checks.size());
  for (const CheckInfo& check : table.checks) {
    AppendLengthPrefixed(out, check.name);
    AppendLengthPrefixed(out, check.text);
    AppendLengthPrefixed(out, check.type);
    AppendLengthPrefixed(out, check.column);
  }
  AppendByte(out, table.row_security ? 1 : 0);
  AppendVarint(out, static_cast<uint64_t>(table.policies_millis));
  EncodeIds(out, table.policy_columns);
  AppendVarint(out, table.policies.size());
  for (const PolicyInfo& policy : table.policies) {
    AppendLengthPrefixed(out, policy.name);
    AppendByte(out, static_cast<uint8_t>(policy.command));
    AppendByte(out, (policy.for_users ? kForUsers : 0) | (policy.for_services ? kForServices : 0));
    AppendLengthPrefixed(out, policy.using_text);
    AppendLengthPrefixed(out, policy.check_text);
  }
}

void DecodeConditions(uint8_t version, ByteReader* in, TableOutline* table) {
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    CheckInfo& check = table->checks.emplace_back();
    check.name = in->LengthPrefixed();
    check.text = in->LengthPrefixed();
    if (version < 6) continue;
    check.type = in->LengthPrefixed();
    check.column = in->LengthPrefixed();
  }
  table->row_security = in->Byte() != 0;
  table->policies_millis = static_cast<int64_t>(in->Varint());
  table->policy_columns = DecodeIds(in);
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    PolicyInfo& policy = table->policies.emplace_back();
    policy.name = in->LengthPrefixed();
    policy.command = static_cast<PolicyInfo::Command>(in->Byte());
    const uint8_t roles = in->Byte();
    policy.for_users = (roles & kForUsers) != 0;
    policy.for_services = (roles & kForServices) != 0;
    policy.using_text = in->LengthPrefixed();
    policy.check_text = in->LengthPrefixed();
  }
}

void EncodeReferences(std::string* out, const TableInfo& table) {
  AppendVarint(out, table.references.size());
  for (const ReferenceInfo& r : table.references) {
    AppendLengthPrefixed(out, r.name);
    EncodeIds(out, r.columns);
    for (const uint32_t number : {r.table, r.key, r.entries}) AppendVarint(out, number);
    AppendByte(out, static_cast<uint8_t>(r.on_delete));
  }
  AppendVarint(out, table.referrers.size());
  for (const ReferrerInfo& r : table.referrers) {
    AppendLengthPrefixed(out, r.name);
    for (const uint32_t number : {r.table, r.entries}) AppendVarint(out, number);
    EncodeIds(out, r.columns);
    AppendByte(out, static_cast<uint8_t>(r.on_delete));
  }
}

void DecodeReferences(uint8_t version, ByteReader* in, TableOutline* table) {
  const auto number = [in] { return static_cast<uint32_t>(in->Varint()); };
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    ReferenceInfo& r = table->references.emplace_back();
    r.name = in->LengthPrefixed();
    r.columns = DecodeIds(in);
    r.table = number();
    r.key = number();
    r.entries = number();
    if (version >= 6) r.on_delete = static_cast<OnDelete>(in->Byte());
  }
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    ReferrerInfo& r = table->referrers.emplace_back();
    r.name = in->LengthPrefixed();
    r.table = number();
    r.entries = number();
    r.columns = DecodeIds(in);
    if (version >= 6) r.on_delete = static_cast<OnDelete>(in->Byte());
  }
}

// The oldest format that holds the table, so that as many earlier servers as possible read it.
uint8_t VersionFor(const TableInfo& table) {
  if (std::ranges::any_of(table.indexes, &IndexInfo::numbered)) return 12;
  if (table.UsesPostingsFamily()) return 11;
  if (std::ranges::any_of(table.indexes, &IndexInfo::in_blocks)) return 10;
  for (const IndexInfo& index : table.indexes) {
    if (index.method != IndexMethod::kOrdered) return 9;
  }
  if (!table.routes.empty()) return 8;
  for (const SchemaPtr& schema : table.versions) {
    for (const Column& column : schema->columns()) {
      if (column.default_value.counts() || column.max_length != 0) return 7;
    }
  }
  return table.sequences.empty() && table.comment.empty() ? 6 : 7;
}

void EncodeSequences(std::string* out, const TableInfo& table) {
  AppendVarint(out, table.sequences.size());
  for (const ColumnSequence& s : table.sequences) {
    AppendVarint(out, s.column);
    AppendByte(out, s.owned ? 1 : 0);
    AppendByte(out, static_cast<uint8_t>(s.identity));
    AppendLengthPrefixed(out, EncodeSequence(s.sequence));
  }
}

Status DecodeSequences(ByteReader* in, TableOutline* table) {
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    ColumnSequence& s = table->sequences.emplace_back();
    s.column = static_cast<uint32_t>(in->Varint());
    s.owned = in->Byte() != 0;
    s.identity = static_cast<Identity>(in->Byte());
    KDB_ASSIGN_OR_RETURN(s.sequence, DecodeSequence(in->LengthPrefixed()));
  }
  return {};
}

void EncodeRoutes(std::string* out, const TableInfo& table) {
  AppendVarint(out, table.routes.size());
  for (const RouteInfo& route : table.routes) {
    AppendLengthPrefixed(out, route.topic);
    AppendVarint(out, route.topic_id);
    AppendVarint(out, route.partitions);
    AppendByte(out, static_cast<uint8_t>(route.operation));
    AppendByte(out, static_cast<uint8_t>(route.payload));
    AppendLengthPrefixed(out, route.filter.text);
  }
}

Status DecodeRoutes(ByteReader* in, TableOutline* table) {
  for (uint64_t left = in->Varint(); left > 0 && in->ok(); --left) {
    RouteInfo& route = table->routes.emplace_back();
    route.topic = in->LengthPrefixed();
    route.topic_id = static_cast<TableId>(in->Varint());
    route.partitions = static_cast<uint32_t>(in->Varint());
    route.operation = static_cast<Operation>(in->Byte());
    route.payload = static_cast<Payload>(in->Byte());
    route.filter.text = in->LengthPrefixed();
    if (route.partitions == 0 || route.partitions > kMaxPartitions ||
        route.operation > Operation::kDelete || route.payload > Payload::kDiff) {
      return Corruption("table record: a route is damaged");
    }
  }
  return {};
}

// `visit_version` gets the time and the encoded columns of each schema version, the oldest first.
Status DecodeRecord(TableId id, std::string_view record,
                    const std::function<Status(int64_t, std::string_view)>& visit_version,
                    TableOutline* table) {
  ByteReader in(record);
  const uint8_t version = in.Byte();
  if (version < 1 || version > kTableRecordVersion) {
    return Corruption(fmt::format("table record #{} has unknown format {}", id, version));
  }
  table->id = id;
  table->kind = static_cast<TableKind>(in.Byte());
  table->ns = in.LengthPrefixed();
  table->name = in.LengthPrefixed();
  table->created_millis = static_cast<int64_t>(in.Varint());
  (void)in.Varint();  // unused
  table->options = DecodeOptions(version, &in);
  const uint64_t versions = in.Varint();
  if (versions == 0 || versions > kMaxVersions) {
    return Corruption(fmt::format("table record #{} is damaged", id));
  }
  for (uint64_t v = 1; v <= versions && in.ok(); ++v) {
    const int64_t millis = table->created_millis + UnZigZag(in.Varint());
    const std::string_view columns = in.LengthPrefixed();
    if (in.ok()) KDB_RETURN_IF_ERROR(visit_version(millis, columns));
  }
  if (version >= 2) {
    table->emptied_id = static_cast<TableId>(in.Varint());
    table->replaced_millis = static_cast<int64_t>(in.Varint());
  }
  if (version >= 3) table->created_by = in.LengthPrefixed();
  if (version >= 4) {
    DecodeIndexes(version, &in, table);
    DecodeConditions(version, &in, table);
  }
  if (version >= 5) DecodeReferences(version, &in, table);
  if (version >= 7) {
    table->comment = in.LengthPrefixed();
    KDB_RETURN_IF_ERROR(DecodeSequences(&in, table));
  }
  if (version >= 8) KDB_RETURN_IF_ERROR(DecodeRoutes(&in, table));
  if (!in.ok() || !in.empty()) return Corruption(fmt::format("table record #{} is damaged", id));
  return {};
}

}  // namespace

Column RowIdColumn(uint32_t id) {
  Column c;
  c.id = id;
  c.name = kRowIdColumn;
  c.type = DataType::Of(TypeKind::kBigInt);
  c.nullable = false;
  c.primary_key = true;
  c.default_value.kind = ColumnDefault::Kind::kFunction;
  c.default_value.function = ColumnDefault::Function::kSnowflakeId;
  c.comment = "Identity of the row";
  return c;
}

Column SeqColumn(uint32_t id) {
  Column c;
  c.id = id;
  c.name = kSeqColumn;
  c.type = DataType::Of(TypeKind::kBigInt);
  c.nullable = false;
  c.comment = "Version ID (MVCC) with embedded timestamp";
  return c;
}

Column DeletedColumn(uint32_t id) {
  Column c;
  c.id = id;
  c.name = kDeletedColumn;
  c.type = DataType::Of(TypeKind::kBoolean);
  c.nullable = false;
  c.default_value.kind = ColumnDefault::Kind::kLiteral;
  c.default_value.literal = Value(Datum::Bool(false));
  c.comment = "Soft delete flag";
  return c;
}

void EncodeColumns(const Schema& schema, std::string* out) {
  AppendVarint(out, schema.size());
  for (const Column& c : schema.columns()) EncodeColumn(out, c);
}

Result<std::vector<Column>> DecodeColumns(std::string_view bytes) {
  ByteReader in(bytes);
  const uint64_t n = in.Varint();
  if (n > kMaxColumns) return Corruption("table record: too many columns");
  std::vector<Column> columns;
  for (uint64_t i = 0; i < n && in.ok(); ++i) columns.push_back(DecodeColumn(&in));
  if (!in.ok() || !in.empty()) return Corruption("table record: columns are damaged");
  return columns;
}

std::string EncodeTable(const TableInfo& table) {
  std::string out;
  const uint8_t version = VersionFor(table);
  AppendByte(&out, version);
  AppendByte(&out, static_cast<uint8_t>(table.kind));
  AppendLengthPrefixed(&out, table.ns);
  AppendLengthPrefixed(&out, table.name);
  AppendVarint(&out, static_cast<uint64_t>(table.created_millis));
  AppendVarint(&out, 1);  // unused
  EncodeOptions(&out, table.options);
  AppendVarint(&out, table.versions.size());
  std::string columns;
  for (size_t i = 0; i < table.versions.size(); ++i) {
    AppendVarint(&out, ZigZag(table.version_millis[i] - table.created_millis));
    columns.clear();
    EncodeColumns(*table.versions[i], &columns);
    AppendLengthPrefixed(&out, columns);
  }
  AppendVarint(&out, table.emptied_id);
  AppendVarint(&out, static_cast<uint64_t>(table.replaced_millis));
  AppendLengthPrefixed(&out, table.created_by);
  EncodeIndexes(&out, table);
  EncodeConditions(&out, table);
  EncodeReferences(&out, table);
  if (version >= 7) {
    AppendLengthPrefixed(&out, table.comment);
    EncodeSequences(&out, table);
  }
  if (version >= 8) EncodeRoutes(&out, table);
  return out;
}

Result<TableOutline> DecodeOutline(TableId id, std::string_view record) {
  TableOutline outline;
  const auto skip = [](int64_t, std::string_view) { return Status(); };
  KDB_RETURN_IF_ERROR(DecodeRecord(id, record, skip, &outline));
  return outline;
}

Result<std::shared_ptr<TableInfo>> DecodeTable(TableId id, std::string_view record,
                                               SchemaInterner* interner) {
  auto table = std::make_shared<TableInfo>();
  const auto add_version = [&](int64_t millis, std::string_view bytes) -> Status {
    table->version_millis.push_back(millis);
    const auto number = static_cast<uint32_t>(table->version_millis.size());
    if (interner != nullptr) {
      KDB_ASSIGN_OR_RETURN(SchemaPtr schema, interner->Intern(number, bytes));
      table->versions.push_back(std::move(schema));
    } else {
      KDB_ASSIGN_OR_RETURN(std::vector<Column> columns, DecodeColumns(bytes));
      table->versions.push_back(std::make_shared<const Schema>(number, std::move(columns)));
    }
    return {};
  };
  KDB_RETURN_IF_ERROR(DecodeRecord(id, record, add_version, table.get()));
  table->schema = table->versions.back();
  return table;
}

}  // namespace kalamdb::catalog

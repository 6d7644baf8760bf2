// Who asks, generated ids, names of things around the query, and the type of a value.
#include <algorithm>
#include <string>

#include "expr/scalar.h"
#include "expr/sequence_source.h"
#include "expr/user_functions.h"

namespace kalamdb::expr {
namespace {

Datum CurrentUser(const ScalarCall& call, Args) { return call.View(call.frame.user); }
Datum CurrentRole(const ScalarCall& call, Args) { return call.View(RoleName(call.frame.role)); }
Datum CurrentDatabase(const ScalarCall& call, Args) { return call.View("kalam"); }
Datum CurrentSchema(const ScalarCall& call, Args) { return call.View("default"); }

IdSource* Ids(const ScalarCall& call) {
  if (call.frame.ids == nullptr) call.frame.Fail(InternalError("no source of ids"));
  return call.frame.ids;
}
Datum Snowflake(const ScalarCall& call, Args) {
  IdSource* ids = Ids(call);
  return ids == nullptr ? call.Null() : call.Int(ids->Snowflake());
}
Datum UuidV7(const ScalarCall& call, Args) {
  IdSource* ids = Ids(call);
  return ids == nullptr ? call.Null() : call.Copy(FormatUuid(ids->UuidV7().data()));
}
Datum Ulid(const ScalarCall& call, Args) {
  IdSource* ids = Ids(call);
  return ids == nullptr ? call.Null() : call.Copy(ids->Ulid());
}
Datum RandomUuid(const ScalarCall& call, Args) {
  IdSource* ids = Ids(call);
  if (ids == nullptr) return call.Null();
  const auto bytes = ids->UuidV4();
  return call.Copy({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}
Datum RandomUuidText(const ScalarCall& call, Args) {
  IdSource* ids = Ids(call);
  return ids == nullptr ? call.Null() : call.Copy(FormatUuid(ids->UuidV4().data()));
}

const SequenceSource* SequencesOf(const ScalarCall& call) {
  EvalFrame& frame = call.frame;
  if (frame.work != nullptr && !frame.work->MayWait()) {
    frame.Fail(frame.work->status());
    return nullptr;
  }
  if (frame.sequences == nullptr) {
    frame.Fail(NotImplemented("functions of sequences cannot be called in this place"));
  }
  return frame.sequences;
}
Datum Failed(const ScalarCall& call, const Status& status) {
  call.frame.Fail(status);
  return call.Null();
}
Datum NextValue(const ScalarCall& call, Args a) {
  const SequenceSource* sequences = SequencesOf(call);
  if (sequences == nullptr) return call.Null();
  const Result<int64_t> value = sequences->Next(call.frame, a[0].text());
  return value.ok() ? call.Int(*value) : Failed(call, value.status());
}
Datum SetValue(const ScalarCall& call, Args a) {
  const SequenceSource* sequences = SequencesOf(call);
  if (sequences == nullptr) return call.Null();
  const Status set = sequences->Set(call.frame, a[0].text(), a[1].i, a.size() < 3 || a[2].b);
  return set.ok() ? call.Int(a[1].i) : Failed(call, set);
}
Datum SerialSequence(const ScalarCall& call, Args a) {
  const SequenceSource* sequences = SequencesOf(call);
  if (sequences == nullptr) return call.Null();
  const Result<std::string> name = sequences->OwnedBy(call.frame, a[0].text(), a[1].text());
  if (!name.ok()) return Failed(call, name.status());
  return name->empty() ? call.Null() : call.Copy(*name);
}

// PostgreSQL's names of the types.
std::string_view PgName(TypeKind kind) {
  switch (kind) {
    case TypeKind::kNull:
      return "unknown";
    case TypeKind::kBoolean:
      return "boolean";
    case TypeKind::kSmallInt:
      return "smallint";
    case TypeKind::kInt:
      return "integer";
    case TypeKind::kBigInt:
      return "bigint";
    case TypeKind::kFloat:
      return "real";
    case TypeKind::kDouble:
      return "double precision";
    case TypeKind::kDecimal:
      return "numeric";
    case TypeKind::kText:
      return "text";
    case TypeKind::kTimestamp:
      return "timestamp without time zone";
    case TypeKind::kDateTime:
      return "timestamp with time zone";
    case TypeKind::kDate:
      return "date";
    case TypeKind::kTime:
      return "time without time zone";
    case TypeKind::kJson:
      return "json";
    case TypeKind::kBytes:
      return "bytea";
    case TypeKind::kEmbedding:
      return "embedding";
    case TypeKind::kUuid:
      return "uuid";
    case TypeKind::kFile:
      return "file";
    case TypeKind::kList:
      return "text[]";
  }
  return "unknown";
}
Datum PgTypeOf(const ScalarCall& call, Args a) { return call.View(PgName(a[0].kind)); }

constexpr Overload kContextFunctions[] = {
    {"current_user", "", 't', kPerCaller, CurrentUser},
    {"current_user_id", "", 't', kPerCaller, CurrentUser},
    {"kdb_current_user", "", 't', kPerCaller, CurrentUser},
    {"session_user", "", 't', kPerCaller, CurrentUser},
    {"user", "", 't', kPerCaller, CurrentUser},
    {"current_role", "", 't', kPerCaller, CurrentRole},
    {"kdb_current_role", "", 't', kPerCaller, CurrentRole},
    {"current_database", "", 't', kPlain, CurrentDatabase},
    {"current_catalog", "", 't', kPlain, CurrentDatabase},
    {"current_schema", "", 't', kPerCaller, CurrentSchema},
    {"snowflake_id", "", 'l', kPerRow, Snowflake},
    {"uuid_v7", "", 't', kPerRow, UuidV7},
    {"ulid", "", 't', kPerRow, Ulid},
    {"gen_random_uuid", "", 'u', kPerRow, RandomUuid},
    {"uuid", "", 't', kPerRow, RandomUuidText},
    {"nextval", "t", 'l', kPerRow, NextValue},
    {"setval", "tl", 'l', kPerRow, SetValue},
    {"setval", "tlo", 'l', kPerRow, SetValue},
    {"pg_get_serial_sequence", "tt", 't', kPerRow, SerialSequence},
    {"pg_typeof", "a", 't', kTakesNull, PgTypeOf},
};

}  // namespace

std::span<const Overload> ContextFunctions() { return kContextFunctions; }

bool ReturnsUser(std::string_view lower_name) {
  return std::any_of(
      std::begin(kContextFunctions), std::end(kContextFunctions),
      [&](const Overload& o) { return o.fn == CurrentUser && o.name == lower_name; });
}

}  // namespace kalamdb::expr

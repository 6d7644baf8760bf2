#include "dml/default_value.h"

#include "shard/counters.h"
#include "types/convert.h"

namespace kalamdb::query {

Result<Datum> EvalDefault(const catalog::TableInfo& table, const Column& column,
                          shard::Counters* counters, expr::EvalFrame& frame) {
  using Function = ColumnDefault::Function;
  const ColumnDefault& value = column.default_value;
  Datum d;
  switch (value.kind) {
    case ColumnDefault::Kind::kNone:
      return Datum::Null(column.type.kind);
    case ColumnDefault::Kind::kLiteral:
      d = value.literal.datum();
      break;
    case ColumnDefault::Kind::kFunction:
      switch (value.function) {
        case Function::kNow:
          d = Datum::Int(TypeKind::kTimestamp, frame.now_micros);
          break;
        case Function::kNextValue: {
          const catalog::ColumnSequence* const its = table.SequenceOf(column.id);
          if (its == nullptr || counters == nullptr) {
            return NotImplemented(fmt::format(
                "SET {} = DEFAULT takes no value of a sequence; call nextval()", column.name));
          }
          const bool may_wait = frame.work == nullptr || !frame.work->bounded();
          KDB_ASSIGN_OR_RETURN(const int64_t next, counters->Next(its->sequence, may_wait));
          d = Datum::BigInt(next);
          break;
        }
        case Function::kCurrentUser:
          d = Datum::Text(frame.user);
          break;
        case Function::kSnowflakeId:
        case Function::kUuidV7:
        case Function::kRandomUuid:
        case Function::kUlid: {
          if (frame.ids == nullptr) return InternalError("no source of ids");
          if (value.function == Function::kSnowflakeId) {
            d = Datum::BigInt(frame.ids->Snowflake());
          } else if (value.function == Function::kUlid) {
            d = Datum::Text(frame.arena->Copy(frame.ids->Ulid()));
          } else {
            const std::array<unsigned char, 16> uuid =
                value.function == Function::kUuidV7 ? frame.ids->UuidV7() : frame.ids->UuidV4();
            if (column.type.kind == TypeKind::kUuid) {
              d = Datum::Bytes(TypeKind::kUuid,
                               frame.arena->Copy({reinterpret_cast<const char*>(uuid.data()), 16}));
            } else {
              d = Datum::Text(frame.arena->Copy(FormatUuid(uuid.data())));
            }
          }
          break;
        }
      }
      break;
  }
  if (d.null) return Datum::Null(column.type.kind);
  return CoerceForColumn(d, column.type, column.name, frame.arena);
}

bool IsGeneratedId(const ColumnDefault& value) {
  using Function = ColumnDefault::Function;
  return value.kind == ColumnDefault::Kind::kFunction &&
         (value.function == Function::kSnowflakeId || value.function == Function::kUuidV7 ||
          value.function == Function::kRandomUuid || value.function == Function::kUlid);
}

bool GeneratesNewKeys(const Column& key) {
  // An id that was converted may have been given in another form.
  return IsGeneratedId(key.default_value) &&
         (key.default_value.function != ColumnDefault::Function::kSnowflakeId ||
          key.type.kind == TypeKind::kBigInt);
}

}  // namespace kalamdb::query

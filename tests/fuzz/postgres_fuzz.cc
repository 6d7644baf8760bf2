// Everything that a client of PostgreSQL's wire can say: the first byte chooses the reader.
#include <cstdint>
#include <string_view>

#include "postgres/conversation.h"
#include "postgres/copy.h"
#include "postgres/settings.h"
#include "postgres/statement.h"
#include "postgres/values.h"
#include "sql/parser.h"

namespace kalamdb::postgres {
namespace {

void FuzzStatements(std::string_view text) {
  const Result<std::vector<Statement>> statements = ReadStatements(text);
  if (!statements.ok()) return;
  Settings settings(1);
  const Value params[] = {Value(Datum::Text("{1,NULL}")), Value()};
  const DataType declared[] = {TypeOfOid(kOidArrayOid), TypeOfOid(kNumericOid)};
  for (const Statement& statement : *statements) {
    std::vector<int32_t> types;
    std::vector<bool> compared;
    CompleteParameterTypes(statement.sql, &types, &compared);
    if (const auto* set = std::get_if<SetSettings>(statement.own.get())) {
      for (const SetSetting& change : set->changes)
        (void)settings.Set(change.name, change.value.value_or(""));
    }
    Result<sql::Statement> parsed = sql::ParseStatement(statement.sql, sql::Dialect::kPostgres);
    if (parsed.ok()) (void)settings.Translate({params, declared}, &*parsed);
  }
}

void FuzzValues(std::string_view bytes) {
  for (const PgType& type : PgTypes()) {
    for (const bool binary : {false, true}) {
      (void)ReadParameter(bytes, binary, type.oid);
      (void)ReadParameter(bytes, binary, type.array);
    }
    DataType element = DataType::Of(type.kind);
    (void)ReadArray(bytes, &element);
  }
}

void FuzzCopy(std::string_view bytes) {
  for (const CopyFormat& format :
       {CopyFormat{}, CopyFormat{.binary = true}, CopyFormat{.csv = true, .escape = '\\'}}) {
    CopyReader reader(format, "t", {{"a", TypeOfOid(kNumericOid)}, {"b", TypeOfOid(kTextOid)}});
    reader.Append(bytes.substr(0, bytes.size() / 2));
    if (!reader.NextInsert().ok()) continue;
    reader.Append(bytes.substr(bytes.size() / 2));
    reader.End();
    (void)reader.NextInsert();
  }
}

void FuzzMessages(std::string_view bytes) {
  (void)ReadStartUp(bytes);
  (void)ReadParse(bytes);
  (void)ReadBind(bytes);
  (void)LookForSync(bytes);
  Conversation whole, pieces;
  whole.FromClient(bytes);
  whole.FromServer(bytes);
  for (size_t i = 0; i < bytes.size(); i += 3) pieces.FromClient(bytes.substr(i, 3));
  for (size_t i = 0; i < bytes.size(); i += 3) pieces.FromServer(bytes.substr(i, 3));
  if (whole.idle() != pieces.idle() || whole.logged_in() != pieces.logged_in()) __builtin_trap();
}

}  // namespace
}  // namespace kalamdb::postgres

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace pg = kalamdb::postgres;
  constexpr void (*kReaders[])(std::string_view) = {pg::FuzzStatements, pg::FuzzValues,
                                                    pg::FuzzCopy, pg::FuzzMessages};
  if (size > 0)
    kReaders[data[0] % std::size(kReaders)]({reinterpret_cast<const char*>(data + 1), size - 1});
  return 0;
}

// The body of POST /v1/api/sql, as JSON or as a multipart form.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "engine/sql_service.h"

namespace kalamdb::server {

// More parameters than this are refused while reading; how many a statement may have is for the
// engine to say.
inline constexpr size_t kMaxReadParams = 1024;

// The two parsers set the statement, its parameters and its options in `out`, and keep the caller.
// kInvalidInput: malformed body. kInvalidParameter: array or object as a parameter.
// kParameterBinding: too many of them. kInvalidSql: text too long. kEmptySql: a form without
// statement.
Status ParseSqlJson(std::string_view body, engine::SqlRequest* out);
// The parts of a form that are no files.
struct SqlFields {
  std::string sql;
  std::optional<std::string> params, ns;
};
Status ParseSqlFields(SqlFields fields, engine::SqlRequest* out);
// Whether the name of a field is `read_only` in any spelling.
bool MeansReadOnly(std::string_view field);
// What a client is told of such an error: the code of the answer.
std::string_view BodyErrorCode(ErrorCode code);

}  // namespace kalamdb::server

// The body of POST /v1/api/sql, as JSON or as a multipart form.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/sql_service.h"
#include "types/datum.h"

namespace kalamdb::server {

struct SqlBody {
  std::string sql;
  std::vector<Value> params;
  bool has_params = false;  // a non-empty array
  std::string ns;           // empty: not given
  // See engine::SqlRequest.
  bool atomic = false;
  bool read_only = false;
  bool begins_transaction = false;
  std::string transaction;
};

// More parameters than this are refused while reading; how many a statement may have is for the
// engine to say.
inline constexpr size_t kMaxReadParams = 1024;

// kInvalidInput: malformed body. kInvalidParameter: array or object as a parameter.
// kParameterBinding: too many of them. kInvalidSql: text too long. kEmptySql: a form without
// statement.
Status ParseSqlJson(std::string_view body, SqlBody* out);
// The parts of a form that are no files.
struct SqlFields {
  std::string sql;
  std::optional<std::string> params, ns;
};
Status ParseSqlFields(SqlFields fields, SqlBody* out);
// Moves it into a request that has its caller already.
void FillRequest(SqlBody body, engine::SqlRequest* request);
// What a client is told of such an error: the code of the answer.
std::string_view BodyErrorCode(ErrorCode code);

}  // namespace kalamdb::server

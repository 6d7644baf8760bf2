// Bodies of /v1/api/sql, as JSON and as the fields of a form: no crash, bounds kept.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "routes/sql_body.h"
#include "sql/parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kalamdb::server;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  kalamdb::engine::SqlRequest json, form;
  if (ParseSqlJson(bytes, &json).ok()) {
    if (json.sql.size() > kalamdb::sql::kMaxSqlBytes || json.params.size() > kMaxReadParams)
      std::abort();
    if (json.has_params == json.params.empty()) std::abort();
  }
  (void)ParseSqlFields({"x", std::string(bytes), std::string(bytes.substr(0, 8))}, &form);
  return 0;
}

#include "routes/result_json.h"

#include <fmt/format.h>

#include "base/json_text.h"
#include "types/json_cell.h"

namespace kalamdb::server {

namespace {

void AppendSchema(std::string* out, const std::vector<query::ResultColumn>& columns) {
  out->append("\"schema\":[");
  for (size_t i = 0; i < columns.size(); ++i) {
    const query::ResultColumn& c = columns[i];
    if (i > 0) out->push_back(',');
    out->append("{\"name\":");
    AppendJsonString(out, c.name);
    out->append(",\"data_type\":");
    if (c.wire_type.empty()) {
      AppendWireType(out, c.type);
    } else {
      out->append(c.wire_type);
    }
    out->append(",\"index\":");
    AppendInteger(out, static_cast<int64_t>(i));
    if (c.primary_key) {
      out->append(",\"flags\":[\"pk\",\"nn\",\"uq\"]");
    } else if (c.not_null) {
      out->append(",\"flags\":[\"nn\"]");
    }
    out->push_back('}');
  }
  out->append("],");
}

void EndResult(std::string* body, std::string_view as_user) {
  body->append(",\"as_user\":");
  AppendJsonString(body, as_user);
  body->push_back('}');
}

}  // namespace

void BeginRows(std::string* body, const std::vector<query::ResultColumn>& columns) {
  body->push_back('{');
  if (!columns.empty()) AppendSchema(body, columns);
  body->append("\"rows\":[");
}

void AppendRow(std::string* body, bool first, std::span<const Datum> cells) {
  body->append(first ? "[" : ",[");
  for (size_t i = 0; i < cells.size(); ++i) {
    if (i > 0) body->push_back(',');
    AppendCell(body, cells[i]);
  }
  body->push_back(']');
}

void EndRows(std::string* body, uint64_t count, std::string_view as_user, bool truncated) {
  body->append("],\"row_count\":");
  AppendInteger(body, static_cast<int64_t>(count));
  if (truncated) body->append(",\"truncated\":true");
  EndResult(body, as_user);
}

void AppendChangedResult(std::string* body, std::string_view verb, uint64_t rows,
                         std::string_view as_user) {
  body->append("{\"row_count\":");
  AppendInteger(body, static_cast<int64_t>(rows));
  body->append(",\"message\":\"").append(verb).push_back(' ');
  AppendInteger(body, static_cast<int64_t>(rows));
  body->append(" row(s)\"");
  EndResult(body, as_user);
}

void AppendMessageResult(std::string* body, const query::Report& report, std::string_view as_user) {
  body->append("{\"row_count\":0,\"message\":");
  AppendJsonString(body, report.message);
  for (size_t i = 0; i < report.job_ids.size(); ++i) {
    body->append(i == 0 ? ",\"job_ids\":[" : ",");
    AppendJsonString(body, report.job_ids[i]);
  }
  if (!report.job_ids.empty()) body->push_back(']');
  if (!report.namespace_id.empty()) {
    body->append(",\"namespace_id\":");
    AppendJsonString(body, report.namespace_id);
  }
  EndResult(body, as_user);
}

}  // namespace kalamdb::server

// One result of an answer as JSON, written as its rows come.
//
//   {"schema":[...],"rows":[[...],...],"row_count":N,"as_user":"u"}
//   {"row_count":N,"message":"...","as_user":"u"}
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "binder/context.h"
#include "query/report.h"

namespace kalamdb::server {

void BeginRows(std::string* body, const std::vector<query::ResultColumn>& columns);
void AppendRow(std::string* body, bool first, std::span<const Datum> cells);
void EndRows(std::string* body, uint64_t count, std::string_view as_user, bool truncated);

// `verb` needs no escapes: "Inserted".
void AppendChangedResult(std::string* body, std::string_view verb, uint64_t rows,
                         std::string_view as_user);
void AppendMessageResult(std::string* body, const query::Report& report, std::string_view as_user);

}  // namespace kalamdb::server

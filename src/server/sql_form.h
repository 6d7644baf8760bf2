// A form that is posted to /v1/api/sql: keeps its fields, writes its files to the temporary directory,
// and at its end has the files stored and the statement run (docs/files.md).
#pragma once

#include <memory>
#include <string_view>

#include "engine/sql_service.h"
#include "server/body_stream.h"

namespace kalamdb::server {

// Of a form that is held whole, and of what is not the content of a file in any other.
inline constexpr size_t kMaxFormBytes = 10 << 20;

// `caller`: a request that says who asks, and nothing else yet. `most_text`: bytes beside the files.
std::unique_ptr<BodyReader> MakeSqlFormReader(ServerContext* context, std::string_view content_type,
                                              engine::SqlRequest caller, int64_t started_micros,
                                              size_t most_text);

}  // namespace kalamdb::server

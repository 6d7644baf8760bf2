// A form that is posted to /v1/api/sql: keeps its fields, writes its files to the temporary
// directory, and at its end has the files stored and the statement run (docs/files.md).
#pragma once

#include <memory>
#include <string_view>

#include "engine/sql_service.h"
#include "routes/route_deps.h"
#include "server/body_stream.h"

namespace kalamdb::server {

// `service` is null if the server stores no files. `caller` is a request in which only the sender
// is filled in. `most_text` limits the bytes of the form that are not the content of a file. Only a
// form with files may outlast its token.
std::unique_ptr<BodyReader> MakeSqlFormReader(ServerContext* context,
                                              const engine::FileService* service,
                                              std::string_view content_type,
                                              engine::SqlRequest caller, int64_t started_micros,
                                              size_t most_text,
                                              int64_t token_expires_seconds = INT64_MAX);

}  // namespace kalamdb::server

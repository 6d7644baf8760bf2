// The job that enters the rows of a table into an index that is being built.
#pragma once

#include <string>

#include "ddl/deps.h"
#include "jobs/jobs.h"

namespace kalamdb::ddl {

jobs::JobType IndexType(const Deps& deps);

// `is_new`: the index has never been complete. It is removed if the job is killed, because half of a
// unique index would look like a constraint and let duplicates in.
jobs::JobRequest JobFor(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                        bool is_new);
// That removal, for the parameters of a killed job. It may be repeated. Takes the catalog's lock.
Status RemoveNewIndex(const Deps& deps, std::string_view parameters);

// The id of the job that builds the index. The caller holds the catalog's lock.
Result<std::string> JobThatBuilds(const Deps& deps, const catalog::TableInfo& table,
                                  const catalog::IndexInfo& index);

}  // namespace kalamdb::ddl

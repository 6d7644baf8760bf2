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

// The id of the job that builds one of the table's indexes. The caller holds the catalog's lock.
Result<std::string> JobThatBuilds(const Deps& deps, const catalog::TableInfo& table,
                                  const catalog::IndexInfo& index);

}  // namespace kalamdb::ddl

// Checks a copy of another node's data before it replaces this node's (cluster/store_copy.h), so
// that damage on one disk does not spread to the others.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "base/logging.h"
#include "base/status.h"
#include "storage/data_directory.h"

namespace kalamdb::cluster {

// Writes another version of a file to `to`. `path` is below the storage `local`, and `size` is the
// size that the file should have. kStorage and kInvalidOperation end the repair; after any other
// error the next source is tried.
using FileSource =
    std::function<Status(const std::string& path, uint64_t size, const std::string& to)>;

// kCorruption: the copied store or log is damaged. For a segment or uploaded file that is missing
// or damaged it tries the `sources` in order. If none has a good one, it only logs an error,
// because the cluster is safer with this node than without it.
Status CheckAndRepairCopy(const storage::DataDirectory& copy, std::span<const FileSource> sources,
                          Logger* log);

}  // namespace kalamdb::cluster

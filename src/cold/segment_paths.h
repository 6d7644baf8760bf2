// Where the segments of one owner's part of a table are, below the base directory of their storage.
#pragma once

#include <string>
#include <string_view>

#include "catalog/catalog.h"
#include "catalog/table.h"

namespace kalamdb::cold {

// The storage's template with its placeholders filled in, and the table's id behind it; the owner
// follows again unless the template ends with a directory of that name. No two parts ever share a
// directory, whatever they are called. `owner` is empty for SHARED tables.
std::string SegmentDirectory(const catalog::StorageInfo& storage, const catalog::TableInfo& table,
                             std::string_view owner, int shard);
// Appends a name to a path, escaping the characters that are special to a file system. Different
// names never give the same result. A long name is split into nested directories.
void AppendPathName(std::string_view name, std::string* path);
// 48 random bits as text, which keep a name apart from those of other leaders and other attempts.
std::string NewFileMark();
// "batch-7.parquet", or "batch-7-<writer>.parquet".
std::string SegmentFileName(uint64_t number, std::string_view writer);

}  // namespace kalamdb::cold

// Lists the segments of an owner's part of a table as JSON: for system.manifest, and as
// manifest.json beside the segments for external readers. The server itself never reads that file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "catalog/table.h"
#include "cold/segment.h"

namespace kalamdb::cold {

// `segments`: all of the part, at least one.
std::string ManifestJson(const catalog::TableInfo& table, std::string_view owner,
                         const std::vector<Segment>& segments);

inline constexpr const char* kManifestName = "manifest.json";

}  // namespace kalamdb::cold

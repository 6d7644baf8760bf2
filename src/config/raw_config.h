// The steps that make a ServerConfig, and what they share. Private to this room.
#pragma once

#include <map>
#include <string>

#include "base/ascii.h"
#include "config/config.h"
#include "config/section.h"

namespace kalamdb::config {

struct RawConfig {
  ServerConfig server;
  Notes notes;
};

using Environment = std::map<std::string, std::string>;

// Reads the file's sections into `raw`. An error's message holds only the reason.
Status ReadFile(toml::table table, RawConfig* raw);
Status ApplyEnvironment(const Environment& environment, RawConfig* raw);
// Checks every rule that makes the server refuse to start; may add warnings and normalise values.
Status Validate(RawConfig* raw);
// Derives the figures that bound memory from memory.budget.
Status ShareOutMemory(RawConfig* raw);
// "64MiB", "1 GB", "4096".
Result<uint64_t> ParseSize(std::string_view text);

// A comma-separated list, items trimmed, empty ones dropped.
std::vector<std::string> SplitList(std::string_view text);

// The host of "https://host:port/path"; brackets of an IPv6 literal stay.
std::string_view HostOf(std::string_view origin);

}  // namespace kalamdb::config

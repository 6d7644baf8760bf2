// The options of server.toml. One table serves the file, the environment, the warnings about
// options without effect, and system.settings. Private to this room.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/config.h"

namespace kalamdb::config {

inline constexpr int kMostIoThreads = 64;

// Seconds, hours and days stay far from overflow when rooms turn them into microseconds.
inline constexpr int64_t kMaxDuration = 3'155'760'000;  // 100 years of seconds

// An option that existing files have, and that changes nothing here. Any value is accepted; one
// that differs from `usual` gets a warning. system.settings lists the option unless `usual` is
// empty.
struct Ignored {
  std::string_view usual = {};
};

struct OptionTraits {
  // The bounds of a number, in addition to those of its type.
  int64_t least = 0, most = INT64_MAX;
  // Environment variables that override the file, separated by commas. The last one wins.
  std::string_view variables = {};
  bool secret = false;  // system.settings leaves it out
  enum class Form : uint8_t {
    kPlain,
    kSize,        // the file has a text such as "64MiB"
    kCommaList,   // the file has one text, with commas
    kOnUnlessNo,  // a variable switches it off only with false, 0 or no
    kNotEmptied,  // an empty variable leaves the file's value
  } form = Form::kPlain;
};

struct Option {
  std::string_view key;
  std::variant<Ignored, bool*, std::string*, std::vector<std::string>*, uint16_t*, int32_t*,
               uint32_t*, int64_t*, uint64_t*>
      value;
  std::string_view description;  // Ignored: why it has no effect
  OptionTraits traits = {};
};

// They point into `config`. The lists [[cluster.peers]] and [oauth] are read by hand
// (read_file.cc).
std::vector<Option> OptionsOf(ServerConfig* config);

// Records the value of an Ignored option and warns about it, unless it is the usual one. `name`:
// the key or variable that set it.
void NoteIgnored(const Option& option, std::string_view name, std::string value,
                 ServerConfig* config);

}  // namespace kalamdb::config

// The command line of kalamdb-server.
#pragma once

#include <string>

#include "base/status.h"

namespace kalamdb::server {

struct CommandLine {
  // The argument, ./server.toml, or server.toml beside the executable.
  std::string config_path;
  // A line goes here once requests are answered; for scripts that start the server.
  std::string ready_file;
  bool accept_lost_writes = false;  // StoreOptions::accept_lost_writes, for this start
  bool first_node = false;          // it begins a cluster, and joins none
  bool heap_profiles = false;       // base/heap_profile.h
  bool show_version = false;
  bool show_help = false;
};

Result<CommandLine> ParseCommandLine(int argc, char** argv);
std::string HelpText();

}  // namespace kalamdb::server

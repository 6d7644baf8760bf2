#include "assembly/options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <climits>

namespace kalamdb::server {

namespace {

std::string BesideExecutable(std::string_view name) {
  char path[PATH_MAX];
  const ssize_t n = readlink("/proc/self/exe", path, sizeof path);
  if (n <= 0) return std::string(name);
  const std::string_view exe(path, static_cast<size_t>(n));
  return fmt::format("{}/{}", exe.substr(0, exe.rfind('/')), name);
}

}  // namespace

std::string HelpText() {
  return "kalamdb-server [--config] [server.toml] [--ready-file FILE]\n"
         "                [--accept-lost-writes] [--first-node] [--heap-profiles] [--version] "
         "[--help]\n"
         "\n"
         "Without a path the configuration is ./server.toml, else server.toml beside the program.\n"
         "--ready-file: a line is written to FILE (a pipe will do) once requests are answered.\n"
         "--accept-lost-writes: start although a log of answered writes is missing or damaged; "
         "they\n"
         "are lost. For one start, after reading docs/operations.md.\n"
         "--first-node: begins a new cluster. Without it a node that has no data waits for the\n"
         "others, and copies theirs.\n"
         "--heap-profiles: with an allocator that can tell which code takes the memory.\n";
}

Result<CommandLine> ParseCommandLine(int argc, char** argv) {
  CommandLine out;
  for (int i = 1; i < argc; ++i) {
    const std::string_view arg = argv[i];
    const auto value = [&](std::string* to) -> Status {
      if (i + 1 >= argc) return InvalidOperation(fmt::format("{} needs a value", arg));
      *to = argv[++i];
      return {};
    };
    // An empty path, as of a variable that is not set, must not start the server on other data.
    const auto set_config = [&](std::string_view path) -> Status {
      if (path.empty()) return InvalidOperation("the path of the configuration is empty");
      if (!out.config_path.empty())
        return InvalidOperation(fmt::format("one configuration file is enough: {}", path));
      out.config_path = path;
      return {};
    };
    if (arg == "--config") {
      std::string path;
      KDB_RETURN_IF_ERROR(value(&path));
      KDB_RETURN_IF_ERROR(set_config(path));
    } else if (arg == "--ready-file") {
      KDB_RETURN_IF_ERROR(value(&out.ready_file));
    } else if (arg == "--accept-lost-writes") {
      out.accept_lost_writes = true;
    } else if (arg == "--first-node") {
      out.first_node = true;
    } else if (arg == "--heap-profiles") {
      out.heap_profiles = true;
    } else if (arg == "--version") {
      out.show_version = true;
    } else if (arg == "--help" || arg == "-h") {
      out.show_help = true;
    } else if (arg.starts_with("--config=")) {
      KDB_RETURN_IF_ERROR(set_config(arg.substr(9)));
    } else if (arg.starts_with("-")) {
      return InvalidOperation(fmt::format("unknown option {}", arg));
    } else {
      KDB_RETURN_IF_ERROR(set_config(arg));
    }
  }
  if (out.config_path.empty()) {
    out.config_path =
        access("server.toml", R_OK) == 0 ? "server.toml" : BesideExecutable("server.toml");
  }
  return out;
}

}  // namespace kalamdb::server

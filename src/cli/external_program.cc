// The shell starts them as it would at a prompt: their Ctrl+C is their own.
#include "cli/external_program.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "base/descriptors.h"
#include "cli/user_files.h"
#include "client/mistakes.h"

extern char** environ;

namespace kalamdb::cli {
namespace {

// What a shell answers for a command that it cannot start.
constexpr int kNotFound = 127;
constexpr int kNotExecutable = 126;

// Waits for the end, and returns the exit status; `input` becomes its standard input.
int Run(const std::string& command, int input) {
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t actions;
  posix_spawnattr_init(&attributes);
  posix_spawn_file_actions_init(&actions);
  // The shell itself keeps Ctrl+C and others blocked.
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  if (input != STDIN_FILENO) posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  std::string text = command;
  std::string shell = "sh";
  std::string option = "-c";
  const std::array<char*, 4> arguments = {shell.data(), option.data(), text.data(), nullptr};
  pid_t child = 0;
  const int failed =
      posix_spawn(&child, "/bin/sh", &actions, &attributes, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (failed != 0) return kNotFound;
  int status = 0;
  while (waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return kNotFound;
  }
  // A signal, usually from Ctrl+C, counts as a failure.
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

std::string Chosen(std::initializer_list<const char*> variables, const char* otherwise) {
  for (const char* name : variables) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return otherwise;
}

}  // namespace

Result<std::string> OpenInEditor(std::string_view text) {
  // The name's end tells editors the language.
  constexpr int kSuffixBytes = 4;
  std::string path = Chosen({"TMPDIR"}, "/tmp") + "/kalam-XXXXXX.sql";
  const int fd = mkstemps(path.data(), kSuffixBytes);
  if (fd < 0) {
    return client::CannotWrite(path);
  }
  const bool written = WriteAll(fd, text);
  close(fd);
  const std::string editor = Chosen({"VISUAL", "EDITOR"}, "vi");
  Result<std::string> edited =
      written && Run(fmt::format("{} '{}'", editor, path), STDIN_FILENO) == 0
          ? ReadFile(path)
          : Status(ErrorCode::kInvalidInput, fmt::format("The editor '{}' failed", editor));
  unlink(path.c_str());
  return edited;
}

bool ShowInPager(std::string_view text) {
  const char* pager = std::getenv("PAGER");
  if (pager != nullptr && *pager == '\0') return false;
  // A file, not a pipe: nobody has to write while the pager is read.
  const int file = memfd_create("answer", MFD_CLOEXEC);
  if (file < 0) return false;
  int status = kNotFound;
  if (WriteAll(file, text) && lseek(file, 0, SEEK_SET) == 0) {
    status = Run(pager != nullptr ? pager
                                  : "command -v less >/dev/null || exit 127; "
                                    "LESS=\"${LESS--RFX}\" exec less",
                 file);
  }
  close(file);
  return status != kNotFound && status != kNotExecutable;
}

}  // namespace kalamdb::cli

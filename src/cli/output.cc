// Standard output is for answers, standard error for what went wrong.
#include "cli/output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/characters.h"
#include "base/whole_number.h"
#include "cli/external_program.h"
#include "cli/terminal.h"
#include "client/json.h"
#include "client/mistakes.h"
#include "console/display_width.h"

namespace kalamdb::cli {
namespace {

bool Write(FILE* stream, std::string_view text) {
  errno = 0;
  return std::fwrite(text.data(), 1, text.size(), stream) == text.size() &&
         std::fflush(stream) == 0 && std::ferror(stream) == 0;
}

Status WriteFailed(std::string_view where) {
  const Status failed =
      client::CannotWrite(where, errno == 0 ? "some of it is lost" : std::strerror(errno));
  return {failed.code(), std::string(failed.message()), Reason::kOutputLost};
}

// Opening such a path would empty the file that the caller has redirected it to.
std::optional<int> DescriptorNamedBy(std::string_view path) {
  if (path == "/dev/stdout") return STDOUT_FILENO;
  if (path == "/dev/stderr") return STDERR_FILENO;
  for (const std::string_view directory : {"/dev/fd/", "/proc/self/fd/"}) {
    if (path.starts_with(directory)) return ParseWhole<int>(path.substr(directory.size()));
  }
  return std::nullopt;
}

// Only the descriptors that the program has inherited lack FD_CLOEXEC. The others are its own.
int DuplicateInherited(int fd) {
  if (fcntl(fd, F_GETFD) == 0) return fcntl(fd, F_DUPFD_CLOEXEC, 0);
  errno = EBADF;
  return -1;
}

// Keeps the former content if the disk has no room for `bytes`.
bool MakeEmpty(int fd, size_t bytes) {
  struct stat about{};
  if (fstat(fd, &about) != 0) return false;
  if (!S_ISREG(about.st_mode)) return true;
  if (bytes != 0 && fallocate(fd, 0, 0, static_cast<off_t>(bytes)) != 0 &&
      (errno == ENOSPC || errno == EDQUOT || errno == EFBIG)) {
    const int refusal = errno;
    if (ftruncate(fd, about.st_size) == 0) errno = refusal;
    return false;
  }
  return ftruncate(fd, 0) == 0;
}

// The caller closes the file.
Result<FILE*> OpenEmptied(const std::string& path, size_t bytes) {
  const std::optional<int> given = DescriptorNamedBy(path);
  const int fd =
      given ? DuplicateInherited(*given) : open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
  if (fd < 0) return WriteFailed(path);
  FILE* const file = given || MakeEmpty(fd, bytes) ? fdopen(fd, "w") : nullptr;
  if (file != nullptr) return file;
  Status failed = WriteFailed(path);
  close(fd);
  return failed;
}

}  // namespace

Status Output::WriteTo(const std::string& path) {
  file_.reset();
  if (path.empty()) return Status::Ok();
  KDB_ASSIGN_OR_RETURN(FILE* const file, OpenEmptied(path, 0));
  file_.reset(file, std::fclose);
  return Status::Ok();
}

Status OverwriteFile(const std::string& path, std::string_view text) {
  KDB_ASSIGN_OR_RETURN(FILE* const file, OpenEmptied(path, text.size()));
  const Status written = Write(file, text) ? Status::Ok() : WriteFailed(path);
  // A network file system may report a failed write only now.
  return std::fclose(file) == 0 || !written.ok() ? written : WriteFailed(path);
}

Status Output::WriteAnswer(std::string_view text) const {
  if (file_ != nullptr)
    return Write(file_.get(), text) ? Status::Ok() : WriteFailed("the file of \\o");
  const auto lines = static_cast<size_t>(std::count(text.begin(), text.end(), '\n'));
  if (paging_ && lines >= TerminalHeight() && ShowInPager(console::Printable(text)))
    return Status::Ok();
  return WriteStandardOutput(text);
}

Status WriteStandardOutput(std::string_view text) {
  const bool written =
      OutputIsTerminal() ? Write(stdout, console::Printable(text)) : Write(stdout, text);
  return written ? Status::Ok() : WriteFailed("standard output");
}

Status Output::Print(const client::SqlReply& reply, const std::string& user) const {
  if (reply.ok()) {
    console::RenderOptions options{format_, timestamps_};
    options.width = expanded_ ? 1 : file_ != nullptr ? kUnlimitedWidth : TerminalWidth();
    options.timing = timing_;
    options.user = user;
    KDB_RETURN_IF_ERROR(WriteAnswer(console::RenderReply(reply, options)));
    for (const client::SqlResult& result : reply.results) {
      // A table says so itself.
      if (!result.truncated || format_ == console::OutputFormat::kTable) continue;
      PrintDiagnostic(fmt::format("Warning: a limit of the server has cut the answer after {} rows",
                                  result.row_count));
    }
    return Status::Ok();
  }
  if (reply.http_status >= 400 && reply.http_status < 500) return reply.ToStatus();
  if (format_ == console::OutputFormat::kJsonLines) return reply.ToStatus();
  if (format_ == console::OutputFormat::kJson) {
    KDB_RETURN_IF_ERROR(WriteStandardOutput(client::PrettyJson(reply.Document()) + "\n"));
    return Reported();
  }
  std::string text = fmt::format("{}: {}\n", Red("ERROR " + reply.error->code),
                                 console::Printable(reply.error->message));
  if (!reply.error->details.empty()) {
    // They end with the statement, which may be a load of megabytes.
    constexpr size_t kMostShown = 1000;
    const std::string_view details = reply.error->details;
    text += fmt::format("Details: {}{}\n", console::Printable(CutAtCharacter(details, kMostShown)),
                        details.size() > kMostShown ? " ..." : "");
  }
  if (!reply.error->excerpt.empty()) text += reply.error->excerpt + "\n";
  Write(stderr, text);
  return Reported();
}

void Output::PrintError(const Status& status) const {
  if (status.ok() || status.reason() == Reason::kReported) return;
  PrintDiagnostic(fmt::format("Error: {}", status.message()));
}

void Output::PrintTypedError(const Status& status) const {
  if (status.ok() || status.reason() == Reason::kReported) return;
  Write(stderr, Red(fmt::format("✗ {}", status.message())) + "\n");
}

void Output::PrintNote(std::string_view line) const {
  Write(format_ == console::OutputFormat::kTable ? stdout : stderr,
        console::Printable(line) + "\n");
}

std::string Output::Red(std::string_view text) const {
  const std::string shown = console::Printable(text);
  return color_ ? fmt::format("\x1b[31m{}\x1b[0m", shown) : shown;
}

void PrintLine(std::string_view line) { Write(stdout, console::Printable(line) + "\n"); }

void PrintDiagnostic(std::string_view line) { Write(stderr, console::Printable(line) + "\n"); }

}  // namespace kalamdb::cli

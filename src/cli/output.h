// What the command line prints, and where. Messages quote what servers and other users wrote, so
// every Print function escapes control characters. The Write functions do so at a terminal, and
// send files and pipes their bytes as they are.
#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "client/sql_reply.h"
#include "console/render.h"

namespace kalamdb::cli {

class Output {
 public:
  Output(console::OutputFormat format, bool color, client::TimestampFormat timestamps)
      : format_(format), color_(color), timestamps_(timestamps) {}

  [[nodiscard]] console::OutputFormat format() const { return format_; }
  void set_format(console::OutputFormat format) { format_ = format; }
  [[nodiscard]] bool color() const { return color_; }
  // Rows as lists of their columns, also where a table would fit.
  void set_expanded(bool expanded) { expanded_ = expanded; }
  [[nodiscard]] bool expanded() const { return expanded_; }

  // "Took:" behind tables.
  void set_timing(bool timing) { timing_ = timing; }
  [[nodiscard]] bool timing() const { return timing_; }
  // Answers that are longer than the terminal open the pager.
  void set_paging(bool paging) { paging_ = paging; }
  // Answers go into this file from now on, and to standard output again when `path` is empty.
  Status WriteTo(const std::string& path);

  // Prints a reply. A refusal (HTTP 4xx) becomes the returned error and nothing is printed; an
  // error inside another reply is printed where the rows would be and returned as Reported().
  // `user` is the user who is logged in; "As:" is printed only for other users.
  Status Print(const client::SqlReply& reply, const std::string& user = {}) const;
  // "Error: ..." on standard error, with the multi-line text as it is. Nothing for what has been
  // reported already.
  void PrintError(const Status& status) const;
  // The same in the interactive shell: "✗ ..." in red.
  void PrintTypedError(const Status& status) const;
  // A line for people: standard output, or standard error when that carries JSON or CSV.
  void PrintNote(std::string_view line) const;
  // `text`, escaped, in red when colours are on. It is for the Write functions.
  [[nodiscard]] std::string Red(std::string_view text) const;

  // A failure that the user has been told of already.
  static Status Reported() { return {ErrorCode::kInternal, "reported", Reason::kReported}; }
  // To where answers go: a file, the pager when it is longer than the terminal, or standard output.
  [[nodiscard]] Status WriteAnswer(std::string_view text) const;

 private:
  console::OutputFormat format_;
  bool color_;
  bool expanded_ = false;
  bool timing_ = true;
  bool paging_ = false;
  std::shared_ptr<FILE> file_;  // of WriteTo()
  client::TimestampFormat timestamps_;
};

// If the disk has no room for `text`, the file stays as it was, where its file system can tell so.
Status OverwriteFile(const std::string& path, std::string_view text);
// Writes and flushes. It also fails if an earlier write to standard output has failed.
Status WriteStandardOutput(std::string_view text);
// A line for people on standard output. The program reports a failure when it ends.
void PrintLine(std::string_view line);
// A line for people on standard error.
void PrintDiagnostic(std::string_view line);

}  // namespace kalamdb::cli

// Prints the findings of `kalam doctor` as they are made, each with what to do about it.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cli/output.h"

namespace kalamdb::cli {

class Report {
 public:
  explicit Report(const Output& output) : output_(output) {}

  void Part(std::string_view name) { PrintLine(fmt::format("\n{}", name)); }
  void Good(std::string_view what) { PrintLine(fmt::format("  ✓ {}", what)); }
  // It works, and should be looked at.
  void Note(std::string_view what, std::string_view advice = {}) {
    ++notes_;
    Print("!", what, advice);
  }
  void Bad(std::string_view what, std::string_view advice) {
    ++problems_;
    Print(output_.Red("✗"), what, advice);
  }
  // False when this subject was reported before: files and server may tell of the same thing.
  bool IsNew(std::string subject) { return subjects_.insert(std::move(subject)).second; }
  // What the last line says when nothing is broken but there are notes.
  void set_verdict(std::string_view verdict) { verdict_ = verdict; }
  [[nodiscard]] std::string_view verdict() const { return verdict_; }
  [[nodiscard]] int problems() const { return problems_; }
  [[nodiscard]] int notes() const { return notes_; }

 private:
  static void Print(std::string_view sign, std::string_view what, std::string_view advice) {
    std::fputs(fmt::format("  {} ", sign).c_str(), stdout);  // it may have a colour
    PrintLine(what);
    if (!advice.empty()) PrintLine(fmt::format("      {}", advice));
  }

  const Output& output_;
  std::set<std::string> subjects_;
  int problems_ = 0;
  int notes_ = 0;
  std::string_view verdict_ = "The server answers. Check the lines that are marked with !.";
};

}  // namespace kalamdb::cli

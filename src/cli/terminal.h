// Properties of the terminal, and prompts for the user.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/descriptors.h"

namespace kalamdb::cli {

bool InputIsTerminal();
bool OutputIsTerminal();
bool ErrorIsTerminal();
// Output to files and pipes is never cut to a width.
constexpr size_t kUnlimitedWidth = 1u << 30;
// Columns of the terminal, or COLUMNS, or 80 for a terminal that does not tell; no bound for files
// and pipes.
size_t TerminalWidth();
// Rows of the terminal, 24 when it does not tell.
size_t TerminalHeight();
// The terminal understands escape sequences that move the cursor.
bool TerminalHasCursor();

// From now on a signal that ends the program first puts the terminal's settings back as they are
// now. Does nothing when standard input is no terminal.
void RestoreTerminalOnSignals();
// While `editing` is set, such a signal also resets the terminal modes that the editor switched on.
void SetEditing(bool editing);

// One line from the terminal, without its line end; nullopt at the end of input.
std::optional<std::string> AskLine(std::string_view prompt);
// The same without showing what is typed.
std::optional<std::string> AskPassword(std::string_view prompt);

// Turns signals into a readable descriptor while it lives. When two queues wait for the same
// signal, the first to call Take gets it.
class SignalQueue {
 public:
  explicit SignalQueue(std::initializer_list<int> signals);
  ~SignalQueue();
  SignalQueue(const SignalQueue&) = delete;
  SignalQueue& operator=(const SignalQueue&) = delete;
  [[nodiscard]] int fd() const { return fd_.fd(); }
  // The next one that has been signalled, 0 when there is none.
  int Take();

 private:
  FileDescriptor fd_;
  sigset_t before_;
};

// Ctrl+C.
class InterruptSignal {
 public:
  InterruptSignal() : queue_({SIGINT}) {}
  [[nodiscard]] int fd() const { return queue_.fd(); }
  // Takes what has been signalled; true when there was something.
  bool Take();

 private:
  SignalQueue queue_;
};

// While it lives, a read of standard input fails with EAGAIN instead of waiting. Ctrl+C discards
// the input that poll() has just reported, and a waiting read would not notice the interrupt.
class UnblockedInput {
 public:
  UnblockedInput();
  ~UnblockedInput();
  UnblockedInput(const UnblockedInput&) = delete;
  UnblockedInput& operator=(const UnblockedInput&) = delete;

 private:
  const int flags_;
};
// One such read.
ssize_t ReadWaitingByte(char* byte);

// Single keys instead of lines from standard input, without echo, while it lives; does nothing when
// that is no terminal.
class KeyInput {
 public:
  KeyInput();
  ~KeyInput();
  KeyInput(const KeyInput&) = delete;
  KeyInput& operator=(const KeyInput&) = delete;
  [[nodiscard]] bool active() const { return active_; }

 private:
  struct Saved;
  std::unique_ptr<Saved> saved_;
  bool active_ = false;
};

}  // namespace kalamdb::cli

// Follows a session from outside, by the types and lengths of its messages, to tell when it is idle.
// It keeps no body.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace kalamdb::postgres {

// It begins behind the start-up message. Bytes may come in any pieces.
class Conversation {
 public:
  void FromClient(std::string_view bytes);
  void FromServer(std::string_view bytes);

  [[nodiscard]] bool logged_in() const { return logged_in_; }
  // Whether the client would read an error now as the reason why its connection ends.
  [[nodiscard]] bool takes_error() const { return !after_error_ && server_.between_messages(); }
  // Whether the server has also answered all that could change data. It may be false for an idle
  // session: the server skips some messages without an answer, such as a Query after an error.
  [[nodiscard]] bool idle() const { return takes_error() && owed_ == 0 && !executes_; }

 private:
  class Direction {
   public:
    // Consumes `bytes` up to the end of a message, and returns its type. Nothing: all are consumed.
    std::optional<char> Next(std::string_view* bytes);
    [[nodiscard]] bool between_messages() const { return head_bytes_ == 0; }

   private:
    char head_[5] = {};  // the type and the length of the current message
    uint8_t head_bytes_ = 0;
    uint32_t missing_ = 0;  // of its body
  };

  Direction client_, server_;
  uint64_t owed_ = 1;         // ReadyForQuery messages; the first one ends the login
  uint64_t syncs_ = 0;        // since the last statement
  bool extended_ = false;     // that statement was an Execute
  bool takes_rows_ = false;   // the server has begun a COPY from the client
  bool executes_ = false;     // an Execute has no Sync behind it yet
  bool after_error_ = false;  // the server's last message was one, perhaps its own goodbye
  bool logged_in_ = false;
};

}  // namespace kalamdb::postgres

// Messages of PostgreSQL's protocol 3: reading those of clients, writing ours.
//
// Behind the start-up message each is one byte of type, four of length (that count themselves) and
// the body. Numbers are big-endian, texts end with a zero byte.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"

namespace kalamdb::postgres {

// Reads a body. A read past the end fails, and so do all later ones: check ok() after the last.
class MessageReader {
 public:
  explicit MessageReader(std::string_view body) : rest_(body) {}
  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] bool empty() const { return rest_.empty(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  char Byte();
  int16_t Int16();
  int32_t Int32();
  std::string_view Text();
  std::string_view Bytes(size_t n);
  // A length and so many bytes; nothing: NULL.
  std::optional<std::string_view> Field();

 private:
  std::string_view rest_;
  bool ok_ = true;
};

// The body of Describe and Close. Nothing: it is malformed.
struct Target {
  char kind;  // 'S': a statement; 'P': a portal
  std::string_view name;
};
std::optional<Target> ReadTarget(MessageReader* in);

// Whether `unread`, which begins with a message, leads to a Sync through nothing but a few short
// Flush and Close messages. After a Flush the client may be waiting, so the answer is then known.
enum class Sync : uint8_t { kComesNext, kDoesNot, kNotKnownYet };
Sync LookForSync(std::string_view unread);

// While it lives, a message of that type grows at the end of `out`.
class MessageWriter {
 public:
  MessageWriter(std::string* out, char type) : out_(*out), begin_(out->size() + 1) {
    out_ += type;
    out_.append(4, '\0');
  }
  ~MessageWriter() {
    StoreFixed(out_.data() + begin_, std::byteswap(static_cast<uint32_t>(out_.size() - begin_)));
  }
  MessageWriter(const MessageWriter&) = delete;
  MessageWriter& operator=(const MessageWriter&) = delete;

  MessageWriter& Byte(char value) {
    out_ += value;
    return *this;
  }
  MessageWriter& Int16(int value) {
    AppendFixed(&out_, std::byteswap(static_cast<uint16_t>(value)));
    return *this;
  }
  MessageWriter& Int32(int64_t value) {
    AppendBigEndian32(&out_, static_cast<uint32_t>(value));
    return *this;
  }
  MessageWriter& Text(std::string_view value) {
    out_.append(value.substr(0, value.find('\0')));
    out_ += '\0';
    return *this;
  }
  MessageWriter& Raw(std::string_view bytes) {
    out_ += bytes;
    return *this;
  }

 private:
  std::string& out_;
  const size_t begin_;
};

// The first message of a client. It has no type byte.
struct StartUp {
  enum class Kind : uint8_t { kSession, kEncrypt, kEncryptGss, kCancel } kind = Kind::kSession;
  int32_t version = 0;  // kSession: major << 16 | minor
  std::string user, database;
  std::vector<std::pair<std::string, std::string>> settings;  // others
  std::vector<std::string> unknown_options;                   // of the protocol: "_pq_..."
  uint32_t process = 0, secret = 0;                           // kCancel
};
inline constexpr size_t kMaxStartUp = 10'000;
// Its body, behind the length.
Result<StartUp> ReadStartUp(std::string_view body);

// 'P'
struct Parse {
  std::string_view name, sql;
  std::vector<int32_t> types;  // of the first parameters; 0: not said
};
Result<Parse> ReadParse(std::string_view body);

// 'B'. Formats: 0 text, 1 binary; none: all text; one: of all.
struct Bind {
  using Value = std::optional<std::string_view>;  // nothing: NULL
  std::string_view portal, statement;
  std::vector<int16_t> formats;
  std::vector<Value> values;
  std::vector<int16_t> result_formats;
};
Result<Bind> ReadBind(std::string_view body);
bool IsBinary(const std::vector<int16_t>& formats, size_t i);

}  // namespace kalamdb::postgres

// The values of the live protocol (docs/websocket.md) that pass between a connection and its
// session. WebSockets, server-sent events and PostgreSQL's LISTEN all use them, so none of these
// writes a message for the session to parse, or searches the bytes of one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ascii.h"
#include "sql/names.h"

namespace kalamdb::live {

enum class Serialization : uint8_t { kJson, kMsgpack };
inline constexpr size_t kSerializations = 2;

// What a client negotiates when it authenticates.
struct Encoding {
  Serialization serialization = Serialization::kJson;
  bool gzip = false;
};

struct SnapshotOptions {
  std::optional<uint32_t> batch_size;
  std::optional<uint32_t> last_rows;
  std::optional<int64_t> from;

  bool operator==(const SnapshotOptions&) const = default;
  // A client may ask for more than any page can have.
  void SetBatchSize(uint64_t rows) {
    batch_size = static_cast<uint32_t>(std::min<uint64_t>(rows, UINT32_MAX));
  }
  // 0 asks for an empty snapshot, but must not make a resume skip changes.
  [[nodiscard]] uint32_t page_rows() const {
    constexpr uint32_t kUsualRows = 1000;
    return from && batch_size == 0u ? kUsualRows : batch_size.value_or(kUsualRows);
  }
};

// All texts are UTF-8.
struct SubscribeRequest {
  std::string id;
  std::string sql;
  std::optional<SnapshotOptions> options;  // none: changes only
  std::string default_ns;                  // of table names without one; may be empty
  bool replaces = false;                   // the client drops its rows at every acknowledgement

  // False: no namespace can have this name.
  [[nodiscard]] bool SetNamespace(std::string_view name) {
    if (name.size() > sql::kMaxNameLength || name.contains('\0')) return false;
    default_ns = AsciiLower(name);
    return true;
  }
  [[nodiscard]] bool resumes() const { return options && options->from; }
};

// Codes of errors that more than one file names.
inline constexpr std::string_view kUnauthorized = "UNAUTHORIZED";
inline constexpr std::string_view kResumeTooOld = "RESUME_TOO_OLD";  // load the rows anew
inline constexpr std::string_view kSubscriptionFailed = "SUBSCRIPTION_FAILED";
inline constexpr std::string_view kBatchFetchFailed = "BATCH_FETCH_FAILED";  // temporary
inline constexpr std::string_view kSubscriptionLimit = "SUBSCRIPTION_LIMIT_EXCEEDED";

// What a message of the type "error" says.
struct Refusal {
  std::string_view code;
  std::string message;

  // The messages of these codes begin with fixed words.
  static Refusal InvalidSql(std::string_view why) {
    return Of("INVALID_SQL", "Invalid SQL: ", why);
  }
  static Refusal Unsupported(std::string_view why) {
    return Of("UNSUPPORTED", "Invalid operation: ", why);
  }
  static Refusal Denied(std::string_view why) {
    return Of(kUnauthorized, "Permission denied: ", why);
  }
  static Refusal NoTable(std::string_view name) {
    return Of("NOT_FOUND", "Not found: Table not found: ", name);
  }
  static Refusal Failed(std::string_view why, std::string_view code = kSubscriptionFailed) {
    return Of(code, "Execution error: ", why);
  }

 private:
  [[gnu::cold, gnu::noinline]] static Refusal Of(std::string_view code, std::string words,
                                                 std::string_view why) {
    return {code, std::move(words.append(why))};
  }
};

using SharedBytes = std::shared_ptr<const std::string>;

// One message for the client: its bytes, and what a connection may need to know of them. The views
// and `error` end with the call that passes it.
struct ServerMessage {
  enum class Kind : uint8_t {
    kOther,  // of no subscription: authentication, pongs, topics
    kAck,    // the subscription has begun, or its whole answer comes again
    kPage,   // rows of its snapshot
    kChange,
    kColumns,  // later rows have other columns
    kReload,   // an error after which the subscription goes on
    kError,
  };
  Kind kind = Kind::kOther;
  std::string_view subscription_id;
  int64_t seq = 0;                 // kPage, kChange: the position that it brings; 0: none
  const Refusal* error = nullptr;  // kReload, kError

  // The bytes are head + body + tail. All receivers of a change share its body.
  bool binary = false;
  std::string head;
  SharedBytes body;  // may be null
  std::string tail;
};

}  // namespace kalamdb::live

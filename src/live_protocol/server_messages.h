// What clients get, in the serialization of their connection.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "live_protocol/wire_writer.h"

namespace kalamdb::live {

// ---- JSON whatever was negotiated

std::string AuthSuccess(std::string_view user, std::string_view role, Encoding encoding);
std::string AuthError(std::string_view message);
std::string ErrorMessage(std::string_view subscription_id, std::string_view code,
                         std::string_view message);

// ---- whole messages

// The default is that of a subscription without pages.
struct BatchControl {
  uint32_t batch_num = 0;
  bool has_more = false;
  std::optional<int64_t> last_seq;
};

// A column as a subscriber gets it.
struct ShownColumn {
  std::string name;
  DataType type;
  bool key = false;
  bool not_null = false;
  bool unique = false;
  bool operator==(const ShownColumn&) const = default;
};

struct PageRow {
  bool is_delete = false;
  int64_t seq = 0;       // as the client sees it in `encoded`
  std::string encoded;   // the row's map; for a delete its key and _seq
  std::string replaced;  // of an update: what it replaces, as a map; otherwise empty
};

// `replaces`: the rows that follow replace all that the client holds.
std::string AckMessage(Serialization serialization, std::string_view subscription_id,
                       const BatchControl& control, std::span<const ShownColumn> columns,
                       bool replaces);
// The columns of rows from here on, after the table got others.
std::string ColumnsMessage(Serialization serialization, std::string_view subscription_id,
                           std::span<const ShownColumn> columns);
// The rows of a page without its deletes. They are in `serialization` already.
std::string BatchMessage(Serialization serialization, std::string_view subscription_id,
                         std::span<const PageRow> rows, const BatchControl& control);

// ---- changes
//
// All receivers of one change share the body. The head or the tail names the subscription.
//
//   JSON         {"type":"change","subscription_id":"x"  ,"change_type":"insert","rows":[{...}]}
//                |-- head -----------------------------| |-- body -----------------------------|
//   MessagePack  {"type":"change","change_type":"insert","rows":[{...}],"subscription_id":  "x"}
//                |-- body ------------------------------------------------------------------| tail
//
// A MessagePack map begins with its number of members. Only the body knows that, so it comes first.

enum class ChangeType : uint8_t { kInsert, kUpdate, kDelete };

// A change without what names its receiver.
struct EncodedChange {
  int64_t seq;
  SharedBytes body;  // shared with other subscriptions
};

// Writes the body up to the place of its single row; for an update, of the new row.
void BeginChangeBody(std::string* out, Serialization serialization, ChangeType type);
// Between the new and the old row of an update.
void ContinueChangeBody(std::string* out, Serialization serialization);
void EndChangeBody(std::string* out, Serialization serialization);
// A body with rows that were encoded before; `replaced` only for updates.
std::string ChangeBody(Serialization serialization, ChangeType type, std::string_view row,
                       std::string_view replaced = {});

// The same with any number of rows. `has_more`: the next message belongs to the same run.
std::string ChangeBodyOfRows(Serialization serialization, ChangeType type,
                             const std::vector<std::string>& rows,
                             const std::vector<std::string>& old_values, bool has_more);

std::string ChangeHead(Serialization serialization, std::string_view subscription_id);
std::string ChangeTail(Serialization serialization, std::string_view subscription_id);

}  // namespace kalamdb::live

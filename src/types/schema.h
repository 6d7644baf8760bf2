// The shape of a table at one schema version.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "types/datum.h"

namespace kalamdb {

inline constexpr std::string_view kSeqColumn = "_seq";
inline constexpr std::string_view kDeletedColumn = "_deleted";
// The storage key of a table that declares no primary key, or one of several columns.
inline constexpr std::string_view kRowIdColumn = "_row_id";

// What happens to the rows that refer to a deleted row. kNothing: the delete is refused.
enum class OnDelete : uint8_t { kNothing = 0, kCascade = 1, kSetNull = 2 };

// The limit on the columns of a table (without system columns), and on the expressions of a select
// list or a row of VALUES. PostgreSQL has the same limit for tables.
inline constexpr size_t kMaxRowWidth = 1600;
// kInvalidSql when `what` ("A table", "A select list") has more.
Status CheckRowWidth(std::string_view what, size_t columns);

// GENERATED ... AS IDENTITY. kAlways: statements give the column no values of their own.
enum class Identity : uint8_t { kNone = 0, kByDefault = 1, kAlways = 2 };

struct ColumnDefault {
  enum class Kind : uint8_t { kNone = 0, kLiteral = 1, kFunction = 2 };
  enum class Function : uint8_t {
    kNow = 1,
    kSnowflakeId = 2,
    kUuidV7 = 3,
    kUlid = 4,
    kCurrentUser = 5,
    kRandomUuid = 6,
    kNextValue = 7  // of the sequence that `literal` names

  };
  Kind kind = Kind::kNone;
  Value literal;  // already of the column's type
  Function function = Function::kNow;

  [[nodiscard]] bool counts() const {
    return kind == Kind::kFunction && function == Function::kNextValue;
  }
};

struct Column {
  uint32_t id = 0;          // 1..n, never used again within a table
  uint32_t max_length = 0;  // characters of a VARCHAR(n); 0: any number
  std::string name;         // lower case
  DataType type;
  bool nullable = true;
  bool primary_key = false;  // the storage's; see catalog::TableInfo::IsInPrimaryKey
  ColumnDefault default_value;
  std::string comment;
  [[nodiscard]] bool is_system() const { return IsSystemName(name); }
  // Whether the server adds columns of such names, rather than the author of a table.
  static bool IsSystemName(std::string_view name) { return name.starts_with('_'); }
};

// kConstraintViolation: the value has more characters than the column takes.
Status CheckTextLength(const Column& column, const Datum& value);

// Immutable; shared between tables that look alike.
class Schema {
 public:
  // `columns` in ordinal order, the system columns `_seq` and `_deleted` among them.
  // `version` from 1.
  Schema(uint32_t version, std::vector<Column> columns);

  [[nodiscard]] uint32_t version() const { return version_; }
  [[nodiscard]] const std::vector<Column>& columns() const { return columns_; }
  [[nodiscard]] const Column& column(size_t ordinal) const { return columns_[ordinal]; }
  [[nodiscard]] size_t size() const { return columns_.size(); }
  // Position (0-based) of a column by its lower-case name.
  [[nodiscard]] std::optional<size_t> Find(std::string_view lower_name) const;
  [[nodiscard]] std::optional<size_t> FindById(uint32_t column_id) const;
  [[nodiscard]] std::optional<size_t> primary_key() const { return primary_key_; }
  // Whether a column has a max_length.
  [[nodiscard]] bool has_lengths() const { return has_lengths_; }
  // Whether a column is of the type FILE.
  [[nodiscard]] bool has_files() const { return has_files_; }
  // Ordinals of _seq and _deleted; size() in a schema without them.
  [[nodiscard]] size_t seq_ordinal() const { return seq_; }
  [[nodiscard]] size_t deleted_ordinal() const { return deleted_; }
  // The columns that rows store: all but _seq and _deleted, in ordinal order; `slot` is the index
  // into this list, and the place of the column in an encoded row.
  [[nodiscard]] const std::vector<uint16_t>& stored() const { return stored_; }
  // Slot of a stored column by ordinal, -1 for the others.
  [[nodiscard]] int slot(size_t ordinal) const { return slots_[ordinal]; }
  [[nodiscard]] size_t memory_bytes() const;

 private:
  uint32_t version_;
  bool has_lengths_ = false, has_files_ = false;
  std::vector<Column> columns_;
  std::vector<uint16_t> stored_;
  std::vector<int16_t> slots_;
  std::vector<uint16_t> by_id_;  // ordinals; empty in a schema with few columns
  std::optional<size_t> primary_key_;
  size_t seq_ = 0;
  size_t deleted_ = 0;
};
using SchemaPtr = std::shared_ptr<const Schema>;

}  // namespace kalamdb

// A table as the rest of the server sees it. Threads share it, and its definition never changes: a
// newer version replaces it, and flags it as stale.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "catalog/definition_memory.h"
#include "catalog/sequence.h"
#include "expr/expr.h"
#include "storage/keys.h"
#include "types/index_method.h"
#include "types/schema.h"
#include "types/vector_metric.h"

namespace kalamdb::catalog {

// The storage below the data path, which always exists.
inline constexpr std::string_view kLocalStorage = "local";

struct TableOptions {
  std::string storage_id{kLocalStorage};
  bool use_user_storage = false;
  uint32_t flush_rows = 0;                           // 0: not set
  uint32_t flush_interval_seconds = 0;               // 0: not set
  std::string compression = "snappy";                // only shown to clients; files always use zstd
  AccessLevel access_level = AccessLevel::kPrivate;  // SHARED only
  uint64_t ttl_seconds = 0;                          // STREAM only
  std::string eviction_strategy = "time_based";      // STREAM only
  uint64_t max_stream_size_bytes = 0;                // STREAM only
  // How long tombstones are kept; none: the server's setting applies.
  std::optional<uint32_t> deleted_retention_hours;

  // How long events stay visible. None means for ever, also when the time is too large for a clock.
  [[nodiscard]] std::optional<int64_t> ttl_millis() const {
    constexpr uint64_t kForever = 1'000'000'000'000;
    if (ttl_seconds == 0 || ttl_seconds >= kForever) return std::nullopt;
    return static_cast<int64_t>(ttl_seconds) * 1000;
  }
};

// An expression over a row, as it was written and as this version of the table reads it
// (Catalog::set_term_binder).
struct StoredExpr {
  std::string text;
  expr::ExprPtr expr;
  // Why `expr` is null: this program no longer accepts the stored text. Empty if `expr` is set.
  std::string failure = {};
  std::vector<uint32_t> ordinals = {};  // of the columns that `expr` reads, ascending

  // kInvalidOperation after a failure: nothing can be written that needs the expression.
  [[nodiscard]] Status CheckBound() const;
};

// Another order of a table's rows: by the values of some columns and expressions. Its entries are
// written in the commits of the rows (shard/index_entries.h).
struct IndexInfo {
  uint32_t number = 0;            // 1..n, never used again within a table
  std::string name;               // lower case; unique in its namespace, unless BelongsToReference
  std::vector<uint32_t> columns;  // ids; 0: the next one of `terms`
  std::vector<StoredExpr> terms;
  StoredExpr condition;     // it has only the rows for which this is true; no text: all
  bool unique = false;      // no two rows of an owner have the same values, unless one is NULL
  bool standalone = false;  // CREATE UNIQUE INDEX has made it: pg_catalog lists no constraint
  // Older rows are still being added to the index. Writes maintain it, but queries do not read it
  // yet.
  bool building = false;
  // When that ended (storage::Moment::sequence): a snapshot from before may lack entries. 0: before
  // this process began, or with the table. Not stored: no snapshot outlives the process.
  uint64_t ready_moment = 0;
  // The PRIMARY KEY of a table whose rows have an id of their own (kRowIdColumn). Unique, and no
  // column is NULL.
  bool primary = false;
  // A kVector index has a name and one column; the other fields above do not apply.
  IndexMethod method = IndexMethod::kOrdered;
  VectorMetric metric = VectorMetric::kCosine;
  // kText: the postings of neighbouring rows share an entry (postings.h).
  bool in_blocks = false;
  // kText, in blocks: postings name their rows by numbers, not by primary keys.
  bool numbered = false;
  // The family of the entries. kText: kPostings, unless it was made before format 5.
  storage::Family family = storage::Family::kSeqs;

  // Whether a scan can follow it.
  [[nodiscard]] bool orders_rows() const { return method == IndexMethod::kOrdered && readable(); }
  [[nodiscard]] bool readable() const { return !building && CheckBound().ok(); }
  // Checks all terms and the condition.
  [[nodiscard]] Status CheckBound() const;
  // Whether the index has no expressions and no condition, so that a constraint can rely on it.
  [[nodiscard]] bool plain() const { return terms.empty() && condition.text.empty(); }
  // The expression in place `i` of `columns`; null: that is a column.
  [[nodiscard]] const StoredExpr* TermAt(size_t i) const {
    if (columns[i] != 0) return nullptr;
    return &terms[static_cast<size_t>(
        std::count(columns.begin(), columns.begin() + static_cast<std::ptrdiff_t>(i), 0U))];
  }
};

// A condition that must not be false for any row; NULL passes.
struct CheckInfo {
  std::string name;  // lower case
  std::string text;  // SQL
  // Of a column's named type (TypeInfo): that type, as ns.name, and the column, which `text` calls
  // VALUE. Empty: it is of no type.
  std::string type, column = {};
};

// FOREIGN KEY: values of these columns are a key of a row of the same owner in another table,
// unless one of them is NULL.
struct ReferenceInfo {
  std::string name;               // lower case
  std::vector<uint32_t> columns;  // ids
  TableId table = 0;              // 0: this table itself
  uint32_t key = 0;               // number of the unique index there; 0: its storage key
  uint32_t entries = 0;           // number of the index here by which a key's referrers are found
  OnDelete on_delete = OnDelete::kNothing;

  bool operator==(const ReferenceInfo&) const = default;
};

// The other side: rows of `table` may name this table's.
struct ReferrerInfo {
  std::string name;
  TableId table = 0;              // 0: this table itself
  uint32_t entries = 0;           // as in ReferenceInfo
  std::vector<uint32_t> columns;  // ids of this table's, in the order of those entries
  OnDelete on_delete = OnDelete::kNothing;
};

// Which rows of a SHARED table the accounts of some roles may see or write.
struct PolicyInfo {
  enum class Command : uint8_t { kAll = 0, kSelect = 1, kInsert = 2, kUpdate = 3, kDelete = 4 };
  std::string name;  // lower case
  Command command = Command::kAll;
  bool for_users = true, for_services = true;
  // SQL over a row that is there, and over one that is written; empty: none given.
  std::string using_text, check_text;

  bool operator==(const PolicyInfo&) const = default;
};

// What happened to a row.
enum class Operation : uint8_t { kInsert = 0, kUpdate = 1, kDelete = 2 };
std::string_view OperationName(Operation operation);   // insert
std::string_view OperationTitle(Operation operation);  // Insert

// What a message holds of its row. kDiff is a name that clients know; it holds what kFull does.
enum class Payload : uint8_t { kFull = 0, kKey = 1, kDiff = 2 };
std::string_view PayloadName(Payload payload);

// One kind of change of the table's rows becomes messages of a topic (topic.h), in the commits of
// the rows (shard/topic_writer.h).
struct RouteInfo {
  std::string topic;
  // Of that topic; neither ever changes.
  TableId topic_id = 0;
  uint32_t partitions = 1;
  Operation operation = Operation::kInsert;
  Payload payload = Payload::kFull;
  StoredExpr filter;  // no text: all rows
};

// Data that a higher room derives from a table and keeps with it. Each version of the table starts
// without it.
class TableExtension {
 public:
  virtual ~TableExtension() = default;
};
using TableExtensionPtr = std::shared_ptr<const TableExtension>;

// What is known of one version of a table. A copy of a table is another version, so it starts with
// `kInitial` again.
template <typename T, auto kInitial>
class VersionState : public std::atomic<T> {
 public:
  VersionState() : std::atomic<T>(kInitial) {}
  VersionState(const VersionState&) : VersionState() {}
  VersionState& operator=(const VersionState&) { return *this; }
  using std::atomic<T>::operator=;
};

// Counts the commands that write to one version of a table, from the moment that somebody asks.
// Until then it costs the writer one load. A copy of a table starts anew.
class WriteWatch {
 public:
  // Two calls give the same number if the writer has taken no command between them.
  uint64_t WatchAndCount() { return state_.fetch_or(kWatched) | kWatched; }
  void NoteWrite() {
    if (state_.load() != 0) state_.fetch_add(kOneWrite);
  }

 private:
  static constexpr uint64_t kWatched = 1, kOneWrite = 2;
  VersionState<uint64_t, 0U> state_;
};

// The definition of a table without its columns. These take most of the time to decode, so a search
// through many tables reads only this part (Catalog::ForEachOutline).
struct TableOutline {
  TableId id = 0;
  std::string ns;
  std::string name;
  TableKind kind = TableKind::kShared;
  TableOptions options;
  int64_t created_millis = 0;
  std::string created_by;  // the account that may change it, whatever its role; empty: none
  TableId emptied_id = 0;  // the id that it had before TRUNCATE; 0: never emptied
  // Rows that a client saw under this name before this time may be others; 0: never. TRUNCATE and
  // RENAME set it, and so does a CREATE under a name that another table or view may have had.
  int64_t replaced_millis = 0;
  std::vector<IndexInfo> indexes;
  uint32_t last_index = 0;  // the highest number that one ever had
  std::vector<CheckInfo> checks;
  std::vector<ReferenceInfo> references;
  std::vector<ReferrerInfo> referrers;
  std::vector<ColumnSequence> sequences;  // at most one for a column
  std::vector<RouteInfo> routes;
  std::string comment;
  std::vector<PolicyInfo> policies;
  // Set for good by the table's first policy. Users and services then see only the rows that a
  // policy allows, so dropping the last policy hides all rows.
  bool row_security = false;
  // When the policies were changed last, or the table may have got new readers. It rises each time.
  int64_t policies_millis = 0;
  std::vector<uint32_t> policy_columns;  // ids of the columns that the policies read

  [[nodiscard]] std::string qualified() const { return ns + "." + name; }
  // A row that was seen before this time does not belong to this table.
  [[nodiscard]] int64_t rows_since_millis() const {
    return std::max(created_millis, replaced_millis);
  }
  // Null: there is none of that name.
  [[nodiscard]] const IndexInfo* FindIndex(std::string_view lower_name) const;
  // Null: the column with this id has none.
  [[nodiscard]] const ColumnSequence* SequenceOf(uint32_t column) const;
  [[nodiscard]] Identity IdentityOf(uint32_t column) const;
  // Whether a column owns the sequence or takes its default from it.
  [[nodiscard]] bool Uses(const SequenceInfo& sequence) const;
  // Whether a FOREIGN KEY needs the index, of this table or of one that refers to it.
  [[nodiscard]] bool IsNeededByReference(const IndexInfo& index) const;
  // Whether it belongs to a foreign key: it serves that key, and has its name.
  [[nodiscard]] bool BelongsToReference(const IndexInfo& index) const;
  // Null: the PRIMARY KEY is the column that the storage goes by, or there is none.
  [[nodiscard]] const IndexInfo* PrimaryIndex() const;
  // Ordered indexes with an expression or a condition.
  [[nodiscard]] size_t computed_indexes() const {
    return static_cast<size_t>(std::ranges::count_if(indexes, [](const IndexInfo& i) {
      return i.method == IndexMethod::kOrdered && !i.plain();
    }));
  }
  // The bytes that the writer may read to compute the index expressions of a row of this size.
  [[nodiscard]] size_t ComputedBytes(size_t row_bytes) const {
    return row_bytes * computed_indexes();
  }
  // The most messages that one change of a row becomes.
  [[nodiscard]] size_t messages_per_row() const {
    size_t by_operation[3] = {};
    for (const RouteInfo& route : routes) ++by_operation[static_cast<size_t>(route.operation)];
    return std::ranges::max(by_operation);
  }
  [[nodiscard]] bool UsesPostingsFamily() const {
    return std::ranges::contains(indexes, storage::Family::kPostings, &IndexInfo::family);
  }
  // Rows belong to users (USER, STREAM), or to nobody (SHARED).
  [[nodiscard]] bool owned() const {
    return kind == TableKind::kUser || kind == TableKind::kStream;
  }
  // Whether options.storage_id has to exist. Events never go to a storage.
  [[nodiscard]] bool needs_storage() const { return kind != TableKind::kStream; }
};

struct TableInfo : TableOutline {
  SchemaPtr schema;                 // the current version
  std::vector<SchemaPtr> versions;  // versions[v - 1]; rows name the version that wrote them
  // When each version was made. If live queries cannot resume across a version, its time lies after
  // that of every earlier commit (catalog/resume_time.h).
  std::vector<int64_t> version_millis;
  mutable VersionState<TableExtensionPtr, nullptr> row_rules;  // scan/row_rules.h
  // Set by the commit thread once a DDL statement replaced or dropped this version: prepared
  // statements and commands that hold it prepare themselves again. There is at most one unflagged
  // TableInfo of a table.
  mutable VersionState<bool, false> stale;
  // The sequence number of a snapshot that has this version. Newer ones have it too, until the
  // table is stale.
  mutable VersionState<uint64_t, UINT64_MAX> known_since;
  mutable WriteWatch watch;
  // Only USER and STREAM tables have one: ordinary accounts can make no others.
  mutable DefinitionCharge charge;

  [[nodiscard]] bool IsStale() const { return stale.load(std::memory_order_acquire); }
  [[nodiscard]] const Schema* version(uint32_t v) const {
    return v >= 1 && v <= versions.size() ? versions[v - 1].get() : nullptr;
  }
  // What the definition takes, with all versions of its columns.
  [[nodiscard]] size_t memory_bytes() const;
  // An estimate of what `row_rules` takes in addition, once it is compiled.
  [[nodiscard]] size_t compiled_rule_bytes() const;
  [[nodiscard]] size_t full_bytes() const { return memory_bytes() + compiled_rule_bytes(); }
  // Checks the expressions of all indexes and routes.
  [[nodiscard]] Status CheckBound() const;
  // Null: there is no such column, or it has none.
  [[nodiscard]] const IndexInfo* VectorIndexOf(std::string_view column) const;
  // Ids of the columns of a unique index, by its number, or of the storage key (0).
  [[nodiscard]] std::vector<uint32_t> KeyColumns(uint32_t index_number) const;
  // Whether the column was declared as the PRIMARY KEY, or as a part of it.
  [[nodiscard]] bool IsInPrimaryKey(const Column& column) const;
  // Whether a write needs the old values of the row: those of indexed columns, of columns that
  // policies use, of columns that other tables refer to, of FILE columns, or for the message of a
  // later DELETE.
  [[nodiscard]] bool needs_old_values() const {
    return !indexes.empty() || row_security || !referrers.empty() || schema->has_files() ||
           std::ranges::contains(routes, Operation::kDelete, &RouteInfo::operation);
  }
  // What the writer looks up or writes for each row, the row itself included.
  [[nodiscard]] size_t writes_per_row() const {
    return 1 + indexes.size() + references.size() + referrers.size() + messages_per_row() +
           file_columns();
  }
  [[nodiscard]] size_t file_columns() const {
    if (!schema->has_files()) return 0;
    return static_cast<size_t>(std::ranges::count_if(
        schema->columns(), [](const Column& c) { return c.type.kind == TypeKind::kFile; }));
  }
};
using TablePtr = std::shared_ptr<const TableInfo>;

// JSON of system.schemas.options and system.schemas.columns (docs/sql.md, "System tables").
std::string OptionsJson(const TableInfo& table);
std::string ColumnsJson(const TableInfo& table, const Schema& schema);
std::string IndexesJson(const TableInfo& table);
std::string_view CommandName(PolicyInfo::Command command);  // as SQL has it
std::string_view RoleNames(const PolicyInfo& policy);       // as SQL has them
// "NOW()", "'x'", "5", "TRUE", "NULL" or nothing, as DESCRIBE prints defaults.
std::optional<std::string> DefaultText(const Column& column);

}  // namespace kalamdb::catalog

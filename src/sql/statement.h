// Every statement that the server knows, parsed. ParseStatement in parser.h makes them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "sql/ast.h"
#include "sql/dialect.h"
#include "types/index_method.h"
#include "types/schema.h"
#include "types/vector_metric.h"

namespace kalamdb::sql {

struct TableName {
  std::string schema;  // lower case; empty when unqualified
  std::string table;
};

struct CreateNamespace {
  std::string name;
  bool if_not_exists = false;
};
struct DropNamespace {
  std::string name;
  bool if_exists = false;
  bool cascade = false;
};
struct AlterNamespace {
  std::string name;
  std::vector<std::pair<std::string, std::string>> options;  // key, JSON text of the value
};
struct UseNamespace {
  std::string name;
};

// Nothing: the option was not given.
struct SequenceOptions {
  // Given without a number: NO MINVALUE, NO MAXVALUE, RESTART.
  struct Number {
    bool given = false;
    std::optional<int64_t> value;
  };
  std::optional<TypeKind> type;
  std::optional<int64_t> start, increment;
  Number min, max, restart;
  TableName name;                  // SEQUENCE NAME of an identity; no table: one is made
  std::optional<TableName> owner;  // OWNED BY; no table: NONE
  std::string owner_column;
};

struct ColumnSpec {
  std::string name;  // lower case
  DataType type;
  bool not_null = false;
  bool primary_key = false;
  ColumnDefault default_value;
  // A named type that has still to be looked up: until then `type` is kNull, and a default keeps
  // the type that it was written with. No table: it has none.
  TableName type_name = {};
  uint32_t type_offset = 0;  // where the type stands in the statement
  // SERIAL and IDENTITY in PostgreSQL's dialect: the column gets a sequence of its own.
  std::optional<SequenceOptions> sequence = {};
  Identity identity = Identity::kNone;
  uint32_t max_length = 0;  // as in Column
};
// "rows:N", "interval:S" or both; 0 = not given.
struct FlushPolicy {
  uint32_t rows = 0;
  uint32_t interval_seconds = 0;
};
struct CheckSpec {
  std::string name;  // empty: one is made
  std::string text;
  // Of a column's named type: that type, and the column, which `text` calls VALUE.
  std::string type = {}, column = {};
  std::string subject = {};  // the column that it was declared on; empty: a table constraint
};
struct IndexSpec {
  std::string name;                  // empty: one is made from table and columns
  std::vector<std::string> columns;  // empty: the next one of `expressions`
  bool unique = false;
  bool primary = false;  // the PRIMARY KEY, where that is no single column of CREATE TABLE
  std::vector<std::string> expressions = {};
  std::string condition = {};  // of a partial index
  bool of_reference = false;   // it has the name of a FOREIGN KEY, which counts within the table
  IndexMethod method = IndexMethod::kOrdered;
  VectorMetric metric = VectorMetric::kCosine;  // kVector
  bool standalone = false;                      // of CREATE UNIQUE INDEX, not of a constraint
};
// FOREIGN KEY (columns) REFERENCES table (referred)
struct ReferenceSpec {
  std::string name;  // empty: one is made
  std::vector<std::string> columns;
  TableName table;
  std::vector<std::string> referred;  // empty: its primary key
  OnDelete on_delete = OnDelete::kNothing;
  bool follows_updates = false;  // ON UPDATE CASCADE, SET NULL
};
struct CreateTable {
  TableName name;
  bool if_not_exists = false;
  TableKind kind = TableKind::kShared;
  std::vector<ColumnSpec> columns;  // user columns
  std::vector<IndexSpec> indexes;   // of UNIQUE, and a PRIMARY KEY of several columns
  std::vector<CheckSpec> checks;
  std::vector<ReferenceSpec> references;
  std::string storage_id = "local";
  bool use_user_storage = false;
  FlushPolicy flush_policy;
  std::optional<uint64_t> ttl_seconds;
  std::optional<AccessLevel> access_level;
  std::string compression = "snappy";
  std::string eviction_strategy = "time_based";
  uint64_t max_stream_size_bytes = 0;
  std::optional<uint32_t> deleted_retention_hours;
  // What was asked for and is accepted without effect (COLLATE, ...): the answer says so.
  std::vector<std::string> without_effect;
  std::vector<std::string>
      widened;  // columns that were declared narrower than the ids they generate
};
struct CreateIndex {
  TableName table;
  IndexSpec index;
  bool if_not_exists = false;
};
struct AddCheck {
  TableName table;
  CheckSpec check;
};
struct AddReference {
  TableName table;
  ReferenceSpec reference;
};
// Also of a constraint: then `table` is given.
struct DropIndex {
  std::string schema;  // lower case; empty when unqualified
  std::string table;   // empty: any of the namespace
  std::string name;
  bool if_exists = false;
  // ALTER TABLE names a vector index by its column: DROP INDEX may do so, DROP VECTOR INDEX does.
  enum class Naming : uint8_t { kName, kNameOrColumn, kColumn } naming = Naming::kName;
  bool only_constraints = false;  // DROP CONSTRAINT leaves alone what CREATE INDEX has made
  bool cascade = false;           // FOREIGN KEYs that refer to its key are dropped too
};
struct CreateView {
  TableName name;
  bool replace = false;
  std::vector<std::string> columns;  // may be empty
  std::string query;                 // text of the SELECT
};
struct DropView {
  TableName name;
  bool if_exists = false;
  bool cascade = false;  // views that read it are dropped too
};
enum class PolicyCommand : uint8_t { kAll, kSelect, kInsert, kUpdate, kDelete };
struct CreatePolicy {
  std::string name;
  TableName table;
  PolicyCommand command = PolicyCommand::kAll;
  bool for_users = true, for_services = true;
  std::string using_text, check_text;  // empty: not given
};
struct AlterPolicy {
  std::string name;
  TableName table;
  std::string new_name;                // empty: it keeps its name
  std::string using_text, check_text;  // empty: as it was
};
struct DropPolicy {
  std::string name;
  TableName table;
  bool if_exists = false;
};
// Also CREATE DOMAIN.
struct CreateType {
  TableName name;
  std::string definition;  // sql/named_type.h
};
struct AlterType {  // ADD VALUE
  TableName name;
  std::string value;
  std::string neighbour;  // the value that it is placed next to; empty: at the end
  bool before = false;
  bool if_not_exists = false;
};
struct DropType {
  TableName name;
  bool if_exists = false;
};
struct CreateSequence {
  TableName name;
  bool if_not_exists = false;
  SequenceOptions options;
};
struct AlterSequence {
  TableName name;
  bool if_exists = false;
  SequenceOptions options;
};
struct DropSequence {
  TableName name;
  bool if_exists = false;
  bool cascade = false;  // columns lose their default
};
// ALTER ... OWNER TO
struct ChangeOwner {
  enum class Of : uint8_t { kRelation, kType, kNamespace } of = Of::kRelation;
  TableName name;    // of a namespace: `table`
  std::string user;  // empty: CURRENT_USER
};

// The most tables in one DROP or TRUNCATE, and the most operations in one ALTER TABLE.
inline constexpr size_t kMaxDdlParts = 1000;

struct DropTable {
  std::vector<TableName> names;
  bool if_exists = false;
  bool cascade = false;  // other tables lose their FOREIGN KEYs to these
};
struct TruncateTable {
  std::vector<TableName> names;
  bool restart_identity = false;
  bool cascade = false;  // tables that refer to these are emptied too
};
struct AlterTable {
  TableName name;
  enum class Op : uint8_t {
    kAddColumn,
    kDropColumn,
    kModifyColumn,
    kSetNotNull,
    kDropNotNull,
    kSetDefault,
    kDropDefault,
    kRenameColumn,
    kRenameTable,
    kSetAccessLevel,
    kAddIdentity,
    kDropIdentity,
    kCommentOnColumn,
    kCommentOnTable
  } op = Op::kAddColumn;
  bool if_exists = false;  // IF EXISTS / IF NOT EXISTS of the operation
  ColumnSpec column;       // kAddColumn, kModifyColumn; .name for the others
  bool nullability_given = false;
  std::string new_name;  // kRenameColumn, kRenameTable
  AccessLevel access_level = AccessLevel::kPrivate;
  std::string text;        // the comment
  bool cascade = false;    // kDropColumn
  size_t constraints = 0;  // kAddColumn: how many of the next AlterSteps belong to the column
  std::vector<std::string> without_effect = {};  // clauses that were accepted and ignored
};
// An ALTER TABLE with IF EXISTS or with several operations. All take effect, or none.
struct AlterSteps {
  using Step = std::variant<AlterTable, CreateIndex, AddCheck, AddReference, DropIndex>;
  TableName table;
  bool if_exists = false;
  std::vector<Step> steps;
};
struct DescribeTable {
  TableName name;
};
struct ShowCreateTable {
  TableName name;
};
struct ShowTables {
  std::optional<std::string> ns;
};
struct ShowNamespaces {};
struct ShowStorages {};
struct ShowManifest {};
struct ShowStats {
  TableName name;
};
// Engine meta commands, admin only.
struct ShowColumns {
  TableName name;
};
struct DescribeColumns {  // DESCRIBE t / DESC t without TABLE
  TableName name;
};
struct ShowAll {};
struct SetOption {
  std::string name;
};
struct Explain {
  bool analyze = false;
  std::string query;  // text of the inner statement
};

struct CreateUser {
  std::string user;
  enum class Auth : uint8_t { kPassword, kOauth, kInternal } auth = Auth::kPassword;
  std::string secret;  // password or OAuth JSON
  Role role = Role::kUser;
  std::optional<std::string> email;
};
struct AlterUser {
  std::string user;
  enum class Change : uint8_t {
    kPassword,
    kRole,
    kEmail,
    kStorage,
    kLogout
  } change = Change::kPassword;
  std::string value;                  // password, e-mail or storage
  std::optional<std::string> former;  // the password that is replaced
  Role role = Role::kUser;
};
struct DropUser {
  std::string user;
  bool if_exists = false;
  bool cascade = false;  // with everything that the account owned
};

struct Begin {
  bool read_only = false;
};
struct Commit {};
struct Rollback {};
struct SetSavepoint {
  std::string name;
};
struct RollbackTo {  // a savepoint
  std::string name;
};
struct ReleaseSavepoint {
  std::string name;
};
struct KillTransaction {
  std::string id;
};
struct KillStatement {
  std::string id;
};

struct SubscribeTo {
  std::string query;  // SELECT text, table qualified as written
  TableName name;
  std::string options_json;  // {"batch_size":..}, empty: no OPTIONS clause
};
struct KillLiveQuery {
  std::string live_id;
};
struct KillJob {
  std::string job_id;
};

struct ClusterChange {
  enum class Kind : uint8_t { kLead, kRemove, kDrain, kSnapshot, kPurge };
  Kind kind = Kind::kLead;
  uint64_t node = 0;   // the node concerned; 0: any other node is to lead
  uint64_t upto = 0;   // of kPurge: an index of the log
  std::string action;  // its name in the answer
};

// Nothing: not given. An empty text is no value.
struct StorageSettings {
  std::optional<std::string> name, description, shared_template, user_template;
  std::optional<std::string> credentials_json, config_json;
};
struct CreateStorage {
  std::string id;
  std::string type;            // filesystem, s3, gcs, azure
  std::string base_directory;  // or s3://bucket/prefix
  std::string region;
  StorageSettings settings;
};
struct AlterStorage {
  std::string id;
  StorageSettings settings;
};
struct DropStorage {
  std::string id;
  bool if_exists = false;
};
struct CheckStorage {
  std::string id;
  bool extended = false;
};

// STORAGE FLUSH or STORAGE COMPACT.
enum class StorageWork : uint8_t { kFlush, kCompact };
struct StorageTable {
  StorageWork work = StorageWork::kFlush;
  TableName name;
};
struct StorageAll {
  StorageWork work = StorageWork::kFlush;
  std::optional<std::string> ns;
};

struct BackupDatabase {
  std::string directory;
};
struct RestoreDatabase {
  std::string directory;
};
struct ExportUserData {};
struct ShowExport {};

// Names of topics are kept as they were written. Nothing: the option was not given.
struct TopicOptions {
  using Limit = std::optional<int64_t>;  // nothing: NULL
  std::optional<Limit> retention_seconds, retention_max_bytes, max_deliveries;
  std::optional<std::string> dead_letter_topic;  // empty: NULL
};
struct CreateTopic {
  std::string topic;
  bool if_not_exists = false;
  uint64_t partitions = 1;
  TopicOptions options;
};
struct AlterTopic {
  std::string topic;
  TopicOptions options;
};
// ALTER TOPIC ... ADD SOURCE, or REMOVE SOURCE.
struct ChangeTopicSource {
  enum class Operation : uint8_t { kInsert, kUpdate, kDelete };
  enum class Payload : uint8_t { kFull, kKey, kDiff };
  std::string topic;
  bool removes = false;
  TableName table;
  Operation operation = Operation::kInsert;
  Payload payload = Payload::kFull;
  std::string filter;  // empty: none
};
// DROP TOPIC, or CLEAR TOPIC.
struct ClearTopic {
  std::string topic;
  bool drops = false;
  bool if_exists = false;
};
struct Consume {
  enum class From : uint8_t { kLatest, kEarliest, kOffset };
  std::string topic;
  std::string group;                      // empty: none
  std::optional<uint32_t> partition = 0;  // nothing: ANY
  From from = From::kLatest;
  int64_t offset = 0;
  int64_t limit = 100;
  bool ordered = false;
};
struct Ack {
  std::string topic, group;
  uint32_t partition = 0;
  int64_t first = 0, upto = 0;  // without FROM OFFSET they are the same
};
struct ResetGroup {
  std::string topic, group;
  uint32_t partition = 0;
  int64_t next = 0;
};
struct DropGroup {
  std::string topic, group;
};

// Known to the dialect, not built yet: refused with NotImplemented naming `what`.
struct Unsupported {
  std::string what;  // "CREATE FUNCTION", "GRANT", ...
};

using StatementAlternatives = std::variant<
    SelectPtr, Insert, Update, Delete, CreateNamespace, DropNamespace, AlterNamespace, UseNamespace,
    CreateTable, CreateIndex, AddCheck, DropIndex, CreatePolicy, AlterPolicy, DropPolicy,
    CreateView, DropView, CreateType, AlterType, DropType, DropTable, TruncateTable, AlterTable,
    AlterSteps, AddReference, CreateSequence, AlterSequence, DropSequence, ChangeOwner,
    DescribeTable, ShowCreateTable, ShowTables, ShowNamespaces, ShowStorages, ShowManifest,
    ShowStats, ShowColumns, DescribeColumns, ShowAll, SetOption, Explain, CreateUser, AlterUser,
    DropUser, Begin, Commit, Rollback, SetSavepoint, RollbackTo, ReleaseSavepoint, KillTransaction,
    KillStatement, SubscribeTo, KillLiveQuery, KillJob, ClusterChange, CreateStorage, AlterStorage,
    DropStorage, CheckStorage, StorageTable, StorageAll, BackupDatabase, RestoreDatabase,
    ExportUserData, ShowExport, CreateTopic, AlterTopic, ChangeTopicSource, ClearTopic, Consume,
    Ack, ResetGroup, DropGroup, Unsupported>;

// A class of its own, so that its special members are compiled once: they take seconds.
struct StatementVariant : StatementAlternatives {
  using StatementAlternatives::StatementAlternatives;
  StatementVariant();
  StatementVariant(StatementVariant&&) noexcept;
  StatementVariant& operator=(StatementVariant&&) noexcept;
  ~StatementVariant();
};

// The target of EXECUTE AS USER.
struct Impersonation {
  std::string user;
  int parameter = 0;  // not 0: the value of $n is the user id instead
};

// One statement of a batch, its EXECUTE AS USER wrapper taken off.
struct Statement {
  StatementVariant body;
  std::string text;  // as the client wrote it, without the ';' and outer blanks
  // Where the parsed text begins in the request; set by the caller that split the request.
  // Locations in `body` and positions of errors count from there.
  size_t offset = 0;
  std::optional<Impersonation> execute_as;
  int max_param = 0;  // highest $n
};

}  // namespace kalamdb::sql

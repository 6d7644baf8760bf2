// Namespaces, tables, views and storages: read from kMeta when asked for, cached within a bound.
//
// Reading is thread-safe. catalog/changes.h prepares changes as writes for the commit pipeline. The
// commit thread tells of the records that they changed (Publish), so that what is read is always
// what is committed.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/work_meter.h"
#include "catalog/ddl_lock.h"
#include "catalog/meta_listener.h"
#include "catalog/table.h"
#include "catalog/topic.h"
#include "storage/hot_store.h"

namespace kalamdb::catalog {

inline constexpr size_t kMaxCachedTables = 256;
inline constexpr size_t kMaxCachedBytes = 8 << 20;

struct NamespaceInfo {
  std::string name;
  int64_t created_millis = 0;
  std::string options_json = "{}";
};

struct StorageInfo {
  std::string id, name, description, type, base_directory;
  std::string credentials_json, config_json;  // empty: NULL
  std::string shared_template, user_template;
  int64_t created_millis = 0, updated_millis = 0;
};
inline constexpr std::string_view kDirectoryStorageType = "filesystem";  // others are object stores

// A named query in a namespace. No table may have the same name.
struct ViewInfo {
  std::string ns, name;              // lower case
  std::string text;                  // of the SELECT
  std::string default_ns;            // of the names in it that have none
  std::vector<std::string> columns;  // names instead of those that the query gives; may be empty
  std::string created_by;
  int64_t created_millis = 0;
};

// A named type that columns can have. Each table stores what the type means for its columns.
struct TypeInfo {
  std::string ns, name;    // lower case
  std::string definition;  // sql/named_type.h
  std::string created_by;
  int64_t created_millis = 0;
};

// Writes for kMeta, and range deletes of row families, that one statement makes.
struct MetaChange {
  storage::WriteBatch batch;
  // If false, a power loss may drop the whole change, which is then made again.
  bool durable = true;
  // The time from which live queries may resume after this change, as guessed before its commit
  // (catalog/resume_time.h); 0: the change ends no resume.
  int64_t resume_millis = 0;
};

class Catalog {
 public:
  explicit Catalog(storage::HotStore* store, size_t cache_bytes = kMaxCachedBytes);
  virtual ~Catalog();

  // kTableNotFound: "Table not found: ns.t" is the engine's wording; here the message is
  // "<ns>.<name>", or "#<id>".
  virtual Result<TablePtr> FindTable(std::string_view ns, std::string_view name);
  virtual Result<TablePtr> FindTableById(TableId id);
  // Null: there is no such table, or it was dropped. Any other failure is an error.
  Result<TablePtr> FindTableOrNull(TableId id);
  // The committed table that had this name at that moment; 0: none.
  [[nodiscard]] Result<TableId> TableIdAt(std::string_view ns, std::string_view name,
                                          const storage::Snapshot& snapshot) const;
  // The committed definition at that moment, without compiled expressions. Not cached.
  [[nodiscard]] Result<TablePtr> TableAt(TableId id, const storage::Snapshot& snapshot) const;
  // kConflict: at that moment the table's name, or the name of one of its columns, meant other
  // data. A reader of that snapshot would miss rows or values that were there all the time.
  [[nodiscard]] virtual Status CheckNamesMeantTheSame(const TableInfo& table,
                                                      const storage::Snapshot& snapshot,
                                                      WorkMeter* work) const;
  // Whether a transaction has made, changed or dropped the table, and nobody else sees that yet.
  [[nodiscard]] virtual bool IsStaged(TableId) const { return false; }
  // From now on every snapshot has all entries of the index (IndexInfo::ready_moment). Called
  // before it is committed as built.
  void NoteIndexReady(TableId id, uint32_t index);
  Result<std::optional<NamespaceInfo>> FindNamespace(std::string_view name);
  Result<std::vector<NamespaceInfo>> ListNamespaces();
  // Returns whether a walk is to go on.
  template <typename T>
  using Visitor = std::function<Result<bool>(const T&)>;
  // In order of namespace and name; `ns` empty: all. Not cached: walks the store, calling `visit`
  // for each until it returns false or an error.
  using OutlineVisitor = Visitor<TableOutline>;
  Status ForEachOutline(std::string_view ns, const OutlineVisitor& visit) const;
  // The same for the committed tables of that moment.
  Status ForEachOutlineAt(const storage::Snapshot& snapshot, std::string_view ns,
                          const OutlineVisitor& visit) const;
  // The same with columns, for the tables that are `wanted`. It may take a hundred times as long.
  using TableVisitor = Visitor<TableInfo>;
  using OutlinePredicate = std::function<bool(const TableOutline&)>;
  Status ForEachTable(std::string_view ns, const OutlinePredicate& wanted,
                      const TableVisitor& visit) const;
  Result<size_t> CountTables(std::string_view ns);
  // Views are not cached, but the plans that use them are (see views_version).
  Result<std::optional<ViewInfo>> FindView(std::string_view ns, std::string_view name);
  // These walks go in order of namespace and name, until `visit` returns false or an error. They
  // hold one record at a time, because all of them may not fit into memory.
  Status ForEachView(const Visitor<ViewInfo>& visit) const;
  Status ForEachType(const Visitor<TypeInfo>& visit) const;
  Status ForEachSequence(const Visitor<SequenceInfo>& visit) const;
  Status ForEachTopic(const Visitor<TopicInfo>& visit) const;
  Result<std::optional<TypeInfo>> FindType(std::string_view ns, std::string_view name) const;
  Result<std::optional<SequenceInfo>> FindSequence(std::string_view ns,
                                                   std::string_view name) const;
  // kNotFound: there is none of that name.
  Result<TopicInfo> FindTopic(std::string_view name) const;
  // kNotFound: there is no such namespace.
  Status CheckHasNamespace(std::string_view ns) const;
  // kAlreadyExists: a table, a view or a sequence has the name.
  Status CheckFree(std::string_view ns, std::string_view name) const;
  // Rises with every change of a view.
  [[nodiscard]] uint64_t views_version() const;
  Result<std::optional<StorageInfo>> FindStorage(std::string_view id);
  Result<std::vector<StorageInfo>> ListStorages();

  // A record of kMeta; none: it is not there.
  using Record = std::optional<std::string>;
  using RecordVisitor = std::function<Status(std::string_view key, std::string_view value)>;
  // All that is not cached is read through these two, so that a StagedCatalog can lay its own
  // records over them. The walk is in order of keys.
  virtual Result<Record> ReadRecord(std::string_view key) const;
  virtual Status WalkRecords(const std::string& prefix, const RecordVisitor& visit) const;
  Result<bool> HasRecord(std::string_view key) const;

  // A summary of a replaced or dropped definition. One commit may drop more definitions than fit
  // the memory.
  struct FormerTable {
    TableId id;
    bool has_files;
  };
  // What the change of one record means for the cache.
  struct Update {
    enum class Kind : uint8_t { kView, kCreate, kAlter, kDrop } kind = Kind::kView;
    TableId id = 0;
    std::optional<FormerTable> former;
    TablePtr current;  // null: dropped, or its record cannot be read
    std::vector<uint32_t> dropped_indexes;
    // Complete indexes that earlier snapshots may not read. Only the write tells their
    // IndexInfo::ready_moment, so with them `current` is a copy that Publish may still change.
    std::vector<uint32_t> new_indexes;
    TableInfo* unpublished = nullptr;  // that copy
  };
  // Whether a change of this record of kMeta needs an Update.
  [[nodiscard]] static bool Keeps(std::string_view key);
  // Decodes and binds, which may take long. On the commit thread, before the write; the result is
  // dropped if that fails.
  [[nodiscard]] Update PrepareUpdate(const MetaRecordChange& change);
  // Only swaps pointers, and calls nobody: snapshots wait meanwhile (storage::HotStore::Write).
  void Publish(const Update& update);
  // Tells of those changes (set_on_table_changed, set_on_view_changed). On the commit thread.
  void ReportChanges();

  virtual DdlLock& ddl_lock();

  // For catalog/changes.h, whose callers hold the lock.
  // The id after the highest one in the store.
  [[nodiscard]] Result<TableId> NextTableId() const;
  // The id of a new table. A StagedCatalog commits it at once, so that no other table gets it.
  virtual Result<TableId> TakeTableId() { return NextTableId(); }
  // The copy of `schema` that all tables with these columns share.
  Result<SchemaPtr> ShareSchema(const Schema& schema);
  // Completes `table` and adds its record to `batch`. `has_grown`: the record is refused if it is
  // too long. A change that does not enlarge it is never refused.
  Status PutTable(const std::shared_ptr<TableInfo>& table, storage::WriteBatch* batch,
                  bool has_grown = false);

  // Called with every table whose version was replaced (`current` is the new one) or that was
  // dropped (`current` null); on the commit thread. A table that was emptied has another id. Set
  // once, before the server runs.
  void set_on_table_changed(std::function<void(const FormerTable& old, const TablePtr& current)> f);
  // Likewise, after views_version has risen.
  void set_on_view_changed(std::function<void()> f);

  // Compiles the expressions of a table's indexes and routes for its current columns. It is called
  // for every table that is read or prepared; an error refuses a prepared table. Set it once,
  // before the server runs. Without a binder no table has such expressions.
  using TermBinder = std::function<Status(TableInfo*)>;
  void set_term_binder(TermBinder binder);
  // Sets the fields that a table's record does not hold, including the compiled expressions.
  Status Complete(TableInfo* table) const;
  // The same, but an expression that cannot be bound is no error (StoredExpr::failure).
  Status CompleteStored(TableInfo* table) const;

  // Bounds the definitions of each account that are in use. Set it once, before the server runs.
  void set_definition_share(DefinitionShare share);
  // Drops what is cached and not in use. The server calls it when it becomes idle.
  void TrimCache();
  // Tables kept in memory for the next use; at most kMaxCachedTables.
  [[nodiscard]] size_t cached_tables() const;
  [[nodiscard]] size_t memory_bytes() const;

 protected:
  // For a StagedCatalog: its tables count with those of `below`.
  Catalog(storage::HotStore* store, const Catalog& below);

  using TableRecordVisitor = std::function<Result<bool>(TableId, std::string_view record)>;

 private:
  virtual Status WalkTableRecords(std::string_view ns, const TableRecordVisitor& visit) const;
  Status WalkTableRecordsAt(const storage::Snapshot& snapshot, std::string_view ns,
                            const TableRecordVisitor& visit) const;

  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::catalog

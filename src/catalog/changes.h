// Prepares changes of the catalog. Each function returns the writes, and nothing changes before they
// are committed.
//
// One DDL statement is prepared and committed at a time: hold Catalog::ddl_lock() over both. The
// caller has checked names and rights. Errors: kAlreadyExists and kNotFound when the object is there
// or not, and kRetry when the given table is stale.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "catalog/catalog.h"

namespace kalamdb::catalog {

// Where the storage `local` keeps its files.
struct LocalStorage {
  std::string base_directory, shared_template, user_template;
};

// --- namespace_changes.cc
// What an empty store begins with: the namespaces `default` and `dba` and the storage `local`. If
// these exist, the change only updates the location of that storage.
Result<MetaChange> PrepareFirstRecords(Catalog& catalog, const LocalStorage& local,
                                       int64_t now_millis);
Result<MetaChange> PrepareCreateNamespace(Catalog& catalog, const NamespaceInfo& ns);
Result<MetaChange> PrepareAlterNamespace(Catalog& catalog, const NamespaceInfo& ns);
// Also drops the namespace's tables, whose ids are added to `dropped`.
Result<MetaChange> PrepareDropNamespace(Catalog& catalog, std::string_view ns,
                                        std::vector<TableId>* dropped);

// --- table_changes.cc
// Sets the table's id, and its schema from `columns` (ids 1..n, then those of the system).
Result<MetaChange> PrepareCreateTable(Catalog& catalog, TableInfo table_without_schema,
                                      std::vector<Column> columns, TablePtr* created);
// A new version (or, with the same schema, new options) of `old`. It takes the checks and
// sequences of `rules`; null: they stay.
Result<MetaChange> PrepareAlterTable(Catalog& catalog, const TablePtr& old, SchemaPtr schema,
                                     const TableOptions& options, int64_t now_millis,
                                     TablePtr* altered, const TableInfo* rules = nullptr);
// The same table with other indexes, checks, policies or references: those of `wanted`,
// a copy of it. New indexes have the number 0; the entries of those that are left out go.
Result<MetaChange> PrepareChangeRules(Catalog& catalog, const TablePtr& old, TableInfo wanted,
                                      TablePtr* changed);
// The same table under another name of its namespace. kAlreadyExists when that is taken.
Result<MetaChange> PrepareRenameTable(Catalog& catalog, const TablePtr& old,
                                      const std::string& name, int64_t replaced_millis,
                                      TablePtr* renamed);
Result<MetaChange> PrepareDropTable(Catalog& catalog, const TablePtr& table);
// The table without its rows, under another id: commands that were prepared for the former one
// get kRetry. `replaced_millis`: see TableInfo; a transaction sets it at its commit. The rows
// stay where they were until PrepareDeleteRows, so that live queries can tell which are gone.
Result<MetaChange> PrepareEmptyTable(Catalog& catalog, const TablePtr& old, int64_t replaced_millis,
                                     TablePtr* emptied);
// Deletes the rows of a table that is in no catalog any more.
MetaChange PrepareDeleteRows(const TablePtr& table);
// An id that no other table will get, whether or not one is made with it.
Result<MetaChange> PrepareTableId(Catalog& catalog, TableId* id);

// --- object_changes.cc
// Creates the view, or replaces the view of the same name. kAlreadyExists: a table has that name.
Result<MetaChange> PrepareView(Catalog& catalog, const ViewInfo& view);
MetaChange PrepareDropView(const ViewInfo& view);
// Makes the type, or changes it.
MetaChange PrepareType(const TypeInfo& type);
MetaChange PrepareDropType(const TypeInfo& type);
// Makes the sequence, or changes it. The caller changes the copies that tables have.
MetaChange PrepareSequence(const SequenceInfo& sequence);
MetaChange PrepareDropSequence(const SequenceInfo& sequence);
// Makes the topic, or changes it. A new one takes its id from PrepareTableId.
MetaChange PrepareTopic(const TopicInfo& topic);
// Also drops the routes that feed the topic. The caller deletes its messages.
Result<MetaChange> PrepareDropTopic(Catalog& catalog, const TopicInfo& topic);
// Makes the storage, or changes it.
MetaChange PrepareStorage(const StorageInfo& storage);
MetaChange PrepareDropStorage(std::string_view id);

}  // namespace kalamdb::catalog

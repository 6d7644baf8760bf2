#include "engine/file_service.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "binder/relations.h"
#include "cold/checksum.h"
#include "engine/execute_as.h"
#include "engine/session.h"
#include "engine/statement_steps.h"
#include "scan/file_rights.h"
#include "sql/parser.h"

namespace kalamdb::engine {
namespace {

constexpr int kMostDownloadAttempts = 8;

Status BadFileRequest(std::string_view why) { return {ErrorCode::kInvalidInput, why}; }

}  // namespace

FileService::FileService(const EngineDeps& deps) : deps_(std::make_unique<EngineDeps>(deps)) {}
FileService::~FileService() = default;

Result<catalog::TablePtr> FileService::FindTable(std::string_view ns, std::string_view name,
                                                 std::string_view what) const {
  Status takes_none =
      BadFileRequest(fmt::format("{} not supported for stream or system tables", what));
  const Result<query::TableLookup> found =
      query::OnlyTable(query::FindRelation(deps_->sources, ns, name, ns));
  if (found.code() == ErrorCode::kTableNotFound || found.code() == ErrorCode::kNotFound) {
    return Status(ErrorCode::kTableNotFound, fmt::format("Table '{}:{}' not found", ns, name));
  }
  KDB_RETURN_IF_ERROR(found.status());
  const catalog::TablePtr& table = found->table;
  if (table == nullptr || (table->kind != TableKind::kUser && table->kind != TableKind::kShared)) {
    return takes_none;
  }
  return table;
}

Result<sql::Statement> FileService::Parse(const SqlRequest& request, std::string_view text,
                                          MemoryClaim* memory) const {
  const bool queues = text.size() > workers::Workers::kLongText && !IsTrusted(request.role);
  if (queues && !long_texts_.try_acquire()) {
    return Status(ErrorCode::kUnavailable,
                  "Too many uploads with long statements at once; try again");
  }
  const absl::Cleanup leave = [&] {
    if (queues) long_texts_.release();
  };
  return ParseAndTranslate(*deps_, request, text, {request.params, request.declared}, memory);
}

Result<FileService::Target> FileService::FindTarget(
    const SqlRequest& request, std::span<const sql::FilePlaceholder> placeholders) const {
  KDB_ASSIGN_OR_RETURN(const std::string text,
                       sql::ReplaceFilePlaceholders(request.sql, placeholders,
                                                    [](const auto&) { return std::string(); }));
  KDB_ASSIGN_OR_RETURN(const std::vector<std::string_view> texts, sql::SplitBatch(text));
  if (texts.size() != 1) return BadFileRequest("File uploads require a single SQL statement");
  MemoryClaim memory(deps_->sources.syntax_memory);
  KDB_ASSIGN_OR_RETURN(const sql::Statement statement, Parse(request, texts[0], &memory));
  sql::TableName name;
  if (const auto* insert = std::get_if<sql::Insert>(&statement.body)) {
    name = {insert->schema, insert->table};
  } else if (const auto* update = std::get_if<sql::Update>(&statement.body)) {
    name = {update->schema, update->table};
  } else {
    return BadFileRequest(
        "Could not determine target table from SQL: files go with an INSERT or an UPDATE");
  }
  Scope scope = CallerOf(request);
  if (statement.execute_as) {
    KDB_ASSIGN_OR_RETURN(const std::string target, TargetOf(*statement.execute_as, request.params));
    KDB_ASSIGN_OR_RETURN(scope, ImpersonatedScopeAhead(*deps_, scope, target));
  }
  KDB_ASSIGN_OR_RETURN(catalog::TablePtr table, FindTable(query::NamespaceOf(name.schema, scope.ns),
                                                          name.table, "File uploads are"));
  KDB_RETURN_IF_ERROR(CheckWriteTarget(scope, *table, /*in_transaction=*/false));
  KDB_RETURN_IF_ERROR(query::CheckWrite(*table, scope.role));
  if (!table->schema->has_files()) {
    return BadFileRequest(fmt::format("Table {} has no FILE column", table->qualified()));
  }
  return Target{std::move(table), std::move(scope.user)};
}

Result<cold::Uploads::Hold> FileService::Store(SqlRequest* request,
                                               std::span<const sql::FilePlaceholder> placeholders,
                                               StagedFiles* files) const {
  KDB_ASSIGN_OR_RETURN(const Target target, FindTarget(*request, placeholders));
  std::vector<cold::StagedFile*> all;
  for (auto& [name, file] : *files) all.push_back(&file);
  StopToken stop;
  stop.Join(deps_->sources.stop);
  const workers::WorkerPool::Pause pause(workers::kPausedByStorages);
  const catalog::TableInfo& table = *target.table;
  KDB_ASSIGN_OR_RETURN(
      cold::Uploads::Hold hold,
      deps_->uploads->Add(table, table.owned() ? target.user : "", target.user, all, stop));
  KDB_RETURN_IF_ERROR(CheckAccount(deps_->users, *request));
  request->upload_table = table.id;
  KDB_ASSIGN_OR_RETURN(request->sql, sql::ReplaceFilePlaceholders(
                                         request->sql, placeholders, [&](const std::string& name) {
                                           return FileRefText(files->at(name).ref);
                                         }));
  return hold;
}

static Scope ScopeOfReader(const FileReader& reader) {
  Scope scope;
  scope.user = scope.actor = reader.identity.user;
  scope.role = scope.actor_role = reader.identity.role;
  scope.client_ip = reader.client_ip;
  return scope;
}

Status FileService::CheckMayActAs(const FileReader& reader, const std::string& user) const {
  if (user == reader.identity.user) return {};
  return ImpersonatedScope(*deps_, ScopeOfReader(reader), user).status();
}

Result<cold::Upload> FileService::Find(const FileReader& reader, const FileAddress& address) const {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                       FindTable(address.ns, address.table, "File storage is"));
  Scope scope = ScopeOfReader(reader);
  if (address.user && !table->owned()) {
    return BadFileRequest("user_id is only valid for user tables");
  }
  if (address.user && *address.user != reader.identity.user) {
    KDB_ASSIGN_OR_RETURN(scope, ImpersonatedScope(*deps_, scope, *address.user));
  }
  KDB_RETURN_IF_ERROR(query::CheckRead({table, nullptr}, scope.role));
  Status absent = NotFound("File not found");
  const std::string_view name = address.name;
  const size_t digits = name.find_first_of("-.");
  const std::optional<int64_t> id = ParseFileId(name.substr(0, digits));
  if (!id) return absent;
  const std::string part = storage::OwnerPrefix(table->id, table->owned() ? scope.user : "");
  KDB_ASSIGN_OR_RETURN(auto upload, cold::FindUpload(*deps_->sources.store, nullptr, part, *id));
  if (!upload) return absent;
  const std::string folder = address.folder + "/";
  if (digits == std::string_view::npos ? !upload->name().starts_with(folder)
                                       : upload->name() != folder + address.name) {
    return absent;
  }
  StopToken stop;
  stop.Join(deps_->sources.stop);
  stop.LimitTime(deps_->clock, deps_->config->execution.handler_timeout_seconds);
  query::RunContext context;
  context.user = scope.user;
  context.role = scope.role;
  context.now_micros = deps_->clock->WallMicros();
  context.stop = &stop;
  Result<bool> readable = query::MayReadFile(deps_->sources, *table, context, *upload);
  // kRetry means that the table was altered after it was looked up.
  for (int attempt = 1; readable.code() == ErrorCode::kRetry; ++attempt) {
    if (attempt == kMostDownloadAttempts) {
      return Status(ErrorCode::kUnavailable, "The table is being altered; try again");
    }
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr altered,
                         deps_->sources.catalog->FindTableById(table->id));
    KDB_RETURN_IF_ERROR(query::CheckRead({altered, nullptr}, scope.role));
    readable = query::MayReadFile(deps_->sources, *altered, context, *upload);
  }
  KDB_RETURN_IF_ERROR(readable.status());
  if (!*readable) return absent;
  return std::move(*upload);
}

Status FileService::Read(const cold::Upload& upload, const cold::FileRead& read,
                         const std::atomic<bool>& client_gone) const {
  cold::FileRead checked = read;
  Sha256Stream hash;
  uint64_t left = upload.size;
  if (read.length == upload.size) {
    checked.take = [&](std::string_view piece) -> Status {
      hash.Add(piece.data(), piece.size());
      left -= piece.size();
      if (left == 0 && !piece.empty())
        KDB_RETURN_IF_ERROR(cold::CheckUploadHash(upload, hash.Finish()));
      return read.take(piece);
    };
  }
  cold::Storages& storages = *deps_->sources.storages;
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage, storages.Find(upload.storage_id));
  StopToken stop;
  stop.Join(deps_->sources.stop);
  // Local reads are quick, so they are finished for a client that has closed only its own side.
  if (!cold::InDirectory(storage)) stop.WatchClient(&client_gone);
  return storages.Read(upload.storage_id, upload.path, checked, &stop);
}

}  // namespace kalamdb::engine

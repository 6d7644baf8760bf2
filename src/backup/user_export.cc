#include "backup/user_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <limits>
#include <utility>
#include <vector>

#include "backup/zip_file.h"
#include "base/local_files.h"
#include "cold/checksum.h"
#include "cold/segment_paths.h"
#include "cold/storages.h"
#include "cold/upload_record.h"
#include "jobs/parameters.h"
#include "storage/row_walk.h"

namespace kalamdb::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kExport = "user_export";
constexpr std::string_view kPrefix = "UE";
constexpr std::chrono::hours kKept(7 * 24);

std::string ExportsOf(const storage::DataDirectory& data, std::string_view user) {
  std::string path = data.Path(storage::part::kExports, "");
  cold::AppendPathName(user, &path);
  return path;
}

// "20260504-202757"
std::string TimeName(int64_t unix_millis) {
  const std::time_t seconds = unix_millis / 1000;
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  return fmt::format("{:04}{:02}{:02}-{:02}{:02}{:02}", utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec);
}

std::string IdPrefix(std::string_view user) { return fmt::format("export-{}-", user); }

// What the archive is called on the disk; empty when `id` is none of this account.
std::string FileNameOf(const ExportOfUser& exported) {
  const std::string prefix = IdPrefix(exported.user);
  if (!exported.id.starts_with(prefix)) return {};
  const std::string time = exported.id.substr(prefix.size());
  const bool known = time.size() == 15 && time[8] == '-' &&
                     std::all_of(time.begin(), time.end(),
                                 [](char c) { return c == '-' || (c >= '0' && c <= '9'); });
  return known ? time + ".zip" : std::string();
}

Status DeleteFiles(const storage::DataDirectory& data, cold::FileReplicas* replicas,
                   const std::vector<fs::path>& files) {
  for (const fs::path& file : files) {
    if (replicas != nullptr)
      KDB_RETURN_IF_ERROR(replicas->Remove(file.lexically_relative(data.root())));
    std::error_code error;
    fs::remove(file, error);
    if (error) return FileError("delete", file, error);
  }
  return {};
}

// Puts what `user` has in one table into the archive: rows, and their uploaded files. Returns false
// when there is nothing. `scratch` is the temporary file for each of them.
Result<bool> AddTable(const ExportSource& source, const cold::RowsToWrite& rows,
                      const std::string& scratch, ZipFile* archive, const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const uint64_t written, source.files->Write(rows, scratch, &stop));
  if (written == 0) return false;
  std::string directory;
  for (const std::string* word : {&rows.table->ns, &rows.table->name}) {
    cold::AppendPathName(*word, &directory);
    directory += '/';
  }
  std::string name = directory;
  cold::AppendPathName(rows.table->name, &name);
  KDB_RETURN_IF_ERROR(archive->Add(name + ".parquet", scratch, stop));
  const storage::Snapshot* const snapshot = rows.snapshot.get();
  const std::string prefix = storage::OwnerPrefix(rows.table->id, rows.owner);
  KDB_RETURN_IF_ERROR(cold::ForEachUpload(
      *source.store, snapshot, prefix, [&](const cold::Upload& upload) -> Status {
        KDB_ASSIGN_OR_RETURN(const bool in_use,
                             cold::IsInUse(*source.store, snapshot, source.catalog, upload));
        if (!in_use) return {};
        KDB_ASSIGN_OR_RETURN(
            const std::string file,
            source.storages->Locate(upload.storage_id, upload.path, upload.size, scratch, &stop));
        KDB_RETURN_IF_ERROR(cold::CheckUploadFile(upload, file));
        return archive->Add(directory + std::string(upload.name()), file, stop);
      }));
  return true;
}

// The tables in which the owner of `rows` has keys; flushed rows keep theirs in the store. So tables
// that only others use cost nothing, and cannot fail the export.
Result<std::vector<std::pair<TableId, std::string>>> TablesOfOwner(const ExportSource& source,
                                                                   const cold::RowsToWrite& rows,
                                                                   const StopToken& stop) {
  WorkMeter work(&stop);
  std::vector<std::pair<TableId, std::string>> tables;
  KDB_RETURN_IF_ERROR(source.catalog->ForEachOutlineAt(
      *rows.snapshot, "", [&](const catalog::TableOutline& table) -> Result<bool> {
        if (table.kind != TableKind::kUser) return true;
        const std::string prefix = storage::OwnerPrefix(table.id, rows.owner);
        storage::RowWalk keys(*source.store, storage::RowsWithPrefix(prefix), rows.snapshot, &work);
        KDB_ASSIGN_OR_RETURN(const bool has_keys, keys.Next());
        if (has_keys) tables.emplace_back(table.id, table.qualified());
        return true;
      }));
  return tables;
}

// Returns the number of tables in the archive.
Result<size_t> WriteArchive(const ExportSource& source, const std::string& user,
                            const std::string& path, const std::string& scratch,
                            const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(ZipFile archive, ZipFile::Create(path));
  cold::RowsToWrite rows;
  rows.owner = user;
  rows.snapshot = source.store->GetSnapshot();
  rows.until = std::numeric_limits<int64_t>::max();
  KDB_ASSIGN_OR_RETURN(const auto tables, TablesOfOwner(source, rows, stop));
  size_t files = 0;
  for (const auto& [id, name] : tables) {
    KDB_ASSIGN_OR_RETURN(rows.table, source.catalog->FindTableOrNull(id));
    // Its rows may have moved to a table that the snapshot lacks. The job is tried again.
    if (rows.table == nullptr)
      return Status(ErrorCode::kRetry, name + " was dropped or emptied during the export");
    WorkMeter work(&stop);
    const Status fits = source.catalog->CheckNamesMeantTheSame(*rows.table, *rows.snapshot, &work);
    if (fits.code() == ErrorCode::kConflict)
      return Status(ErrorCode::kRetry, name + " was altered during the export");
    KDB_RETURN_IF_ERROR(fits);
    const Result<bool> added = AddTable(source, rows, scratch, &archive, stop);
    if (!added.ok()) return added.status().Prefixed(rows.table->qualified() + ": ");
    files += *added ? 1 : 0;
  }
  KDB_RETURN_IF_ERROR(archive.Finish());
  return files;
}

// Returns the job's message. The former archive stays until the new one is complete.
Result<std::string> Export(const ExportSource& source, const ExportOfUser& exported,
                           const jobs::JobContext& context) {
  const StopToken& stop = context.stop;
  const std::string directory = ExportsOf(source.data, exported.user);
  KDB_RETURN_IF_ERROR(MakeDirectory(directory));
  const std::string scratch = directory + "/archive.part";
  const std::string rows = directory + "/rows.part";
  // An interrupted export may have left them, also on a former leader.
  KDB_RETURN_IF_ERROR(DeleteFiles(source.data, source.replicas, {scratch, rows}));
  KDB_ASSIGN_OR_RETURN(std::vector<fs::path> former, ListFilesBelow(directory));
  Result<size_t> files = WriteArchive(source, exported.user, scratch, rows, stop);
  if (files.ok() && !context.refuse_kill()) files = InvalidOperation("the export was cancelled");
  if (!files.ok()) {
    (void)DeleteFiles(source.data, nullptr, {scratch, rows});  // or else they expire
    return files.status();
  }
  if (*files == 0) {
    KDB_RETURN_IF_ERROR(RemoveExport(source.data, source.replicas, exported.user));
    return std::string("No data found for this user in any table");
  }
  const std::string path = directory + "/" + FileNameOf(exported);
  std::error_code error;
  const uint64_t bytes = fs::file_size(scratch, error);
  if (!error) fs::remove(rows, error);
  if (!error) fs::rename(scratch, path, error);
  if (error) return FileError("write", path, error);
  const std::string name = fs::path(path).lexically_relative(source.data.root());
  KDB_RETURN_IF_ERROR(SyncFile(source.data.root(), name));
  if (source.replicas != nullptr) {
    if (Status copied = source.replicas->Copy({&name, 1}, true, &stop); !copied.ok()) {
      // The other nodes may have a part of it.
      (void)DeleteFiles(source.data, source.replicas, {path});
      return copied;
    }
  }
  std::erase(former, fs::path(path));  // a repeated job writes the same name
  KDB_RETURN_IF_ERROR(DeleteFiles(source.data, source.replicas, former));
  return fmt::format("Exported {} Parquet files ({} bytes) to {}.zip", *files, bytes, exported.id);
}

// The age that an archive's name gives; 0: it has no such name. A copy on another node is younger.
std::chrono::milliseconds AgeByName(const fs::path& file, int64_t now_millis) {
  std::tm made{};
  if (strptime(file.filename().c_str(), "%Y%m%d-%H%M%S.zip", &made) == nullptr) return {};
  return std::chrono::milliseconds(now_millis - int64_t{1000} * timegm(&made));
}

// Deletes the expired archives. Returns when the next one expires, in Unix milliseconds.
Result<int64_t> DeleteOldExportsIn(const ExportSource& source, const fs::path& directory) {
  int64_t next = jobs::kNever;
  const int64_t now = source.clock->WallMillis();
  KDB_ASSIGN_OR_RETURN(const auto files, ListFilesBelow(directory));
  for (const fs::path& file : files) {
    std::error_code error;
    const auto age = std::max<fs::file_time_type::duration>(
        fs::file_time_type::clock::now() - fs::last_write_time(file, error), AgeByName(file, now));
    if (error == std::errc::no_such_file_or_directory) continue;  // somebody else deleted it
    if (error) return FileError("read", file, error);
    if (age >= kKept) {
      KDB_RETURN_IF_ERROR(DeleteFiles(source.data, source.replicas, {file}));
    } else {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(kKept - age);
      next = std::min<int64_t>(next, now + left.count());
    }
  }
  return next;
}

// The same for all accounts. One whose directory fails does not keep the archives of the others.
Result<int64_t> DeleteOldExports(const ExportSource& source, const StopToken& stop) {
  const fs::path all = source.data.Path(storage::part::kExports);
  int64_t next = jobs::kNever;
  Status first_failure;
  std::error_code error;
  for (fs::directory_iterator it(all, error), end; !error && it != end; it.increment(error)) {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (std::error_code unreadable; !it->is_directory(unreadable) || IsLostAndFound(it->path()))
      continue;
    const Result<int64_t> due = DeleteOldExportsIn(source, it->path());
    if (due.ok()) next = std::min(next, *due);
    if (first_failure.ok()) first_failure = due.status();
  }
  if (error && error != std::errc::no_such_file_or_directory) return FileError("read", all, error);
  KDB_RETURN_IF_ERROR(first_failure);
  return next;
}

}  // namespace

jobs::JobRequest ExportOf(std::string_view user, int64_t unix_millis) {
  std::string parameters = jobs::Parameters()
                               .Text("user_id", user)
                               .Text("export_id", IdPrefix(user) + TimeName(unix_millis))
                               .Finish();
  return {kExport, std::move(parameters), fmt::format("user_export:{}", user)};
}

void RegisterExportJobs(jobs::Jobs* jobs, const ExportSource& source) {
  jobs::RecurringType cleanup;
  cleanup.name = kExport;
  cleanup.prefix = kPrefix;
  cleanup.parameters = "{\"cleanup\":true}";
  cleanup.run = [=](jobs::JobContext& context) -> Result<jobs::RecurringOutcome> {
    jobs::RecurringOutcome outcome;
    KDB_ASSIGN_OR_RETURN(outcome.next_due_millis, DeleteOldExports(source, context.stop));
    return outcome;
  };
  jobs::RecurringWork* const old_ones = jobs->Register(std::move(cleanup));
  jobs::JobType type;
  type.name = kExport;
  type.prefix = kPrefix;
  type.run = [=](jobs::JobContext& context) -> Result<jobs::JobOutcome> {
    ExportOfUser exported;
    KDB_ASSIGN_OR_RETURN(exported.user, jobs::TextParameter(context.parameters, "user_id"));
    KDB_ASSIGN_OR_RETURN(exported.id, jobs::TextParameter(context.parameters, "export_id"));
    if (!context.files->TryTake()) return jobs::JobOutcome::AwaitFiles();
    KDB_ASSIGN_OR_RETURN(std::string message, Export(source, exported, context));
    old_ones->DueBy(source.clock->WallMillis() +
                    std::chrono::duration_cast<std::chrono::milliseconds>(kKept).count());
    return jobs::JobOutcome::Completed(std::move(message));
  };
  jobs->Register(std::move(type));
}

std::optional<ExportOfUser> ExportOfJob(const jobs::JobRecord& job) {
  if (job.type != kExport) return std::nullopt;
  auto user = jobs::TextParameter(job.parameters, "user_id");
  auto id = jobs::TextParameter(job.parameters, "export_id");
  if (!user.ok() || !id.ok()) return std::nullopt;
  return ExportOfUser{user.Take(), id.Take()};
}

std::optional<WholeZip> FindExport(const storage::DataDirectory& data,
                                   const ExportOfUser& exported) {
  const std::string name = FileNameOf(exported);
  if (name.empty()) return std::nullopt;
  return FindWholeZip(ExportsOf(data, exported.user) + "/" + name);
}

Status RemoveExport(const storage::DataDirectory& data, cold::FileReplicas* replicas,
                    std::string_view user) {
  const fs::path directory = ExportsOf(data, user);
  KDB_ASSIGN_OR_RETURN(const std::vector<fs::path> files, ListFilesBelow(directory));
  // The whole directory, even if it is empty here: a former leader may have left an archive in it.
  if (replicas != nullptr)
    KDB_RETURN_IF_ERROR(replicas->Remove(directory.lexically_relative(data.root())));
  KDB_RETURN_IF_ERROR(DeleteFiles(data, nullptr, files));
  std::error_code error;
  fs::remove(directory, error);  // its name is the account's
  return error ? FileError("delete", directory, error) : Status();
}

}  // namespace kalamdb::backup

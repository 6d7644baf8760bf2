// The directory of a backup.
//
//   BACKUP             written last. Its lines: the version; which copy is the backup; the server
//                      that made it; then size and quoted name of each file of that copy; then the
//                      word "checksums", and CRC-32 and quoted name of each file
//   BACKUP.lock        empty; whoever writes a backup here holds a lock on it
//   copy-<n>/PART_OF_BACKUP   empty; no server starts on a directory that has it. Older
//                      backups lack it, and only they may lack the checksums
//   copy-<n>/FORMAT    as in the data directory
//   copy-<n>/rocksdb/  a checkpoint of the store
//   copy-<n>/storage/  the segments and uploaded files that it names, by the id of their storage
#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/local_files.h"
#include "base/status.h"
#include "base/stop_token.h"
#include "storage/data_directory.h"

namespace kalamdb::backup {

std::string NameOfCopy(uint64_t number);
// None: it is not the name of a copy.
std::optional<uint64_t> NumberOfCopy(std::string_view name);
// Whether it is the name of the file BACKUP, of its next version, or of its lock.
bool IsMarkName(std::string_view name);

// A node that has lost the lead may still be writing, or cleaning up, where the new leader begins.
// kInvalidOperation: another process holds the lock.
using DirectoryLock = std::unique_ptr<FILE, int (*)(FILE*)>;
Result<DirectoryLock> LockDirectory(const std::filesystem::path& directory);
// Keeps writers out while a backup is read. It writes nothing, so a backup without a lock file gets
// no lock.
Result<DirectoryLock> LockDirectoryToRead(const std::filesystem::path& directory);

// kInvalidOperation if the server would change or delete a backup in `directory`.
Status CheckIsOutside(const storage::DataDirectory& data, const std::filesystem::path& directory);

inline constexpr char kPartOfBackup[] = "PART_OF_BACKUP";
// kInvalidOperation if `directory` is a backup or its copy. The copy looks like a data directory,
// but a server would miss its Parquet files there, and would spoil the backup.
Status CheckIsNoBackup(const std::filesystem::path& directory);

// The first lines of the file BACKUP.
struct BackupMark {
  std::string copy;
  std::string server;  // empty in older backups, which list no files either
};
// kInvalidOperation: no backup was completed there.
Result<BackupMark> ReadMark(const std::filesystem::path& directory);
// Lists the files of the copy that `mark` names, and makes them and the list durable. The former
// mark stays in force. Returns the size of the copy in bytes.
Result<uint64_t> PrepareMark(const std::filesystem::path& directory, const BackupMark& mark,
                             const StopToken& stop);
// Deletes what PrepareMark has written, also after its failure.
void DiscardPreparedMark(const std::filesystem::path& directory);
// Makes that copy the backup, durably.
Status PublishMark(const std::filesystem::path& directory);

// The directory of the backup's copy. kInvalidOperation: a file is missing, or has changed.
Result<std::filesystem::path> CheckedCopy(const std::filesystem::path& directory,
                                          const StopToken& stop);

// How the files of a database are copied: those that never change take no extra space when source
// and copy are on the same file system. `stop` may be null.
CopyRules DatabaseFiles(const StopToken* stop);

}  // namespace kalamdb::backup

#include "storage/checkpoint.h"

#include <rocksdb/env.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

namespace kalamdb::storage {
namespace {

constexpr uint64_t kCopiedAtOnce = 64 << 10;

// RocksDB deletes no file while this lives.
class KeptFiles {
 public:
  explicit KeptFiles(rocksdb::DB* db) : db_(db) { (void)db_->DisableFileDeletions(); }
  ~KeptFiles() { (void)db_->EnableFileDeletions(false); }
  KeptFiles(const KeptFiles&) = delete;
  KeptFiles& operator=(const KeptFiles&) = delete;

 private:
  rocksdb::DB* const db_;
};

bool HasStopped(const StopToken* stop) { return stop != nullptr && !stop->Check().ok(); }

// Up to `bytes` of the file: a log is shorter when a write that failed was cut off meanwhile.
rocksdb::Status CopyFront(rocksdb::Env* env, const std::string& from, const std::string& to,
                          uint64_t bytes, const StopToken* stop) {
  std::unique_ptr<rocksdb::SequentialFile> in;
  std::unique_ptr<rocksdb::WritableFile> out;
  rocksdb::EnvOptions options;
  options.use_mmap_writes = false;
  rocksdb::Status s = env->NewSequentialFile(from, &in, options);
  if (s.ok()) s = env->NewWritableFile(to, &out, options);
  std::string buffer(kCopiedAtOnce, '\0');
  while (s.ok() && bytes > 0) {
    if (HasStopped(stop)) return rocksdb::Status::Aborted();
    rocksdb::Slice read;
    s = in->Read(std::min(bytes, kCopiedAtOnce), &read, buffer.data());
    if (!s.ok() || read.empty()) break;
    s = out->Append(read);
    bytes -= read.size();
  }
  if (s.ok()) s = out->Sync();
  return s.ok() ? out->Close() : s;
}

// False also if one of them cannot be read, and after a stop.
bool HaveSameBytes(const std::string& a, const std::string& b, const StopToken* stop) {
  std::ifstream first(a, std::ios::binary), second(b, std::ios::binary);
  std::string one(kCopiedAtOnce, '\0'), other(kCopiedAtOnce, '\0');
  while (first && second) {
    first.read(one.data(), kCopiedAtOnce);
    second.read(other.data(), kCopiedAtOnce);
    if (first.gcount() != second.gcount() || one != other || HasStopped(stop)) return false;
  }
  return first.eof() && second.eof();
}

rocksdb::Status CopyStore(rocksdb::DB* db, LogLedger* ledger, const std::string& to,
                          const std::string& former, const StopToken* stop) {
  rocksdb::Env* const env = db->GetEnv();
  const std::string& from = db->GetName();
  const KeptFiles kept(db);
  std::vector<std::string> names;  // each begins with a slash
  uint64_t manifest_bytes = 0;
  rocksdb::Status s = db->GetLiveFiles(names, &manifest_bytes, /*flush_memtable=*/false);
  if (!s.ok()) return s;
  // The logs are listed after the tables, so they hold all that the tables lack.
  for (const auto& [name, bytes] : ledger->Logs()) {
    s = CopyFront(env, from + name, to + name, bytes, stop);
    // A missing log is no error: its deletion had begun earlier, so no table needs it.
    if (!s.ok() && !env->FileExists(from + name).IsNotFound()) return s;
  }
  std::string manifest;
  for (const std::string& name : names) {
    const bool is_manifest = name.starts_with("/MANIFEST-");
    if (is_manifest) manifest = name.substr(1);
    if (name == "/CURRENT") continue;
    if (name.ends_with(".sst")) {
      if (env->LinkFile(from + name, to + name).ok()) continue;
      // The name is not enough: the former file may be damaged, or from before a restore.
      const bool unchanged = !former.empty() && HaveSameBytes(from + name, former + name, stop);
      if (unchanged && env->LinkFile(former + name, to + name).ok()) continue;
    }
    s = CopyFront(env, from + name, to + name, is_manifest ? manifest_bytes : UINT64_MAX, stop);
    if (!s.ok()) return s;
  }
  s = rocksdb::WriteStringToFile(env, manifest + "\n", to + "/CURRENT", /*should_sync=*/true);
  std::unique_ptr<rocksdb::Directory> entries;
  if (s.ok()) s = env->NewDirectory(to, &entries);
  return s.ok() ? entries->Fsync() : s;
}

}  // namespace

Status WriteCheckpoint(rocksdb::DB* db, LogLedger* ledger, const std::string& directory,
                       const std::string& former, const StopToken* stop) {
  rocksdb::Status s = db->GetEnv()->CreateDir(directory);
  if (s.ok()) {
    s = CopyStore(db, ledger, directory, former, stop);
    if (s.ok()) return {};
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  }
  if (HasStopped(stop)) return stop->Check();
  return StorageError(fmt::format("checkpoint: {}", s.ToString()));
}

}  // namespace kalamdb::storage

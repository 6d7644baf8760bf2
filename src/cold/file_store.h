// The files of one storage, wherever it keeps them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::cold {

// A request for `length` bytes of a file from `offset` on. `take` receives them piece by piece; an
// error from it ends the read.
struct FileRead {
  uint64_t offset = 0, length = 0;
  uint64_t file_bytes = 0;  // of the whole file; an object store refuses an object of another size
  std::function<Status(std::string_view piece)> take;
};

// Paths are relative to the storage's base directory, with '/' between their names. Each call
// blocks for as long as `stop`, which may be null, allows. Thread-safe.
class FileStore {
 public:
  virtual ~FileStore() = default;
  // Copies a local file to `path`, atomically replacing any file there.
  virtual Status Put(const std::string& path, const std::string& local_file,
                     const StopToken* stop) = 0;
  // Like Put, for a path that should be free. A store that can test this in the same step leaves a
  // file that is there alone (kAlreadyExists); the others replace it.
  virtual Status PutNew(const std::string& path, const std::string& local_file,
                        const StopToken* stop) {
    return Put(path, local_file, stop);
  }
  // Copies the file at `path` to `local_file`. kNotFound: there is none; kStorage: it has more than
  // `most_bytes`.
  virtual Status Get(const std::string& path, const std::string& local_file, uint64_t most_bytes,
                     const StopToken* stop) = 0;
  // Delivers the whole range, which has at least one byte, or fails. kNotFound: there is no such
  // file.
  virtual Status Read(const std::string& path, const FileRead& read, const StopToken* stop) = 0;
  // No error when there is none.
  virtual Status Remove(const std::string& path, const StopToken* stop) = 0;
  // A directory and all in it. An object store fails if that takes longer than one request may;
  // what it has deleted by then is gone.
  virtual Status RemoveAll(const std::string& directory, const StopToken* stop) = 0;
  // All files in and below `directory`, in no order.
  virtual Result<std::vector<std::string>> List(const std::string& directory,
                                                const StopToken* stop) = 0;
  // Makes all earlier Put calls durable.
  virtual Status Sync() = 0;
};

}  // namespace kalamdb::cold

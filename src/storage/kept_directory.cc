#include "storage/kept_directory.h"

#include <mutex>
#include <utility>

namespace kalamdb::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class KeptDirectory final : public rocksdb::FileSystemWrapper {
 public:
  KeptDirectory(std::shared_ptr<rocksdb::FileSystem> target, std::string path)
      : FileSystemWrapper(std::move(target)), path_(std::move(path)) {}
  const char* Name() const override { return "KalamdbKeptDirectory"; }

  IOStatus CreateDirIfMissing(const std::string& path, const IOOptions& options,
                              IODebugContext* dbg) override {
    return path == path_ ? IOStatus() : target()->CreateDirIfMissing(path, options, dbg);
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions& options,
                        std::unique_ptr<rocksdb::FSDirectory>* result,
                        IODebugContext* dbg) override {
    if (path != path_) return target()->NewDirectory(path, options, result, dbg);
    const std::lock_guard lock(mutex_);
    if (kept_ == nullptr) {
      if (IOStatus s = target()->NewDirectory(path, options, &kept_, dbg); !s.ok()) return s;
    }
    *result = std::make_unique<Borrowed>(kept_.get());
    return {};
  }

 private:
  struct Borrowed final : rocksdb::FSDirectoryWrapper {
    using FSDirectoryWrapper::FSDirectoryWrapper;
    IOStatus Close(const IOOptions&, IODebugContext*) override { return {}; }
  };

  const std::string path_;
  std::mutex mutex_;
  std::unique_ptr<rocksdb::FSDirectory> kept_;  // under mutex_
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> KeepDirectoryOpen(std::shared_ptr<rocksdb::FileSystem> target,
                                                       std::string directory) {
  return std::make_shared<KeptDirectory>(std::move(target), std::move(directory));
}

}  // namespace kalamdb::storage

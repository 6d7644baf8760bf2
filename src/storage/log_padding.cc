#include "storage/log_padding.h"

#include <memory>

#include "storage/log_scan.h"

namespace kalamdb::storage {
namespace {

// Padding writes every byte twice, which pays only where the journal costs more than the bytes.
constexpr uint64_t kShortSyncBytes = 32 << 10;
// Before the first padding of a log, and before each further one.
constexpr uint64_t kFirstShortSyncs = 32, kFurtherShortSyncs = 4;
// One sync has to write this many zeros.
constexpr uint64_t kPaddingBytes = 8 * kLogBlockBytes;
constexpr char kZeroBlock[kLogBlockBytes] = {};

}  // namespace

void LogPadding::NoteSync(uint64_t bytes) {
  if (bytes <= kShortSyncBytes) {
    ++short_syncs_;
  } else {
    short_syncs_ = 0;
  }
}

void LogPadding::Extend(uint64_t written) {
  if (written < end_ || short_syncs_ < (end_ == 0 ? kFirstShortSyncs : kFurtherShortSyncs)) return;
  short_syncs_ = 0;
  std::unique_ptr<rocksdb::FSRandomRWFile> file;
  if (!files_->NewRandomRWFile(path_, {}, &file, nullptr).ok()) return;
  end_ = written / kLogBlockBytes * kLogBlockBytes + kPaddingBytes;
  for (uint64_t at = written; at < end_;) {
    const size_t size = kLogBlockBytes - at % kLogBlockBytes;
    if (!file->Write(at, {kZeroBlock, size}, {}, nullptr).ok()) return;
    at += size;
  }
}

}  // namespace kalamdb::storage

// The linker routes two private functions of RocksDB through this file (--wrap in
// cmake/library-hooks.cmake). With a RocksDB that lacks them, the program does not link.
#include "librocksdb/read_failures.h"

#include <rocksdb/io_status.h>

namespace kalamdb::storage {
namespace {

thread_local rocksdb::Status* first_read_failure = nullptr;  // null: nobody watches

void NoteRead(const rocksdb::Status& status) {
  if (status.ok() || first_read_failure == nullptr) return;
  if (first_read_failure->ok()) *first_read_failure = status;
}

}  // namespace

ReadFailureWatch::ReadFailureWatch(rocksdb::Status* first) { first_read_failure = first; }
ReadFailureWatch::~ReadFailureWatch() { first_read_failure = nullptr; }

// rocksdb::BlockFetcher::ReadBlockContents, which also checks and decompresses the block.
using BlockRead = rocksdb::IOStatus(void* fetcher);
BlockRead ReadBlockInRocksDb __asm__("__real_" KDB_READ_BLOCK);
BlockRead ReadBlock __asm__("__wrap_" KDB_READ_BLOCK);

rocksdb::IOStatus ReadBlock(void* fetcher) {
  rocksdb::IOStatus status = ReadBlockInRocksDb(fetcher);
  NoteRead(status);
  return status;
}

// rocksdb::NewErrorInternalIterator, whose result stands in for a file that cannot be opened.
using FailedIteratorMaker = void*(const rocksdb::Status& status, void* arena);
FailedIteratorMaker NewFailedIteratorInRocksDb __asm__("__real_" KDB_FAILED_ITERATOR);
FailedIteratorMaker NewFailedIterator __asm__("__wrap_" KDB_FAILED_ITERATOR);

void* NewFailedIterator(const rocksdb::Status& status, void* arena) {
  NoteRead(status);
  return NewFailedIteratorInRocksDb(status, arena);
}

}  // namespace kalamdb::storage

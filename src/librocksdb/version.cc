// Stops the build with a RocksDB against which nobody has checked this room.
#include <rocksdb/version.h>

static_assert(ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8,
              "check the private types and formats in this room, and the functions that "
              "cmake/library-hooks.cmake wraps, against this version");

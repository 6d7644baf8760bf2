// Debian builds RocksDB for every x86-64 processor, so it computes this checksum from tables. The
// instruction of SSE 4.2 is several times faster, and the linker routes RocksDB's calls here
// (--wrap in cmake/library-hooks.cmake).
#include "librocksdb/crc32c.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

#include "base/bytes.h"

namespace kalamdb::storage {

uint32_t ExtendCrc32cInRocksDb(uint32_t crc, const char* data,
                               size_t size) __asm__("__real_" KDB_CRC32C);

#if defined(__x86_64__)
namespace {

[[gnu::target("sse4.2")]] uint32_t ExtendByInstruction(uint32_t crc, const char* data,
                                                       size_t size) {
  uint64_t words = ~crc;
  for (; size >= sizeof words; data += sizeof words, size -= sizeof words) {
    words = _mm_crc32_u64(words, LoadFixed<uint64_t>(data));
  }
  crc = static_cast<uint32_t>(words);
  for (; size != 0; ++data, --size) crc = _mm_crc32_u8(crc, static_cast<uint8_t>(*data));
  return ~crc;
}

}  // namespace
#endif

uint32_t ExtendCrc32c(uint32_t crc, const char* data, size_t size) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("sse4.2")) return ExtendByInstruction(crc, data, size);
#endif
  return ExtendCrc32cInRocksDb(crc, data, size);
}

uint32_t ExtendCrc32cForRocksDb(uint32_t crc, const char* data,
                                size_t size) __asm__("__wrap_" KDB_CRC32C);
uint32_t ExtendCrc32cForRocksDb(uint32_t crc, const char* data, size_t size) {
  return ExtendCrc32c(crc, data, size);
}

}  // namespace kalamdb::storage

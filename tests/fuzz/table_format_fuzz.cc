// Arbitrary bytes as a part of a table file: each reader refuses them, or stays within them. The
// first byte says how many of the next ones are the key that is sought.
#include <cstdint>
#include <cstdlib>

#include "librocksdb/table_format.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kalamdb::
      storage;  // NOLINT(google-build-using-namespace): a program of one function
  if (size == 0 || size <= data[0]) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view key = input.substr(1, data[0]), block = input.substr(1 + key.size());
  char room[1024];
  (void)UnpackBlock(block, room);
  (void)ParseTableFooter(block);
  (void)FindProperties(block);
  (void)HasPlainIndex(block);
  (void)FindInIndex(block, key);
  constexpr uint64_t kSequence = 1000;
  if (const std::optional<StoredValue> found = FindInDataBlock(block, key, kSequence)) {
    if (found->sequence > kSequence) std::abort();
    if (found->value.begin() < block.begin() || found->value.end() > block.end()) std::abort();
  }
  return 0;
}

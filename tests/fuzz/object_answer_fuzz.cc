// Any bytes as the answer of an object store: what is read is never more than was sent, but for
// entities, which have a bound of their own.
#include <cstdint>
#include <cstdlib>

#include "cold/object_answer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto answer = kalamdb::cold::ParseObjectAnswer(bytes);
  if (!answer.ok()) return 0;
  size_t read = answer->next.size() + answer->code.size() + answer->text.size();
  for (const std::string& key : answer->keys) read += key.size();
  if (!bytes.contains("<!ENTITY") && read > size) std::abort();
  return 0;
}

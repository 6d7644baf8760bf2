#include "shard/document_numbers.h"

#include "base/bytes.h"

namespace kalamdb::shard {

constexpr storage::Family kFamily = storage::Family::kPostings;

Result<std::string> DocumentNumbers::Change(std::string_view prefix, std::string_view key,
                                            catalog::PostingSides sides,
                                            storage::WriteBatch* writes) {
  const std::string of_key = catalog::PrefixOfNumbers(prefix).append(key);
  std::string number;
  if (sides.before) {
    KDB_ASSIGN_OR_RETURN(number, Read(of_key));
  }
  if (!number.empty() && !sides.after) {
    writes->Delete(kFamily, of_key);
    writes->Delete(kFamily, catalog::PrefixOfKeys(prefix).append(number));
    overlay_->Set(of_key, {});
  }
  if (!number.empty() || !sides.after) return number;

  const std::string counter = catalog::KeyOfLastNumber(prefix);
  KDB_ASSIGN_OR_RETURN(const std::string last, Read(counter));
  AppendBigEndian64(&number, last.empty() ? 0 : LoadBigEndian64(last.data()) + 1);
  writes->Put(kFamily, catalog::PrefixOfKeys(prefix).append(number), key);
  const std::string& kept = kept_.emplace_back(number);
  for (const std::string* entry : {&counter, &of_key}) {
    writes->Put(kFamily, *entry, number);
    overlay_->Set(*entry, kept);
  }
  return number;
}

Result<std::string> DocumentNumbers::Read(const std::string& entry) const {
  if (const std::string_view* number = overlay_->Find(entry)) return std::string(*number);
  std::string number;
  KDB_ASSIGN_OR_RETURN(const bool found, store_->Get(kFamily, entry, nullptr, &number));
  if (found && number.size() != sizeof(uint64_t)) {
    return Corruption("a number in a full-text index is damaged");
  }
  return number;
}

}  // namespace kalamdb::shard

#include "shard/row_numbers.h"

#include "base/bytes.h"

namespace kalamdb::shard {

using storage::Family;

Result<std::string> RowNumbers::Change(std::string_view prefix, std::string_view key,
                                       catalog::PostingSides sides, storage::WriteBatch* writes) {
  const std::string of_key = catalog::NumberByKeyPrefix(prefix).append(key);
  std::string number;
  if (sides.before) {
    KDB_ASSIGN_OR_RETURN(number, Read(of_key));
  }
  if (!number.empty() && !sides.after) {
    writes->Delete(Family::kPostings, of_key);
    writes->Delete(Family::kPostings, catalog::KeyByNumberPrefix(prefix).append(number));
    overlay_->Set(of_key, {});
  }
  if (!number.empty() || !sides.after) return number;

  const std::string counter = catalog::LastNumberKey(prefix);
  KDB_ASSIGN_OR_RETURN(const std::string last, Read(counter));
  AppendBigEndian64(&number, last.empty() ? 0 : LoadBigEndian64(last.data()) + 1);
  writes->Put(Family::kPostings, catalog::KeyByNumberPrefix(prefix).append(number), key);
  const std::string& kept = kept_.emplace_back(number);
  for (const std::string* entry : {&counter, &of_key}) {
    writes->Put(Family::kPostings, *entry, number);
    overlay_->Set(*entry, kept);
  }
  return number;
}

Result<std::string> RowNumbers::Read(const std::string& entry) const {
  if (const std::string_view* number = overlay_->Find(entry)) return std::string(*number);
  std::string number;
  KDB_ASSIGN_OR_RETURN(const bool found, state_->Get(Family::kPostings, entry, &number));
  if (found && number.size() != sizeof(uint64_t)) {
    return Corruption("a number in a full-text index is damaged");
  }
  return number;
}

}  // namespace kalamdb::shard

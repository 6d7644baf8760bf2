// Prefixes of the hot tier's keys.
#include "storage/keys.h"

#include "base/bytes.h"

namespace kalamdb::storage {

std::string TablePrefix(TableId table) {
  std::string key;
  AppendBigEndian32(&key, table);
  return key;
}

std::string OwnerPrefix(TableId table, std::string_view owner) {
  std::string key;
  key.reserve(sizeof(TableId) + owner.size() + 2);
  AppendOwnerPrefix(table, owner, &key);
  return key;
}

void AppendOwnerPrefix(TableId table, std::string_view owner, std::string* key) {
  AppendBigEndian32(key, table);
  AppendEscaped(owner, key);
}

std::string IndexesPrefix(TableId table) {
  std::string key = TablePrefix(table);
  key.push_back('\xff');
  return key;
}

std::string IndexPrefix(TableId table, uint32_t index) {
  std::string key = IndexesPrefix(table);
  AppendBigEndian32(&key, index);
  return key;
}

std::string IndexPrefix(TableId table, uint32_t index, std::string_view owner) {
  std::string key = IndexPrefix(table, index);
  AppendEscaped(owner, &key);
  return key;
}

bool IsOfDeclaredIndex(std::string_view key) {
  return key.size() > 9 && LoadBigEndian32(key.data()) != 0 && key[4] == '\xff' &&
         LoadBigEndian32(key.data() + 5) != 0;
}

std::string PrefixEnd(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && static_cast<unsigned char>(end.back()) == 0xff) end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

bool OwnedKey::Read(std::string_view key) {
  if (key.size() < sizeof(TableId)) return false;
  table = LoadBigEndian32(key.data());
  rest = key.substr(sizeof(TableId));
  if (!ReadEscaped(&rest, &owner)) return false;
  scope = key.substr(0, key.size() - rest.size());
  return true;
}

}  // namespace kalamdb::storage

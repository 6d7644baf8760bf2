#include "cold/segment_paths.h"

#include <fmt/format.h>

#include "base/id_source.h"
#include "base/local_files.h"
#include "cold/storage_health.h"
#include "cold/storage_ownership.h"

namespace kalamdb::cold {
namespace {

// The length limit for one name in a path; file systems allow 255 bytes.
constexpr size_t kMaxNameBytes = 200;

std::string Escaped(char c) { return fmt::format("%{:02X}", static_cast<unsigned char>(c)); }

// The text of a template and a name can together spell what neither may spell alone, as ".{userId}"
// does with the owner ".". This escapes the last byte of such a part. `directory` ends in a slash.
void EscapeReservedNames(std::string* directory) {
  for (size_t begin = 0, end = 0; (end = directory->find('/', begin)) != std::string::npos;
       begin = directory->find('/', begin) + 1) {
    const std::string_view part = std::string_view(*directory).substr(begin, end - begin);
    if (part == ".." || part == kOwnerMark || part == kHealthDirectory || IsLostAndFound(part))
      directory->replace(end - 1, 1, Escaped(part.back()));
  }
}

}  // namespace

// Letters, digits, - _ and . stand for themselves, other bytes are written as %2F. A name that is
// too long for one directory is split into nested ones; each part but the last ends in ~. A dot
// that would begin a part is escaped.
void AppendPathName(std::string_view text, std::string* path) {
  size_t size = path->size() - (path->rfind('/') + 1);  // of the last part
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '_' || c == '.';
    if (size + (plain ? 1 : 3) > kMaxNameBytes) {
      *path += "~/";
      size = 0;
    }
    const std::string written = plain && !(c == '.' && size == 0) ? std::string(1, c) : Escaped(c);
    *path += written;
    size += written.size();
  }
}

std::string SegmentDirectory(const catalog::StorageInfo& storage, const catalog::TableInfo& table,
                             std::string_view owner, int shard) {
  std::string_view rest = table.owned() ? storage.user_template : storage.shared_template;
  std::string path;
  while (!rest.empty()) {
    const size_t begin = rest.find('{');
    path += rest.substr(0, begin);
    if (begin == std::string_view::npos) break;
    const size_t end = rest.find('}', begin);
    const std::string_view placeholder = rest.substr(begin + 1, end - begin - 1);
    if (placeholder == "namespace") AppendPathName(table.ns, &path);
    if (placeholder == "tableName") AppendPathName(table.name, &path);
    if (placeholder == "userId") AppendPathName(owner, &path);
    if (placeholder == "shard") path += std::to_string(shard);
    rest.remove_prefix(end + 1);
  }
  if (!path.empty() && path.back() != '/') path += '/';
  EscapeReservedNames(&path);
  // No name of a user, a table or a namespace has such a character, so one part's directory never
  // lies in another's.
  path += "@" + std::to_string(table.id);
  // In any other form two owners could get the same path, by a rename or by another template.
  const std::string form = "/" + storage.user_template;
  if (table.owned() && !form.ends_with("/{userId}") && !form.ends_with("/{userId}/")) {
    path += '-';
    AppendPathName(owner, &path);
  }
  return path;
}

std::string NewFileMark() { return RandomHex32().substr(0, 12); }

std::string SegmentFileName(uint64_t number, std::string_view writer) {
  return fmt::format("batch-{}{}{}.parquet", number, writer.empty() ? "" : "-", writer);
}

}  // namespace kalamdb::cold

#include "catalog/meta_keys.h"

#include "base/bytes.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::catalog {
namespace {

std::string Key(char kind, std::string_view rest) {
  std::string key;
  key.reserve(1 + rest.size());
  key.push_back(kind);
  key.append(rest);
  return key;
}

// The key of something that has its name within `outer`.
std::string Key(char kind, std::string_view outer, std::string_view name) {
  std::string key(1, kind);
  AppendEscaped(outer, &key);
  key.append(name);
  return key;
}

std::string Key(char kind, TableId id) {
  std::string key(1, kind);
  AppendBigEndian32(&key, id);
  return key;
}

// Reads a key that has a part of a table, a file id, and `more_bytes` after them.
std::optional<FileOfKey> ReadFileOfKey(char kind, std::string_view key, size_t more_bytes) {
  storage::OwnedKey part;
  if (!key.starts_with(kind) || !part.Read(key.substr(1)) ||
      part.rest.size() != sizeof(int64_t) + more_bytes) {
    return std::nullopt;
  }
  return FileOfKey{part.table, std::move(part.owner),
                   static_cast<int64_t>(LoadBigEndian64(part.rest.data()))};
}

}  // namespace

std::string NamespaceKey(std::string_view name) { return Key('N', name); }
std::string TopicKey(std::string_view topic) { return Key('P', topic); }
std::string UserKey(std::string_view user) { return Key('U', user); }
std::string ExternalKey(std::string_view digest) { return Key('E', digest); }
std::string StorageKey(std::string_view storage) { return Key('G', storage); }
std::string AuditKey(std::string_view audit_id) { return Key('A', audit_id); }
std::string HorizonKey(std::string_view scope) { return Key('H', scope); }
std::string SegmentPrefix(std::string_view scope) { return Key('S', scope); }
std::string SupersededPrefix(std::string_view scope) { return Key('D', scope); }
std::string OpenJobKey(std::string_view order) { return Key('J', order); }
std::string FinishedJobKey(std::string_view order) { return Key('j', order); }
std::string CounterKey(std::string_view name) { return Key('C', name); }

std::string TableKey(TableId id) { return Key('T', id); }
std::string RowCountKey(TableId id) { return Key('R', id); }

bool IsTableKey(std::string_view key) { return key.size() == 5 && key[0] == 'T'; }
TableId TableOfKey(std::string_view table_key) { return LoadBigEndian32(table_key.data() + 1); }
bool IsTableNameKey(std::string_view key) { return key.starts_with('n'); }
bool IsViewKey(std::string_view key) { return key.starts_with(kViewPrefix); }
bool IsTopicKey(std::string_view key) { return key.starts_with('P'); }
std::string_view TopicOfKey(std::string_view topic_key) { return topic_key.substr(1); }
bool IsUserKey(std::string_view key) { return key.starts_with('U'); }
std::string_view UserOfKey(std::string_view user_key) { return user_key.substr(1); }

std::string SegmentKey(std::string_view scope, int64_t after) {
  std::string key = SegmentPrefix(scope);
  storage::AppendSeqKey(&key, after);
  return key;
}

std::string StaleManifestKey(std::string_view scope) { return Key('M', scope); }

std::string BegunFileKey(std::string_view scope, std::string_view storage, std::string_view path) {
  std::string key = Key(kBegunFilePrefix[0], scope);
  AppendEscaped(storage, &key);
  return key.append(path);
}

std::optional<BegunFile> ReadBegunFileKey(std::string_view key) {
  storage::OwnedKey part;
  BegunFile file;
  if (!part.Read(key.substr(1)) || !ReadEscaped(&part.rest, &file.storage_id)) return std::nullopt;
  file.scope = part.scope;
  file.path = part.rest;
  return file;
}

std::string SupersededKey(std::string_view scope, int64_t seq) {
  std::string key = SupersededPrefix(scope);
  storage::AppendSeqKey(&key, seq);
  return key;
}

std::string UploadPrefix(std::string_view scope) { return Key('F', scope); }
std::string ReleasedFilePrefix(std::string_view scope) { return Key('f', scope); }

std::string UploadKey(std::string_view scope, int64_t file) {
  std::string key = UploadPrefix(scope);
  storage::AppendSeqKey(&key, file);
  return key;
}

std::optional<FileOfKey> ReadUploadKey(std::string_view key) { return ReadFileOfKey('F', key, 0); }

std::string ReleasedFileKey(std::string_view scope, int64_t file, int64_t seq) {
  std::string key = ReleasedFilePrefix(scope);
  storage::AppendSeqKey(&key, file);
  storage::AppendSeqKey(&key, seq);
  return key;
}

std::optional<FileOfKey> ReadReleasedFileKey(std::string_view key) {
  return ReadFileOfKey('f', key, sizeof(int64_t));
}

std::string DroppedFileColumnKey(TableId table, uint32_t column) {
  std::string key = Key(kDroppedFileColumnPrefix[0], table);
  AppendBigEndian32(&key, column);
  return key;
}

std::optional<ColumnOfKey> ReadDroppedFileColumnKey(std::string_view key) {
  if (key.size() != 9 || !key.starts_with(kDroppedFileColumnPrefix)) return std::nullopt;
  return ColumnOfKey{LoadBigEndian32(key.data() + 1), LoadBigEndian32(key.data() + 5)};
}

std::optional<OldFile> ReadOldFileKey(std::string_view key) {
  OldFile file;
  key.remove_prefix(kOldFilePrefix.size());
  if (!ReadEscaped(&key, &file.storage_id)) return std::nullopt;
  file.path = key;
  return file;
}

std::string OldFileKey(std::string_view storage, std::string_view path) {
  return Key(kOldFilePrefix[0], storage, path);
}
std::string TableNamePrefix(std::string_view ns) { return ns.empty() ? "n" : Key('n', ns, {}); }
std::string TableNameKey(std::string_view ns, std::string_view table) {
  return Key('n', ns, table);
}
std::string ViewKey(std::string_view ns, std::string_view view) { return Key('V', ns, view); }
std::string TypeKey(std::string_view ns, std::string_view type) { return Key('Y', ns, type); }

std::string SequenceKey(std::string_view ns, std::string_view sequence) {
  return Key('Q', ns, sequence);
}

std::string SequenceCounterKey(int64_t counter) {
  std::string key(1, 'q');
  AppendBigEndian64(&key, static_cast<uint64_t>(counter));
  return key;
}

bool IsTypeKey(std::string_view key) { return key.starts_with('Y'); }

bool IsDependencyKey(std::string_view key) {
  return key.starts_with('N') || IsTypeKey(key) || key.starts_with('Q');
}

std::string ReclaimOrderKey(uint64_t position) {
  std::string key(kReclaimOrderPrefix);
  AppendBigEndian64(&key, position);
  return key;
}

}  // namespace kalamdb::catalog

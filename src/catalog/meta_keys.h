// Keys of Family::kMeta, one byte of kind first.
//
//   'N' namespace name                     -> its definition (records.h)
//   'T' table id, 4 bytes big-endian       -> its definition (table_record.h)
//   'n' namespace, escaped | table name    -> table id, 4 bytes big-endian
//   'V' namespace, escaped | view name     -> its definition (records.h)
//   'Y' namespace, escaped | type name     -> its definition (records.h)
//   'Q' namespace, escaped | sequence name -> its definition (sequence.h)
//   'q' counter id, 8 bytes big-endian     -> how far a sequence has counted (shard/counters.h)
//   'P' topic name                         -> its definition (topic.h)
//   'U' user id                            -> auth's user record
//   'E' digest of an identity elsewhere    -> id of its account; stays when that is dropped
//   'G' storage id                         -> its definition (records.h)
//   'A' audit id                           -> audit record
//   'H' owner's part of a table (storage::OwnerPrefix)
//                                          -> _seq up to which its tombstones may be gone,
//                                             8 bytes little-endian
//   'J' digits of a job's id, its prefix   -> jobs' record of a job that is not finished
//   'j' likewise                           -> of one that is
//   'S' owner's part of a table | _seq, 8 bytes big-endian
//                                          -> segment with the rows behind that
//                                             (src/cold/segment.h)
//   'D' likewise                           -> nothing: the row of this _seq is in a segment, and
//                                             is not the newest version of its key any more
//   'O' storage id, escaped | path         -> the owner's part of a table (empty in older records):
//                                             a file that no segment names, to be deleted
//   'B' owner's part of a table | storage id, escaped | path
//                                          -> varint number of a file in a directory that a flush
//                                             has begun to write, until a segment names it
//   'M' owner's part of a table            -> nothing: its manifest.json is stale
//   'F' owner's part of a table | file id, 8 bytes big-endian
//                                          -> an uploaded file (src/cold/upload_record.h)
//   'f' likewise | _seq, 8 bytes big-endian
//                                          -> nothing: a note to check whether the file is still
//                                             used. The change of that _seq removed a reference
//                                             to it; 0 stands for its upload
//   'g' table id | column id, 4 bytes big-endian each
//                                          -> nothing: a dropped FILE column still holds files
//   'W' position in a cluster's log, 8 bytes big-endian
//                                          -> an order to reclaim space (cluster/reclaim_order.h)
//   'C' counter name                       -> see the names at CounterKey
//   'R' table id, 4 bytes big-endian       -> saved row count (shard/row_counts.h)
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace kalamdb::catalog {

std::string NamespaceKey(std::string_view name);
std::string TableKey(TableId id);
// Whether `key` is a TableKey, and of which table.
bool IsTableKey(std::string_view key);
TableId TableOfKey(std::string_view table_key);
std::string TableNameKey(std::string_view ns, std::string_view table);
bool IsTableNameKey(std::string_view key);
std::string TableNamePrefix(std::string_view ns);  // empty: of all namespaces
std::string ViewKey(std::string_view ns, std::string_view view);
inline constexpr std::string_view kViewPrefix = "V";
bool IsViewKey(std::string_view key);
std::string TypeKey(std::string_view ns, std::string_view type);
bool IsTypeKey(std::string_view key);
std::string SequenceKey(std::string_view ns, std::string_view sequence);
std::string SequenceCounterKey(int64_t counter);
// Whether `key` is that of a namespace, a type or a sequence: tables depend on these.
bool IsDependencyKey(std::string_view key);
std::string TopicKey(std::string_view topic);
// Whether `key` is a TopicKey, and of which topic.
bool IsTopicKey(std::string_view key);
std::string_view TopicOfKey(std::string_view topic_key);
std::string UserKey(std::string_view user);
// Whether `key` is a UserKey, and of which account.
bool IsUserKey(std::string_view key);
std::string_view UserOfKey(std::string_view user_key);
std::string ExternalKey(std::string_view digest);
std::string StorageKey(std::string_view storage);
std::string AuditKey(std::string_view audit_id);
std::string HorizonKey(std::string_view scope);
// `scope`: storage::OwnerPrefix, or TablePrefix for a range.
std::string SegmentPrefix(std::string_view scope);
std::string SegmentKey(std::string_view scope, int64_t after);
std::string SupersededPrefix(std::string_view scope);
std::string SupersededKey(std::string_view scope, int64_t seq);
inline constexpr std::string_view kOldFilePrefix = "O";
std::string OldFileKey(std::string_view storage, std::string_view path);
struct OldFile {
  std::string storage_id, path;
};
// None: the key is damaged.
std::optional<OldFile> ReadOldFileKey(std::string_view key);
inline constexpr std::string_view kBegunFilePrefix = "B";
std::string BegunFileKey(std::string_view scope, std::string_view storage, std::string_view path);
// `scope`: as above; empty: of all tables.
std::string StaleManifestKey(std::string_view scope);
std::string UploadPrefix(std::string_view scope);
std::string UploadKey(std::string_view scope, int64_t file);
std::string ReleasedFilePrefix(std::string_view scope);
std::string ReleasedFileKey(std::string_view scope, int64_t file, int64_t seq);
inline constexpr std::string_view kDroppedFileColumnPrefix = "g";
std::string DroppedFileColumnKey(TableId table, uint32_t column);
// The readers of these four keys return nothing if the key is damaged.
struct FileOfKey {
  TableId table = 0;
  std::string owner;
  int64_t id = 0;
};
std::optional<FileOfKey> ReadUploadKey(std::string_view key);
std::optional<FileOfKey> ReadReleasedFileKey(std::string_view key);
struct BegunFile {
  std::string scope, storage_id, path;
};
std::optional<BegunFile> ReadBegunFileKey(std::string_view key);
struct ColumnOfKey {
  TableId table = 0;
  uint32_t column = 0;
};
std::optional<ColumnOfKey> ReadDroppedFileColumnKey(std::string_view key);
std::string OpenJobKey(std::string_view order);
std::string FinishedJobKey(std::string_view order);

// `name` is one of these. The value is a number (counter_record.h), unless its comment differs.
std::string CounterKey(std::string_view name);
// The highest table id ever used.
inline constexpr std::string_view kTableIdCounter = "table_id";
// The high-water mark of SNOWFLAKE_ID().
inline constexpr std::string_view kSnowflakeCounter = "snowflake";
// With the name of a shard: its last _seq. Every batch of the shard writes it, so a snapshot tells
// exactly up to which _seq it sees that shard.
inline constexpr std::string_view kShardCounterPrefix = "shard/";
// How far the store has applied the log of a cluster. Every record of that log writes it.
inline constexpr std::string_view kLogPositionCounter = "log_position";
// The Unix time of the last restore. Tokens from before it may name accounts that it has replaced.
inline constexpr std::string_view kOldestTokenCounter = "oldest_token";
// When the data was last restored or rewound, in Unix milliseconds.
inline constexpr std::string_view kRestoredCounter = "restored";
// A varint: the least number that a new file of a part without segments may have.
inline constexpr std::string_view kSegmentNumberCounter = "segment_number";
// Their values are drawn in shard/given_keys.h, shard/row_counts.h and cluster/ticket.h.
inline constexpr std::string_view kGivenKeysRecord = "given_keys", kRowCountsRecord = "row_counts",
                                  kTicketsRecord = "tickets";
// Their values do not matter. They say that data of an earlier version has been converted.
inline constexpr std::string_view kLinkedAccountsMark = "linked_accounts",
                                  kPurgeQueueMark = "purge_queue";

std::string RowCountKey(TableId id);
inline constexpr std::string_view kReclaimOrderPrefix = "W";
std::string ReclaimOrderKey(uint64_t position);

}  // namespace kalamdb::catalog

// What a statement asks of the writer.
//
// A command is prepared outside, on a snapshot: rows are selected, encoded and coerced there. The
// writer compares versions by key, applies mutations, gives every changed row its _seq, maintains
// indexes, foreign keys and topics, and commits. Scans and the statement's time are settled in the
// command before it is submitted.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/catalog.h"
#include "catalog/table.h"
#include "storage/read_view.h"

namespace kalamdb::shard {

enum class WriteOp : uint8_t {
  kInsert,  // fails with a primary key violation when the newest version of the key is live
  // The key was generated for this row. The writer looks it up only if a client may have supplied
  // the same key. If the key exists, the command is sent back and gets a new key.
  kInsertGenerated,
  // Needs `expected_seq` to be the newest version. Otherwise `mutation` decides on the newest
  // version; without a mutation the command is sent back.
  kUpdate,
  // Likewise. The tombstone keeps the last values: those in `row`, without which a cold row cannot
  // be deleted.
  kDelete,
  // Removes the version `expected_seq` if it still is the newest. It leaves no tombstone, so a
  // subscriber that resumes gets no delete. A live row of a table with indexes needs `replaced`
  // and `words`, unless all entries of its owner are deleted afterwards.
  kErase,
  kMutate,  // `mutation` decides on the newest version
  // `expected_seq` is in a segment from now on: the store keeps the header of the row if that is
  // its newest version. Listeners are not told, because no value changes. Tombstones stay as they
  // are.
  kMoveToSegment,
  // Enters the row into the indexes that are being built, if `expected_seq` is its newest version;
  // `row` has the values.
  kEnterIndexes,
  kStreamInsert,  // an event of its own: `key` is empty, its _seq becomes the key
  kStreamDelete,  // removes the event whose _seq is `expected_seq`
  kStreamEvict,   // likewise, because its time is over; listeners are not told
};

// Decides what happens to one key, looking at its newest version: INSERT ... ON CONFLICT, and
// UPDATE or DELETE by a fixed key. Runs on the commit thread: must be short, must not block.
// Expressions in it see this row alone.
class Mutation {
 public:
  enum class Action : uint8_t { kNothing, kInsert, kUpdate, kDelete };
  virtual ~Mutation() = default;
  // `current`: the newest version, null when there is none or it is a tombstone. `row`: what the
  // write carries; for kInsert and kUpdate it is the encoded row afterwards. Asked once. An error
  // refuses the whole command: kRetry, or kDecideOutside if it is too much for the writer.
  virtual Result<Action> Decide(const RowView* current, std::string* row) = 0;
  // Whether Decide reads the values of the row, and not only its version. The writer has no values
  // of a cold row, and answers kDecideOutside. A mutation that reads no values may be asked again.
  [[nodiscard]] virtual bool reads_row() const { return true; }
  // The memory that the mutation holds while its command is queued.
  [[nodiscard]] virtual size_t bytes() const { return 0; }
};

struct RowWrite {
  WriteOp op = WriteOp::kInsert;
  // Makes the writer check the row's foreign keys even if their values have not changed. A
  // transaction sets it for a row that it has deleted or pointed elsewhere, and then restored: it may
  // have deleted the parent in between.
  bool proves_references = false;
  // For a row that a transaction first updates and then deletes: a bit for each foreign key that
  // refers to the updated columns (shard::ChangedReferredKeys). ON DELETE has handled only the rows
  // that refer to the new values, so rows that still refer to the committed ones are a violation.
  uint16_t changed_keys = 0;
  // catalog::MeasureEntries. Only transactions and DDL set it; a statement counts these bytes while
  // it prepares its writes.
  uint32_t entry_bytes = 0;
  std::string key;  // AppendKey of the primary key
  std::string row;  // EncodeRow, version fields unset
  int64_t expected_seq = 0;
  std::shared_ptr<Mutation> mutation;
  // The whole row that is updated, when that is cold and its table compares rows
  // (TableInfo::needs_old_values): the writer has the header alone.
  std::string replaced;
  // What full-text indexes need of the row before and afterwards (catalog::PrepareWords).
  std::string words = {};
};

// Writes to one owner's part of one table.
struct RowCommand {
  catalog::TablePtr table;
  std::string owner;  // empty for SHARED
  std::vector<RowWrite> writes;
  bool want_rows = false;  // RETURNING: outcome.rows holds the stored rows
  // The numbers of the unique indexes that ON CONFLICT names. If a new row meets another one there,
  // that one came after the command was prepared, and the command is sent back.
  std::vector<uint32_t> arbiters = {};
  // The table has a new FOREIGN KEY: the writer looks up what each row refers to, also where the
  // row keeps its values or is only entered into indexes.
  bool proves_references = false;
  // The command depends on all rows of the table: it conflicts unless WriteWatch::WatchAndCount
  // still returns this number. 0: no such dependency.
  uint64_t watched = 0;
  // The number of the one index that kEnterIndexes is for. 0: all that are being built.
  uint32_t entered_index = 0;
  // Policies have allowed the rows by looking into other tables, as those were at this _seq. The
  // command is sent back if a row gets a parent that somebody else has made since (decision 067).
  std::optional<int64_t> judged_at = {};
  // For a table with files: the state that the rows were computed from. The files of that state are
  // not deleted while the command waits, because its rows may name them.
  storage::ReadView computed_from = {};
};

// What a command does to a topic, beside the messages that its rows become. The command fails with
// kNotFound when the topic is gone.
struct TopicWrite {
  enum class Op : uint8_t {
    kAcknowledge,      // the group's offset rises to `next`, unless it is there already
    kAcknowledgeOnce,  // likewise; kConflict when `first` is acknowledged already
    kBegin,            // as kAcknowledge, for a group that only notes where it begins
    kDropGroup,        // the group has no offset any more
    kReset,            // the group's offset becomes `next`
    kAppend            // `message` is published; only `topic` counts beside it
  };
  Op op = Op::kAcknowledge;
  std::string topic;
  TableId topic_id = 0;
  uint32_t partition = 0;
  std::string group;
  int64_t first = 0, next = 0;
  std::string message;  // as it is stored (topic_message.h)
};

struct CommandOutcome {
  // kRetry: a version was not the expected one, or the table changed: prepare again.
  // kAlreadyExists: primary key violation (message complete).
  // kOutcomeUnknown: the disk failed in the middle of the commit (storage::HotStore::Write), or the
  // commit is done and there is no memory for `rows`.
  // With every other error nothing was written.
  Status status;
  size_t inserted = 0, updated = 0, deleted = 0;
  int64_t last_seq = 0;
  uint64_t rows_before = 0;  // that earlier commands have changed since the executor began
  // Per write, when wanted: the stored row (kDelete: the tombstone; kStreamDelete: the event that
  // is gone), empty when nothing was written for it.
  std::vector<std::string> rows;
  // The remains of a command with few rows, returned only to be freed. Freeing is cheap on the
  // thread that allocated them; on the commit thread it would delay all writes.
  std::vector<RowCommand> spent;
};

// The writes in one command of background work, unless BackgroundPace allows more. All other
// commands wait while it runs.
inline constexpr size_t kBackgroundWrites = 64;
// The bytes of the stored rows that such a command changes; the row that passes this is its last.
inline constexpr size_t kBackgroundBytes = 1 << 20;

// For Command::sender.
inline size_t SenderOf(std::string_view account) {
  return std::hash<std::string_view>()(account) | 1;
}

// All or nothing, in this order. It is submitted to the writer, which makes a commit record of it.
struct Command {
  std::vector<RowCommand> rows;
  std::vector<TopicWrite> topics;
  std::optional<catalog::MetaChange> meta;
  // Runs on the commit thread after the sync or a failure, or within Submit if that refuses the
  // command. Must be short and must not block. It runs exactly once, unless Submit throws: senders
  // keep their state until then.
  std::function<void(CommandOutcome)> done;
  // The command fails with kNeedsWorker if the rows that it changes have more bytes than this. 0: no
  // bound.
  size_t most_changed_bytes = 0;
  // SenderOf the account that waits for it; accounts take turns in the queue. 0: the server itself,
  // whose short commands keep their order.
  size_t sender = 0;
  // It runs after all that were submitted earlier. Otherwise it may overtake long ones, and
  // those of other senders.
  bool is_barrier = false;
  // A step of BackgroundPace, which has sized it. It does not queue behind long commands.
  bool is_paced = false;
  // A step of a job, sized by kBackgroundBytes. The limits on the bytes of clients' commands do not
  // hold: the job could never get past them.
  bool is_background = false;
  // From this command on, and for as long as the sender keeps the pointer, the writer refuses
  // changes to the rows of this owner. It still erases them.
  std::shared_ptr<const std::string> fenced_owner;

  [[nodiscard]] bool empty() const { return rows.empty() && topics.empty() && !meta; }
};

}  // namespace kalamdb::shard

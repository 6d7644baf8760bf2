// The writer's part in rows: it compares their versions, gives each change its _seq, and writes
// what must change together with a row.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "shard/batch_overlay.h"
#include "shard/command.h"
#include "shard/command_limits.h"
#include "shard/decided_batch.h"
#include "shard/decided_state.h"
#include "shard/given_keys.h"
#include "shard/index_entries.h"
#include "shard/key_ceiling.h"
#include "shard/raised_horizons.h"
#include "shard/references.h"
#include "shard/retention_rules.h"
#include "shard/shard_versions.h"
#include "shard/topic_writer.h"

namespace kalamdb::shard {

// Belongs to the commit thread, and follows ShardWriter through a batch.
class RowWriter {
 public:
  // All outlive the writer.
  struct Deps {
    const DecidedState* state;
    const Clock* clock;
    ShardVersions* versions;
    CommandLimits* limits;
    TopicWriter* topics;
    DecidedBatch* batch;  // that it adds to
  };
  RowWriter(const Deps& deps, const RetentionRules& rules, GivenKeys given_keys);

  struct Mark {
    size_t overlay, entries, horizons;
  };
  // Call it before each command. Rollback to the returned mark makes this writer forget the
  // command; the caller rolls the record back.
  Mark BeginCommand();
  void Rollback(const Mark& mark);
  // `index`: the place of `rows` in Command::rows.
  Status Add(RowCommand* rows, uint32_t index);
  // Checks unique indexes and foreign keys, which need not hold in the middle of a command.
  // `search`: as in References::CheckAtEnd.
  Status CheckAtEnd(std::unique_ptr<ReferrerSearch>* search);

  // Completes the record.
  void Finish() { given_keys_.AddTo(&batch_->record.writes()); }
  // Forgets what points into the commands of the batch.
  void Clear();
  // The oldest record has reached the store, or never will through this writer.
  void Retire(const CommitRecord& record, bool applied);
  void Shrink(size_t max_bytes);

 private:
  // Where the current write goes.
  struct Target {
    const catalog::TableInfo* table;
    std::string_view owner;
    std::string scope;  // storage::OwnerPrefix of the owner's part of the table
    ShardVersions::Shard* shard;
    uint32_t row_command;
    bool proves_references;
    uint32_t entered_index;
    std::span<const uint32_t> arbiters;
    std::optional<int64_t> judged_at;
  };

  // `horizon` rises to the _seq of a tombstone that goes for good.
  Status AddWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon);
  Status EnterIndexes(const Target& to, const RowWrite& w, const RowView* newest);
  // `horizon` rises to the _seq of an event that is evicted before it expires.
  Status AddStreamWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon);

  // The newest version of the row whose key is in row_key_: of this record, or of the store. Empty:
  // there is none. Good until the next call.
  Result<std::string_view> Newest();
  // Stores w->row as the version after `newest` (null: the first).
  Status Put(const Target& to, RowWrite* w, uint32_t index, RowChange::Kind kind,
             const RowView* newest);
  // Updates the indexes of a row that becomes w->row, or is deleted.
  Status ChangeIndexes(const Target& to, const RowWrite& w, bool removed, const RowView* newest);
  Status MoveToSegment(const Target& to, RowWrite* w, const RowView* newest);
  // The cold row `replaced`, which its segment still holds, is not the newest version any more.
  void AddSuperseded(const Target& to, int64_t replaced);
  Status Erase(const Target& to, const RowWrite& w, uint32_t index, const RowView* newest,
               int64_t* horizon);
  void AddChange(const Target& to, uint32_t index, RowChange::Kind kind, int64_t seq, size_t write,
                 std::string_view old_row);
  void BuildKey(const Target& to, std::string_view key);
  std::string_view SeqKey(const Target& to, int64_t seq);

  const DecidedState* const state_;
  const Clock* const clock_;
  ShardVersions* const versions_;
  CommandLimits* const limits_;
  TopicWriter* const topics_;
  DecidedBatch* const batch_;
  const RetentionRules rules_;
  GivenKeys given_keys_;
  KeyCeiling ceiling_;
  BatchOverlay overlay_;
  RaisedHorizons horizons_{state_};
  IndexEntries index_entries_{state_, &overlay_};
  References references_{state_, &overlay_, &index_entries_};
  std::string row_key_, seq_key_, read_buffer_;
};

}  // namespace kalamdb::shard

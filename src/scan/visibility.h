// Whose rows a scan may see, and which of them: adds the owner to the storage key, and hides
// tombstones and expired STREAM rows. Every scan of a statement goes through it.
#pragma once

#include <string>

#include "binder/context.h"

namespace kalamdb::query {

// Appends the prefix of all storage keys that this run may touch in `table`.
void AppendVisiblePrefix(const catalog::TableInfo& table, const RunContext& context,
                         std::string* key);

// The same for the keys of `index` that lead to such rows.
void AppendVisibleEntries(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                          const RunContext& context, std::string* key);

// Whether some of those rows were flushed to segments.
Result<bool> HasVisibleColdRows(const Sources& sources, const catalog::TableInfo& table,
                                const RunContext& context);

class Visibility {
 public:
  Visibility(const catalog::TableInfo& table, const RunContext& context, bool include_deleted);
  [[nodiscard]] bool Sees(const RowView& row) const {
    if (oldest_seq_ == 0) return include_deleted_ || !row.deleted();
    return row.insert_seq() >= oldest_seq_ && row.insert_seq() <= newest_;
  }
  // Rows with a lower RowView::insert_seq have expired; 0 if the table's rows do not expire.
  [[nodiscard]] int64_t oldest_seq() const { return oldest_seq_; }

 private:
  bool include_deleted_;
  int64_t oldest_seq_ = 0;
  // Events with a higher insert_seq were written while the clock was ahead, so their age is unknown.
  // Hiding them keeps any event from living longer than twice its time to live.
  int64_t newest_ = 0;
};

}  // namespace kalamdb::query

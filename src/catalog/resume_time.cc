#include "catalog/resume_time.h"

#include <algorithm>

#include "catalog/meta_keys.h"
#include "catalog/records.h"
#include "catalog/table_record.h"

namespace kalamdb::catalog {
namespace {

Result<std::string> WithLaterTimes(const storage::BatchedWrite& put, int64_t guessed,
                                   int64_t later) {
  // The time of policies rises with each change, so it can be a little above the guess.
  const auto raise = [&](int64_t& millis) {
    if (millis >= guessed) millis = std::max(millis, later);
  };
  if (IsViewKey(put.key)) {
    KDB_ASSIGN_OR_RETURN(ViewInfo view, DecodeView(put.value));
    raise(view.created_millis);
    return EncodeView(view);
  }
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<TableInfo> table,
                       DecodeTable(TableOfKey(put.key), put.value, nullptr));
  raise(table->replaced_millis);
  raise(table->policies_millis);
  std::ranges::replace(table->version_millis, guessed, later);
  return EncodeTable(*table);
}

}  // namespace

Result<storage::WriteBatch> WithLaterResumeTime(const MetaChange& change, int64_t later_millis) {
  storage::WriteBatch batch;
  for (size_t at = 0; at < change.batch.bytes(); at = change.batch.After(at)) {
    storage::BatchedWrite write = change.batch.At(at);
    std::string record;
    if (write.kind == storage::WriteKind::kPut && write.family == storage::Family::kMeta &&
        (IsTableKey(write.key) || IsViewKey(write.key))) {
      KDB_ASSIGN_OR_RETURN(record, WithLaterTimes(write, change.resume_millis, later_millis));
      write.value = record;
    }
    batch.Add(write.kind, write.family, write.key, write.value);
  }
  return batch;
}

}  // namespace kalamdb::catalog

#include "shard/raised_horizons.h"

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {

Status RaisedHorizons::Raise(std::string_view scope, int64_t seq, storage::WriteBatch* writes) {
  KDB_ASSIGN_OR_RETURN(const int64_t horizon, HorizonOf(scope));
  if (seq <= horizon) return {};
  char* const stored = values_.emplace_back().bytes;
  StoreFixed<int64_t>(stored, seq);
  by_scope_.Set(scope, {stored, sizeof(seq)});
  writes->Put(storage::Family::kMeta, catalog::HorizonKey(scope), {stored, sizeof(seq)});
  return {};
}

Result<int64_t> RaisedHorizons::HorizonOf(std::string_view scope) const {
  if (const std::string_view* raised = by_scope_.Find(scope))
    return LoadFixed<int64_t>(raised->data());
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       state_->Get(storage::Family::kMeta, catalog::HorizonKey(scope), &value));
  return found ? catalog::DecodeCounter(value) : int64_t{0};
}

}  // namespace kalamdb::shard

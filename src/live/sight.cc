#include "live/sight.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "base/snowflake.h"
#include "catalog/stored_row.h"
#include "shard/shard_map.h"
#include "storage/keys.h"

namespace kalamdb::live {
namespace {

// Changes of one table that are looked at for a client that was away; with more it loads anew.
constexpr int kMaxChanges = 1000;
constexpr size_t kMaxChangedBytes = 1 << 20;

// The user that a row concerns; none: it may concern everybody.
std::optional<std::string> UserOf(const catalog::TableInfo& table, uint32_t column,
                                  std::string_view row) {
  const std::optional<size_t> ordinal = table.schema->FindById(column);
  catalog::StoredRow stored(table);
  if (!ordinal || IsColdHeader(row) || !stored.Set(row).ok()) return std::nullopt;
  const Datum user = stored.Column(*ordinal);
  return user.null ? std::string() : std::string(user.text());
}

// None: everybody.
using Users = std::optional<std::unordered_set<std::string>>;

Users UsersOf(const shard::ChangeSet& changes, uint32_t column) {
  std::unordered_set<std::string> users;
  for (const shard::RowChange& change : changes.changes) {
    // A transaction may have changed a row before it deleted it, so a tombstone is not enough.
    const bool replaced = change.kind != shard::RowChange::Kind::kInsert;
    for (const std::string* row : {&change.new_row, replaced ? &change.old_row : nullptr}) {
      if (row == nullptr) continue;
      std::optional<std::string> user = UserOf(*changes.table, column, *row);
      if (!user) return std::nullopt;
      users.insert(std::move(*user));
    }
  }
  return users;
}

// Whether no version of a row was ever about `user`. The store has the newest version only: the
// earlier ones are known only if there were none, or if `column` is the key of the row.
bool WasNeverAbout(const catalog::TableInfo& table, uint32_t column, std::string_view row,
                   std::string_view user) {
  const std::optional<std::string> newest = UserOf(table, column, row);
  if (!newest || *newest == user) return false;
  if (table.schema->FindById(column) == table.schema->primary_key()) return true;
  const Result<RowView> view = RowView::Parse(row);
  return view.ok() && view->seq() == view->insert_seq();
}

Result<bool> ChangedSince(const query::LookedUpTable& of, const Guard& guard, int64_t seq,
                          const storage::Snapshot& snapshot) {
  const catalog::TableInfo& table = *of.table;
  const storage::HotStore& store = *guard.sources.store;
  if (SnowflakeMillis(seq) < table.rows_since_millis()) return true;  // it was emptied since
  const std::string scope = storage::OwnerPrefix(table.id, "");
  // Purged tombstones no longer show what was deleted.
  KDB_ASSIGN_OR_RETURN(const int64_t horizon, shard::Horizon(store, &snapshot, scope));
  if (horizon > seq) return true;
  std::string begin = scope;
  storage::AppendSeqKey(&begin, seq + 1);
  storage::Iterator it =
      store.NewIterator(storage::Family::kSeqs, begin, storage::PrefixEnd(scope), &snapshot);
  std::string row;
  int seen = 0;
  size_t bytes = 0;
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    if (!of.user_column || ++seen > kMaxChanges || bytes > kMaxChangedBytes) return true;
    KDB_ASSIGN_OR_RETURN(
        const bool found,
        store.Get(storage::Family::kRows, scope + std::string(it.value()), &snapshot, &row));
    if (!found || !WasNeverAbout(table, *of.user_column, row, guard.user)) return true;
    bytes += row.size();
  }
  KDB_RETURN_IF_ERROR(it.status());
  return false;
}

std::vector<RowSubscription*> EachOnce(std::vector<RowSubscription*> subscriptions) {
  std::ranges::sort(subscriptions);
  subscriptions.erase(std::unique(subscriptions.begin(), subscriptions.end()), subscriptions.end());
  return subscriptions;
}

}  // namespace

Result<bool> SightChangedSince(const Guard& guard, int64_t seq, const storage::Snapshot& snapshot) {
  for (const query::LookedUpTable& table : guard.looked_up) {
    const catalog::TableInfo& info = *table.table;
    KDB_ASSIGN_OR_RETURN(const TableId then,
                         guard.sources.catalog->TableIdAt(info.ns, info.name, snapshot));
    if (then != info.id) return true;  // emptied, and the guard has not followed yet
    KDB_ASSIGN_OR_RETURN(const bool changed, ChangedSince(table, guard, seq, snapshot));
    if (changed) return true;
  }
  return false;
}

void SightIndex::Add(RowSubscription* s) {
  if (s->query->guard == nullptr) return;
  for (const auto& [table, user_column] : s->query->guard->looked_up)
    watchers_.insert({table->id, user_column, s->query->guard->user, s});
}

void SightIndex::Remove(RowSubscription* s) {
  if (s->query->guard == nullptr) return;
  for (const auto& [table, user_column] : s->query->guard->looked_up)
    watchers_.erase({table->id, user_column, s->query->guard->user, s});
}

std::vector<RowSubscription*> SightIndex::AffectedBy(const shard::ChangeSet& changes) const {
  const TableId table = changes.table->id;
  std::vector<RowSubscription*> concerned;
  auto next = watchers_.lower_bound({table, std::nullopt});
  while (next != watchers_.end() && next->table == table) {
    const std::optional<uint32_t> column = next->user_column;
    const auto begin =
        std::exchange(next, watchers_.lower_bound({table, column ? *column + 1 : 0}));
    const Users users = column ? UsersOf(changes, *column) : std::nullopt;
    if (!users) {
      for (auto w = begin; w != next; ++w) concerned.push_back(w->subscription);
      continue;
    }
    for (const std::string& user : *users) {
      for (auto w = watchers_.lower_bound({table, column, user}); w != next && w->user == user; ++w)
        concerned.push_back(w->subscription);
    }
  }
  return EachOnce(std::move(concerned));
}

std::vector<RowSubscription*> SightIndex::All(TableId table) const {
  std::vector<RowSubscription*> all;
  auto w = watchers_.lower_bound({table, std::nullopt});
  for (; w != watchers_.end() && w->table == table; ++w) all.push_back(w->subscription);
  return EachOnce(std::move(all));
}

}  // namespace kalamdb::live

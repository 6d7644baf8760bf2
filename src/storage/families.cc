#include "storage/families.h"

#include <algorithm>
#include <utility>

#include "storage/rocksdb_options.h"

namespace kalamdb::storage {

static_assert(static_cast<int>(Family::kPostings) == kFamilies - 1, "only the last may be missing");

rocksdb::Status Families::Open(const rocksdb::DBOptions& db_options, const std::string& path,
                               const StoreOptions& options, std::shared_ptr<rocksdb::Cache> cache,
                               rocksdb::DB** db) {
  options_ = options;
  cache_ = std::move(cache);
  std::vector<std::string> names;
  // A new store has no list. DB::Open reports any other error.
  (void)rocksdb::DB::ListColumnFamilies(db_options, path, &names);
  const bool has_postings = std::ranges::contains(names, FamilyName(Family::kPostings));
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (int f = 0; f < kFamilies - (has_postings ? 0 : 1); ++f) {
    const auto family = static_cast<Family>(f);
    descriptors.emplace_back(FamilyName(family), MakeFamilyOptions(family, options_, cache_));
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::Status s = rocksdb::DB::Open(db_options, path, descriptors, &handles, db);
  std::ranges::copy(handles, handles_.begin());
  size_ = handles.size();
  return s;
}

void Families::Close(rocksdb::DB* db) {
  for (auto* family : All()) (void)db->DestroyColumnFamilyHandle(family);
  size_ = 0;
}

rocksdb::Status Families::AddPostings(rocksdb::DB* db) {
  constexpr Family kFamily = Family::kPostings;
  if (Find(kFamily) != nullptr) return {};
  rocksdb::Status s = db->CreateColumnFamily(MakeFamilyOptions(kFamily, options_, cache_),
                                             FamilyName(kFamily), &handles_.back());
  // With a handle the family works. Only the OPTIONS file has failed then, which we never read.
  if (handles_.back() == nullptr) return s;
  size_.store(kFamilies, std::memory_order_release);
  return {};
}

}  // namespace kalamdb::storage

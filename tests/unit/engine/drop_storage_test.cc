// DROP STORAGE searches for what uses the storage without holding up other DDL.
#include "../jobs/jobs_fixture.h"
#include "admin/storage_definitions.h"
#include "catalog/changes.h"
#include "cold/storages.h"

namespace kalamdb::admin {
namespace {

// Has no tables, and tells when they are searched.
class SearchedCatalog final : public catalog::Catalog {
 public:
  using Catalog::Catalog;
  mutable std::function<void()> at_first_search;

 private:
  Status WalkTableRecords(std::string_view, const TableRecordVisitor&) const override {
    if (at_first_search) std::exchange(at_first_search, nullptr)();
    return {};
  }
};

class DropStorageTest : public jobs::JobsTest {
 protected:
  void SetUp() override {
    Open();
    OpenJobs();
    searched_.emplace(store_.get());
    users_.emplace(store_.get(), executor_.get(), clock_);
    storages_.emplace(&*searched_, cold::StorageOptions{storage::DataDirectory(dir_.path())});
    catalog::StorageInfo storage;
    storage.id = "s";
    ASSERT_TRUE(executor_->Execute(catalog::PrepareStorage(storage)).ok());
  }
  Status Drop() {
    Deps deps;
    deps.sources.store = store_.get();
    deps.sources.catalog = &*searched_;
    deps.sources.storages = &*storages_;
    deps.users = &*users_;
    deps.jobs = jobs_.get();
    sql::DropStorage statement;
    statement.id = "s";
    return DropStorage(deps, {}, statement, stop_).status();
  }

  std::optional<SearchedCatalog> searched_;
  std::optional<auth::Users> users_;
  std::optional<cold::Storages> storages_;
  StopToken stop_;
};

TEST_F(DropStorageTest, SearchesWithoutTheDdlLockAndEndsWhenItsClientLeaves) {
  catalog::MetaChange files;
  for (uint32_t i = 0; i < StopProbe::kStepsPerCheck; ++i)
    files.batch.Put(storage::Family::kMeta, catalog::OldFileKey("s", std::to_string(i)), "");
  ASSERT_TRUE(executor_->Execute(std::move(files)).ok());
  std::atomic<bool> gone = false;
  stop_.WatchClient(&gone);
  searched_->at_first_search = [&] {
    EXPECT_FALSE(searched_->ddl_lock().HeldByThisThread());
    gone = true;
  };
  EXPECT_EQ(Drop().code(), ErrorCode::kUnavailable);
}

TEST_F(DropStorageTest, AUseThatBeginsDuringTheSearchKeepsTheStorage) {
  searched_->at_first_search = [&] { storages_->NoteNewUse("s"); };
  EXPECT_EQ(Drop().code(), ErrorCode::kInvalidOperation);
  EXPECT_TRUE(storages_->Find("s").ok());
}

}  // namespace
}  // namespace kalamdb::admin

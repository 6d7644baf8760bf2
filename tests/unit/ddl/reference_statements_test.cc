#include "ddl/reference_statements.h"

#include "../query/query_fixture.h"
#include "catalog/changes.h"

namespace kalamdb::ddl {
namespace {

using AddForeignKey = query::QueryTest;

TEST_F(AddForeignKey, ATableThatIsDroppedMeanwhileIsAConflictWithItsName) {
  Create("CREATE TABLE app.child (id INT PRIMARY KEY, parent INT)");
  const catalog::TablePtr table = catalog_->FindTable("app", "child").Take();
  Meta(catalog::PrepareDropTable(*catalog_, table).Take());
  Deps deps;
  deps.sources = sources_;
  const StopToken stop;
  const Status proven = ProveReference(deps, *table, catalog::ReferenceInfo(), stop);
  EXPECT_EQ(proven.code(), ErrorCode::kConflict);
  EXPECT_EQ(proven.message(), "table app.child was changed by somebody else since; retry");
}

}  // namespace
}  // namespace kalamdb::ddl

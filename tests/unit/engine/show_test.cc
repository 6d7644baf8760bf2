// The statements that list a system table.
#include "binder/virtual_table.h"
#include "engine_fixture.h"

namespace kalamdb::engine {
namespace {

// Stands for every system table, and takes a day to find its row.
class SlowTable final : public query::VirtualTable, public query::VirtualTables {
 public:
  explicit SlowTable(ManualClock* clock) : clock_(clock) {
    std::vector<Column> columns;
    for (const char* name : {"namespace_id", "is_latest", "config_json", "base_directory", "name",
                             "value", "table_catalog", "table_schema", "table_name", "column_name",
                             "data_type", "is_nullable"}) {
      Column& column = columns.emplace_back();
      column.id = static_cast<uint32_t>(columns.size());
      column.name = name;
      column.type = DataType::Of(TypeKind::kText);
    }
    schema_ = std::make_shared<const Schema>(1, std::move(columns));
  }

  [[nodiscard]] std::shared_ptr<const query::VirtualTable> Find(std::string_view,
                                                                std::string_view) const override {
    return std::make_shared<const SlowTable>(clock_);
  }
  [[nodiscard]] const SchemaPtr& schema() const override { return schema_; }
  [[nodiscard]] std::string_view ns() const override { return "system"; }
  [[nodiscard]] std::string_view name() const override { return "slow"; }
  [[nodiscard]] bool admin_only() const override { return false; }
  Status Scan(catalog::Catalog*, std::string_view, Role,
              const std::function<bool(std::span<const Datum>)>& emit) const override {
    clock_->Advance(86'400'000'000);
    emit(std::vector(schema_->size(), Datum::Null(TypeKind::kText)));
    return {};
  }

 private:
  ManualClock* const clock_;
  SchemaPtr schema_;
};

using ShowTest = EngineFixture;

TEST_F(ShowTest, EveryListEndsAtTheTimeLimit) {
  SlowTable slow(&clock_);
  sources_.virtual_tables = &slow;
  role_ = Role::kDba;
  for (const char* sql : {"SHOW NAMESPACES", "SHOW TABLES", "SHOW STORAGES", "SHOW MANIFEST",
                          "SHOW ALL", "SHOW COLUMNS FROM t"}) {
    EXPECT_EQ(Ask(sql).status.code(), ErrorCode::kTimeout) << sql;
  }
}

}  // namespace
}  // namespace kalamdb::engine

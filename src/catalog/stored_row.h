// Rows of any schema version, read in terms of the table's current one.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "catalog/table.h"
#include "expr/expr.h"
#include "types/row_codec.h"

namespace kalamdb::catalog {

// An encoded row as a ColumnSource: columns are matched by id; a column added later reads the
// default that it was added with, a column whose type was widened since is converted, `_seq` and
// `_deleted` come from the header. Points into the encoded bytes.
class StoredRow final : public expr::ColumnSource {
 public:
  explicit StoredRow(const TableInfo& table) : table_(&table) {}
  // Error when the bytes are no row of this table.
  Status Set(std::string_view encoded);
  [[nodiscard]] Datum Column(size_t ordinal) const override;
  [[nodiscard]] const RowView& view() const { return view_; }

 private:
  [[nodiscard]] Datum TranslatedColumn(size_t ordinal) const;
  [[nodiscard]] Datum AddedDefault(uint32_t column_id, const kalamdb::Column& current) const;
  [[nodiscard]] Datum Convert(Datum value, DataType type, uint32_t version,
                              const kalamdb::Column& current) const;

  const TableInfo* table_;
  RowView view_;
  const Schema* written_ = nullptr;
  mutable Arena arena_;  // converted values of rows of older versions
  // By column id: an expression may read one column a thousand times.
  mutable std::vector<std::pair<uint32_t, Datum>> converted_;
};

}  // namespace kalamdb::catalog

// A table, view or subquery as the inference of parameter types sees it: names and types.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "binder/parameter_rules.h"
#include "sql/qualifier.h"
#include "types/schema.h"

namespace kalamdb::query {

struct NamedColumns {
  std::string name;
  std::vector<std::pair<std::string, DataType>> columns;
  std::string ns = {};  // empty: it is no table or view
  bool stored = false;

  // `qualifier`: what stands before a column or a star.
  [[nodiscard]] bool IsNamedBy(std::span<const std::string> qualifier) const {
    return sql::QualifiedRelation{ns, name, /*alias=*/{}}.IsNamedBy(qualifier);
  }
  [[nodiscard]] DataType Find(std::string_view column) const {
    for (const auto& [own, type] : columns) {
      if (own == column) return type;
    }
    return kUnknownType;
  }
  // Appends what a star stands for over PostgreSQL's wire.
  void ExpandStar(NamedColumns* out) const {
    for (const auto& column : columns) {
      const bool hidden = stored && (column.first == kSeqColumn || column.first == kDeletedColumn);
      if (!hidden) out->columns.push_back(column);
    }
  }
  void Rename(const std::vector<std::string>& aliases) {
    for (size_t i = 0; i < aliases.size() && i < columns.size(); ++i) columns[i].first = aliases[i];
  }
};

}  // namespace kalamdb::query

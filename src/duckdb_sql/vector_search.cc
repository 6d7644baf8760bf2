#include "duckdb_sql/vector_search.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "base/ascii.h"
#include "binder/binder.h"
#include "binder/relations.h"
#include "catalog/index_key.h"
#include "duckdb_sql/fragment.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

constexpr int64_t kDefaultNearest = 10;

Status SearchError(std::string_view what, Reason reason = Reason::kNone) {
  return ExecutionError(fmt::format("vector_search {}", what), reason);
}

Result<std::string> NameArgument(const sql::Expr& e, std::string_view what) {
  if (e.kind != sql::ExprKind::kLiteral || e.value.null() || !IsTextual(e.value.datum().kind)) {
    return SearchError(fmt::format("{} must be a literal", what));
  }
  return AsciiLower(e.value.datum().text());
}

Status CheckNearestCount(const sql::Expr& e) {
  if (e.kind == sql::ExprKind::kParam) return {};
  if (!e.whole_number()) return SearchError("top_k must be an integer literal");
  return e.whole_number() > 0 ? Status() : SearchError("top_k must be > 0");
}

// What is no literal is checked by the distance.
Status CheckSearchedVector(const sql::Expr& e, size_t dimension) {
  size_t given = e.args.size();
  if (e.kind == sql::ExprKind::kLiteral && !e.value.null() && IsTextual(e.value.datum().kind)) {
    std::string floats;
    if (!ParseEmbedding(e.value.datum().text(), &floats)) {
      return SearchError("query vector JSON parsing failed: expected an array of finite numbers");
    }
    given = floats.size() / sizeof(float);
  } else if (e.kind != sql::ExprKind::kArray) {
    return {};
  }
  if (given == 0) return SearchError("query_vector cannot be empty");
  if (given == dimension) return {};
  return SearchError(
      fmt::format("query vector dimensions mismatch: query has {}, index has {}", given, dimension),
      Reason::kVectorDimensions);
}

sql::ExprPtr SearchNumber(int64_t n) { return sql::BuildLiteral(Datum::BigInt(n)); }
sql::ExprPtr SearchColumn(const std::string& name) {
  return sql::BuildColumn({"t", name});  // an output may have the same name
}

// Of a FLOAT, and within the range of FLOAT.
sql::ExprPtr NegativeSquare(sql::ExprPtr number) {
  sql::ExprPtr wide = sql::BuildCast(std::move(number), DataType::Of(TypeKind::kDouble));
  sql::ExprPtr again = sql::CloneExpr(*wide);
  sql::ExprPtr square = sql::BuildNode(
      sql::ExprKind::kCall, "least", sql::BuildOperator("*", std::move(wide), std::move(again)),
      sql::BuildLiteral(Datum::Real(TypeKind::kDouble, std::numeric_limits<float>::max())));
  return sql::BuildOperator("-", SearchNumber(0), std::move(square));
}

// The columns of a key of several have commas between them.
sql::ExprPtr KeyAsText(const catalog::TableInfo& table) {
  const catalog::IndexInfo* const primary = table.PrimaryIndex();
  sql::ExprPtr text;
  for (const std::string_view name :
       catalog::ColumnNames(table, table.KeyColumns(primary != nullptr ? primary->number : 0))) {
    sql::ExprPtr part =
        sql::BuildCast(SearchColumn(std::string(name)), DataType::Of(TypeKind::kText));
    if (text != nullptr) {
      text = sql::BuildOperator("||", std::move(text), sql::BuildLiteral(Datum::Text(",")));
      part = sql::BuildOperator("||", std::move(text), std::move(part));
    }
    text = std::move(part);
  }
  return text;
}

}  // namespace

Result<sql::SelectPtr> ExpandVectorSearch(const sql::Expr& call, const query::Sources& sources,
                                          const query::PlanOptions& options) {
  using sql::ExprKind;
  if (call.args.size() != 3 && call.args.size() != 4) {
    return ExecutionError(
        "vector_search(table_id, column_name, query_vector[, top_k]) expects 3 or 4 literal "
        "arguments",
        Reason::kVectorSearchArguments);
  }
  KDB_ASSIGN_OR_RETURN(const std::string name, NameArgument(*call.args[0], "table_id"));
  KDB_ASSIGN_OR_RETURN(const std::string column, NameArgument(*call.args[1], "column_name"));
  if (call.args.size() == 4) KDB_RETURN_IF_ERROR(CheckNearestCount(*call.args[3]));
  const size_t dot = name.find('.');
  if (dot == std::string::npos || dot == 0) {
    return SearchError(fmt::format("table_id must be in 'namespace.table' format, got '{}'", name));
  }
  auto from = std::make_unique<sql::TableRef>();
  from->schema = name.substr(0, dot);
  from->table = name.substr(dot + 1);
  from->alias = "t";
  KDB_ASSIGN_OR_RETURN(const query::TableLookup found,
                       query::OnlyTable(query::FindReadable(sources, from->schema, from->table, "",
                                                            options.reader)));
  if (found.table == nullptr || found.table->kind == TableKind::kStream) {
    return SearchError(fmt::format("supports only user/shared tables, got {}",
                                   found.table == nullptr ? "System" : "Stream"));
  }
  const Schema& schema = *found.table->schema;
  const catalog::IndexInfo* const index = found.table->VectorIndexOf(column);
  const VectorMetric metric = index != nullptr ? index->metric : VectorMetric::kCosine;

  auto select = std::make_unique<sql::Select>();
  select->from.push_back(std::move(from));
  select->items.push_back({KeyAsText(*found.table), "row_id"});
  const std::optional<size_t> ordinal = schema.Find(column);
  if (!ordinal || schema.column(*ordinal).type.kind != TypeKind::kEmbedding) {
    select->items.push_back(
        {sql::BuildCast(SearchNumber(0), DataType::Of(TypeKind::kFloat)), "score"});
    select->limit = SearchNumber(0);
    return select;
  }
  KDB_RETURN_IF_ERROR(CheckSearchedVector(*call.args[2], schema.column(*ordinal).type.dimension));
  sql::ExprPtr vector = sql::CloneExpr(*call.args[2]);
  if (NamesColumns(*vector)) {
    // In a VALUES of its own, where the searched table hides no name of the query around the call.
    auto own = std::make_unique<sql::TableRef>();
    own->kind = sql::TableRef::Kind::kValues;
    own->column_aliases = {"v"};
    own->alias = "kdb_wanted";
    own->subquery = std::make_unique<sql::Select>();
    own->subquery->values.emplace_back().push_back(
        std::exchange(vector, sql::BuildColumn({own->alias, "v"})));
    select->from.insert(select->from.begin(), std::move(own));
  }
  const auto distance = [&] {
    return sql::BuildNode(ExprKind::kCall, NamesOf(metric).function, SearchColumn(column),
                          sql::CloneExpr(*vector));
  };
  sql::ExprPtr score = metric == VectorMetric::kL2
                           ? NegativeSquare(distance())
                           : sql::BuildOperator("-", SearchNumber(1), distance());
  select->items.push_back(
      {sql::BuildCast(std::move(score), DataType::Of(TypeKind::kFloat)), "score"});
  select->where = sql::BuildOperator("is not null", SearchColumn(column));
  select->order_by.emplace_back().expr = distance();
  select->limit =
      call.args.size() == 4 ? sql::CloneExpr(*call.args[3]) : SearchNumber(kDefaultNearest);
  return select;
}

}  // namespace kalamdb::analytics

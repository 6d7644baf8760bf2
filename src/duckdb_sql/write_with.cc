// WITH queries, also recursive ones.
#include <set>
#include <utility>

#include "base/ascii.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/tree_walk.h"

namespace kalamdb::analytics {
namespace {

// Whether it is the type of a bare NULL, or of an array of them.
bool HoldsOnlyNulls(const DataType& type) {
  return (type.kind == TypeKind::kList ? type.element() : type).kind == TypeKind::kNull;
}

// The type for a column of type `kept` that also gets values of type `next`. Nothing: `kept` holds
// them, at least as precisely as a NUMERIC without a scale.
std::optional<DataType> WidenedFor(const DataType& kept, const DataType& next) {
  const DataType numeric = DataType::Decimal(kMaxDecimalPrecision, 10);
  if (kept.kind == TypeKind::kNull && next.kind != TypeKind::kNull && next.kind != TypeKind::kList)
    return next;
  if (HoldsOnlyNulls(kept) && kept.kind == next.kind && !HoldsOnlyNulls(next)) return next;
  if (kept.kind == TypeKind::kDate && IsDateTimeKind(next.kind)) return next;
  if (kept.kind == TypeKind::kFloat && next.kind == TypeKind::kDouble) return next;
  const bool coarse =
      IsInteger(kept.kind) || (kept.kind == TypeKind::kDecimal && kept.scale < numeric.scale);
  if (!coarse) return std::nullopt;
  if (IsFloating(next.kind)) return DataType::Of(TypeKind::kDouble);
  const bool finer = next.kind == TypeKind::kDecimal && next.scale > kept.scale;
  return finer ? std::optional(numeric) : std::nullopt;
}

// The tables that a query names without a namespace, and that none of its own WITH queries hides.
class BareNames final : public sql::TreeWalk {
 public:
  explicit BareNames(sql::Select* query) { Walk(query); }
  [[nodiscard]] bool Has(const sql::CommonTable& table) const {
    return names_.contains(table.name);
  }

 private:
  void EnterTable(sql::TableRef* table) override {
    if (table->kind == sql::TableRef::Kind::kTable && table->schema.empty() &&
        !NamesWithQuery(*table))
      names_.insert(table->table);
  }
  std::set<std::string_view> names_;
};

// RECURSIVE stands before all queries of a WITH, but only those that name themselves recurse.
// `table` is one of `select.with`.
Result<bool> Recurses(const sql::Select& select, const sql::CommonTable& table) {
  if (!select.recursive) return false;
  const BareNames names(table.query.get());
  // The name would otherwise mean a stored table.
  for (const sql::CommonTable* later = &select.with.back(); later != &table; --later) {
    if (!names.Has(*later)) continue;
    return NotImplemented(fmt::format(R"(WITH query "{}" must stand before "{}", which names it)",
                                      later->name, table.name));
  }
  if (!names.Has(table)) return false;
  if (table.query->set_op == sql::SetOp::kUnion && !BareNames(table.query->left.get()).Has(table))
    return true;
  return InvalidSql(
      fmt::format(R"(recursive query "{}" may name itself only behind its UNION)", table.name));
}

}  // namespace

Status SqlWriter::WriteCommonTables(const sql::Select& select, Scope* scope, std::string* sql) {
  for (const sql::CommonTable& table : select.with) {
    ++size_.with_queries;
    const std::string name = QuoteName(UniqueName(table.name));
    if (scope->common_tables.contains(table.name)) {
      return InvalidSql(fmt::format("WITH query name \"{}\" specified more than once", table.name));
    }
    const CorrelationWatch watch(scope);
    KDB_ASSIGN_OR_RETURN(const bool recursive, Recurses(select, table));
    KDB_ASSIGN_OR_RETURN(const Query query, recursive
                                                ? WriteRecursive(table, name, scope)
                                                : WriteRelation(*table.query, scope, Rows::kTable));
    CommonTableInfo info{name, query.columns, query.tables};
    info.order = query.order;
    if (recursive) info = *scope->FindCommonTable(table.name);
    KDB_RETURN_IF_ERROR(RenameColumns(table.column_aliases, table.name, &info.columns));
    std::string definition = name + "(";
    for (size_t i = 0; i < query.columns.size(); ++i) {
      definition += (i > 0 ? ", " : "") + query.columns[i].sql;
    }
    // Behind RECURSIVE, DuckDB takes every UNION for a recursion.
    const bool only_looks_so =
        select.recursive && !recursive && table.query->set_op == sql::SetOp::kUnion;
    definition +=
        only_looks_so ? ") AS (SELECT * FROM (" + query.sql + "))" : ") AS (" + query.sql + ")";
    info.correlated_with = watch.UsedLevels();
    if (!info.correlated_with.empty()) {
      info.written_out = recursive
                             ? fmt::format("(WITH RECURSIVE {} SELECT * FROM {})", definition, name)
                             : "(" + query.sql + ")";
    }
    *sql += sql->empty() ? (select.recursive ? "WITH RECURSIVE " : "WITH ") : ", ";
    *sql += definition;
    scope->common_tables[table.name] = std::make_shared<CommonTableInfo>(std::move(info));
  }
  if (!sql->empty()) sql->push_back(' ');
  return Status::Ok();
}

// The first side gives the columns that the second may already use.
Result<SqlWriter::Query> SqlWriter::WriteRecursive(const sql::CommonTable& table,
                                                   const std::string& name, Scope* scope) {
  const sql::Select& body = *table.query;
  if (!body.order_by.empty() || body.limit != nullptr || body.offset != nullptr ||
      !body.with.empty()) {
    return NotImplemented(
        "WITH, ORDER BY, LIMIT and OFFSET in a recursive query are not supported");
  }
  KDB_ASSIGN_OR_RETURN(Query first, WriteRelation(*body.left, scope, Rows::kValues));
  const size_t number = recursions_++;
  std::string outputs;
  bool casts = false;
  for (size_t i = 0; i < first.columns.size(); ++i) {
    ScopeColumn& column = first.columns[i];
    column.ClearConstraints();
    column.order = OrderRole::kNone;
    Fragment value = Fragment::Of(column.sql, column.type);
    if (const auto wider = widened_->find({number, i}); wider != widened_->end()) {
      value = Cast(value, wider->second, false);
      column.type = wider->second;
      casts = true;
    } else if (column.type && HoldsOnlyNulls(*column.type)) {
      // DuckDB can cast no later value to the type of a bare NULL.
      value.sql =
          fmt::format("CAST({} AS INTEGER{})", value.sql, value.Is(TypeKind::kList) ? "[]" : "");
      casts = true;
    }
    outputs += fmt::format("{}{} AS {}", i > 0 ? ", " : "", value.sql, column.sql);
  }
  if (casts) {
    first.sql =
        fmt::format("SELECT {} FROM ({}) AS {}", outputs, first.sql, QuoteName(UniqueName("side")));
  }
  CommonTableInfo info{name, first.columns, {1, 1}};
  KDB_RETURN_IF_ERROR(RenameColumns(table.column_aliases, table.name, &info.columns));
  const auto registered = std::make_shared<CommonTableInfo>(std::move(info));
  scope->common_tables.emplace(table.name, registered);
  KDB_ASSIGN_OR_RETURN(Query second, WriteQuery(*body.right, scope, Rows::kValues));
  if (second.columns.size() != first.columns.size()) {
    return InvalidSql("each UNION query must have the same number of columns");
  }
  Status unknown;  // reported last, because the widened columns may tell the type in the next pass
  std::vector<std::string> later;  // the outputs of the second term
  bool checks = false;
  for (size_t i = 0; i < first.columns.size(); ++i) {
    if (second.columns[i].masked && !first.columns[i].masked) {
      // Further rounds may carry the value into any column.
      for (ScopeColumn& column : registered->columns) column.masked = true;
    }
    const std::optional<DataType>& kept = first.columns[i].type;
    const std::optional<DataType>& next = second.columns[i].type;
    later.push_back(second.columns[i].sql);
    if (!kept) continue;
    if (const auto wider = next ? WidenedFor(*kept, *next) : std::nullopt) {
      widened_->insert_or_assign(std::pair(number, i), *wider);
    }
    // DuckDB casts the later values to the first term's type, and so would round or lose them.
    const std::string what = fmt::format("column \"{}\" in both terms of a recursive query",
                                         registered->columns[i].name);
    if (kept->kind == TypeKind::kEmbedding && next != kept) {
      later[i] = Cast(Fragment::Of(later[i], next), *kept, false).sql;  // checks the dimension
      checks = true;
    } else if (!next) {
      later[i] = Unrounded(later[i], *kept, what);
      checks = checks || later[i] != second.columns[i].sql;
    } else if (kept->kind == TypeKind::kBytes && IsTextual(next->kind)) {
      later[i] = Cast(Fragment::Of(later[i], next), *kept, false).sql;  // DuckDB has other escapes
      checks = true;
    } else if (kept->kind == TypeKind::kNull && next->kind == TypeKind::kList) {
      unknown = NeedsKnownType(what);
    }
  }
  KDB_RETURN_IF_ERROR(unknown);
  if (checks) {
    second.sql = fmt::format("SELECT {} FROM ({}) AS {}", fmt::join(later, ", "), second.sql,
                             QuoteName(UniqueName("side")));
  }
  first.sql = fmt::format("({}) UNION{} ({})", first.sql, body.set_all ? " ALL" : "", second.sql);
  return first;
}

}  // namespace kalamdb::analytics

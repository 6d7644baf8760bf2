// From libpg_query's tree to ours. Every node that the dialect has is handled by name; the rest is
// refused, and the refusal says what it was. Nothing is resolved here.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "sql/ast.h"
#include "sql/pg_tree.h"
#include "sql/rewrite.h"
#include "sql/statement.h"

namespace kalamdb::sql {

// Reads one tree. The first error sticks: conversions after it return empty trees, and the entry
// points return it.
class Bridge {
 public:
  explicit Bridge(const PgText& text, Dialect dialect = Dialect::kKalam)
      : text_(text), dialect_(dialect) {}

  // SELECT, INSERT, UPDATE or DELETE; other statements are "Unsupported statement type: <text>".
  Result<StatementVariant> Statement(const PgQuery__ParseResult& tree);
  // The one item of a `SELECT <expression>`.
  Result<ExprPtr> Expression(const PgQuery__ParseResult& tree);

 private:
  // --- bridge.cc
  const PgNode* SingleStatement(const PgQuery__ParseResult& tree);
  bool failed() const { return !error_.ok(); }
  // Only the first refusal is kept. `location` is an offset in the original text.
  void Refuse(std::string message, int location = -1);
  void Refuse(std::string message, Reason reason, int location = -1);
  void CheckWidth(std::string_view what, size_t columns) {
    if (const Status wide = CheckRowWidth(what, columns); !wide.ok()) {
      Refuse(std::string(wide.message()));
    }
  }
  void Unsupported(std::string_view what) {
    Refuse("Unsupported SQL: " + std::string(what), Reason::kUnsupportedSyntax);
  }
  // Folded; stand-ins of long names resolved.
  std::string Name(std::string_view name) const;
  // As PostgreSQL folded it: quoted names keep their case.
  std::string AliasName(std::string_view name) const;
  // The text of a String node; refuses other nodes.
  std::string NameOf(const PgNode* node);
  std::vector<std::string> Names(PgNodes elements);
  int Location(int64_t offset) const { return text_.OriginalOffset(offset); }
  void TargetTable(const PgQuery__RangeVar& relation, std::string* schema, std::string* table,
                   std::string* alias, int* location);

  // --- bridge_dml.cc
  Insert ToInsert(const PgQuery__InsertStmt& m);
  Update ToUpdate(const PgQuery__UpdateStmt& m);
  Delete ToDelete(const PgQuery__DeleteStmt& m);
  OnConflict ToOnConflict(const PgQuery__OnConflictClause& m);
  std::vector<Assignment> ToAssignments(PgNodes targets);

  // --- bridge_select.cc
  SelectPtr ToSelect(const PgQuery__SelectStmt& m, bool insert_source = false);
  SelectPtr ToSubquery(const PgNode* node);
  void WithTables(const PgQuery__WithClause& with, Select* select);
  void SelectBody(const PgQuery__SelectStmt& m, bool insert_source, Select* select);
  std::vector<SelectItem> ToItems(PgNodes targets);
  std::vector<OrderItem> ToOrder(PgNodes items);
  GroupItem ToGroupItem(const PgNode* node);
  std::vector<ExprPtr> GroupingElements(const PgNode* node);
  std::vector<TableRefPtr> ToTables(PgNodes items);
  const PgNode* TakeNamedQuery(const PgQuery__SelectStmt& m);
  TableRefPtr ToTable(const PgNode* node);
  TableRefPtr ToJoin(const PgQuery__JoinExpr& m);
  TableRefPtr ToTableFunction(const PgQuery__RangeFunction& m);
  void TakeAlias(const PgQuery__Alias* alias, TableRef* table);

  // --- bridge_expr.cc
  ExprPtr ToExpr(const PgNode* node);
  ExprPtr Make(ExprKind kind, int location) const;
  ExprPtr MakeOperator(std::string_view name, int location, ExprPtr a, ExprPtr b = nullptr,
                       ExprPtr c = nullptr) const;
  ExprPtr MakeSyntaxCall(std::string_view name, std::string text, ExprPtr operand) const;
  ExprPtr Negated(ExprPtr e) const;
  std::vector<ExprPtr> ToExprs(PgNodes elements);
  ExprPtr ToConstant(const PgQuery__AConst& m);
  ExprPtr ToNumber(std::string_view digits, int location);
  ExprPtr ToColumn(const PgQuery__ColumnRef& m);
  ExprPtr ToBoolean(const PgQuery__BoolExpr& m);
  ExprPtr ToSubLink(const PgQuery__SubLink& m);
  ExprPtr ToCase(const PgQuery__CaseExpr& m);
  ExprPtr ToIndex(const PgQuery__AIndirection& m);
  ExprPtr ToNullTest(const PgQuery__NullTest& m);
  ExprPtr ToBooleanTest(const PgQuery__BooleanTest& m);
  ExprPtr ToValueFunction(const PgQuery__SQLValueFunction& m);
  ExprPtr ToCollate(const PgQuery__CollateClause& m);
  ExprPtr ToList(ExprKind kind, std::string_view name, PgNodes elements, int location);
  // Of a node that has arguments and a location.
  template <typename Node>
  ExprPtr ToList(ExprKind kind, std::string_view name, const Node& node) {
    return ToList(kind, name, {node.args, node.n_args}, Location(node.location));
  }

  // --- bridge_operator.cc
  ExprPtr ToOperator(const PgQuery__AExpr& m);
  ExprPtr PlainOperator(const PgQuery__AExpr& m, int location);
  ExprPtr Quantified(const PgQuery__AExpr& m, std::string_view quantifier, int location);
  ExprPtr Comparison(std::string_view op, const PgNode* left, const PgNode* right, int location);
  ExprPtr PatternMatch(const PgQuery__AExpr& m, std::string_view name, int location);
  ExprPtr InList(const PgQuery__AExpr& m, int location);
  ExprPtr Between(const PgQuery__AExpr& m, bool symmetric, int location);
  std::string OperatorName(PgNodes name);

  // --- bridge_row.cc
  ExprPtr RowComparison(std::string_view op, const PgNode* left, const PgNode* right, int location);
  ExprPtr RowNullTest(std::string_view test, const PgNode* row, int location);

  // --- bridge_call.cc
  ExprPtr ToCall(const PgQuery__FuncCall& m);
  ExprPtr SqlSyntaxCall(std::string_view name, const PgQuery__FuncCall& m, int location);
  ExprPtr Overlaps(const PgQuery__FuncCall& m, int location);
  std::unique_ptr<Window> ToWindow(const PgQuery__WindowDef& m, bool over);

  // --- bridge_type.cc
  ExprPtr ToCast(const PgQuery__TypeCast& m);
  ExprPtr SpellOutArray(ExprPtr cast);
  ExprPtr IntervalLiteral(const PgQuery__TypeName& type, const PgNode* arg, int location);
  bool ToType(const PgQuery__TypeName& m, DataType* type, int* array_depth);

  // Lives while operands are converted more than once. Refuses too deep a nesting of such operands.
  class TwiceConverted {
   public:
    explicit TwiceConverted(Bridge* bridge) : depth_(bridge->twice_converted_) {
      if (++depth_ > kMaxTwiceConverted) {
        bridge->Unsupported(
            fmt::format("comparisons of rows and BETWEEN SYMMETRIC nested more than {} levels deep",
                        kMaxTwiceConverted));
      }
    }
    ~TwiceConverted() { --depth_; }
    TwiceConverted(const TwiceConverted&) = delete;
    TwiceConverted& operator=(const TwiceConverted&) = delete;

   private:
    int& depth_;
  };
  static constexpr int kMaxTwiceConverted = 4;
  // Counts a node or a name. Repeated conversions must stay in proportion to the text's length.
  void CountRepeated(size_t text_bytes) const {
    if (twice_converted_ > 0) repeated_bytes_ += sizeof(Expr) + text_bytes;
  }
  void CheckRepeated();

  const PgText& text_;
  const Dialect dialect_;
  // For the current SELECT: `FROM docs, to_tsquery('cat') AS q` is read as if the call stood
  // wherever q does, so that an index can find the rows. Null: there is no such call.
  struct NamedQuery {
    std::string name;
    const PgQuery__FuncCall* call = nullptr;
  } named_query_;
  std::set<std::string_view> columns_with_capitals_;  // as this SELECT has spelled them so far
  size_t spelled_out_ = 0;  // elements of arrays that were written as texts
  int twice_converted_ = 0;
  mutable size_t repeated_bytes_ = 0;  // tree bytes made while twice_converted_ > 0
  Status error_;
};

}  // namespace kalamdb::sql

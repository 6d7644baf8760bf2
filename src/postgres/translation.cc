#include "postgres/translation.h"

#include <fmt/format.h>

#include "postgres/array_constants.h"
#include "postgres/catalog_words.h"
#include "postgres/column_labels.h"
#include "postgres/rewriter.h"
#include "postgres/set_functions.h"
#include "postgres/words.h"
#include "sql/build.h"
#include "sql/expr_children.h"
#include "sql/tree_walk.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::postgres {

namespace {

using engine::Translator;
using sql::BuildLiteral;
using sql::BuildOperator;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;

// Turns a subscript that counts from 0 into one that counts from 1.
void CountFromOne(ExprPtr* subscript) {
  *subscript =
      BuildOperator("+", std::move(*subscript), BuildLiteral(Datum::Int(TypeKind::kInt, 1)));
}

// Beside a DECIMAL, a DOUBLE parameter is rounded to ten places, which is too few for a factor.
void KeepFloats(std::vector<ExprPtr>* factors, std::span<const DataType> declared) {
  for (ExprPtr& e : *factors) {
    const size_t i = e->kind == ExprKind::kParam ? static_cast<size_t>(e->number - 1) : SIZE_MAX;
    if (i < declared.size() && declared[i].kind == TypeKind::kDouble)
      e = CastTo(declared[i], std::move(e));
  }
}

bool IsVector(const Expr& e) {
  return e.kind == ExprKind::kColumn && IsCatalogVector(e.path.back());
}

// PostgreSQL compares regtype, regproc and their kin by their numbers. Here some of them are names.
void CompareAsNumbers(Expr* comparison) {
  std::vector<ExprPtr>& args = comparison->args;
  if (!IsAmong(comparison->name, "= <> in") || args.size() < 2) return;
  if (std::ranges::all_of(args,
                          [](const ExprPtr& e) { return IsCall(*e, sql::kReferenceCastCall); })) {
    for (ExprPtr& cast : args) cast->type = DataType::Of(TypeKind::kBigInt);
    return;
  }
  for (size_t i = 0; i < 2; ++i) {
    const Expr &column = *args[i], &other = *args[1 - i];
    const bool number =
        other.whole_number() || (other.kind == ExprKind::kColumn && other.path.back() == "oid");
    if (!number || column.kind != ExprKind::kColumn || !IsCatalogFunctionColumn(column.path.back()))
      continue;
    args[i] = sql::BuildNode(ExprKind::kCall, kFunctionNumberCall, std::move(args[i]));
  }
}

class Translation final : public sql::TreeWalk {
 public:
  // `text_bytes`: of the statement.
  Translation(const Settings& settings, const Translator::Input& input, size_t text_bytes)
      : settings_(settings), input_(input), rewriter_(this, input, text_bytes) {}

  [[nodiscard]] Result<Translator::Use> outcome() const { return rewriter_.outcome(); }

 private:
  void EnterItem(sql::SelectItem* item) override {
    const Expr& e = *item->expr;
    if (IsVector(e)) shown_vector_ = &e;
    const bool named =
        e.kind == ExprKind::kStar || (e.kind == ExprKind::kColumn && !reads_catalog_);
    if (item->alias.empty() && !named) item->alias = LabelOf(e);
  }

  void EnterTable(sql::TableRef* table) override { open_subqueries_ += table->lateral; }

  // A select list leaves a column like indkey a text, so GROUP BY must do the same.
  void EnterGroup(sql::GroupItem* item) override {
    if (item->expr != nullptr && IsVector(*item->expr)) shown_vector_ = item->expr.get();
  }

  // What has to be seen before the operands are translated.
  void EnterExpr(ExprPtr* e) override {
    Expr& node = **e;
    open_subqueries_ += node.subquery != nullptr;
    if (node.args.empty()) return;
    Expr& first = *node.args[0];
    if (node.kind == ExprKind::kCast && IsCall(first, sql::kReferenceCastCall))
      first.type = node.type;
    if (reads_catalog_ && node.kind == ExprKind::kOperator) CompareAsNumbers(&node);
    // Sequences are found by their names.
    if (IsCall(node, "nextval setval") && IsCall(first, sql::kReferenceCastCall)) {
      node.args[0] = std::move(first.args[0]);
      return;
    }
    // typname[0] is its first letter: tools tell array types by it.
    if (reads_catalog_ && node.kind == ExprKind::kIndex && node.args.size() == 2 &&
        first.kind == ExprKind::kColumn && first.path.back() == "typname") {
      node.kind = ExprKind::kCall;
      node.name = "substr";
      CountFromOne(&node.args[1]);
      node.args.push_back(BuildLiteral(Datum::Int(TypeKind::kInt, 1)));
      return;
    }
    if (!reads_catalog_ || !IsVector(first)) return;
    if (IsCall(node, "generate_subscripts")) node.text = kCountsFromZero;
    if (node.kind == ExprKind::kIndex) CountFromOne(&node.args[1]);
  }

  void LeaveExpr(ExprPtr* e) override {
    Expr& node = **e;
    open_subqueries_ -= node.subquery != nullptr;
    if (!rewriter_.ok()) return;
    switch (node.kind) {
      case ExprKind::kParam:
        return TranslateParameter(e);
      case ExprKind::kCall:
        return TranslateCall(e);
      case ExprKind::kOperator:
        return TranslateOperator(e);
      case ExprKind::kInterval:
        return SpellInterval(e);
      case ExprKind::kCast:
        if (node.array_depth == 1) MakeArray(&node.args[0], node.type, &rewriter_);
        return;
      case ExprKind::kColumn:
        // Its table may have become a derived one, which has no namespace.
        if (node.path.size() == 3 && IsAmong(node.path[0], "pg_catalog information_schema")) {
          node.path.erase(node.path.begin());
        }
        // LeaveTable has made arrays of these two. An alias of that name may be no array.
        if (!rewriter_.in_definition() && IsAmong(node.path.back(), "conkey confkey")) return;
        if (reads_catalog_ && std::exchange(shown_vector_, nullptr) != &node) {
          rewriter_.Expand(e, CatalogArray(node.path.back()), {e, 1});
        }
        return;
      default:
        return;
    }
  }

  void LeaveTable(sql::TableRef* table) override {
    using Kind = sql::TableRef::Kind;
    open_subqueries_ -= table->lateral;
    if (table->kind != Kind::kTable && table->kind != Kind::kFunction) return;
    const std::string name = table->kind == Kind::kTable ? table->table : table->function->name;
    if (!rewriter_.in_definition() && NamesWithQuery(*table)) return;
    if (table->schema.empty() && name.starts_with("pg_")) table->schema = "pg_catalog";
    if (table->kind == Kind::kFunction && name == "unnest") return ZipArrays(table, &rewriter_);
    if (table->kind == Kind::kFunction && name == "generate_subscripts" &&
        !table->with_ordinality && table->function->args.size() == 2 &&
        table->function->args[1]->whole_number() == 1) {
      const bool from_zero = reads_catalog_ && sql::AnyNode(*table->function->args[0], IsVector);
      return DeriveSubscripts(table, from_zero, &rewriter_);
    }
    if (table->kind == Kind::kFunction && table->function->args.empty() &&
        !CatalogFunction(name, 0).empty()) {
      return rewriter_.Derive(table, name, fmt::format("SELECT {}()", name), {});
    }
    if (!IsAmong(table->schema, "pg_catalog information_schema")) return;
    reads_catalog_ = true;
    if (name == "pg_constraint" && !rewriter_.in_definition()) {  // so that * gives arrays too
      return rewriter_.Derive(
          table, name, "SELECT * EXCEPT (conkey, confkey), conkey, confkey FROM pg_constraint", {});
    }
    rewriter_.Derive(table, name,
                     name == "pg_settings" ? SettingsView() : CatalogView(table->schema, name), {});
  }

  void LeaveSelect(sql::Select* select) override {
    if (open_subqueries_ != 0) {
      SpellCount(&select->limit);
      SpellCount(&select->offset);
    }
    if (calls_for_rows_) JoinSetFunctions(select, &rewriter_);
  }

  // DuckDB takes only constants as LIMIT and OFFSET of a correlated query.
  void SpellCount(ExprPtr* count) {
    while (*count != nullptr && (*count)->kind == ExprKind::kCast) count = &(*count)->args[0];
    if (*count == nullptr || (*count)->kind != ExprKind::kParam) return;
    const Datum* const value = rewriter_.ConstantOf(**count);
    if (value != nullptr && rewriter_.Add(value->has_bytes() ? value->text().size() : 0))
      *count = BuildLiteral(*value);
  }

  std::string SettingsView() {
    std::string rows;
    for (const auto& [name, value] : ReadSettings().All()) {
      rows +=
          fmt::format("{}({}, {})", rows.empty() ? "" : ", ", QuoteText(name), QuoteText(value));
    }
    return fmt::format(
        "SELECT name, setting, 'user' AS context, 'string' AS vartype FROM (VALUES {}) s(name, "
        "setting)",
        rows);
  }

  void TranslateParameter(ExprPtr* e) {
    const auto i = static_cast<size_t>((*e)->number - 1);
    if (rewriter_.in_definition() || i >= input_.declared.size()) return;
    const DataType& type = input_.declared[i];
    if (type.kind == TypeKind::kList) {
      MakeArray(e, type.element(), &rewriter_);
    } else if (MarkOf(type) == TypeMark::kInterval) {
      *e = sql::BuildNode(ExprKind::kInterval, {}, std::move(*e));
      SpellInterval(e);
    } else if (NeedsCast(type.kind) || type.kind == TypeKind::kFloat) {  // it comes as a DOUBLE
      *e = CastTo(type, std::move(*e));
    }
  }

  // The row engine knows only intervals that are written out.
  void SpellInterval(ExprPtr* e) {
    std::vector<ExprPtr>& args = (*e)->args;
    if (args.empty()) return;
    if (args[0]->kind == ExprKind::kInterval) {
      *e = std::exchange(args[0], nullptr);
    } else if (const Datum* text = rewriter_.ConstantOf(*args[0]);
               text != nullptr && !text->null && text->kind == TypeKind::kText &&
               rewriter_.Add(text->text().size())) {
      (*e)->text = text->text();
      args.clear();
    }
  }

  void TranslateOperator(ExprPtr* e) {
    Expr& node = **e;
    if (node.args.size() != 2) return;
    if (!rewriter_.in_definition() && IsAmong(node.name, "* /"))
      return KeepFloats(&node.args, input_.declared);
    if (node.name != "any" && node.name != "all") {
      if (IsArrayCast(*node.args[0])) MakeArray(&node.args[1], node.args[0]->type, &rewriter_);
      return;
    }
    TranslateAnyOrAll(e, &rewriter_);
  }

  void TranslateCall(ExprPtr* e) {
    Expr& call = **e;
    if (call.name == "current_schema") {
      if (rewriter_.Add(input_.ns.size())) *e = BuildLiteral(Datum::Text(input_.ns));
    } else if (call.name == "pg_backend_pid") {
      *e = BuildLiteral(Datum::Int(TypeKind::kInt, ReadSettings().process()));
    } else if (IsCall(call, "current_setting")) {
      TranslateSetting(e);
    } else if (GivesRows(call)) {
      calls_for_rows_ = true;
    } else if (IsCall(call, sql::kFieldCall)) {
      // Those of _pg_expandarray, which gives an array here.
      if (!IsAmong(call.text, "x n"))
        rewriter_.Fail(NotImplemented("composite values are not supported"));
      rewriter_.Expand(e, call.text == "x" ? "($1)[1]" : "($1)[2]", call.args);
    } else if (IsCall(call, sql::kReferenceCastCall)) {
      // What is cast further becomes that. Else a constant asks for a number, and a column for a
      // name.
      const ExprKind operand = call.args[0]->kind;
      const bool as_name = call.type.kind != TypeKind::kNull ? IsTextual(call.type.kind)
                                                             : operand == ExprKind::kColumn;
      const std::string cast = ReferenceCast(call.text, as_name);
      if (cast.empty())
        rewriter_.Fail(
            InvalidSql("Unsupported data type: " + call.text, Reason::kUnsupportedSyntax));
      rewriter_.Expand(e, cast, call.args);
    } else {
      rewriter_.Expand(e, CatalogFunction(call.name, call.args.size()), call.args);
    }
  }

  // current_setting(name [, missing_ok])
  void TranslateSetting(ExprPtr* e) {
    const std::vector<ExprPtr>& args = (*e)->args;
    const bool cast = args[0]->kind == ExprKind::kCast && IsTextual(args[0]->type.kind);
    const Datum* name = rewriter_.ConstantOf(cast ? *args[0]->args[0] : *args[0]);
    if (name == nullptr || name->kind != TypeKind::kText) return;
    Value value;
    if (!name->null) {
      const Datum* lenient = args.size() > 1 ? rewriter_.ConstantOf(*args[1]) : nullptr;
      const Result<std::string> found = ReadSettings().Get(name->text());
      if (found.ok()) {
        if (rewriter_.Add(found->size())) value = Datum::Text(*found);
      } else if (lenient == nullptr || lenient->kind != TypeKind::kBoolean || !lenient->b) {
        rewriter_.Fail(found.status());
      }
    }
    *e = CastTo(DataType::Of(TypeKind::kText), BuildLiteral(value.datum()));
  }

  const Settings& ReadSettings() {
    rewriter_.UseOnce();
    return settings_;
  }

  const Settings& settings_;  // only for ReadSettings
  const Translator::Input& input_;
  Rewriter rewriter_;
  bool reads_catalog_ = false;
  bool calls_for_rows_ = false;
  int open_subqueries_ = 0;             // around the current node, of those that may be correlated
  const Expr* shown_vector_ = nullptr;  // an item of a select list or GROUP BY; it stays a text
};

}  // namespace

Result<Translator::Use> TranslateStatement(const Settings& settings, const Translator::Input& input,
                                           sql::Statement* statement) {
  if (auto* view = std::get_if<sql::CreateView>(&statement->body)) NameColumns(view);
  ExprPtr* where = nullptr;
  if (auto* update = std::get_if<sql::Update>(&statement->body)) where = &update->where;
  if (auto* del = std::get_if<sql::Delete>(&statement->body)) where = &del->where;
  if (where != nullptr && *where == nullptr) *where = BuildLiteral(Datum::Bool(true));
  Translation translation(settings, input, statement->text.size());
  translation.Walk(&statement->body);
  return translation.outcome();
}

}  // namespace kalamdb::postgres

#include "postgres/translation.h"

#include <fmt/format.h>

#include <map>

#include "binder/expr_binder.h"
#include "postgres/catalog_words.h"
#include "postgres/column_labels.h"
#include "postgres/group_keys.h"
#include "postgres/repeated_argument.h"
#include "postgres/values.h"
#include "postgres/words.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "sql/each_expr.h"
#include "sql/expr_children.h"
#include "sql/parser.h"
#include "sql/tree_walk.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::postgres {

namespace {

using engine::Translator;
using sql::BuildLiteral;
using sql::BuildOperator;
using sql::EachExpr;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;

// Bytes that translating may add to a tree: on a worker, and on an I/O thread.
constexpr size_t kMostAdded = 16 << 20, kMostAddedInline = 32 << 10;

// Turns a subscript that counts from 0 into one that counts from 1.
void CountFromOne(ExprPtr* subscript) {
  *subscript =
      BuildOperator("+", std::move(*subscript), BuildLiteral(Datum::Int(TypeKind::kInt, 1)));
}

// As Expr::text, it marks generate_subscripts of a vector of the catalog, such as indkey.
constexpr std::string_view kCountsFromZero = "from zero";

ExprPtr CastTo(const DataType& type, ExprPtr operand, int array_depth = 0) {
  // Only a NULL has no precision, and any DECIMAL holds it.
  const bool unknown = type.kind == TypeKind::kDecimal && type.precision == 0;
  return sql::BuildCast(std::move(operand), unknown ? DataType::Decimal(18, 0) : type, array_depth);
}

// Values of these kinds come as text (values.h).
bool NeedsCast(TypeKind kind) {
  using K = TypeKind;
  return KindIn(kind, KindSet(K::kDate, K::kTime, K::kTimestamp, K::kDateTime, K::kUuid, K::kJson,
                              K::kDecimal));
}

// Beside a DECIMAL, a DOUBLE parameter is rounded to ten places, which is too few for a factor.
void KeepFloats(std::vector<ExprPtr>* factors, std::span<const DataType> declared) {
  for (ExprPtr& e : *factors) {
    const size_t i = e->kind == ExprKind::kParam ? static_cast<size_t>(e->number - 1) : SIZE_MAX;
    if (i < declared.size() && declared[i].kind == TypeKind::kDouble)
      e = CastTo(declared[i], std::move(e));
  }
}

bool IsArrayCast(const Expr& e) { return e.kind == ExprKind::kCast && e.array_depth == 1; }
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

// The first error sticks, and nothing is added after it.
class Translation final : public sql::TreeWalk {
 public:
  // `text_bytes`: of the statement.
  Translation(const Settings& settings, const Translator::Input& input, size_t text_bytes)
      : settings_(settings), input_(input), text_bytes_(text_bytes) {}

  [[nodiscard]] Result<Translator::Use> outcome() const {
    if (!error_.ok()) return error_;
    return use_;
  }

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
    if (!error_.ok()) return;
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
        if (node.array_depth == 1) MakeArray(&node.args[0], node.type);
        return;
      case ExprKind::kColumn:
        // Its table may have become a derived one, which has no namespace.
        if (node.path.size() == 3 && IsAmong(node.path[0], "pg_catalog information_schema")) {
          node.path.erase(node.path.begin());
        }
        // LeaveTable has made arrays of these two. An alias of that name may be no array.
        if (!in_definition_ && IsAmong(node.path.back(), "conkey confkey")) return;
        if (reads_catalog_ && std::exchange(shown_vector_, nullptr) != &node) {
          Expand(e, CatalogArray(node.path.back()), {e, 1});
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
    if (!in_definition_ && NamesWithQuery(*table)) return;
    if (table->schema.empty() && name.starts_with("pg_")) table->schema = "pg_catalog";
    if (table->kind == Kind::kFunction && name == "unnest") return ZipArrays(table);
    if (table->kind == Kind::kFunction && name == "generate_subscripts" &&
        !table->with_ordinality && table->function->args.size() == 2 &&
        table->function->args[1]->whole_number() == 1) {
      std::vector<ExprPtr>& args = table->function->args;
      const bool from_zero = reads_catalog_ && sql::AnyNode(*args[0], IsVector);
      return Derive(
          table, name,
          fmt::format("SELECT kdb_step::int - {:d} FROM {} kdb_step", from_zero, Steps(1)), args);
    }
    if (table->kind == Kind::kFunction && table->function->args.empty() &&
        !CatalogFunction(name, 0).empty()) {
      return Derive(table, name, fmt::format("SELECT {}()", name), {});
    }
    if (!IsAmong(table->schema, "pg_catalog information_schema")) return;
    reads_catalog_ = true;
    if (name == "pg_constraint" && !in_definition_) {  // so that * gives arrays too
      return Derive(table, name,
                    "SELECT * EXCEPT (conkey, confkey), conkey, confkey FROM pg_constraint", {});
    }
    Derive(table, name, name == "pg_settings" ? SettingsView() : CatalogView(table->schema, name),
           {});
  }

  void LeaveSelect(sql::Select* select) override {
    if (open_subqueries_ != 0) {
      SpellCount(&select->limit);
      SpellCount(&select->offset);
    }
    JoinSetFunctions(select);
  }

  // DuckDB takes only constants as LIMIT and OFFSET of a correlated query.
  void SpellCount(ExprPtr* count) {
    while (*count != nullptr && (*count)->kind == ExprKind::kCast) count = &(*count)->args[0];
    if (*count == nullptr || (*count)->kind != ExprKind::kParam) return;
    const Datum* const value = ConstantOf(**count);
    if (value != nullptr && Add(value->has_bytes() ? value->text().size() : 0))
      *count = BuildLiteral(*value);
  }

  // Functions that give rows in a select list go in step, as long as the longest. The engine does
  // that for unnest and generate_series. They become a join with a table of positions only where
  // it cannot: beside a function that it lacks, as a key of GROUP BY, and for a series alone, which
  // may not fit into memory. A star, a window or an aggregate would see the rows of that join.
  void JoinSetFunctions(sql::Select* select) {
    if (!calls_for_rows_) return;
    size_t calls = 0, series = 0, subscripts = 0;
    bool groups = false, sees_join = false;
    const GroupKeys keys(*select);
    for (size_t i = 0; i < select->items.size(); ++i) {
      const Expr* const e = select->items[i].expr.get();
      const size_t own = sql::CountNodes(*e, GivesRows);
      calls += own;
      series +=
          sql::CountNodes(*e, [](const Expr& node) { return IsCall(node, "generate_series"); });
      subscripts +=
          sql::CountNodes(*e, [](const Expr& node) { return IsCall(node, kSubscriptFunctions); });
      groups = groups || (own != 0 && keys.Contains(select->items[i], i));
      sees_join = sees_join || (e->kind == ExprKind::kStar && e->path.empty()) ||
                  query::ContainsAggregate(*e) ||
                  sql::CountNodes(*e, [](const Expr& node) { return node.over != nullptr; }) != 0;
    }
    if (subscripts != 0 && sees_join && !groups) {
      error_ =
          NotImplemented("generate_subscripts cannot stand beside *, a window or an aggregate");
      return;
    }
    const bool series_alone = calls == 1 && series == 1 && select->from.empty() && !sees_join;
    if (subscripts == 0 && !groups && !series_alone) return;
    std::vector<ExprPtr> arrays;
    EachExpr each([&](ExprPtr* e) {
      Expr& call = **e;
      if (!GivesRows(call) || each.in_subquery()) return;
      if (call.name == "generate_series") return MoveToFrom(e, select);
      if (IsCall(call, kTextRowFunctions)) {
        if (calls > 1)
          error_ = NotImplemented(fmt::format(
              "{} cannot stand beside this set-returning function: call it in FROM", call.name));
        return MoveToFrom(e, select);
      }
      if (call.name == "generate_subscripts") CheckDimension(call);
      arrays.push_back(Copy(&call.args[0]));
      Expand(e, AtStep(call, /*alone=*/calls == 1), call.args);
    });
    for (sql::SelectItem& item : select->items) each.Walk(&item.expr);
    if (arrays.empty()) return;
    select->from.push_back(std::make_unique<sql::TableRef>());
    Derive(select->from.back().get(), "kdb_step",
           "SELECT kdb_step FROM " + Steps(arrays.size()) + " kdb_step", arrays);
  }
  // Only the first dimension of an array has subscripts here.
  void CheckDimension(const Expr& call) {
    const Expr* dimension = call.args.back().get();
    while (dimension->kind == ExprKind::kCast) dimension = dimension->args[0].get();
    const Datum* const value = ConstantOf(*dimension);
    std::string text;
    if (value != nullptr && !value->null) AppendText(&text, *value);
    const bool comes_later = value == nullptr && dimension->kind == ExprKind::kParam;
    if (call.args.size() != 2 || (text != "1" && !comes_later))
      error_ = NotImplemented("generate_subscripts takes an array and the dimension 1");
  }
  // The value of a function over an array in the row of position kdb_step.
  static std::string AtStep(const Expr& call, bool alone) {
    if (call.name == "unnest") return "($1)[kdb_step]";
    if (call.name == "_pg_expandarray") return "ARRAY[($1)[kdb_step], kdb_step]";
    const std::string subscript =
        call.text == kCountsFromZero ? "kdb_step::int - 1" : "kdb_step::int";
    return alone ? subscript : "CASE WHEN kdb_step <= cardinality($1) THEN " + subscript + " END";
  }
  static constexpr std::string_view kSubscriptFunctions = "generate_subscripts _pg_expandarray";
  static constexpr std::string_view kTextRowFunctions =
      "string_to_table regexp_split_to_table regexp_matches";
  static bool GivesRows(const Expr& e) {
    return IsCall(e, "unnest generate_series") || IsCall(e, kSubscriptFunctions) ||
           IsCall(e, kTextRowFunctions);
  }

  void MoveToFrom(ExprPtr* call, sql::Select* select) {
    auto table = std::make_unique<sql::TableRef>();
    table->kind = sql::TableRef::Kind::kFunction;
    table->alias = "kdb_step";  // two of them clash: they would not go in step
    table->function = std::exchange(*call, sql::BuildColumn({table->alias}));
    select->from.push_back(std::move(table));
  }

  // The positions in the arrays $1, $2 ...
  static std::string Steps(size_t arrays) {
    std::string lengths = "0";
    for (size_t i = 1; i <= arrays; ++i) lengths += fmt::format(", cardinality(${})", i);
    return fmt::format("generate_series(1, GREATEST({}))", lengths);
  }

  // FROM unnest(a, b) WITH ORDINALITY
  void ZipArrays(sql::TableRef* table) {
    std::vector<ExprPtr>& arrays = table->function->args;
    if (arrays.empty() || (arrays.size() == 1 && !table->with_ordinality)) return;
    std::string items;
    for (size_t i = 1; i <= arrays.size(); ++i)
      items += fmt::format("{}unnest(${})", i > 1 ? ", " : "", i);
    if (table->with_ordinality) items += fmt::format(", {} AS ordinality", Steps(arrays.size()));
    Derive(table, "unnest", "SELECT " + items, arrays);
  }

  // Makes a derived table of `table`, unless `query` is empty.
  void Derive(sql::TableRef* table, const std::string& name, const std::string& query,
              std::span<ExprPtr> arguments) {
    if (query.empty()) return;
    ExprPtr e;
    Expand(&e, "(" + query + ")", arguments);
    if (e == nullptr) return;
    if (table->alias.empty()) table->alias = name;
    // The column of a function is called like the function, or like its alias.
    if (!arguments.empty()) e->subquery->items[0].alias = table->alias;
    table->kind = sql::TableRef::Kind::kSubquery;
    table->lateral = !arguments.empty();
    table->subquery = std::move(e->subquery);
    table->function = nullptr;
    table->with_ordinality = false;
  }

  std::string SettingsView() {
    use_ = Translator::Use::kOnce;
    std::string rows;
    for (const auto& [name, value] : settings_.All()) {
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
    if (in_definition_ || i >= input_.declared.size()) return;
    const DataType& type = input_.declared[i];
    if (type.kind == TypeKind::kList) {
      MakeArray(e, type.element());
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
    } else if (const Datum* text = ConstantOf(*args[0]); text != nullptr && !text->null &&
                                                         text->kind == TypeKind::kText &&
                                                         Add(text->text().size())) {
      (*e)->text = text->text();
      args.clear();
    }
  }

  // Of a literal or a parameter; null for anything else, and while parameters have no values.
  const Datum* ConstantOf(const Expr& e) {
    if (e.kind == ExprKind::kLiteral) return &e.value.datum();
    const auto i = static_cast<size_t>(e.number - 1);
    if (e.kind != ExprKind::kParam || in_definition_ || i >= input_.params.size()) return nullptr;
    use_ = Translator::Use::kOnce;
    return &input_.params[i].datum();
  }

  // A constant like '{1,2}' becomes an array. `element` kNull: of texts that take the type they
  // meet.
  void MakeArray(ExprPtr* e, DataType element) {
    const Datum* constant = ConstantOf(**e);
    if (constant == nullptr) return;
    ExprPtr array = BuildLiteral({});
    if (!constant->null) {
      if (constant->kind != TypeKind::kText || !constant->text().starts_with('{')) return;
      const std::string_view text = constant->text();
      if (!Add(text.size()) ||
          !Add(static_cast<size_t>(std::ranges::count(text, ',') + 1) * sizeof(Expr)))
        return;
      Result<std::vector<Value>> values = ReadArray(text, &element);
      if (!values.ok()) {
        error_ = Status(values.status()).At((*e)->location);
        return;
      }
      array = sql::BuildNode(ExprKind::kArray);
      for (const Value& value : *values) array->args.push_back(BuildLiteral(value.datum()));
      array->type = element;  // marks it for TranslateOperator
    }
    *e = element.kind == TypeKind::kNull ? std::move(array) : CastTo(element, std::move(array), 1);
  }

  void TranslateOperator(ExprPtr* e) {
    Expr& node = **e;
    if (node.args.size() != 2) return;
    if (!in_definition_ && IsAmong(node.name, "* /"))
      return KeepFloats(&node.args, input_.declared);
    if (node.name != "any" && node.name != "all") {
      if (IsArrayCast(*node.args[0])) MakeArray(&node.args[1], node.args[0]->type);
      return;
    }
    const bool any = node.name == "any";
    if (node.text != (any ? "=" : "<>")) return;
    MakeArray(&node.args[1], {});
    // IN finds rows by their keys, and needs no analytical engine.
    Expr* array = node.args[1].get();
    const TypeKind kind = IsArrayCast(*array) ? array->type.kind : TypeKind::kNull;
    std::vector<DataType> casts;  // of each element, the outermost first
    for (; IsArrayCast(*array) && array->type.kind == kind; array = array->args[0].get()) {
      if (NeedsCast(kind) && (casts.empty() || casts.back() != array->type))
        casts.push_back(array->type);
    }
    if (array->kind != ExprKind::kArray || array->type.kind != kind) return;
    if (casts.size() > 1 && !Add((casts.size() - 1) * array->args.size() * sizeof(Expr))) return;
    if (array->args.empty()) {
      // The operand stays: it may be an aggregate, and ORDER BY takes no bare constant.
      *e = BuildOperator(any ? "and" : "or", BuildLiteral(Datum::Bool(!any)),
                         BuildOperator("is null", std::move(node.args[0])));
      return;
    }
    ExprPtr in = BuildOperator("in", std::move(node.args[0]));
    for (ExprPtr& item : array->args) {
      for (size_t i = casts.size(); i-- > 0;) item = CastTo(casts[i], std::move(item));
      in->args.push_back(std::move(item));
    }
    *e = any ? std::move(in) : BuildOperator("not", std::move(in));
  }

  void TranslateCall(ExprPtr* e) {
    Expr& call = **e;
    if (call.name == "current_schema") {
      if (Add(settings_.ns().size())) *e = BuildLiteral(Datum::Text(settings_.ns()));
    } else if (call.name == "pg_backend_pid") {
      use_ = Translator::Use::kOnce;
      *e = BuildLiteral(Datum::Int(TypeKind::kInt, settings_.process()));
    } else if (IsCall(call, "current_setting")) {
      TranslateSetting(e);
    } else if (GivesRows(call)) {
      calls_for_rows_ = true;
    } else if (IsCall(call, sql::kFieldCall)) {
      // Those of _pg_expandarray, which gives an array here.
      if (!IsAmong(call.text, "x n")) error_ = NotImplemented("composite values are not supported");
      Expand(e, call.text == "x" ? "($1)[1]" : "($1)[2]", call.args);
    } else if (IsCall(call, sql::kReferenceCastCall)) {
      // What is cast further becomes that. Else a constant asks for a number, and a column for a
      // name.
      const ExprKind operand = call.args[0]->kind;
      const bool as_name = call.type.kind != TypeKind::kNull ? IsTextual(call.type.kind)
                                                             : operand == ExprKind::kColumn;
      const std::string cast = ReferenceCast(call.text, as_name);
      if (cast.empty())
        error_ = InvalidSql("Unsupported data type: " + call.text, Reason::kUnsupportedSyntax);
      Expand(e, cast, call.args);
    } else {
      Expand(e, CatalogFunction(call.name, call.args.size()), call.args);
    }
  }

  // current_setting(name [, missing_ok])
  void TranslateSetting(ExprPtr* e) {
    const std::vector<ExprPtr>& args = (*e)->args;
    const bool cast = args[0]->kind == ExprKind::kCast && IsTextual(args[0]->type.kind);
    const Datum* name = ConstantOf(cast ? *args[0]->args[0] : *args[0]);
    if (name == nullptr || name->kind != TypeKind::kText) return;
    use_ = Translator::Use::kOnce;
    Value value;
    if (!name->null) {
      const Datum* lenient = args.size() > 1 ? ConstantOf(*args[1]) : nullptr;
      const Result<std::string> found = settings_.Get(name->text());
      if (found.ok()) {
        if (Add(found->size())) value = Datum::Text(*found);
      } else if (lenient == nullptr || lenient->kind != TypeKind::kBoolean || !lenient->b) {
        error_ = found.status();
      }
    }
    *e = CastTo(DataType::Of(TypeKind::kText), BuildLiteral(value.datum()));
  }

  // Puts `definition`, unless that is empty, into the place of `e`; $1, $2 ... are the arguments,
  // which it uses up.
  void Expand(ExprPtr* e, std::string_view definition, std::span<ExprPtr> arguments) {
    constexpr size_t kTreeBytesPerByte = 64;
    if (definition.empty() || !Add(kMostAddedInline + definition.size() * kTreeBytesPerByte))
      return;
    Result<ExprPtr> parsed = sql::ParseExpression(definition);
    if (!parsed.ok()) {
      error_ = InvalidSql(std::string(parsed.status().message()));
      return;
    }
    ExprPtr tree = parsed.Take();
    const bool outer = std::exchange(in_definition_, true);
    Walk(&tree);
    in_definition_ = outer;
    std::map<int64_t, size_t> uses;  // the last use of an argument needs no copy
    EachExpr([&](ExprPtr* part) {
      if ((*part)->kind == ExprKind::kParam) ++uses[(*part)->number];
    }).Walk(&tree);
    EachExpr([&](ExprPtr* part) {
      (*part)->location = -1;
      if ((*part)->kind != ExprKind::kParam) return;
      const auto i = static_cast<size_t>((*part)->number - 1);
      if (i >= arguments.size()) {
        error_ = InvalidSql("Invalid function call: too few arguments", Reason::kUndefinedFunction);
        *part = BuildLiteral({});
      } else {
        *part = --uses[(*part)->number] == 0 ? std::move(arguments[i]) : Copy(&arguments[i]);
      }
    }).Walk(&tree);
    *e = std::move(tree);
  }

  ExprPtr Copy(ExprPtr* e) {
    if (!error_.ok()) return BuildLiteral({});
    error_ = CheckMayRepeat(e);
    EachExpr([this](ExprPtr* part) {
      const Expr& node = **part;
      const Datum& value = node.value.datum();
      size_t bytes = sizeof(Expr) + node.name.size() + node.text.size() +
                     (value.has_bytes() ? value.text().size() : 0);
      for (const std::string& name : node.path) bytes += name.size();
      // The tables and names of a query are no more than the text can hold.
      if (node.subquery != nullptr || node.over != nullptr || !node.except.empty())
        bytes += 8 * text_bytes_;
      Add(bytes);
    }).Walk(e);
    return error_.ok() ? sql::CloneExpr(**e) : BuildLiteral({});
  }

  // Whether the tree may grow by so many bytes.
  bool Add(size_t bytes) {
    added_ += bytes;
    if (error_.ok() && input_.must_be_short && added_ > kMostAddedInline) {
      error_ = Status(ErrorCode::kNeedsPool, "");
    } else if (error_.ok() && added_ > kMostAdded) {
      error_ = LimitExceeded(
          "the statement has too many elements of arrays, or calls of functions of pg_catalog");
    }
    return error_.ok();
  }

  const Settings& settings_;
  const Translator::Input& input_;
  const size_t text_bytes_;
  Status error_;
  Translator::Use use_ = Translator::Use::kAgain;
  size_t added_ = 0;
  bool reads_catalog_ = false;
  bool calls_for_rows_ = false;
  bool in_definition_ = false;          // $1 is an argument there, and none of the client's values
  int open_subqueries_ = 0;             // around the node at hand, of those that may be correlated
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

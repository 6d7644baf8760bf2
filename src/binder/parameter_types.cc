#include "binder/parameter_types.h"

#include <algorithm>
#include <map>

#include "base/ascii.h"
#include "binder/binder.h"
#include "binder/named_columns.h"
#include "binder/parameter_rules.h"
#include "binder/relations.h"
#include "binder/stored_view.h"
#include "expr/functions.h"
#include "sql/lexer.h"
#include "types/type_marks.h"

namespace kalamdb::query {

namespace {

using sql::ExprKind;

// Nested queries are looked at several times. After so many nodes and columns the rest is TEXT.
constexpr int64_t kMostSteps = 200'000;

class Inference {
 public:
  Inference(const Sources& sources, const std::string& ns, Role reader,
            std::vector<DataType>* types)
      : sources_(sources), ns_(ns), reader_(reader), types_(*types) {}

  void Visit(const sql::Select& select, const std::vector<DataType>& written_into = {}) {
    if (!Spend(1)) return;
    const size_t scopes = tables_.size();
    const size_t commons = common_.size();
    EnterWith(select);
    if (select.left != nullptr && select.right != nullptr) {
      const std::vector<DataType> both = ColumnTypes(select, written_into);
      Visit(*select.left, both);
      Visit(*select.right, both);
    }
    for (const sql::TableRefPtr& from : select.from) Enter(from.get());
    // Each row of an INSERT is converted by itself. Elsewhere the rows give each other their types.
    const bool alone = select.values.empty() || !written_into.empty();
    const std::vector<DataType> of_values = alone ? written_into : ColumnTypes(select, {});
    for (const auto& row : select.values) {
      for (size_t i = 0; i < row.size(); ++i)
        Visit(row[i], i < of_values.size() ? of_values[i] : kUnknownType);
    }
    for (const sql::Window& window : select.windows) Visit(window);
    for (size_t i = 0, placed = written_into.size(); i < select.items.size(); ++i) {
      // The columns behind a star have unknown positions.
      if (select.items[i].expr->kind == ExprKind::kStar) placed = 0;
      Visit(select.items[i].expr, i < placed ? written_into[i] : kUnknownType);
    }
    const DataType boolean = DataType::Of(TypeKind::kBoolean);
    Visit(select.where, boolean);
    Visit(select.having, boolean);
    for (const sql::GroupItem& item : select.group_by) {
      Visit(item.expr);
      for (const auto& set : item.sets) {
        for (const sql::ExprPtr& e : set) Visit(e);
      }
    }
    for (const sql::ExprPtr& e : select.distinct_on) Visit(e);
    for (const sql::OrderItem& item : select.order_by) Visit(item.expr);
    const DataType bigint = DataType::Of(TypeKind::kBigInt);
    Visit(select.limit, bigint);
    Visit(select.offset, bigint);
    tables_.resize(scopes);
    common_.resize(commons);
  }

  void Visit(const sql::Insert& insert) {
    const Table target = Named(insert.schema, insert.table, "");
    std::vector<DataType> into;
    if (insert.columns.empty()) {
      for (const auto& [name, type] : target.columns) {
        if (!Column::IsSystemName(name)) into.push_back(type);
      }
    }
    for (const std::string& column : insert.columns) into.push_back(target.Find(column));
    if (insert.source != nullptr) Visit(*insert.source, into);
    tables_.push_back(target);
    if (insert.on_conflict) {
      Table excluded = target;
      excluded.name = "excluded";
      tables_.push_back(std::move(excluded));
      Visit(insert.on_conflict->set, target);
      Visit(insert.on_conflict->where, DataType::Of(TypeKind::kBoolean));
    }
    for (const sql::SelectItem& item : insert.returning) Visit(item.expr);
  }

  template <typename Change>  // Update or Delete
  void VisitChange(const Change& change) {
    tables_.push_back(Named(change.schema, change.table, change.alias));
    for (const sql::TableRefPtr& from : change.from) Enter(from.get());
    if constexpr (requires { change.set; }) Visit(change.set, Table(tables_.front()));
    Visit(change.where, DataType::Of(TypeKind::kBoolean));
    for (const sql::SelectItem& item : change.returning) Visit(item.expr);
  }

 private:
  using Table = NamedColumns;

  bool Spend(size_t steps) { return (steps_left_ -= static_cast<int64_t>(steps)) > 0; }

  Table Named(const std::string& schema, const std::string& name, const std::string& alias) {
    Table table;
    if (!Spend(1 + common_.size())) return table;
    table.name = alias.empty() ? name : alias;
    if (schema.empty()) {
      for (size_t i = common_.size(); i-- > 0;) {
        if (common_[i].name != name) continue;
        if (Spend(common_[i].columns.size())) table.columns = common_[i].columns;
        return table;
      }
    }
    const Result<Relation> found = FindReadable(sources_, schema, name, ns_, reader_);
    if (!found.ok() || found->view) {
      if (found.ok()) table = OfView(*found->view, table.name);
      table.ns = NamespaceOf(schema, ns_);
      return table;
    }
    table.ns = found->table != nullptr ? found->table->ns : schema;
    table.stored = found->table != nullptr;
    if (!Spend(found->schema().size())) return table;
    for (const Column& c : found->schema().columns()) table.columns.emplace_back(c.name, c.type);
    return table;
  }

  // Without columns if they cannot be found out.
  Table OfView(const catalog::ViewInfo& view, const std::string& alias) {
    if (views_ == kMaxViewDepth || !Spend(view.text.size())) return {alias, {}};
    const Result<sql::SelectPtr> select = ParseView(view);
    if (!select.ok()) return {alias, {}};
    std::vector<DataType> no_parameters;
    Inference inner(sources_, view.default_ns, reader_, &no_parameters);
    inner.steps_left_ = steps_left_;
    inner.views_ = views_ + 1;
    Table table = inner.Columns(alias, **select, view.columns);
    steps_left_ = inner.steps_left_;
    return table;
  }

  Table Columns(const std::string& name, const sql::Select& select,
                const std::vector<std::string>& aliases) {
    auto known = outputs_.find(&select);
    if (known == outputs_.end()) known = outputs_.emplace(&select, OutputOf(select)).first;
    Table table{name, {}};
    if (Spend(1 + known->second.columns.size())) table.columns = known->second.columns;
    table.Rename(aliases);
    return table;
  }

  Table OutputOf(const sql::Select& select) {
    Table table;
    if (!Spend(1 + select.items.size())) return table;
    const size_t commons = common_.size();
    EnterWith(select);
    if (select.left != nullptr && select.right != nullptr) {
      table = Columns("", *select.left, {});
      const Table right = Columns("", *select.right, {});
      for (size_t i = 0; i < table.columns.size() && i < right.columns.size(); ++i)
        table.columns[i].second = WiderType(table.columns[i].second, right.columns[i].second);
    }
    for (const auto& row : select.values) {
      for (size_t i = 0; i < row.size() && Spend(1); ++i) {
        if (i == table.columns.size())
          table.columns.emplace_back("column" + std::to_string(i + 1), kUnknownType);
        if (row[i] != nullptr)
          table.columns[i].second = WiderType(table.columns[i].second, TypeOf(*row[i]));
      }
    }
    const size_t scopes = tables_.size();
    for (const sql::TableRefPtr& from : select.from) Enter(from.get());
    for (const sql::SelectItem& item : select.items) {
      if (item.expr->kind == ExprKind::kStar) {
        for (size_t i = scopes; i < tables_.size() && Spend(1 + tables_[i].columns.size()); ++i) {
          if (tables_[i].IsNamedBy(item.expr->path)) tables_[i].ExpandStar(&table);
        }
        continue;
      }
      table.columns.emplace_back(
          item.alias.empty() ? DefaultColumnName(*item.expr) : sql::FoldCase(item.alias),
          TypeOf(*item.expr));
    }
    tables_.resize(scopes);
    common_.resize(commons);
    return table;
  }

  // What the branches of a set operation, or the rows of VALUES, have in common.
  std::vector<DataType> ColumnTypes(const sql::Select& select, std::vector<DataType> expected) {
    const Table table = Columns("", select, {});
    expected.resize(std::max(expected.size(), table.columns.size()));
    for (size_t i = 0; i < table.columns.size(); ++i)
      expected[i] = TypeInPlace(table.columns[i].second, expected[i]);
    return expected;
  }

  void EnterWith(const sql::Select& select) {
    for (const sql::CommonTable& with : select.with) {
      if (with.query == nullptr) continue;
      const bool recurses = select.recursive && with.query->left != nullptr;
      if (recurses) common_.push_back(Columns(with.name, *with.query->left, with.column_aliases));
      Visit(*with.query);
      common_.push_back(Columns(with.name, *with.query, with.column_aliases));
    }
  }

  void Enter(const sql::TableRef* ref) {
    if (ref == nullptr || !Spend(1)) return;
    switch (ref->kind) {
      case sql::TableRef::Kind::kTable:
        tables_.push_back(Named(ref->schema, ref->table, ref->alias));
        tables_.back().Rename(ref->column_aliases);
        break;
      case sql::TableRef::Kind::kSubquery:
      case sql::TableRef::Kind::kValues:
        if (ref->subquery == nullptr) break;
        Visit(*ref->subquery);
        tables_.push_back(Columns(ref->alias, *ref->subquery, ref->column_aliases));
        break;
      case sql::TableRef::Kind::kJoin:
        Enter(ref->left.get());
        Enter(ref->right.get());
        Visit(ref->on, DataType::Of(TypeKind::kBoolean));
        break;
      case sql::TableRef::Kind::kFunction: {
        if (ref->function == nullptr) break;
        Visit(ref->function);
        const std::string& name = ref->alias.empty() ? ref->function->name : ref->alias;
        tables_.push_back({name, {{name, TypeOf(*ref->function)}}});
        tables_.back().Rename(ref->column_aliases);
        break;
      }
    }
  }

  void Visit(const std::vector<sql::Assignment>& set, const Table& table) {
    for (const sql::Assignment& a : set) Visit(a.value, table.Find(a.column));
  }

  void Visit(const sql::Window& window) {
    for (const sql::ExprPtr& e : window.partition_by) Visit(e);
    for (const sql::OrderItem& item : window.order_by) Visit(item.expr);
    const bool counts = window.mode != sql::Window::Mode::kRange;
    for (const sql::FrameBound* bound : {&window.start, &window.end})
      Visit(bound->offset, counts ? DataType::Of(TypeKind::kBigInt) : kUnknownType);
  }

  // `expected`: what an expression here has to be, as far as that is known.
  void Visit(const sql::ExprPtr& e, const DataType& expected = kUnknownType) {
    if (e != nullptr) Visit(*e, expected);
  }

  void Visit(const sql::Expr& e, const DataType& expected) {
    if (!Spend(1)) return;
    switch (e.kind) {
      case ExprKind::kParam:
        if (e.number >= 1 && static_cast<size_t>(e.number) <= types_.size()) {
          DataType& type = types_[static_cast<size_t>(e.number) - 1];
          if (type.kind == TypeKind::kNull) type = expected;
        }
        return;
      case ExprKind::kCast:
        return Visit(e.args[0], e.array_depth > 0 ? DataType::ListOf(e.type) : e.type);
      case ExprKind::kOperator:
        return VisitOperator(e, expected);
      case ExprKind::kCall:
        return VisitCall(e, expected);
      case ExprKind::kCase: {
        const DataType when =
            e.operand != nullptr ? TypeOf(*e.operand) : DataType::Of(TypeKind::kBoolean);
        Visit(e.operand);
        const DataType result = TypeInPlace(TypeOf(e), expected);
        for (size_t i = 0; i < e.args.size(); ++i) Visit(e.args[i], i % 2 == 0 ? when : result);
        return Visit(e.else_, result);
      }
      case ExprKind::kSubquery:
        if (e.subquery == nullptr) return;
        Visit(*e.subquery);
        if (!e.args.empty()) {
          const Table rows = Columns("", *e.subquery, {});
          Visit(e.args[0], rows.columns.empty() ? kUnknownType : rows.columns[0].second);
        }
        return;
      case ExprKind::kArray: {
        const DataType element =
            expected.kind == TypeKind::kList ? expected.element() : CommonType(e.args);
        for (const sql::ExprPtr& arg : e.args) Visit(arg, element);
        return;
      }
      case ExprKind::kIndex: {
        Visit(e.args[0]);
        const sql::Expr* base = &e;
        while (base->kind == ExprKind::kIndex && Spend(1)) base = base->args[0].get();
        const bool may_be_key = TypeOf(*base).kind == TypeKind::kJson;
        return Visit(e.args[1], may_be_key ? kUnknownType : DataType::Of(TypeKind::kInt));
      }
      default:
        for (const sql::ExprPtr& arg : e.args) Visit(arg);
    }
  }

  void VisitOperator(const sql::Expr& e, const DataType& expected) {
    const std::string_view op = e.name;
    const DataType text = DataType::Of(TypeKind::kText);
    if (IsOneOf(op, {"and", "or", "not", "is true", "is not true", "is false", "is not false"})) {
      for (const sql::ExprPtr& arg : e.args) Visit(arg, DataType::Of(TypeKind::kBoolean));
      return;
    }
    if ((op == "any" || op == "all") && e.args.size() == 2) {
      Visit(e.args[1], ListOfKnown(TypeOf(*e.args[0])));
      return Visit(e.args[0], ElementOfKnown(TypeOf(*e.args[1])));
    }
    if (op == "||") {
      // As a text, the backslashes and zeros of binary data would be read as escapes and errors.
      const DataType common = CommonType(e.args);
      const DataType joined = common.kind == TypeKind::kNull ? expected : common;
      const bool is_typed = joined.kind == TypeKind::kBytes || common.kind == TypeKind::kJson;
      for (const sql::ExprPtr& arg : e.args) Visit(arg, is_typed ? joined : text);
      return;
    }
    if (op.contains("like") || op.contains('~') || op.contains("similar") ||
        IsOneOf(op, {"->", "->>", "?"})) {
      for (const sql::ExprPtr& arg : e.args) Visit(arg, text);
      return;
    }
    if (IsOneOf(op, {"?|", "?&", "#>", "#>>"}) && e.args.size() == 2) {
      Visit(e.args[0]);
      return Visit(e.args[1], DataType::ListOf(text));
    }
    if (op.contains("between") && e.args.size() == 3 && IsInstant(CommonType(e.args).kind)) {
      // Each bound is a comparison of its own: now() at one end gives the other no zone.
      const auto with = [&](size_t bound) {
        return TypeInPlace(WiderType(TypeOf(*e.args[0]), TypeOf(*e.args[bound])),
                           CommonType(e.args));
      };
      Visit(e.args[0], with(1));
      Visit(e.args[1], with(1));
      Visit(e.args[2], with(2));
      return;
    }
    // The operands with a known type set that of the others. Otherwise arithmetic uses `expected`.
    DataType common = CommonType(e.args);
    const bool computes = IsOneOf(op, {"+", "-", "*", "/", "%", "^"});
    if (computes) common = TypeInPlace(common, expected);
    if (op == "^" && common.kind != TypeKind::kDecimal) common = DataType::Of(TypeKind::kDouble);
    // What multiplies or divides an interval is a number, whatever the result is added to.
    const auto is_interval = [](const sql::ExprPtr& arg) {
      return arg != nullptr && arg->kind == ExprKind::kInterval;
    };
    if (IsOneOf(op, {"*", "/"}) &&
        (IsInstant(common.kind) || std::ranges::any_of(e.args, is_interval)))
      common = DataType::Of(TypeKind::kDouble);
    for (const sql::ExprPtr& arg : e.args) Visit(arg, common);
  }

  void VisitCall(const sql::Expr& e, const DataType& expected) {
    DataType common;
    const expr::FunctionInfo* const function = expr::FindFunction(e.name);
    const std::optional<size_t> array =
        function == nullptr ? std::nullopt : function->ArrayBesideElement(e.args.size());
    if (HasTypeOfArguments(e) ||
        (function != nullptr && function->array == expr::ArrayArgument::kBoth)) {
      common = TypeInPlace(CommonType(e.args), expected);
    }
    if (e.name == "generate_series") common = TypeOfSeries(e);
    if (e.name == "overlaps") common = AsMoment(CommonType(e.args));
    for (size_t i = 0; i < e.args.size(); ++i) {
      if (e.name == "date_bin" && i > 0)
        common = AsMoment(TypeOf(*e.args[i == 1 ? e.args.size() - 1 : 1]));
      if (array) {
        const DataType other = TypeOf(*e.args[1 - i]);
        common = i == *array ? ListOfKnown(other) : ElementOfKnown(other);
      }
      if (i == 2 && IsInstant(common.kind) && e.name == "generate_series") common = kUnknownType;
      if (i == 2 && IsOneOf(e.name, {"lag", "lead"})) common = TypeOf(*e.args[0]);
      const DataType own = TypeOfArgument(e, i);
      Visit(e.args[i], own.kind != TypeKind::kNull ? own : common);
    }
    for (const sql::OrderItem& item : e.order_by) Visit(item.expr);
    Visit(e.filter, DataType::Of(TypeKind::kBoolean));
    if (e.over != nullptr) Visit(*e.over);
  }

  DataType TypeOfSeries(const sql::Expr& call) {
    DataType bounds;
    for (size_t i = 0; i < 2 && i < call.args.size(); ++i)
      bounds = WiderType(bounds, TypeOf(*call.args[i]));
    if (call.args.size() == 3 &&
        (IsInstant(bounds.kind) || call.args[2]->kind == ExprKind::kInterval))
      return bounds.kind == TypeKind::kTimestamp ? bounds : MarkedType(TypeMark::kZoned);
    return bounds.kind == TypeKind::kNull ? DataType::Of(TypeKind::kInt) : bounds;
  }

  // As far as the names tell; kNull: not known.
  DataType TypeOf(const sql::Expr& e) {
    if (!Spend(1)) return kUnknownType;
    switch (e.kind) {
      case ExprKind::kLiteral:
        if (IsFloating(e.value.datum().kind)) return kFractionType;
        return DataType::Of(e.value.datum().kind == TypeKind::kText ? TypeKind::kNull
                                                                    : e.value.datum().kind);
      case ExprKind::kParam:
        return e.number >= 1 && static_cast<size_t>(e.number) <= types_.size()
                   ? types_[static_cast<size_t>(e.number) - 1]
                   : kUnknownType;
      case ExprKind::kColumn:
        return TypeOfColumn(e.path);
      case ExprKind::kCast:
        return e.array_depth > 0 ? DataType::ListOf(e.type) : e.type;
      case ExprKind::kCall:
        return TypeOfCall(e);
      case ExprKind::kCase: {
        DataType common = e.else_ != nullptr ? TypeOf(*e.else_) : kUnknownType;
        for (size_t i = 1; i < e.args.size(); i += 2)
          common = WiderType(common, TypeOf(*e.args[i]));
        return common;
      }
      case ExprKind::kArray: {
        const DataType element = CommonType(e.args);
        const bool known = element.kind != TypeKind::kNull && element.kind != TypeKind::kList;
        return known ? DataType::ListOf(element == kFractionType ? DataType::Of(TypeKind::kDouble)
                                                                 : element)
                     : kUnknownType;
      }
      case ExprKind::kExtract:
        return DataType::Of(TypeKind::kDouble);
      case ExprKind::kOperator:
        return TypeOfOperator(e);
      case ExprKind::kSubquery: {
        if (e.sublink == sql::SubLink::kExists) return DataType::Of(TypeKind::kBoolean);
        if (e.sublink != sql::SubLink::kScalar || e.subquery == nullptr) return kUnknownType;
        const Table rows = Columns("", *e.subquery, {});
        return rows.columns.empty() ? kUnknownType : rows.columns[0].second;
      }
      default:
        return kUnknownType;
    }
  }

  // The first known type, or the widest of numbers or of instants: a driver cuts its value to the
  // type that it is told.
  DataType CommonType(const std::vector<sql::ExprPtr>& operands) {
    DataType common;
    for (const sql::ExprPtr& operand : operands) {
      if (operand == nullptr) continue;
      common = WiderType(common, TypeOf(*operand));
      const bool may_widen = common.kind == TypeKind::kNull || IsInstant(common.kind);
      if (!may_widen && !IsNumeric(common.kind)) break;
    }
    return common;
  }

  DataType TypeOfOperator(const sql::Expr& e) {
    if (e.name.starts_with("is ") ||
        IsOneOf(e.name, {"=", "<>", "<", "<=", ">", ">=", "and", "or", "not", "in", "between",
                         "any", "all", "like", "ilike"}))
      return DataType::Of(TypeKind::kBoolean);
    if (const std::optional<DataType> fixed = expr::FixedResult(e.name)) return *fixed;
    if (e.args.size() != 2 || e.args[0] == nullptr || e.args[1] == nullptr) {
      return CommonType(e.args);
    }
    const DataType left = TypeOf(*e.args[0]), right = TypeOf(*e.args[1]);
    const DataType common = WiderType(left, right);
    const auto either = [&](auto is) { return is(left.kind) || is(right.kind); };
    if (e.name == "||" && (IsNumeric(common.kind) || IsInstant(common.kind))) {
      if (either([](TypeKind k) { return k == TypeKind::kList; })) return kUnknownType;
      return DataType::Of(TypeKind::kText);
    }
    if (e.name == "||" && left.kind == TypeKind::kJson && right.kind == TypeKind::kText)
      return right;
    if (e.name == "^" && IsInteger(common.kind)) return DataType::Of(TypeKind::kDouble);
    if (!IsOneOf(e.name, {"+", "-"}) || !either(IsInstant)) return common;
    if (IsInstant(left.kind) && IsInstant(right.kind)) {
      return common.kind == TypeKind::kDate ? DataType::Of(TypeKind::kInt) : kUnknownType;
    }
    const DataType& instant = IsInstant(left.kind) ? left : right;
    // Only days keep a date a date; a time or an interval makes it a timestamp.
    const bool keeps_type = instant.kind != TypeKind::kDate || either(IsInteger);
    return keeps_type ? instant : DataType::Of(TypeKind::kTimestamp);
  }

  DataType TypeOfCall(const sql::Expr& e) {
    if (e.name == "count") return DataType::Of(TypeKind::kBigInt);
    if (const std::optional<DataType> fixed = expr::FixedResult(e.name)) return *fixed;
    if (e.name == "generate_series") return TypeOfSeries(e);
    const auto of_argument = [&](size_t i) {
      return i < e.args.size() && e.args[i] != nullptr ? TypeOf(*e.args[i]) : kUnknownType;
    };
    if (HasTypeOfArguments(e) || e.name == "abs") return CommonType(e.args);
    if (IsOneOf(e.name, {"date_trunc", "date_bin"})) {
      const DataType moment = of_argument(1);
      return moment.kind == TypeKind::kDate ? DataType::Of(TypeKind::kDateTime) : moment;
    }
    if (e.name == "sum") {
      const DataType summed = of_argument(0);
      return IsInteger(summed.kind) ? DataType::Of(TypeKind::kBigInt) : summed;
    }
    if (IsOneOf(e.name, {"avg", "round", "trunc", "floor", "ceil", "ceiling", "date_part"})) {
      const TypeKind number = of_argument(0).kind;
      const bool exact = number == TypeKind::kDecimal || IsInteger(number);
      return DataType::Of(exact ? TypeKind::kDecimal : TypeKind::kDouble);
    }
    if (e.name == "unnest") return ElementOfKnown(of_argument(0));
    if (e.name == "timezone") return TypeAtTimeZone(of_argument(1));
    if (e.name == "string_to_array") return DataType::ListOf(DataType::Of(TypeKind::kText));
    const expr::ResultRule rule = expr::ResultRuleOf(e.name);
    if (rule.of_argument()) return e.within_group ? kUnknownType : of_argument(0);
    return rule.kind == TypeKind::kList ? kUnknownType : rule.type().value_or(kUnknownType);
  }

  DataType TypeOfColumn(const std::vector<std::string>& path) {
    if (path.empty()) return kUnknownType;
    for (size_t i = tables_.size(); i-- > 0;) {
      const Table& table = tables_[i];
      if (!Spend(1 + table.columns.size() / 16)) break;
      if (!table.IsNamedBy(std::span(path).first(path.size() - 1))) continue;
      if (const DataType type = table.Find(path.back()); type.kind != TypeKind::kNull) return type;
    }
    return kUnknownType;
  }

  int64_t steps_left_ = kMostSteps;
  int views_ = 0;  // around the current query
  const Sources& sources_;
  const std::string& ns_;
  const Role reader_;
  std::vector<DataType>& types_;
  std::vector<Table> tables_;  // that names may mean, the nearest last
  std::vector<Table> common_;  // of WITH
  // Without this, each level of nested queries would look at all below it again.
  std::map<const sql::Select*, Table> outputs_;
};

}  // namespace

std::vector<DataType> ParameterTypes(const sql::Statement& statement, const Sources& sources,
                                     const std::string& default_ns, Role reader,
                                     std::vector<DataType> known, size_t count) {
  std::vector<DataType> types = std::move(known);
  types.resize(std::max(count, types.size()));
  Inference inference(sources, default_ns, reader, &types);
  if (const auto* select = std::get_if<sql::SelectPtr>(&statement.body)) {
    inference.Visit(**select);
  } else if (const auto* insert = std::get_if<sql::Insert>(&statement.body)) {
    inference.Visit(*insert);
  } else if (const auto* update = std::get_if<sql::Update>(&statement.body)) {
    inference.VisitChange(*update);
  } else if (const auto* del = std::get_if<sql::Delete>(&statement.body)) {
    inference.VisitChange(*del);
  }
  for (DataType& type : types) {
    if (type.kind == TypeKind::kNull) type = DataType::Of(TypeKind::kText);
    if (type == kFractionType) type = DataType::Of(TypeKind::kDouble);
  }
  return types;
}

}  // namespace kalamdb::query

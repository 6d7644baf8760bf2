#include "binder/assigned_literals.h"

#include <fmt/format.h>

#include <algorithm>
#include <cfloat>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "expr/functions.h"
#include "sql/build.h"
#include "sql/expr_children.h"
#include "types/convert.h"

namespace kalamdb::query {
namespace {

// Bounds of the search for one column. Literals beyond them stay DOUBLEs.
constexpr size_t kMostSearchSteps = 20'000;
constexpr int kMostSearchDepth = 64;
// One more than a BIGINT has, so that a number just outside its range is seen to be so.
constexpr uint8_t kBigIntDigits = 20;

// An output of a query: an item of its select list, or a column of its VALUES or set operation.
struct Output {
  std::string name;  // lower case
  sql::Select* select;
  size_t index;
};

// Whether the result is one of the operands, or has as many places as they have.
bool KeepsDigits(const sql::Expr& e) {
  if (e.kind == sql::ExprKind::kCast)
    return e.type.kind == TypeKind::kDecimal && e.array_depth == 0;
  if (e.kind != sql::ExprKind::kCall && e.kind != sql::ExprKind::kOperator) return false;
  return e.name == "+" || e.name == "-" || expr::ResultRuleOf(e.name).unifies();
}

// "0.015" for "1.5e-2". Empty if no DECIMAL holds the number.
std::string WithoutExponent(std::string_view spelling) {
  const size_t e = spelling.find_first_of("eE");
  const size_t sign = spelling.starts_with('-') ? 1 : 0;
  int64_t exponent = 0;
  if (!ParseInt64(spelling.substr(e + 1), &exponent) || exponent > kMaxDecimalPrecision ||
      exponent < -kMaxDecimalPrecision)
    return {};
  std::string digits(spelling.substr(sign, e - sign));
  const auto point = static_cast<int64_t>(std::min(digits.find('.'), digits.size())) + exponent;
  std::erase(digits, '.');
  if (point <= 0) digits.insert(0, static_cast<size_t>(1 - point), '0');
  const auto whole = static_cast<size_t>(std::max<int64_t>(point, 1));
  digits.resize(std::max(digits.size(), whole + 1), '0');
  return std::string(spelling.substr(0, sign)) + digits.insert(whole, ".");
}

// These clauses recognise an output by its expression.
bool ComparesOutputs(const sql::Select& s) {
  return !s.group_by.empty() || !s.distinct_on.empty() || (s.distinct && !s.order_by.empty());
}

// Whether the output is the item of that index, and no common table is defined on the way.
bool HasPlainItem(const sql::Select& s, size_t output) {
  const auto is_star = [](const sql::SelectItem& item) {
    return item.expr->kind == sql::ExprKind::kStar;
  };
  return s.with.empty() && output < s.items.size() && std::ranges::none_of(s.items, is_star);
}

// Finds the literals that can become the value of a column, and casts them. The casts keep the
// values, so a name that is followed to the wrong query does no harm.
class AssignedLiterals {
 public:
  explicit AssignedLiterals(const DataType& column)
      : is_bigint_(column.kind == TypeKind::kBigInt),
        column_(is_bigint_ ? DataType::Decimal(kBigIntDigits, 0) : column) {}

  // `select`: the query whose FROM the names in `e` refer to; may be null.
  void Find(sql::Expr* e, sql::Select* select) {
    if (e == nullptr) return;
    if (e->kind == sql::ExprKind::kLiteral && e->value.datum().kind == TypeKind::kDouble) {
      if (select == nullptr || !MayBeRepeated(*e, *select)) Add(e);
    } else if (e->kind == sql::ExprKind::kCase) {
      for (size_t i = 1; i < e->args.size(); i += 2) Find(e->args[i].get(), select);
      Find(e->else_.get(), select);
    } else if (KeepsDigits(*e)) {
      for (const sql::ExprPtr& arg : e->args) Find(arg.get(), select);
    } else if (e->kind == sql::ExprKind::kSubquery && e->sublink == sql::SubLink::kScalar) {
      Find(e->subquery.get(), 0);
    } else if (e->kind == sql::ExprKind::kColumn && select != nullptr) {
      const std::string_view table =
          e->path.size() > 1 ? std::string_view(e->path[e->path.size() - 2]) : kAnyTable;
      std::vector<Output> columns;
      for (const sql::TableRefPtr& from : select->from) AddColumns(*from, table, &columns);
      std::erase_if(columns, [&](const Output& column) { return column.name != e->path.back(); });
      for (const Output& column : columns) Follow(column);
      if (columns.empty()) mixed_ = meets_long_number_ = true;
    } else if (e->kind != sql::ExprKind::kLiteral) {
      mixed_ = true;
      meets_long_number_ = meets_long_number_ || e->kind == sql::ExprKind::kColumn;
    } else if (const Datum d = e->value.datum();
               !d.null && IsInteger(d.kind) && DigitsOf(fmt::to_string(d.i)).whole > DBL_DIG) {
      mixed_ = meets_long_number_ = true;
    }
  }

  void Find(sql::Select* select, size_t output) {
    constexpr size_t kItemsPerStep = 32;
    if (!TakeSteps(1 + select->items.size() / kItemsPerStep)) return;
    if (HasPlainItem(*select, output)) return Follow({{}, select, output});
    std::vector<Output> outputs;
    AddOutputs(select, &outputs);
    if (output < outputs.size()) Follow(outputs[output]);
    mixed_ = mixed_ || output >= outputs.size();
  }

  // If a DOUBLE could change what the column stores, all literals get one DECIMAL type.
  void Cast() {
    const size_t column_whole = column_.precision - column_.scale;
    size_t own_whole = 0, places = 0;
    bool loses = false;
    for (const sql::Expr* const literal : found_) {
      const Digits digits = DigitsOf(literal->text);
      own_whole = std::max(own_whole, digits.whole);
      places = std::max(places, digits.places);
      loses = loses || DoubleMayChange(literal->text);
    }
    const auto has_room = [&](size_t whole) {
      return whole + std::max<size_t>(places, column_.scale) < kMaxDecimalPrecision;
    };
    // Literals that a DOUBLE holds are cast only beside a long number, and only if they keep all digits.
    if (!loses && !(meets_long_number_ && has_room(own_whole))) return;
    const bool widens = mixed_ && (loses || has_room(column_whole));
    const size_t whole = widens ? std::max(own_whole, column_whole) : own_whole;
    // Where 38 digits do not hold all of them, the values that fit the column come first.
    const size_t scale = std::min(places, kMaxDecimalPrecision - std::min(whole, column_whole));
    const size_t precision = std::min<size_t>(whole + scale + 1, kMaxDecimalPrecision);
    for (sql::Expr* const literal : found_) {
      // A literal that is too large stays as it is: its branch may never be taken, and must not fail.
      if (DigitsOf(literal->text).whole + scale > precision) continue;
      *literal = std::move(*sql::BuildCast(
          std::make_unique<sql::Expr>(std::move(*literal)),
          DataType::Decimal(static_cast<uint8_t>(precision), static_cast<uint8_t>(scale))));
    }
  }

 private:
  static constexpr std::string_view kAnyTable{};

  struct Digits {
    size_t whole = 0, places = 0, significant = 0;
  };
  static Digits DigitsOf(std::string_view spelling) {
    const size_t point = std::min(spelling.find('.'), spelling.size());
    const size_t first = spelling.find_first_of("123456789");
    const size_t last = spelling.find_last_of("123456789");
    if (first == spelling.npos) return {};
    return {first < point ? point - first : 0, last > point ? last - point : 0,
            last - first + (first < point && last > point ? 0 : 1)};
  }

  // The digits behind those that the column keeps decide how it rounds: a DOUBLE can turn 4999...
  // into 5.
  [[nodiscard]] bool DoubleMayChange(std::string_view spelling) const {
    const Digits digits = DigitsOf(spelling);
    if (is_bigint_) return std::max(digits.whole, digits.significant) > DBL_DIG;
    if (digits.significant <= DBL_DIG) return false;
    const size_t cut = digits.places - std::min<size_t>(digits.places, column_.scale);
    return digits.significant + 2 > DBL_DIG + cut ||
           spelling.substr(spelling.find('.') + 1 + column_.scale).starts_with("49");
  }

  // Whether the literal may be part of an expression that stands twice in the query, and has to be
  // recognised. A cast of one copy would prevent that.
  bool MayBeRepeated(const sql::Expr& literal, const sql::Select& s) {
    if (!ComparesOutputs(s)) return false;
    const auto is_copy = [&](const sql::Expr& e) {
      if (++compared_nodes_ > kMostSearchSteps || e.over != nullptr || e.subquery != nullptr)
        return true;
      return &e != &literal && e.kind == sql::ExprKind::kLiteral &&
             e.value.datum().kind == TypeKind::kDouble &&
             e.value.datum().d == literal.value.datum().d;
    };
    const auto has_copy = [&](const sql::ExprPtr& e) {
      return e != nullptr && sql::AnyNode(*e, is_copy);
    };
    const auto groups_by_copy = [&](const sql::GroupItem& item) {
      return !item.sets.empty() || has_copy(item.expr);
    };
    return std::ranges::any_of(s.items, has_copy, &sql::SelectItem::expr) ||
           std::ranges::any_of(s.group_by, groups_by_copy) || has_copy(s.having) ||
           std::ranges::any_of(s.distinct_on, has_copy) ||
           std::ranges::any_of(s.order_by, has_copy, &sql::OrderItem::expr);
  }

  void Add(sql::Expr* literal) {
    // Python writes small decimals as 1E-7. They share their type with the long ones.
    if (literal->text.find_first_of("eE") != std::string::npos) {
      literal->text = WithoutExponent(literal->text);
    }
    if (!literal->text.empty()) found_.push_back(literal);
  }

  void Follow(const Output& output) {
    sql::Select* const select = output.select;
    if (depth_ == kMostSearchDepth || !followed_.emplace(select, output.index).second) return;
    ++depth_;
    if (select->set_op != sql::SetOp::kNone) {
      sql::Select* rest = select;
      for (; rest->set_op != sql::SetOp::kNone && TakeSteps(1); rest = rest->left.get())
        Find(rest->right.get(), output.index);
      Find(rest, output.index);
    } else if (select->values.empty()) {
      // A literal that is a whole item needs no clause to recognise it.
      sql::Expr* const item = select->items[output.index].expr.get();
      Find(item, item->kind == sql::ExprKind::kLiteral ? nullptr : select);
    }
    for (const auto& row : select->values) {
      if (output.index < row.size()) Find(row[output.index].get(), nullptr);
    }
    --depth_;
  }

  // False: the search is over.
  bool TakeSteps(size_t steps) {
    steps_ += steps;
    mixed_ = mixed_ || steps_ > kMostSearchSteps;
    return steps_ <= kMostSearchSteps;
  }

  void AddCommonTables(sql::Select* select) {
    steps_ += select->with.size();
    for (sql::CommonTable& table : select->with) common_tables_[table.name] = &table;
  }

  // False: the outputs from here on are unknown, because a star stands for a table's columns.
  bool AddOutputs(sql::Select* select, std::vector<Output>* out) {
    if (depth_ == kMostSearchDepth || !TakeSteps(1)) return false;
    ++depth_;
    AddCommonTables(select);
    const size_t first = out->size();
    bool known = true;
    if (select->set_op != sql::SetOp::kNone) {
      // A chain of set operations leans to the left. A loop walks it without taking depth.
      sql::Select* leftmost = select->left.get();
      for (; leftmost->set_op != sql::SetOp::kNone && TakeSteps(1); leftmost = leftmost->left.get())
        AddCommonTables(leftmost);
      known = AddOutputs(leftmost, out);
      for (size_t i = first; i < out->size(); ++i) (*out)[i] = {(*out)[i].name, select, i - first};
    }
    for (size_t i = 0; !select->values.empty() && i < select->values[0].size(); ++i) {
      out->push_back({fmt::format("column{}", i + 1), select, i});
    }
    for (size_t i = 0; known && i < select->items.size(); ++i) {
      const sql::SelectItem& item = select->items[i];
      const sql::Expr& e = *item.expr;
      if (e.kind != sql::ExprKind::kStar) {
        const bool named = item.alias.empty() && e.kind == sql::ExprKind::kColumn;
        out->push_back({named ? e.path.back() : AsciiLower(item.alias), select, i});
        continue;
      }
      known = e.except.empty();
      for (const sql::TableRefPtr& from : select->from) {
        known =
            known &&
            AddColumns(*from, e.path.empty() ? kAnyTable : std::string_view(e.path.back()), out);
      }
    }
    steps_ += out->size() - first;
    --depth_;
    return known;
  }

  // Adds the columns that the parts of `from` with the name `table` get from a query. False: there
  // are further columns, or they stand in another order.
  bool AddColumns(const sql::TableRef& from, std::string_view table, std::vector<Output>* out) {
    if (from.kind == sql::TableRef::Kind::kJoin) {
      const bool left = AddColumns(*from.left, table, out);
      const bool right = AddColumns(*from.right, table, out);
      return left && right && (table != kAnyTable || (!from.natural && from.using_columns.empty()));
    }
    if (table != kAnyTable && table != AsciiLower(from.alias.empty() ? from.table : from.alias)) {
      return true;
    }
    const auto common = common_tables_.find(from.table);
    const bool is_common = from.schema.empty() && common != common_tables_.end();
    if (from.subquery == nullptr && !is_common) return false;
    const sql::CommonTable* const defined = is_common ? common->second : nullptr;
    const size_t first = out->size();
    const bool known = AddOutputs(is_common ? defined->query.get() : from.subquery.get(), out);
    const auto rename = [&](const std::vector<std::string>& names) {
      for (size_t i = 0; i < names.size() && first + i < out->size(); ++i) {
        (*out)[first + i].name = AsciiLower(names[i]);
      }
    };
    if (is_common) rename(defined->column_aliases);
    rename(from.column_aliases);
    return known;
  }

  const bool is_bigint_;
  const DataType column_;
  std::vector<sql::Expr*> found_;
  bool mixed_ = false;  // the literals meet other values, which may be as large as the column
  // They meet a long integer or a column of a table, which a DOUBLE beside it would round.
  bool meets_long_number_ = false;
  std::set<std::pair<const sql::Select*, size_t>> followed_;
  std::map<std::string, const sql::CommonTable*> common_tables_;
  size_t steps_ = 0, compared_nodes_ = 0;
  int depth_ = 0;
};

}  // namespace

void CastAssignedLiterals(sql::Expr* value, const DataType& column) {
  if (!HoldsMoreDigitsThanDouble(column)) return;
  AssignedLiterals literals(column);
  literals.Find(value, nullptr);
  literals.Cast();
}

void CastAssignedLiterals(sql::Select* select, size_t output, const DataType& column) {
  if (!HoldsMoreDigitsThanDouble(column)) return;
  AssignedLiterals literals(column);
  literals.Find(select, output);
  literals.Cast();
}

}  // namespace kalamdb::query

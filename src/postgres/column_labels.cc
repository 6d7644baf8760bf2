#include "postgres/column_labels.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "postgres/words.h"
#include "sql/lexer.h"
#include "sql/parser.h"
#include "sql/tree_walk.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {
namespace {

using sql::Expr;
using sql::ExprKind;

// The name that an expression brings along; empty: none.
std::string NameOf(const Expr& e) {
  if (IsCall(e, sql::kFieldCall)) return e.text;
  if (IsCall(e, sql::kReferenceCastCall) || e.kind == ExprKind::kCast || e.kind == ExprKind::kIndex)
    return NameOf(*e.args[0]);
  switch (e.kind) {
    case ExprKind::kColumn:
      return e.path.back();
    case ExprKind::kCall:
      return e.name;
    case ExprKind::kCase:
      return e.else_ == nullptr ? "" : NameOf(*e.else_);
    case ExprKind::kArray:
      return "array";
    case ExprKind::kRow:
      return "row";
    case ExprKind::kExtract:
      return "extract";
    case ExprKind::kSubquery: {
      if (e.sublink == sql::SubLink::kExists) return "exists";
      if (e.sublink == sql::SubLink::kArray) return "array";
      if (e.sublink != sql::SubLink::kScalar || e.subquery->items.empty()) return {};
      const sql::SelectItem& item = e.subquery->items[0];
      return item.alias.empty() ? NameOf(*item.expr) : item.alias;
    }
    default:
      return {};
  }
}

// Finds the calls that are outputs without an alias, and the names of all columns.
class UnnamedCalls final : public sql::TreeWalk {
 public:
  std::map<size_t, std::string> labels;  // by the call's position in the text
  std::set<std::string> columns;

 private:
  // No label may repeat the name of another output, and a star may stand for any name.
  void EnterSelect(sql::Select* select) override {
    std::map<std::string, size_t> uses;
    for (const sql::SelectItem& item : select->items) {
      if (item.expr->kind == ExprKind::kStar) return;
      ++uses[item.alias.empty() ? LabelOf(*item.expr) : AsciiLower(item.alias)];
    }
    for (const sql::SelectItem& item : select->items) {
      const Expr* e = item.expr.get();
      while (e->kind == ExprKind::kCast) e = e->args[0].get();
      if (!item.alias.empty() || e->kind != ExprKind::kCall || e->location < 0) continue;
      std::string label = LabelOf(*item.expr);
      if (uses[label] == 1 && !label.contains('"'))
        labels.emplace(static_cast<size_t>(e->location), std::move(label));
    }
  }
  void EnterExpr(sql::ExprPtr* e) override {
    if ((*e)->kind == ExprKind::kColumn) columns.insert((*e)->path.back());
  }
};

// The stored text of a view is read as over HTTP, where count(*) is not called `count`. So this
// writes the label behind each call whose label the query also uses as a name.
void WriteLabels(std::string* text) {
  Result<sql::Statement> query = sql::ParseStatement(*text);
  std::vector<sql::Token> tokens;
  if (!query.ok() || !sql::Lex(*text, &tokens).ok()) return;
  UnnamedCalls calls;
  calls.Walk(&query->body);
  std::erase_if(calls.labels, [&](const auto& c) { return !calls.columns.contains(c.second); });
  if (calls.labels.empty()) return;
  std::string labelled;
  size_t copied = 0;
  std::vector<const std::string*> open(1);  // for each bracket: the label of the current item
  const auto end_item = [&](size_t at) {
    const std::string* const label = std::exchange(open.back(), nullptr);
    if (label == nullptr) return;
    labelled += text->substr(copied, at - copied) + " AS \"" + *label + "\"";
    copied = at;
  };
  std::string before;
  size_t end = 0;  // of the token before
  for (const sql::Token& token : tokens) {
    const std::string_view spelled = token.In(*text);
    const auto at = static_cast<size_t>(spelled.data() - text->data());
    std::string word = AsciiUpper(spelled);
    if (IsAmong(word,
                ", ) ; FROM WHERE HAVING WINDOW ORDER LIMIT OFFSET FETCH UNION INTERSECT EXCEPT") ||
        (word == "GROUP" && before != "WITHIN")) {
      end_item(end);
    }
    if (const auto call = calls.labels.find(at); call != calls.labels.end())
      open.back() = &call->second;
    if (word == "(" || word == "[") open.push_back(nullptr);
    if ((word == ")" || word == "]") && open.size() > 1) open.pop_back();
    before = std::move(word);
    end = at + spelled.size();
  }
  end_item(end);
  labelled += text->substr(copied);
  // A call within parentheses or CAST has got its label too early.
  if (sql::ParseStatement(labelled).ok()) *text = std::move(labelled);
}

}  // namespace

std::string LabelOf(const Expr& e) {
  if (std::string name = NameOf(e); !name.empty()) return name;
  if (e.kind == ExprKind::kCast) {
    return std::string(std::ranges::find(PgTypes(), WireTypeOf(e.type).oid, &PgType::oid)->name);
  }
  return e.kind == ExprKind::kCase ? "case" : "?column?";
}

void NameColumns(sql::CreateView* view) {
  WriteLabels(&view->query);
  if (!view->columns.empty()) return;
  const Result<sql::Statement> query = sql::ParseStatement(view->query);
  const auto* const root = query.ok() ? std::get_if<sql::SelectPtr>(&query->body) : nullptr;
  if (root == nullptr) return;
  const sql::Select* first = root->get();
  while (first->left != nullptr) first = first->left.get();
  std::vector<std::string> names;
  bool differs = false;
  for (const sql::SelectItem& item : first->items) {
    if (item.expr->kind == ExprKind::kStar) return;
    differs = differs || (item.alias.empty() && item.expr->kind != ExprKind::kColumn);
    names.push_back(item.alias.empty() ? LabelOf(*item.expr) : item.alias);
  }
  if (differs && std::set(names.begin(), names.end()).size() == names.size()) {
    view->columns = std::move(names);
  }
}

}  // namespace kalamdb::postgres

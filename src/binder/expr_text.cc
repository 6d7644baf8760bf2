#include "binder/expr_text.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/characters.h"
#include "types/convert.h"

namespace kalamdb::query {
namespace {

using expr::Expr;
using expr::Node;

constexpr size_t kMaxListed = 10;
constexpr size_t kMaxTextBytes = 2000;

class Writer {
 public:
  explicit Writer(const Schema* schema) : schema_(schema) {}

  void Write(const Expr& e, bool nested) {
    if (out_.size() > kMaxTextBytes) return;
    switch (e.node()) {
      case Node::kConstant:
        Constant(e.constant().datum());
        break;
      case Node::kParam:
        out_ += fmt::format("${}", e.index() + 1);
        break;
      case Node::kExcluded:
        out_ += "excluded.";
        [[fallthrough]];
      case Node::kColumn:
        out_ += schema_ != nullptr ? schema_->column(e.index()).name : "?";
        break;
      case Node::kCast:
        out_ += "CAST(";
        Write(*e.args()[0], false);
        out_ += " AS " + SqlTypeName(e.type()) + ")";
        break;
      case Node::kCase:
        Case(e);
        break;
      case Node::kCall:
        Call(e, nested);
        break;
      case Node::kLookUp:
        out_ += e.name();
        break;
    }
  }
  std::string Take() {
    if (out_.size() > kMaxTextBytes) {
      out_.resize(CutAtCharacter(out_, kMaxTextBytes).size());
      out_ += " ...";
    }
    return std::move(out_);
  }

 private:
  void Constant(const Datum& d) {
    if (d.null || IsInteger(d.kind) || IsFloating(d.kind) || d.kind == TypeKind::kDecimal ||
        d.kind == TypeKind::kBoolean) {
      if (d.null) {
        out_ += "NULL";
      } else {
        AppendText(&out_, d);
      }
      return;
    }
    std::string text;
    AppendText(&text, d);
    out_ += '\'';
    for (const char c : text) out_.append(c == '\'' ? 2 : 1, c);
    out_ += '\'';
  }

  void Case(const Expr& e) {
    out_ += "CASE";
    for (size_t i = 0; i + 1 < e.args().size(); i += 2) {
      out_ += " WHEN ";
      Write(*e.args()[i], false);
      out_ += " THEN ";
      Write(*e.args()[i + 1], false);
    }
    out_ += " ELSE ";
    Write(*e.args().back(), false);
    out_ += " END";
  }

  void List(const Expr& e, size_t first) {
    out_ += '(';
    for (size_t i = first; i < e.args().size(); ++i) {
      if (i > first) out_ += ", ";
      if (i - first == kMaxListed) {
        out_ += fmt::format("{} more", e.args().size() - i);
        break;
      }
      Write(*e.args()[i], false);
    }
    out_ += ')';
  }

  // Operators between their operands, functions before them.
  void Call(const Expr& e, bool nested) {
    const std::string name = AsciiUpper(e.name());
    const size_t n = e.args().size();
    const bool is = name.rfind("IS ", 0) == 0;
    const bool symbol = name.find_first_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") == std::string::npos;
    const bool between = name == "BETWEEN";
    const bool infix = symbol || is || between || name == "AND" || name == "OR" || name == "IN" ||
                       name == "LIKE" || name == "ILIKE" || name == "SIMILAR TO" || name == "NOT";
    if (!infix) {
      out_ += name;
      List(e, 0);
      return;
    }
    if (nested) out_ += '(';
    if (n == 1 && !is) {
      out_ += name + (symbol ? "" : " ");
      Write(*e.args()[0], true);
    } else {
      Write(*e.args()[0], true);
      if (name == "IN") {
        out_ += " IN ";
        List(e, 1);
      } else if (n == 1) {
        out_ += " " + name;
      }
      for (size_t i = 1; i < n && name != "IN"; ++i) {
        out_ += " " + (between && i == 2 ? std::string("AND") : name) + " ";
        Write(*e.args()[i], true);
      }
    }
    if (nested) out_ += ')';
  }

  const Schema* schema_;
  std::string out_;
};

}  // namespace

std::string ExprText(const expr::Expr& e, const Schema* schema) {
  Writer writer(schema);
  writer.Write(e, false);
  return writer.Take();
}

}  // namespace kalamdb::query

#include "postgres/array_constants.h"

#include <algorithm>

#include "postgres/values.h"
#include "sql/build.h"

namespace kalamdb::postgres {

using sql::BuildLiteral;
using sql::BuildOperator;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;

ExprPtr CastTo(const DataType& type, ExprPtr operand, int array_depth) {
  // Only a NULL has no precision, and any DECIMAL holds it.
  const bool unknown = type.kind == TypeKind::kDecimal && type.precision == 0;
  return sql::BuildCast(std::move(operand), unknown ? DataType::Decimal(18, 0) : type, array_depth);
}

bool NeedsCast(TypeKind kind) {
  using K = TypeKind;
  return KindIn(kind, KindSet(K::kDate, K::kTime, K::kTimestamp, K::kDateTime, K::kUuid, K::kJson,
                              K::kDecimal));
}

void MakeArray(ExprPtr* e, DataType element, Rewriter* rewriter) {
  const Datum* constant = rewriter->ConstantOf(**e);
  if (constant == nullptr) return;
  ExprPtr array = BuildLiteral({});
  if (!constant->null) {
    if (constant->kind != TypeKind::kText || !constant->text().starts_with('{')) return;
    const std::string_view text = constant->text();
    if (!rewriter->Add(text.size()) ||
        !rewriter->Add(static_cast<size_t>(std::ranges::count(text, ',') + 1) * sizeof(Expr)))
      return;
    Result<std::vector<Value>> values = ReadArray(text, &element);
    if (!values.ok()) {
      rewriter->Fail(Status(values.status()).At((*e)->location));
      return;
    }
    array = sql::BuildNode(ExprKind::kArray);
    for (const Value& value : *values) array->args.push_back(BuildLiteral(value.datum()));
    array->type = element;  // marks it for TranslateAnyOrAll
  }
  *e = element.kind == TypeKind::kNull ? std::move(array) : CastTo(element, std::move(array), 1);
}

void TranslateAnyOrAll(ExprPtr* e, Rewriter* rewriter) {
  Expr& node = **e;
  const bool any = node.name == "any";
  if (node.text != (any ? "=" : "<>")) return;
  MakeArray(&node.args[1], {}, rewriter);
  // IN finds rows by their keys, and needs no analytical engine.
  Expr* array = node.args[1].get();
  const TypeKind kind = IsArrayCast(*array) ? array->type.kind : TypeKind::kNull;
  std::vector<DataType> casts;  // of each element, the outermost first
  for (; IsArrayCast(*array) && array->type.kind == kind; array = array->args[0].get()) {
    if (NeedsCast(kind) && (casts.empty() || casts.back() != array->type))
      casts.push_back(array->type);
  }
  if (array->kind != ExprKind::kArray || array->type.kind != kind) return;
  if (casts.size() > 1 && !rewriter->Add((casts.size() - 1) * array->args.size() * sizeof(Expr)))
    return;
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

}  // namespace kalamdb::postgres

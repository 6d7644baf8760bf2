// The distances of two vectors (types/vector_metric.h), as FLOATs.
// A constant text is parsed once, so that ordering a table by its distance to a literal
// only multiplies.
#include <cmath>
#include <limits>
#include <string>

#include "base/bytes.h"
#include "expr/node.h"
#include "types/vector_metric.h"

namespace kalamdb::expr {
namespace {

constexpr std::string_view kNullQuery = "query vector cannot be NULL";

Status DistanceError(VectorMetric metric, std::string_view what, Reason reason = Reason::kNone) {
  return ExecutionError(fmt::format("{}_DISTANCE() {}", NamesOf(metric).keyword, what), reason);
}

// The vector that a JSON text spells, as an EMBEDDING's bytes.
Status ParseVector(VectorMetric metric, std::string_view text, std::string* out) {
  if (!ParseEmbedding(text, out))
    return DistanceError(metric, "failed to parse JSON query vector", Reason::kVectorText);
  if (out->empty()) return DistanceError(metric, "query vector cannot be empty");
  return Status::Ok();
}

double Distance(VectorMetric metric, std::string_view a, std::string_view b) {
  double dot = 0, norm_a = 0, norm_b = 0, squares = 0;
  for (size_t i = 0; i + 4 <= a.size(); i += 4) {
    const double x = LoadFixed<float>(a.data() + i), y = LoadFixed<float>(b.data() + i);
    dot += x * y;
    norm_a += x * x;
    norm_b += y * y;
    squares += (x - y) * (x - y);
  }
  if (metric == VectorMetric::kL2) return std::sqrt(squares);
  if (metric == VectorMetric::kDot) return 1 - dot;
  if (norm_a == 0 || norm_b == 0) return 1;
  return 1 - std::clamp(dot / (std::sqrt(norm_a) * std::sqrt(norm_b)), -1.0, 1.0);
}

class DistanceNode final : public Operation {
 public:
  DistanceNode(VectorMetric metric, std::vector<ExprPtr> args)
      : Operation(Node::kCall, NamesOf(metric).function, DataType::Of(TypeKind::kFloat),
                  std::move(args)),
        metric_(metric) {}
  Datum Eval(EvalFrame& frame) const override {
    std::string parsed[2];
    std::string_view vector[2];
    for (size_t i = 0; i < 2; ++i) {
      const Datum d = Read(i, frame);
      if (d.null) {
        // A row without a vector has no distance; a query without one is a mistake.
        if (frame.error.ok() && IsTextual(arg(i).type().kind)) return Refuse(frame, kNullQuery);
        return Null();
      }
      vector[i] = d.text();
      if (d.kind == TypeKind::kEmbedding) continue;
      if (!frame.Spend(UnitsToPrepareAgain(arg(i), d))) return Null();
      Status status = ParseVector(metric_, d.text(), &parsed[i]);
      if (!status.ok()) {
        frame.Fail(std::move(status));
        return Null();
      }
      vector[i] = parsed[i];
    }
    if (vector[0].size() != vector[1].size()) {
      return Refuse(frame,
                    fmt::format("dimension mismatch: row has {}, query has {}",
                                vector[0].size() / 4, vector[1].size() / 4),
                    Reason::kVectorDimensions);
    }
    constexpr double kLargest = std::numeric_limits<float>::max();
    return Datum::Real(TypeKind::kFloat,
                       static_cast<float>(std::clamp(Distance(metric_, vector[0], vector[1]),
                                                     -kLargest, kLargest)));
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    for (ExprPtr& a : args)
      (void)Prepare(metric_, &a);  // what fails is reported when it is evaluated
    return std::make_shared<DistanceNode>(metric_, std::move(args));
  }
  [[nodiscard]] uint64_t UnitsOfWithArgs(const std::vector<ExprPtr>& args) const override {
    return UnitsToPrepare(args[0]->constant().datum()) +
           UnitsToPrepare(args[1]->constant().datum());
  }

  // Turns a constant text into the vector that it spells.
  static Status Prepare(VectorMetric metric, ExprPtr* arg) {
    if (!IsConstant(**arg) || !IsTextual((*arg)->type().kind)) return Status::Ok();
    const Datum& d = (*arg)->constant().datum();
    if (d.null) return DistanceError(metric, kNullQuery);
    std::string bytes;
    KDB_RETURN_IF_ERROR(ParseVector(metric, d.text(), &bytes));
    if (bytes.size() / 4 > kMaxEmbeddingDimension) {
      return DistanceError(metric, "query vector is too long");
    }
    *arg = MakeConstant(Value(Datum::Bytes(TypeKind::kEmbedding, bytes)),
                        DataType::Embedding(static_cast<uint16_t>(bytes.size() / 4)));
    return Status::Ok();
  }

 private:
  Datum Refuse(EvalFrame& frame, std::string_view what, Reason reason = Reason::kNone) const {
    frame.Fail(DistanceError(metric_, what, reason));
    return Null();
  }

  VectorMetric metric_;
};

}  // namespace

Result<ExprPtr> MakeDistance(std::string_view name, std::vector<ExprPtr> args) {
  const VectorMetric metric = FindDistanceFunction(name)->metric;
  for (ExprPtr& arg : args) {
    const TypeKind k = arg->type().kind;
    if (k == TypeKind::kNull) {
      if (IsConstant(*arg)) return DistanceError(metric, kNullQuery);
      KDB_ASSIGN_OR_RETURN(arg, MakeCast(arg, DataType::Of(TypeKind::kText)));
    } else if (k != TypeKind::kEmbedding && !IsTextual(k)) {
      return DistanceError(metric, fmt::format("unsupported scalar type for vector argument: {}",
                                               SqlTypeName(arg->type())));
    }
    KDB_RETURN_IF_ERROR(DistanceNode::Prepare(metric, &arg));
  }
  return ExprPtr(std::make_shared<DistanceNode>(metric, std::move(args)));
}

}  // namespace kalamdb::expr

// Fold and BindCaller: evaluate once what depends on no row.
#include "expr/node.h"

namespace kalamdb::expr {
namespace {

constexpr uint64_t kUnitsToFold = 32;

class Folding {
 public:
  Folding(EvalFrame& frame, bool keep_volatile) : frame_(frame), keep_volatile_(keep_volatile) {}

  Result<ExprPtr> Fold(const ExprPtr& e) {
    if (e->node() == Node::kConstant || grown_ > kMostGrowth) return e;
    if (!frame_.Spend(kUnitsToFold)) return std::exchange(frame_.error, Status::Ok());
    if (IsSettled(*e)) return Evaluate(*e);
    if (e->args().empty()) return e;
    const auto& operation = static_cast<const Operation&>(*e);
    std::vector<ExprPtr> args;
    args.reserve(e->args().size());
    // Constants among the operands of AND, OR and CASE settle some of the others.
    bool changed = false, simplifies = false;
    for (size_t i = 0; i < e->args().size(); ++i) {
      const ExprPtr& arg = e->args()[i];
      Result<ExprPtr> folded = Fold(arg);
      if (!folded.ok()) {
        // An error in a branch that perhaps no row takes must not fail the statement: CASE WHEN n =
        // 0 THEN 0 ELSE 1 / 0 END. A meter that has ended is no error of the branch.
        if (frame_.work != nullptr) KDB_RETURN_IF_ERROR(frame_.work->status());
        if (i == 0 || !operation.lazy()) return folded.status();
        folded = arg;
      }
      changed = changed || *folded != arg;
      simplifies = simplifies || (operation.lazy() && (*folded)->node() == Node::kConstant);
      args.push_back(std::move(*folded));
    }
    if (!changed && !simplifies) return e;
    // An operation that does not grow keeps what was folded below it.
    const uint64_t units = operation.UnitsOfWithArgs(args);
    if (units != 0 && grown_ > kMostGrowth) return e;
    if (!frame_.Spend(units)) return std::exchange(frame_.error, Status::Ok());
    uint64_t nodes = 1, bytes = 0;
    for (const ExprPtr& arg : args) {
      nodes += arg->size();
      bytes += arg->bytes();
    }
    ExprPtr made = operation.WithArgs(std::move(args));
    if (made->size() > nodes) {
      grown_ += made->size() - nodes;
      if (!frame_.Spend(kUnitsToFold * (made->size() - nodes))) {
        return std::exchange(frame_.error, Status::Ok());
      }
    } else if (units != 0 && made->bytes() > bytes + made->compiled_bytes()) {
      grown_ += (made->bytes() - bytes - made->compiled_bytes()) / Expr::kNodeBytes;
    }
    // A simplified AND or CASE may have become independent of the row.
    if (made->node() != Node::kConstant && IsSettled(*made)) return Evaluate(*made);
    return made;
  }

 private:
  [[nodiscard]] bool IsSettled(const Expr& e) const {
    return e.same_for_all_rows() && (e.deterministic() || !keep_volatile_);
  }
  Result<ExprPtr> Evaluate(const Expr& e) {
    Arena* const callers = frame_.arena;
    Arena arena(callers != nullptr ? callers->budget() : nullptr);
    Status before = std::exchange(frame_.error, Status::Ok());
    frame_.arena = &arena;
    const Datum d = e.Eval(frame_);
    arena.set_budget(nullptr);                        // from here on the result counts in kept_
    if (d.has_bytes()) (void)frame_.Spend(d.s.size);  // for the copy; a refusal fails the frame
    // Constants stay in memory together, unlike what is computed row by row.
    if (d.has_bytes() && (kept_ += d.s.size) > kMaxArenaBytes) {
      frame_.Fail(ExecutionError(
          fmt::format("Constant expressions make more than {} MiB of text", kMaxArenaBytes >> 20)));
    }
    if (Status lack = memory_.Require(kept_); !lack.ok()) frame_.Fail(std::move(lack));
    Value value(frame_.error.ok() ? d : Datum());
    frame_.arena = callers;
    Status error = std::exchange(frame_.error, std::move(before));
    if (!error.ok()) return error;
    return MakeConstant(std::move(value), e.type());
  }

  // ANY of an array becomes a node for each element, and a prepared pattern or vector counts as one
  // for each kNodeBytes. Once so many were added, the rest of the expression stays as it is, and
  // costs each row what it would without folding.
  static constexpr uint64_t kMostGrowth = 32 << 10;

  EvalFrame& frame_;
  bool keep_volatile_;
  size_t kept_ = 0;
  MemoryClaim memory_{frame_.arena != nullptr ? frame_.arena->budget() : nullptr};  // of kept_
  uint64_t grown_ = 0;                                                              // nodes
};

}  // namespace

Result<ExprPtr> Fold(const ExprPtr& expr, EvalFrame& frame, bool keep_volatile) {
  return Folding(frame, keep_volatile).Fold(expr);
}

Result<ExprPtr> BindCaller(const ExprPtr& expr, EvalFrame& frame) {
  if (expr->volatility() == Volatility::kImmutable) return expr;
  if (expr->args().empty()) {
    return expr->deterministic() ? Fold(expr, frame, /*keep_volatile=*/true) : expr;
  }
  std::vector<ExprPtr> args = expr->args();
  for (ExprPtr& arg : args) {
    KDB_ASSIGN_OR_RETURN(arg, BindCaller(arg, frame));
  }
  const auto& operation = static_cast<const Operation&>(*expr);
  if (!frame.Spend(kUnitsToFold * args.size() + operation.UnitsOfWithArgs(args))) {
    return std::exchange(frame.error, Status::Ok());
  }
  return operation.WithArgs(std::move(args));
}

}  // namespace kalamdb::expr

// ~ ~* !~ !~* and SIMILAR TO.
#include "expr/regex_pattern.h"

namespace kalamdb::expr {
namespace {

class RegexNode final : public Operation {
 public:
  RegexNode(std::string_view name, std::vector<ExprPtr> args,
            std::shared_ptr<const RegexPattern> compiled)
      : Operation(Node::kCall, name, DataType::Of(TypeKind::kBoolean), std::move(args)),
        compiled_(std::move(compiled)),
        negated_(name[0] == '!'),
        ignore_case_(name.back() == '*') {
    compiled_bytes_ = compiled_ != nullptr ? compiled_->compiled_bytes() : LastPattern::kMaxBytes;
    bytes_ += compiled_bytes_;
  }

  static Result<ExprPtr> Make(std::string_view name, std::vector<ExprPtr> args) {
    std::shared_ptr<const RegexPattern> compiled;
    bool constant = true;
    for (size_t i = 1; i < args.size(); ++i) {
      constant = constant && IsConstant(*args[i]) && !args[i]->constant().null();
    }
    if (constant) {
      const std::string_view escape =
          args.size() > 2 ? args[2]->constant().datum().text() : std::string_view("\\");
      KDB_ASSIGN_OR_RETURN(compiled, RegexPattern::Compile(name, args[1]->constant().datum().text(),
                                                           escape, name.back() == '*'));
    }
    return ExprPtr(std::make_shared<RegexNode>(name, std::move(args), std::move(compiled)));
  }

  Datum Eval(EvalFrame& frame) const override {
    const Datum x = Read(0, frame);
    if (x.null) return Null();
    if (compiled_ != nullptr) return Test(*compiled_, x.text(), frame);
    const Datum pattern = arg(1).Eval(frame);
    if (pattern.null) return Null();
    std::string_view escape = "\\";
    if (args_.size() > 2) {
      const Datum e = arg(2).Eval(frame);
      if (e.null) return Null();
      escape = e.text();
    }
    const auto compiled = last_.Get(name_, pattern.text(), escape, ignore_case_, frame);
    return compiled == nullptr ? Null() : Test(*compiled, x.text(), frame);
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    Result<ExprPtr> made = Make(name_, args);
    if (!made.ok()) return std::make_shared<RegexNode>(name_, std::move(args), nullptr);
    return std::move(*made);
  }

 private:
  Datum Test(const RegexPattern& pattern, std::string_view text, EvalFrame& frame) const {
    const bool matched = pattern.Matches(text, frame);
    return frame.error.ok() ? Datum::Bool(matched != negated_) : Null();
  }

  std::shared_ptr<const RegexPattern> compiled_;  // null: it is compiled at the first row
  LastPattern last_;
  bool negated_;
  bool ignore_case_;
};

}  // namespace

Result<ExprPtr> MakeRegex(std::string_view name, std::vector<ExprPtr> args) {
  for (ExprPtr& arg : args) {
    const TypeKind k = arg->type().kind;
    if (IsTextual(k)) continue;
    if (k != TypeKind::kNull) return NoOperator(name, std::span(args).first(2));
    KDB_ASSIGN_OR_RETURN(arg, MakeCast(arg, DataType::Of(TypeKind::kText)));
  }
  return RegexNode::Make(name, std::move(args));
}

}  // namespace kalamdb::expr
